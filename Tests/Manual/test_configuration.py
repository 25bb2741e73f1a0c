"""Options, environment variables and alarm settings in the manual are those of the program."""

import re
import unittest

from reference_support import ROOT, command_tree, constant, declaration, find, names, options, page, rows

PAGE = "reference/configuration.md"
OPERATOR_GUIDES = "backup cluster instances monitoring network scaling security settings sites troubleshooting"
OPERATOR_REFERENCE = (
    "alarm-settings backups certificates configuration data-folder diagnostics groups identity limits manual-recovery "
    "network permissions"
)


def subcommand(command, name):
    children = command.get("subcommands", [])
    return next((child for child in children if name in [child["commandName"], *child.get("aliases", [])]), None)


class ServeOptions(unittest.TestCase):
    def setUp(self):
        self.documented = {names(row[0])[0]: row for row in rows(PAGE, "thalweg serve")}
        self.actual = options(subcommand(command_tree(), "serve"))
        for name in ("--help", "--version"):
            self.actual.pop(name, None)

    def test_all_are_listed(self):
        self.assertEqual(set(self.documented), set(self.actual))

    def test_defaults(self):
        for name, option in self.actual.items():
            # Options whose absence matters state their default only in the help text.
            stated = re.search(r"[Dd]efault: (\d\w*)", option.get("abstract", ""))
            default = option.get("defaultValue") if option["kind"] == "option" else None
            default = default or (stated and stated[1])
            with self.subTest(name):
                self.assertEqual(names(self.documented[name][1]), [default] if default else [])


class Settings(unittest.TestCase):
    def test_a_new_setting_names_its_level(self):
        helps = find(r"(?s)help: \.setting\((.*?)\bvar \w")
        without = [text for text in helps if ".since(" not in text]
        self.assertEqual(len(without), 47, "A setting that the last release lacks needs since() on its SettingTraits")


class Environment(unittest.TestCase):
    def test_client_variables(self):
        documented = {name for row in rows(PAGE, "Environment variables") for name in names(row[0])}
        read = set(find(r'\benvironment\("(THALWEG_\w+|NO_COLOR)"\)'))
        read |= set(re.findall(r'"(THALWEG_\w+)"', declaration("ClientContext")))
        # THALWEG_BINARY is read only by drills, for the project's own tests.
        self.assertEqual(documented, read - {"THALWEG_BINARY"})

    def test_systemd_variables(self):
        text = (ROOT / "cluster/systemd/thalweg.env").read_text()
        documented = [names(row[0])[0] for row in rows(PAGE, "systemd")]
        self.assertEqual(documented, re.findall(r"^(\w+)=", text, re.MULTILINE))


class AlarmSettings(unittest.TestCase):
    PAGE = "reference/alarm-settings.md"

    def test_all_settings_are_listed(self):
        cells = [row[0] for row in rows(self.PAGE, "The file") + rows(self.PAGE, "Channels")]
        cells += [row[1] for row in rows(self.PAGE, "Channel types")]
        parsed = re.findall(r'object\.(?:take|text|number|require)\("(\w+)"', declaration("AlarmSettings"))
        self.assertEqual({name for cell in cells for name in names(cell)}, set(parsed))

    def test_all_channel_types_are_listed(self):
        documented = {names(row[0])[0] for row in rows(self.PAGE, "Channel types")}
        self.assertEqual(documented, set(re.findall(r'case "([\w-]+)":', declaration("AlarmSettings"))))

    def test_thresholds(self):
        documented = {names(row[0])[0]: int(row[1]) for row in rows(self.PAGE, "The file") if row[1].isdigit()}
        settings = re.findall(r"policy\.(\w+) = try object\.number", declaration("AlarmSettings"))
        self.assertEqual(documented, {name: constant(f"AlarmPolicy.{name}") for name in settings})


class Examples(unittest.TestCase):
    def test_commands_and_their_options_exist(self):
        pages = [f"guides/{name}.md" for name in OPERATOR_GUIDES.split()]
        pages += ["runbook.md", "getting-started/install.md", "getting-started/first-cluster.md"]
        pages += [f"reference/{name}.md" for name in OPERATOR_REFERENCE.split()]
        for name in pages:
            text = page(name).replace("\\\n", " ")
            for line in re.findall(r"(?:^[ $]*|`|\$\(|until |-- )thalweg ([a-z][^`|;#)\n]*)", text, re.MULTILINE):
                with self.subTest(page=name, command=line):
                    self.check(line.split())

    def check(self, words):
        if words[:2] == ["cluster", "setup"] and "--" in words:
            end = words.index("--")
            self.check(["serve", *words[end + 1 :]])
            words = words[:end]
        command = subcommand(command_tree(), words[0])
        self.assertIsNotNone(command)
        for word in words[1:]:
            child = subcommand(command, word)
            if child is None:
                break
            command = child
        # The dump does not name the default subcommand of every command.
        default = subcommand(command, command.get("defaultSubcommand", "list"))
        known = options(command) | options(default or {})
        self.assertEqual([word for word in words if word.startswith("--") and word not in known], [])
