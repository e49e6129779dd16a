"""Counts the sequential round trips and the requests of 32 workloads on S3."""

import collections
import concurrent.futures
import contextlib
import os
import pathlib
import threading
import time

import harness
from measure import Server, equal
from proxy import Proxy

KEYED = "id int PRIMARY KEY, v int"


def repeat(count, *statements):
    return [sql.replace("$", str(i + 1)) for i in range(count) for sql in statements]


def table(name, rows=1000, columns="id int, v int", values="i, i % 7", option=None):
    return [f"CREATE TABLE {name} ({columns}) USING iceberg" + (f" WITH ({option})" if option else ""),
            f"INSERT INTO {name} SELECT {values} FROM generate_series(1, {rows}) i"]


def partitioned(name, files, rows):
    return table(name, files * rows, "id int, p int, v int", f"i, i % {files}, (i - 1) / {files}",
                 "partition_by = 'p'")


def run_all(session, statements):
    return [session.run(sql)[1] for sql in statements][-1]


def stall(handler):
    handler.cleared.wait(5)
    handler.respond(*handler.forward())


def is_running(pid):
    with contextlib.suppress(OSError):
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] in "RD"


class Lake:
    """A new database whose only server reaches S3 through a proxy."""

    def __init__(self, server, name):
        self.name, self.proxy = name, Proxy(os.environ["S3_ENDPOINT"])
        self.options = harness.server_options("hosted", harness.unique_name())
        self.totals = collections.Counter()
        server.run(f"CREATE DATABASE {name}")
        self.run(harness.server_sql("lake", self.options | {"endpoint": self.proxy.url}))

    def run(self, *statements):
        return run_all(Server(self.name), statements)

    def count_rounds(self, sessions, statements):
        """Holds responses until the backends sleep, so that CPU time adds no round trips."""
        held, released, rounds, quiet = [], 0, 0, 0

        def hold(handler):
            response, gate = handler.forward(), threading.Event()
            held.append(gate)
            gate.wait()
            handler.respond(*response)

        rule = self.proxy.inject("", hold, times=None)
        with concurrent.futures.ThreadPoolExecutor(len(sessions)) as pool:
            runs = [pool.submit(run_all, session, [s.replace("#", str(i)) for s in statements])
                    for i, session in enumerate(sessions, 1)]
            while concurrent.futures.wait(runs, 0.005).not_done:
                waiting = held[released:]
                is_complete = waiting and released + len(waiting) == rule.hits
                quiet = quiet + 1 if is_complete and not any(is_running(s.pid) for s in sessions) else 0
                if quiet == 5:
                    released, rounds, quiet = released + len(waiting), rounds + 1, 0
                    for gate in waiting:
                        gate.set()
        return rounds, [run.result() for run in runs][0]

    def count(self, name, goal, answer, *statements, state="cold", total=None, check=None,
              writers=1, faults=()):
        """The session is new.  In the state "cold" so is the disk cache, and in "repeated" the
        session has run the statements once.  The answer is the sum of v in the table "total", or
        the first value of "check", or that of the statements.  With faults, the goal is in requests.
        """
        sessions = [Server(self.name) for _ in range(writers)]
        if state == "cold":
            self.run("COPY (SELECT WHERE false) TO PROGRAM 'rm -rf pgsql_tmp_lakefdw/*'")
        elif state == "repeated":
            run_all(sessions[0], statements)
        self.proxy.clear()
        self.proxy.serves_hedges = bool(faults)
        for fault in faults:
            self.proxy.inject("GET", **fault)
        if faults:
            start, rows = time.monotonic(), run_all(sessions[0], statements)
            result = f"{time.monotonic() - start:.1f} s, goal <= {goal} requests"
        else:
            rounds, rows = self.count_rounds(sessions, statements)
            self.totals.update(rounds=rounds, goal=goal)
            result = f"{rounds} round trips, goal <= {goal}"
        print("%-34s %9d requests %7d kB read  %s" % (
            name, len(self.proxy.log), sum(e.size for e in self.proxy.log) / 1000, result), flush=True)
        self.proxy.clear()
        if total or check:
            rows = self.run(check or f"SELECT sum(v) FROM {total}")
        equal([rows[0][:1]], [[answer]])


def measure_large_files(lake):
    lake.run("CREATE TABLE big (id int, k int, a bigint, note text) USING iceberg",
             *repeat(4, "INSERT INTO big SELECT i, i % 1000, hashint4(i), md5(i::text)"
                        " FROM generate_series(($ - 1) * 300000 + 1, $ * 300000) i"),
             *table("wide", 30000, "a text, b text, c text, d text",
                    ", ".join(repeat(4, "repeat(md5(i::text), 32)")),
                    """properties = '{"write.parquet.compression-codec": "uncompressed"}'"""))
    lake.count("point query", 6, 321, "SELECT k, a, note FROM big WHERE id = 654321")
    lake.count("count(*)", 3, 1200000, "SELECT count(*) FROM big")
    lake.count("two columns", 5, 599400000, "SELECT sum(k), sum(a) FROM big")
    lake.count("LIMIT", 5, 32, "SELECT length(note), * FROM big LIMIT 10")
    lake.count("large row group", 8, 30000, "SELECT count(*) FROM wide WHERE a || b = c || d")


