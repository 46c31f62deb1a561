"""The parts of tools/portable."""
