"""Renders and merges PDFs for a runner, one after another, so that WeasyPrint is loaded only once.

Standard output is a socket to the runner, with one JSON object a line in both directions. Contents are passed as
files in `work`, beside this script. The runner enforces the limits; those here hold if it is gone or too slow.

    runner:   {"html": FILE, …}, {"merge": [{"file": FILE, "name": …}]} or {"invoiceOf": FILE, "name": …},
              with "output", "seconds" and "megabytes"
    renderer: {"fetch": PATH}, for each resource of the template
    runner:   {"file": FILE}
    renderer: {"pages": …, "warnings": […], "notes": […]} or {"code": …, "text": …}
"""

import hashlib
import io
import json
import logging
import os
import re
import resource
import select
import shutil
import signal
import socket
import subprocess
import sys
import time
import unicodedata
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urlsplit
from urllib.request import DataHandler, Request
from xml.parsers import expat
from xml.sax.saxutils import escape

IDLE_SECONDS = 300
WARNING_LIMIT = 20
# Stands for the template's folder. Nothing is ever read from this path.
BASE = "/thalweg-template/"
FONT_FOLDERS = ("/usr/share/fonts/", "/usr/local/share/fonts/")
RESOURCE_TYPES = {
    ".css": "text/css",
    ".svg": "image/svg+xml",
    **{f".{name}": f"image/{name}" for name in ("png", "jpg", "jpeg", "gif", "webp")},
    **{f".{name}": f"font/{name}" for name in ("ttf", "otf", "woff", "woff2")},
}
ATTACHMENT_TYPES = {".xml": "text/xml", ".csv": "text/csv", ".txt": "text/plain", ".pdf": "application/pdf"}
FACTUR_X = "urn:factur-x:pdfa:CrossIndustryDocument:invoice:1p0#"
UBL = "urn:oasis:names:specification:ubl:"
# In lower case, the preferred one first.
INVOICE_NAMES = ("factur-x.xml", "zugferd-invoice.xml", "xrechnung.xml", "order-x.xml")
INVOICE_BYTES = 256 << 20

Message = dict[str, Any]


class Failure(BaseException):
    """Not an `Exception`, which WeasyPrint would log, and go on without the image or font."""

    def __init__(self, code: str, text: str) -> None:
        self.code, self.text = code, text


def outside(url: str) -> Failure:
    advice = "Put the file there, and use a relative path"
    return Failure("NOT_ALLOWED", f"The template refers to '{url[:200]}', which is outside its folder. {advice}")


def refuse_urls(event: str, arguments: tuple[Any, ...]) -> None:
    """WeasyPrint 61.0 and 61.1 open the URLs of attachments without asking `Resources`."""
    if event == "urllib.Request":
        raise outside(str(arguments[0]).removeprefix(f"file://{BASE}"))


class Runner:
    def __init__(self) -> None:
        self.socket = socket.socket(fileno=os.dup(1))
        self.lines = self.socket.makefile("rb")
        os.dup2(2, 1)

    def send(self, message: Message) -> None:
        self.socket.sendall(json.dumps(message, ensure_ascii=False).encode(errors="replace") + b"\n")

    def receive(self) -> Message:
        line = self.lines.readline() if select.select([self.socket], [], [], IDLE_SECONDS)[0] else b""
        if not line:
            raise SystemExit
        message: Message = json.loads(line)
        return message


class Resources:
    """Gives WeasyPrint the template's own files, and nothing else."""

    def __init__(self, runner: Runner) -> None:
        self.runner = runner
        self.files: dict[str, str] = {}
        self.fonts: list[bytes] = []

    def __call__(self, url: str) -> Message:
        found = self.find(url)
        if found["string"].startswith((b"\0\1\0\0", b"true", b"OTTO", b"wOF")):
            self.fonts.append(found["string"])
        return found

    def find(self, url: str) -> Message:
        parts = urlsplit(url)
        if parts.scheme == "data":
            with DataHandler().data_open(Request(url)) as response:
                return {"string": response.read(), "mime_type": response.headers.get_content_type()}
        path = os.path.normpath(unquote(parts.path)) if parts.scheme == "file" and not parts.netloc else ""
        kind = RESOURCE_TYPES.get(Path(path).suffix.lower())
        # This is how WeasyPrint loads `src: local(…)`.
        if path.startswith(FONT_FOLDERS) and kind and kind.startswith("font/"):
            return {"string": Path(path).read_bytes(), "mime_type": kind}
        if not path.startswith(BASE):
            raise outside(url)
        path = path.removeprefix(BASE)
        if not kind:
            raise Failure(
                "NOT_ALLOWED",
                f"The template refers to '{path[:200]}', which is not a style sheet, image or font. "
                f"Use a file that ends in one of {' '.join(RESOURCE_TYPES)}",
            )
        if path not in self.files:
            self.runner.send({"fetch": path})
            self.files[path] = self.runner.receive()["file"]
        # Later versions of WeasyPrint read an image with a file: URL again, by themselves.
        origin = url if kind == "text/css" else f"template:{path}"
        return {"string": Path(self.files[path]).read_bytes(), "mime_type": kind, "redirected_url": origin}


