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

$node->stop;
done_testing();
