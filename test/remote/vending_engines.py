"""Engines that have only a password, and get their storage credentials from lakefdw-rest.

Servers: radosgw minio engines
"""

import re
import sys
import time
import unittest

import psycopg2

import harness
import rest_scenario
import s3_engines
import vending
from vending import STS, setUpModule


class Engines(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # The module reads the cluster's address when it is imported.
        sys.path.append("test/interop")
        import rest_clients
        cls.clients = rest_clients
        cls.uri = cls.enterClassContext(rest_scenario.serve("lake"))

    def test_minio_is_refused(self):
        options = harness.server_options("hosted", "vending") | {"vend_role_arn": "arn:aws:iam:::role/lake"}
        vending.db.run(harness.server_sql("minio", options))
        self.addCleanup(vending.db.run, "DROP SERVER minio CASCADE")
        vending.db.run("SET LOCAL lakefdw.default_server = minio; CREATE TABLE on_minio (id int) USING iceberg")
        for path in "tables/on_minio", "tables/on_minio/credentials":
            with self.assertRaisesRegex(psycopg2.NotSupportedError, "cannot vend credentials for MinIO"):
                vending.request("postgres", path)

    def test_pyiceberg(self):
        rest_scenario.play_without_keys(self.clients.PyIceberg(self.uri), "pyiceberg", self.assertCountEqual)

    def test_duckdb(self):
        duckdb = rest_scenario.SqlEngine()
        duckdb.run = self.enterContext(self.clients.attach_duckdb(self.uri))
        duckdb.run("USE shop.public")
        rest_scenario.play_without_keys(duckdb, "duckdb", self.assertCountEqual)

    def test_spark(self):
        spark = self.clients.Spark(s3_engines.start_spark(), self.uri)
        rest_scenario.play_without_keys(spark, "spark", self.assertCountEqual)

        # A DataFrame keeps the table that it has loaded, and so must renew expired credentials.
        def expire(handler):
            status, headers, body = handler.forward()
            if b"lakefdw-probe" in handler.body:
                return handler.respond(status, headers, body)
            now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()).encode()
            body = re.sub(rb"(?<=<SecretAccessKey>)[^<]{4}", b"dead", body)
            handler.respond(status, headers, re.sub(rb"(?<=<Expiration>)[^<]+", now, body))

        rest_scenario.run("CREATE TABLE spark.renewed USING iceberg AS SELECT 1 AS id", rest_scenario.ROLE)
        vending.sts.inject(STS, expire, times=None)
        frame = spark.session.table("spark.renewed")
        vending.sts.clear()
        self.assertEqual(frame.collect(), [(1,)])
        self.assertTrue(vending.sts.log)


if __name__ == "__main__":
    harness.main()
