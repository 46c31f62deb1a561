"""Makes the manual pages from the program's own help: nebis(1), and one page for each subcommand."""
import re
import subprocess
from pathlib import Path


def escaped(text: str) -> str:
    for plain, roff in ("\\", r"\e"), ("-", r"\-"), ("'", r"\(aq"), ("`", r"\(ga"):
        text = text.replace(plain, roff)
    return re.sub(r"^\.", r"\\&.", text, flags=re.MULTILINE)


def help_of(program: Path, words: list[str]) -> str:
    return subprocess.check_output([program, *words, "--help"], text=True)


def subcommands(text: str) -> list[str]:
    found = re.search(r"^Subcommands:\n((?:  .*\n)+)", text, re.MULTILINE)
    return re.findall(r"^  (\S+)", found[1], re.MULTILINE) if found else []


def body(text: str, heading: str) -> str:
    """Converts the blocks after the usage line. `heading` is the macro for their titles."""
    out, last = [], ""
    for block in text.strip().split("\n\n")[1:]:
        title, _, rest = block.partition("\n")
        if title in ("Options:", "Positionals:", "Subcommands:"):
            out.append(f"{heading} {title[:-1].upper()}")
            for entry in re.split(r"\n(?=  \S)", rest):
                name, *about = re.split(r"\s{2,}", entry.strip(), maxsplit=1)
                out += [".TP", rf"\fB{escaped(name)}\fR", escaped(" ".join("".join(about).split()))]
        elif title in ("Examples:", "Example:"):
            out += [f"{heading} EXAMPLES", ".nf", escaped(rest), ".fi"]
        elif block.startswith("Exit codes: "):
            out += [f"{heading} EXIT STATUS", escaped(block.removeprefix("Exit codes: "))]
        else:
            title = "prose"
            out += [".PP" if last == title else f"{heading} DESCRIPTION", escaped(block)]
        last = title
    return "\n".join(out) + "\n"


def page(program: Path, words: list[str], version: str, date: str) -> str:
    text = help_of(program, words)
    summary, _, usage = text.split("\n\n")[0].partition("\nUsage: ")
    name = "-".join(["nebis", *words])
    out = (f'.TH {name.upper()} 1 {date} "Nebis {version}"\n.nh\n.ad l\n.SH NAME\n{name} \\- {escaped(summary)}\n'
           f".SH SYNOPSIS\n{escaped(usage)}\n{body(text, '.SH')}")
    if not words:
        return out + ".SH SEE ALSO\n" + ",\n".join(rf"\fBnebis\-{one}\fR(1)" for one in subcommands(text)) + "\n"
    for subcommand in subcommands(text):
        inner = help_of(program, [*words, subcommand])
        about = escaped(inner.split("\n\n")[0]).replace("\nUsage: ", "\n.PP\n")
        out += f".SH nebis {words[0]} {subcommand}\n{about}\n{body(inner, '.SS')}"
    return out + ".SH SEE ALSO\n\\fBnebis\\fR(1)\n"


def write_pages(program: Path, folder: Path, version: str, date: str) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for words in [[], *([one] for one in subcommands(help_of(program, [])))]:
        (folder / ("-".join(["nebis", *words]) + ".1")).write_text(page(program, words, version, date))
