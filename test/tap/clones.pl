# Clones during concurrent commits, crashes and restores, and the background worker's
# deletion of the files that they held.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('clones', injection_points => 1, settings => [
	"shared_preload_libraries = 'lakefdw_test'", 'restart_after_crash = on',
	'client_min_messages = warning', 'lakefdw.maintenance_naptime = 100ms',
	'lakefdw.maintenance_max_workers = 0', 'wal_level = replica', 'max_wal_senders = 4' ]);
my $database = 'postgres';

sub query { return $node->safe_psql($database, $_[0]); }
sub files { return join '', sort `find '$node->{warehouse}' -type f`; }

# Returns the tables of a schema with their rows.
sub contents
{
	my ($schema) = @_;

	return query("SELECT format('SELECT %L, array_agg(t ORDER BY id) FROM %s t', relname,
		oid::regclass) FROM pg_class WHERE relnamespace = '$schema'::regnamespace
		ORDER BY relname \\gexec") =~ tr/\n"/ /dr;
}

sub clean_up
{
	return query("SELECT lake.expire_snapshots(ftrelid, now() + '1 hour') FROM pg_foreign_table;
		SELECT lake.remove_orphan_files(ftrelid, dry_run => false) FROM pg_foreign_table;
		SELECT lake.process_deletions()");
}

# ---- a schema is cloned at one instant ----

query('CREATE SCHEMA shop;' . join '', map { "
	CREATE TABLE shop.$_ (id int PRIMARY KEY) USING iceberg;
	INSERT INTO shop.$_ VALUES (1);" } 'a', 'b', 'c');
my ($session, $control) = pause_call($node, 'cloned-table',
	"SELECT count(*) FROM lake.clone_schema('shop', 'trial')");
query('BEGIN; UPDATE shop.a SET id = 2; UPDATE shop.b SET id = 2; COMMIT');
$control->{handle}->finish;
is(result_of($session), 3, 'a schema is cloned while two of its tables are changed');
$session->{handle}->finish;
clean_up();
is(contents('trial'), 'a|{(1)} b|{(1)} c|{(1)}', '... and no clone has the change');

# ---- a merge is atomic ----

query('INSERT INTO trial.a VALUES (3); ALTER TABLE trial.a ADD n int DEFAULT 7;
	INSERT INTO trial.b VALUES (3);
	DROP TABLE trial.c; CREATE TABLE trial.c (id int PRIMARY KEY) USING iceberg;
	INSERT INTO trial.c VALUES (3);
	CREATE TABLE trial.d USING iceberg AS SELECT 3 AS id');
my $MERGE = "SELECT string_agg(action, ' ') FROM lake.merge_schema('trial')";
my $unmerged = [ contents('shop'), contents('trial') ];
foreach my $point (qw(merged-table after-put after-swap before-commit-record))
{
	($session, $control) = pause_call($node, $point, $MERGE);
	kill_backends($node, pid_of($session));
	$_->{handle}->finish foreach $session, $control;
	query('SELECT lake.process_deletions()');
	is_deeply([ contents('shop'), contents('trial') ], $unmerged,
		"a merge that is killed at $point changes no table");
}
is(query($MERGE), 'merged merged overwritten created', 'the merge can be repeated');
crash($node);
clean_up();
my $merged = 'a|{(2,7),(3,7)} b|{(2),(3)} c|{(3)} d|{(3)}';
is(contents($_), $merged, "... and all of it survives a crash in $_") foreach 'shop', 'trial';

# ---- a reserved range of ids is durable ----

query('CREATE SCHEMA ids; CREATE TABLE ids.t (id serial) USING iceberg; INSERT INTO ids.t DEFAULT VALUES');
$node->backup('base');
my $standby = PostgreSQL::Test::Cluster->new('standby');
$standby->init_from_backup($node, 'base', has_streaming => 1);
$standby->start;
query("SELECT lake.clone_table('ids.t', 'ids.c')");
my $POSITION = 'SELECT last_value FROM ids.t_id_seq';
my $reserved = query($POSITION);
cmp_ok($reserved, '>', 1000, 'the source skips more ids than nextval() has logged');
$node->wait_for_catchup($standby);
is($standby->safe_psql($database, $POSITION), $reserved, '... also on a standby');
$standby->stop;
crash($node);
is(query("SELECT nextval('ids.t_id_seq')"), $reserved + 1, '... and after a crash');

# ---- dump and restore ----

# Only holds keep the files of shop.b and shop.d.  Those of "spare" are due for deletion.
my $dropped_file = query("SELECT file_path FROM lake.files('shop.d')");
query("TRUNCATE shop.b; DROP TABLE shop.d; SELECT lake.clone_table('trial.b', 'second');
	SELECT lake.clone_table('shop.a', 'spare'); INSERT INTO spare VALUES (9)");
my $spare_file = query("SELECT file_path FROM lake.files('spare')
	EXCEPT SELECT file_path FROM lake.files('shop.a')");
query('DROP TABLE spare');
my $CLONES = 'SELECT clone, is_dropped, source, depth, snapshot_id FROM lake.clones
	ORDER BY 1, 3, 5';
my ($clones, $files) = (query($CLONES), files());
my $dump = PostgreSQL::Test::Utils::tempdir() . '/dump';
$node->command_ok([ 'pg_dump', '-Fc', '-f', $dump, 'postgres' ], 'a dump');
query('CREATE DATABASE restored');
$database = 'restored';

# A dump does not name the version that has injection points.
$node->append_conf('postgresql.conf', "shared_preload_libraries = 'lakefdw'");
$node->restart;
$node->command_ok([ 'pg_restore', '-e', '-d', $database, $dump ], '... is restored');
is(query($CLONES), $clones, '... with its holds');

foreach my $sql ($MERGE, "SELECT lake.clone_table('shop.a', 'x')",
	'SELECT lake.process_deletions()')
{
	like(($node->psql($database, $sql))[2], qr/claim_catalog/, "an unclaimed copy refuses $sql");
}
wait_unused($node, $database);
query('CREATE DATABASE discarded TEMPLATE restored');
like(($node->psql('discarded',
	'DROP SCHEMA trial, shop CASCADE; SELECT lake.process_deletions()'))[2],
	qr/claim_catalog/, '... even after dropping its clones');
is(files(), $files, '... and deletes nothing');

wait_unused($node, $_) foreach 'discarded', 'postgres';
query('DROP DATABASE discarded; DROP DATABASE postgres');
query('SELECT lake.claim_catalog()');
clean_up();
ok(!-e $spare_file, 'after the claim, the files of a dropped clone are deleted');
is(contents('trial'), $merged, '... but not those that other clones hold');
is(query("SELECT nextval('ids.c_id_seq'), nextval('ids.t_id_seq')"), '2|' . ($reserved + 2),
	'restored sequences stay in their ranges');
is(query("TRUNCATE ids.t RESTART IDENTITY;
	SELECT nextval('ids.t_id_seq') FROM lake.revert_snapshot('ids.t', ref => 'main')"), $reserved + 1,
	'... which are still recorded');
query('INSERT INTO trial.b VALUES (4)');
is(query($MERGE), 'unchanged merged unchanged unchanged', 'a restored schema can be merged');
clean_up();
is(contents('shop'), 'a|{(2,7),(3,7)} b|{(4)} c|{(3)}', '... from its original base');
is(contents('public'), 'second|{(2),(3)}', '... and the clone of a clone keeps its rows');

# ---- the worker frees the space ----

my @held = ($dropped_file, split /\n/, query("SELECT file_path FROM lake.files('second')"));
query(q{SELECT lake.set_properties('shop.b',
		'{"history.expire.max-snapshot-age-ms": "0", "lakefdw.maintenance.enabled": "true"}');
	ALTER SYSTEM SET lakefdw.maintenance_max_workers = 1; SELECT pg_reload_conf()});
ok(poll('a visit', sub { query("SELECT count(*) FROM lake_private.maintenance_schedule
		WHERE relid = 'shop.b'::regclass AND failures = 0 AND review_at > now()") }),
	'the worker has finished with a source');
is_deeply([ grep { -e } @held ], \@held, '... and has kept the files of its clones');
query('DROP SCHEMA trial CASCADE; DROP TABLE second');
ok(poll('deletions', sub { !-e $dropped_file }), 'without clones, it frees a dropped source');
ok(poll('expiration', sub { !grep { -e } @held }), '... and the old files of an idle one')
	or diag query('TABLE lake.maintenance_log; TABLE lake.clones');
is(contents('shop'), 'a|{(2,7),(3,7)} b|{(4)} c|{(3)}', '... which keeps its rows');

$node->stop;
done_testing();
