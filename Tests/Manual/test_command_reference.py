"""docs/reference/commands.md is generated from the program's help. THALWEG_REWRITE_GOLDEN=1 writes it anew."""

import os
import re
import unittest
from collections import Counter

from reference_support import ROOT, command_tree
from test_help import pages

PAGE = ROOT / "docs/reference/commands.md"
# An option that this many commands share is described once.
SHARED_FROM = 3
INTRODUCTION = """# Command line

This page is generated from the program. `thalweg help COMMAND` adds details and examples. The options of `thalweg serve` are in
[configuration](configuration.md).
"""


def name(argument):
    value = f"<{argument.get('valueName')}>"
    if argument["kind"] == "positional":
        return value + "..." * argument["isRepeating"]
    flag = ("-" if argument["preferredName"]["kind"] == "short" else "--") + argument["preferredName"]["name"]
    return flag if argument["kind"] == "flag" else f"{flag} {value}"


def text(prose):
    return re.sub(r"([|<*_\[])", r"\\\1", " ".join(prose.split()))


def row(argument):
    notes = [text(argument.get("abstract", ""))]
    if argument.get("defaultValue") and argument["kind"] != "flag":
        notes.append(f"Default: `{argument['defaultValue']}`.")
    if not argument["isOptional"]:
        notes.append("Required.")
    label = name(argument).replace("|", r"\|")
    return f"| `{label}` | {' '.join(notes).strip()} |"


def rows(command):
    built_in = ("Show help information.", "Show the version.")
    return [row(a) for a in command.get("arguments", []) if a["shouldDisplay"] and a.get("abstract") not in built_in]


def table(lines):
    return "\n".join(["", "| Argument | Meaning |", "|---|---|", *lines, ""]) if lines else ""


def flag(line):
    return re.match(r"\| `([^ `]+)", line)[1]


def shared_options(counts):
    """The options that many commands describe alike, each flag in its most frequent meaning. None is required."""
    by_flag = {}
    for line, count in counts.most_common():
        if count >= SHARED_FROM and flag(line).startswith("--") and not line.endswith("Required. |"):
            by_flag.setdefault(flag(line), line)
    return list(by_flag.values())


def reference():
    commands = {path: (command, rows(command)) for path, command in pages(command_tree()) if path != ("serve",)}
    counts = Counter(line for _, lines in commands.values() for line in lines)
    common = [line for line, count in counts.items() if 2 * count > len(commands)]
    shared = sorted(line for line in shared_options(counts) if line not in common)
    page = f"{INTRODUCTION}\n## Common options\n\nMost commands that call a server take these.\n{table(common)}"
    page += f"\n## Shared options\n\nEach command's section says which of these it takes.\n{table(shared)}"
    for path, (command, lines) in sorted(commands.items()):
        taken = ", ".join(f"`{flag(line)}`" for line in lines if line in shared)
        summary = text(command["abstract"]) + (f" [Takes](#shared-options) {taken}." if taken else "")
        page += f"\n{'##' if len(path) == 1 else '###'} thalweg {' '.join(path)}\n\n{summary}\n"
        page += table([line for line in lines if line not in common and line not in shared])
    return page


class CommandReference(unittest.TestCase):
    def test_the_page_is_current(self):
        if os.environ.get("THALWEG_REWRITE_GOLDEN") == "1":
            PAGE.write_text(reference())
        self.assertEqual(PAGE.read_text(), reference(), "Run this test with THALWEG_REWRITE_GOLDEN=1.")