class Warnings(logging.Handler):
    """Collects what WeasyPrint ignores. A resource that it cannot use fails the document."""

    def __init__(self) -> None:
        super().__init__(logging.WARNING)
        self.texts: list[str] = []

    def emit(self, record: logging.LogRecord) -> None:
        text = re.sub(r"(data:[^,]{0,40},)[^'\"\s]*", r"\1…", record.getMessage())
        text = text.replace(f"file://{BASE}", "")[:300]
        text = re.sub(r"UnidentifiedImageError.*", "it is not PNG, JPEG, GIF, WebP or SVG", text)
        if text.startswith(("Failed to load", "Failed to render", "Font-face")):
            if "MemoryError" in text:
                raise MemoryError
            raise Failure("BAD_CONTENT", f"{text.rstrip('.')}. Repair or replace the file")
        if len(self.texts) < WARNING_LIMIT and text not in self.texts and not text.startswith("PDF/A support"):
            self.texts.append(text)


def load_weasyprint() -> Any:
    try:
        weasyprint = import_module("weasyprint")
    except (ImportError, OSError) as error:
        raise Failure(
            "NOT_SUPPORTED", f"WeasyPrint cannot be loaded ({error}). Install the package 'weasyprint'"
        ) from None
    # Pillow goes by content, and would hand some formats to other programs, such as Ghostscript.
    image = import_module("PIL.Image")
    image.init()
    image.ID[:] = [name for name in image.ID if name in ("PNG", "JPEG", "GIF", "WEBP")]
    return weasyprint


@cache
def installed_characters() -> list[range]:
    listing = subprocess.run(["fc-list", "--format", "%{charset} "], capture_output=True, text=True, check=True).stdout
    return [range(int(span.split("-")[0], 16), int(span.split("-")[-1], 16) + 1) for span in set(listing.split())]


def missing_characters(text: str, fonts: list[bytes]) -> list[str]:
    """Those that no font has. WeasyPrint leaves them blank without a word."""
    wanted = {each for each in set(text) if not each.isascii() and unicodedata.category(each)[0] in "LNPS"}
    if wanted and shutil.which("fc-list"):
        missing = {each for each in wanted if not any(ord(each) in span for span in installed_characters())}
        for font in fonts if missing else []:
            known = import_module("fontTools.ttLib").TTFont(io.BytesIO(font)).getBestCmap() or {}
            missing = {each for each in missing if ord(each) not in known}
        return sorted(missing)
    return []


def cut_off(document: Any) -> list[str]:
    """Reports text that lies beyond the edge of its page. WeasyPrint neither shrinks a wide table nor warns of it."""
    found: dict[str, tuple[str, list[int]]] = {}
    for number, page in enumerate(document.pages, 1):
        waiting = [(page._page_box, "Text")]
        while waiting:
            box, kind = waiting.pop()
            if box.style["transform"]:  # It is drawn elsewhere.
                continue
            if kind == "A table" or box.element_tag == "table":
                kind = "A table"
            elif box.style["overflow"] == "hidden":
                kind = ""  # Its author wants it cut.
            waiting += [(child, kind) for child in reversed(getattr(box, "children", ()))]
            if kind and (text := getattr(box, "text", "").strip()) and not is_inside(box, page):
                numbers = found.setdefault(kind, (text, []))[1]
                if number not in numbers[-1:]:
                    numbers.append(number)
    return [
        f"{kind} is cut off at the edge of page {numbers[0]}"
        + (f" and {len(numbers) - 1} more" if numbers[1:] else "")
        + f", first at '{text[:40]}'. Use a smaller font or a larger page, or let long words break"
        for kind, (text, numbers) in found.items()
    ]


