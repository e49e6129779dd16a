"""Flink streams upserts into tables that we read, change, compact and roll back.

    flink.py WAREHOUSE

Flink follows a directory of Debezium change events, and commits at every checkpoint.  The
model of a table is a dict from (region, id) to a value.  A checkpoint can fall anywhere in a
file, so a query may see the model after any prefix of the events, but nothing else.
"""

import itertools
import json
import os
import random
import sys
import time

import psycopg2
from py4j.java_gateway import GatewayParameters, JavaGateway, launch_gateway
from py4j.protocol import Py4JJavaError

import engines
from checks import check, check_equal, finish

WAREHOUSE = sys.argv[1] + "/lake"
WORK = sys.argv[1] + "/flink"
KEYS = [(region, number) for region in ("east", "west") for number in range(1, 31)]
# The last event of each file sets this key, which shows when all of them are committed.
MARKER = ("east", 0)
COMPACT = """SELECT rewritten_data_files_count
             FROM lake.rewrite_data_files('{t}', options => '{{"rewrite-all": true}}')"""
# Seconds after which a wait fails.  No passing test waits this long.
TIMEOUT = 300


class Flink:
    """A JVM with one table environment for streaming jobs and one for queries."""

    def __init__(self):
        # The server runs as another user and writes to Flink's directories.
        with open(f"{WORK}/core-site.xml", "w") as file:
            file.write("""<configuration><property><name>fs.permissions.umask-mode</name>
                          <value>000</value></property></configuration>""")
        flags = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-Djava.io.tmpdir={WORK}"]
        flags += [f"--add-opens=java.base/java.{name}=ALL-UNNAMED" for name in ("util", "lang", "nio")]
        port = launch_gateway(
            classpath=f"{WORK}:{os.environ['FLINK_CLASSPATH']}", javaopts=flags, die_on_exit=True,
            java_path=os.environ["JAVA_HOME"] + "/bin/java",
            redirect_stdout=sys.stderr, redirect_stderr=sys.stderr)
        self.jvm = JavaGateway(gateway_parameters=GatewayParameters(port=port)).jvm
        self.api = self.jvm.org.apache.flink.table.api
        self.batch = self.environment(self.api.EnvironmentSettings.inBatchMode(), {})
        self.streaming = self.environment(self.api.EnvironmentSettings.inStreamingMode(), {
            "execution.checkpointing.interval": "300 ms",
            "restart-strategy.type": "none",
            # This operator would drop events, based on its own copy of the table.
            "table.exec.sink.upsert-materialize": "NONE"})

    def environment(self, mode, settings):
        environment = self.api.TableEnvironment.create(mode)
        settings |= {"parallelism.default": "1", "rest.bind-address": "127.0.0.1",
                     "jobmanager.bind-host": "127.0.0.1", "taskmanager.bind-host": "127.0.0.1",
                     "table.exec.iceberg.infer-source-parallelism": "false"}
        for key, value in settings.items():
            environment.getConfig().set(key, value)
        environment.executeSql(f"""CREATE CATALOG lake WITH (
            'type' = 'iceberg', 'catalog-impl' = 'org.apache.iceberg.jdbc.JdbcCatalog',
            'uri' = 'jdbc:postgresql://127.0.0.1:{engines.PORT}/{engines.DATABASE}?currentSchema=lake',
            'jdbc.user' = 'engine', 'jdbc.password' = 'secret', 'jdbc.schema-version' = 'V1',
            'warehouse' = 'file://{WAREHOUSE}', 'cache-enabled' = 'false')""")
        return environment

    def rows(self, table):
        iterator = self.batch.executeSql(f"SELECT region, id, v FROM lake.cdc.{table}").collect()
        rows = []
        while iterator.hasNext():
            row = iterator.next()
            rows.append(tuple(row.getField(i) for i in range(3)))
        return sorted(rows)


def as_rows(model):
    return sorted((*key, value) for key, value in model.items())


