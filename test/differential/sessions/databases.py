"""Creates, copies and restores the database "lake", by the procedures of doc/backup.md."""
import contextlib
import pathlib
import re
import shutil
import subprocess
import tempfile

import twins
from . import refusals

HERE = pathlib.Path(__file__).parent
# A dump would ask for the library without injection points.
CREATE_EXTENSION = "CREATE EXTENSION lakefdw VERSION 'test'"
DUMP_OPTIONS = {"dump": [], "schema": ["--schema-only"], "rows": ["--include-foreign-data=hosted"]}


def require(connection, sql):
    """Returns the rows of a statement that must succeed."""
    result = twins.execute(connection, sql)
    if result.state:
        raise refusals.unexpected(result, sql)
    return result.rows


def connected(database):
    return contextlib.closing(twins.connect(database))


def administer(database, *commands):
    with connected(database) as connection:
        for command in commands:
            require(connection, command)


def run_program(*command, text=None):
    outcome = subprocess.run(command, input=text, capture_output=True, text=True, check=False)
    if outcome.returncode:
        raise twins.Failure(f"{command[0]} fails", outcome.stderr)
    return outcome.stdout


def new_warehouse():
    directory = tempfile.mkdtemp(dir=twins.WORK)
    shutil.chown(directory, twins.WORK.stat().st_uid)
    return directory


def disconnect(database):
    """Waits for the backends to exit, which database commands do only for five seconds."""
    administer("postgres", f"""DO $$ BEGIN
        WHILE count(pg_terminate_backend(pid)) > 0 FROM pg_stat_activity WHERE datname = '{database}' LOOP
            PERFORM pg_sleep(0.002), pg_stat_clear_snapshot();
        END LOOP; END $$""")


def drop(database):
    disconnect(database)
    administer("postgres", f"DROP DATABASE IF EXISTS {database}")


def create(database):
    administer("postgres", f"CREATE DATABASE {database} STRATEGY file_copy")
    administer(database, CREATE_EXTENSION)


def reset():
    drop("lake")
    for directory in twins.WORK.iterdir():
        shutil.rmtree(directory)
    create("lake")
    administer("lake", *((HERE / name).read_text("utf-8") for name in ("routines.sql", "untiered.sql")),
               *(f"""CREATE SERVER {catalog} FOREIGN DATA WRAPPER lakefdw
                     OPTIONS (catalog '{catalog}', warehouse '{new_warehouse()}')""" for catalog in ("hosted", "file")))


def copy(method):
    """Creates the database "copy".  The method is "template" or a key of DUMP_OPTIONS."""
    drop("copy")
    if method == "template":
        disconnect("lake")
        administer("postgres", "CREATE DATABASE copy TEMPLATE lake")
        return
    create("copy")
    with tempfile.NamedTemporaryFile() as dump, tempfile.NamedTemporaryFile("w") as entries:
        run_program("pg_dump", "-Fc", "-f", dump.name, *DUMP_OPTIONS[method], "lake")
        # CREATE EXTENSION has already created the schema.
        entries.write(re.sub(".* SCHEMA - lake .*", "", run_program("pg_restore", "--list", dump.name)))
        entries.flush()
        restore = ["pg_restore", "--use-list", entries.name, "-d", "copy", dump.name]
        if method == "rows":
            run_program(*restore, "--schema-only")
            administer("copy", f"ALTER SERVER hosted OPTIONS (SET warehouse '{new_warehouse()}')",
                       "SELECT lake.claim_catalog()")
            restore += ["--data-only", "--exclude-schema=lake"]
        run_program(*restore)


def restore_source():
    """Errors are ignored, since pg_dump tries to drop the inherited keys of partitions."""
    run_program("psql", "-X", "lake", text=run_program("pg_dump", "--clean", "-t", "m*", "-T", "m_lake", "lake"))


def restore(method):
    """Replaces the database with a copy."""
    copy(method)
    replace_with_copy()
    claim()


def replace_with_copy():
    drop("lake")
    disconnect("copy")
    administer("postgres", "ALTER DATABASE copy RENAME TO lake")


def claim():
    administer("lake", "SELECT lake.claim_catalog()")
