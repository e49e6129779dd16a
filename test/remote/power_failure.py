"""Checks that acknowledged commits survive power failures.

The data directory and the warehouse are on separate ext4 file systems, so that syncing one does
not flush the other.  A failure shuts both down without flushing their journals, which loses
whatever has not been synced.  POWER_FAILURES sets the number of failures.

This needs root and loop devices, and is skipped otherwise.  It runs in its own mount and PID
namespaces, so the kernel removes the server, the mounts and the loop devices however it ends.

Servers: none
"""

import contextlib
import fcntl
import itertools
import os
import pathlib
import random
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import threading
import time
import unittest

import psycopg2

import harness

FAILURES = int(os.environ.get("POWER_FAILURES", "3"))
USER = os.environ.get("CLUSTER_USER", "postgres")
UNSHARE = ["setpriv", "--pdeathsig=KILL", "unshare", "--mount", "--pid", "--kill-child", "--mount-proc"]

# From linux/ext4.h
EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH = 0x8004587D, 2

# Maintenance rewrites, expires and deletes files as early as it can.
SETTINGS = ["listen_addresses=", "fsync=on", "shared_preload_libraries=lakefdw", "lakefdw.deletion_delay=0",
            "lakefdw.maintenance_naptime=200ms", "lakefdw.mirror_interval=100ms"]
SHORT_HISTORY = '"history.expire.max-snapshot-age-ms" = 500'

# Each table, and the transaction that gives it an id.  Every writer has its own table.
TRANSACTIONS = {
    "hosted": "INSERT INTO hosted VALUES ({0}); INSERT INTO heap VALUES ({0})",
    "unhurried": "SET LOCAL synchronous_commit = off; INSERT INTO unhurried VALUES ({0})",
    "updated": "INSERT INTO updated VALUES (-{0}); UPDATE updated SET id = {0} WHERE id < 0",
    "filed": "INSERT INTO filed VALUES ({0})",
    "delta": "INSERT INTO delta VALUES ({0})",
    "mirrored_lake": "INSERT INTO mirrored VALUES ({0})",
}


def run(*command, **options):
    subprocess.run([str(word) for word in command], check=True, cwd="/", stdout=subprocess.DEVNULL, **options)


class Disk:
    """A file system in an image file.  Its loop device is released when it is unmounted."""

    def __init__(self, path):
        self.path, self.image = path, path.with_suffix(".img")
        self.path.mkdir()
        run("truncate", "--size=1G", self.image)
        run("mkfs.ext4", "-q", self.image)
        self.mount()
        shutil.chown(self.path, USER)

    def mount(self):
        run("mount", "-o", "loop", self.image, self.path)

    def cut_power(self):
        descriptor = os.open(self.path, os.O_RDONLY)
        fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH))
        os.close(descriptor)

    def restore_power(self):
        run("umount", self.path)
        self.mount()


class Server:
    def __init__(self, work, data):
        self.work, self.data = work, data
        run("initdb", "-D", data, "-U", "postgres", "-A", "trust", "-E", "UTF8", "--locale=C", user=USER)

    def start(self):
        options = [f"--{setting}" for setting in SETTINGS]
        with open(self.work / "server.log", "ab") as log:
            self.postmaster = subprocess.Popen(["postgres", "-D", self.data, "-k", self.work, *options],
                                               user=USER, cwd="/", stderr=log)
        harness.wait_for(self.is_ready)

    def is_ready(self):
        assert self.postmaster.poll() is None, (self.work / "server.log").read_text()[-2000:]
        with contextlib.suppress(psycopg2.OperationalError):
            self.connect().close()
            return True
        return False

    def connect(self):
        return harness.Session(host=str(self.work), port=5432, dbname="postgres", user="postgres")

    def freeze(self):
        """Stop the postmaster, and then its children.  Return the ids of the latter."""
        pid = self.postmaster.pid
        os.kill(pid, signal.SIGSTOP)
        os.waitpid(pid, os.WUNTRACED)
        children = [int(child) for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]
        for child in children:
            os.kill(child, signal.SIGSTOP)
        return children

    def kill(self, children):
        """This process is the init of its namespace, so it inherits the children."""
        self.postmaster.kill()
        self.postmaster.wait()
        for child in children:
            os.kill(child, signal.SIGKILL)
            os.waitpid(child, 0)


