# Interrupts a transaction at each stage of its commit, after it has written to
# a file-catalog table, a hosted table and a local table.  Nothing is visible
# until the new metadata file has its final name.  From then on the
# file-catalog table is committed, and if the rest of the transaction aborts,
# lake.external_commits records the partial commit.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('files', injection_points => 1, settings => [
	'restart_after_crash = on', 'wal_writer_delay = 10s' ]);
my $number = 0;

# delta_commits.pl runs these tests on a Delta table.
our $is_delta;
my $table = $is_delta ? "format 'delta', location '$node->{warehouse}/files/named'" :
	"namespace 'db', \"table\" 'named'";

mkdir "$node->{warehouse}/files" or BAIL_OUT($!);
lake_table($node, 'hosted');
$node->safe_psql('postgres', "
	CREATE SERVER files FOREIGN DATA WRAPPER lakefdw
		OPTIONS (catalog 'file', warehouse '$node->{warehouse}/files');
	CREATE FOREIGN TABLE named (id int, v int) SERVER files
		OPTIONS ($table, create_if_missing 'true');
	CREATE TABLE local (id int, v int)");

# Counts transaction $n's rows in the file-catalog, hosted and local tables.
sub row_counts
{
	my ($n) = @_;

	return $node->safe_psql('postgres', "SELECT concat_ws(' ',
		(SELECT count(*) FROM named WHERE id = $n),
		(SELECT count(*) FROM hosted WHERE id = $n),
		(SELECT count(*) FROM local WHERE id = $n))");
}

sub transaction
{
	return "BEGIN; INSERT INTO named VALUES ($number, 1);
		INSERT INTO hosted VALUES ($number, 1);
		INSERT INTO local VALUES ($number, 1); COMMIT;";
}

# Ways to interrupt the paused session, with the SQL command if there is one.
my %ends = (
	cancel => 'SELECT pg_cancel_backend(%d)',
	terminate => 'SELECT pg_terminate_backend(%d)',
	'kill -9' => undef,
	'stop immediate' => undef);

my %named = map { $_ => 1 } 'after-swap', 'before-commit-record';

foreach my $point ('before-put', 'after-put', 'before-swap', 'before-name',
	'after-swap', 'before-commit-record')
{
	foreach my $end (sort keys %ends)
	{
		my $name = "$end, $point";
		my $holder = open_session($node,
			"SELECT pg_advisory_lock(hashtext('$point'));");
		my $session = open_session($node, "SET lakefdw.injection_point = '$point';");
		# A signal at this point comes too late to stop the commit.
		my $is_late = defined $ends{$end} && $point eq 'after-swap';
		my $output;

		$number++;
		send_sql($session, transaction());
		ok(wait_blocked($node, $session), "$name: the session is paused");
		$node->safe_psql('postgres', sprintf $ends{$end}, $session->{pid})
			if defined $ends{$end};
		kill_backends($node, $session->{pid}) if $end eq 'kill -9';
		if ($end eq 'stop immediate')
		{
			$node->stop('immediate');
			$node->start;
		}
		do_sql($holder, 'SELECT pg_advisory_unlock_all();') if $is_late;
		$output = result_of($session);
		wait_exited($session->{pid}) if $end eq 'terminate';
		is(row_counts($number), $is_late ? '1 1 1' : $named{$point} ? '1 0 0' : '0 0 0',
			'... the expected tables have the row');
		is($node->safe_psql('postgres', "SELECT count(*),
				count((SELECT 1 FROM lake.snapshots('named') s
				WHERE s.snapshot_id = c.snapshot_id AND s.summary->>'lakefdw.xid' = c.xid::text))
			FROM lake.external_commits c WHERE pg_xact_status(xid) = 'aborted'"),
			$is_late ? '0|0' : $named{$point} ? '1|1' : $point eq 'before-name' ? '1|0' : '0|0',
			'... lake.external_commits has the expected entries');
		like($output, qr/WARNING:  08007: changes to lake table "(db\.|delta\..*)named" have been committed/,
			'... and a warning is issued') if $end eq 'cancel' && $named{$point} && !$is_late;
		like($node->safe_psql('postgres', "SELECT outcome FROM lake.resolve_commits(min_age => '0')"),
			$is_late ? qr/^$/ : $named{$point} ? qr/^committed$/ :
			$point eq 'before-name' ? qr/^failed$/ : qr/^$/, '... which can be resolved');
		$node->safe_psql('postgres', 'DELETE FROM lake.external_commits');
		$number++;
		$node->safe_psql('postgres', transaction());
		is(row_counts($number), '1 1 1', '... the next commit succeeds');
		$_->{handle}->kill_kill foreach $session, $holder;
	}
}

# Concurrent appends all succeed, and no rows are lost.
my $before = $node->safe_psql('postgres', "SELECT count(*) FROM lake.snapshots('named')");
my @writers = map { open_session($node) } 1 .. 8;
send_sql($writers[$_], join ' ', map { "INSERT INTO named VALUES (-$_, $_);" } (1 .. 5) x 2)
	foreach 0 .. 7;
is(join('', map { result_of($_) } @writers), '', '8 sessions insert concurrently');
is($node->safe_psql('postgres', "SELECT (SELECT count(*) FROM named WHERE id < 0) || ' ' ||
	(SELECT count(*) - $before FROM lake.snapshots('named'))"), '80 80', '... and each INSERT creates a snapshot');
$_->{handle}->kill_kill foreach @writers;

# A Delta table that is recreated at the last moment has the same version number.
if ($is_delta)
{
	my $log = "$node->{warehouse}/files/%s/_delta_log/00000000000000000000.json";
	my $holder = open_session($node, "SELECT pg_advisory_lock(hashtext('before-name'));");
	my $session = open_session($node, "SET lakefdw.injection_point = 'before-name';");

	$node->safe_psql('postgres', "CREATE FOREIGN TABLE $_ (id int) SERVER files OPTIONS
		(format 'delta', location '$node->{warehouse}/files/$_', create_if_missing 'true')")
		foreach 'replaced', 'successor';
	send_sql($session, 'INSERT INTO replaced VALUES (1);');
	ok(wait_blocked($node, $session), 'a commit to a new table is paused');
	unlink sprintf $log, 'replaced';
	append_to_file(sprintf($log, 'replaced'), slurp_file(sprintf $log, 'successor'));
	do_sql($holder, 'SELECT pg_advisory_unlock_all();');
	like(result_of($session), qr/42P01: .* replaced by a concurrent commit/,
		'... and fails after the table was recreated');
	is($node->safe_psql('postgres', 'SELECT count(*) FROM replaced'), 0, '... which remains empty');
	$_->{handle}->kill_kill foreach $session, $holder;
}

# Another engine deletes superseded metadata files regardless of our transactions.
if (!$is_delta)
{
	my $session = open_session($node);
	my $totals = 'SELECT count(*), sum(id) FROM busy;';

	$node->safe_psql('postgres', "CREATE FOREIGN TABLE busy (id int) SERVER files
			OPTIONS (namespace 'db', \"table\" 'busy', create_if_missing 'true');
		INSERT INTO busy SELECT generate_series(1, 100)");
	do_sql($session, "SET lakefdw.metadata_cache = 0; BEGIN ISOLATION LEVEL REPEATABLE READ; $totals");
	$node->safe_psql('postgres', 'INSERT INTO busy VALUES (1000)');
	unlink "$node->{warehouse}/files/db/busy/metadata/v2.metadata.json" or BAIL_OUT($!);
	is(do_sql($session, $totals), '100|5050', 'a transaction outlives the metadata file of its version');
	do_sql($session, 'SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0; SET min_parallel_table_scan_size = 0;');
	like(do_sql($session, "EXPLAIN ANALYZE $totals $totals"), qr/Workers Launched: [1-9].*\n100\|5050$/s,
		'... also in parallel workers');
	is(do_sql($session, "INSERT INTO busy VALUES (1); DELETE FROM busy WHERE id = 100; $totals COMMIT; $totals"),
		"100|4951\n101|5951", '... and can write to the table');
	$session->{handle}->kill_kill;
}

# A file-catalog commit flushes WAL even with synchronous_commit = off.
$number++;
$node->safe_psql('postgres', 'SET synchronous_commit = off; ' . transaction());
$node->stop('immediate');
$node->start;
is(row_counts($number), '1 1 1', 'the commit survives a crash');
is($node->safe_psql('postgres', 'SELECT count(*) FROM lake.external_commits'), 0,
	'... and lake.external_commits is empty');
$node->stop;
done_testing();
