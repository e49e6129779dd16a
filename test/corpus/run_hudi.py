"""Compares every row of the corpus's Hudi tables with the "hudi" package.

    run_hudi.py [NAME...]

Each table is read as a snapshot and read-optimized, at each of its commits.
"""

import datetime
import decimal
import glob
import json
import os
import shutil
import subprocess
import sys
import zipfile

import pyarrow.parquet
from hudi import HudiReadOptions, HudiTableBuilder

from checks import check, finish, psql

CORPUS = os.environ["LAKEFDW_CORPUS"]
WORK = os.environ["LAKE_WORK"] + "/hudi-corpus"

# Tables that lakefdw rejects, with text that the error must contain
REJECTED = {
    "cow/v9_trips_lance": "LANCE", "avro/v9_trips_lance": "LANCE",
    "cow/v9_lance_txns_nonpart": "LANCE", "cow/v9_lance_txns_simple": "LANCE",
    "hudi/stock_ticks_cow": "version 3", "hudi/stock_ticks_mor": "version 3", "data/hudi_parquet": "version 0",
}
# The package cannot read table version 5.  This table has a single base file.
SINGLE_FILE = {"hudi/hudi_non_part_cow"}


def query(sql):
    """Returns the lines of the result, and the error or None."""
    status, out, err = psql("SET timezone = 'UTC'; SET search_path = hudi_corpus;" + sql)
    return out.splitlines(), err if status else None


def copy_tables():
    """Yields the name and the directory of a copy of each table."""
    for archive in sorted(glob.glob(CORPUS + "/hudi-rs/crates/test/data/**/*.zip", recursive=True)):
        name = "/".join(archive[:-len(".zip")].split("/")[-2:])
        zipfile.ZipFile(archive).extractall(f"{WORK}/{name}")
        yield name, f"{WORK}/{name}/{os.path.basename(name)}"
    for marker in sorted(glob.glob(CORPUS + "/trino/hudi/*/.hoodie") + glob.glob(CORPUS + "/impala/testdata/data/*/.hoodie")):
        name = "/".join(marker.split("/")[-3:-1])
        yield name, shutil.copytree(os.path.dirname(marker), f"{WORK}/{name}")


def as_json(value, kind):
    """Converts a value of an Arrow type to what to_json() makes of it."""
    if value is None:
        return None
    if pyarrow.types.is_struct(kind):
        return {field.name: as_json(value[field.name], field.type) for field in kind}
    if pyarrow.types.is_map(kind):
        return {key: as_json(item, kind.item_type) for key, item in value}
    if pyarrow.types.is_list(kind):
        return [as_json(item, kind.value_type) for item in value]
    if isinstance(value, bytes):
        return "\\x" + value.hex()
    if isinstance(value, datetime.datetime):
        return value.replace(tzinfo=None).isoformat(timespec="microseconds").rstrip("0").rstrip(".") + (
            "+00:00" if value.tzinfo else "")
    if isinstance(value, datetime.date):
        return value.isoformat()
    if pyarrow.types.is_float32(kind):
        return decimal.Decimal(pyarrow.scalar(value, kind).cast("string").as_py())
    return decimal.Decimal(repr(value)) if isinstance(value, float) else value


def their_rows(name, directory, instant, read_optimized):
    if name in SINGLE_FILE:
        path, = glob.glob(directory + "/*.parquet")
        batches = pyarrow.parquet.read_table(path).to_batches()
    else:
        options = HudiReadOptions(hudi_options={"hoodie.read.use.read_optimized.mode": read_optimized})
        batches = HudiTableBuilder.from_base_uri(directory).build().read(
            options.with_as_of_timestamp(instant) if instant else options)
    rows = [as_json(row, pyarrow.struct(batch.schema)) for batch in batches for row in batch.to_pylist()]

    # Without meta fields, the package returns their columns filled with NULLs.
    return [{key: value for key, value in row.items() if value is not None or not key.startswith("_hoodie_")}
            for row in rows]


def check_table(name, directory, read_optimized):
    _, error = query(f"""DROP FOREIGN TABLE IF EXISTS t; CREATE FOREIGN TABLE t () SERVER hudi_corpus
                        OPTIONS (format 'hudi', location '{directory}', read_optimized '{read_optimized}')""")
    if error or name in REJECTED:
        check(name, name in REJECTED and REJECTED[name] in (error or ""), error)
        return
    for instant in [None] + query("SELECT snapshot_id FROM lake.snapshots('t')")[0]:
        lines, error = query(f"SELECT to_json(t) FROM {f'lake.at(NULL::t, {instant})' if instant else ''} t")
        ours = [json.loads(line, parse_float=decimal.Decimal) for line in lines]
        theirs = their_rows(name, directory, instant, read_optimized)
        extra = [row for row in ours if ours.count(row) != theirs.count(row)]
        check(f"{name} at {instant}, read_optimized {read_optimized}", not error and not extra and len(ours) == len(theirs),
              error or f"{len(ours)} rows instead of {len(theirs)}: {extra[:1]} {[r for r in theirs if r not in ours][:1]}")


def main():
    tables = [table for table in copy_tables() if table[0] in sys.argv[1:] or not sys.argv[1:]]
    subprocess.run(["chmod", "-R", "a+rX", WORK], check=True)
    _, error = query(f"""CREATE SCHEMA hudi_corpus; CREATE EXTENSION IF NOT EXISTS lakefdw;
                        CREATE SERVER hudi_corpus FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '{WORK}')""")
    if error or not tables:
        sys.exit(error or "no tables")
    for name, directory in tables:
        with open(directory + "/.hoodie/hoodie.properties", encoding="utf-8") as properties:
            for read_optimized in ("false", "true") if "MERGE_ON_READ" in properties.read() else ("false",):
                check_table(name, directory, read_optimized)
    print("%d tables" % len(tables))
    finish()


if __name__ == "__main__":
    main()
