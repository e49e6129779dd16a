# A parallel write that fails in any process commits nothing.  sql/write/parallel_write.sql has those that succeed.
use strict;
use warnings;
use Lake;
use LakeWrite;
use Test::More;

my $node = write_node('parallel_faults', injection_points => 1, settings => [
	"shared_preload_libraries = 'lakefdw_test'", 'lakefdw.auto_maintenance = off', 'lakefdw.mirror_interval = 0', 'restart_after_crash = on',
	'parallel_setup_cost = 0', 'min_parallel_table_scan_size = 0', 'parallel_leader_participation = off',
	'max_parallel_workers_per_gather = 2', 'max_parallel_workers = 1', "lakefdw.write_memory = '1MB'" ]);
my ($session, $other) = map { open_session($node) } 1 .. 2;
my $csv = "$node->{warehouse}/rows.csv";
my $workers = "FROM pg_stat_activity WHERE backend_type = 'parallel worker'";

do_sql($other, "CREATE TABLE heap AS SELECT g AS id, g % 4 AS v FROM generate_series(1, 100000) g; COPY heap TO '$csv';
	CREATE TABLE t USING iceberg WITH (namespace = 'db', partition_by = 'v') AS TABLE heap; DELETE FROM t WHERE id % 10 = 0;");

sub rows { return do_sql($other, 'SELECT count(*), sum(id) FROM t;'); }
sub rows_and_files { return join "\n", rows(), all_files($node, 't'); }

# Stops a command when its worker has written all files, but has not synced them.
sub pause
{
	do_sql($other, "SELECT pg_advisory_lock(hashtext('worker-written'));");
	send_sql($session, "SET lakefdw.injection_point = 'worker-written'; $_[0]");
	wait_until($node, "EXISTS (SELECT $workers AND wait_event = 'advisory')") or die "no worker for $_[0]";
	return;
}

sub resume
{
	do_sql($other, 'SELECT pg_advisory_unlock_all();');
	my $result = result_of($session);
	wait_until($node, "NOT EXISTS (SELECT $workers)");
	return $result;
}

my $compact = q{SELECT added_data_files_count FROM lake.rewrite_data_files('t', options => '{"rewrite-all": true}');};
my $before = rows_and_files();

foreach my $command ('INSERT INTO t TABLE heap;', "COPY t FROM '$csv';", $compact)
{
	my $name = substr $command, 0, 6;

	pause($command);
	do_sql($other, 'SELECT pg_cancel_backend(' . pid_of($session) . ');');
	like(result_of($session), qr/57014/, "$name: a cancel");
	do_sql($other, 'SELECT pg_advisory_unlock_all();');
	pause($command);
	do_sql($other, "SELECT pg_terminate_backend(pid) $workers;");
	like(resume(), qr/57P01/, "$name: a terminated worker");
	like(do_sql($session, "BEGIN; SAVEPOINT s; SET LOCAL lakefdw.injection_fault = 'write ENOSPC 2'; $command
		ROLLBACK TO s; COMMIT;"), qr/No space left/, "$name: a full disk");
	unlike(do_sql($session, "BEGIN; $command ROLLBACK;"), qr/ERROR/, "$name: a rollback");
	is(rows_and_files(), $before, "$name: none of them leaves a row or a file");
}

# One process fails on the first row after the other has written the rest.
do_sql($other, q{CREATE FUNCTION fail_late(int) RETURNS int LANGUAGE plpgsql IMMUTABLE PARALLEL SAFE AS $$ BEGIN
	IF $1 = 1 THEN PERFORM pg_advisory_xact_lock(1); RAISE 'bad row'; END IF; RETURN $1; END $$; SELECT pg_advisory_lock(1);});
send_sql($session, 'BEGIN; SET LOCAL parallel_leader_participation = on; INSERT INTO t SELECT fail_late(id), v FROM heap; ROLLBACK;');
wait_until($node, "EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'advisory') AND
	EXISTS (SELECT FROM pg_stat_activity WHERE wait_event IN ('Extension', 'ExecuteGather') AND query ~ '^INSERT')");
like(resume(), qr/bad row/, 'one process fails when the other has finished');
is(rows_and_files(), $before, 'which leaves no file');

# One process finds a bad line while the other has yet to read the first ones.
do_sql($other, "COPY (SELECT id, CASE WHEN id > 2 THEN 'x' END FROM heap ORDER BY id) TO '$csv';
	SELECT pg_advisory_lock(hashtext('copy-first-chunk'));");
send_sql($session, "SET lakefdw.injection_point = 'copy-first-chunk'; DO \$\$ DECLARE context text; BEGIN COPY t FROM '$csv';
	EXCEPTION WHEN data_exception THEN GET STACKED DIAGNOSTICS context = PG_EXCEPTION_CONTEXT; RAISE '%', context; END \$\$;");
wait_until($node, "(SELECT count(DISTINCT wait_event) = 2 FROM pg_stat_activity
	WHERE wait_event IN ('Extension', 'advisory') AND coalesce(leader_pid, pid) = " . pid_of($session) . ')');
like(resume(), qr/COPY t, line 3,/, 'COPY reports the first bad line');

# The worker's files are safe while the leader's transaction runs, and are orphans once it has crashed.
my $orphans = "SELECT count(*) > 0 FROM lake.remove_orphan_files('t', dry_run => false); SELECT FROM lake.process_deletions();";
do_sql($session, 'BEGIN; INSERT INTO t TABLE heap;');
utime 1, 1, all_files($node, 't');
like(do_sql($other, $orphans), qr/^f/, 'the files of a running transaction are not orphans');
pause('INSERT INTO t TABLE heap;');
kill_backends($node, do_sql($other, "SELECT pid $workers;"));
($session, $other) = map { open_session($node) } 1 .. 2;
utime 1, 1, all_files($node, 't');
like(do_sql($other, $orphans), qr/^t/, 'a killed worker leaves orphans');
is(rows_and_files(), $before, 'and nothing else');

# The leader must know which rows the worker has skipped, to find the others in the new files.
pause($compact);
do_sql($other, 'DELETE FROM t WHERE id % 7 = 0;');
my $rows = rows();
is(resume(), 4, 'a compaction commits after a concurrent DELETE');
is(rows(), $rows, 'and keeps its effect');

# A worker leaves a value that the lake cannot hold to the leader, which queues its row.
do_sql($session, "CREATE TABLE source (id int PRIMARY KEY, at time);
	INSERT INTO source SELECT id, CASE id WHEN 77 THEN time '24:00' ELSE '12:00' END FROM heap; ANALYZE source;");
pause("SELECT lake.mirror('source'); CALL lake.refresh_mirrors();");
like(resume(), qr/cannot be represented/, "a mirror's first copy uses workers");
is(do_sql($session, "SELECT (SELECT count(*) FROM lake.at(NULL::source_lake, ref => 'main')), count(*) FROM source_lake;"),
	'99999|100000', 'and loses no row');

done_testing();
