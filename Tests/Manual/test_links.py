"""Checks the links in all Markdown files, and the manual's paths that other files name."""

import functools
import os
import re
import unittest
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

ROOT = Path(__file__).resolve().parents[2]
CODE_FOLDERS = ("Sources", "Tests", "scripts", "cluster", "chaos")

FENCED_CODE = re.compile(r"^[ \t]*(`{3,}|~{3,}).*?^[ \t]*\1[ \t]*$", re.MULTILINE | re.DOTALL)
INLINE_CODE = re.compile(r"(`+).+?\1")
LINK_TARGET = re.compile(r"\]\(([^)\s]+)[^)]*\)|^\[[^\]]+\]:[ \t]+(\S+)", re.MULTILINE)
EXTERNAL = re.compile(r"[a-z][a-z0-9+.-]*:|//")
MANUAL_PATH = re.compile(r"\bdocs/[\w./-]+\.md\b(?:#[\w-]+)?")


def files(folder: Path) -> Iterator[Path]:
    """Skips hidden folders and caches, so it needs no Git checkout."""
    for parent, folders, names in os.walk(folder):
        folders[:] = sorted(name for name in folders if name[0] != "." and name != "__pycache__")
        yield from (Path(parent, name) for name in sorted(names))


def pages() -> list[Path]:
    nested = [path for name in ("docs", *CODE_FOLDERS) for path in files(ROOT / name) if path.suffix == ".md"]
    return sorted(ROOT.glob("*.md")) + nested


def links(text: str) -> list[str]:
    """The targets of relative links and images outside code."""
    prose = INLINE_CODE.sub("", FENCED_CODE.sub("", text))
    targets = (inline or reference for inline, reference in LINK_TARGET.findall(prose))
    return [target for target in targets if not EXTERNAL.match(target)]


def anchors(text: str) -> set[str]:
    """The anchors that GitHub generates for the headings."""
    found: set[str] = set()
    for heading in re.findall(r"^#{1,6} +(.+?) *$", FENCED_CODE.sub("", text), re.MULTILINE):
        title = re.sub(r"\]\([^)]*\)", "", heading)
        slug = re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
        anchor, repeats = slug, 0
        while anchor in found:
            repeats += 1
            anchor = f"{slug}-{repeats}"
        found.add(anchor)
    return found


@functools.cache
def read(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace")


def destination(page: Path, link: str) -> Path:
    path = unquote(link.partition("#")[0])
    return (page.parent / path).resolve() if path else page


def resolves(page: Path, link: str) -> bool:
    target, anchor = destination(page, link), unquote(link.partition("#")[2])
    if not target.exists() or not target.is_relative_to(ROOT):
        return False
    return not anchor or target.suffix != ".md" or anchor in anchors(read(target))


class LinkTests(unittest.TestCase):
    def assert_none(self, problem, found):
        if found:
            self.fail("\n  ".join([f"{problem}:", *found]))

    def test_relative_links_and_anchors_resolve(self):
        found = [(page, link) for page in pages() for link in links(read(page))]
        self.assertGreater(len(found), 100)
        broken = [f"{page.relative_to(ROOT)}: {link}" for page, link in found if not resolves(page, link)]
        self.assert_none("Broken links", broken)

    def test_every_page_is_reachable_from_the_index(self):
        unreached = {page for page in pages() if page.is_relative_to(ROOT / "docs")}
        queue = [ROOT / "docs/README.md"]
        unreached.remove(queue[0])
        while queue:
            page = queue.pop()
            linked = unreached & {destination(page, link) for link in links(read(page))}
            unreached -= linked
            queue += linked
        self.assert_none("Not reachable from the index", sorted(str(page.relative_to(ROOT)) for page in unreached))

    def test_pages_named_in_code_exist(self):
        sources = [path for name in CODE_FOLDERS for path in files(ROOT / name) if path.is_file()]
        found = [(path, name) for path in sources for name in MANUAL_PATH.findall(read(path))]
        self.assertGreater(len(found), 10)
        missing = [
            f"{path.relative_to(ROOT)}: {name}" for path, name in found if not resolves(ROOT / "README.md", name)
        ]
        self.assert_none("Missing pages or sections", missing)


class CheckerTests(unittest.TestCase):
    def test_links_in_code_and_external_links_are_ignored(self):
        text = "[`a`](a.md#b) ![c](c.png 'C') `[d](d)` [e](https://e.example)\n```\n[f](f)\n```\n[g]: g.md\n"
        self.assertEqual(links(text), ["a.md#b", "c.png", "g.md"])

    def test_anchors_follow_headings(self):
        text = "# `/v2` API, [in short](a.md)\n## Limits\n```sh\n# comment\n```\n## Limits\n"
        self.assertEqual(anchors(text), {"v2-api-in-short", "limits", "limits-1"})

    def test_missing_files_and_anchors_do_not_resolve(self):
        readme = ROOT / "README.md"
        self.assertTrue(resolves(readme, "#thalweg"))
        for link in ("missing.md", "#missing", "CHANGELOG.md#missing", ".."):
            self.assertFalse(resolves(readme, link), link)
