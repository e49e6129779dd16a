"""Runs regression tests on S3, and requires their usual output.

An event trigger moves each foreign server that a test creates to S3.
"""

import difflib
import os
import pathlib
import re
import subprocess
import unittest

import harness
import s3_client

# The settings of pg_regress
ENVIRONMENT = {"PGTZ": "PST8PDT", "PGDATESTYLE": "Postgres, MDY",
               "PGOPTIONS": "-c intervalstyle=postgres_verbose", "PG_ABS_SRCDIR": os.getcwd()}

MOVE_SERVERS = """
    CREATE FUNCTION move_server() RETURNS event_trigger LANGUAGE plpgsql AS $body$
    DECLARE
        s pg_foreign_server;
    BEGIN
        SELECT f.* INTO s FROM pg_foreign_server f JOIN pg_event_trigger_ddl_commands() ON objid = oid;
        EXECUTE format('ALTER SERVER %I OPTIONS (%s, %s)', s.srvname,
                       string_agg('DROP ' || option_name, ', '), $q${options}$q$)
            FROM pg_options_to_table(s.srvoptions) WHERE option_name <> '{keep}';
        EXECUTE format('CREATE USER MAPPING FOR PUBLIC SERVER %I OPTIONS (%s)',
                       s.srvname, $q${credentials}$q$);
        -- The tests do not expect DROP SERVER to mention a user mapping.
        UPDATE pg_depend SET deptype = 'a'
            WHERE classid = 'pg_user_mapping'::regclass AND refobjid = s.oid;
    END $body$;
    CREATE EVENT TRIGGER move_server ON ddl_command_end WHEN TAG IN ('CREATE SERVER')
        EXECUTE FUNCTION move_server()"""

# A statement that reads a lake file from disk, and its result in an expected file
READS_LOCAL_FILE = re.compile(
    r"^SELECT [^;\\]*pg_read_binary_file[^;\\]*(\\gset|;)\n( .*\n-.*\n.*\n\(1 row\)\n\n)?", re.MULTILINE)


def read_portable(pattern):
    (path,) = pathlib.Path().glob(pattern)
    return READS_LOCAL_FILE.sub("", path.read_bytes().decode())


class RegressionTest(unittest.TestCase):
    """Needs a private cluster, because each test empties LAKE_WORK."""

    def setUp(self):
        self.name = harness.unique_name()
        subprocess.run(["createdb", self.name], check=True)
        subprocess.run(["find", os.environ["LAKE_WORK"], "-mindepth", "1", "-delete"], check=True)
        self.check("init")

    def check(self, test):
        output = subprocess.run(
            ["psql", "-Xaq", self.name], input=read_portable(f"sql/*/{test}.sql").encode(),
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False,
            env=os.environ | ENVIRONMENT | {"PGAPPNAME": f"pg_regress/{test}"})
        expected = read_portable(f"expected/*/{test}.out")
        if diff := list(difflib.unified_diff(expected.splitlines(True),
                                             output.stdout.decode().splitlines(True), n=2)):
            self.fail("".join(diff[:100]))

    def check_on_s3(self, catalog, *tests, sample_lake=False):
        options = harness.server_options(catalog, self.name)
        if sample_lake:
            s3_client.upload("test/data/lake", self.name)
            options["path_map"] = "file:///srv/lake=" + options["warehouse"]
        session = harness.Session(dbname=self.name)
        self.addCleanup(session.close)
        session.run(MOVE_SERVERS.format(options=harness.option_list(options),
                                        credentials=harness.option_list(harness.s3_credentials()),
                                        keep="catalog_name" if catalog == "hosted" else ""))
        for test in tests:
            with self.subTest(test):
                self.check(test)
