"""Project folders for the tests of `thalweg test`, `apply` and `export`."""

import json
import subprocess

from change_models import definitions, process
from harness import TIMEOUT_SECONDS, binary_under_test, temporary_folder


def model(name, paths, *elements, roots=""):
    return definitions(roots, process(name, paths, *elements))


def message(name, key="=key"):
    subscription = f'<extensionElements><zeebe:subscription correlationKey="{key}"/></extensionElements>'
    return f'<message id="m_{name}" name="{name}">{subscription if key else ""}</message>'


def user_task(name, inside=""):
    return f'<userTask id="{name}"><extensionElements><zeebe:userTask/>{inside}</extensionElements></userTask>'


class Folder:
    """Values that are not text are written as JSON, which is YAML too."""

    def __init__(self, add_cleanup, files=None, name="project"):
        self.path = temporary_folder(add_cleanup) / name
        self.path.mkdir()
        self.write(files or {})

    def __str__(self):
        return str(self.path)

    def write(self, files):
        for name, content in files.items():
            path = self.path / name
            path.parent.mkdir(parents=True, exist_ok=True)
            if content is None:
                path.unlink()
            else:
                path.write_text(content if isinstance(content, str) else json.dumps(content, ensure_ascii=False))


def run_tests(folder, *options):
    command = [binary_under_test(), "test", str(folder), *map(str, options)]
    return subprocess.run(command, capture_output=True, text=True, timeout=5 * TIMEOUT_SECONDS, check=False)
