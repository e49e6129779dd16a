"""Erases a customer whose file another engine has removed, leaving its bounds in a manifest.

Servers: rest engines
"""

import os

import pyarrow
from pyiceberg.avro.file import AvroFile
from pyiceberg.catalog import load_catalog

import harness
from erasure import EMAIL, guide


class Erasure(harness.LakeTest):
    catalog = "rest"

    def manifests_with_customer(self, io):
        found = []
        for key in self.objects():
            if key.endswith(".avro"):
                with AvroFile(io.new_input(f"s3://{os.environ['S3_BUCKET']}/{key}")) as records:
                    found += [key for record in records if EMAIL in repr(record)]
        return found

    def test_bounds_of_a_removed_file(self):
        self.create_table("customers", "id bigint, email text")
        storage = {"s3." + key.replace("_", "-"): value for key, value in harness.s3_credentials().items()}
        storage |= {"s3.endpoint": os.environ["S3_ENDPOINT"], "s3.region": os.environ["S3_REGION"]}
        table = load_catalog(self.name, uri=os.environ["REST_URI"], **storage).load_table((self.name, "customers"))
        table.append(pyarrow.table({"id": [1, 2], "email": [EMAIL, "bob@keep.me"]}))
        table.delete("id = 1")
        self.assertGreater(len(self.manifests_with_customer(table.io)), 1)

        release, replace, delete, reset = guide()
        for sql in release[2:] + replace + delete + reset:
            self.db.run(sql.replace("'lake'", f"'{self.name}'"))
        self.assertEqual(self.manifests_with_customer(table.io), [])
        self.assertEqual(self.db.run("TABLE customers"), [(2, "bob@keep.me")])


if __name__ == "__main__":
    harness.main()
