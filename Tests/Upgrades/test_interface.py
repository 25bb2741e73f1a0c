"""Nothing that a release offered to programs may disappear."""

import unittest

import interface
from servers import RELEASES, binary_under_test


class InterfaceTests(unittest.TestCase):
    def test_nothing_was_removed(self):
        offered = interface.collect(binary_under_test(), RELEASES[-1])
        for release in RELEASES:
            if removed := interface.recorded(release) - offered:
                self.fail(
                    f"Release {release} offered what this build lacks:\n{interface.formatted(removed)}"
                    "Bring it back. A renamed command or flag keeps its old name as a hidden alias. Additions are "
                    "recorded at the next release, with: python3 Tests/Upgrades/interface.py RELEASE BINARY"
                )

    def test_fields_are_found_behind_references_lists_and_alternatives(self):
        root = {"item": {"properties": {"state": {"anyOf": [{"enum": ["A"]}]}, "next": {"$ref": "#/item"}}}}
        schema = {"properties": {"items": {"items": {"$ref": "#/item"}}}}
        self.assertEqual(
            list(interface.schema_fields(schema, root)), ["items", "items.state", "items.state=A", "items.next"]
        )
