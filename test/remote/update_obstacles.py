"""The part of update.py for the objects that keep the update from 0.8.0 from running."""

import pathlib
import re

from checks import check, check_equal, psql
from harness import Session
from update_state import WORK, dump_of

# These would keep the update from dropping a function or a view, or lose their privileges.
BLOCKERS = {"view public.log": "CREATE VIEW log AS SELECT snapshot_id FROM lake.history('t')",
            "function public.tag()":
            "CREATE FUNCTION tag() RETURNS bigint RETURN (lake.create_tag('t', 'x')).snapshot_id",
            "view public.commits": "CREATE VIEW commits AS TABLE lake.external_commits",
            "view public.queue": "CREATE VIEW queue AS TABLE lake.deletion_queue"}


def obstacles():
    query = re.search(r"```sql\n([^`]* AS obstacle[^`]*)```", pathlib.Path("doc/update-from-0.8.md").read_text())
    return psql(query[1], "-d", "blocked", "-F", ": ").out.splitlines()


def create():
    """Runs with the old library."""
    Session().run("CREATE DATABASE blocked")
    Session(dbname="blocked").run(f"""CREATE EXTENSION lakefdw;
        CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{WORK}/blocked');
        CREATE TABLE t USING iceberg AS SELECT 1 AS id;""" + ";".join(BLOCKERS.values()))
    check_equal("the manual's query lists the obstacles",
                [line.split(":")[0] for line in obstacles()], sorted(BLOCKERS))


def update():
    """Runs with the new library."""
    before, db = dump_of("blocked"), Session(dbname="blocked")
    error = db.error("ALTER EXTENSION lakefdw UPDATE")
    check_equal("the update lists the same obstacles", error.diag.message_detail.splitlines(), obstacles())
    check("... and changes nothing", dump_of("blocked") == before)
    db.run(";".join("DROP " + name for name in BLOCKERS) + "; ALTER EXTENSION lakefdw UPDATE")
    db.run(";".join(BLOCKERS.values()))
    check_equal("they can be created again", db.run("SELECT tag() IN (TABLE log)"), [(True,)])
