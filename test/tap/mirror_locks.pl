# Commands that lock a mirror neither deadlock with those that wait for it, nor escape lock_timeout.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(sleep);

my $node = write_node('mirror_locks', settings => [ "shared_preload_libraries = 'lakefdw'",
	'lakefdw.maintenance_max_workers = 0', 'client_min_messages = error' ]);
my ($migration, $first, $second) = map { open_session($node) } 1 .. 3;

do_sql($migration, "CREATE TABLE t (id int PRIMARY KEY, at date); INSERT INTO t VALUES (1, '2020-01-01');
	SELECT lake.mirror('t', 'lake');");

# ---- a call that upgrades its locks while another waits for its turn ----

foreach my $upgrade ("set_tiering('t', transparent => true)", "stop_tiering('t')")
{
	foreach my $waiter ("CALL lake.refresh_mirrors('t')", "SELECT FROM lake.set_tiering('t', 'at', '9 days')")
	{
		do_sql($migration, "SELECT lake.set_tiering('t', 'at', '90 days', transparent => false);
			CALL lake.refresh_mirrors('t');
			BEGIN; SELECT lake.set_tiering('t', keep_local => '60 days');");
		send_sql($first, "$waiter;");
		wait_blocked($node, $first);
		is(do_sql($migration, "SELECT FROM lake.$upgrade; COMMIT;") . result_of($first), '',
			"$upgrade does not deadlock with $waiter");
	}
}

# ---- DDL that waits for a transparent table and its mirror in turn ----

my @readers = ([ $first, 't' ], [ $second, 't_lake' ]);
my $is_active = "SELECT state = 'active' FROM pg_stat_activity WHERE pid = " . pid_of($migration);

do_sql($first, 'BEGIN; LOCK t IN ACCESS SHARE MODE;');
send_sql($migration, "SET lock_timeout = '1s'; ALTER TABLE t ADD note text;");
wait_blocked($node, $migration);

# Each reader commits once the other has its lock.  PREPARE locks only the table that it names.
# The sleep lets the timeout pass, and no outcome depends on its length.
for (my $round = 0; $round < 50 && $node->safe_psql('postgres', $is_active) eq 't'; $round++)
{
	my ($holder, $next) = @readers[ $round % 2, ($round + 1) % 2 ];

	do_sql($next->[0], "BEGIN; PREPARE q AS TABLE $next->[1]; DEALLOCATE q;");
	do_sql($holder->[0], 'COMMIT;');
	sleep 0.1;
}
do_sql($_, 'COMMIT;') foreach $first, $second;
like(result_of($migration), qr/55P03: canceling statement due to lock timeout/, 'lock_timeout covers all waits');

done_testing();
