"""The part of update.py for mirrors, both honest ones and those that their owner has edited."""

import os

from checks import check, check_equal
from harness import Session

HONEST = "keyed", "keyless", "parts", "stale"
FORGED = "bad_policy", "never_tiered", "trapped"


def change(db, sql):
    """Applies a statement to each source, and to an untiered twin."""
    for table in HONEST + FORGED:
        db.run(sql.format(table) + ";" + sql.format(table + "_twin"))


def compare(db, when, source="{}_lake"):
    for table in HONEST + FORGED:
        check_equal(f"{table} {when}", sorted(db.run("SELECT * FROM " + source.format(table))),
                    sorted(db.run(f"TABLE {table}_twin")))


def create():
    """Runs with the old library."""
    Session().run("CREATE DATABASE mirrors")
    db = Session(dbname="mirrors")
    db.run(f"""CREATE EXTENSION lakefdw;
        CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
            OPTIONS (warehouse '{os.environ["LAKE_WORK"]}/mirrors');
        CREATE ROLE mirror_owner;
        GRANT USAGE ON FOREIGN SERVER lake TO mirror_owner;
        GRANT CREATE ON SCHEMA public TO mirror_owner;
        SET ROLE mirror_owner;
        CREATE TABLE keyless (id int, at date);
        CREATE TABLE parts (id int, at date, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
        CREATE TABLE parts_old PARTITION OF parts FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
        CREATE TABLE parts_rest PARTITION OF parts DEFAULT""")
    for table in HONEST + FORGED + ("retyped",):
        db.run(f"""CREATE TABLE IF NOT EXISTS {table} (id int PRIMARY KEY, at date);
            CREATE TABLE {table}_twin (LIKE {table});
            SELECT lake.mirror('{table}')""")
        if table != "never_tiered":
            db.run(f"SELECT lake.set_tiering('{table}', 'at', '1 year', '500 years')")
    change(db, "INSERT INTO {} VALUES (1, '2000-01-01'), (2, '2999-01-01')")
    db.run("CALL lake.refresh_mirrors()")
    change(db, "INSERT INTO {} VALUES (3, '1999-01-01'), (4, '2999-01-01')")
    db.run("""TRUNCATE stale; DELETE FROM stale_twin WHERE id > 1;
        ALTER TABLE bad_policy_lake OPTIONS (SET keep_lake '-1 day');
        ALTER TABLE never_tiered_lake OPTIONS (DROP mirror);
        ALTER TABLE never_tiered_lake
            OPTIONS (ADD mirror 'never_tiered_queue', ADD tiering_column 'at', ADD keep_local '0');
        ALTER TABLE lake.retyped_queue ALTER id TYPE numeric;
        INSERT INTO lake.retyped_queue VALUES (now(), 1);
        CREATE FUNCTION trap() RETURNS int IMMUTABLE LANGUAGE plpgsql AS
            $$BEGIN ASSERT current_user = 'mirror_owner'; RETURN 0; END$$;
        CREATE STATISTICS trap ON (id + trap()) FROM lake.trapped_queue;
        CREATE TABLE pin (q lake.trapped_queue) USING iceberg""")


def update():
    """Runs with the new library."""
    writer, db = Session(dbname="mirrors"), Session(dbname="mirrors")
    change(writer, "INSERT INTO {} VALUES (5, '2999-01-01')")
    for sql in "TRUNCATE keyed", "ALTER TABLE keyed ADD v int", "DELETE FROM keyless", "DROP TABLE parts_rest":
        check(f"{sql} waits for the update", "ALTER EXTENSION" in str(db.error(sql)))
    db.run("ALTER EXTENSION lakefdw UPDATE")
    warnings = [text for text in db.connection.notices if "WARNING" in text]
    check("the update warns of the two damaged mirrors, and of the queue that remains",
          len(warnings) == 3 and "bad_policy" in warnings[0] and "retyped" in warnings[1], warnings)
    check("a mirror with a retyped queue is unusable", "incomplete" in str(db.error("TABLE retyped_lake")))
    db.run("SELECT lake.drop_mirror('retyped_lake'); INSERT INTO retyped VALUES (1)")
    change(writer, "INSERT INTO {} VALUES (6, '2999-01-01')")
    check_equal("queues and policies",
                db.run("SELECT source::text, queued_rows, tiering_column, keep_lake::text FROM lake.mirrors"
                       " WHERE source::text ~ 'key|bad|never'"),
                [("bad_policy", 4, "at", None), ("keyed", 4, "at", "500 years"),
                 ("keyless", 4, "at", "500 years"), ("never_tiered", 4, None, None)])
    compare(db, "after the update")
    db.run("CALL lake.refresh_mirrors()")
    compare(db, "in the lake", "lake.at(NULL::{}_lake, ref => 'main')")
    check_equal("tiering goes on", db.run("SELECT count(*) FROM keyed WHERE at < now()"), [(0,)])
    change(db, "ALTER TABLE {} ALTER id TYPE bigint")
    compare(db, "after DDL")