def is_inside(box: Any, page: Any) -> bool:
    # A line's box is higher than its letters, so its middle counts.
    left, middle = box.position_x, box.position_y + box.height / 2
    return bool(left > -1 and left + box.width < page.width + 1 and 0 <= middle <= page.height)


def render(request: Message, runner: Runner) -> Message:
    weasyprint, warnings, logger = load_weasyprint(), Warnings(), logging.getLogger("weasyprint")
    logger.handlers = [warnings]
    html = Path(request["html"]).read_bytes()
    resources = Resources(runner)
    source = weasyprint.HTML(string=html.decode(), base_url=f"file://{BASE}", url_fetcher=resources)
    document = source.render(presentational_hints=True)
    losses = cut_off(document)
    text = "".join("".join(body.itertext()) for body in source.etree_element.iter("body"))
    if missing := missing_characters(text, resources.fonts):
        losses.insert(0, f"No font has these characters, so they are blank: {' '.join(missing[:20])}")

    def finish(_: Any, pdf: Any) -> None:
        attach(pdf, request["attachments"])
        if request["isArchival"]:
            complete_archival(pdf, document.metadata, request["attachments"])

    options: Message = {}
    if request["isArchival"]:
        # XMP and the document's information must agree, so the same few fields go into both.
        document.metadata.created = document.metadata.modified = None
        if document.metadata.attachments:
            raise Failure("INVALID", "A template for PDF/A cannot attach files itself. Use 'with.attachments'")
        prefix = "pdf_" if int(weasyprint.__version__.split(".")[0]) >= 59 else ""
        options = {f"{prefix}variant": "pdf/a-3b", f"{prefix}identifier": hashlib.sha256(html).hexdigest()[:32].encode()}
    document.write_pdf(request["output"], finisher=finish, **options)
    return {"pages": len(document.pages), "warnings": losses, "notes": warnings.texts}


def attach(pdf: Any, attachments: list[Message]) -> None:
    """WeasyPrint's own attachments lack the type and the relationship that PDF/A-3 requires."""
    if not attachments:
        return
    pydyf = import_module("pydyf")
    names, references = pydyf.Array(), pydyf.Array()
    for attachment in sorted(attachments, key=lambda each: pydyf.String(each["name"]).data):
        name, content = attachment["name"], Path(attachment["file"]).read_bytes()
        relationship = "/Unspecified"
        if profile := attachment.get("profile"):
            if check_invoice(content).startswith(UBL):
                text = "The e-invoice is UBL, but ZUGFeRD and Factur-X hold CII. Write CII, or send the XML by itself"
                raise Failure("BAD_CONTENT", text)
            # These two profiles do not hold a whole invoice.
            relationship = "/Data" if profile in ("MINIMUM", "BASIC WL") else "/Alternative"
        kind = (RESOURCE_TYPES | ATTACHMENT_TYPES).get(Path(name).suffix.lower(), "application/octet-stream")
        modified = pydyf.String(time.strftime("D:%Y%m%d%H%M%SZ", time.gmtime(attachment["modified"])))
        facts = {
            "Type": "/EmbeddedFile",
            "Subtype": "/" + kind.replace("/", "#2F"),
            "Params": pydyf.Dictionary({"Size": len(content), "ModDate": modified}),
        }
        stream = pydyf.Stream([content], facts, compress=True)
        pdf.add_object(stream)
        specification = pydyf.Dictionary(
            {
                "Type": "/Filespec",
                "F": pydyf.String(name.encode("ascii", "replace")),
                "UF": pydyf.String(name),
                "Desc": pydyf.String(name),
                "EF": pydyf.Dictionary({"F": stream.reference, "UF": stream.reference}),
                "AFRelationship": relationship,
            }
        )
        pdf.add_object(specification)
        names.extend([pydyf.String(name), specification.reference])
        references.append(specification.reference)
    pdf.catalog.setdefault("Names", pydyf.Dictionary())["EmbeddedFiles"] = pydyf.Dictionary({"Names": names})
    pdf.catalog["AF"] = references


def check_invoice(content: bytes) -> str:
    """Returns the namespace and the name of the root element."""
    names = []

    def start(name: str, _: object) -> None:
        names.append(name)
        parser.StartElementHandler = None

    parser = expat.ParserCreate(namespace_separator=" ")
    parser.StartElementHandler = start
    try:
        parser.Parse(content, True)
    except expat.ExpatError as error:
        raise Failure("BAD_CONTENT", f"The e-invoice is not well-formed XML: {error}. Correct the file") from None
    return names[0]


