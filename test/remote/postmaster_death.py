"""The postmaster dies while a committed transaction deletes the files of a lost attempt.

Servers: s3
"""

import os
import pathlib
import signal

import harness

setUpModule = harness.use_private_cluster


class PostmasterDeath(harness.LakeTest):
    def test_after_the_commit_record(self):
        self.create_table()
        pid_file = pathlib.Path(self.db.value("SHOW data_directory"), "postmaster.pid")

        def overtake(handler):
            self.connect().run("INSERT INTO t VALUES (2)")
            handler.respond(*handler.forward())

        def kill(handler):
            os.kill(int(pid_file.read_text().split()[0]), signal.SIGKILL)
            handler.cleared.wait()
        self.s3.inject("PUT .*parquet", overtake)
        rule = self.s3.inject("DELETE|POST .*delete", kill)
        self.assertIsNone(self.db.error("INSERT INTO t VALUES (1)"))
        self.assertEqual(rule.hits, 1)


if __name__ == "__main__":
    harness.main()
