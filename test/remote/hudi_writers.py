"""Commits to a Hudi table on S3 with the storage-based lock, despite faults and other writers.

Servers: s3
"""

import concurrent.futures
import itertools
import json
import os
import pathlib
import re
import tarfile
import tempfile

import harness
import s3_client

ARCHIVE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "data", "hudi.tar.gz")
LOCK = ".hoodie/.locks/table_lock.json"
COMMIT = r"PUT .*_\d+\.commit"
INCREMENT = "UPDATE h SET ts = ts + 1 WHERE id = 10"


def deliver_twice(handler):
    handler.forward()
    handler.respond(*handler.forward())


class Writers(harness.LakeTest):
    def setUp(self):
        """Adds a metadata table, of which a writer needs only the file names."""
        super().setUp()
        self.root = f"{self.prefix}/{self.name}/cow"
        with tempfile.TemporaryDirectory() as directory, tarfile.open(ARCHIVE) as archive:
            archive.extractall(directory, [member for member in archive if member.name.startswith("hudi/cow/")])
            with pathlib.Path(directory, "hudi/cow/.hoodie/hoodie.properties").open("a") as file:
                file.write("\nhoodie.table.metadata.partitions=files\n")
            s3_client.upload(directory + "/hudi/cow", self.root)
        self.put(".hoodie/metadata/files/.files-0000-0_00000000000000000.log.1_0-0-0", "")
        self.map(self.db, self.name)
        self.start = self.db.value("SELECT ts FROM h WHERE id = 10")

    def map(self, session, server):
        session.run(f"""CREATE FOREIGN TABLE h () SERVER {server} OPTIONS (format 'hudi',
            location 's3://{os.environ['S3_BUCKET']}/{self.root}', lock_provider 'storage')""")

    def put(self, path, text):
        s3_client.request("PUT", f"{self.root}/{path}", text.encode())

    def lease(self):
        return json.loads(s3_client.request("GET", f"{self.root}/{LOCK}"))

    def assertIncrements(self, count):
        self.assertEqual(self.db.run("SELECT ts FROM h WHERE id = 10"), [(self.start + count,)])

    def assertNothingIsPending(self):
        keys = self.objects()
        self.assertEqual(sum(key.endswith(".commit.requested") for key in keys), sum(key.endswith(".commit") for key in keys))
        self.assertEqual([key for key in keys if "/.temp/" in key or "/.lakefdw/" in key], [])

    def test_repeated_requests_and_lost_responses(self):
        seen = set()

        def lose_first_response(handler):
            if (handler.path, handler.body) in seen:
                return handler.respond(*handler.forward())
            seen.add((handler.path, handler.body))
            return handler.fault_reset(applied=True)

        self.s3.inject("PUT ", deliver_twice, times=None)
        self.db.run(INCREMENT)
        self.s3.clear()
        self.s3.inject("PUT ", lose_first_response, times=None)
        self.db.run(INCREMENT)
        self.assertIncrements(2)
        self.assertTrue(self.lease()["expired"])
        self.assertNothingIsPending()

    def test_failure_of_each_request(self):
        """Only the last release of the lock comes after the commit point."""
        self.db.run(INCREMENT)
        for skip in itertools.count():
            # After status 400, a conditional request would be repeated in Cloudflare R2's form.
            rule = self.s3.inject("PUT ", "status", status=405, skip=skip)
            error = self.db.error(INCREMENT)
            self.assertEqual(rule.hits, 1)
            self.s3.clear()
            if error is None:
                break
            self.assertNotIn(error.pgcode, ("08007", "55P03"), error)
            self.assertTrue(self.lease()["expired"], error)
        self.assertGreater(skip, 10)
        self.assertIncrements(2)
        self.assertEqual(len([key for key in self.objects() if key.endswith(".parquet") and "_0-0-0_" in key]), 2)

    def test_restored_table_reuses_names(self):
        self.db.run("ALTER FOREIGN TABLE h OPTIONS (timeline_time_zone 'Asia/Shanghai')")
        self.db.run(INCREMENT)
        self.db.run("ALTER FOREIGN TABLE h OPTIONS (SET timeline_time_zone 'UTC')")
        backup, names = set(self.objects()), []
        select = "SELECT ts FROM h WHERE id = 10"
        for ts in 7001, 7002:
            self.connect().run(f"UPDATE h SET ts = {ts} WHERE id = 10")
            self.assertEqual(self.db.value(select), ts)
            self.s3.log.clear()
            self.assertEqual(self.connect().value(select), ts)
            self.assertNotIn(".parquet", str(self.s3.log))
            names.append(set(self.objects()) - backup)
            for key in names[-1]:
                s3_client.request("DELETE", key)
        self.assertIn(".parquet", str(names[0] & names[1]))

    def test_cancel_while_taking_the_lock(self):
        self.s3.inject("PUT .*table_lock", "hang", applied=True)
        result = self.db.start(INCREMENT)
        harness.wait_for(lambda: f"{self.root}/{LOCK}" in self.objects())
        other, cancel = self.connect(), f"SELECT pg_cancel_backend({self.db.pid})"

        def repeat_signal(handler):
            other.run(cancel)
            handler.respond(*handler.forward())

        self.s3.inject("GET .*table_lock", repeat_signal, times=None)
        self.connect().run(cancel)
        self.assertEqual(result.result().pgcode, "57014")
        self.assertTrue(self.lease()["expired"])

    def test_canceled_lock_request_arrives_late(self):
        def delay(handler):
            delayed.append(handler.postpone())
            handler.cleared.wait()

        for count in 1, 2:  # without and with a lock file
            delayed = []
            self.s3.inject("PUT .*table_lock", delay)
            result = self.db.start(INCREMENT)
            harness.wait_for(lambda: delayed)
            self.connect().run(f"SELECT pg_cancel_backend({self.db.pid})")
            self.assertEqual(result.result().pgcode, "57014")
            delayed[0]()
            self.assertTrue(self.lease()["expired"])
            self.db.run(INCREMENT)
            self.assertIncrements(count)

    def test_files_are_replaced_in_place(self):
        self.db.run("SET lakefdw.enable_cache = off")
        rows = self.db.run("TABLE h")
        for key in self.objects():
            if key.endswith(".parquet"):
                contents = s3_client.request("GET", key)
                s3_client.request("PUT", key, contents.replace(b"parquet-mr", b"parquet-MR"))
        self.assertFails("TABLE h", "58030", "was replaced")
        self.assertCountEqual(self.db.run("TABLE h"), rows)

    def test_cancel_while_creating_a_file(self):
        rule = self.s3.inject("PUT .*commit.requested", "hang")
        result = self.db.start(INCREMENT)
        harness.wait_for(lambda: rule.hits)
        self.connect().run(f"SELECT pg_cancel_backend({self.db.pid})")
        self.assertEqual(result.result().pgcode, "57014")

    def test_delayed_commit_keeps_the_lock(self):
        delayed = []

        def delay(handler):
            delayed.append(handler.postpone())
            handler.fault_reset()

        self.s3.inject(COMMIT, delay, times=None)
        self.assertFails(INCREMENT, "08007")
        self.assertFalse(self.lease()["expired"])
        delayed[0]()
        self.assertEqual(self.db.run("SELECT outcome FROM lake.resolve_commits()"), [("committed",)])
        self.assertIncrements(1)

    def test_lock_is_taken_over(self):
        theirs = {"expired": False, "validUntil": 1, "owner": "other"}

        def take_over(handler):
            self.put(LOCK, json.dumps(theirs))
            handler.respond(*handler.forward())

        self.s3.inject(r"PUT .*/metadata/files/", take_over)
        self.assertFails(INCREMENT, "40001", "taken by another writer")
        self.assertEqual(self.lease(), theirs)
        self.db.run(INCREMENT)
        self.assertIncrements(1)

    def test_overtaken_instant_is_removed(self):
        other = self.connect()

        def overtake(handler):
            other.run(INCREMENT)
            handler.respond(*handler.forward())

        self.db.run("SET lakefdw.write_lock = off")
        self.s3.inject(r"PUT .*\.marker\.", overtake)
        self.assertFails(INCREMENT, "40001", "file group")
        self.assertIncrements(1)
        self.assertNothingIsPending()

    def test_no_update_is_lost(self):
        """Sessions of different databases share no other lock than Hudi's."""
        self.db.run(f"CREATE DATABASE {self.name}")
        self.addCleanup(self.db.run, f"DROP DATABASE {self.name} (FORCE)")
        sessions = [self.connect(), harness.Session(dbname=self.name)]
        sessions[1].run(harness.server_sql("other", harness.server_options(self.catalog, self.prefix)))
        self.map(sessions[1], "other")

        def increment(session):
            for _ in range(3):
                while error := session.error(INCREMENT):
                    self.assertEqual(error.pgcode, "40001", error)

        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            list(pool.map(increment, sessions))
        self.assertIncrements(6)


if __name__ == "__main__":
    harness.main()

    def test_digest(self):
        """It spares a new session the commits, and no statement depends on it."""
        self.db.run("ALTER FOREIGN TABLE h OPTIONS (SET lock_provider 'none')")
        count = 0
        while not any(key.endswith("/digest") for key in self.objects()):
            self.assertLess(count, 33)
            self.db.run(INCREMENT)
            count += 1
        select = "SELECT ts FROM h WHERE id = 10"
        self.s3.log.clear()
        self.assertEqual(self.connect().value(select), self.start + count)
        self.assertLessEqual(len(re.findall(r"_\d+\.commit\b", str(self.s3.log))), 2)

        rule = self.s3.inject(r"(GET|PUT) .*/digest", "status", status=403, times=None)
        session = self.connect()
        session.run(INCREMENT)
        self.assertEqual(session.value(select), self.start + count + 1)
        self.assertGreaterEqual(rule.hits, 3)
