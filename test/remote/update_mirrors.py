"""The part of update.py for mirrors."""

import os
import subprocess

from checks import check, check_equal
from harness import Session

TABLES = "keyed", "keyless", "parts", "stale"
WORK = os.environ["LAKE_WORK"]


def change(db, sql):
    """Applies a statement to each source, and to an untiered twin."""
    for table in TABLES:
        db.run(sql.format(table) + ";" + sql.format(table + "_twin"))


def compare(db, when, source="{}_lake"):
    for table in TABLES:
        check_equal(f"{table} {when}", sorted(db.run("SELECT * FROM " + source.format(table))),
                    sorted(db.run(f"TABLE {table}_twin")))


def warnings_of(db):
    return [text for text in db.connection.notices if "WARNING" in text]


def dump(database):
    subprocess.run(["pg_dump", "-Fc", "-f", f"{WORK}/{database}.dump", database], check=True)


def restore(database):
    """Restores and claims the dump of the old version, and returns a session."""
    copy = f"{database}_restored"
    Session().run(f"CREATE DATABASE {copy}")
    subprocess.run(["pg_restore", "-d", copy, f"{WORK}/{database}.dump"], check=True)
    db = Session(dbname=copy)
    db.run("SELECT lake.claim_catalog()")
    return db


def create_external():
    """Row 1 is cold, 2 is hot, and the late row 3 and the hot row 4 are queued."""
    Session().run("CREATE DATABASE external")
    db = Session(dbname="external")
    db.run(f"""CREATE EXTENSION lakefdw;
        CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{WORK}/archives');
        CREATE SERVER files FOREIGN DATA WRAPPER lakefdw
            OPTIONS (catalog 'file', warehouse '{WORK}/external');
        CREATE TABLE keyed (id int PRIMARY KEY, at date);
        CREATE TABLE keyless (LIKE keyed);
        CREATE TABLE plain (LIKE keyed)""")
    for table in "keyed", "keyless", "plain":
        db.run(f"""INSERT INTO {table} VALUES (1, '2000-01-01'), (2, '2999-01-01');
            SELECT lake.mirror('{table}', 'files')""")
        if table != "plain":
            db.run(f"SELECT lake.set_tiering('{table}', 'at', '1 year')")
        db.run(f"CALL lake.refresh_mirrors('{table}')")
        db.run(f"INSERT INTO {table} VALUES (3, '1999-01-01'), (4, '2999-01-01')")
    dump("external")


def check_external(db, when):
    """The tiered mirrors are detached, and their rows can move to the hosted catalog."""
    def expect(table, *ids):
        check_equal(f"{table} {when}", db.value(f"SELECT array_agg(id ORDER BY id) FROM {table}"),
                    list(ids))

    check_equal(f"warnings {when}",
                sorted(text.splitlines()[0] for text in warnings_of(db)),
                [f'WARNING:  mirror "{table}_lake" is detached from its source'
                 for table in ("keyed", "keyless")])
    db.run("CALL lake.refresh_mirrors()")
    expect("lake.at(NULL::plain_lake, ref => 'main')", 1, 2, 3, 4)
    for table in "keyed", "keyless":
        db.run(f"INSERT INTO {table} VALUES (5, '2010-01-01')")
        expect(f"{table}_lake", 1, 2)
        db.run(f"""CREATE TABLE {table}_archive USING iceberg WITH (server = 'lake')
            AS TABLE {table}_lake""")
        db.run(f"SELECT lake.attach_mirror('{table}', '{table}_archive', 'at', '2001-01-01 UTC')")
        db.run(f"SELECT lake.set_tiering('{table}', 'at', '1 year')")
        db.run("CALL lake.refresh_mirrors()")
        expect(table, 2, 4)
        expect(f"{table}_archive", 1, 2, 3, 4, 5)


