"""Parts of tools/bundle and tools/package."""
