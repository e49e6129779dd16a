"""Measures rollback, snapshot expiration and file deletion, with fsync on."""

import os
import statistics
import threading

from measure import LAKE, RUNS, Server
from write import line, test_fsync, wall

DIRECTORY = LAKE + "/kept"
SNAPSHOTS, FILES = 1000, 10     # FILES is per snapshot
OLD_FILES = 100                 # files per snapshot in the expiration benchmark
PART, SESSIONS = 5000, 8        # one session deletes PART files, SESSIONS the rest


def create(server, name, options=""):
    server.run("CREATE FOREIGN TABLE %s (a bigint, p int) SERVER kept OPTIONS"
               " (namespace 'kept', \"table\" '%s', create_if_missing 'true'%s)"
               % (name, name, options))


def bench_rollback(server):
    """Times a rollback, including its commit, in a session with warm caches."""
    create(server, "long", ", partition_by 'p'")
    took = wall(lambda: [server.run(
        "INSERT INTO long SELECT %d, p FROM generate_series(1, %d) p"
        % (i, FILES)) for i in range(SNAPSHOTS)])
    line("%d snapshots, %d files" % (SNAPSHOTS, SNAPSHOTS * FILES),
         "written in %.1f s, %.1f ms each" % (took / 1000, took / SNAPSHOTS))
    ids = [row[0] for row in server.run(
        "SELECT snapshot_id FROM lake.ancestors_of('long')")[1]]
    times = []
    for i in range(RUNS + 1):
        times.append(wall(lambda: server.run(
            "SELECT lake.rollback_to_snapshot('long', %d)" % ids[i + 1])))
    line("rollback_to_snapshot (wall)", "median %.1f ms (goal 20)"
         % statistics.median(times[1:]))
    rows = server.run("SELECT count(*) FROM long")[1][0][0]
    if rows != FILES * (SNAPSHOTS - RUNS - 1):
        raise SystemExit("%d rows after the rollbacks" % rows)


def bench_revert(server, rows=2000000):
    """Compares reverts, including their commits, with the original INSERT."""
    def revert(depth):
        snapshot = server.run(
            "SELECT snapshot_id FROM lake.ancestors_of('undone')")[1][depth][0]
        return wall(lambda: server.run(
            "SELECT lake.revert_snapshot('undone', %d)" % snapshot))

    create(server, "undone")
    load = wall(lambda: server.run(
        "INSERT INTO undone SELECT generate_series(1, %d), 1" % rows))
    line("revert an untouched append", "%.2fx the INSERT" % (revert(0) / load))
    line("revert its removal", "%.2fx the INSERT" % (revert(0) / load))
    server.run("""SELECT lake.rewrite_data_files('undone', options => '{"rewrite-all": true}')""")
    line("revert after a rewrite", "%.2fx the INSERT" % (revert(1) / load))
    if server.run("SELECT count(*) FROM undone")[1][0][0] != 0:
        raise SystemExit("rows are left after the reverts")


def bench_expiry(server):
    """Expires all snapshots but the last, which references no live data file.
    """
    create(server, "old", ", partition_by 'p'")
    # The setup is not timed and need not be durable.
    server.run("ALTER SYSTEM SET fsync = off")
    server.run("SELECT pg_reload_conf()")
    for i in range(SNAPSHOTS):
        server.run("INSERT INTO old SELECT %d, p FROM generate_series(1, %d) p"
                   % (i, OLD_FILES))
    server.run("TRUNCATE old")
    server.run("ALTER SYSTEM SET fsync = on")
    server.run("SELECT pg_reload_conf()")
    expired = []
    took = wall(lambda: expired.extend(server.run(
        "SELECT deleted_data_files_count, array_length(expired_snapshot_ids, 1)"
        " FROM lake.expire_snapshots('old', now())")[1]))
    if expired != [(SNAPSHOTS * OLD_FILES, SNAPSHOTS)]:
        raise SystemExit("expired: %s" % expired)
    line("expire %d snapshots, %d files" % (SNAPSHOTS, SNAPSHOTS * OLD_FILES),
         "%.1f s (goal 10)" % (took / 1000))
    bench_deletions(server)


def unlink_files(count):
    """Returns the milliseconds that plain unlink() takes for count small
    files.
    """
    directory = DIRECTORY + "/plain"
    os.mkdir(directory)
    for i in range(count):
        with open("%s/%d" % (directory, i), "wb") as file:
            file.write(b"x" * 600)
    os.sync()
    took = wall(lambda: [os.unlink("%s/%d" % (directory, i))
                         for i in range(count)])
    os.rmdir(directory)
    return took


def bench_deletions(server):
    """Deletes some queued files in one session, and the rest concurrently."""
    os.sync()
    took = wall(lambda: server.run(
        "SELECT lake.process_deletions(max_files => %d)" % PART))
    line("process_deletions of %d files" % PART, "%.1f s, plain unlink %.1f s"
         % (took / 1000, unlink_files(PART) / 1000))
    left = server.run("SELECT count(*) FROM lake.deletion_queue")[1][0][0]
    threads = [threading.Thread(target=lambda: Server().run(
        "SELECT lake.process_deletions()")) for _ in range(SESSIONS)]
    took = wall(lambda: [thread.start() for thread in threads] +
                [thread.join() for thread in threads])
    line("remaining %d in %d sessions" % (left, SESSIONS),
         "%.1f s (goal 30 for all)" % (took / 1000))
    server.run("SELECT lake.process_deletions()")
    if server.run("SELECT count(*) FROM lake.deletion_queue")[1][0][0] != 0:
        raise SystemExit("files are left in the queue")


def measure(server):
    os.makedirs(DIRECTORY, exist_ok=True)
    os.chmod(DIRECTORY, 0o777)
    server.run("CREATE SERVER kept FOREIGN DATA WRAPPER lakefdw OPTIONS"
               " (warehouse '%s', catalog_name 'kept')" % DIRECTORY)
    server.run("ALTER SYSTEM SET fsync = on")
    server.run("SELECT pg_reload_conf()")
    test_fsync(server)
    bench_rollback(server)
    bench_revert(server)
    bench_expiry(server)
    server.run("ALTER SYSTEM RESET fsync")
    server.run("SELECT pg_reload_conf()")
