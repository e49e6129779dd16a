"""Generates random table histories with Spark and Iceberg's Java API,
including compactions and other rewrites that change no rows.

A script that imports this module must take WAREHOUSE and SPARK_JAR as its
first arguments, because write_lake.py reads them.
"""

import random

from write_races import write_row_delta

GROUPS = "abc"


class History:
    """A small table that receives random commits.

    If deletes is true, commits may write position deletes, deletion vectors
    and equality deletes, and ids may repeat.  Otherwise all changes are
    copy-on-write, and ids are unique.
    """

    def __init__(self, spark, name, version, spec, deletes, seed):
        self.spark, self.name, self.deletes = spark, name, deletes
        self.random = random.Random("%d %s" % (seed, name))
        self.next_id = 0
        spark.run("""
            CREATE TABLE %s (id bigint, grp string, val bigint)
            USING iceberg %s TBLPROPERTIES ('format-version'='%d')"""
                  % (name, spec, version))
        self.steps = [self.insert] * 4 + [self.delete, self.update, self.move,
                                          self.overwrite, self.compact,
                                          self.rewrite_manifests]
        if deletes:
            self.steps += [self.delete, self.update, self.equality_delete, self.equality_delete,
                           self.upsert, self.rewrite_deletes]
        self.insert()

    def sql(self, statement):
        # Spark's cache does not see commits made through the Java API.
        self.spark.run("REFRESH TABLE " + self.name,
                       statement.replace("@", self.name))

    def some(self):
        divisor = self.random.randrange(2, 7)
        return "id %% %d = %d" % (divisor, self.random.randrange(divisor))

    def new_id(self):
        self.next_id += 1
        return self.random.randrange(25) if self.deletes else self.next_id

    def choose_mode(self):
        mode = self.random.choice(["copy-on-write", "merge-on-read"]
                                  if self.deletes else ["copy-on-write"])
        self.sql("ALTER TABLE @ SET TBLPROPERTIES ('write.delete.mode'='%s',"
                 " 'write.update.mode'='%s')" % (mode, mode))

    # ---- commits ----

    def insert(self):
        self.sql("INSERT INTO @ VALUES " + ", ".join(
            "(%d, '%s', %s)" % (self.new_id(), self.random.choice(GROUPS),
                                self.random.choice(["NULL", "1", "2"]))
            for _ in range(self.random.randrange(3, 12))))

    def delete(self):
        self.choose_mode()
        self.sql("DELETE FROM @ WHERE " + self.some())

    def update(self):
        self.choose_mode()
        self.sql("UPDATE @ SET val = coalesce(val, 0) + 1 WHERE " + self.some())

    def move(self):
        self.choose_mode()
        self.sql("UPDATE @ SET grp = 'a' WHERE " + self.some())

    def overwrite(self):
        self.sql("INSERT OVERWRITE @ SELECT * FROM @ WHERE NOT " + self.some())

    def equality_delete(self):
        write_row_delta(self.spark, self.name,
                        self.random.sample(range(25), 4), [],
                        self.random.choice(GROUPS))

    def upsert(self):
        keys = self.random.sample(range(25), 3)
        write_row_delta(self.spark, self.name, keys,
                        [(key, self.random.randrange(3)) for key in keys],
                        self.random.choice(GROUPS))

    def compact(self):
        self.sql("CALL lake.system.rewrite_data_files(table => '@',"
                 " options => map('rewrite-all', 'true'))")

    def rewrite_deletes(self):
        self.sql("CALL lake.system.rewrite_position_delete_files(table => '@',"
                 " options => map('rewrite-all', 'true'))")

    def rewrite_manifests(self):
        self.sql("CALL lake.system.rewrite_manifests('@')")

    def commit(self):
        step = self.random.choice(self.steps)
        step()
        return step.__name__
