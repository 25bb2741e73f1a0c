"""A Chromium that nothing watches, for measurements: Playwright notes every request, in the page's own time."""

import contextlib
import itertools
import json
import os
import subprocess
import tempfile


class BareBrowser(contextlib.ExitStack):
    """Speaks the protocol of Chromium's developer tools, with one tab at a time."""

    def __init__(self):
        super().__init__()
        profile = self.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True))
        options = ["--headless", "--no-sandbox", "--remote-debugging-pipe", f"--user-data-dir={profile}"]
        options += ["--no-first-run", "--disable-background-networking", "--disable-extensions", "--lang=en"]
        # It reads from descriptor 3, and writes to 4.
        command = ["sh", "-c", 'exec "$@" 3<&0 4>&1 >/dev/null', "sh", os.environ.get("CHROMIUM", "/usr/bin/chromium")]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
        self.process = self.enter_context(subprocess.Popen(command + options, **pipes))
        self.callback(self.process.terminate)
        self.numbers, self.unread, self.context, self.session = itertools.count(1), b"", None, {}

    def send(self, method, **parameters):
        number = next(self.numbers)
        message = {"id": number, "method": method, "params": parameters} | self.session
        self.process.stdin.write(json.dumps(message).encode() + b"\0")
        self.process.stdin.flush()
        while True:
            while b"\0" not in self.unread:
                self.unread += self.process.stdout.read1() or exit("The browser has ended")
            text, self.unread = self.unread.split(b"\0", 1)
            if (reply := json.loads(text)).get("id") == number:
                assert "error" not in reply, reply
                return reply["result"]

    def new_tab(self):
        """With an empty cache, in place of the one before."""
        self.session = {}
        if self.context:
            self.send("Target.disposeBrowserContext", **self.context)
        self.context = self.send("Target.createBrowserContext")
        tab = self.send("Target.createTarget", url="about:blank", width=1440, height=900, **self.context)
        self.session = self.send("Target.attachToTarget", flatten=True, **tab)
        self.send("Page.enable")

    def evaluate(self, expression):
        answer = self.send("Runtime.evaluate", expression=expression, awaitPromise=True, returnByValue=True)
        assert "exceptionDetails" not in answer, answer
        return answer["result"].get("value")
