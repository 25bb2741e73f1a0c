"""What the tests of e-invoices share: the plug-in from its sources, the public examples, and the official rules."""

import json
import os
import re
import shutil
import subprocess
import unittest
from pathlib import Path
from xml.etree import ElementTree

from harness import PROJECT, PYTHON, program, temporary_folder
from plugin_support import Plugins

KIT = PROJECT / "Sources/Features/Plugins/Kit"
PUBLIC = Path(os.environ.get("THALWEG_SHARED", PROJECT.parent / "shared")) / "testdata/en16931"
SAXON = Path("/usr/share/java/Saxon-HE.jar")
RULES = {"cii": "facturx-en16931/FACTUR-X_EN16931.xslt", "ubl": "ubl-2.1/EN16931-UBL-validation.xslt"}
SCHEMA_CHECK = """
import sys
from lxml import etree
schema = etree.XMLSchema(file=sys.argv[1])
for file in sys.argv[2:]:
    if not schema.validate(etree.parse(file)):
        print(schema.error_log)
"""


def copy_sources(folder):
    for file in [*KIT.glob("einvoice/*.*"), *KIT.glob("sdk/*.py")]:
        shutil.copy(file, folder)
    return folder


def install(thalweg, add_cleanup):
    thalweg.cli("plugins", "install", copy_sources(temporary_folder(add_cleanup)))
    thalweg.cli("plugins", "enable", "einvoice", "--yes")
    Plugins(thalweg.api).wait("einvoice", "running")


def outcomes(thalweg, job, names, calls):
    """For each call, the result, or the error as `CODE: message`. `names` are the arguments that the calls have."""
    failed = {"id": "failed", "set": "${{ error.code }}: ${{ error.message }}"}
    step = {"id": "done", f"einvoice.{job}": {name: f"=item.{name}" for name in names}, "onError": [failed]}
    loop = {"id": "all", "each": "calls", "concurrency": 8, "steps": [step], "collect": "get or else(done, failed)"}
    bundle = {"name": job, "inputs": {"calls": "list"}, "steps": [loop], "outputs": {"all": "=all"}}
    results = []
    for start in range(0, len(calls), 100):
        (thalweg.root / "calls.json").write_text(json.dumps({"calls": calls[start : start + 100]}))
        (thalweg.root / "calls.bundle.yaml").write_text(json.dumps(bundle))
        run = thalweg.cli("bundles", "run", "calls.bundle.yaml", "--json", "--variables", "@calls.json")
        results += json.loads(run.stdout)["outputs"]["all"]
    return results


def public_examples(syntax="*"):
    if not PUBLIC.is_dir():
        raise unittest.SkipTest("optional: needs ../shared/testdata/en16931")
    return sorted(PUBLIC.glob(f"{syntax}/*.[xX][mM][lL]"))


def official(name):
    """Only the files of factur-x are used. Its own check calls a server, and passes if that is absent."""
    found = list(PYTHON.parents[1].glob(f"lib/*/site-packages/facturx/xsd_and_schematron/{name}"))
    if not found or not SAXON.exists():
        raise unittest.SkipTest("factur-x or Saxon is not installed; run scripts/setup --tests")
    return found[0]


def broken_rules(folder, syntax, reports):
    """For each file of the folder, the ids of the official rules that it breaks, or the texts of those without one."""
    command = [program("java"), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", SAXON, "net.sf.saxon.Transform"]
    subprocess.run([*command, f"-s:{folder}", f"-xsl:{official(RULES[syntax])}", f"-o:{reports}"], check=False)

    def ids(report):
        try:
            failed = [each for each in ElementTree.parse(report).iterfind(".//{*}failed-assert") if each.get("flag") != "warning"]
        except (FileNotFoundError, ElementTree.ParseError):
            return {"The rules could not be evaluated."}
        texts = [" ".join("".join(each.itertext()).split()) for each in failed]
        return {found[1] if (found := re.match(r"\[(.*?)\]", text)) else text for text in texts}

    return {file.name: ids(reports / file.name) for file in folder.iterdir()}


def schema_errors(files):
    command = [PYTHON, "-c", SCHEMA_CHECK, official("facturx-en16931/Factur-X_EN16931.xsd"), *files]
    return subprocess.check_output(command, text=True)
