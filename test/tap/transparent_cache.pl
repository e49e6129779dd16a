# A session caches the boundary of a transparent table and the range of its cold keys.  It cannot
# rely on invalidations, so a standby and a parallel worker must each find the values that belong to
# the snapshot.  A stale value would hide cold rows.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $dir = PostgreSQL::Test::Utils::tempdir();
my $primary = lake_node('primary', "shared_preload_libraries = 'lakefdw'", 'lakefdw.maintenance_max_workers = 0',
	'wal_level = replica', 'max_wal_senders = 5', 'wal_keep_size = 1GB', 'hot_standby_feedback = on',
	'max_standby_streaming_delay = -1', 'plan_cache_mode = force_generic_plan');

# Rows 10 and 11 are cold.  In a parallel worker, ids_above() plans and runs a query of its own.
$primary->safe_psql('postgres', "
	CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$dir/lake');
	CREATE TABLE events (id int PRIMARY KEY, at date);
	INSERT INTO events VALUES (10, '2000-01-01'), (11, '2000-01-01'), (20, current_date - 50), (30, current_date),
		(31, current_date);
	SELECT lake.mirror('events', 'lake'), lake.set_tiering('events', 'at', '90 days');
	CALL lake.refresh_mirrors();
	CREATE FUNCTION ids_above(int) RETURNS int[] STABLE PARALLEL SAFE LANGUAGE plpgsql AS
		'BEGIN RETURN ARRAY(SELECT id FROM events WHERE id > \$1 ORDER BY id); END'");
$primary->backup('base');
my $standby = PostgreSQL::Test::Cluster->new('standby');
$standby->init_from_backup($primary, 'base', has_streaming => 1);
$standby->start;

my $PREPARE = '
	PREPARE above(int) AS SELECT ARRAY(SELECT id FROM events WHERE id > $1 ORDER BY id);
	PREPARE newest AS SELECT id FROM events ORDER BY id DESC LIMIT 1;
	PREPARE by_key(int) AS SELECT count(*) FROM events WHERE id = $1;
	PREPARE scanned(int) AS SELECT id FROM events WHERE id > $1 ORDER BY id;
	PREPARE called(int) AS SELECT ids_above($1 + n) FROM generate_series(0, 1) n;';
my $FORCE = $primary->safe_psql('postgres',
	"SELECT name FROM pg_settings WHERE name IN ('force_parallel_mode', 'debug_parallel_query')");

# Returns a session with the prepared statements, and optionally a snapshot that it keeps.
sub reader
{
	my ($node, $settings, $keeps_snapshot) = @_;

	return open_session($node, $settings . $PREPARE . ($keeps_snapshot ? 'BEGIN ISOLATION LEVEL REPEATABLE READ;' : ''));
}

my (%fresh, %old);
foreach my $kind ([ 'standby', $standby, '' ], [ 'parallel worker', $primary, "SET $FORCE = on;" ],
	[ 'parallel worker on a standby', $standby, "SET $FORCE = on;" ])
{
	my ($name, $node, $settings) = @$kind;

	$fresh{$name} = reader($node, $settings);
	$old{$name} = reader($node, $settings, 1);
}

# Checks that each session in a hash finds exactly these ids above 15, by each statement.
sub all_find
{
	my ($sessions, $when, @ids) = @_;
	my $array = '{' . join(',', @ids) . '}';
	my $statements = 'EXECUTE above(15); EXECUTE newest; EXECUTE scanned(15); EXECUTE called(15);'
	  . join('', map { "EXECUTE by_key($_);" } @ids);

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	is(do_sql($sessions->{$_}, $statements), join("\n", $array, $ids[-1], @ids, $array, $array, (1) x @ids), "$_: $when")
	  foreach sort keys %$sessions;
	return;
}

sub change
{
	my ($sql) = @_;
	my $output = $primary->safe_psql('postgres', $sql);

	$primary->wait_for_catchup($standby);
	return $output;
}

sub opens_lake
{
	my ($session, $bound) = @_;

	return do_sql($session, "EXPLAIN (ANALYZE, FORMAT JSON) EXECUTE scanned($bound);") =~ /Snapshot Id/ ? 1 : 0;
}

all_find($_, 'at first', 20, 30, 31) foreach \%fresh, \%old;
ok(!opens_lake($fresh{standby}, 15), 'the standby leaves out the lake for keys above the range');
like(do_sql($fresh{$_}, "EXPLAIN ANALYZE EXECUTE scanned(15); EXPLAIN ANALYZE EXECUTE called(15);"),
	qr/Workers Launched: 1.*Workers Launched: 1/s, "a $_ runs the queries")
  foreach grep { /parallel/ } sort keys %fresh;

# ---- evictions move the boundary and widen the range ----

is(change("INSERT INTO events VALUES (40, '2000-01-01');
	SELECT FROM lake.set_tiering('events', keep_local => '30 days');
	CALL lake.refresh_mirrors();
	SELECT cold_rows > 2 FROM lake.tier_counts('events')") =~ s/\s//gr, 't', 'more rows have become cold');
all_find(\%fresh, 'after an eviction', 20, 30, 31, 40);

# A new lock makes these sessions handle their invalidations now, so they cache the old values again.
do_sql($_, 'SELECT FROM pg_seclabel LIMIT 0;') foreach values %old;
all_find(\%old, 'under a snapshot from before the eviction', 20, 30, 31);
do_sql($_, 'COMMIT;') foreach values %old;
all_find(\%old, 'once that snapshot has ended', 20, 30, 31, 40);

# Without the old snapshots, the late row can leave too.
wait_until($primary, 'NOT EXISTS (SELECT FROM pg_stat_replication WHERE age(backend_xmin) > 0)');
is(change("CALL lake.refresh_mirrors(); SELECT * FROM lake.tier_counts('events')"), '2|4', 'all old rows are cold');
all_find(\%fresh, 'after the highest key has become cold', 20, 30, 31, 40);
ok(opens_lake($fresh{standby}, 35) && !opens_lake($fresh{standby}, 41), 'the standby has the wider range');

# ---- the cached rows move, and other rows take their places ----

change('VACUUM lake_private.key_summaries, lake_private.cold_versions, lake_private.mirror_state, lake.iceberg_tables');
change("INSERT INTO events VALUES (50, '2000-01-01')");
wait_until($primary, 'NOT EXISTS (SELECT FROM pg_stat_replication WHERE age(backend_xmin) > 0)');
is(change("CALL lake.refresh_mirrors(); SELECT * FROM lake.tier_counts('events')"), '2|5', 'another row is cold');
all_find(\%fresh, 'after VACUUM and an eviction', 20, 30, 31, 40, 50);

# ---- another engine's commit makes the range useless ----

# That engine replaces the catalog's entry with plain SQL, here by a copy of the same metadata.
my $location = $primary->safe_psql('postgres', 'SELECT metadata_location FROM lake.iceberg_tables');
my $copy = $location =~ s/\.metadata\.json$/-other.metadata.json/r;
ok(!opens_lake($fresh{standby}, 60), 'the standby trusts the range');
system_or_bail('cp', map { s{^file://}{}r } $location, $copy);
change("UPDATE lake.iceberg_tables SET previous_metadata_location = metadata_location, metadata_location = '$copy'");
ok(opens_lake($fresh{standby}, 60), '... until another engine commits');
all_find(\%fresh, "after another engine's commit", 20, 30, 31, 40, 50);

$_->{handle}->finish foreach values %fresh, values %old;
$standby->stop;
$primary->stop;
done_testing();