def complete_archival(pdf: Any, metadata: Any, attachments: list[Message]) -> None:
    """Corrects what keeps WeasyPrint's output from being valid PDF/A-3b."""
    for item in pdf.objects:
        facts = getattr(item, "extra", {})
        if "Interpolate" in facts:
            facts["Interpolate"] = "false"
        if facts.get("ColorSpace") == "/DeviceCMYK":
            raise Failure("BAD_CONTENT", "The template has a CMYK image, but its PDF/A is in RGB. Save the image as RGB")
        if facts.get("Type") == "/Metadata":
            item.stream, item.compress = [describe(metadata, attachments).encode()], False


def describe(metadata: Any, attachments: list[Message]) -> str:
    """The XMP packet, with the properties by which software recognises a Factur-X or ZUGFeRD invoice."""

    def element(name: str, text: str | None, container: str = "") -> str:
        content = escape(re.sub(r"[\x00-\x1f\ufffe\uffff]", " ", text or ""))
        if container:
            language = ' xml:lang="x-default"' if container == "Alt" else ""
            content = f"<rdf:{container}><rdf:li{language}>{content}</rdf:li></rdf:{container}>"
        return f"<{name}>{content}</{name}>" if text else ""

    def structure(prefix: str, more: str = "", /, **fields: str) -> str:
        content = "".join(element(f"{prefix}:{name}", text) for name, text in fields.items())
        return f'<rdf:li rdf:parseType="Resource">{content}{more}</rdf:li>'

    properties = [
        element("pdfaid:part", "3"),
        element("pdfaid:conformance", "B"),
        element("pdf:Producer", f"WeasyPrint {import_module('weasyprint').__version__}"),
        element("pdf:Keywords", ", ".join(metadata.keywords)),
        element("xmp:CreatorTool", metadata.generator),
        element("dc:title", metadata.title, "Alt"),
        element("dc:description", metadata.description, "Alt"),
        element("dc:creator", ", ".join(metadata.authors), "Seq"),
    ]
    for invoice in (each for each in attachments if each.get("profile")):
        fields = {"DocumentType": "INVOICE", "DocumentFileName": invoice["name"], "Version": "1.0"}
        fields["ConformanceLevel"] = invoice["profile"]
        properties += [element(f"fx:{name}", text) for name, text in fields.items()]
        # PDF/A allows other properties only together with their schema.
        declared = "".join(
            structure("pdfaProperty", name=name, valueType="Text", category="external", description=name)
            for name in fields
        )
        members = f"<pdfaSchema:property><rdf:Seq>{declared}</rdf:Seq></pdfaSchema:property>"
        schema = structure("pdfaSchema", members, schema="Factur-X", namespaceURI=FACTUR_X, prefix="fx")
        properties.append(f"<pdfaExtension:schemas><rdf:Bag>{schema}</rdf:Bag></pdfaExtension:schemas>")
    return f"""<?xpacket begin="\ufeff" id="W5M0MpCehiHzreSzNTczkc9d"?>
<x:xmpmeta xmlns:x="adobe:ns:meta/"><rdf:RDF xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#">
<rdf:Description rdf:about="" xmlns:dc="http://purl.org/dc/elements/1.1/" xmlns:pdf="http://ns.adobe.com/pdf/1.3/"
 xmlns:xmp="http://ns.adobe.com/xap/1.0/" xmlns:pdfaid="http://www.aiim.org/pdfa/ns/id/" xmlns:fx="{FACTUR_X}"
 xmlns:pdfaExtension="http://www.aiim.org/pdfa/ns/extension/" xmlns:pdfaSchema="http://www.aiim.org/pdfa/ns/schema#"
 xmlns:pdfaProperty="http://www.aiim.org/pdfa/ns/property#">{"".join(properties)}</rdf:Description>
</rdf:RDF></x:xmpmeta>
<?xpacket end="r"?>"""


