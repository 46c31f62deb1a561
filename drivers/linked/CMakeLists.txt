# `Engine::open("nebis.yaml")` for a program that links single drivers instead of the starter. Each driver links this.
nebis_driver(linked_drivers EXPORT linked_drivers SOURCES open.cpp NEEDS local)
