# Reverting or rolling back a schema shows its progress, and changes all tables or none.
# After a restore, it does not go back past DDL.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('undo', injection_points => 1, settings => ['restart_after_crash = on']);

sub query { return $node->safe_psql('postgres', $_[0]); }

my $STATE = q{SELECT a.v, b.v, (SELECT count(*) FROM lake.history('shop.a')) FROM shop.a, shop.b;};

query('CREATE SCHEMA shop;' . join '', map { "
	CREATE TABLE shop.$_ (id int PRIMARY KEY, v int) USING iceberg;
	INSERT INTO shop.$_ VALUES (1, 1);" } qw(a b));

foreach my $function (qw(revert_schema rollback_schema))
{
	my $call = sprintf "SELECT count(*) FROM lake.$function('shop', '%s')", query('SELECT now()');
	my $damaged = query("UPDATE shop.a SET v = 0; UPDATE shop.b SET v = 0; $STATE");

	foreach my $ending (qw(cancel kill))
	{
		my ($session, $control) = pause_call($node, 'undone-table', $call);

		is(query('SELECT pid, rel, operation, phase FROM lake.stat_progress'),
			pid_of($session) . "|shop.a|$function|table 1 of 2", "$function shows its progress");
		if ($ending eq 'cancel')
		{
			query('SELECT pg_cancel_backend(' . pid_of($session) . ')');
			like(result_of($session), qr/57014/, '... and can be canceled');
			is(do_sql($session, "$STATE TABLE lake.stat_progress;"), $damaged,
				'... which leaves nothing in its session');
		}
		else
		{
			kill_backends($node, pid_of($session));
		}
		$_->{handle}->finish foreach $session, $control;
		is(query($STATE), $damaged, "a $ending of $function changes no table");
	}
	like(query("$call; $STATE"), qr/^2\n1\|1\|/, "$function can be repeated");
}

my $dump = PostgreSQL::Test::Utils::tempdir() . '/dump';
my $before_swap = query('SELECT now()');
query('ALTER TABLE shop.a RENAME TO c; ALTER TABLE shop.b RENAME TO a; ALTER TABLE shop.c RENAME TO b');
my $after_swap = query('SELECT pg_sleep(0.01); SELECT clock_timestamp()') =~ s/^\s+//r;
query('UPDATE shop.a SET v = 0');

# The second dump must pass on what the first one has lost.
foreach my $generation (1, 2)
{
	$node->command_ok([ 'pg_dump', '-Fc', '-f', $dump, $node->connstr('postgres') ], "dump $generation");
	$node->safe_psql('template1', 'DROP DATABASE postgres WITH (FORCE); CREATE DATABASE postgres');
	$node->command_ok([ 'pg_restore', '-e', '-d', $node->connstr('postgres'), $dump ], '... is restored');
	query('SELECT lake.claim_catalog()');
	like(($node->psql('postgres', "SELECT lake.rollback_schema('shop', '$before_swap')"))[2],
		qr/history of table names does not go back/, '... and refuses a time before the swap');
}
is(query("SELECT count(*) FROM lake.rollback_schema('shop', '$after_swap'); SELECT v FROM shop.a"),
	"2\n1", 'a later time works');

done_testing();
