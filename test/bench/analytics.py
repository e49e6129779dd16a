"""Measures analytical queries, and checks them against DuckDB.

Environment:
  SCALE     the scale factor (default 1)
  CODEC     of the files: zstd (the default) or snappy
  SUITES    some of: tpch tpcds clickbench everyday dashboard application job single local heap elapsed small cancel,
            or one of the first five followed by "-stock", or one of TYPED_SUITES or BEST_GOALS
  CLICKBENCH_QUERIES  the file postgresql/queries.sql of ClickBench, without which that suite is left out
  JOB_QUERIES  the directory of the Join Order Benchmark's queries and schema.sql, likewise
  QUERIES   names of the queries to run, such as "q01 q17 top_n"
  TIMEOUT   seconds after which a query is canceled (default 60 times SCALE, at least 60)
  RESULTS   the JSON file to write (default results/analytics.json); see chart.py
"""

import functools
import itertools
import json
import math
import os
import pathlib
import pickle
import re
import statistics
import subprocess
import sys
import time

import duckdb
import psycopg2.errors

import analytics_data
import peer
from measure import CACHE, LAKE, RUNS, Duck, Server, medians, peak_memory, show

SCALE = os.environ.get("SCALE") or "1"
QUERIES = os.environ.get("QUERIES", "").split()
TIMEOUT = float(os.environ.get("TIMEOUT") or 60 * max(float(SCALE), 1))
RESULTS = pathlib.Path(os.environ.get("RESULTS") or "results/analytics.json")
CLICKBENCH_QUERIES = os.environ.get("CLICKBENCH_QUERIES")

# The suites that are compared with DuckDB: goals for the geometric mean and for each query
GOALS = {"tpch": (0.8, 1.5), "tpcds": (0.7, 2), "clickbench": (0.75, 2), "everyday": (0.9, 3)}
GOALS |= {f"{suite}-stock": (mean * 1.25, 4) for suite, (mean, _) in GOALS.items()}
GOALS |= {"dashboard": (0.85, 3), "dashboard-stock": (1, 4), "application": (1.1, 3.5)}
GOALS |= {"job": (None, 2.5), "single": (1, 2), "local": (1, None), "heap": (None, None)}
# These are compared with the suite whose name lacks "-typed".
TYPED_SUITES = ["dashboard-typed", "dashboard-stock-typed", "application-typed"]
TYPED_GOALS = 1.1, 2
# These are compared with the fastest engine of peer.py for each query: goals for the geometric mean
BEST_GOALS = {"tpch-best": 0.75, "clickbench-best": 0.85} if analytics_data.CODEC == "zstd" else \
    {"tpch-best": 0.95, "clickbench-best": 1.25}
ALL_SUITES = [*GOALS, *TYPED_SUITES, *BEST_GOALS, "elapsed", "small", "cancel"]
SUITES = os.environ.get("SUITES", "").split() or [
    suite for suite in ALL_SUITES if (CLICKBENCH_QUERIES or not suite.startswith("clickbench")) and
    (analytics_data.JOB_QUERIES or suite != "job")]

# The "-stock" suites and "application" use PostgreSQL's defaults, and tables that have not been analyzed.
STOCK_SETTINGS = "work_mem = '4MB'", "max_parallel_workers_per_gather = 2", "jit = on"

# A query is not repeated once its runs have taken this many milliseconds.
REPEAT_MS = 5000
SMALL_REPETITIONS = 30

# What a vector node may use beyond hash memory
EXTRA_NODE_MIB = 32
# The "cancel" suite runs each query with spilling, and entirely in memory.
CANCEL_WORK_MEM = "16MB", "4GB"

wrong_answers = []


def dataset_of(suite):
    """Returns the name of a suite's data, which is also that of its database."""
    if suite.endswith("-typed"):
        return dataset_of(suite.removesuffix("-typed")) + "_typed"
    name = suite.removesuffix("-stock").removesuffix("-best")
    if name == "dashboard":
        return "everyday"
    return name if name in ("tpcds", "clickbench", "everyday", "application", "job") else "tpch"


