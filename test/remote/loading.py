"""Merging, overwriting, creating and archiving on S3 with each catalog.

Servers: s3 rest
"""

import faults
import harness

MERGE = """MERGE INTO %s USING generate_series(0, 1) k ON id = k
           WHEN MATCHED THEN UPDATE SET v = v + 1 WHEN NOT MATCHED THEN INSERT VALUES (k, 0)"""


class Hosted(faults.FaultTest):
    def options(self):
        return f"""'{{"namespace": "{self.name}"}}'"""

    def test_merge(self):
        self.db.run(f"BEGIN; SELECT lake.merge('{MERGE % 't'}'); {MERGE % 'model'}")
        self.connect().run("INSERT INTO t VALUES (5, 5); INSERT INTO model VALUES (5, 5)")
        self.db.run("COMMIT")
        self.assertMatchesModel()
        self.db.run(f"BEGIN; SELECT lake.merge('{MERGE % 't'}')")
        self.connect().run("INSERT INTO t VALUES (1, 5); INSERT INTO model VALUES (1, 5)")
        self.assertFails("COMMIT", "40001")
        self.assertMatchesModel()

    def test_create_and_overwrite(self):
        self.db.run(f"""BEGIN;
            CREATE TABLE c USING iceberg WITH (server = {self.name}, namespace = {self.name},
                                               partition_by = 'bucket(1, id)') AS TABLE t;
            SELECT lake.merge('{MERGE % 'c'}');
            SELECT lake.overwrite_partitions('c', 'SELECT id, v + 10 FROM c');
            SAVEPOINT s; SELECT lake.overwrite('c', 'TABLE t', 'true'); ROLLBACK TO s;
            SELECT lake.overwrite('c', 'VALUES (2, 2)', 'id = 1');
            COMMIT""")
        self.assertEqual(self.rows("c"), [(0, 11), (2, 2)])

    def test_archive_with_store_errors(self):
        self.alter_server("max_attempts '1'")
        self.db.run("""CREATE TABLE parent (LIKE t) PARTITION BY LIST (id);
            CREATE TABLE part PARTITION OF parent FOR VALUES IN (0); INSERT INTO parent TABLE t""")
        archive = f"SELECT lake.archive_partition('part', '{self.name}', {self.options()})"
        for rule in self.each_request(self.s3, r"PUT .*\.(parquet|avro)", fault="status", status=500, times=None):
            error = self.db.start(archive).result()
            self.assertEqual(error and error.pgcode, "58030" if rule.hits else None)
            self.assertEqual(self.rows("parent"), [(0, 0)])


class File(Hosted):
    catalog = "file"


class Rest(Hosted):
    catalog = "rest"


if __name__ == "__main__":
    harness.main()
