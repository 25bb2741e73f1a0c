"""The trigger `file` on a node's own folder: duplicates, and files that it cannot take."""

import ctypes
import errno
import os
import stat
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness import LONG, start_thalweg, temporary_folder, wait_for


def forbid_setgid():
    """As RestrictSUIDSGID in the node's unit does, for this thread and the programs that it starts."""
    allow, fail, masked_equal = 0x7FFF0000, 0x50000 | errno.EPERM, 7
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    rules = ctypes.c_void_p(seccomp.seccomp_init(allow))
    for call, place in ((b"chmod", 1), (b"fchmod", 1), (b"fchmodat", 2)):
        condition = (ctypes.c_uint64 * 3)(place | masked_equal << 32, stat.S_ISGID, stat.S_ISGID)
        seccomp.seccomp_rule_add_array(rules, fail, seccomp.seccomp_syscall_resolve_name(call), 1, condition)
    assert seccomp.seccomp_load(rules) == 0


class DropFolders(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.drop = temporary_folder(cls.addClassCleanup)
        cls.drop.chmod(0o2770)
        confined = ThreadPoolExecutor(1, initializer=forbid_setgid)
        cls.addClassCleanup(confined.shutdown)
        options = ["--drop-folder", str(cls.drop)]
        cls.thalweg = confined.submit(start_thalweg, cls.addClassCleanup, runner=False, options=options).result()
        cls.thalweg.api.deploy({"book.bundle.yaml": "name: book\ninputs: {trigger: object}\nsteps: [{id: a, set: 1}]"})

    def watch(self, name, **trigger):
        self.name, self.folder = name, self.drop / name
        trigger |= {"stableFor": "PT1S", "pattern": "*.csv"}
        self.thalweg.apply_schedules(**{name: {"processDefinitionId": "book", "file": trigger}})

    def deliver(self, name, content):
        """Returns the number of runs so far."""
        self.folder.mkdir(exist_ok=True)
        # A file that is empty for a second would be taken as it is.
        (self.drop / "new").write_text(content)
        (self.drop / "new").rename(self.folder / name)
        wait_for(name, lambda: any(path.name.endswith(f"-{name}") for path in self.folder.glob(".done/*")))
        return len(self.thalweg.runs(self.name, state="COMPLETED"))

    def schedule(self):
        return self.thalweg.api.call("GET", f"/thalweg/v1/schedules/{self.name}")

    def reason(self):
        return self.schedule().get("reason") or ""

    def test_duplicates_by_content(self):
        self.watch("content", deduplicateBy="content")
        files = [("january.csv", "1"), ("january (1).csv", "1"), ("february.csv", "2")]
        self.assertEqual([self.deliver(*file) for file in files], [1, 1, 2])

    def test_a_missing_process_is_not_reported_as_a_missing_trigger(self):
        text = "schedules: {early: {processDefinitionId: later, file: {}}}"
        error = self.thalweg.cli("schedules", "apply", "-", input=text, check=False).stderr
        self.assertIn("schedule early was refused: There is no process 'later'", error)

    def test_the_files_of_senders_get_the_group_of_a_shared_folder(self):
        self.watch("shared")
        wait_for("the folder", lambda: self.schedule().get("folder"))
        self.assertEqual(stat.filemode(self.folder.stat().st_mode), "drwxrws---")

    def test_names_count_until_the_setting_changes(self):
        self.watch("names")
        self.assertEqual([self.deliver(name, "1") for name in ("a.csv", "b.csv")], [1, 2])
        self.watch("names", deduplicateBy="content")
        next(self.folder.glob(".done/*-a.csv")).unlink()
        self.assertEqual(self.deliver("a.csv", "1"), 2)

    def test_a_file_is_done_only_if_its_run_has_seen_all_of_it(self):
        self.watch("slow")
        self.folder.mkdir(exist_ok=True)
        with (self.folder / "a.csv").open("w") as file:
            print("half", file=file, flush=True)
            wait_for("the reason", lambda: "still open for writing" in self.reason())
            self.assertEqual((self.thalweg.runs(self.name), self.schedule()["folder"]), ([], str(self.folder)))
        self.assertIn(f"folder: {self.folder}\n", self.thalweg.cli("schedules", "show", self.name).stdout)
        done = wait_for("its run", lambda: next(self.folder.glob(".done/*"), None))
        # As a writer on another machine would, whom the node cannot see.
        with done.open("a") as file:
            file.write("rest")
        wait_for("the failure", (self.folder / ".failed" / done.name).exists)
        self.assertIn("has not seen all of it", self.thalweg.runs(self.name, state="FAILED")[0]["reason"])

    def test_a_name_that_cannot_be_taken_is_shown_and_blocks_no_other(self):
        self.watch("odd")
        self.folder.mkdir(exist_ok=True)
        windows, long = self.folder / os.fsdecode("März.csv".encode("cp1252")), self.folder / ("x" * 230 + ".csv")
        windows.write_text("1")
        self.assertEqual(self.deliver("good.csv", "2"), 1)
        wait_for("the error", lambda: r"'M\xE4rz.csv' is not UTF-8" in self.reason())
        windows.rename(long)
        wait_for("the error", lambda: "more than 215 bytes" in self.reason())
        long.rename(self.folder / "März.csv")
        wait_for("its run", lambda: len(self.thalweg.runs(self.name, state="COMPLETED")) == 2)
        wait_for("the end of the error", lambda: not self.reason())

    def test_case_does_not_count_in_a_pattern(self):
        self.watch("capitals")
        self.folder.mkdir(exist_ok=True)
        for name in ("MAY.CSV", "notes.txt"):
            (self.folder / name).write_text("1")
        wait_for("its run", lambda: len(self.thalweg.runs(self.name, state="COMPLETED")) == 1)
        self.assertTrue((self.folder / "notes.txt").exists())

    def test_a_folder_that_cannot_be_opened_is_shown(self):
        (self.drop / "unmounted").symlink_to(self.drop / "missing/share")
        self.watch("unmounted")
        wait_for("the error", lambda: "unmounted: cannot open it" in self.reason())
        if LONG:
            wait_for("the alarm", lambda: self.schedule()["state"] == "BROKEN")
        (self.drop / "missing/share").mkdir(parents=True)
        wait_for("the end of the error", lambda: not self.reason())
        self.assertEqual(self.schedule()["state"], "ACTIVE")


if __name__ == "__main__":
    unittest.main()
