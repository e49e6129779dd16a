# The workers keep mirrors current despite DDL, outages, crashes and hostile owners.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

# The maintenance worker never comes, so nothing here may depend on it.
my $node = write_node('mirror_worker', injection_points => 1, settings => [
	"shared_preload_libraries = 'lakefdw_test'", 'restart_after_crash = on',
	'lakefdw.maintenance_naptime = 1d', 'lakefdw.mirror_interval = 50ms',
	'lakefdw.maintenance_lock_timeout = 100ms', 'log_statement = none' ]);
my $control = open_session($node, 'SET client_min_messages = warning;');
my $WORKERS = "pg_stat_activity WHERE backend_type = 'lakefdw mirror worker'";
my $files = PostgreSQL::Test::Utils::tempdir();

sub query { return do_sql($control, "$_[0];"); }
sub stored { return query("SELECT count(*), sum(id) FROM lake.at(NULL::$_[0]_lake, ref => 'main')"); }
sub logged { return scalar(() = slurp($node->logfile) =~ /$_[0]/g); }

sub becomes
{
	my ($source, $condition) = @_;

	return wait_until($node, "$condition FROM lake.mirrors WHERE source = '$source'::regclass");
}

sub catches_up { return becomes($_[0], "state = 'active' AND queued_rows = 0"); }

# Returns once a pass has begun and ended.
sub await_pass
{
	query('UPDATE clock SET id = id + 1');
	return catches_up('clock');
}