def measure_small_files(lake):
    lake.run(*repeat(6, *table("d$")), *partitioned("small", 1000, 5),
             *partitioned("deleted", 50, 20), *repeat(3, "DELETE FROM deleted WHERE v = $"),
             *table("many", 0, option="""properties = '{"commit.manifest-merge.enabled": "false"}'"""),
             *repeat(200, "INSERT INTO many VALUES ($, $)"))
    join = "SELECT sum(%s) FROM d1 %s" % (" + ".join(repeat(6, "d$.v")),
                                          " ".join(repeat(6, "JOIN d$ USING (id)")[1:]))
    for state, goal in ("cold", 4), ("warm", 0), ("repeated", 0):
        lake.count(f"join of six, {state}", goal, 18018, join, state=state)
    lake.count("1000 files", 22, 10000, "SELECT sum(v) FROM small")
    lake.count("200 manifests", 7, 77, "SELECT v FROM many WHERE id = 77")
    lake.count("150 delete files", 8, 9200, "SELECT sum(v) FROM deleted")
    lake.count("ANALYZE", 8, 850, "ANALYZE deleted",
               check="SELECT reltuples::int FROM pg_class WHERE relname = 'deleted'")
    lake.count("4% of requests fail", 225, 9200, "SELECT sum(v) FROM deleted",
               faults=[dict(fault="status", status=503, skip=i) for i in range(10, 200, 50)] +
               [dict(fault="truncate", skip=i) for i in range(35, 200, 50)])
    lake.count("a request stalls", 6, 3003, "SELECT sum(v) FROM d1", faults=[dict(fault=stall, skip=2)])


def measure_delta(lake):
    lake.run("CREATE TABLE delta (id int, v int) USING delta"
             f" WITH (location = '{lake.options['warehouse']}/delta')",
             *repeat(109, "INSERT INTO delta VALUES ($, $)"))
    for state, goal in ("cold", 5), ("repeated", 1):
        lake.count(f"Delta query, {state}", goal, 77, "SELECT v FROM delta WHERE id = 77", state=state)
    lake.count("Delta INSERT", 3, 5997, "INSERT INTO delta VALUES (0, 1)", state="repeated", total="delta")


def measure_writes(lake):
    lake.run(*repeat(8, *table("t$")), *repeat(3, *table("k$", columns=KEYED)))
    lake.count("CREATE TABLE", 2, None, table("created")[0], state="warm", total="created")
    for name, target, *statements in (
            ("INSERT", "t6", "INSERT INTO t6 VALUES (0, 1)"),
            ("UPDATE", "t7", "UPDATE t7 SET v = v + 1 WHERE id = 5"),
            ("upsert", "k1", "INSERT INTO k1 VALUES (5, 1) ON CONFLICT (id) DO UPDATE SET v = k1.v + 1"),
            ("five tables", "t5", "BEGIN", *repeat(5, "INSERT INTO t$ VALUES (0, 1)"), "COMMIT")):
        lake.count(name, 1, 3005, *statements, state="repeated", total=target)
    lake.count("50 INSERTs with a key", 2, 3053, "BEGIN", *repeat(50, "INSERT INTO k2 VALUES (-$, 1)"),
               "COMMIT", state="warm", total="k2")
    for name, target, sql in (("32 inserters", "t8", "INSERT INTO t8 VALUES (#, 1)"),
                              ("32 updaters", "k3", "UPDATE k3 SET v = v + 1 WHERE id = #")):
        lake.count(name, 36, 3035, sql, state="warm", total=target, writers=32)


def measure_history(lake):
    tag = "SELECT lake.create_tag('h%d', 'tag')"
    lake.run(*table("h1"), tag % 1, "DELETE FROM h1 WHERE v = 1",
             *partitioned("h2", 100, 5), "DELETE FROM h2 WHERE v = 1", tag % 2,
             *table("h3"), tag % 3, *repeat(50, "INSERT INTO h3 VALUES ($, $)"), *partitioned("h4", 40, 1),
             *repeat(4, "INSERT INTO h4 SELECT i, i % 40, $ FROM generate_series(1, 40) i"))
    lake.count("rollback", 5, 3003, "SELECT lake.rollback_to_snapshot('h1', ref => 'tag')", total="h1")
    lake.count("revert", 14, 1000, "SELECT lake.revert_snapshot('h2', ref => 'tag')", total="h2")
    lake.count("changes of 50 commits", 8, 1275,
               "SELECT sum((c.row).v) FROM lake.changes(NULL::h3, from_ref => 'tag') c")
    lake.count("compaction", 12, 400, "SELECT lake.rewrite_data_files('h4')", total="h4")


def mirror(name):
    return [f"CREATE TABLE {name} ({KEYED})", f"INSERT INTO {name} SELECT generate_series(1, 100), 0",
            f"SELECT lake.mirror('{name}')", "CALL lake.refresh_mirrors()"]


def measure_schemas(lake):
    lake.run("CREATE SCHEMA shop", *repeat(30, *table("shop.t$", 10, KEYED)))
    lake.count("cloning 30 tables", 8, 27, "SELECT lake.clone_schema('shop', 'dev')",
               state="warm", total="dev.t30")
    lake.run(*repeat(30, "UPDATE dev.t$ SET v = 0 WHERE id = 1"))
    lake.count("merging 30 tables", 20, 26, "SELECT lake.merge_schema('dev')",
               state="warm", total="shop.t30")
    lake.run(*repeat(10, *mirror("m$")), *repeat(10, "UPDATE m$ SET v = 1 WHERE id = 1"))
    lake.count("refreshing ten mirrors", 2, 0, "CALL lake.refresh_mirrors()",
               state="warm", check="SELECT sum(queued_rows) FROM lake.mirrors")


def measure(server):
    lake = Lake(server, "round_trips")
    for part in (measure_large_files, measure_small_files, measure_delta, measure_writes,
                 measure_history, measure_schemas):
        part(lake)
    print("in all, %(rounds)d round trips, goal <= %(goal)d" % lake.totals, flush=True)
