"""Support for Python tests that reach S3 and a catalog through the fault proxy."""

import concurrent.futures
import contextlib
import functools
import os
import re
import socket
import struct
import subprocess
import sys
import time
import unittest
import uuid

import psycopg2

import s3_client
from proxy import Proxy

# Seconds after which a wait fails.  No passing test waits this long.
TIMEOUT = 120

CACHE_FILE = "pgsql_tmp_lakefdw/pgsql_tmp.cache"


def file_extents(path):
    """Yield the offset and contents of each part of a sparse file."""
    with open(path, "rb") as file, contextlib.suppress(OSError):
        end = 0
        while True:
            start = os.lseek(file.fileno(), end, os.SEEK_DATA)
            end = os.lseek(file.fileno(), start, os.SEEK_HOLE)
            yield start, os.pread(file.fileno(), end - start, start)


def unique_name():
    return "t" + uuid.uuid4().hex[:12]


def wait_for(condition):
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError
        time.sleep(0.01)


def option_list(options):
    """Format a dict for an OPTIONS clause, omitting values that are None."""
    return ", ".join(f'"{k}" $o${v}$o$' for k, v in options.items() if v is not None)


def server_options(catalog, prefix):
    """Return the options of a server whose catalog is "hosted", "file" or "rest"."""
    options = {"endpoint": os.environ["S3_ENDPOINT"], "region": os.environ["S3_REGION"],
               "path_style": "true", "catalog": None if catalog == "hosted" else catalog}
    if catalog == "rest":
        return options | {"uri": os.environ["REST_URI"],
                          "allowed_locations": os.environ["REST_LOCATION"]}
    return options | {"warehouse": f"s3://{os.environ['S3_BUCKET']}/{prefix}"}


def s3_credentials():
    return {"access_key_id": os.environ["S3_ACCESS_KEY_ID"],
            "secret_access_key": os.environ["S3_SECRET_ACCESS_KEY"]}


def server_sql(name, options):
    return f"""CREATE EXTENSION IF NOT EXISTS lakefdw;
        CREATE SERVER {name} FOREIGN DATA WRAPPER lakefdw OPTIONS ({option_list(options)});
        CREATE USER MAPPING FOR PUBLIC SERVER {name} OPTIONS ({option_list(s3_credentials())})"""


@functools.cache
def vending_store():
    """Return a Proxy for Ceph that keeps sessions from assuming their role again."""
    return Proxy(os.environ["RADOSGW_ENDPOINT"], guards_sts=True)


def vending_server_sql(name, options):
    """The endpoint is vending_store(), and only the owner has a user mapping."""
    options = options | {"endpoint": vending_store().url, "vend_role_arn": os.environ["S3_ROLE_ARN"]}
    return server_sql(name, options).replace("FOR PUBLIC", "FOR CURRENT_USER")


class Session:
    """An autocommit connection."""

    def __init__(self, **parameters):
        self.connection = psycopg2.connect(**parameters)
        self.connection.autocommit = True
        self.pid = self.connection.get_backend_pid()
        self.close = self.connection.close

    def run(self, sql):
        """Return the rows of the last statement."""
        with self.connection.cursor() as cursor:
            cursor.execute(sql)
            return cursor.fetchall() if cursor.description else None

    def value(self, sql):
        return self.run(sql)[0][0]

    def error(self, sql):
        """Return the psycopg2.Error that sql raises, or None."""
        try:
            self.run(sql)
        except psycopg2.Error as error:
            return error
        return None

    def start(self, sql):
        """Run error() in the background, and return a Future."""
        return concurrent.futures.ThreadPoolExecutor(1).submit(self.error, sql)