class Stream:
    """A table, its model, and the job that writes to it."""

    def __init__(self, flink, name, version, partitioning):
        self.flink, self.name, self.model = flink, name, {}
        self.random, self.values = random.Random(version), itertools.count(1)
        self.reader, self.writer = engines.connect(), engines.connect()
        self.reader.autocommit = self.writer.autocommit = True
        os.mkdir(f"{WORK}/{name}")
        columns = "region string NOT NULL, id int NOT NULL, v bigint"
        # Commits without changes would move the head at unpredictable times.
        flink.streaming.executeSql(f"""
            CREATE TABLE lake.cdc.{name} ({columns}, PRIMARY KEY (region, id) NOT ENFORCED)
            {partitioning} WITH ('format-version' = '{version}', 'write.upsert.enabled' = 'true',
                                 'flink.max-continuous-empty-commits' = '1000000')""")
        flink.streaming.executeSql(f"""
            CREATE TEMPORARY TABLE {name}_events ({columns})
            WITH ('connector' = 'filesystem', 'path' = 'file://{WORK}/{name}',
                  'format' = 'debezium-json', 'source.monitor-interval' = '100 ms')""")
        self.job = flink.streaming.executeSql(
            f"INSERT INTO lake.cdc.{name} SELECT * FROM {name}_events").getJobClient().get()
        self.run("IMPORT FOREIGN SCHEMA cdc LIMIT TO ({t}) FROM SERVER lake INTO public")

    def run(self, sql, connection=None):
        with (connection or self.writer).cursor() as cursor:
            cursor.execute(sql.format(t=self.name))
            return cursor.fetchall() if cursor.description else None

    def value(self, sql):
        return self.run(sql)[0][0]

    def rows(self, relation="{t}"):
        return sorted(self.run(f"SELECT region, id, v FROM {relation}", self.reader))

    def version(self):
        """Returns the current snapshot and a copy of the model."""
        return self.value("SELECT snapshot_id FROM lake.refs('{t}')"), dict(self.model)

    def send(self):
        """Writes a file of events.  Returns the table's rows before and after each of them."""
        states, lines = [as_rows(self.model)], []
        for key in self.random.choices(KEYS, k=40) + [MARKER]:
            row = {"region": key[0], "id": key[1], "v": next(self.values)}
            if key != MARKER and self.random.random() < 0.25:
                lines.append(json.dumps({"op": "d", "before": row}))
                self.model.pop(key, None)
            else:
                lines.append(json.dumps({"op": "c", "after": row}))
                self.model[key] = row["v"]
            states.append(as_rows(self.model))
        with open(f"{WORK}/events", "w") as file:
            file.write("\n".join(lines))
        os.rename(file.name, f"{WORK}/{self.name}/{self.model[MARKER]}.json")
        return states

    def upsert(self, step, meanwhile=()):
        """Reads the table, and runs some statements, until Flink has committed a new file."""
        states, deadline = self.send(), time.monotonic() + TIMEOUT
        statements = iter(meanwhile)
        while (rows := self.rows()) in states[:-1]:
            if self.job.getJobExecutionResult().isDone():
                self.job.getJobExecutionResult().get()      # raises the job's error
            if time.monotonic() > deadline:
                sys.exit(f"{self.name}: Flink does not commit {step}")
            if statement := next(statements, None):
                self.run(statement)
            time.sleep(0.05)
        check_equal(f"{self.name}: upserts {step}", rows, states[-1])

    def compare(self, step):
        check_equal(f"{self.name}: our rows after {step}", self.rows(), as_rows(self.model))
        check_equal(f"{self.name}: Flink's rows after {step}", self.flink.rows(self.name),
                    as_rows(self.model))

    def equality_deletes(self):
        return self.value("SELECT count(*) FROM lake.delete_files('{t}') WHERE content = 2")


def read_history(stream):
    versions = []
    for _ in range(4):
        stream.upsert("alone")
        versions.append(stream.version())
    check("Flink writes both kinds of deletes", stream.run(
        "SELECT DISTINCT content FROM lake.delete_files('{t}') ORDER BY 1") == [(1,), (2,)])
    for snapshot, model in versions:
        check_equal("time travel", stream.rows(f"lake.at(NULL::{{t}}, {snapshot})"), as_rows(model))
    (first, old), (last, new) = versions[0], versions[-1]
    # Flink's primary key has become the identifier fields, by which updates are detected.
    expected = [("update_before" if key in new else "delete", *key, value)
                for key, value in old.items() - new.items()]
    expected += [("update_after" if key in old else "insert", *key, value)
                 for key, value in new.items() - old.items()]
    check_equal("net changes", sorted(stream.run(
        f"""SELECT _change_type, ("row").*
            FROM lake.changes(NULL::{{t}}, {first}, {last}, net => true)""")), sorted(expected))


def compact(stream):
    stream.run("BEGIN")
    check("files are compacted", stream.value(COMPACT) >= 4)
    stream.upsert("before a compaction commits")
    stream.run("COMMIT")
    stream.compare("a compaction that overlaps a checkpoint")
    # Flink gives up after four retries, so an endless series of commits would fail its job.
    for _ in range(3):
        stream.upsert("during compactions", meanwhile=[COMPACT] * 4)
    stream.compare("repeated compactions")


