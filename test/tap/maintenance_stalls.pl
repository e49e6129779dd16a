# A table that stalls holds up neither the worker nor VACUUM, and
# lake.table_health() tells why a table is not being maintained.
use strict;
use warnings;
use IO::Socket::INET;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('maintenance_stalls', injection_points => 1, settings => [
	"shared_preload_libraries = 'lakefdw_test'", 'autovacuum = off',
	'lakefdw.maintenance_naptime = 100ms', 'lakefdw.maintenance_max_workers = 0' ]);
my $control = open_session($node);

sub query { return do_sql($control, "$_[0];"); }
sub append { return query("INSERT INTO t VALUES (1);" x $_[0]); }
sub obstacle { return query("SELECT maintenance_blocked_by FROM lake.table_health('t')"); }

query(q{CREATE FOREIGN TABLE t (id int) SERVER lake OPTIONS
	(namespace 'db', "table" 't', create_if_missing 'true')});
wait_until($node, "count(*) = 1 FROM pg_stat_activity WHERE backend_type ~ 'lakefdw.*launcher'");
like(obstacle(), qr/no worker runs.*maintenance_max_workers/, 'health tells that no worker runs');

# ---- copying rows ----

my $maintainer = open_session($node);
foreach my $point ('rewrite-planned', 'rewrite-written')
{
	append(10);
	query("SELECT pg_advisory_lock(hashtext('$point'))");
	send_sql($maintainer, "SET lakefdw.maintenance_lock_timeout = '1h';
		SET lakefdw.injection_point = '$point'; CALL lake.maintain('t');");
	wait_blocked($node, $maintainer);
	is(query("SELECT backend_xmin, backend_xid FROM pg_stat_activity WHERE pid = $maintainer->{pid}"),
		'|', "a compaction has no snapshot and no XID at $point");
	is(query("SELECT count(*) FROM lake.remove_orphan_files('t')"), 0, 'its files are not orphans');

	# These commits would delete the metadata file that the compaction started from.
	append(20);
	query('SELECT pg_advisory_unlock_all()');
	like(result_of($maintainer), qr/rewrite_data_files of public.t processed \d+ files/,
		'it commits, and reports its work');
}
is(query('SELECT count(*) FROM t'), 60, 'no row is lost');
is(query("SELECT count(*) FROM lake.maintenance_log WHERE status <> 'done'"), 0, 'nothing failed');

# ---- the time limit of a step ----

append(10);
query("BEGIN; SELECT lake.lock_table('t')");
like(do_sql($maintainer, "SET lakefdw.injection_point = 'maintenance-short-limit';
	CALL lake.maintain();"), qr/rewrite_data_files of public.t failed: .* time limit/,
	'a step that takes too long is canceled');
query('COMMIT');
$maintainer->{handle}->kill_kill;

# ---- a catalog that never answers ----

my $silent = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 16) or die $!;
my $url = 'http://127.0.0.1:' . $silent->sockport;

query("CREATE SERVER silent FOREIGN DATA WRAPPER lakefdw
	OPTIONS (catalog 'rest', uri '$url', stall_timeout '1h', retry_timeout '1h')");
query("SET check_function_bodies = off");
query("CREATE FOREIGN TABLE silent$_ (id int) SERVER silent
	OPTIONS (namespace 'db', \"table\" 't$_')") for 1 .. 3;
query("CALL lake.maintain('t')");
query('ALTER SYSTEM SET lakefdw.maintenance_max_workers = 1; SELECT pg_reload_conf()');
my $request = $silent->accept;
wait_until($node, "count(*) = 1 FROM pg_stat_activity WHERE backend_type ~ 'lakefdw.*worker'
	AND query ~ 'silent' AND wait_event_type = 'Extension' AND backend_xmin IS NULL");
pass('the worker waits without a snapshot');
is(obstacle(), '', 'nothing is wrong with the other table');
append(10);
wait_until($node, "count(*) < 10 FROM lake.data_files('t')");
is(query("SELECT count(*), min(sqlstate) FROM lake.maintenance_log WHERE name ~ 'silent'"), '1|08006',
	'which is compacted after one timeout');

# ---- functions that raise or catch a cancel ----

# Creates a table whose ANALYZE runs a PL/pgSQL block.
sub analyze_runs
{
	my ($name, $block) = @_;

	return query("BEGIN;
		CREATE FUNCTION $name(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN $block END';
		CREATE FOREIGN TABLE $name (id int) SERVER lake
			OPTIONS (namespace 'db', \"table\" '$name', create_if_missing 'true');
		CREATE STATISTICS $name ON ($name(id)) FROM $name;
		INSERT INTO $name SELECT generate_series(1, 1000); COMMIT");
}

query('SET client_min_messages = warning; DROP SERVER silent CASCADE');
analyze_runs('raises', 'RAISE query_canceled;');
wait_until($node, "count(*) > 0 FROM lake.maintenance_log WHERE name ~ 'raises' AND sqlstate = '57014'");
pass('a cancel ends only its step');

my $log_start = -s $node->logfile;
query("ALTER SYSTEM SET lakefdw.injection_point = 'maintenance-short-limit'; SELECT pg_reload_conf()");
analyze_runs('catches',
	'LOOP BEGIN PERFORM pg_sleep(60); EXCEPTION WHEN query_canceled THEN END; END LOOP;');
$node->wait_for_log(qr/FATAL: .*maintenance worker.*\n.*pg_sleep/, $log_start);
pass('a worker that ignores its time limit exits');

query('ALTER SYSTEM RESET lakefdw.injection_point');
query('ALTER SYSTEM SET lakefdw.maintenance_max_workers = 0');
$control->{handle}->kill_kill;
$node->stop('fast');
$node->append_conf('postgresql.conf', "shared_preload_libraries = ''");
$node->start;
$control = open_session($node);
like(obstacle(), qr/no worker runs.*shared_preload_libraries/, 'without preloading, health says so');
$control->{handle}->kill_kill;
done_testing();
