"""PyIceberg and lakefdw share Glue and DynamoDB catalogs.

Servers: minio moto engines
"""

import os

import pyarrow
from pyiceberg.catalog import load_catalog

import harness
from aws_harness import AwsTest

SCHEMA = pyarrow.schema([("id", pyarrow.int32())])


def ids_of(table):
    return sorted(table.refresh().scan().to_arrow()["id"].to_pylist())


class SharedTests:
    def setUp(self):
        super().setUp()
        os.environ.update(AWS_ENDPOINT_URL=self.aws.url, AWS_EC2_METADATA_DISABLED="true",
                          no_proxy="*")
        self.other = load_catalog("test", type=self.catalog, warehouse=self.options["warehouse"], **{
            "s3.endpoint": os.environ["S3_ENDPOINT"], "client.region": os.environ["S3_REGION"],
            "client.access-key-id": os.environ["S3_ACCESS_KEY_ID"],
            "client.secret-access-key": os.environ["S3_SECRET_ACCESS_KEY"]})

    def test_both_directions(self):
        name = self.name
        self.other.create_namespace(name)
        self.other.create_table((name, "theirs"), SCHEMA)
        self.db.run(f"IMPORT FOREIGN SCHEMA {name} FROM SERVER {name} INTO {name}")
        self.create_table("ours")
        self.assertEqual(sorted(self.other.list_tables(name)), [(name, "ours"), (name, "theirs")])
        for table in "ours", "theirs":
            self.db.run(f"INSERT INTO {table} VALUES (1)")
            self.assertEqual(ids_of(self.other.load_table((name, table))), [1])


class DynamoDb(SharedTests, AwsTest):
    """PyIceberg can create and read tables in this catalog, but cannot commit."""

    catalog = "dynamodb"


class Glue(SharedTests, AwsTest):
    catalog = "glue"

    def test_concurrent_commit(self):
        self.create_table(columns="id int")
        table = self.other.load_table((self.name, "t"))
        self.before("UpdateTable", lambda: table.append(pyarrow.table([[1]], schema=SCHEMA)))
        self.db.run("INSERT INTO t VALUES (2)")
        self.assertEqual((self.ids(), ids_of(table)), ([1, 2], [1, 2]))

    def test_columns_match(self):
        self.db.run("CREATE TYPE pair AS (x float8, y text[])")
        self.create_table(columns="""a bigint NOT NULL, b numeric(9, 2), c timestamptz, d uuid,
                                     e bytea, f pair, g time, h date, i bool, j real""")
        self.other.create_table((self.name, "u"), self.other.load_table((self.name, "t")).schema())
        self.assertEqual(*(body["TableInput"]["StorageDescriptor"]["Columns"]
                           for body in self.sent("CreateTable")))


if __name__ == "__main__":
    harness.main()