def poppler(request: Message, *command: str) -> subprocess.CompletedProcess[str]:
    def limit() -> None:
        set_limit(resource.RLIMIT_DATA, request["megabytes"] << 20)
        if "invoiceOf" in request:
            set_limit(resource.RLIMIT_FSIZE, INVOICE_BYTES)
        signal.alarm(request["seconds"] + 5)

    try:
        result = subprocess.run(command, capture_output=True, errors="replace", preexec_fn=limit, check=False)
    except FileNotFoundError:
        raise Failure("NOT_SUPPORTED", f"{command[0]} is missing. Install the package 'poppler-utils'") from None
    if result.returncode != 0 and re.search("Out of memory|bad_alloc", result.stderr):
        raise MemoryError
    return result


def count_pages(request: Message, file: str) -> int:
    pages = re.findall(r"^Pages: +(\d+)$", poppler(request, "pdfinfo", file).stdout, re.MULTILINE)
    if not pages:
        raise Failure("BAD_CONTENT", "The PDF's pages cannot be counted. Replace the file")
    return int(pages[-1])


def merge(request: Message) -> Message:
    result = poppler(request, "pdfunite", *(part["file"] for part in request["merge"]), request["output"])
    if result.returncode != 0:
        for part in request["merge"]:
            if f"'{part['file']}'" in result.stderr:
                text = f"'{part['name']}' cannot be merged: it is damaged, encrypted or not a PDF. Replace the file"
                raise Failure("BAD_CONTENT", text)
        raise Failure("BAD_CONTENT", f"The files cannot be merged: {result.stderr.strip()[-300:]}")
    return {"pages": count_pages(request, request["output"]), "warnings": []}


def detach_invoice(request: Message) -> Message:
    def detach(*options: str) -> str:
        result = poppler(request, "pdfdetach", *options, request["invoiceOf"])
        if result.returncode == -signal.SIGXFSZ:
            raise Failure("TOO_LARGE", f"The e-invoice in '{request['name']}' is larger than {INVOICE_BYTES >> 20} MiB")
        if result.returncode != 0:
            raise Failure("BAD_CONTENT", f"'{request['name']}' is damaged, encrypted or not a PDF. Replace the file")
        return result.stdout

    files = re.findall(r"^(\d+): (.*)$", detach("-list"), re.MULTILINE)
    # Some programs store the whole path that the file had.
    found = [file for wanted in INVOICE_NAMES for file in files if re.split(r"[/\\]", file[1].lower())[-1] == wanted]
    if not found:
        others = ", ".join(f"'{name[:60]}'" for _, name in files[:20]) or "no attachments"
        raise Failure("NO_INVOICE", f"'{request['name']}' has no e-invoice, but {others}. Ask its sender for one")
    detach("-save", found[0][0], "-o", request["output"])
    # Poppler reports no error for a stream that is cut off.
    check_invoice(Path(request["output"]).read_bytes())
    warnings = [f"'{name}' is another e-invoice in the PDF; '{found[0][1]}' was taken" for _, name in found[1:]]
    return {"pages": count_pages(request, request["invoiceOf"]), "warnings": warnings[:WARNING_LIMIT]}


def set_limit(kind: int, value: int) -> None:
    ceiling = resource.getrlimit(kind)[1]
    resource.setrlimit(kind, (value if ceiling == resource.RLIM_INFINITY else min(value, ceiling), ceiling))


def perform(request: Message, runner: Runner) -> Message:
    signal.alarm(request["seconds"] + 5)
    # Libraries reserve more than they use.
    set_limit(resource.RLIMIT_DATA, (request["megabytes"] + 512) << 20)
    try:
        if "invoiceOf" in request:
            return detach_invoice(request)
        return merge(request) if "merge" in request else render(request, runner)
    except Failure as failure:
        return {"code": failure.code, "text": failure.text}
    except MemoryError:
        return {"code": "MEMORY"}
    except Exception as error:  # noqa: BLE001 (layout code fails with any type of error)
        text = f"WeasyPrint cannot lay out this document ({repr(error)[:300]}). Simplify its HTML or CSS"
        return {"code": "BAD_CONTENT", "text": text}
    finally:
        signal.alarm(0)


def main() -> None:
    folder = Path(__file__).parent
    try:
        os.closerange(3, 1 << 16)
        signal.signal(signal.SIGALRM, signal.SIG_DFL)
        signal.pthread_sigmask(signal.SIG_SETMASK, [])
        set_limit(resource.RLIMIT_CORE, 0)
        sys.addaudithook(refuse_urls)
        runner = Runner()
        while True:
            runner.send(perform(runner.receive(), runner))
    except ConnectionError:
        pass
    finally:
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()