def roll_back(stream):
    snapshot, model = stream.version()
    stream.upsert("to be rolled back")
    stream.run(COMPACT)
    stream.upsert("to be rolled back")
    stream.run(f"SELECT lake.rollback_to_snapshot('{{t}}', {snapshot})")
    stream.model = model
    stream.compare("a rollback")
    stream.upsert("after a rollback")

    # A rollback must not discard a checkpoint that its transaction has not seen.
    stream.run(f"BEGIN; SELECT lake.rollback_to_snapshot('{{t}}', {snapshot})")
    stream.upsert("before a rollback commits")
    check_conflict(stream, "a rollback")


def revert(stream):
    snapshot, model = stream.version()
    stream.upsert("to be reverted")
    first = stream.value(f"SELECT snapshot_id FROM lake.snapshots('{{t}}') WHERE parent_id = {snapshot}")
    stream.run(f"SELECT lake.revert_snapshot('{{t}}', {first}, through => {stream.version()[0]})")
    stream.model = model
    stream.compare("a revert")
    stream.upsert("after a revert")


def change_rows(stream):
    stream.run("UPDATE {t} SET v = -v WHERE id % 3 = 1")
    stream.run("DELETE FROM {t} WHERE id % 3 = 2")
    stream.model = {key: -value if key[1] % 3 == 1 else value
                    for key, value in stream.model.items() if key[1] % 3 != 2}
    stream.compare("UPDATE and DELETE")
    stream.upsert("after UPDATE and DELETE")

    # The commit would give the key two rows.
    stream.run("BEGIN; UPDATE {t} SET v = 0 WHERE id = 0")
    stream.upsert("before an UPDATE commits")
    check_conflict(stream, "an UPDATE")


def check_conflict(stream, what):
    sqlstate = None
    try:
        stream.run("COMMIT")
    except psycopg2.Error as error:
        sqlstate = error.pgcode
    check_equal(f"{stream.name}: {what} that overlaps a checkpoint", sqlstate, "40001")
    check_equal(f"{stream.name}: rows after the conflict", stream.rows(), as_rows(stream.model))


def clean_up(stream):
    check("equality deletes before cleanup", stream.equality_deletes() > 0)
    stream.run(COMPACT)
    stream.run("SELECT lake.rewrite_position_delete_files('{t}')")
    check_equal("equality deletes after cleanup", stream.equality_deletes(), 0)
    stream.run("SELECT lake.rewrite_manifests('{t}')")
    stream.run("SELECT lake.expire_snapshots('{t}', now())")
    check("files are deleted", stream.value("SELECT deleted FROM lake.process_deletions()") > 0)
    stream.compare("expiration")


def continue_upserts(stream):
    stream.upsert("after expiration")
    stream.job.cancel().get()


def fail_after_java_expiration(stream):
    """Iceberg 1.12 checks Flink's deletion vectors against the whole history.  The job therefore
    fails after any expiration, even by that library.  doc/other-engines.md says so.
    """
    catalog = stream.flink.batch.getCatalog("lake").get().catalog()
    name = stream.flink.jvm.org.apache.iceberg.catalog.TableIdentifier.parse(f"cdc.{stream.name}")
    catalog.loadTable(name).expireSnapshots().expireSnapshotId(stream.value(
        "SELECT snapshot_id FROM lake.snapshots('{t}') WHERE parent_id IS NULL")).commit()
    failure = ""
    try:
        stream.upsert("after expiration")
    except Py4JJavaError as error:
        failure = str(error)
    check("Flink fails after expiration", "Cannot determine history" in failure, failure)
    stream.model = {row[:2]: row[2] for row in stream.flink.rows(stream.name)}


def main():
    os.umask(0)
    os.mkdir(WAREHOUSE)
    os.mkdir(WORK)
    engines.set_up(WAREHOUSE)
    flink = Flink()
    flink.streaming.executeSql("CREATE DATABASE lake.cdc")
    for version, partitioning, *last in ((2, "PARTITIONED BY (region)", clean_up, continue_upserts),
                                         (3, "", fail_after_java_expiration, clean_up)):
        stream = Stream(flink, f"v{version}", version, partitioning)
        for scenario in read_history, compact, roll_back, revert, change_rows, *last:
            scenario(stream)
    finish()


if __name__ == "__main__":
    main()
