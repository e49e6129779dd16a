"""Loads the table "source" with dbt, SQLMesh, dlt and pandas, for tools.py.

A loader is given an empty directory, and whether to apply the setup of doc/clients.md.  Its
method load(kind, day) returns a query for the loaded rows, or raises if the tool reports an error.
"""

import contextlib
import json
import logging
import os
import re
from pathlib import Path

import psycopg2

DOC = Path("doc").resolve()


def blocks(language, page="clients.md"):
    return re.findall(f"```{language}\n(.*?)```", (DOC / page).read_text("utf-8"), re.S)


def run(sql):
    """Runs SQL in a new connection, and returns the sorted rows."""
    with contextlib.closing(psycopg2.connect("")) as connection:
        connection.autocommit = True
        cursor = connection.cursor()
        cursor.execute(sql)
        return sorted(cursor, key=str) if cursor.description else None


def create_database(name):
    os.environ.update(PGUSER="postgres", PGDATABASE="postgres")
    run(f"CREATE DATABASE {name}")
    os.environ["PGDATABASE"] = name
    run(f"""COPY (SELECT WHERE false) TO PROGRAM 'mkdir "$LAKE_WORK/{name}"';
            CREATE EXTENSION lakefdw; CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
            OPTIONS (warehouse '{os.environ["LAKE_WORK"]}/{name}')""")


def connection():
    return {"host": os.environ["PGHOST"], "port": int(os.environ["PGPORT"]), "password": "unused",
            "user": os.environ["PGUSER"], "database": os.environ["PGDATABASE"]}


def write_files(directory, files):
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)


class Dbt:
    STRATEGIES = ["append", "delete+insert", "merge", "microbatch"]
    KINDS = ["table", "seed", "snapshot", *STRATEGIES]

    def __init__(self, directory, is_set_up):
        self.directory = directory
        packages, dispatch = blocks("yaml")
        output = {"type": "postgres", "schema": "marts", **connection()}
        query = "SELECT *, id / 7.0 AS share FROM public.source"
        files = {
            "dbt_project.yml": "name: shop\nprofile: shop\n" + (dispatch if is_set_up else ""),
            "profiles.yml": json.dumps({"shop": {"target": "test", "outputs": {"test": output}}}),
            "models/by_table.sql": "{{ config(materialized='table') }}" + query,
            "snapshots/by_snapshot.sql": """{% snapshot by_snapshot %}
                {{ config(unique_key='id', strategy='timestamp', updated_at='updated_at',
                          hard_deletes='invalidate') }}""" + query + "{% endsnapshot %}"}
        for strategy in self.STRATEGIES:
            files[f"models/by_{strategy.replace('+', '_')}.sql"] = """
                {{ config(materialized='incremental', incremental_strategy='%s', unique_key='id',
                          event_time='updated_at', begin='2025-01-01', batch_size='day',
                          sql_header='SET work_mem = 8192;') }}""" % strategy + query
        write_files(directory, files)
        if is_set_up:
            write_files(directory, {"packages.yml": packages.replace("/path/to/lakefdw/doc", str(DOC))})
            self.invoke("deps")

    def invoke(self, *arguments):
        from dbt.cli.main import dbtRunner

        with contextlib.chdir(self.directory):
            result = dbtRunner().invoke([*arguments, "--log-level", "none",
                                         "--project-dir", ".", "--profiles-dir", "."])
        if not result.success:
            raise RuntimeError(result.exception or [node.message for node in result.result])

    def load(self, kind, day):
        name = "by_" + kind.replace("+", "_")
        write_files(self.directory, {"seeds/by_seed.csv": f"id,day,share\n1,{day},0.5\n"})
        self.invoke("build", "--select", name, "--event-time-start", f"2025-01-0{day}",
                    "--event-time-end", f"2025-01-0{day + 1}")
        return f"SELECT id, day, share{', dbt_valid_to IS NULL' * (kind == 'snapshot')} FROM marts.{name}"


class SqlMesh:
    KINDS = {"FULL": "",
             "INCREMENTAL_BY_TIME_RANGE": "(time_column updated_at)",
             "INCREMENTAL_BY_PARTITION": ", partitioned_by id",
             "INCREMENTAL_BY_UNIQUE_KEY": "(unique_key id)",
             "SCD_TYPE_2": "(unique_key id)"}

    def __init__(self, directory, is_set_up):
        # Each model is a project, so that its failure does not affect the others.
        self.directory = directory
        for kind, parameters in self.KINDS.items():
            gateway = {"connection": {"type": "postgres", **connection()},
                       "state_schema": "state_" + kind.lower()}
            write_files(directory / kind, {
                "config.yaml": json.dumps({"gateways": {"test": gateway},
                                           "model_defaults": {"dialect": "postgres"}}),
                "models/model.sql": f"""
                    MODEL (name marts.by_{kind}, start '2025-01-01', kind {kind} {parameters});
                    SELECT id::int, day::int, updated_at::timestamp FROM public.source"""})

    def load(self, kind, day):
        from sqlmesh import Context

        errors = []
        handler = logging.Handler()
        handler.emit = lambda record: record.exc_info and errors.append(record.exc_info[1].__cause__)
        logger = logging.getLogger("sqlmesh")
        logger.handlers, logger.propagate = [handler], False
        logger.setLevel(logging.INFO)
        now = f"2025-01-0{day + 1} 01:00"
        with contextlib.closing(Context(paths=self.directory / kind)) as context:
            if day == 1:
                context.plan(execution_time=now, auto_apply=True, no_prompts=True)
            elif context.run(execution_time=now, end=f"2025-01-0{day}").is_failure:
                raise RuntimeError(errors)
        return f"TABLE marts.by_{kind}"


class Dlt:
    KINDS = ["append", "replace", "delete-insert", "scd2", "upsert"]

    def __init__(self, directory, is_set_up):
        self.directory = directory
        self.options = {"create_indexes": False} if is_set_up else {}
        os.environ["DLT_DATA_DIR"] = str(directory)
        os.environ["RUNTIME__LOG_LEVEL"] = "CRITICAL"

    def load(self, kind, day):
        import dlt

        name = "by_" + kind.replace("-", "_")
        url = "postgresql://{user}:{password}@localhost:{port}/{database}?host={host}".format(**connection())
        pipeline = dlt.pipeline(name, str(self.directory), dataset_name=name,
                                destination=dlt.destinations.postgres(url, **self.options))
        rows = [{"id": key, "day": day} for key, in run("SELECT id FROM source")]
        pipeline.run(rows, table_name="items", primary_key="id", write_disposition=(
            kind if kind in ("append", "replace") else {"disposition": "merge", "strategy": kind}))
        return f"SELECT id, day{', _dlt_valid_to IS NULL' * (kind == 'scd2')} FROM {name}.items"


class Pandas:
    KINDS = ["append", "replace"]

    def __init__(self, directory, is_set_up):
        from sqlalchemy.dialects.postgresql import pg_catalog

        if is_set_up:
            pg_catalog.RELKINDS_TABLE_NO_FOREIGN += ("f",)

    def load(self, kind, day):
        import pandas

        url = "postgresql+psycopg2://"
        pandas.read_sql_query("TABLE source", url).to_sql("by_" + kind, url, if_exists=kind)
        return f"TABLE by_{kind}"


TOOLS = {"dbt": Dbt, "SQLMesh": SqlMesh, "dlt": Dlt, "pandas": Pandas}