@functools.cache
def load(dataset):
    """Creates the database of a dataset, and returns a connection to DuckDB with the same tables."""
    plain = dataset.removesuffix("_typed")
    source, locale = ("everyday", "en_US.UTF-8") if plain == "application" else (plain, "C.UTF-8")
    files, warehouse = analytics_data.generate(CACHE, SCALE, source), pathlib.Path(LAKE, dataset)
    analytics_data.create_lake(files, warehouse)
    Server().run(f"CREATE DATABASE {dataset} TEMPLATE template0 LOCALE '{locale}'")
    server, duck = Server(dataset), Duck()
    analytics_data.create_schemas(server, warehouse, files)
    if dataset != plain:
        analytics_data.declare_shop_types(server, files)
    analytics_data.create_views(duck, files)
    if plain == "application":
        analytics_data.create_application_tables(server, duck)
    if dataset == "tpch":
        analytics_data.create_local_tables(server, duck)
        if "heap" in SUITES:
            analytics_data.copy_to_heap(server, "heap", [table for table in analytics_data.KEYS if table != "events"])
    return duck


def queries(suite):
    name = suite.removesuffix("-stock")
    if name == "tpcds":
        found = analytics_data.tpcds_queries(analytics_data.generate(CACHE, SCALE, name))
    elif name == "clickbench":
        found = analytics_data.clickbench_queries(CLICKBENCH_QUERIES, SCALE)
    elif name == "job":
        found = analytics_data.job_queries()
    elif name in ("tpch", "heap", "elapsed"):
        found = analytics_data.tpch_queries()
    else:
        found = analytics_data.own_queries(name)
    return [query for query in found if not QUERIES or query.name in QUERIES]


class ParallelServer(Server):
    """A connection whose CPU time includes that of its parallel workers, in clock ticks."""

    def cpu(self):
        def fields(pid):
            return pathlib.Path(f"/proc/{pid}/stat").read_text("utf-8").rpartition(")")[2].split()

        # The postmaster accounts for a worker only when it has reaped it.
        time.sleep(0.05)
        postmaster = fields(fields(self.pid)[1])
        return super().cpu() + (int(postmaster[13]) + int(postmaster[14])) * 1000 / os.sysconf("SC_CLK_TCK")


def connect(suite, *settings):
    is_stock = "-stock" in suite or suite.startswith("application")
    server = (ParallelServer if is_stock else Server)(dataset_of(suite))
    schema = "unanalyzed" if is_stock else "heap" if suite == "heap" else "analyzed"
    for setting in (f"search_path = {schema}", f"statement_timeout = {TIMEOUT * 1000:.0f}",
                    *STOCK_SETTINGS * is_stock, *settings):
        server.run(f"SET {setting}")
    return server


def is_same(ours, theirs):
    """Requires equal values, except where DuckDB computes with floats."""
    def is_same_value(our, their):
        if isinstance(their, float) and our is not None:
            return math.isclose(our, their, rel_tol=1e-9, abs_tol=1e-12)
        return our == their

    return len(ours) == len(theirs) and all(
        len(our) == len(their) and all(map(is_same_value, our, their)) for our, their in zip(ours, theirs))


def check_answer(query, ours, theirs):
    """Reports a wrong answer.  The run continues, and fails at its end."""
    if not is_same(ours, theirs):
        wrong_answers.append(query.name)
        our, their = next(pair for pair in itertools.zip_longest(ours, theirs)
                          if None in pair or not is_same(pair[:1], pair[1:]))
        print(f"WRONG ANSWER: {query.name} returned {str(our)[:500]}, but {str(their)[:500]} in DuckDB", flush=True)


def without_ties(sql, columns):
    """Adds all output columns to the final ORDER BY of a query."""
    body, limit = re.fullmatch(r"(.*?)(\s+LIMIT \d+(?: OFFSET \d+)?)?[;\s]*", sql, re.S).groups("")
    return (f"{body}{',' if 'ORDER BY' in body else ' ORDER BY'} "
            f"{', '.join(str(number + 1) for number in range(columns))}{limit}")


def check_despite_ties(query, server, duck, rows, expected):
    """Like check_answer(), for the many standard queries that leave the order of some rows open."""
    if len(rows) == len(expected) and not is_same(rows, expected):
        rows, expected = (engine.run(without_ties(sql, len(rows[0])))[1]
                          for engine, sql in ((server, query.sql), (duck, query.duckdb_sql)))
    check_answer(query, rows, expected)


