"""The part of update.py for the databases of test/data/dumps/fill.sql, and for their dumps."""

import os
import pathlib
import re
import subprocess

from checks import check, check_equal, psql
from harness import Session

WORK, OLD_VERSION = os.environ["LAKE_WORK"], os.environ["OLD_VERSION"]
SCRIPTS = pathlib.Path("test/data/dumps")

# The options of pg_dump, and the commands that restore the file $f into the database "copy"
PSQL = "psql -Xq -v ON_ERROR_STOP=1 -o /dev/null -d copy -f $f"
RESTORE = "pg_restore -e -d copy $f"
DUMPS = {"plain": ("", PSQL),
         "inserts": ("--inserts", PSQL),
         "custom": ("-Fc", RESTORE + " -1"),
         "parallel": ("-Fd -j2", RESTORE + " -j2"),
         "steps": ("-Fc", f"{RESTORE} -s; {RESTORE} -a"),
         "by_owner": ("-Fd -j2 --role=keeper", RESTORE + " -j2")}


def shell(command):
    """Runs a command, which can call the functions that update.sh exports."""
    return subprocess.run(["bash", "-eo", "pipefail", "-c", command], check=True, text=True,
                          stdout=subprocess.PIPE).stdout


def messages_of(command):
    run = subprocess.run(["bash", "-ec", command], capture_output=True, text=True)
    return run.stderr or run.returncode or ""


def dump_of(database):
    return re.sub(r"(?m)^\\(un)?restrict .*", "", shell(f"pg_dump {database}"))


def fill(database):
    Session().run(f"CREATE DATABASE {database} OWNER keeper")
    shell(f"""as_server mkdir {WORK}/{database}
        psql -Xq -v ON_ERROR_STOP=1 -v warehouse={WORK}/{database} -f {SCRIPTS}/fill.sql \
            -c 'RESET ALL' "dbname={database} options=-cclient_min_messages=warning" """)


def verify(name, database, is_copy=False, is_restored=False, by_owner=False):
    result = psql(f"SET client_min_messages = warning;\n\\i {SCRIPTS}/check.sql", "-d", database,
                  f"-vis_copy={is_copy}", f"-vis_restored={is_restored}", f"-vby_owner={by_owner}")
    check_equal(name, (result.status, result.err), (0, ""))


def change_source(db, first):
    """Changes the tiered table and its twin, with two new keys."""
    for table in "readings", "twin.readings":
        db.run(f"""INSERT INTO {table} VALUES ({first}, '2999-01-01'), ({first + 1}, '2999-01-01');
            UPDATE {table} SET value = 'changed' WHERE id IN (2, {first});
            DELETE FROM {table} WHERE id = {first + 1}""")


def take_dumps(when):
    for name, (options, _) in DUMPS.items():
        check_equal(f"{name} dump {when}",
                    messages_of(f"pg_dump {options} -f '{WORK}/{name} {when}' dumped"), "")


def restore_dumps(when):
    """Each copy begins with the original's files, some of which verify() deletes."""
    for name, (_, commands) in DUMPS.items():
        Session().run("CREATE DATABASE copy OWNER keeper")
        shell(f"rm -rf {WORK}/dumped; cp -a {WORK}/dumped.files {WORK}/dumped")
        errors = messages_of(commands.replace("$f", f"'{WORK}/{name} {when}'"))
        check_equal(f"restoring the {name} dump {when}", errors, "")
        verify(f"the {name} dump {when}", "copy", True, True, name == "by_owner")
        Session().run("DROP DATABASE copy WITH (FORCE)")


def create():
    """Runs with the old library.  update_later.py uses the last two databases."""
    Session().run("CREATE ROLE keeper; CREATE ROLE reader")
    for database in "updated", "dumped", "upgraded", "outdated":
        fill(database)
    take_dumps(f"of {OLD_VERSION}")


def update_before_restart():
    """Runs with the old library in memory, and the new files on disk."""
    before, db = dump_of("updated"), Session(dbname="updated")
    error = db.error("ALTER EXTENSION lakefdw UPDATE")
    check("an update before the restart is refused",
          error and error.pgcode == "55000" and "restart the server" in error.diag.message_hint.lower(), error)
    check("... and changes nothing", dump_of("updated") == before)
    check_equal("... so tables still work", db.run("TABLE survivor"), [(4,)])


def update():
    """Runs with the new library."""
    for database in "updated", "dumped", "upgraded", "outdated":
        change_source(Session(dbname=database), 20)
    error = Session(dbname="updated").error("INSERT INTO readings VALUES (1, '2000-01-01')")
    check("a late row waits for the update, since it could replace a cold one", "ALTER EXTENSION" in str(error))
    check("so does a dump", messages_of("pg_dump -f /dev/null dumped"))
    for database in "updated", "dumped", "upgraded":
        db = Session(dbname=database)
        db.run("ALTER EXTENSION lakefdw UPDATE")
        check_equal("messages of the update", db.connection.notices, [])
    take_dumps("after the update")
    verify("an updated database", "updated")

    Session().run("DROP DATABASE dumped WITH (FORCE)")
    shell(f"mv {WORK}/dumped {WORK}/dumped.files")
    for when in f"of {OLD_VERSION}", "after the update":
        restore_dumps(when)
