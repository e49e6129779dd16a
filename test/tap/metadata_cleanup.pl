# Commits delete superseded metadata files, except those that snapshots,
# standbys, backups or other tables need.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('primary', streaming => 1, settings => [
	"lakefdw.deletion_delay = '3d'", 'max_standby_streaming_delay = 0' ]);

# The current version, ten in its log, and a batch that awaits deletion
my $LIMIT = 1 + 10 + 4;

sub sql { return $node->safe_psql('postgres', $_[0]); }
sub append { return sql("INSERT INTO $_[0] VALUES (1);" x $_[1]); }
sub versions { return scalar grep { /\.metadata\.json$/ } all_files($node, $_[0]); }
sub current { return metadata_location($node, $_[0]) =~ s/^file://r; }

sub create
{
	my ($name) = @_;

	sql("CREATE FOREIGN TABLE $name (id int) SERVER lake OPTIONS (namespace 'db', \"table\" '$name',
		create_if_missing 'true', location '$node->{warehouse}/db/$name')");
	return;
}

create('t');
sql("CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$node->{warehouse}');
	CREATE FOREIGN TABLE f (id int) SERVER files OPTIONS (namespace 'db', \"table\" 'f', create_if_missing 'true')");

# ---- snapshots ----

foreach my $table ('t', 'f')
{
	append($table, 20);
	cmp_ok(versions($table), '<=', $LIMIT, "$table: commits delete old versions");

	my $reader = open_session($node, "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE $table;");
	append($table, 20);
	is(do_sql($reader, "SELECT count(*) FROM $table; COMMIT;"), 20, '... but not that of an old snapshot');
	do_sql($reader, "BEGIN; INSERT INTO $table VALUES (2); UPDATE $table SET id = 3 WHERE id = 2;");
	append($table, 50);
	is(do_sql($reader, "SELECT count(*) FROM $table; ROLLBACK;"), 91, '... nor that of an idle writer');

	cmp_ok(versions($table), '<=', 2 * $LIMIT + 12, '... while the later versions are deleted');

	# An active query can take a new snapshot at any time.
	my $blocker = open_session($node, 'SELECT pg_advisory_lock(1);');
	send_sql($reader, 'SELECT pg_advisory_xact_lock(1);');
	wait_blocked($node, $reader) or die 'the query does not wait';
	append($table, 50);
	do_sql($blocker, 'SELECT pg_advisory_unlock(1);');
	result_of($reader);

	my $backlog = versions($table);
	append($table, 1);
	is(versions($table), $backlog + 1 - 32, '... and a commit deletes only a limited number at once');
	sql('SELECT lake.process_deletions()');
	is(versions($table), 11, '... lake.process_deletions() deletes the rest');

	# A transaction that has only inserted rows holds no snapshot.
	foreach my $next ('', "INSERT INTO $table VALUES (4);", "DELETE FROM $table WHERE id = 4;",
		"SELECT lake.create_tag('$table', 'tag');")
	{
		do_sql($reader, "BEGIN; INSERT INTO $table VALUES (4);");
		append($table, 16);
		unlike(do_sql($reader, "$next COMMIT;"), qr/ERROR/, "... an insert outlives its base: $next COMMIT");
	}
}

# ---- idle transactions ----

create('idle');
append('idle', 1);
sql('CREATE TABLE heap (id int)');
foreach my $level ('READ COMMITTED', 'REPEATABLE READ')
{
	my $rows = sql('SELECT count(*) FROM idle');
	my $idle = open_session($node, "BEGIN ISOLATION LEVEL $level; INSERT INTO heap VALUES (1);");

	append('idle', 60);
	cmp_ok(versions('idle'), '<=', 2 * $LIMIT, "an idle transaction in $level keeps few versions");
	is(do_sql($idle, 'SELECT count(*) FROM idle; COMMIT;'), $level =~ /COMMITTED/ ? $rows + 60 : $rows,
		'... including its own');
}

my $rows = sql('SELECT count(*) FROM idle');
my $exporter = open_session($node, 'BEGIN ISOLATION LEVEL REPEATABLE READ;');
my $snapshot = do_sql($exporter, 'SELECT pg_export_snapshot();');
append('idle', 20);
my $importer = open_session($node, "BEGIN ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT '$snapshot';");
do_sql($exporter, 'COMMIT;');
append('idle', 20);
is(do_sql($importer, 'SELECT count(*) FROM idle; COMMIT;'), $rows, 'an imported snapshot keeps its version');

# ---- other users of a file ----

my $fixed = current('t');
sql("CREATE FOREIGN TABLE fixed (id int) SERVER lake OPTIONS (metadata_location '$fixed')");
append('t', 1);
my $registered = current('t');
sql("SELECT lake.register_table('lake', 'db.twin', '$registered')");
append('t', 20);
ok(-e $fixed && -e $registered, 'versions that a foreign table or another entry points to are kept');

lake_table($node, 'adopted', properties => { 'write.metadata.previous-versions-max' => 1,
		'write.metadata.delete-after-commit.enabled' => 'true' });
my $first = current('adopted');
append('adopted', 10);
ok(-e $first, 'so is a version that another catalog may use');

create('delayed');
sql("SET lakefdw.metadata_deletion_delay = '1h';" . 'INSERT INTO delayed VALUES (1);' x 20);
is(versions('delayed'), 21, 'lakefdw.metadata_deletion_delay keeps all versions');
sql(q{SELECT lake.set_properties('delayed', '{"gc.enabled": "false"}')});
append('delayed', 1);
is(versions('delayed'), 23, 'so does gc.enabled');

create('reached');
sql("CREATE SERVER remote FOREIGN DATA WRAPPER lakefdw
	OPTIONS (catalog 'rest', uri 'http://127.0.0.1:1', allowed_locations '$node->{warehouse}/db/reached')");
append('reached', 30);
cmp_ok(versions('reached'), '<=', $LIMIT, 'another server does not keep commits from deleting versions');
sql('DROP SERVER remote');

# ---- backups ----

create('b');
append('b', 3);
my $backed_up = current('b');
append('b', 3);
sql("SELECT lake.expire_snapshots('b', now())");
append('b', 20);
ok(!-e $backed_up, 'the version of a backup is deleted');
sql("UPDATE lake.iceberg_tables SET metadata_location = '$backed_up' WHERE table_name = 'b';
	SELECT lake.claim_catalog()");
is(sql('SELECT count(*) FROM b'), 3, '... but can be repaired, although its snapshot has expired');

# ---- commits during a deletion run ----

create('raced');
append('raced', 2);
my $retained = current('raced');
sql("SELECT lake.expire_snapshots('raced', now())");
my $cleaner = open_session($node,
	"SET lakefdw.deletion_delay = 0; BEGIN; SELECT lake.process_deletions('lake');");
append('raced', 11);
do_sql($cleaner, "COMMIT; SELECT lake.process_deletions('lake');");
ok(!-e $retained, 'a version that leaves the log during a deletion run is queued again');

# ---- a standby without feedback ----

create('s');
append('s', 1);
$node->backup('base');
my $standby = PostgreSQL::Test::Cluster->new('standby');
$standby->init_from_backup($node, 'base', has_streaming => 1);
# Otherwise replay could cancel the very statement that resumes it.
$standby->append_conf('postgresql.conf', 'max_standby_streaming_delay = -1');
$standby->start;
$node->wait_for_catchup($standby);
$standby->safe_psql('postgres', 'SELECT pg_wal_replay_pause()');
wait_until($standby, "pg_get_wal_replay_pause_state() = 'paused'");
append('s', 20);
is($standby->safe_psql('postgres', 'SELECT count(*) FROM s'), 1, 'a lagging standby keeps its version');
$standby->safe_psql('postgres', 'SELECT pg_wal_replay_resume()');
$node->wait_for_catchup($standby);
append('s', 1);
cmp_ok(versions('s'), '<=', $LIMIT, '... until it has caught up');

# The primary knows nothing of a disconnected standby that has no slot.
my $state = "SELECT count(*), (SELECT count(*) FROM lake.snapshots('s')) FROM s";
$node->wait_for_catchup($standby);
my $replayed = $standby->safe_psql('postgres', $state);
my $version = metadata_location($standby, 's') =~ s/^file://r;
$standby->safe_psql('postgres', "ALTER SYSTEM SET primary_conninfo = ''; SELECT pg_reload_conf()");
wait_until($node, 'count(*) = 0 FROM pg_stat_replication');
append('s', 20);
ok(!-e $version, 'the version of a disconnected standby is deleted');
is($standby->safe_psql('postgres', $state), $replayed, '... but the standby derives it from a later one');
is($standby->safe_psql('postgres', "SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0;
	SET min_parallel_table_scan_size = 0; $state"), $replayed, '... also for a parallel query');
ok(!-e $version, '... without writing it');
$standby->safe_psql('postgres', 'ALTER SYSTEM RESET primary_conninfo; SELECT pg_reload_conf()');
$node->wait_for_catchup($standby);

my $before = versions('s');
$standby->promote;
$standby->safe_psql('postgres', 'INSERT INTO s VALUES (1);' x 10);
is(versions('s'), $before + 10, 'a promoted standby deletes nothing before the claim');

sql("SELECT lake.process_deletions('files'); SELECT pg_create_physical_replication_slot('offline', true)");
append('f', 10);
is(versions('f'), 21, 'the slot of a disconnected standby keeps all versions');

done_testing();
