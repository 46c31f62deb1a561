"""Reads and edits the dynamic symbols of a 64-bit little-endian ELF file. No edit changes its size.

patchelf 0.14 cannot rename a symbol version or change a symbol's binding.
"""
import struct
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

DYNSYM, VERDEF, VERNEED, VERSYM = 11, 0x6FFFFFFD, 0x6FFFFFFE, 0x6FFFFFFF
STB_WEAK, STB_GNU_UNIQUE = 2, 10
STT_FUNC, STV_PROTECTED = 2, 3
SYMBOL_BYTES = 24
UNVERSIONED = 1


class Section(NamedTuple):
    offset: int
    size: int
    link: int
    entries: int


class Version(NamedTuple):
    """A symbol version that the file defines (`library` is empty) or needs."""
    name: str
    library: str
    number: int
    hash_at: int
    name_at: int


def elf_hash(name: str) -> int:
    value = 0
    for byte in name.encode():
        value = (value << 4) + byte
        value = (value ^ ((value & 0xF0000000) >> 24)) & 0x0FFFFFFF
    return value


class Elf:
    def __init__(self, path: Path) -> None:
        self.path = path
        self.data = bytearray(path.read_bytes())
        if not self.data.startswith(b"\x7fELF\x02\x01"):
            raise ValueError(f"{path} is not a 64-bit little-endian ELF file")
        start, = self._read("Q", 0x28)
        step, count = self._read("HH", 0x3A)
        headers = [self._read("4xI16xQQII", start + i * step) for i in range(count)]
        self.sections = {kind: Section(*rest) for kind, *rest in headers}
        if DYNSYM not in self.sections:
            raise ValueError(f"{path} is not dynamically linked")
        self.strings = headers[self.sections[DYNSYM].link][1]

    def save(self) -> None:
        self.path.write_bytes(self.data)

    def versions(self) -> Iterator[Version]:
        at, _, _, entries = self.sections.get(VERDEF, Section(0, 0, 0, 0))
        for _ in range(entries):
            flags, number, names, following = self._read("2xHH6xII", at)
            if not flags & 1:  # that entry is the file's own name
                yield Version(self._text(at + names), "", number, at + 8, at + names)
            at += following
        at, _, _, entries = self.sections.get(VERNEED, Section(0, 0, 0, 0))
        for _ in range(entries):
            count, first, following = self._read("2xH4xII", at)
            item = at + first
            for _ in range(count):
                number, step = self._read("6xH4xI", item)
                yield Version(self._text(item + 8), self._text(at + 4), number, item, item + 8)
                item += step
            at += following

    def rename_version(self, version: Version, name: str) -> None:
        at = self.strings + self._read("I", version.name_at)[0]
        if len(name) != len(version.name) or self.data[at - 1] != 0:
            raise ValueError(f"{self.path}: cannot rename the symbol version {version.name} in place")
        self.data[at:at + len(name)] = name.encode()
        struct.pack_into("<I", self.data, version.hash_at, elf_hash(name))

    def symbols(self, version: Version) -> dict[int, str]:
        """Returns the names of the symbols that have this version, by index."""
        table, numbers = self.sections[DYNSYM], self.sections[VERSYM]
        return {i: self._text(table.offset + i * SYMBOL_BYTES)
                for i, number in enumerate(self._read(f"{numbers.size // 2}H", numbers.offset))
                if number & 0x7FFF == version.number}

    def drop_needed_version(self, version: Version, instead: Version) -> None:
        """Lets any library provide the version's symbols. Its entry becomes a second one for `instead`."""
        for index in self.symbols(version):
            struct.pack_into("<H", self.data, self.sections[VERSYM].offset + 2 * index, UNVERSIONED)
        for to, source in (version.hash_at, instead.hash_at), (version.name_at, instead.name_at):
            self.data[to:to + 4] = self.data[source:source + 4]

    def weaken_unique_symbols(self) -> None:
        """The dynamic linker shares a unique symbol across the whole process, whatever its version."""
        table = self.sections[DYNSYM]
        for at in range(table.offset + 4, table.offset + table.size, SYMBOL_BYTES):
            if self.data[at] >> 4 == STB_GNU_UNIQUE:
                self.data[at] = STB_WEAK << 4 | self.data[at] & 15

    def bind_templates_locally(self) -> None:
        """A library's instances of std:: templates have no version, so any libstdc++ could replace them."""
        table = self.sections[DYNSYM]
        for at in range(table.offset, table.offset + table.size, SYMBOL_BYTES):
            info, section = self._read("4xBxH", at)
            if info == STB_WEAK << 4 | STT_FUNC and section and self._text(at).startswith(("_ZSt", "_ZNS", "_ZNKS")):
                self.data[at + 5] = STV_PROTECTED

    def _read(self, layout: str, at: int) -> tuple[int, ...]:
        return struct.unpack_from("<" + layout, self.data, at)

    def _text(self, at: int) -> str:
        start = self.strings + self._read("I", at)[0]
        return self.data[start:self.data.index(0, start)].decode()
