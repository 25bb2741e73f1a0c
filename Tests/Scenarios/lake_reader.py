"""Reads a lake as an analyst would. It runs in the Python that has the readers, and evaluates one request per line."""

import contextlib
import io
import json
import os
import sys
import traceback
from pathlib import Path

import duckdb
import pyarrow.dataset
import pyarrow.parquet
from deltalake import DeltaTable, QueryBuilder

TABLES = ["instances", "elements", "jobs", "tasks", "incidents", "variables", "decisions", "events"]


def table(lake, name, **options):
    return DeltaTable(f"{lake}/{name}", **options)


def sql(lake, query, storage=None):
    """By DuckDB, over files that deltalake chooses and pyarrow decodes."""
    with duckdb.connect() as database:
        for name in TABLES:
            if name in query:
                database.register(name, table(lake, name, storage_options=storage).to_pyarrow_dataset())
        return database.execute(query).fetchall()


def column(lake, name, field):
    """Also of the tables in `lost/`."""
    return table(lake, name).to_pyarrow_table(columns=[field])[field].to_pylist()


def counts(lake, name):
    """The rows of a table by three readers, each of which decodes every column itself."""
    delta = table(lake, name)
    rows = pyarrow.table(QueryBuilder().register("t", delta).execute("SELECT * FROM t").read_all())
    files = delta.file_uris()
    return [
        len(rows),
        len(duckdb.read_parquet(files).to_arrow_table()),
        sum(len(pyarrow.parquet.ParquetFile(file, page_checksum_verification=True).read()) for file in files),
    ]


def wrongly_filtered(lake, name):
    """The columns by which a filter that skips files finds other rows than one that reads them all."""
    dataset = table(lake, name).to_pyarrow_dataset()
    rows, wrong = dataset.to_table(), set()
    for column in rows.column_names:
        field, values = pyarrow.dataset.field(column), rows[column].drop_null()
        filters = [field.is_null(), field.is_valid()] + [field == value for value in [*values[:1], *values[-1:]]]
        if any(dataset.count_rows(filter=condition) != len(rows.filter(condition)) for condition in filters):
            wrong.add(column)
    return sorted(wrong)


def layout(lake, name):
    """Column types, and what the footers say."""
    delta = table(lake, name)
    footers = [pyarrow.parquet.read_metadata(file) for file in delta.file_uris()]
    groups = [footer.row_group(group) for footer in footers for group in range(footer.num_row_groups)]
    chunks = [group.column(column) for group in groups for column in range(group.num_columns)]
    keys = [chunk.statistics for chunk in chunks if chunk.path_in_schema == "process_instance_key"]
    keys = [bounds for bounds in keys if bounds.has_min_max]
    return {
        "types": {field.name: field.type.type for field in delta.schema().fields},
        "partitions": delta.metadata().partition_columns,
        "codecs": sorted({chunk.compression for chunk in chunks}),
        "keys": keys and [min(bounds.min for bounds in keys), max(bounds.max for bounds in keys)],
        "transaction": delta.transaction_version("thalweg"),
    }


def sizes(lake, name):
    """The bytes of a table's files, and those that pyarrow writes for the same rows."""
    own = theirs = 0
    for file in table(lake, name).file_uris():
        copy = io.BytesIO()
        pyarrow.parquet.write_table(pyarrow.parquet.ParquetFile(file).read(), copy, compression="zstd")
        own, theirs = own + os.path.getsize(file), theirs + copy.tell()
    return own, theirs


def files_with(lake, text):
    """Every file that has a text, whether or not a log names it."""

    def content(path):
        # The writer may be merging files, and then removes temporary ones.
        with contextlib.suppress(FileNotFoundError):
            if path.suffix == ".parquet":
                return str(pyarrow.parquet.ParquetFile(path).read().to_pydict())
            return path.read_text(errors="replace")
        return ""

    return [str(path) for path in Path(lake).rglob("*") if path.is_file() and text in content(path)]


def run(lake, code, result):
    """Runs an example of the manual beside the lake, and evaluates an expression afterwards."""
    names = {}
    with contextlib.chdir(Path(lake).parent), contextlib.redirect_stdout(io.StringIO()):
        exec(code, names)  # noqa: S102
        return eval(result, names)


if __name__ == "__main__":
    for line in sys.stdin:
        function, *arguments = json.loads(line)
        try:
            answer = {"value": globals()[function](*arguments)}
        except Exception:  # noqa: BLE001 (the test reports it)
            answer = {"error": traceback.format_exc()}
        print(json.dumps(answer, default=str), flush=True)
