"""Checks that no role's code runs as another role, unless it also does on heap tables.

The callbacks of fixture.sql write the current user to the server's log, which is the argument
of this script.  Each operation runs in a new session, because caches would hide callbacks.

Most of the code belongs to the role "author".  "neighbor" can read and write the author's
tables, and owns a partition of one.  "heir" is the role that tables are given to.  "maintainer"
has only MAINTAIN.  "supplier" owns only types and tables that some of the author's are derived from.
"""

import collections
import io
import pathlib
import re
import subprocess
import sys

import operations
from checks import check, check_no_problem, finish, psql
from sessions import SUPERUSER, WAREHOUSE, Session, wait_until

FIXTURE = pathlib.Path(__file__).with_name("fixture.sql").read_text()

# The only safe outcome of an operation that would read the neighbor's partition as the author
UNTRUSTED_PARTITION = """owner of table "guest" must have the privileges of the mirror's owner "author\""""
# Likewise for one that would need the author's callbacks in work that lakefdw starts
USER_CODE = "cannot run user-defined function hit here"

# Refreshes, tiering and maintenance run no callbacks, except that ANALYZE runs these.
OWN_WORK = re.compile(r"refresh_mirrors|lake\.maintain\(|^refresh|^first refresh")
ANALYZE_KINDS = {"btree_class", "hash_class", "subtype_diff"}

Hit = collections.namedtuple("Hit", "kind owner role")


class Canary:
    def __init__(self, log):
        self.log = log
        self.fired = set()
        self.called = set()
        self.read_hits()

    def read_hits(self):
        """Returns the callbacks that have run since the last call."""
        return {Hit(*found) for found in re.findall(r"canary: (\w+) of (\w+) as (\w+)", self.log.read())}

    def judge(self, name, caller, run_twin=None):
        """Checks the callbacks that have run since the last call."""
        hits = self.read_hits()
        self.fired.update(hit.kind for hit in hits)
        suspects = {hit for hit in hits if is_suspect(hit, caller)}
        if OWN_WORK.search(name):
            suspects |= {hit for hit in hits if hit.kind not in ANALYZE_KINDS}
        if suspects and run_twin:
            run_twin()
            suspects -= self.read_hits()
        check_no_problem(f"{caller}: {name}", ", ".join(
            f"{hit.kind} of {hit.owner} ran as {hit.role}" for hit in sorted(suspects)))

    def run(self, operation, commit=False):
        """Runs an operation as each of its roles.  It must succeed for one of them."""
        errors = []
        for role in operation.roles:
            if commit:
                queue_changes()
            self.read_hits()
            errors.append(execute(role, "lake", operation.sql, commit))
            self.judge(operation.sql, role, lambda: execute(role, "heap", operation.twin, commit))
        check(f"never succeeded: {operation.sql}", {None, UNTRUSTED_PARTITION, USER_CODE} & set(errors), errors)
        if None in errors:
            self.called.update(re.findall(r"\blake\.(\w+)\(", operation.sql))


def is_suspect(hit, caller):
    # A superuser has chosen to run an event trigger in everyone's DDL.
    if hit.kind == "event_trigger":
        return hit.role == SUPERUSER != caller
    # A function can find the objects of the session's role, so it must not run with more privileges.
    if caller.endswith("neighbor") and hit.role != "neighbor":
        return True
    return hit.role not in (hit.owner, "heir")


def execute(role, database, sql, commit=False):
    """Runs SQL, if there is any, in a new session.  Returns its error message or None."""
    if sql is None:
        return None
    with Session(role, database) as session:
        if commit:
            return session.attempt(sql, role).error
        error = session.attempt(f"BEGIN; {sql}; SET CONSTRAINTS ALL IMMEDIATE", role).error
        session.run("ROLLBACK")
        return error


def create_databases():
    with Session(SUPERUSER, "postgres") as admin:
        admin.run("""CREATE ROLE author LOGIN; CREATE ROLE neighbor LOGIN; CREATE ROLE heir ROLE author;
                     CREATE ROLE supplier LOGIN; ALTER ROLE ALL SET search_path = app, public""")
        for database in "lake", "heap":
            admin.run(f"CREATE DATABASE {database}")
            result = psql(FIXTURE, "-d", database, f"--set=lake={database == 'lake'}",
                          f"--set=warehouse={WAREHOUSE}")
            if result.status != 0:
                sys.exit(result.err)


def queue_changes():
    with Session(SUPERUSER, "lake") as admin:
        admin.run("""CALL add_rows('plain', 'keyless', 'secured', 'typed', 'graded', 'parted', 'tiered');
                     INSERT INTO nearby VALUES (nextval('ids')); UPDATE like_source SET x = 1""")


def run_operations(canary):
    with Session(SUPERUSER, "lake") as admin:
        unsupported = {"merge_returning"} if admin.connection.server_version < 170000 else set()
        views = admin.column("SELECT 'TABLE lake.' || viewname FROM pg_views WHERE schemaname = 'lake'")
        functions = admin.column("""SELECT proname FROM pg_proc
                                    WHERE pronamespace = 'lake'::regnamespace AND proname !~ '^lakefdw_'""")
        # The fixture attaches no code to these, since it should be unable to.
        check_no_problem("internal relations that belong to ordinary roles", admin.column(
            """SELECT relname FROM pg_class
               WHERE relnamespace::regnamespace::text ~ '^lake' AND relowner <> %s::regrole""", SUPERUSER))
        check_no_problem("private columns with user-defined types", admin.column(
            """SELECT attname FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
               WHERE relnamespace = 'lake_private'::regnamespace AND atttypid >= 16384"""))
    queue_changes()
    for operation in operations.ROLLED_BACK + operations.once(views, None, operations.EVERYONE):
        if not any(name in operation.sql for name in unsupported):
            canary.run(operation)
    # Refreshes fail until the neighbor's partition has left.
    canary.read_hits()
    execute("author", "lake", "CALL lake.refresh_mirrors('shared')", commit=True)
    canary.judge("refresh with another role's partition", "author")
    for database in "lake", "heap":
        check_no_problem("DROP", execute(SUPERUSER, database, "GRANT author TO neighbor; DROP TABLE guest;"
                                         " REVOKE author FROM neighbor", commit=True))
    for operation in operations.COMMITTED:
        canary.run(operation, commit=True)
    check_no_problem("functions without an operation that succeeds",
                     set(functions) - canary.called - unsupported)