def create():
    """Runs with the old library."""
    Session().run("CREATE DATABASE mirrors")
    db = Session(dbname="mirrors")
    db.run(f"""CREATE EXTENSION lakefdw;
        CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
            OPTIONS (warehouse '{WORK}/mirrors');
        CREATE ROLE mirror_owner;
        GRANT USAGE ON FOREIGN SERVER lake TO mirror_owner;
        GRANT CREATE ON SCHEMA public TO mirror_owner;
        SET ROLE mirror_owner;
        CREATE TYPE mood AS ENUM ('ok');
        CREATE DOMAIN positive AS int CHECK (VALUE > 0);
        CREATE TABLE keyed (id int, at date, m mood DEFAULT 'ok', PRIMARY KEY (id, m));
        CREATE TABLE keyless (id int, at date, a positive[] DEFAULT ARRAY[1]);
        CREATE TABLE parts (id int, at date, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
        CREATE TABLE parts_old PARTITION OF parts FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
        CREATE TABLE parts_rest PARTITION OF parts DEFAULT""")
    for table in TABLES:
        db.run(f"""CREATE TABLE IF NOT EXISTS {table} (id int PRIMARY KEY, at date);
            CREATE TABLE {table}_twin (LIKE {table} INCLUDING DEFAULTS);
            SELECT lake.mirror('{table}')""")
        db.run(f"SELECT lake.set_tiering('{table}', 'at', '1 year', '500 years')")
    change(db, "INSERT INTO {} VALUES (1, '2000-01-01'), (2, '2999-01-01')")
    db.run("CALL lake.refresh_mirrors()")
    change(db, "INSERT INTO {} VALUES (3, '1999-01-01'), (4, '2999-01-01')")
    db.run("TRUNCATE stale; DELETE FROM stale_twin WHERE id > 1")
    dump("mirrors")
    db.run("""CREATE TRIGGER t BEFORE UPDATE ON stale_lake
            FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()""")
    create_external()


def update():
    """Runs with the new library."""
    writer, db = Session(dbname="mirrors"), Session(dbname="mirrors")
    change(writer, "INSERT INTO {} VALUES (5, '2999-01-01')")
    db.run("ALTER EXTENSION lakefdw UPDATE")
    warnings = warnings_of(db)
    check("the update warns of the trigger", len(warnings) == 1 and "stale_lake" in warnings[0], warnings)
    db.run("DROP TRIGGER t ON stale_lake")
    check_equal("user-defined types in queues", db.run("""SELECT attname FROM pg_attribute
        JOIN lake_private.mirrors ON queue = attrelid WHERE atttypid >= 16384"""), [])
    change(writer, "INSERT INTO {} VALUES (6, '2999-01-01')")
    check_equal("queues and policies",
                db.run("SELECT source::text, queued_rows, tiering_column, keep_lake::text FROM lake.mirrors"
                       " WHERE source::text ~ 'key'"),
                [("keyed", 4, "at", "500 years"), ("keyless", 4, "at", "500 years")])
    compare(db, "after the update")
    db.run("CALL lake.refresh_mirrors()")
    compare(db, "in the lake", "lake.at(NULL::{}_lake, ref => 'main')")
    check_equal("tiering goes on", db.run("SELECT count(*) FROM keyed WHERE at < now()"), [(0,)])
    change(db, "ALTER TABLE {} ALTER id TYPE bigint")
    compare(db, "after DDL")

    db = restore("mirrors")
    check_equal("warnings of the claim", warnings_of(db), [])
    compare(db, "from an old dump")
    db.run("CALL lake.refresh_mirrors()")
    compare(db, "from an old dump, in the lake", "lake.at(NULL::{}_lake, ref => 'main')")
    check_equal("tiering resumes", db.run("SELECT count(*) FROM keyed WHERE at < now()"), [(0,)])

    db = Session(dbname="external")
    db.run("ALTER EXTENSION lakefdw UPDATE")
    check_external(db, "after the update")
    check_external(restore("external"), "from an old dump")
