"""`thalweg test` judges a failure by its code alone. That must agree with the places where runners fail a job."""

import re
import unittest

from reference_support import ROOT, find, page

# Final in some places only. The reference of tests tells people what to do about these.
DEPENDS = {"CHANGED", "CONFLICT", "LOGIN", "TLS"}
# Decided by a kind of job in its own `isFinal`.
BY_KIND = {"INCOMPLETE", "NOT_FOUND"}
# The exceptions are no answers to jobs: a watcher's request, a broker's result and a sync that was removed.
NO_ANSWERS = {("REFUSED", False), ("BAD_OUTPUT", True), ("FENCED", True)}


def failures() -> set[tuple[str, bool]]:
    """Each literal code of a failure, and whether it is always final there."""
    found = set()
    for path in [*(ROOT / "Sources/Runner").rglob("*.swift"), *(ROOT / "Sources/Base/MailTransport").glob("*.swift")]:
        text = path.read_text(encoding="utf-8")
        for match in re.finditer(r'(?:[fF]ailure|\.init|Self)\(\s*"([A-Z_]+)",', text):
            end, depth = match.end(), 1
            while depth:
                depth += {"(": 1, ")": -1}.get(text[end], 0)
                end += 1
            found.add((match[1], bool(re.search(r"isFinal: true\s*\)$", text[match.end() : end]))))
    return found


class FinalErrors(unittest.TestCase):
    def test_the_list_of_final_codes_agrees_with_the_runner(self):
        (listed,) = find(r'let finalCodes: Set = \[(\s+"BAD_ANSWER"[^]]+)')
        final = set(re.findall(r"\w+", listed))
        found = failures()
        self.assertGreater(len(found), 40)
        differing = {code for code, is_final in found - NO_ANSWERS if is_final != (code in final)}
        self.assertEqual(differing, DEPENDS | BY_KIND)
        for code in DEPENDS:
            self.assertIn(f"`{code}`", page("reference/tests.md"))
