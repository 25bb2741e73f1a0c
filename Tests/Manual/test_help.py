"""Checks the help pages of the binary in THALWEG_BINARY: the overview, and the examples on every page."""

import functools
import os
import re
import shlex
import subprocess
import unittest

from reference_support import binary, command_tree

SHELL_OPERATORS = {"|", "||", "&&", ";", "<", ">"}


@functools.cache
def output(*arguments):
    environment = {**os.environ, "COLUMNS": "80"}
    return subprocess.run([binary(), *arguments], check=True, capture_output=True, text=True, env=environment).stdout


def children(command):
    return [c for c in command.get("subcommands", []) if c["shouldDisplay"] and c["commandName"] != "help"]


def pages(command, path=()):
    """Every visible command below this one, with the words that name it."""
    for child in children(command):
        yield (*path, child["commandName"]), child
        yield from pages(child, (*path, child["commandName"]))


def examples(command):
    """The arguments of each call of thalweg in the examples of a page."""
    section = re.search(r"^Examples?\b.*", command.get("discussion", ""), re.MULTILINE | re.DOTALL)
    for line in (section[0] if section else "").replace("\\\n", " ").splitlines():
        if not line.startswith(" ") or "thalweg " not in line:
            continue
        words = shlex.split(line)
        words = words[words.index("thalweg") + 1 :]
        yield words[: next((i for i, word in enumerate(words) if word in SHELL_OPERATORS), len(words))]


def default_subcommand(path):
    """From the help page, because the dump omits a default that is named after its type."""
    found = re.search(r"^  (\S+) \(default\)", output(*path, "--help"), re.MULTILINE)
    return found and found[1]


def resolve(words):
    """The command that these arguments run, its path, and the remaining arguments."""
    command, path, words = command_tree(), [], list(words)
    while children(command):
        named = {name: c for c in children(command) for name in [c["commandName"], *c.get("aliases", [])]}
        name = words.pop(0) if words and words[0] in named else default_subcommand(path)
        if name is None:
            raise ValueError(f"no subcommand in {words}")
        command = named[name]
        path.append(command["commandName"])
    return command, tuple(path), words


def check(words):
    """Raises ValueError unless the command exists, and takes these flags and this many arguments."""
    command, _, rest = resolve(words)
    arguments = command.get("arguments", [])
    # In reverse, so that a command's own --version wins over the built-in one.
    flags = {
        ("-" if n["kind"] == "short" else "--") + n["name"]: a for a in reversed(arguments) for n in a.get("names", [])
    }
    positionals = [a for a in arguments if a["kind"] == "positional"]
    values, given = [], []
    while rest:
        word = rest.pop(0)
        if word == "-" or not word.startswith("-"):
            values.append(word)
        elif word not in flags:
            raise ValueError(f"no flag {word}")
        else:
            given.append(flags[word])
            if flags[word]["kind"] == "option":
                if not rest:
                    raise ValueError(f"no value for {word}")
                rest.pop(0)
    if len(values) > len(positionals) and not any(a["isRepeating"] for a in positionals):
        raise ValueError(f"too many arguments: {values}")
    given += positionals[: len(values)]
    if missing := [a["valueName"] for a in arguments if not a["isOptional"] and a not in given]:
        raise ValueError(f"missing: {missing}")


class HelpTests(unittest.TestCase):
    def test_overview_fits_one_screen(self):
        lines = output("--help").splitlines()
        self.assertLessEqual(len(lines), 30)
        self.assertEqual([line for line in lines if len(line) > 80], [])

    def test_overview_is_the_same_however_it_is_requested(self):
        for arguments in [(), ("-h",), ("help",)]:
            self.assertEqual(output(*arguments), output("--help"), arguments)

    def test_overview_lists_every_command_once(self):
        listing = output("--help").split("COMMANDS:\n")[1].split("\n\n")[0]
        names = re.findall(r"(?<= )[a-z][a-z-]*", listing)
        self.assertCountEqual(names, [c["commandName"] for c in children(command_tree())])

    def test_every_page_has_an_example_of_its_own_command(self):
        for path, command in pages(command_tree()):
            with self.subTest(" ".join(path)):
                self.assertIn(path, [resolve(words)[1][: len(path)] for words in examples(command)])

    def test_examples_use_only_commands_and_flags_that_exist(self):
        for path, command in pages(command_tree()):
            for words in examples(command):
                with self.subTest(" ".join(path), example=shlex.join(words)):
                    check(words)

    def test_wrong_examples_are_noticed(self):
        for words in [["stat"], ["tasks", "finish", "1"], ["status", "--quick"], ["work", "pay"], ["jobs", "--type"]]:
            with self.subTest(words), self.assertRaises(ValueError):
                check(words)


if __name__ == "__main__":
    unittest.main()
