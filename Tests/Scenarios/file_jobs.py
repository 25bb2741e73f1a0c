"""What the tests of file formats share: one server with a runner, and short ways to run jobs on its folder."""

import unittest

from database_jobs import Job, deploy_models
from harness import start_thalweg


class FileCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup)
        cls.files = cls.thalweg.files
        deploy_models(cls.thalweg)

    def put(self, name, content):
        file = self.files / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content if isinstance(content, bytes) else content.encode())
        return name

    def tree(self, name):
        folder = self.files / name
        return {str(file.relative_to(folder)): file.read_bytes() for file in folder.rglob("*") if file.is_file()}

    def file(self, action, **arguments):
        return Job(self.thalweg, "file", {"action": action} | arguments)

    def transform(self, source, **arguments):
        """`source` is the name of a file, or all of `from`."""
        source = {"file": source} if isinstance(source, str) else source
        return Job(self.thalweg, "transform", {"from": source} | arguments)

    def rows(self, source, **arguments):
        return self.transform(source, **arguments).result()["rows"]