def node_memory(node):
    """Returns the peak memory of a plan's largest vector node, in MiB."""
    own = node.get("Peak Memory Usage", 0) / 1024 if "Custom Plan Provider" in node else 0
    return max([round(own, 1), *map(node_memory, node.get("Plans", []))])


def node_memory_limit(suite):
    return connect(suite).run("""SELECT pg_size_bytes(current_setting('work_mem')) *
        current_setting('hash_mem_multiplier')::float8 / 1024 ^ 2""")[1][0][0] + EXTRA_NODE_MIB


def compare(suite, query, duck):
    """Returns median CPU times, the memory that the query adds to a new backend,
    and that of its largest vector node.
    """
    server = connect(suite)
    ours, theirs, memory, node, timed_out = [], [], None, 0, False
    started = server.cpu()
    try:
        before, peak = peak_memory(server, f"EXPLAIN (ANALYZE, TIMING off, FORMAT json) {query.sql}")
        server.cursor.scroll(0, "absolute")
        memory, node = round(peak - before, 1), node_memory(server.cursor.fetchone()[0][0]["Plan"])
        while len(ours) < RUNS and sum(ours) < REPEAT_MS:
            started = server.cpu()
            (our_ms, rows), (their_ms, expected) = server.run(query.sql), duck.run(query.duckdb_sql)
            ours.append(our_ms)
            theirs.append(their_ms)
        check_despite_ties(query, server, duck, rows, expected)
    except psycopg2.errors.QueryCanceled:
        ours, theirs, timed_out = [server.cpu() - started], [duck.run(query.duckdb_sql)[0]], True
    server.connection.close()
    return {"ms": round(statistics.median(ours), 2), "duckdb_ms": round(statistics.median(theirs), 2),
            "peak_mib": memory, "node_mib": node, "timed_out": timed_out}


def divides_by_zero_in_rows(suite, query):
    try:
        connect(suite, "lakefdw.enable_vectorized = off").run(query.sql)
    except psycopg2.errors.DivisionByZero:
        return True
    return False


def run_compared(suite, duck):
    results = {}
    for query in queries(suite):
        try:
            result = results[query.name] = compare(suite, query, duck)
        except psycopg2.errors.DivisionByZero:
            # Some TPC-DS queries do so on little data, which is no error in DuckDB.
            if not divides_by_zero_in_rows(suite, query):
                raise
            print(f"{suite + ' ' + query.name:34} left out: divides by zero, also without vectorized execution")
            continue
        note = "timed out" if result["timed_out"] else (
            f"peak {result['peak_mib']:5.0f} MiB, largest node {result['node_mib']:4.0f} MiB")
        print(f"{suite + ' ' + query.name:34} {result['ms']:9.1f} ms  DuckDB  {result['duckdb_ms']:9.1f} ms"
              f"  {result['ms'] / result['duckdb_ms']:6.2f}x  {note}", flush=True)
    if ratios := [result["ms"] / result["duckdb_ms"] for result in results.values()]:
        bound = "over " if any(result["timed_out"] for result in results.values()) else ""
        goals = ", ".join(text.format(goal) for text, goal in zip(("<= {:.2f}x", "none over {}x"), GOALS[suite]) if goal)
        print(f"{suite}: geometric mean {bound}{statistics.geometric_mean(ratios):.2f}x,"
              f" worst {bound}{max(ratios):.2f}x  goal {goals or 'none'}", flush=True)
    if largest := max((result["node_mib"] for result in results.values()), default=0):
        print(f"{suite}: largest vector node {largest:.0f} MiB  goal <= {node_memory_limit(suite):.0f} MiB", flush=True)
    return results