class PowerFailure(unittest.TestCase):
    def setUp(self):
        work = pathlib.Path(os.environ["POWER_WORK"])
        self.disks = Disk(work / "database"), Disk(work / "warehouse")
        self.server = Server(work, work / "database" / "data")
        self.server.start()
        self.server.connect().run(f"""CREATE EXTENSION lakefdw;
            CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{work}/warehouse/hosted');
            CREATE SERVER files FOREIGN DATA WRAPPER lakefdw
                OPTIONS (catalog 'file', warehouse '{work}/warehouse/files');
            CREATE TABLE heap (id int);
            CREATE TABLE hosted (id int) USING iceberg WITH (server = lake, "lakefdw.snapshot-limit" = 20);
            CREATE TABLE unhurried (id int) USING iceberg WITH (server = lake, {SHORT_HISTORY});
            CREATE TABLE updated (id int) USING iceberg WITH (server = lake, {SHORT_HISTORY});
            CREATE TABLE mirrored (id int PRIMARY KEY);
            SELECT lake.mirror('mirrored', 'lake')""")
        for table, method in ("filed", "iceberg"), ("delta", "delta"):
            self.server.connect().run(f"CREATE TABLE {table} (id int) USING {method} WITH (server = files)")
        self.ids = itertools.count(1)
        self.acknowledged = {table: set() for table in TRANSACTIONS}
        self.errors = []

    def write(self, table):
        """Commit until the server dies."""
        session = self.server.connect()
        while not session.connection.closed:
            number = next(self.ids)
            error = session.error(TRANSACTIONS[table].format(number))
            if error is None:
                self.acknowledged[table].add(number)
            elif error.pgcode not in (None, "40001"):
                self.errors.append(f"{table}: {error}")
                return

    def fail_during_writes(self):
        before = {table: len(ids) for table, ids in self.acknowledged.items()}
        writers = [threading.Thread(target=self.write, args=(table,), daemon=True) for table in TRANSACTIONS]
        for writer in writers:
            writer.start()
        harness.wait_for(lambda: self.errors or all(len(self.acknowledged[table]) >= before[table] + 30
                                                    for table in TRANSACTIONS))
        time.sleep(random.uniform(0, 1))

        children = self.server.freeze()
        for disk in self.disks:
            (disk.path / "unsynced").write_text("lost")
            disk.cut_power()
        self.server.kill(children)
        for writer in writers:
            writer.join()
        for disk in self.disks:
            disk.restore_power()
            self.assertFalse((disk.path / "unsynced").exists() and (disk.path / "unsynced").read_text(),
                             "the failure has not lost unsynced data")
        self.assertEqual(self.errors, [])

    def check_tables(self):
        db = self.server.connect()

        def ids(source):
            return [row[0] for row in db.run(f"SELECT id FROM {source} ORDER BY id")]

        for table, acknowledged in self.acknowledged.items():
            found = ids(table)
            self.assertEqual(acknowledged - set(found), set(), f"{table} has lost rows")
            self.assertEqual(len(found), len(set(found)), f"{table} has duplicates")
            self.assertGreater(found[0], 0, f"{table} has half of a transaction")
            # The commit that was in progress may have succeeded.
            self.assertLessEqual(len(set(found) - acknowledged), 1, f"{table} has rows of failed commits")
            acknowledged.update(found)
            db.run(f"CALL lake.maintain('{table}')")
        self.assertEqual(ids("hosted"), ids("heap"))
        db.run("CALL lake.refresh_mirrors()")
        self.assertEqual(ids("lake.at(NULL::mirrored_lake, ref => 'main')"), ids("mirrored"))
        snapshots = db.run("SELECT snapshot_id FROM lake.snapshots('hosted')")
        for (snapshot,) in random.sample(snapshots, 20):
            ids(f"lake.at(NULL::hosted, snapshot => {snapshot})")

    def test_commits_survive(self):
        for _ in range(FAILURES):
            self.fail_during_writes()
            self.server.start()
            self.check_tables()
        print("commits:", {table: len(ids) for table, ids in self.acknowledged.items()})


def find_obstacle(work):
    """Return why file systems cannot be mounted here, or None."""
    if os.geteuid() != 0:
        return "it needs root"
    probe = "truncate --size=16M probe.img && mkfs.ext4 -q probe.img && mkdir probe && mount -o loop probe.img probe"
    result = subprocess.run(["env", *UNSHARE, "sh", "-c", probe], cwd=work, capture_output=True, text=True)
    return result.stderr.strip() if result.returncode != 0 else None


def run_in_namespaces():
    with tempfile.TemporaryDirectory(prefix="lakefdw.") as work:
        os.chmod(work, 0o777)
        obstacle = find_obstacle(work)
        if obstacle is not None:
            print(f"NOTICE: skipping the test of power failures: {obstacle}\n0 passed, 0 failed")
            return 0
        return subprocess.run([*UNSHARE, sys.executable, __file__], env=os.environ | {"POWER_WORK": work}).returncode


if __name__ == "__main__":
    if "POWER_WORK" in os.environ:
        harness.main()
    sys.exit(run_in_namespaces())
