# lake.maintain() and the background worker yield to other sessions, recover from
# being killed, and leave standbys and copies alone.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('maintenance', injection_points => 1, streaming => 1, settings => [
	"shared_preload_libraries = 'lakefdw_test'", 'restart_after_crash = on',
	'max_connections = 20', 'lakefdw.maintenance_naptime = 100ms',
	'lakefdw.maintenance_max_workers = 0', 'lakefdw.maintenance_lock_timeout = 10min' ]);
my ($control, $keeper, $writer) = map { open_session($node) } 1 .. 3;
my $WORKERS = "pg_stat_activity WHERE backend_type = 'lakefdw maintenance worker'";

# Returns SQL that creates a table with six files.  Only then is maintenance enabled.
sub table_sql
{
	my ($name) = @_;

	return qq{CREATE FOREIGN TABLE $name (id int) SERVER lake OPTIONS (namespace 'db',
		"table" '$name', create_if_missing 'true', properties
		'{"history.expire.max-snapshot-age-ms": "0", "lakefdw.maintenance.enabled": "false"}');} .
		join('', map { "INSERT INTO $name VALUES ($_), (-$_);" } 1 .. 6) .
		qq{SELECT FROM lake.set_properties('$name', '{"lakefdw.maintenance.enabled": "true"}');
		DELETE FROM lake_private.maintenance_schedule WHERE relid = '$name'::regclass;};
}

sub query { return do_sql($control, "$_[0];"); }
sub hold { return query("SELECT pg_advisory_lock(hashtext('$_[0]'))"); }
sub release { return query('SELECT pg_advisory_unlock_all()'); }
sub files_of { return query("SELECT data_files FROM lake.table_health('$_[0]')"); }
sub configure { return query("ALTER SYSTEM SET lakefdw.$_[0]; SELECT pg_reload_conf()"); }

