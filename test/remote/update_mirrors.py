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
    db.run("CREATE TABLE fed (id int PRIMARY KEY, at date); SELECT lake.mirror('fed')")
    db.run("SELECT lake.set_tiering('fed', 'at', '1 year'); RESET ROLE")
    Session().run("CREATE DATABASE publisher")
    Session(dbname="publisher").run("CREATE TABLE fed (id int); CREATE PUBLICATION p FOR TABLE fed")
    db.run("""CREATE SUBSCRIPTION s CONNECTION 'host={PGHOST} port={PGPORT} user={PGUSER} dbname=publisher'
        PUBLICATION p WITH (slot_name = NONE, create_slot = false, enabled = false)""".format(**os.environ))


def update():
    """Runs with the new library."""
    writer, db = Session(dbname="mirrors"), Session(dbname="mirrors")
    change(writer, "INSERT INTO {} VALUES (5, '2999-01-01')")
    db.run("ALTER EXTENSION lakefdw UPDATE")
    warnings = warnings_of(db)
    check("the update warns of the subscriber", len(warnings) == 1 and "public.fed" in warnings[0], warnings)
    db.run("SELECT lake.stop_tiering('fed')")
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
