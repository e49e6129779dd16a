"""Follows doc/scale-out.md with a standby, Spark and Trino.

Servers: radosgw engines
"""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

import harness
import s3_engines
import trino
from gateway import Gateway, require_passwords


def example(start, page="scale-out.md"):
    """Returns the block that begins with the given text, and the rows that are shown below it."""
    text = pathlib.Path("doc", page).read_text("utf-8")
    code, output = re.search(f"({re.escape(start)}[^`]*)```(?:\n```\n([^`]*))?", text).groups("")
    return code, [[value.strip() for value in line.split("|")] for line in output.splitlines()[2:]]


def as_server(commands):
    subprocess.run(["bash", "-c", '. test/support/shell.sh; as_server sh -ec "$0"', commands],
                   check=True, stdout=subprocess.DEVNULL)


class ScaleOut(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        harness.use_private_cluster("shared_preload_libraries = lakefdw", tcp=True)
        cls.db = harness.Session()
        options = harness.server_options("hosted", "scale_out") | {"endpoint": harness.vending_store().url}
        server = harness.server_sql("lake", options)
        cls.db.run(server.replace("FOR PUBLIC", "FOR CURRENT_USER"))
        cls.db.run(example("CREATE TABLE orders", "install.md")[0])

    def check(self, run, start):
        sql, rows = example(start)
        found = [["t" if value is True else str(value) for value in row] for row in run(sql.rstrip(";\n"))]
        self.assertEqual(found, rows)

    def test_standby(self):
        work = os.environ["LAKE_WORK"]
        programs = self.db.value("SELECT setting FROM pg_config WHERE name = 'BINDIR'")
        prelude = f"PATH={programs}:$PATH; cd {work}; "
        commands = example("pg_basebackup")[0].replace("primary", os.environ["PGHOST"])
        as_server(prelude + commands.replace(" start", f" -o '-k {work} -c listen_addresses=' start"))
        self.addCleanup(as_server, prelude + "pg_ctl -D standby -m immediate stop")
        self.check(harness.Session(host=work).run, "SELECT pg_is_in_recovery")

    def test_engines(self):
        self.db.run(example("CREATE ROLE")[0].replace("arn:aws:iam::123456789012:role/lake", os.environ["S3_ROLE_ARN"]))
        require_passwords("etl")
        uri = self.enterContext(Gateway("--server=lake")).uri

        def settings(start):
            text = example(start)[0].replace("http://127.0.0.1:8181", uri)
            return text.replace("https://s3.example.com", harness.vending_store().url)

        spark = s3_engines.start_spark()
        for line in settings("spark.sql.catalog").splitlines():
            spark.conf.set(*line.split())
        spark.sql(example("CREATE TABLE lake")[0])
        self.check(self.db.run, "SELECT * FROM reports")

        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (home / "etc/catalog").mkdir(parents=True)
        (home / "etc/catalog/lake.properties").write_text(settings("connector.name"))
        self.check(self.enterContext(trino.serve(home)), "SELECT o.id")


if __name__ == "__main__":
    harness.main()
