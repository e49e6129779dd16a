# REPACK loses no row of a mirror.  With CONCURRENTLY, it makes the source look empty to
# earlier snapshots, so a refresh must not take its snapshot before it has its locks.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my ($major) = (run_command([ 'postgres', '--version' ]))[0] =~ /(\d+)/;
plan skip_all => 'REPACK requires PostgreSQL 19' if $major < 19;

my $node = write_node('repack', settings => [
	"shared_preload_libraries = 'lakefdw'", 'lakefdw.maintenance_max_workers = 0',
	'wal_level = logical' ]);

sub sql { return $node->safe_psql('postgres', $_[0]); }

# Compares the mirror, and the rows that other engines see, with the table "twin".
sub check_mirror
{
	my ($name) = @_;
	my $digest = 'SELECT count(*), sum(hashtext((id, day, n)::text)) FROM';

	is(sql("$digest $_"), sql("$digest twin"), "$name: $_")
	  foreach 'events_lake', "lake.at(NULL::events_lake, ref => 'main')";
}

# Returns SQL that makes the same changes to the source and to its twin.
sub changes
{
	return join '', map {
		"UPDATE $_ SET n = n + 1 WHERE id % 4 = 0;
		DELETE FROM $_ WHERE id = (SELECT min(id) FROM $_ WHERE id % 2 = 0);
		INSERT INTO $_ SELECT max(id) + 2, max(day), 0 FROM $_;"
	} qw(events twin);
}

# The rows with odd keys are old.
sql(q{
	CREATE TABLE events (id int PRIMARY KEY, day date, n int);
	INSERT INTO events SELECT i, current_date - i % 2 * 100, 0 FROM generate_series(1, 1000) i;
	CREATE TABLE twin AS TABLE events;
	SELECT lake.mirror('events');
	CALL lake.refresh_mirrors()});
my ($writer, $repacker, $refresher) = map { open_session($node) } 1 .. 3;

foreach my $kind (qw(plain tiered))
{
	sql("SELECT lake.set_tiering('events', 'day', keep_local => '10 days', transparent => false)") if $kind eq 'tiered';

	do_sql($writer, 'BEGIN; LOCK events IN ACCESS SHARE MODE;');
	send_sql($repacker, 'REPACK (CONCURRENTLY) events;');
	wait_blocked($node, $repacker);
	send_sql($refresher, 'CALL lake.refresh_mirrors();');
	wait_blocked($node, $refresher);
	is(do_sql($writer, changes() . 'COMMIT;'), '', "$kind: the source changes after it was copied");
	is(result_of($repacker) . result_of($refresher), '', "$kind: REPACK and the refresh succeed");
	check_mirror("$kind, concurrently");

	sql(changes() . 'REPACK events USING INDEX events_pkey; REPACK; CALL lake.refresh_mirrors()');
	check_mirror("$kind, with the queue");
}
is(sql('SELECT count(*) FROM events WHERE id % 2 = 1'), 0, 'the old rows have left the source');

# REPACK would not see the moves of a transparent table's rows, so there are none while it runs.
sql(q{
	SELECT lake.set_tiering('events', transparent => true);
	CALL lake.refresh_mirrors();
	SELECT FROM events WHERE id = 7 FOR UPDATE});
my $hot_rows = "SELECT hot_rows FROM lake.tier_counts('events')";
my $before = sql($hot_rows);

# An open transaction keeps REPACK from its first snapshot, without keeping other sessions from the table.
do_sql($writer, 'BEGIN; SELECT pg_current_xact_id();');
send_sql($repacker, 'REPACK (CONCURRENTLY) events;');
$node->poll_query_until('postgres', "SELECT count(*) = 1 FROM pg_replication_slots WHERE plugin IS NOT NULL")
  or die 'REPACK has no slot';
like(($node->psql('postgres', 'UPDATE events SET n = n + 1 WHERE id = 9'))[2],
	qr/while REPACK is copying it/, 'a recall fails during REPACK');
sql('CALL lake.refresh_mirrors()');
is(sql($hot_rows), $before, 'an eviction is postponed');
do_sql($writer, 'COMMIT;');
is(result_of($repacker), '', 'REPACK of a transparent table succeeds');
sql(join '', map { "UPDATE $_ SET n = n + 1 WHERE id = 9;" } qw(events twin));
sql('CALL lake.refresh_mirrors()');
is(sql($hot_rows), $before - 1, 'rows move again afterward');
check_mirror('transparent');

$node->stop;
done_testing();
