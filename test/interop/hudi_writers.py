"""Spark and lakefdw write one Hudi table concurrently, with the file system lock."""

import glob
import os
import time

from checks import check, check_equal
from hudi_shared import MAINTAIN, THOROUGH, Paused, Session, SharedTable, in_background, wait_for
from hudi_spark import COMPLETED

CHANGED = "40001 .*(changed or replaced|changed the) file group"


def we_finish_first(table):
    with table.paused_upsert([10]) as theirs:
        table.change("we commit beside Spark's write to another group", [20, 50])
    check_equal(f"{table.name}: Spark commits too", theirs.exception(), None)

    with table.paused_upsert([10]) as theirs:
        table.change("we commit during Spark's write to the same group", [11])
    check(f"{table.name}: Spark loses", "Cannot resolve conflicts" in str(theirs.exception()), theirs.exception())


def spark_finishes_first(table):
    """Spark overtakes instants of ours, and rewrites the statistics of a partition that we add to."""
    cases = [("another group", [20, 12], "ok"), ("the same group", [11], CHANGED),
             ("the same new key", [60], "23505")]
    statements = [table.statement(*ids) for _, ids, _ in cases]
    late_sql, late_values = table.statement(10)
    late = Session()
    late.run("BEGIN; " + late_sql)
    sessions = [Paused(sql) for sql, _ in statements]
    table.upsert([10, 60])
    results = [session.resume() for session in sessions]
    for (name, _, pattern), (_, values), result in zip(cases, statements, results):
        table.expect(f"Spark overtakes our write to {name}", result.result(), values, pattern)
    table.expect("Spark commits before our instant begins", late.outcome("COMMIT"), late_values, "40001")
    table.check_rows("after the conflicts", skip_to=12)


def check_incremental_read(table):
    """A consumer that has seen the whole timeline gets our next commit, however early its instant."""
    checkpoint = max(m[2] or m[1] for m in map(COMPLETED.match, os.listdir(table.timeline)) if m)
    now = time.strftime("%Y%m%d%H%M%S", time.gmtime())
    table.change("we commit after the checkpoint", [21])
    check_equal(f"{table.name}: is our instant behind the clock?", table.instant() < now, table.is_early)
    rows = table.read({"datasource.query.type": "incremental", "datasource.read.begin.instanttime": checkpoint})
    check(f"{table.name}: Spark reads our commit incrementally",
          (21, table.expected[21]) in map(tuple, rows.select("id", "n").collect()))


def replace_and_plan(table, service):
    """Spark overwrites a partition, and schedules a service that includes row 20's group."""
    sql, values = table.statement(30)
    session = Paused(sql)
    table.upsert([31], {f"{service}.schedule.inline": "true", "compact.inline.max.delta.commits": "1",
                        "clustering.inline.max.commits": "1", "clustering.plan.strategy.partition.selected": "p2"},
                 "insert_overwrite")
    del table.expected[30]
    table.expect("Spark replaces our group", session.resume().result(), values, CHANGED)
    table.change(f"a plan to {service} has our group", [20], f"40001 .*pending {service}")
    table.change("the plan lacks our groups", [31, 22])


def we_wait_for_lock(table):
    jvm = table.spark._jvm
    properties = jvm.java.util.Properties()
    properties.put("hoodie.base.path", table.path)
    properties.put("hoodie.write.lock.filesystem.expire", "0")
    provider = jvm.org.apache.hudi.client.transaction.lock.FileSystemBasedLockProvider(
        jvm.org.apache.hudi.common.config.LockConfiguration(properties),
        jvm.org.apache.hudi.hadoop.fs.HadoopFSUtils.getStorageConf(table.spark._jsc.hadoopConfiguration()))
    sql, values = table.statement(70)
    session = Paused(sql)
    assert provider.tryLock(0, jvm.java.util.concurrent.TimeUnit.SECONDS)
    table.expect("Spark has the lock", Session().outcome("SET lock_timeout = 100; " + table.statement(71)[0]), {}, "55P03")
    result = session.resume()
    wait_for(lambda: result.done() or
             Session().run(f"SELECT FROM pg_stat_activity WHERE pid = {session.pid} AND wait_event = 'Extension'"))
    table.check_our_rows("while we wait for the lock")
    provider.unlock()
    table.expect("Spark releases the lock", result.result(), values)


def is_waiting_for_lock(jvm):
    stacks = (thread.stackTrace().toString() for thread in jvm.org.apache.spark.util.Utils.getThreadDump())
    return any("Thread.sleep" in stack and ("LockManager.lock" in stack or "TimeGeneratorBase.lock" in stack)
               for stack in stacks)


def spark_waits_and_maintains(table, service):
    """Once it has the lock, Spark also executes its plan."""
    sql, values = table.statement(72)
    session = Paused(sql, "2 lock")
    table.expire_heartbeats()
    theirs = in_background(table.upsert, [80], {
        **MAINTAIN, f"{service}.inline": "true", "compact.inline.max.delta.commits": "100",
        "clustering.inline.max.commits": "100"})
    wait_for(lambda: theirs.done() or is_waiting_for_lock(table.spark._jvm))
    check(f"{table.name}: Spark waits for our lock", not theirs.done())
    table.expect("we commit while Spark waits", session.resume().result(), values)
    theirs.result()
    table.change("the plan has been executed", [20])
    table.upsert([12, 21, 50], MAINTAIN)
    check_equal(f"{table.name}: pending instants", table.pending(), set())
    check(f"{table.name}: Spark cleaned", glob.glob(table.timeline + "/*.clean"))
    check(f"{table.name}: Spark archived",
          glob.glob(table.timeline + "/history/*.parquet") + glob.glob(table.timeline + "/archived/.commits*"))
    table.change("we commit after the maintenance", [11, 90])
    table.check_rows("after the maintenance", skip_to=72)
    table.check_python_rows()


def spark_compacts(table):
    table.change("we add a log", [20])
    sql, values = table.statement(21)
    session = Paused(sql)
    table.upsert([40], {"compact.inline": "true", "compact.inline.max.delta.commits": "1"})
    table.expect("Spark compacts our group", session.resume().result(), values, CHANGED)
    table.check_rows("after a concurrent compaction")


def we_truncate(table):
    with table.paused_upsert([10]) as theirs:
        Session().run(f"TRUNCATE {table.name}")
        table.expected.clear()
    check(f"{table.name}: Spark loses to TRUNCATE", "Cannot resolve conflicts" in str(theirs.exception()), theirs.exception())
    table.upsert([10])
    table.check_rows("after TRUNCATE")


def check_table(spark, directory, kind, is_early):
    table = SharedTable(spark, directory, kind, is_early)
    service = "compact" if kind == "MERGE_ON_READ" else "clustering"
    we_finish_first(table)
    spark_finishes_first(table)
    replace_and_plan(table, service)
    we_wait_for_lock(table)
    spark_waits_and_maintains(table, service)
    check_incremental_read(table)
    if THOROUGH and service == "compact":
        spark_compacts(table)
    if THOROUGH:
        we_truncate(table)


def run(spark, directory):
    for is_reversed in [False, True] if THOROUGH else [False]:
        check_table(spark, directory, "COPY_ON_WRITE", is_early=is_reversed)
        check_table(spark, directory, "MERGE_ON_READ", is_early=not is_reversed)
