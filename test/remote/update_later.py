"""The part of update.py for later updates: to the next release, and to another major version."""

import os

from checks import check, check_equal
from harness import Session, wait_for
from update_state import OLD_VERSION, WORK, change_source, dump_of, fill, messages_of, shell, verify

FIRST_USER_OID = 16384
NEXT = os.environ["NEXT_VERSION"]


def check_worker(name, database, first):
    """Only this database has a mirror_interval, so the worker leaves the others alone."""
    db = Session(dbname=database)
    change_source(db, first)
    db.run(f"ALTER DATABASE {database} SET lakefdw.mirror_interval = '100ms'")
    wait_for(lambda: db.value("SELECT queued_rows FROM lake.mirrors") == 0)
    db.run(f"ALTER DATABASE {database} RESET lakefdw.mirror_interval")
    check_equal(name, db.run("SELECT * FROM lake.at(NULL::readings_lake, ref => 'main') ORDER BY id"),
                db.run("TABLE twin.readings ORDER BY id"))


def next_release():
    """Begins and ends with this library."""
    fill("follows")
    shell("install_next_version")
    before, db = dump_of("follows"), Session(dbname="follows")
    error = db.error("ALTER EXTENSION lakefdw UPDATE")
    check("the next update is refused before the restart",
          error and error.pgcode == "55000" and "restart the server" in error.diag.message_hint, error)
    check("... and changes nothing", dump_of("follows") == before)
    check_equal("... so tables still work", db.run("TABLE survivor"), [(4,)])
    Session().run("CREATE DATABASE early")
    check("so is CREATE EXTENSION", "newer than the loaded library" in
          str(Session(dbname="early").error("CREATE EXTENSION lakefdw")))

    shell("restart")
    db = Session(dbname="follows")
    check("the next library waits for the update", "ALTER EXTENSION" in str(db.error("TABLE survivor")))
    db.run("ALTER EXTENSION lakefdw UPDATE")
    check_equal("the next update works after the restart", db.value("SELECT lake.added()"), NEXT)
    shell(f"pg_dump -Fc -f {WORK}/next.dump follows")
    verify("the next library with its objects", "follows")

    shell("install_this_version; restart")
    db = Session(dbname="follows")
    for sql in "TABLE child", "INSERT INTO child VALUES (3)", "CALL lake.maintain()", "TABLE readings_lake":
        check(f"this library refuses the next objects: {sql}",
              f"version {NEXT} of extension \"lakefdw\" is newer" in str(db.error(sql)), db.error(sql))
    check_equal("... but a mirror's source stays writable",
                db.error("INSERT INTO readings VALUES (30, '2999-01-01')"), None)
    refusal = f"cannot use a dump of lakefdw {NEXT}"
    errors = messages_of(f"pg_restore -d early {WORK}/next.dump")
    check("the next release's dump is refused", refusal in errors, errors)
    db = Session(dbname="early")
    check("... and so is the claim", refusal in str(db.error("SELECT lake.claim_catalog()")))
    check("... so it stays a copy", "might be a copy" in str(db.error("SELECT lake.process_deletions()")))
    for database in "follows", "early":
        Session().run(f"DROP DATABASE {database} WITH (FORCE)")


def upgrade_server():
    """The database "outdated" still has the objects of the old version."""
    old = Session().connection.server_version // 10000
    if OLD_VERSION == "0.8.0":
        # Its objects name symbols that this library lacks, and pg_upgrade checks those.
        Session(dbname="outdated").run("ALTER EXTENSION lakefdw UPDATE")
    # PostgreSQL 15.20 gives columns this option.  An earlier minor release of the new version rejects it.
    for database, in Session().run("SELECT datname FROM pg_database WHERE NOT datistemplate"):
        Session(dbname=database).run(f"""UPDATE pg_attribute SET attoptions = NULL
            WHERE attoptions[1] ~ '^pg_attver=' AND attrelid >= {FIRST_USER_OID}""")
    shell("upgrade_server")
    check("pg_upgrade crosses major versions", Session().connection.server_version // 10000 > old)
    Session(dbname="outdated").run("ALTER EXTENSION lakefdw UPDATE")
    for database in "upgraded", "outdated":
        change_source(Session(dbname=database), 30)
        verify(f"{database} after pg_upgrade", database, is_copy=True)
    check_worker("the worker after pg_upgrade", "upgraded", 40)