# Starts maintenance of a table, and pauses it until release is called.
sub pause_at
{
	my ($point, $table) = @_;

	hold($point);
	send_sql($keeper, "SET client_min_messages = warning;
		SET lakefdw.injection_point = '$point'; CALL lake.maintain('$table');");
	wait_blocked($node, $keeper) or die "not paused at $point";
	return;
}

# ---- transactions that are open before maintenance ----

query(table_sql('early'));
do_sql($keeper, "SET lakefdw.maintenance_lock_timeout = '20ms';");
foreach my $begin ("; SELECT lake.overwrite('early', 'SELECT 0', 'id = -1')",
	' ISOLATION LEVEL SERIALIZABLE; TABLE early')
{
	do_sql($writer, "BEGIN$begin;");
	like(do_sql($keeper, "CALL lake.maintain('early');"), qr/postponed rewrite_data_files/,
		"maintenance yields to BEGIN$begin");
	is(do_sql($writer, 'UPDATE early SET id = id WHERE id = 2; COMMIT;'), '', 'which commits');
}
do_sql($writer, 'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1;');
do_sql($control, 'BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT 1;');
like(do_sql($keeper, "CALL lake.maintain('early'); RESET ALL;"), qr/rewrite_data_files .* processed/,
	'neither REPEATABLE READ nor an unrelated SERIALIZABLE transaction delays it');
do_sql($control, 'COMMIT;');
is(do_sql($writer, 'DELETE FROM early WHERE id = 3; COMMIT; SELECT sum(id) FROM early;'), -2,
	'and can delete compacted rows because their history has not expired');

# ---- transactions that start during maintenance ----

query(table_sql($_)) foreach qw(during late fixed);
pause_at('maintenance-prepared', 'during');
is(query('SELECT pid, rel, operation, phase FROM lake.stat_progress'),
	"$keeper->{pid}|during|rewrite_data_files|waiting for writers", 'progress is shown');
is(query('CREATE ROLE visitor; SET ROLE visitor; TABLE lake.stat_progress; RESET ROLE'), '',
	'but not to other roles');
is(do_sql($writer, 'DELETE FROM during WHERE id = -4;'), '', 'the copy does not block a DELETE');
release();
is(result_of($keeper) . files_of('during'), 1, 'nor does the DELETE prevent compaction');
is(query('SELECT sum(id) FROM during; TABLE lake.stat_progress'), 4, 'the row stays deleted');

pause_at('maintenance-locked', 'late');
is(do_sql($writer, 'BEGIN; DELETE FROM late WHERE id = -4;'), '', 'a DELETE does not wait');
release();
is(result_of($keeper) . do_sql($writer, 'COMMIT;'), '', 'and commits');
is(files_of('late') . query('SELECT sum(id) FROM late'), '14', 'on the compacted file');
my $fixed = 'BEGIN ISOLATION LEVEL SERIALIZABLE; DELETE FROM fixed WHERE id = %d; COMMIT;';
pause_at('maintenance-locked', 'fixed');
send_sql($writer, sprintf($fixed, 1));
wait_blocked($node, $writer) or die 'the writer does not wait';
release();
is(result_of($keeper) . files_of('fixed'), 1, 'a waiting SERIALIZABLE transaction does not starve compaction');
like(result_of($writer), qr/ERROR:  40001/, 'it has to retry');
is(do_sql($writer, sprintf($fixed, 1)), '', 'and then succeeds');

# ---- interrupted runs ----

query(table_sql('killed'));
like(do_sql($keeper, "SET lakefdw.injection_fault = 'write ENOSPC 1';
	CALL lake.maintain('killed'); RESET ALL;"), qr/No space.*ERROR/s, 'a full disk is reported');
pause_at('after-put', 'killed');
query("SELECT pg_cancel_backend($keeper->{pid})");
like(result_of($keeper), qr/ERROR:  57014/, 'a cancel ends the call');
is(query("SELECT count(*) FROM pg_locks WHERE pid = $keeper->{pid}"), 0, 'and releases its locks');
pause_at('after-put', 'killed');
kill_backends($node, $keeper->{pid});
$control = open_session($node);
is(files_of('killed'), 6, 'the table is unchanged after kill -9');
isnt(query("SELECT count(*) FROM lake.remove_orphan_files('killed')"), 0, 'but has orphans');
my ($foreign) = map { s/[^\/]*$/other.orc/r } grep { /parquet$/ } all_files($node, 'killed');
write_file($foreign, 'x');
utime 0, 0, $foreign;
$node->backup('backup');

# ---- the worker ----

lake_table($node, 'imported');
query("INSERT INTO imported VALUES ($_)") foreach 1 .. 6;
# A worker reads this when it starts, so set it before there are any.
query("ALTER DATABASE postgres SET lakefdw.injection_point = 'maintenance-prepared'");
configure('maintenance_max_workers = 2');
ok(poll('the cleanup', sub { 1 == grep { /parquet/ } all_files($node, 'killed') }),
	'the worker compacts, expires, and deletes expired files and orphans');
ok(-e $foreign, 'except those of other engines');
is(query('SELECT count(*) FROM killed'), 12, 'the rows are intact');
is(files_of('imported'), 6, 'a table of another engine is left alone');

query('DROP FOREIGN TABLE early, during, late, fixed');
hold('maintenance-prepared');
query(table_sql('altered'));
wait_until($node, "count(*) = 1 FROM $WORKERS AND wait_event = 'advisory'");
is(query('ALTER FOREIGN TABLE altered ALTER id SET STORAGE plain'), '', 'the worker yields to DDL');
release();
ok(wait_until($node, "bool_or(message LIKE 'canceled because%') AND bool_or(status = 'done')
	FROM lake.maintenance_log WHERE rel = 'altered'::regclass AND automatic"), 'and tries again');

# ANALYZE runs a function that does not return.
query('CREATE ROLE keeper LOGIN; CREATE DATABASE doomed OWNER keeper');
$node->safe_psql('doomed', "CREATE EXTENSION lakefdw VERSION 'test';
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$node->{warehouse}');" .
	table_sql('slow') . "CREATE FUNCTION stall(int) RETURNS int IMMUTABLE LANGUAGE plpgsql
		AS 'BEGIN PERFORM pg_sleep(1000); END';
	CREATE STATISTICS stall ON stall(id) FROM slow;
	INSERT INTO slow SELECT generate_series(1, 100)");
ok(wait_until($node, "count(*) = 1 FROM $WORKERS AND wait_event = 'PgSleep'"), 'it runs ANALYZE');
is(($node->psql('postgres', 'DROP DATABASE doomed', extra_params => ['-Ukeeper']))[2], '',
	"it yields to the owner's DROP DATABASE");
$node->stop;

# ---- standbys and copies ----

my $copy = PostgreSQL::Test::Cluster->new('copy');
$copy->init_from_backup($node, 'backup', has_streaming => 1);
$copy->append_conf('postgresql.conf', 'lakefdw.maintenance_max_workers = 1');
$copy->start;
is($copy->safe_psql('postgres', "SELECT count(*) FROM pg_stat_activity
	WHERE backend_type LIKE 'lakefdw%'"), 0, 'a standby has no launcher');
$copy->promote;
ok(wait_until($copy, "bool_or(rel IS NULL) AND bool_and(status = 'failed') AND
	bool_or(message LIKE '%might be a copy%') FROM lake.maintenance_log WHERE automatic"),
	'an unclaimed copy only logs why it does nothing');

# pg_upgrade starts its servers with -b.
$copy->stop;
system_or_bail('pg_ctl', 'start', '-D', $copy->data_dir, '-l', $copy->logfile,
	'-o', '-b -c log_min_messages=debug1');
system_or_bail('pg_ctl', 'stop', '-D', $copy->data_dir);
ok(slurp_file($copy->logfile) !~ /registering background worker "lakefdw/,
	'there is no launcher during pg_upgrade');

done_testing();
