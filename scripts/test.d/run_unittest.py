"""Runs the Python tests of a folder that match a file pattern, and prints a line for each that passes or is skipped.

Usage: run_unittest.py FOLDER PATTERN
"""

import sys
import time
import unittest


class Result(unittest.TestResult):
    def startTest(self, test: unittest.TestCase) -> None:
        super().startTest(test)
        self.start = time.monotonic()

    def addSuccess(self, test: unittest.TestCase) -> None:
        print(f"PASSED {test.id()} ({time.monotonic() - self.start:.1f} s)", flush=True)

    def addSkip(self, test: unittest.TestCase, reason: str) -> None:
        print(f"SKIPPED {test.id()}: {reason}", flush=True)


if __name__ == "__main__":
    result = Result()
    unittest.defaultTestLoader.discover(*sys.argv[1:3]).run(result)
    for test, traceback in result.errors + result.failures:
        print(f"\nFAIL: {test.id()}\n{traceback}")
    print(f"Ran {result.testsRun} tests")
    sys.exit(0 if result.wasSuccessful() else 1)