def run_typed(suite, duck):
    """Compares the types that applications declare with those that IMPORT chooses, on the same files."""
    plain_suite = suite.removesuffix("-typed")
    load(dataset_of(plain_suite))
    typed, plain = connect(suite), connect(plain_suite)
    results = {}
    for query in queries(plain_suite):
        check_despite_ties(query, typed, duck, typed.run(query.sql)[1], duck.run(query.duckdb_sql)[1])
        ours, theirs = medians(lambda: typed.run(query.sql)[0], lambda: plain.run(query.sql)[0])
        results[query.name] = {"ms": round(ours, 2), "plain_ms": round(theirs, 2)}
        show(f"{suite} {query.name}", ours, "plain", theirs, f"<= {TYPED_GOALS[1]}x")
    if ratios := [result["ms"] / result["plain_ms"] for result in results.values()]:
        print(f"{suite}: geometric mean {statistics.geometric_mean(ratios):.2f}x, worst {max(ratios):.2f}x"
              f"  goal <= {TYPED_GOALS[0]}x, none over {TYPED_GOALS[1]}x", flush=True)
    return results


class Peer:
    """Another engine, on the files of a dataset and with all cores."""

    def __init__(self, engine, dataset):
        files = analytics_data.generate(CACHE, SCALE, dataset)
        self.process = subprocess.Popen((os.environ["PEERS_PYTHON"], peer.__file__, engine, files),
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def run(self, sql):
        """Returns (CPU milliseconds, rows), or (None, the error)."""
        # Some engines compare names with case.  Every second piece is a string.
        pieces = sql.split("'")
        pieces[::2] = [piece.lower() for piece in pieces[::2]]
        pickle.dump("'".join(pieces), self.process.stdin)
        self.process.stdin.flush()
        return pickle.load(self.process.stdout)

    def close(self):
        self.process.communicate()


def run_best(suite, duck):
    """Compares default settings with the fastest other engine for each query.  An engine takes
    part in a query if it returns the right number of rows; its types and ties may differ.
    """
    plain_suite = suite.removesuffix("-best")
    peers = {engine: Peer(engine, plain_suite) for engine in peer.ENGINES}
    results = {}
    for query in queries(plain_suite):
        server = connect(plain_suite + "-stock")
        expected = duck.run(query.duckdb_sql)[1]
        check_despite_ties(query, server, duck, server.run(query.sql)[1], expected)
        runs = {"lakefdw": functools.partial(server.run, query.sql)}
        for name, engine in peers.items():
            took, rows = engine.run(query.duckdb_sql)
            if took is not None and len(rows) == len(expected):
                runs[name] = functools.partial(engine.run, query.duckdb_sql)
        if len(runs) == 1:
            print(f"{suite} {query.name}: no other engine has answered", flush=True)
            server.connection.close()
            continue
        times = dict(zip(runs, medians(*(lambda run=run: run()[0] for run in runs.values()))))
        server.connection.close()
        ours, best = times.pop("lakefdw"), min(times, key=times.get)
        results[query.name] = {"ms": round(ours, 2), "best_ms": round(times[best], 2),
                               **{f"{name}_ms": round(took, 2) for name, took in times.items()}}
        show(f"{suite} {query.name}", ours, best, times[best], "none")
    for name in *peers, "best":
        ratios = [result["ms"] / result[f"{name}_ms"] for result in results.values() if f"{name}_ms" in result]
        if ratios:
            print(f"{suite}: against {name} in {len(ratios)} queries, geometric mean"
                  f" {statistics.geometric_mean(ratios):.2f}x, worst {max(ratios):.2f}x"
                  + f"  goal <= {BEST_GOALS[suite]}x" * (name == "best"), flush=True)
    for engine in peers.values():
        engine.close()
    return results


def elapsed(engine, sql):
    started = time.perf_counter()
    engine.run(sql)
    return (time.perf_counter() - started) * 1000


def run_elapsed(duck):
    """Compares the elapsed time of TPC-H, with default settings and DuckDB on all cores.  The machine must be idle."""
    server = Server("tpch")
    for setting in ("search_path = unanalyzed", *STOCK_SETTINGS):
        server.run(f"SET {setting}")
    duck.run(f"SET threads = {os.cpu_count()}")
    results = {}
    for query in queries("elapsed"):
        check_despite_ties(query, server, duck, server.run(query.sql)[1], duck.run(query.duckdb_sql)[1])
        ours, theirs = medians(lambda: elapsed(server, query.sql), lambda: elapsed(duck, query.duckdb_sql))
        results[query.name] = {"elapsed_ms": round(ours, 2), "duckdb_elapsed_ms": round(theirs, 2)}
        show(f"elapsed {query.name}", ours, "DuckDB", theirs, "none")
    duck.run("SET threads = 1")
    ratios = [result["elapsed_ms"] / result["duckdb_elapsed_ms"] for result in results.values()]
    print(f"elapsed: geometric mean {statistics.geometric_mean(ratios):.2f}x, worst {max(ratios):.2f}x"
          "  goal <= 0.9x at scale 10", flush=True)
    return results


def run_small(duck):
    """Measures short queries, including their planning, with and without vectorized execution."""
    server = connect("tpch")

    def run(query, vectorized):
        server.run(f"SET lakefdw.enable_vectorized = {vectorized}")
        took, rows = server.run(";".join([query.sql] * SMALL_REPETITIONS))
        check_answer(query, rows, expected)
        return took / SMALL_REPETITIONS

    results = {}
    for query in queries("small"):
        expected = duck.run(query.duckdb_sql)[1]
        on, off = medians(lambda: run(query, "on"), lambda: run(query, "off"))
        results[query.name] = {"ms": round(on, 3), "not_vectorized_ms": round(off, 3)}
        print(f"{'small ' + query.name:34} {on:9.2f} ms  off     {off:9.2f} ms  {on / off:6.2f}x"
              "  goal <= 1.05x", flush=True)
    return results


def run_cancel(duck):
    """Measures the longest CPU time between checks for interrupts; see interrupt_gap.c."""
    library = pathlib.Path(LAKE, "interrupt_gap.so")
    headers = subprocess.check_output((os.environ.get("PG_CONFIG", "pg_config"), "--includedir-server"), text=True)
    subprocess.run(("cc", "-O2", "-shared", "-fPIC", "-I", headers.strip(), "-o", library,
                    pathlib.Path(__file__).with_name("interrupt_gap.c")), check=True)
    library.chmod(0o755)
    results = {}
    for query in queries("cancel"):
        expected = duck.run(query.duckdb_sql)[1]
        for work_mem in CANCEL_WORK_MEM:
            server = connect("tpch", f"work_mem = '{work_mem}'", "enable_mergejoin = off",
                             f"enable_sort = {' ORDER BY ' in query.sql}")
            server.run(f"CREATE FUNCTION pg_temp.gap() RETURNS float8 LANGUAGE c AS '{library}', 'interrupt_gap'")
            if "LakeVector" not in str(server.run(f"EXPLAIN {query.sql}")[1]):
                sys.exit(f"{query.name} is not vectorized")
            server.run("SELECT pg_temp.gap()")
            took, rows = server.run(query.sql)
            gap = server.run("SELECT pg_temp.gap()")[1][0][0]
            server.connection.close()
            check_answer(query, rows, expected)
            name = f"{query.name}, {work_mem}"
            results[name] = {"gap_ms": round(gap, 1), "ms": round(took, 2)}
            print(f"{'cancel ' + name:34} {gap:9.1f} ms  of      {took:9.1f} ms  goal <= 100 ms", flush=True)
    return results


def measure(server):
    if unknown := set(SUITES) - set(ALL_SUITES):
        sys.exit(f"unknown suites: {' '.join(unknown)}")
    if not CLICKBENCH_QUERIES and any(suite.startswith("clickbench") for suite in SUITES):
        sys.exit("the suite clickbench needs CLICKBENCH_QUERIES")
    results = {"scale": SCALE, "postgresql": server.run("SHOW server_version")[1][0][0].split()[0],
               "duckdb": duckdb.__version__, "work_mem": server.run("SHOW work_mem")[1][0][0], "suites": {}}
    print(f"scale factor {SCALE}")
    RESULTS.parent.mkdir(parents=True, exist_ok=True)
    others = {"elapsed": run_elapsed, "small": run_small, "cancel": run_cancel}
    others |= {suite: functools.partial(run_typed, suite) for suite in TYPED_SUITES}
    others |= {suite: functools.partial(run_best, suite) for suite in BEST_GOALS}
    for suite in SUITES:
        duck = load(dataset_of(suite))
        results["suites"][suite] = run_compared(suite, duck) if suite in GOALS else others[suite](duck)
        RESULTS.write_text(json.dumps(results, indent=1) + "\n", "utf-8")
    print(f"wrote {RESULTS}")
    if wrong_answers:
        sys.exit(f"wrong answers: {' '.join(wrong_answers)}")
