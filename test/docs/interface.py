"""Compares the public interface with its listing in test/interface.txt.

A release may add lines to that file.  It may change or remove only those of what the manual calls
internal or experimental.  ACCEPT=1 rewrites the file.
"""
import difflib
import os
import re
from pathlib import Path

from checks import check, psql

LISTING = Path("test/interface.txt")

# The tables that dumps name are listed too, since later versions must restore those dumps.
OBJECTS = """
    BEGIN;
    CREATE EXTENSION IF NOT EXISTS lakefdw;
    LOAD 'lakefdw';
    SET search_path = pg_catalog;
    SET timezone = 'UTC';
    SELECT concat_ws(' ', CASE prokind WHEN 'p' THEN 'procedure' ELSE 'function' END,
        format('lake.%s(%s)', proname, pg_get_function_arguments(oid)),
        'RETURNS ' || pg_get_function_result(oid),
        CASE provolatile WHEN 'v' THEN 'VOLATILE' WHEN 's' THEN 'STABLE' ELSE 'IMMUTABLE' END,
        'PARALLEL ' || CASE proparallel WHEN 'u' THEN 'UNSAFE' WHEN 'r' THEN 'RESTRICTED' ELSE 'SAFE' END,
        CASE WHEN proisstrict THEN 'STRICT' END, CASE WHEN prosecdef THEN 'SECURITY DEFINER' END,
        CASE WHEN NOT has_function_privilege('public', oid, 'EXECUTE') THEN '(needs a grant)' END)
    FROM pg_proc WHERE pronamespace = 'lake'::regnamespace
    UNION ALL
    SELECT format('%s %s %s: %s %s',
        CASE relkind WHEN 'r' THEN 'table' WHEN 'v' THEN 'view' ELSE 'type' END, c.oid::regclass,
        to_char(attnum, 'FM00'), attname, format_type(atttypid, atttypmod))
    FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0
    WHERE relnamespace IN ('lake'::regnamespace, 'lake_compat'::regnamespace)
        AND relkind IN ('r', 'v', 'c')
    UNION ALL
    SELECT 'access method ' || amname FROM pg_am WHERE amhandler::text ~ 'lakefdw'
    UNION ALL
    SELECT concat_ws(' ', 'setting', name, vartype, enumvals, 'in ' || unit, '(' || context || ')')
    FROM pg_settings WHERE name ~ '^lakefdw[.]';
    ROLLBACK;"""

OWNERS = {"ForeignServerRelationId": "server", "SERVER": "server", "MAPPING": "user mapping",
          "ForeignTableRelationId": "table", "AttributeRelationId": "column"}


def options():
    """SQL cannot list the options, so this reads the tables that define them."""
    for path in "src/pg/config/option.c", "src/pg/config/connection_option.c":
        pattern = r'(?m)^\t\{"(\w+)", (%s)\b' % "|".join(OWNERS)
        for name, owner in re.findall(pattern, Path(path).read_text()):
            yield f"option of {OWNERS[owner]} {name}"


def stored_keys():
    """Users' tables hold these keys, so none can be renamed."""
    for name in re.findall(r'(?m)^#define \w+\s+"(lakefdw.*)"', Path("src/table/stored_keys.h").read_text()):
        yield f"stored key {name}"


def check_interface():
    status, out, err = psql(OBJECTS, "-d", "postgres")
    check("listing the interface", status == 0, err)
    actual = sorted([*out.splitlines(), *options(), *stored_keys()])
    if os.environ.get("ACCEPT") == "1":
        LISTING.write_text("\n".join(actual) + "\n")
    changes = difflib.unified_diff(LISTING.read_text().splitlines(), actual, n=0, lineterm="")
    check(f"the interface is that of {LISTING}", not (text := "\n".join(changes)), text)
