# The commit.retry.* properties, and rolling back a table that is being appended to.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;
use File::Copy;
use Time::HiRes qw(time);

my $node = write_node('retry', injection_points => 1);
my $session = open_session($node);
my $other = open_session($node);
my $third = open_session($node);

sub set_retry
{
	my ($table, %values) = @_;
	my $json = join ',', map { qq("commit.retry.$_": "$values{$_}") } keys %values;

	$node->safe_psql('postgres', "SELECT lake.set_properties('$table', '{$json}')");
	return;
}

# ---- waiting for a hosted table's row ----

lake_table($node, 't');
set_retry('t', 'total-timeout-ms' => 0);
is(do_sql($session, 'INSERT INTO t VALUES (1);'), '', 'an uncontended commit never times out');
set_retry('t', 'total-timeout-ms' => 50);
do_sql($other, 'BEGIN; SELECT FROM lake.iceberg_tables FOR UPDATE;');
like(do_sql($session, $_), qr/57014.*commit timeout.*longer than commit.retry.total-timeout-ms/s, "the table's timeout: $_")
	foreach 'INSERT INTO t VALUES (2);', "BEGIN; SELECT lake.create_tag('t', 'x'); COMMIT;";
like(do_sql($session, "BEGIN; SET LOCAL lakefdw.commit_timeout = 200; INSERT INTO t VALUES (2); COMMIT;"),
	qr/57014.*longer than lakefdw.commit_timeout/s, 'the setting overrides it');
do_sql($other, 'COMMIT;');

# ---- losing to another engine in a file catalog ----

my $dir = PostgreSQL::Test::Utils::tempdir();
$node->safe_psql('postgres', "
	CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$dir');
	CREATE FOREIGN TABLE f (id int) SERVER files
		OPTIONS (namespace 'db', \"table\" 'f', create_if_missing 'true')");
do_sql($session, "SET lakefdw.injection_point = 'before-swap'; SET client_min_messages = debug1;");

sub engine_commit
{
	my $n = () = glob "$dir/db/f/metadata/v*.metadata.json";

	copy("$dir/db/f/metadata/v$n.metadata.json", "$dir/db/f/metadata/v" . ($n + 1) . '.metadata.json')
		or die $!;
	return;
}

# Starts an INSERT that loses $count attempts to $winner.
sub lose
{
	my ($count, $winner) = @_;
	my $hold = "SELECT pg_advisory_lock(hashtext('before-swap'));";
	my ($holder, $next) = ($other, $third);

	do_sql($holder, $hold);
	send_sql($session, 'INSERT INTO f VALUES (1);');
	foreach my $i (1 .. $count)
	{
		wait_blocked($node, $session);
		$winner->();
		last if $i == $count;
		# Queue for the lock behind the INSERT, so that its retry cannot get there first.
		send_sql($next, $hold);
		wait_blocked($node, $next);
		do_sql($holder, 'SELECT pg_advisory_unlock_all();');
		result_of($next);
		($holder, $next) = ($next, $holder);
	}
	do_sql($holder, 'SELECT pg_advisory_unlock_all();');
	return;
}

set_retry('f', 'min-wait-ms' => 200, 'max-wait-ms' => 500);
my $start = time;
lose(3, \&engine_commit);
my $output = result_of($session);
like(join(' ', $output =~ /waiting (\d+) ms/g), qr/^2[01]\d 4[0-3]\d 5[0-4]\d$/, 'the delay doubles up to the maximum');
cmp_ok(time - $start, '>=', 1.1, '... and the session really waits');
is(do_sql($other, 'SELECT count(*) FROM f;'), '1', '... before the commit succeeds');

set_retry('f', 'num-retries' => 1);
lose(2, \&engine_commit);
like(result_of($session), qr/40001.*num-retries allows no more/s, 'retries are counted');

set_retry('f', 'min-wait-ms' => 600000, 'max-wait-ms' => 600000);
lose(1, sub { do_sql($other, 'INSERT INTO f VALUES (2);') });
unlike(result_of($session), qr/waiting|ERROR/, 'no backoff after losing to a session that can be locked out');

lose(1, \&engine_commit);
ok(wait_until($node, "pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'Extension'"), 'a long backoff');
like(result_of($session), qr/57014/, '... can be canceled');

# ---- a Delta table, which has no such properties ----

$node->safe_psql('postgres', "CREATE FOREIGN TABLE d (id int) SERVER files
	OPTIONS (format 'delta', location '$dir/d', create_if_missing 'true')");
$output = do_sql($other, "BEGIN; SET LOCAL lakefdw.injection_fault = 'link-version EEXIST'; INSERT INTO d VALUES (1); COMMIT;");
like($output, qr/40001.*committed first, and no more retries are allowed/s, 'the error names no table property');
is(do_sql($other, 'SELECT count(*) FROM d;'), '0', '... and nothing is committed');

# ---- a busy table ----

lake_table($node, 'busy');
do_sql($other, "INSERT INTO busy VALUES (0); SELECT lake.create_tag('busy', 'good');");
my $appender = open_session($node);
send_sql($appender, 'DO $$ BEGIN LOOP INSERT INTO busy VALUES (1); COMMIT; END LOOP; END $$;');
wait_until($node, 'EXISTS (SELECT FROM busy WHERE id = 1)');
my $script = "$dir/rollback.sql";
my $rollback = "SELECT lake.set_current_snapshot('busy', ref => 'good');";
write_file($script, join "\n\\sleep 5 ms\n",
	(map { ("SET default_transaction_isolation = '$_';", $rollback) }
		'serializable', 'repeatable read', 'read committed'),
	'BEGIN;', "SELECT lake.lock_table('busy');", $rollback, 'COMMIT;');
$node->command_like([ 'pgbench', '-n', '-t', '5', '-M', $_, '-f', $script, 'postgres' ],
	qr{processed: 5/5}, "every rollback succeeds: $_ protocol")
	foreach 'simple', 'extended', 'prepared';
do_sql($other, "SELECT pg_cancel_backend($appender->{pid});");
like(result_of($appender), qr/57014/, 'the appender never failed');

done_testing();
