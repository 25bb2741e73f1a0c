"""Turns a stranger's file, which is XML or a PDF with XML in it, into a tree."""

from __future__ import annotations

import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterable
from contextlib import suppress
from importlib import import_module
from typing import Any
from xml.parsers import expat

from thalweg_plugin import Failure

try:
    etree: Any = import_module("lxml.etree")
except ImportError as missing:
    # A plug-in that does not start leaves its work to other runners.
    sys.exit(f"{sys.executable} cannot load lxml ({missing}). Install it with: apt install python3-lxml")

FILE_BYTES = 64 << 20
_PDF_SECONDS = 60
_EMBEDDED_NAMES = ("factur-x.xml", "zugferd-invoice.xml", "xrechnung.xml")


def bad_content(text: str) -> Failure:
    return Failure("BAD_CONTENT", f"{text}. Ask its sender for a correct invoice.", final=True)


def _too_large() -> Failure:
    return Failure("TOO_LARGE", f"An invoice can have at most {FILE_BYTES >> 20} MiB.", final=True)


def load(pieces: Iterable[bytes]) -> Any:
    content = bytearray()
    for piece in pieces:
        content += piece
        if len(content) > FILE_BYTES:
            raise _too_large()
    is_pdf = re.match(rb"[^<]{0,1024}%PDF-", content)
    return parse(_embedded(content) if is_pdf else bytes(content))


def parse(xml: bytes) -> Any:
    def refuse(*_: object) -> None:
        raise bad_content("The XML has a DOCTYPE, which no e-invoice has")

    def stop(*_: object) -> None:
        raise StopIteration

    # Attachments need `huge_tree`, which lifts the limits on entities too. So lxml must never see a DOCTYPE.
    prolog = expat.ParserCreate()
    prolog.StartDoctypeDeclHandler, prolog.StartElementHandler = refuse, stop
    options = {"resolve_entities": False, "no_network": True, "remove_comments": True, "remove_pis": True}
    try:
        with suppress(StopIteration):
            prolog.Parse(xml, True)
        return etree.fromstring(xml, etree.XMLParser(huge_tree=True, **options))
    except (expat.ExpatError, etree.XMLSyntaxError, ValueError, LookupError) as error:
        raise bad_content(f"The file is neither a PDF nor well-formed XML: {error}") from None


def _embedded(pdf: bytearray) -> bytes:
    with tempfile.NamedTemporaryFile(suffix=".pdf") as file:
        file.write(pdf)
        file.flush()
        listed = re.findall(r"^(\d+): (.*)$", _detach("-list", file.name).decode(errors="replace"), re.MULTILINE)
        # Some programs store the whole path that the file had.
        numbers = [number for number, name in listed if re.split(r"[/\\]", name.lower())[-1] in _EMBEDDED_NAMES]
        if not numbers:
            others = ", ".join(f"'{name[:60]}'" for _, name in listed[:20]) or "no attachments"
            raise Failure("NO_INVOICE", f"The PDF has no e-invoice, but {others}. Ask its sender for one.", final=True)
        contents = (_attachment(file.name, number) for number in numbers)
        first = next(contents)
        if len(numbers) > 10 or any(other != first for other in contents):
            raise bad_content("The PDF has several e-invoices")
        return first


def _attachment(pdf: str, number: str) -> bytes:
    # Not through /dev/stdout, which needs the /proc that a sandbox under systemd lacks.
    with tempfile.NamedTemporaryFile() as file:
        _detach("-save", number, "-o", file.name, pdf)
        return file.read()


def _detach(*arguments: str) -> bytes:
    if not shutil.which("pdfdetach"):
        raise Failure("NOT_SUPPORTED", "pdfdetach is missing. Install it with: apt install poppler-utils", final=True)
    command = ["prlimit", f"--fsize={FILE_BYTES}", "--core=0", "pdfdetach", *arguments]
    process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    deadline = threading.Timer(_PDF_SECONDS, process.kill)
    deadline.start()
    with process:
        output = process.stdout.read(FILE_BYTES + 1) if process.stdout else b""
    deadline.cancel()
    if len(output) > FILE_BYTES or process.returncode == -signal.SIGXFSZ:
        raise _too_large()
    if process.returncode != 0:
        raise bad_content("The PDF is damaged or encrypted")
    return output
