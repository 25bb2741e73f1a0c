"""What steps cost: SQL beside HTTP, a transform beside DuckDB, a lookup beside Miller, and reading an e-invoice."""

import argparse
import csv
import json
import os
import resource
import shutil
import statistics
import subprocess
import sys
from collections.abc import Callable, Iterable
from contextlib import ExitStack
from decimal import Decimal
from importlib import import_module
from pathlib import Path
from typing import Any

# First, because another script here has the name of one of the modules.
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Tests/Scenarios"))
harness = import_module("harness")
databases = import_module("databases")
file_servers = import_module("file_servers")
einvoices = import_module("einvoices")
plugin_support = import_module("plugin_support")

ROUNDS = 3
TYPES = {"id": "integer", "net": "number", "count": "integer", "day": "date", "paid": "boolean"}
FILES = {"from": {"file": "orders.csv"}, "to": {"file": "own.csv"}}
TRANSFORM = {
    **FILES,
    "schema": {name: {"type": kind} for name, kind in TYPES.items()},
    "where": "count > 1",
    "map": "{id: id, name: name, gross: round half up(net * 1.19, 2)}",
}
LOOKUP = {**FILES, "lookup": {"article": {"from": {"file": "articles.csv"}, "key": ["sku"], "onMissing": "drop"}}}
DUCKDB = """
import duckdb, time
database = duckdb.connect(config={"threads": 1})
start = time.process_time()
database.execute('''copy (select id, name, round(net * 1.19, 2) as gross from read_csv('orders.csv',
    types={id: bigint, net: 'decimal(12,2)', count: bigint, day: date, paid: boolean}) where count > 1) to 'peer.csv' ''')
print(time.process_time() - start)
"""
LXML = """
import sys, time
from lxml import etree
content = open("invoice.xml", "rb").read()
start = time.process_time()
for _ in range(int(sys.argv[1])):
    etree.fromstring(content)
print(time.process_time() - start)
"""
EMPTY_PLUGIN = """
from thalweg_plugin import Plugin
plugin = Plugin()
plugin.job("nothing")(lambda job: {})
plugin.run()
"""


def processor_seconds(process: int) -> float:
    """Of a process and all that it has started."""
    try:
        fields = Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()
        others = sum(processor_seconds(child) for child in file_servers.children(process))
    except OSError:
        return 0
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK") + others


def cost(thalweg: Any, step: object, *others: int) -> float:
    """The processor seconds of the node, its runner and other servers for a bundle with one step."""
    processes = [thalweg.processes[1].pid, *others]
    before = sum(map(processor_seconds, processes))
    thalweg.run_bundle(json.dumps({"name": "measured", "steps": [step]}))
    return sum(map(processor_seconds, processes)) - before


def compare(title: str, own: Callable[[], float], peer: Callable[[], float], aim: float) -> None:
    rounds = [(own(), peer()) for _ in range(ROUNDS)]
    ratios = sorted(one / other for one, other in rounds)
    seconds = " and ".join(f"{statistics.median(side):.2f} s" for side in zip(*rounds))
    spread = f"{ratios[0]:.2f} to {ratios[-1]:.2f}"
    print(f"{title}: {statistics.median(ratios):.2f} ({spread}); {seconds}   aim: at most {aim}", flush=True)


def write(file: Path, header: str, lines: Iterable[str]) -> None:
    with file.open("w") as out:
        out.write(header + "\n")
        out.writelines(line + "\n" for line in lines)


def check_results(thalweg: Any) -> None:
    with (thalweg.files / "own.csv").open() as own, (thalweg.files / "peer.csv").open() as peer:
        for one, other in zip(csv.DictReader(own), csv.DictReader(peer), strict=True):
            if Decimal(one.pop("gross", 0)) != Decimal(other.pop("gross", 0)) or one != other:
                sys.exit(f"The results differ for the id {one['id']}.")
    (runner,) = file_servers.children(thalweg.processes[1].pid)
    print(f"  The results are equal. Peak memory of the runner: {file_servers.peak_megabytes(runner):.0f} MB")


def sql(thalweg: Any, rows: int, stack: ExitStack) -> None:
    folder = harness.temporary_folder(stack.callback)
    certificate, key = harness.make_certificate(folder)
    os.chown(key, os.getuid() or 65534, -1)
    server = databases.Postgres(stack.callback, "-l", f"--ssl_cert_file={certificate}", f"--ssl_key_file={key}")
    shop = server.database("shop").register(thalweg, sslmode="verify-full", ca=certificate.read_text())
    shop.sql(f"set password_encryption = 'scram-sha-256'; alter user current_user password $${databases.PASSWORD}$$")
    shop.sql("create table line (n int)")
    count = 2_000

    def loop(step: object) -> float:
        return cost(thalweg, {"each": f"=for n in 1..{count} return n", "steps": [step]}, server.process.process.pid)

    insert = {"sql": {"connection": "shop", "statement": "insert into line values (:n)", "parameters": {"n": "=item"}}}
    request = {"http": {"url": f"{thalweg.api.url}/thalweg/v1/live"}}
    compare(f"{count:,} SQL inserts to as many HTTP steps", lambda: loop(insert), lambda: loop(request), 1.5)
    if shop.count("line") != ROUNDS * count:
        sys.exit("The table has the wrong number of rows.")


