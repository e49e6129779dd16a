# lake.stat_commits is cluster-wide if the library is preloaded, and per
# session otherwise.  Injection points make races deterministic, so counts are
# exact.  Wait times are compared with lower bounds that the test measures.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('commit_stats', injection_points => 1, settings => [
	"shared_preload_libraries = 'lakefdw_test'", 'max_connections = 30',
	'restart_after_crash = on', 'lakefdw.maintenance_max_workers = 0' ]);
my $session = open_session($node);
my $other = open_session($node);

lake_table($node, $_) foreach 't', 'u', 'busy';

# Reads one of a table's counters in a new session; returns 0 if there is none.
sub stat_of
{
	my ($what, $table, $database) = @_;

	return $node->safe_psql($database // 'postgres', "SELECT coalesce((SELECT $what
		FROM lake.stat_commits WHERE ident = 'db.$table'), 0)");
}

# Returns a table's counters.  Times and sizes are only tested for being
# positive.
sub counters
{
	my ($table) = @_;

	return $node->safe_psql('postgres', "SELECT scope, commits, rebases, conflicts,
		cas_losses, retry_ms > 0, bytes_rewritten > 0
		FROM lake.stat_commits WHERE ident = 'db.$table'");
}

# Starts $sql and pauses it at an injection point until resume is called.
sub pause_at
{
	my ($point, $sql) = @_;

	do_sql($other, "SELECT pg_advisory_lock(hashtext('$point'));");
	do_sql($session, "SET lakefdw.injection_point = '$point';");
	send_sql($session, $sql);
	return ok(wait_blocked($node, $session), "a session is paused at $point");
}

sub resume
{
	my ($sql) = @_;

	do_sql($other, 'SELECT pg_advisory_unlock_all();');
	my $output = result_of($session);
	do_sql($session, "ROLLBACK; SET lakefdw.injection_point = '';");
	return $output;
}

# Cancels the paused statement.  The lock is held until then, or it might commit.
sub cancel
{
	$node->safe_psql('postgres', "SELECT pg_cancel_backend($session->{pid})");
	wait_until($node, "state = 'idle' FROM pg_stat_activity WHERE pid = $session->{pid}");
	return resume();
}

# ---- no contention ----

is($node->safe_psql('postgres', 'SELECT count(*) FROM lake.stat_commits'), '0',
	'no table has counters yet');
do_sql($session, 'INSERT INTO t SELECT g, 0 FROM generate_series(1, 10) g;');
is(counters('t'), 'cluster|1|0|{}|0|f|f', 'another session sees the commit counted');

# ---- races ----

pause_at('before-swap', 'INSERT INTO t VALUES (11, 0);');
do_sql($other, 'INSERT INTO t VALUES (12, 0);');
is(stat_of('commits', 't'), '2', '... and another one commits');
is(resume(), '', '... the first commits too, on top of it');
is(counters('t'), 'cluster|3|1|{}|1|t|t', '... one failed attempt and one rebase are counted');

# A retry locks the catalog entry, so another append waits, and builds its
# commit only once.
do_sql($other, "SELECT pg_advisory_lock(hashtext('before-swap'));");
do_sql($session, "SET lakefdw.injection_point = 'before-swap';");
send_sql($session, 'INSERT INTO u VALUES (1, 0);');
wait_blocked($node, $session);
do_sql($other, 'INSERT INTO u VALUES (2, 0);');
my $third = open_session($node);
# Queue the third session for the advisory lock, so that it pauses the retry.
send_sql($third, "SELECT pg_advisory_lock(hashtext('before-swap'));");
wait_blocked($node, $session, $third);
do_sql($other, 'SELECT pg_advisory_unlock_all();');
is(result_of($third), '', 'the third session pauses the retry')
	if wait_until($node, "count(*) = 2 FROM pg_locks WHERE locktype = 'advisory' AND objsubid = 1 AND pid IN ($third->{pid}, $session->{pid})");
wait_blocked($node, $session);
send_sql($other, 'INSERT INTO u VALUES (3, 0);');
ok(wait_blocked($node, $other), '... while another one waits for the catalog entry');
do_sql($third, 'SELECT pg_advisory_unlock_all();');
is(result_of($session), '', '... the retry commits');
is(result_of($other), '', '... and the other one after it');
do_sql($session, "SET lakefdw.injection_point = '';");
is(counters('u'), 'cluster|3|2|{}|1|t|t', '... one failed attempt and two rebases are counted');

# ---- conflicts ----

do_sql($session, 'BEGIN; UPDATE t SET v = 1 WHERE id = 1;');
do_sql($other, 'UPDATE t SET v = 2 WHERE id = 1;');
like(do_sql($session, 'COMMIT;'), qr/40001/, 'an update fails with a conflict');
is(counters('t'), 'cluster|4|1|{"added_rows": 1}|1|t|t', '... and is not counted as a commit');
pause_at('before-swap', 'UPDATE t SET v = 1 WHERE id = 1;');
do_sql($other, 'DELETE FROM t WHERE id = 1;');
like(resume(), qr/40001/, '... and finds a conflict when it retries');
is(counters('t'), 'cluster|5|1|{"added_rows": 1, "removed_file": 1}|2|t|t',
	'... and its failed attempt is counted');

# ---- an abort after the catalog update is not counted as a commit ----

pause_at('after-swap', 'INSERT INTO t VALUES (20, 0);');
like(cancel(), qr/57014/, '... and is canceled');
is(stat_of('commits', 't'), '5', '... no commit is counted');
pause_at('before-commit-record', 'BEGIN; INSERT INTO t VALUES (20, 0); INSERT INTO u VALUES (20, 0); COMMIT;');
like(cancel(), qr/57014/, '... and is canceled');
is(stat_of('commits', 't') . ' ' . stat_of('commits', 'u'), '5 3', '... no commit is counted for either table');
do_sql($session, 'BEGIN; INSERT INTO t VALUES (20, 0); INSERT INTO u VALUES (20, 0); COMMIT;');
is(stat_of('commits', 't') . ' ' . stat_of('commits', 'u'), '6 4', 'a commit of two tables counts for both');

# ---- waits ----

pause_at('after-swap', 'INSERT INTO t VALUES (21, 0);');
send_sql($third, 'INSERT INTO t VALUES (22, 0);');
wait_blocked($node, $session, $third);
my $before = stat_of('lock_wait_ms_total', 't');
my $since = $node->safe_psql('postgres', 'SELECT clock_timestamp()');
# Let the third session wait for a measured time.
my $passed = $node->safe_psql('postgres', "SELECT pg_sleep(0.1),
	extract(epoch FROM clock_timestamp() - '$since') * 1000");
$passed =~ s/^\|//;
is(resume(), '', 'the session that locked the catalog entry commits');
is(result_of($third), '', '... and so does the waiting session');
cmp_ok(stat_of('lock_wait_ms_total', 't') - $before, '>=', $passed, '... the total wait time includes the wait');
cmp_ok(stat_of('lock_wait_ms_max', 't'), '>=', $passed, '... as does the maximum');
is(stat_of('commits', 't'), '8', '... both commits are counted');

# Waits that end in an error.
pause_at('after-swap', 'INSERT INTO u VALUES (30, 0);');
do_sql($third, "SET lock_timeout = '80ms';");
$before = stat_of('lock_wait_ms_total', 'u');
like(do_sql($third, 'INSERT INTO u VALUES (31, 0);'), qr/55P03/, 'a wait that times out');
cmp_ok(stat_of('lock_wait_ms_total', 'u') - $before, '>=', 80, '... counts as well');
is(resume(), '', '... and the other one commits');
do_sql($session, "BEGIN; SELECT lake.lock_table('u');");
$before = stat_of('lock_wait_ms_total', 'u');
like(do_sql($third, "SELECT lake.lock_table('u');"), qr/55P03/, "a wait for the table's lock");
cmp_ok(stat_of('lock_wait_ms_total', 'u') - $before, '>=', 80, '... counts, too');
do_sql($session, 'ROLLBACK;');

# ---- many concurrent writers ----

my $script = PostgreSQL::Test::Utils::tempdir() . '/append.sql';
write_file($script, "INSERT INTO busy VALUES (:client_id, 1);\n");
$node->command_ok([ 'pgbench', '-n', '-c', '6', '-j', '2', '-t', '15',
	'-f', $script, '-d', 'postgres' ], 'six sessions append 15 times each');
is(stat_of('commits', 'busy'), $node->safe_psql('postgres', 'SELECT count(*) FROM busy'),
	'... as many commits as rows');
is(stat_of('commits', 'busy'), '90', '... none is missing');
is(stat_of('commits', 'busy'), $node->safe_psql('postgres',
	"SELECT count(*) FROM lake.snapshots('busy')"), '... and as many snapshots');
cmp_ok(stat_of('rebases', 'busy'), '>=', stat_of('cas_losses', 'busy'),
	'... each failed attempt caused a rebase');

# Increments one row concurrently.  Returns the number of retries by pgbench.
sub increment_concurrently
{
	my ($option) = @_;

	local $ENV{PGOPTIONS} = $option;
	$node->safe_psql('postgres', 'TRUNCATE busy; INSERT INTO busy VALUES (1, 0)');
	my $commits = stat_of('commits', 'busy');
	my $conflicts = stat_of('(SELECT sum(value::int) FROM jsonb_each_text(conflicts))', 'busy') || 0;
	write_file($script, "UPDATE busy SET v = v + 1 WHERE id = 1;\n");
	my ($out, $err) = run_command([ 'pgbench', '-n', '-c', '4', '-j', '2', '-t', '10',
		'--max-tries', '1000', '-f', $script, '-d', $node->connstr('postgres') ]);
	my ($retries) = $out =~ /^total number of retries: (\d+)$/m;
	is($node->safe_psql('postgres', 'SELECT v FROM busy'), '40', 'no update is lost');
	is(stat_of('commits', 'busy') - $commits, 40, '... each is a commit');
	is(stat_of('(SELECT sum(value::int) FROM jsonb_each_text(conflicts))', 'busy') - $conflicts,
		$retries, '... and each retry is counted as a conflict');
	return $retries;
}

increment_concurrently('');
is(increment_concurrently('-c lakefdw.write_lock=table'), '0', 'there are no conflicts with lakefdw.write_lock');

# ---- how long the catalog entry is locked ----

like(do_sql($session, "SET client_min_messages = debug1; INSERT INTO t VALUES (40, 0);
	RESET client_min_messages;"),
	qr/DEBUG:  00000: lake table "db\.t": commit of snapshot \d+ is ready after attempt 1; its catalog entry has been locked for \d+\.\d\d\d ms/,
	'DEBUG1 reports how long the catalog entry was locked');

# ---- databases ----

do_sql($_, '\c template1') foreach $session, $other, $third;
wait_exited(map { $_->{pid} } $session, $other, $third);
$node->safe_psql('template1', 'CREATE DATABASE another TEMPLATE postgres');
do_sql($_, '\c postgres') foreach $session, $other, $third;
$before = stat_of('commits', 't');
$node->safe_psql('another', 'SELECT lake.claim_catalog()');
$node->safe_psql('another', 'INSERT INTO t VALUES (50, 0)');
is(stat_of('commits', 't', 'another'), '1', 'a table with the same name in another database');
is(stat_of('commits', 't'), $before, '... has separate counters');
is($node->safe_psql('another', 'SELECT count(*) FROM lake.stat_commits'), '1',
	'... and that database sees only its own tables');

# ---- more tables than statistics slots ----

$node->safe_psql('another', q{
	INSERT INTO lake.iceberg_tables (catalog_name, table_namespace, table_name, metadata_location, iceberg_type)
	SELECT catalog_name, table_namespace, 'many' || g, metadata_location, iceberg_type
	FROM lake.iceberg_tables, generate_series(1, 1100) g WHERE table_name = 't';
	DO $$
	BEGIN
		FOR i IN 1..1100 LOOP
			EXECUTE format('CREATE FOREIGN TABLE many%1$s (id int) SERVER lake
				OPTIONS (namespace ''db'', "table" ''many%1$s'')', i);
			PERFORM lake.lock_table('many' || i);
		END LOOP;
	END $$});
my $slots = $node->safe_psql('another', 'SELECT count(*) FROM lake.stat_commits WHERE ident IS NOT NULL') +
	$node->safe_psql('postgres', 'SELECT count(*) FROM lake.stat_commits WHERE ident IS NOT NULL');
is($slots, '1000', 'a thousand tables have counters');
$before = stat_of('commits', 't');
do_sql($session, 'INSERT INTO t VALUES (51, 0);');
is(stat_of('commits', 't'), $before + 1, '... a table keeps its slot');
$node->safe_psql('another', 'INSERT INTO many1100 VALUES (1)');
is($node->safe_psql('postgres', 'SELECT commits FROM lake.stat_commits WHERE ident IS NULL'),
	'1', '... and tables without a slot are counted in a shared row');

# ---- restart ----

kill_backends($node, do_sql($third, 'SELECT pg_backend_pid();'));
is($node->safe_psql('postgres', 'SELECT count(*) FROM lake.stat_commits'), '0',
	'a crash resets the counters');
$node->safe_psql('postgres', 'INSERT INTO t VALUES (60, 0)');
is(counters('t'), 'cluster|1|0|{}|0|f|f', '... and counting resumes');
$node->restart;
is($node->safe_psql('postgres', 'SELECT count(*) FROM lake.stat_commits'), '0',
	'a restart resets the counters');
$node->stop;

# ---- without the library preloaded ----

$node = write_node('session_stats');
lake_table($node, 't');
$session = open_session($node);
$other = open_session($node);
my $query = 'SELECT scope, ident, commits, rebases, conflicts FROM lake.stat_commits;';
do_sql($session, 'INSERT INTO t SELECT g, 0 FROM generate_series(1, 3) g;');
is(do_sql($session, $query), 'backend|db.t|1|0|{}', 'a session sees its own commits');
is(do_sql($other, $query), '', '... and no others');
do_sql($session, 'BEGIN; UPDATE t SET v = 1;');
do_sql($other, 'INSERT INTO t VALUES (4, 0);');
like(do_sql($session, 'COMMIT;'), qr/40001/, 'one session fails with a conflict');
is(do_sql($session, $query), 'backend|db.t|1|0|{"added_rows": 1}', '... and counts the conflict');
is(do_sql($other, $query), 'backend|db.t|1|0|{}', '... the other counts its commit');
do_sql($session, "LOAD 'lakefdw'; DISCARD ALL;");
is(do_sql($session, $query), 'backend|db.t|1|0|{"added_rows": 1}', 'counters last until the session ends');

done_testing();