query("CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$files');
	CREATE TABLE clock (id int PRIMARY KEY);
	CREATE TABLE t (id int PRIMARY KEY, at date);
	CREATE TABLE keyed (id int PRIMARY KEY);
	CREATE TABLE keyless (id int);
	INSERT INTO clock VALUES (0);
	INSERT INTO t VALUES (1); INSERT INTO keyed VALUES (1); INSERT INTO keyless VALUES (1);
	SELECT lake.mirror('clock', 'lake'), lake.mirror('t', 'lake'),
		lake.mirror('keyed', 'files'), lake.mirror('keyless', 'files')");
catches_up($_) foreach qw(t keyed keyless);
is(stored('t') . stored('keyless'), '1|11|1', 'the worker makes the first copies');

# ---- idle mirrors and rejected rows ----

query("INSERT INTO t VALUES (2, '70000-01-02'), (3, NULL)");
ok(becomes('t', "last_error ~ 'key \\(id\\)=\\(2\\)' AND state = 'active'"), 'a rejected row is shown');
is(stored('t'), '2|4', 'the other row arrives');
my $versions = "SELECT xmin FROM lake_private.mirror_state WHERE target <> 'clock_lake'::regclass
	UNION ALL SELECT xmin FROM lake_private.t_queue UNION ALL SELECT xmin FROM lake_private.mirror_trouble";
my $before = query($versions);
rename $files, "$files.away" or die;
await_pass() foreach 1 .. 3;
is(query($versions), $before, 'idle mirrors write nothing, and do not notice an outage');
query('INSERT INTO t VALUES (4); DELETE FROM t WHERE id = 3');
await_pass();
is(logged('row cannot be stored'), 1, 'the rejection is logged once');
query('UPDATE t SET at = NULL');
ok(becomes('t', 'last_error IS NULL AND queued_rows = 0'), 'correcting the row clears the error');

# ---- an unreachable lake ----

is(query('INSERT INTO keyed VALUES (2)'), '', 'writes go on during an outage');
ok(wait_until($node, 'max(failures) > 2 FROM lake_private.mirror_trouble'), 'the worker retries');
is(query("SELECT state, queued_rows, lag > '0' FROM lake.mirrors WHERE source = 'keyed'::regclass"),
	'failing|1|t', 'the view shows the failure');
is(logged('could not fully refresh mirror "keyed_lake"'), 1, 'which is logged once');
ok(await_pass(), 'other mirrors are refreshed');
rename "$files.away", $files or die;
catches_up('keyed');
is(stored('keyed'), '2|3', 'the mirror recovers');

# ---- a mirror that blocks or kills the worker ----

query("SELECT pg_advisory_lock('t'::regclass::bigint); INSERT INTO t VALUES (5)");
my $stalled = "$WORKERS AND wait_event = 'advisory'";
wait_until($node, "count(*) = 1 FROM $stalled");
query("SELECT pg_terminate_backend(pid) FROM $stalled");
becomes('t', "last_error = 'the worker was terminated'");
wait_until($node, "count(*) = 1 FROM $stalled");
ok(await_pass(), 'a mirror at which the worker has died no longer delays the others');
is(query('ALTER TABLE t ADD v int'), '', 'the worker yields to DDL');
query('SELECT pg_advisory_unlock_all()');
catches_up('t');
is(stored('t'), '4|12', 'and completes the refresh afterward');

# The files are uploaded during the commit.
query("SELECT pg_advisory_lock(hashtext('before-put')); ALTER SYSTEM SET lakefdw.injection_point = 'before-put';
	ALTER SYSTEM SET lakefdw.maintenance_lock_timeout = '1h'; SELECT pg_reload_conf()");
ok(poll('a stalled commit', sub {
		query('UPDATE t SET v = 0 WHERE id = 1');
		return query("SELECT count(*) FROM $stalled") == 1;
	}), 'the worker stalls in its commit');
is(query("SET lock_timeout = '1min'; BEGIN; LOCK t; COMMIT; RESET lock_timeout"), '', 'and yields there too');
query('ALTER SYSTEM RESET ALL; SELECT pg_reload_conf(), pg_advisory_unlock_all()');
catches_up('t');

my $locker = open_session($node, 'BEGIN; LOCK t;');
ok(await_pass(), 'a locked source does not stop the others');
do_sql($locker, 'COMMIT;');

# ---- vacuum ----

# A queue of less than 128 pages is not truncated any further.
query('INSERT INTO t SELECT generate_series(100, 50000)');
ok(poll('the queue to shrink', sub {
		query('UPDATE t SET v = 1 WHERE id = 1');
		catches_up('t');
		return query("SELECT pg_relation_size('lake_private.t_queue') < 128 * 8192") eq 't';
	}), 'the queue is vacuumed and truncated');

# ---- crashes around a commit to an external catalog ----

query("ALTER SYSTEM SET lakefdw.mirror_interval = 0; SELECT pg_reload_conf()");
ok(becomes('t', "state = 'stopped' AND last_error ~ 'mirror_interval is 0'"), 'the view says that no worker runs');
wait_until($node, "count(*) = 0 FROM $WORKERS");
my $id = 10;
foreach my $case ([ 'keyless', 'before-name' ], [ 'keyless', 'before-commit-record' ],
	[ 'keyed', 'before-commit-record' ])
{
	my ($table, $point) = @$case;
	my $victim = open_session($node, "SET lakefdw.injection_point = '$point';");
	my $rows = "SELECT count(*), sum(id) FROM $table";

	$id++;
	query("INSERT INTO $table VALUES ($id); SELECT pg_advisory_lock(hashtext('$point'))");
	send_sql($victim, "CALL lake.refresh_mirrors('$table');");
	wait_blocked($node, $victim) or die "not paused at $point";
	is(stored($table) eq query($rows), $point ne 'before-name', "the lake's state at $point");
	kill_backends($node, pid_of($victim));
	$control = open_session($node, 'SET client_min_messages = warning;');
	is(query("${rows}_lake"), query($rows), "$table is read exactly after a crash at $point");
	query("INSERT INTO $table VALUES (-$id); CALL lake.refresh_mirrors()");
	is(stored($table), query($rows), 'and the next refresh applies each change once');
}

sub crash_in_refresh
{
	my $command = shift;
	my $victim = open_session($node, "SET lakefdw.injection_point = 'before-commit-record';");

	query("SELECT pg_advisory_lock(hashtext('before-commit-record'))");
	send_sql($victim, $command);
	wait_blocked($node, $victim) or die 'not paused';
	kill_backends($node, pid_of($victim));
	$control = open_session($node, 'SET client_min_messages = warning;');
	return;
}

# The refresh that precedes the removal of a partition also writes uncommitted changes.
query(q{CREATE TABLE years (id int, at date, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);}
	  . join('', map { "CREATE TABLE year$_ PARTITION OF years FOR VALUES FROM ('200$_-01-01') TO ('200$_-12-31');" } 1, 2)
	  . q{INSERT INTO years VALUES (1, '2001-01-01'), (2, '2002-01-01'); SELECT lake.mirror('years', 'lake');
	SELECT lake.set_tiering('years', 'at', reset => '{keep_local,keep_lake}'); CALL lake.refresh_mirrors('years')});
my $uncommitted = "BEGIN; DELETE FROM years; INSERT INTO years VALUES (4, '2001-01-01'); DROP TABLE year1; COMMIT;";
crash_in_refresh($uncommitted);
query('DROP TABLE year2');
is(stored('years'), '2|3', 'a crash keeps none of those changes');

query(q{CREATE TABLE late AS SELECT 1 AS id, date '2000-01-01' AS at;
	SELECT lake.mirror('late', 'lake'); SELECT lake.set_tiering('late', 'at', '1 year', transparent => false);
	CALL lake.refresh_mirrors('late'); INSERT INTO late VALUES (2, '1999-01-01')});
crash_in_refresh("CALL lake.refresh_mirrors('late');");
query("CALL lake.refresh_mirrors('late')");
is(stored('late'), '2|3', 'a crash does not repeat a late row without a key');

query(q{CREATE TABLE ended AS SELECT 1 AS id; SELECT lake.mirror('ended', 'files');
	CALL lake.refresh_mirrors('ended'); INSERT INTO ended VALUES (2)});
crash_in_refresh("CALL lake.refresh_mirrors('ended');");
query("SELECT lake.drop_mirror('ended')");
is(stored('ended'), '2|3', 'a crashed refresh is rolled back before the mirror ends');

# A commit that arrives during a refresh, as a delayed request would.
my $refresher = open_session($node, "SET lakefdw.injection_point = 'before-put';");
query(q{CREATE FOREIGN TABLE other () SERVER files OPTIONS (namespace 'public', "table" 'keyless_lake');
	INSERT INTO keyless VALUES (100); SELECT pg_advisory_lock(hashtext('before-put'))});
send_sql($refresher, "CALL lake.refresh_mirrors('keyless');");
wait_blocked($node, $refresher);
query('INSERT INTO other VALUES (100); SELECT pg_advisory_unlock_all()');
like(result_of($refresher), qr/40001/, 'a refresh does not commit on top of other rows');
query('ALTER SYSTEM RESET lakefdw.mirror_interval; SELECT pg_reload_conf()');
catches_up('keyless');
is(stored('keyless'), query('SELECT count(*), sum(id) FROM keyless'), 'and the worker removes them');

# ---- databases ----

query('CREATE DATABASE plain');
$node->restart;
$control = open_session($node);
my $sessions = "sessions + xact_commit FROM pg_stat_database WHERE datname = 'plain'";
ok(await_pass(), 'the launcher finds the mirrors after a restart');
wait_until($node, "0 < $sessions");
wait_unused($node, 'plain');
$before = query("SELECT $sessions");
await_pass() foreach 1 .. 3;
is(query("SELECT $sessions"), $before, 'a database without mirrors is not visited again');

# ---- reloads ----

query('ALTER SYSTEM SET lakefdw.mirror_interval = 0');
$node->restart;
$control = open_session($node);
my $launcher = "FROM pg_stat_activity WHERE backend_type = 'lakefdw maintenance launcher'";
wait_until($node, "wait_event = 'Extension' $launcher");
query('INSERT INTO keyless VALUES (101); ALTER SYSTEM RESET lakefdw.mirror_interval');

# This has the effect of an earlier reload's signal that arrives late.
kill 'HUP', query("SELECT pid $launcher") || die 'no launcher is running';
ok(becomes('keyless', 'queued_rows = 0'), 'refreshes resume if the launcher reads the interval before the postmaster');

$node->stop;
done_testing();
