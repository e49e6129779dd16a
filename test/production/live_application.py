"""Runs a page of the manual beside pgbench, with default privileges set.

The clients run TPC-B on tables that are mirrored and tiered meanwhile, and lock the page's own
tables as writers do.  None of their transactions may fail.
"""
import re
import signal
import subprocess
from pathlib import Path

import run_examples
from conditions import Database, query
from run_examples import Block, Failure, run_psql

PAGES = ["mirrors.md", "tiering.md"]
HERE = Path(__file__).parent

# A call leaves busy tables for the next one, with a warning that would fail the page.
SCHEMA_CALL = re.compile(r"SELECT \* FROM lake\.mirror_schema\(.*\);")
CALLS = 40


def repeat_call(match):
    return ("SET client_min_messages = error; "
            f"SELECT $call${match[0]}$call$ FROM generate_series(1, {CALLS}) \\gexec \\\\ "
            "RESET client_min_messages;")


MIRROR_PGBENCH = """
SELECT * FROM lake.mirror_schema('bank', 'lake');
SELECT FROM lake.set_tiering('bank.pgbench_history', 'mtime', '1 day', transparent => false);
CALL lake.refresh_mirrors();
"""


class LiveDatabase(Database):
    """The database "examples", in which pgbench runs from reset() until stop_clients()."""

    clients = None

    def pgbench(self, *arguments):
        return subprocess.Popen(
            ["pgbench", "-U", self.user, *arguments, "dbname=examples options=-csearch_path=bank"],
            text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def reset(self):
        super().reset()
        run_psql("examples", f"--set=owner={self.user}", f"--file={HERE}/live_application.sql")
        loader = self.pgbench("--initialize", "--quiet")
        output = loader.communicate()[0]
        assert loader.returncode == 0, output
        query("INSERT INTO bank.pgbench_history (delta, mtime) VALUES (0, '2000-01-01')")
        script = self.directory / "touch.sql"
        script.write_text("SELECT bank.touch_tables();\n")
        self.clients = self.pgbench("--no-vacuum", "--client=4", "--rate=200", "--time=600",
                                    "--builtin=tpcb-like", f"--file={script}")

    def adapt(self, script):
        return SCHEMA_CALL.sub(repeat_call, super().adapt(script))

    def stop_clients(self):
        """Returns pgbench's report.  SIGALRM is how its own time limit ends a run."""
        clients, self.clients = self.clients, None
        if clients is None:
            return ""
        clients.send_signal(signal.SIGALRM)
        return clients.communicate()[0]

    def verify(self):
        report = self.stop_clients()
        super().verify()
        if ("error" in report or not re.search(r"(?m)^number of failed transactions: 0 ", report)
                or re.search(r"actually processed: 0\b", report)):
            raise Failure(report)
        facts = {
            "every table of pgbench has a mirror":
                "count(*) = 4 FROM lake.mirrors WHERE source::text ~ '^bank'",
            "the old row of pgbench is cold":
                "count(*) = 0 FROM bank.pgbench_history WHERE mtime < '2001-01-01'",
            "the mirrors have the clients' changes":
                "(SELECT sum(abalance) FROM bank.pgbench_accounts_lake) = sum(delta) "
                "AND count(*) > 1 FROM bank.pgbench_history_lake",
            "default privileges open the sources, but no mirror":
                "bool_and(has_table_privilege('dashboards', source, 'SELECT') AND "
                "NOT has_table_privilege('dashboards', mirror, 'SELECT')) FROM lake.mirrors"}
        for fact, sql in facts.items():
            if query(f"SELECT {sql}") != ["t"]:
                raise Failure(f"not true: {fact}")


def run_page(page, exemptions):
    """Returns what has gone wrong, or "".  The output is not compared, since the workers run."""
    database = LiveDatabase(exemptions - {"workers"} | {"aged"}, is_page=True)
    try:
        for blocks in run_examples.read_sessions(page):
            first = next(i for i, block in enumerate(blocks) if block.page == page)
            blocks.insert(first, Block(Path("pgbench"), 1, MIRROR_PGBENCH))
            run_examples.run_session(blocks, database)
    except Failure as failure:
        return str(failure)
    finally:
        database.stop_clients()
    return ""
