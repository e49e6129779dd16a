"""Compares lakefdw's snapshot management functions with Spark's procedures.

A random script runs on two tables, one managed by each engine.  Each step must
return the same result or fail on both, and leave equivalent snapshots, refs
and history.  Either engine may write rows to either table, so each must handle
the other's metadata.
"""

import random

import engines
from checks import check
from rows import our_rows, same, spark_rows

STEPS = 60
# Snapshot summary fields that do not depend on the engine.
SUMMARY = ("added-records", "deleted-records", "total-records", "wap.id",
           "published-wap-id")


class Twin:
    """One of the two tables.  Snapshots are compared by index, as IDs differ.
    """

    def __init__(self, lake, name):
        self.lake, self.name = lake, "twins." + name
        lake.spark.run("""
            CREATE TABLE lake.%s (id bigint, v string) USING iceberg
            TBLPROPERTIES ('write.wap.enabled'='true',
                           'write.delete.mode'='copy-on-write')""" % self.name)
        engines.run("IMPORT FOREIGN SCHEMA twins LIMIT TO (%s) FROM SERVER lake"
                    " INTO twins;" % name)
        self.connection = engines.connect()
        self.connection.autocommit = True

    def query(self, sql):
        cursor = self.connection.cursor()
        cursor.execute(sql)
        return cursor.fetchall() if cursor.description else []

    def ids(self):
        return [row[0] for row in self.query(
            "SELECT snapshot_id FROM lake.snapshots('%s')" % self.name)]

    def index(self, snapshot_id):
        return None if snapshot_id is None else self.ids().index(snapshot_id)

    def state(self):
        ids = self.ids()
        snapshots = [
            (ids.index(parent) if parent in ids else None, operation,
             {key: summary.get(key) for key in SUMMARY},
             ids.index(int(summary["source-snapshot-id"]))
             if "source-snapshot-id" in summary else None)
            for parent, operation, summary in self.query(
                "SELECT parent_id, operation, summary FROM lake.snapshots('%s')"
                % self.name)]
        refs = sorted((name, kind, ids.index(snapshot)) for name, kind, snapshot
                      in self.query("SELECT name, type, snapshot_id FROM"
                                    " lake.refs('%s')" % self.name))
        log = [(ids.index(snapshot), current) for snapshot, current in
               self.query("SELECT snapshot_id, is_current_ancestor FROM"
                          " lake.history('%s') WHERE snapshot_id IS NOT NULL" % self.name)]
        return {"snapshots": snapshots, "refs": refs, "log": log}

    # ---- writing rows with either engine ----

    def write(self, by_spark, statement, wap_id=None):
        if by_spark:
            self.lake.spark.session.conf.set("spark.wap.id", wap_id or "")
            if not wap_id:
                self.lake.spark.session.conf.unset("spark.wap.id")
            self.lake.spark.run(statement % ("lake." + self.name))
            self.lake.spark.session.conf.unset("spark.wap.id")
        else:
            self.query("SET lakefdw.wap_id = '%s'" % (wap_id or ""))
            self.query(statement % self.name)
            self.query("RESET lakefdw.wap_id")

    # These methods return (result, error message).  In the result, snapshot
    # IDs are replaced with indexes.  It is None if the call failed.

    def by_spark(self, procedure, *arguments):
        statement = "CALL lake.system.%s(%s)" % (procedure, ", ".join(
            ["'%s'" % self.name] + [repr(a) for a in arguments]))
        try:
            result = self.lake.spark.session.sql(statement).collect()[0]
        except Exception as error:
            return None, str(error).split("\n")[0]
        return [value if isinstance(value, str) else self.index(value)
                for value in result], ""

    def by_us(self, function, *arguments):
        try:
            result = self.query("SELECT * FROM lake.%s(%s)" % (
                function, ", ".join(["'%s'" % self.name] +
                                    [repr(a) for a in arguments])))[0]
        except Exception as error:
            return None, str(error).split("\n")[0]
        if function in ("cherrypick_snapshot", "publish_changes"):
            # Spark has only these columns.
            result = result[:2]
        return [value if isinstance(value, str) else self.index(value)
                for value in result], ""

    def alter(self, ddl):
        try:
            self.lake.spark.run("ALTER TABLE lake.%s %s" % (self.name, ddl))
            return [], ""
        except Exception as error:
            return None, str(error).split("\n")[0]


