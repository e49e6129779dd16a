"""Checks that doc/views.md describes exactly the columns that the extension has."""
import re

from checks import check, psql

# These functions report what they have done; see doc/sql-reference.md.
EXEMPT = {"clone_schema", "merge_schema", "merge_table", "remove_orphan_files",
          "resolve_commits", "revert_schema", "revert_snapshot", "revert_transactions",
          "rollback_schema", "sync_namespace", "sync_table"}

# These views are for troubleshooting.  Comments describe their columns.
EXEMPT |= {"deletion_queue", "table_directories"}

COLUMNS = """
    BEGIN;
    CREATE EXTENSION IF NOT EXISTS lakefdw;
    SELECT table_name, column_name
    FROM information_schema.views JOIN information_schema.columns USING (table_schema, table_name)
    WHERE table_schema ~ '^lake'
    UNION
    SELECT proname, name FROM pg_proc, unnest(proargnames, proargmodes) a (name, mode)
    WHERE pronamespace = 'lake'::regnamespace AND proname !~ '^lakefdw_'
      AND proretset AND mode IN ('o', 'b', 't')
    UNION
    SELECT 'table_health', attname FROM pg_attribute WHERE attrelid = 'lake.table_health_row'::regclass;
    ROLLBACK;"""


def described_columns(page):
    """Yields (view, column).  A heading can name several views, and a row several columns."""
    for heading, body in re.findall(r"(?ms)^### (.*?)\n(.*?)(?=^#|\Z)", page.read_text("utf-8")):
        cells = " ".join(re.findall(r"(?m)^\| (`[^|]+) \| [^|]+ \|$", body))
        for view in heading.split(", "):
            yield from ((view, column) for column in re.findall(r"`(\w+)`", cells))


def check_view_columns(page):
    status, out, err = psql(COLUMNS, "-d", "postgres")
    check("listing the columns", status == 0, err)
    rows = (line.split("|") for line in out.splitlines())
    actual = {(view, column) for view, column in rows if view not in EXEMPT}
    described = set(described_columns(page))
    check(f"{page} describes every column", actual <= described, sorted(actual - described))
    check(f"{page} describes only existing columns", described <= actual,
          sorted(described - actual))
