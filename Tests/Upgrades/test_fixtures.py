"""Opens the folders and backups of every release, compares the answers, and drives every instance to its end."""

import shutil

from archives import FIXTURES, FixtureCase, unpacked
from servers import RELEASES


class FixtureTests(FixtureCase):
    def test_every_release_has_fixtures(self):
        self.assertEqual({file.parent.name for file in FIXTURES.glob("*/*.tar.xz")}, set(RELEASES))

    def open_folder(self, name):
        with unpacked(name) as (site, expected):
            self.check_everything(site, expected)

    def restore_backup(self, name):
        with unpacked(name) as (site, expected):
            shutil.rmtree(site.root / "node1")
            site.run("restore", "--from", "backups", "--data", "node1")
            site.nodes = range(1, 2)
            self.check_everything(site, expected)


for file in sorted([*FIXTURES.glob("*/*-stopped.tar.xz"), *FIXTURES.glob("*/*-killed.tar.xz")]):
    name = f"{file.parent.name}/{file.name.removesuffix('.tar.xz')}"
    suffix = name.replace("/", "_").replace("-", "_")
    setattr(FixtureTests, f"test_folder_{suffix}", lambda self, name=name: self.open_folder(name))
    # A backup of the first release is a copy of a stopped folder.
    if name.endswith("stopped") and file.parent.name != RELEASES[0]:
        setattr(FixtureTests, f"test_backup_{suffix}", lambda self, name=name: self.restore_backup(name))
