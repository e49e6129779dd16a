"""Checks the table of results in doc/clients.md.

Each kind of load runs three times on changing data: on heap tables, on lake tables with only
default_table_access_method, and with the page's whole setup.  Every run must either leave the
rows that it leaves in a heap table, or report an error.  tools.sh provides the server.

    tools.py [TOOL ...]
"""

import collections
import os
import re
import sys
import tempfile
from pathlib import Path

from checks import check, check_equal, finish
from tool_loads import TOOLS, blocks, create_database, run
from tool_monitoring import test_prometheus


def set_up(name, setup):
    """Creates a database and an ordinary role, and makes them the default for connections."""
    create_database(name)
    run(f"CREATE ROLE {name} LOGIN; ALTER DATABASE {name} OWNER TO {name}")
    statements = blocks("sql")[0].replace("loader", name).splitlines()
    for statement in statements[:{"heap": 0, "bare": -1, "full": None}[setup]]:
        run(statement)
    os.environ["PGUSER"] = name
    run("CREATE TABLE source (id int, day int, updated_at timestamp) USING heap")


def run_loads(tool, setup):
    """Returns, for each kind of load, the rows or the exception of each run."""
    outcomes = collections.defaultdict(list)
    set_up(f"{tool.lower()}_{setup}", setup)
    with tempfile.TemporaryDirectory() as directory:
        loader = TOOLS[tool](Path(directory), setup == "full")
        for day in 1, 2, 3:
            run(f"""TRUNCATE source; INSERT INTO source
                    SELECT g, {day}, '2025-01-0{day} 12:00' FROM generate_series({day}, {2 * day + 1}) g""")
            for kind in loader.KINDS:
                # SQLMesh would wait for hours for the failed plan to finish.
                if day > 1 and isinstance(outcomes[kind][0], Exception):
                    continue
                try:
                    query = loader.load(kind, day)
                except Exception as error:
                    outcomes[kind].append(error)
                    continue
                outcomes[kind].append(run(query))
                check_equal(f"{tool} {kind}, {setup}: is a heap table",
                            "Seq Scan" in str(run("EXPLAIN " + query)), setup == "heap")
    return outcomes


def verdict(heap, lake):
    failed = [isinstance(outcome, Exception) for outcome in lake]
    if any(found != wanted and not fails for wanted, found, fails in zip(heap, lake, failed)):
        return "WRONG ROWS"
    return f"error in run {failed.index(True) + 1}" if any(failed) else "works"


def test_tool(tool):
    page = Path("doc/clients.md").read_text("utf-8")
    rows = re.findall(rf"^\| {tool} [\d.]+ \| (.*) \| (.*) \| (.*) \|$", page, re.M)
    claims = {kind: cells for kinds, *cells in rows for kind in re.findall("`(.*?)`", kinds)}
    heap, *lakes = (run_loads(tool, setup) for setup in ("heap", "bare", "full"))
    check_equal(f"{tool}: documented loads", sorted(claims), sorted(heap))
    for kind, control in heap.items():
        check(f"{tool} {kind}: each run changes the heap table",
              len({str(rows) for rows in control if isinstance(rows, list)}) == 3, control)
        for lake, claim in zip(lakes, claims.get(kind, ())):
            found = verdict(control, lake[kind])
            check(f"{tool} {kind}: {claim}", found == claim.split(":")[0], (found, lake[kind]))
            check(f"{tool} {kind}: the cause", claim.partition(": ")[2] in str(lake[kind]), lake[kind])


if __name__ == "__main__":
    for selected in sys.argv[1:] or [*TOOLS, "Prometheus"]:
        if selected == "Prometheus":
            test_prometheus()
        else:
            test_tool(selected)
    finish()