class LakeTest(unittest.TestCase):
    """Gives each test a foreign server, a schema and a namespace, all called "name".

    db        a Session
    s3        the Proxy in front of S3
    rest      the Proxy in front of the catalog, if "catalog" is "rest"
    """

    catalog = "hosted"
    maxDiff = None

    def setUp(self):
        self.name = unique_name()
        self.db = self.connect()
        self.s3 = self.proxy(os.environ["S3_ENDPOINT"])
        # Cleanup reads all tables of a file catalog, so tests must not share one.
        self.prefix = f"tests/{self.name}" if self.catalog == "file" else "tests"
        options = server_options(self.catalog, self.prefix) | {"endpoint": self.s3.url}
        if self.catalog == "hosted":
            options["catalog_name"] = self.name
        elif self.catalog == "rest":
            self.rest = self.proxy(options["uri"])
            options["uri"] = self.rest.url
        self.db.run(f"CREATE SCHEMA {self.name}; " + server_sql(self.name, options))

    def proxy(self, upstream):
        proxy = Proxy(upstream)
        self.addCleanup(proxy.clear)
        return proxy

    def connect(self):
        """Open another Session, which shares only the disk cache."""
        session = Session(options=f"-c search_path={self.name},public -c statement_timeout={TIMEOUT}s")
        self.addCleanup(session.close)
        return session

    def expire_proofs(self):
        """Remove the disk cache's proofs of access, which are its only blocks of 8 bytes."""
        entry, slots = struct.Struct("40x I 4x"), 32  # as in block_cache.c
        with contextlib.closing(Session()) as session:
            path = os.path.join(session.value("SHOW data_directory"), CACHE_FILE)
        with open(path, "r+b") as file:
            for offset in range(0, os.path.getsize(path), 4096 + (slots << 16)):
                directory = os.pread(file.fileno(), entry.size * slots, offset)
                for slot, (length,) in enumerate(entry.iter_unpack(directory)):
                    if length == 8:
                        os.pwrite(file.fileno(), bytes(entry.size), offset + slot * entry.size)

    def create_table(self, table="t", columns="id int, v int", **options):
        options |= {"namespace": self.name, "table": table, "create_if_missing": "true"}
        self.db.run(f"CREATE FOREIGN TABLE {table} ({columns}) SERVER {self.name} "
                    f"OPTIONS ({option_list(options)})")

    @staticmethod
    def age_listing(handler):
        status, headers, body = handler.forward()
        handler.respond(status, headers, re.sub(rb"(?<=<LastModified>)\d+", b"2001", body))

    def age_listings(self):
        """Make every object look old enough to be an orphan."""
        self.s3.inject("GET .*list-type=2", self.age_listing, times=None)

    def objects(self):
        """Return the keys of all objects of this test's tables."""
        return s3_client.list_keys(f"{'rest' if self.catalog == 'rest' else 'tests'}/{self.name}/")

    def pick_and_merge(self):
        """Pick an UPDATE and merge a diverged branch.  Table t must be empty at first."""
        head = "SELECT snapshot_id FROM lake.refs('t') WHERE name = 'main'"
        self.db.run("INSERT INTO t VALUES (1, 0), (2, 0), (3, 0)")
        base = self.db.value(head)
        self.db.run("UPDATE t SET id = 10 WHERE id = 1")
        update = self.db.value(head)
        for sql in (f"SELECT lake.rollback_to_snapshot('t', {base})",
                    "SELECT lake.create_branch('t', 'b')",
                    "SET LOCAL lakefdw.branch = b; UPDATE t SET id = 20 WHERE id = 2",
                    "UPDATE t SET id = 4 WHERE id = 3",
                    f"SELECT lake.cherrypick_snapshot('t', {update})",
                    "SELECT lake.merge_branch('t', 'b')"):
            self.db.run(sql)
        for source in "t", "lake.at(NULL::t, ref => 'b')":
            self.assertCountEqual(self.db.run(f"SELECT id FROM {source}"), [(4,), (10,), (20,)])

    def assertFails(self, sql, sqlstate, pattern=".", session=None):
        """Check an error against two regexes, and that it discloses no secret."""
        error = (session or self.db).error(sql)
        self.assertIsNotNone(error, f"no error from {sql}")
        self.assertRegex(f"{error.pgcode} {error}", f"(?s)^(?:{sqlstate}) .*(?:{pattern})")
        self.assertNotRegex(str(error), "test-secret|Signature=")


def use_private_cluster(*settings, tcp=False):
    """Point PGHOST at a new cluster until the end of the module's tests."""
    if tcp:
        with socket.create_server(("127.0.0.1", 0)) as probe:
            os.environ["PGPORT"] = str(probe.getsockname()[1])
        settings += ("listen_addresses = '127.0.0.1'", f"port = {os.environ['PGPORT']}")
    script = """TOP=$PWD; . test/support/cluster.sh; trap cluster_destroy EXIT
                cluster_create "$@" >&2 && echo "$PGHOST" && read"""
    keeper = subprocess.Popen(["bash", "-c", script, "-", *settings], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    unittest.addModuleCleanup(keeper.communicate)
    directory = keeper.stdout.readline().strip()
    if not directory:
        raise RuntimeError("could not create a cluster")
    os.environ.update(PGHOST=directory, PGDATABASE="postgres",
                      LAKE_DIR=f"{directory}/lake", LAKE_WORK=f"{directory}/work")


def main():
    """Run the calling module's tests, and print the totals."""
    result = unittest.main(exit=False, warnings="ignore").result
    failed = len(result.failures + result.errors)
    print(f"{max(result.testsRun - failed, 0)} passed, {failed} failed")
    sys.exit(failed > 0)