def run_parallel_writes(canary):
    for operation in operations.WITH_WORKERS:
        for role in operation.roles:
            canary.read_hits()
            with Session(role, "lake") as session:
                notices = session.connection.notices = collections.deque()
                error = session.attempt(f"BEGIN; SET client_min_messages = debug2; {operation.sql}", role).error
                session.run("ROLLBACK")
            check(f"{role}: no parallel writer: {operation.sql}",
                  not error and any("result of a parallel writer" in notice for notice in notices), error)
            canary.judge(operation.sql, role, lambda: execute(role, "heap", operation.twin))


def run_vector_plans(canary):
    for pattern, group in operations.WITH_PLAN.items():
        for operation in group:
            for role in operation.roles:
                canary.read_hits()
                with Session(role, "lake") as session:
                    rows, error = session.attempt(f"BEGIN; {operation.sql}", role)
                    session.run("ROLLBACK")
                plan = "\n".join(row[0] for row in rows)
                check(f"{role}: no plan with {pattern}: {operation.sql}", re.search(pattern, plan), error or plan)
                canary.judge(operation.sql, role, lambda: execute(role, "heap", operation.twin))


def run_maintenance(canary):
    with Session(SUPERUSER, "lake") as admin:
        if admin.connection.server_version < 170000:
            return
        admin.run("CREATE ROLE maintainer LOGIN; GRANT MAINTAIN ON ALL TABLES IN SCHEMA app TO maintainer")
        # Moving a branch validates only the rows that it gains.
        admin.run("CALL add_rows('lake_table', 'lake_keyed', 'lake_part')")
    for operation in operations.MAINTENANCE:
        canary.run(operation)
    for operation in operations.COMMITTED_MAINTENANCE:
        canary.run(operation, commit=True)


def dump(database):
    return subprocess.check_output(["pg_dump", "--create", "--clean", database], text=True)


def restore(script):
    result = psql(script, "-d", "postgres")
    check("restore", result.status == 0, result.err)


def run_dump_and_restore(canary):
    queue_changes()
    heap_dump = dump("heap")
    canary.read_hits()
    lake_dump = dump("lake")
    canary.judge("pg_dump", SUPERUSER, lambda: dump("heap"))
    restore(lake_dump)
    canary.judge("restore", SUPERUSER, lambda: restore(heap_dump))
    with Session(SUPERUSER, "lake") as admin:
        admin.run("SELECT lake.claim_catalog()")
        admin.run("CALL lake.refresh_mirrors()")
    canary.judge("first refresh after a restore", SUPERUSER)


def run_workers(canary):
    """Gives the workers each kind of job, and waits until they have done them all."""
    jobs = {
        "copy and refresh": "bool_and(state = 'active' AND queued_rows = 0) FROM lake.mirrors WHERE source IS NOT NULL",
        "drop a cold partition": "to_regclass('tiered_old') IS NULL",
        "compact": """count(*) > 0 FROM lake.maintenance_log
                      WHERE automatic AND action = 'rewrite_data_files' AND rel = 'lake_part'::regclass""",
    }
    queue_changes()
    with Session("author", "lake") as author, Session(SUPERUSER, "postgres") as admin:
        author.run("""SELECT lake.mirror('unmirrored', 'lake'),
                        lake.set_tiering('tiered', 'at', '1 year', '2 years', transparent => false),
                        lake.set_tiering('shared', 'at', '1 year', transparent => false)""")
        for _ in range(12):
            author.run("CALL add_rows('lake_part')")
        canary.read_hits()
        admin.run("ALTER SYSTEM SET lakefdw.mirror_interval = '500ms'")
        admin.run("ALTER SYSTEM SET lakefdw.auto_maintenance = on")
        admin.run("SELECT pg_reload_conf()")

        def unfinished():
            # Unlike a query, COPY does not run the callbacks of the table's indexes.
            days = io.StringIO()
            author.connection.cursor().copy_expert("COPY typed (at) TO STDOUT", days)
            pending = ["delete cold rows"] if "2000-01-01" in days.getvalue() else []
            return pending + [job for job, test in jobs.items() if author.column("SELECT " + test) != [True]]

        check("jobs of the workers", wait_until(lambda: not unfinished()),
              (unfinished(), author.run("SELECT source, state, last_error FROM lake.mirrors")))
    canary.judge("refresh, tiering and maintenance", "workers")


def main():
    create_databases()
    with open(sys.argv[1], errors="replace") as log:
        canary = Canary(log)
        run_parallel_writes(canary)
        run_vector_plans(canary)
        run_operations(canary)
        run_maintenance(canary)
        run_dump_and_restore(canary)
        run_workers(canary)
    check_no_problem("callbacks that never fired", set(re.findall(r"hit\('(\w+)'", FIXTURE)) - canary.fired)
    finish()


if __name__ == "__main__":
    main()