class Script:
    def __init__(self, lake, seed):
        self.random = random.Random(seed)
        self.spark = Twin(lake, "spark")
        self.ours = Twin(lake, "ours")
        self.next_id = 0
        self.wap_ids = []

    def both_write(self, statement, wap_id=None):
        swap = self.random.random() < 0.5
        self.spark.write(not swap, statement, wap_id)
        self.ours.write(swap, statement, wap_id)

    def both_call(self, name, *arguments):
        """Calls a procedure on both tables.  Pass a snapshot as (index,)."""
        results = []
        for twin, call in ((self.spark, self.spark.by_spark),
                           (self.ours, self.ours.by_us)):
            ids = twin.ids()
            results.append(call(name, *[ids[a[0]] if isinstance(a, tuple) else a
                                        for a in arguments]))
        return results

    def any_snapshot(self):
        return (self.random.randrange(len(self.spark.ids())),)

    def any_ref(self):
        return self.random.choice(["main", "a", "b", "c"])

    def insert(self):
        self.next_id += 1
        self.both_write("INSERT INTO %%s VALUES (%d, 'x')" % self.next_id)

    def delete(self):
        """Deletes an existing row.  With no match, Spark would still add a
        snapshot.
        """
        ids = self.ours.query("SELECT id FROM %s ORDER BY id" % self.ours.name)
        if ids:
            self.both_write("DELETE FROM %%s WHERE id = %d"
                            % self.random.choice(ids)[0])

    def stage(self):
        self.next_id += 1
        self.wap_ids.append("w%d" % self.next_id)
        self.both_write("INSERT INTO %%s VALUES (%d, 'staged')" % self.next_id,
                        self.wap_ids[-1])

    def publish(self):
        return self.both_call("publish_changes",
                              self.random.choice(self.wap_ids or ["w0"]))

    def rollback(self):
        return self.both_call("rollback_to_snapshot", self.any_snapshot())

    def set_current(self):
        return self.both_call("set_current_snapshot", self.any_snapshot())

    def cherrypick(self):
        """Spark can pick only appends.  written_picks.py tests the others."""
        (index,) = self.any_snapshot()
        if self.spark.state()["snapshots"][index][1] != "append":
            return None
        return self.both_call("cherrypick_snapshot", (index,))

    def fast_forward(self):
        """Unlike Spark, we refuse to bring back commits that main has rolled back."""
        branch, to, name = self.any_ref(), self.any_ref(), self.ours.name
        if branch == "main" and self.ours.query(f"""
                SELECT a.snapshot_id FROM lake.refs('{name}') r, lake.ancestors_of('{name}', r.snapshot_id) a
                WHERE r.name = '{to}'
                INTERSECT SELECT a.snapshot_id FROM lake.history('{name}') h JOIN lake.snapshots('{name}') s
                    USING (snapshot_id), lake.ancestors_of('{name}', s.snapshot_id) a
                EXCEPT SELECT snapshot_id FROM lake.ancestors_of('{name}')"""):
            return None
        return self.both_call("fast_forward", branch, to)

    def make_ref(self):
        kind = self.random.choice(["branch", "tag"])
        verb = self.random.choice(["create", "create", "replace"])
        name, (index,) = self.any_ref(), self.any_snapshot()
        if name == "main":
            name = "a"
        theirs = self.spark.alter("%s %s %s AS OF VERSION %d" % (
            verb, kind, name, self.spark.ids()[index]))
        result, error = self.ours.by_us("%s_%s" % (verb, kind), name,
                                        self.ours.ids()[index])
        return [theirs, (result and [], error)]

    def drop_ref(self):
        kind, name = self.random.choice(["branch", "tag"]), self.any_ref()
        theirs = self.spark.alter("DROP %s %s" % (kind, name))
        try:
            self.ours.query("SELECT lake.drop_%s('%s', '%s')"
                            % (kind, self.ours.name, name))
            return [theirs, ([], "")]
        except Exception as error:
            return [theirs, (None, str(error).split("\n")[0])]

    def step(self, number):
        choice = self.random.choice(
            [self.insert] * 4 + [self.delete, self.stage, self.stage,
                                 self.publish, self.publish, self.rollback,
                                 self.set_current, self.cherrypick,
                                 self.cherrypick, self.fast_forward,
                                 self.make_ref, self.make_ref, self.drop_ref])
        name = "history step %d (%s)" % (number, choice.__name__)
        results = choice()
        if results is not None:
            (theirs, their_error), (ours, our_error) = results
            check(name + ": the same result", ours == theirs,
                  "ours %s %s, Spark's %s %s"
                  % (ours, our_error, theirs, their_error))
        theirs, ours = self.spark.state(), self.ours.state()
        for part in theirs:
            check("%s: the same %s" % (name, part), ours[part] == theirs[part],
                  "ours %s\nSpark's %s" % (ours[part], theirs[part]))
        return ours == theirs


def compare_history(lake, seed):
    lake.namespace("twins")
    for number in range(3):
        script = Script(lake, seed + number)
        script.insert()
        for step in range(STEPS // 3):
            if not script.step(step):
                break
        for twin in (script.spark, script.ours):
            rows, err = our_rows(twin.name)
            same(twin.name + " read by both", rows,
                 spark_rows(lake.spark, "SELECT * FROM lake." + twin.name), err)
            twin.connection.close()
            engines.run("DROP FOREIGN TABLE %s;" % twin.name)
            lake.spark.run("DROP TABLE lake.%s" % twin.name)
