"""The part of update.py for long histories.

The old library moves the snapshots of a table, of its clone and of a tiered mirror into history
segments.  The new one must read every version, and keep its files through maintenance and cleanup.
"""

from checks import check, check_equal
from harness import Session
from update_state import WORK, shell

TABLES = "accounts", "trial", "events_lake"
ROUNDS = 12

# The rows of each snapshot that has been current, by table and snapshot id
versions = {table: {} for table in TABLES}


def head(db, table):
    return db.value(f"SELECT snapshot_id FROM lake.refs('{table}') WHERE name = 'main'")


def rows_at(db, table, snapshot):
    return sorted(db.run(f"SELECT * FROM lake.at(NULL::{table}, {snapshot})"))


def record(db, table):
    versions[table][head(db, table)] = sorted(db.run(f"TABLE {table}"))


def work(db):
    """Changes each table ROUNDS times, with the maintenance that compacts it and writes segments."""
    for _ in range(ROUNDS):
        key = db.value("SELECT nextval('keys')")
        for table in "accounts", "trial":
            owned = key if table == "accounts" else -key
            db.run(f"INSERT INTO {table} VALUES ({owned}, 0, '{{\"key\": {key}}}')")
            db.run(f"UPDATE {table} SET balance = balance + 1 WHERE id = sign({owned})")
        for table in "events", "events_twin":
            db.run(f"INSERT INTO {table} VALUES ({key}, '2000-01-01'), (-{key}, '2999-01-01')")
        db.run("CALL lake.refresh_mirrors()")
        for table in TABLES:
            record(db, table)
            db.run(f"CALL lake.maintain('{table}')")
    db.run("SET lakefdw.deletion_delay = 0; SELECT lake.process_deletions(); RESET lakefdw.deletion_delay")


def verify(db, when):
    for table in TABLES:
        found = {snapshot: rows_at(db, table, snapshot) for snapshot in versions[table]}
        check_equal(f"{when}: the {len(found)} versions of {table}", found, versions[table])
    check_equal(f"{when}: hot and cold rows", *(sorted(db.run(f"TABLE {t}")) for t in ("events_lake", "events_twin")))
    check_equal(f"{when}: cold rows have moved", db.run("SELECT count(*) FROM events WHERE at < now()"), [(0,)])


def undo(db, when):
    """Rolls back to the oldest version and forward again, and then reverts the oldest commit that is left."""
    first, last = next(iter(versions["accounts"])), head(db, "accounts")
    latest = sorted(db.run("TABLE accounts"))
    db.run(f"SELECT lake.rollback_to_snapshot('accounts', {first})")
    check_equal(f"{when}: a rollback into a segment", sorted(db.run("TABLE accounts")), versions["accounts"][first])
    db.run(f"SELECT lake.set_current_snapshot('accounts', {last})")

    insert, row = db.run("""SELECT _commit_snapshot_id, ("row").id FROM lake.changes(NULL::accounts)
        WHERE _change_type = 'insert' AND ("row").id IN (SELECT id FROM accounts WHERE id > 1)
          AND _commit_snapshot_id IS NOT NULL
        ORDER BY 2 LIMIT 1""")[0]
    db.run(f"SELECT lake.revert_snapshot('accounts', {insert})")
    check_equal(f"{when}: a revert from a segment", sorted(db.run("TABLE accounts")),
                [kept for kept in latest if kept[0] != row])


def create():
    """Runs with the old library."""
    Session().run("CREATE DATABASE segments")
    db = Session(dbname="segments")
    db.run(f"""CREATE EXTENSION lakefdw;
        CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{WORK}/segments');
        CREATE SEQUENCE keys START 2;
        CREATE TABLE accounts (id int PRIMARY KEY, balance int, note jsonb) USING iceberg;
        INSERT INTO accounts VALUES (1, 0), (-1, 0);
        CREATE TABLE events (id int PRIMARY KEY, at date);
        CREATE TABLE events_twin (LIKE events);
        SELECT lake.mirror('events')""")
    db.run("SELECT lake.set_tiering('events', 'at', '1 year', '500 years')")
    db.run("SELECT lake.clone_table('accounts', 'trial')")
    for table in TABLES:
        db.run(f"""SELECT lake.set_properties('{table}', '{{"lakefdw.snapshot-limit": "2"}}')""")
    work(db)
    for table in TABLES:
        check(f"{table} has history segments",
              db.run(f"SELECT value FROM lake.properties('{table}') WHERE key = 'lakefdw.history-index'"))
    verify(db, "the old library")
    shell(f"pg_dump -Fc -f {WORK}/segments.dump segments")

    # The dump can be restored for as long as no later cleanup has run, so it gets a copy of the files.
    shell(f"cp -a {WORK}/segments {WORK}/segments.files")


def exercise(db, when):
    verify(db, when)
    undo(db, when)
    work(db)
    verify(db, when + ", and cleanup")


def merge(db, when):
    changed_in_clone = db.run("SELECT * FROM trial WHERE id < 0")
    expected = sorted(changed_in_clone + db.run("SELECT * FROM accounts WHERE id > 0"))
    db.run("SELECT lake.merge_table('trial')")
    check_equal(f"{when}: the merged clone", sorted(db.run("TABLE accounts")), expected)


def update():
    """Runs with the new library."""
    dumped = {table: dict(rows) for table, rows in versions.items()}
    db = Session(dbname="segments")
    db.run("ALTER EXTENSION lakefdw UPDATE")
    exercise(db, "after the update")
    merge(db, "after the update")
    db.run("SELECT lake.set_tiering('events', transparent => true)")
    check_equal("the tiered table becomes transparent",
                *(sorted(db.run(f"TABLE {table}")) for table in ("events", "events_twin")))

    Session().run("DROP DATABASE segments WITH (FORCE)")
    shell(f"""rm -r {WORK}/segments; mv {WORK}/segments.files {WORK}/segments
        createdb segments; pg_restore -e -j2 -d segments {WORK}/segments.dump""")
    versions.update(dumped)
    db = Session(dbname="segments")
    db.run("SELECT lake.claim_catalog()")
    exercise(db, "from the old dump")
    merge(db, "from the old dump")