def transform(thalweg: Any, rows: int, stack: ExitStack) -> None:
    def order(n: int) -> str:
        name = f"Article number {n % 9_973}" if n % 10 else f'"Müller, Söhne & Co. {n % 89}"'
        day = f"2026-{10 + n % 3}-{10 + n % 19}"
        return f"{n},{name},Town {n % 211},{n % 997}.{10 + n % 90},{1 + n % 5},{day},{'false' if n % 3 else 'true'}"

    def duckdb() -> float:
        return float(subprocess.check_output([harness.PYTHON, "-c", DUCKDB], cwd=thalweg.files).split()[-1])

    write(thalweg.files / "orders.csv", "id,name,town,net,count,day,paid", map(order, range(rows)))
    compare(f"Transform of {rows:,} rows to DuckDB", lambda: cost(thalweg, {"transform": TRANSFORM}), duckdb, 3)
    check_results(thalweg)


def lookup(thalweg: Any, rows: int, stack: ExitStack) -> None:
    if not shutil.which("mlr"):
        print("Lookup: NOT MEASURED. Install the package miller.")
        return

    # The factors are primes, so that each article occurs once, and neither file is sorted.
    def article(n: int) -> str:
        return f"A-{n * 7_919 % rows},Article number {n},{n % 997}.{10 + n % 90},piece"

    def order(n: int) -> str:
        return f"{n},{'A' if n % 20 else 'B'}-{n * 104_729 % rows},Town {n % 211},{1 + n % 5},2026-10-{10 + n % 19}"

    def miller() -> float:
        before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        with (thalweg.files / "peer.csv").open("w") as out:
            command = ["mlr", "--csv", "join", "-j", "sku", "-f", "articles.csv", "orders.csv"]
            subprocess.run(command, cwd=thalweg.files, stdout=out, check=True)
        return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before

    write(thalweg.files / "articles.csv", "sku,title,price,unit", map(article, range(rows)))
    write(thalweg.files / "orders.csv", "id,sku,town,count,day", map(order, range(rows)))
    compare(f"Lookup of {rows:,} rows in as many to Miller", lambda: cost(thalweg, {"transform": LOOKUP}), miller, 0.7)
    check_results(thalweg)


def invoice(thalweg: Any, rows: int, stack: ExitStack) -> None:
    count = 500
    einvoices.install(thalweg, stack.callback)
    plugins = plugin_support.Plugins(thalweg.api)
    manifest = {"id": "empty", "version": "1", "protocol": 1, "command": ["python3", "empty.py"]}
    files = {"plugin.json": json.dumps(manifest | {"jobs": {"nothing": {}}}), "empty.py": EMPTY_PLUGIN}
    plugins.enable(files | {"thalweg_plugin.py": plugin_support.SDK})
    plugins.wait("empty", "running")
    thalweg.run_bundle((harness.PROJECT / "docs/examples/incoming-invoices/sample-invoice.bundle.yaml").read_text())
    thalweg.cli("objects", "get", "samples/invoice.xml", "--output", thalweg.files / "invoice.xml")

    def loop(step: object) -> float:
        return cost(thalweg, {"each": f"=for n in 1..{count} return n", "steps": [step]})

    def floor() -> float:
        parsing = subprocess.check_output(["/usr/bin/python3", "-c", LXML, str(count)], cwd=thalweg.files)
        return loop({"empty.nothing": {}}) + float(parsing)

    read = {"einvoice.read": {"file": "invoice.xml"}}
    compare(f"Reading {count} e-invoices to as many empty jobs and lxml's parses", lambda: loop(read), floor, 2)


def main() -> None:
    parts = {"sql": sql, "transform": transform, "lookup": lookup, "invoice": invoice}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", action="append", choices=parts, help="measure only this; repeatable")
    parser.add_argument("--rows", type=int, default=1_000_000, help="of each file (default: a million)")
    arguments = parser.parse_args()
    for name in arguments.only or parts:
        with ExitStack() as stack:
            parts[name](harness.start_thalweg(stack.callback), arguments.rows, stack)


if __name__ == "__main__":
    main()
