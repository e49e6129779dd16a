"""The engines that write the histories of repairs.py.

Each writer creates a table with the columns id and v, and commits lists of Changes to it.
"""

import contextlib
import dataclasses
import importlib
import os
import subprocess

import pyarrow as pa

import duckdb_process

SCHEMA = pa.schema([("id", pa.int64()), ("v", pa.int64())])


@dataclasses.dataclass
class Change:
    """One statement.  It removes the rows with the ids in "removed", and writes "rows"."""

    kind: str
    removed: list
    rows: dict

    def data(self):
        return pa.table([list(self.rows), list(self.rows.values())], schema=SCHEMA)

    def condition(self):
        return f"id in ({', '.join(map(str, self.removed))})"

    def values(self):
        return "VALUES " + ", ".join(map(str, self.rows.items()))


def arrow_rows(table):
    return sorted((row["id"], row["v"]) for row in table.to_pylist())


class PyIceberg:
    has_transactions = is_iceberg = True

    def __init__(self, catalog, directory=None):
        self.catalog, self.directory, self.table = catalog, directory, None

    def create(self, namespace, name):
        """Creates the table to write, and returns the options of a foreign table for it."""
        location = self.directory and f"{self.directory}/{namespace}/{name}"
        self.table = self.catalog.create_table((namespace, name), SCHEMA, location=location)
        return f"namespace '{namespace}', \"table\" '{name}'"

    def commit(self, changes):
        with self.table.transaction() as transaction:
            for change in changes:
                match change.kind:
                    case "append":
                        transaction.append(change.data())
                    case "delete":
                        transaction.delete(change.condition())
                    case "overwrite":
                        transaction.overwrite(change.data())
                    case "replace":
                        transaction.overwrite(change.data(), change.condition())
                    case "upsert":
                        transaction.upsert(change.data(), join_cols=["id"])

    def read(self):
        return arrow_rows(self.table.refresh().scan().to_arrow())


class DuckDB:
    has_transactions = is_iceberg = True

    def __init__(self, run, directory):
        self.run, self.directory, self.name = run, directory, None

    def create(self, namespace, name):
        self.name = f"lake.{namespace}.{name}"
        self.run(f"CREATE TABLE {self.name} (id bigint, v bigint)")
        return f"namespace '{namespace}', \"table\" '{name}'"

    def commit(self, changes):
        self.run("BEGIN")
        for change in changes:
            if change.kind == "upsert":
                self.run(f"""MERGE INTO {self.name} t USING ({change.values()}) s (id, v) ON t.id = s.id
                             WHEN MATCHED THEN UPDATE SET v = s.v WHEN NOT MATCHED THEN INSERT VALUES (s.id, s.v)""")
                continue
            if change.removed:
                self.run(f"DELETE FROM {self.name} WHERE {change.condition()}")
            if change.rows:
                self.run(f"INSERT INTO {self.name} {change.values()}")
        self.run("COMMIT")

        # DuckDB's directories exclude the server if that is another user.
        subprocess.run(["find", self.directory, "-type", "d", "-exec", "chmod", "777", "{}", "+"],
                       capture_output=True, check=False)

    def read(self):
        return self.run(f"FROM {self.name} ORDER BY id, v")


class Deltalake:
    has_transactions = is_iceberg = False

    def __init__(self, directory):
        self.module = importlib.import_module("deltalake")
        self.directory, self.path = directory, None
        self.options = {"allow_http": "true"} if directory.startswith("s3:") else None

    def open(self):
        return self.module.DeltaTable(self.path, storage_options=self.options)

    def write(self, change, **options):
        self.module.write_deltalake(self.path, change.data(), storage_options=self.options, **options)

    def create(self, namespace, name):
        self.path = f"{self.directory}/{namespace}/{name}"
        self.module.DeltaTable.create(self.path, SCHEMA, storage_options=self.options)
        return f"format 'delta', location '{self.path}'"

    def commit(self, changes):
        (change,) = changes
        match change.kind:
            case "append" | "overwrite":
                self.write(change, mode=change.kind)
            case "delete":
                self.open().delete(change.condition())
            case "replace":
                ids = ", ".join(map(str, [*change.removed, *change.rows]))
                self.write(change, mode="overwrite", predicate=f"id in ({ids})")
            case "upsert":
                merger = self.open().merge(change.data(), "t.id = s.id", "s", "t")
                merger.when_matched_update_all().when_not_matched_insert_all().execute()

    def read(self):
        query = self.module.QueryBuilder().register("t", self.open())
        return arrow_rows(pa.table(query.execute("SELECT id, v FROM t").read_all()))


@contextlib.contextmanager
def attach_duckdb(uri, login, directory):
    """Yields a DuckDB writer for a REST catalog.  login is a user and a password, or None."""
    with duckdb_process.start(os.environ["DUCKDB_ICEBERG_PYTHON"]) as run:
        if endpoint := os.environ.get("AWS_ENDPOINT_URL"):
            run(f"""CREATE SECRET (TYPE s3, KEY_ID '{os.environ["AWS_ACCESS_KEY_ID"]}', URL_STYLE 'path',
                    SECRET '{os.environ["AWS_SECRET_ACCESS_KEY"]}', USE_SSL false,
                    ENDPOINT '{endpoint.removeprefix("http://")}')""")
        options = f"CLIENT_ID '{login[0]}', CLIENT_SECRET '{login[1]}'" if login else (
            "AUTHORIZATION_TYPE 'none', ACCESS_DELEGATION_MODE 'none'")
        run(f"ATTACH '' AS lake (TYPE iceberg, ENDPOINT '{uri}', {options})")
        yield DuckDB(run, directory)
