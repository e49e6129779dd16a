# Makes commits fail through I/O errors, lack of memory, timeouts, missing
# files and manually edited catalog entries.  A failed commit must leave
# nothing behind, the catalog must reference a complete snapshot, and the next
# commit must succeed.
#
# Each transaction changes four lake tables and records its number in a local
# table, which determines the expected contents of the lake tables.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('faults', injection_points => 1, settings => [ 'fsync = on', 'deadlock_timeout = 100ms' ]);
my $mor = { map { +"write.$_.mode" => 'merge-on-read' } 'update', 'delete' };
my @tables = ('parted', 'cow', 'mor', 'vectors');
my $number = 0;

lake_table($node, 'parted', partition => '{"source-id":2,"field-id":1000,"transform":"identity","name":"v"}');
lake_table($node, 'cow');
lake_table($node, 'mor', properties => $mor);
lake_table($node, 'vectors', properties => $mor, version => 3);
$node->safe_psql('postgres', 'CREATE TABLE log (n int)');
$node->safe_psql('postgres', "INSERT INTO $_ SELECT g, 0 FROM generate_series(1, 50) g")
	foreach 'cow', 'mor', 'vectors';

my $session = open_session($node);
my $other = open_session($node);

# Each transaction writes to a new partition, so it must create a directory.
sub transaction
{
	$number++;
	return "BEGIN; INSERT INTO log VALUES ($number); INSERT INTO parted VALUES ($number, $number);
		UPDATE cow SET v = $number WHERE id % 2 = 0; UPDATE mor SET v = $number WHERE id = 7;
		UPDATE vectors SET v = $number WHERE id % 7 = 0; COMMIT;";
}

my $agree = q{SELECT concat_ws(' ',
	CASE WHEN (SELECT array_agg((id, v) ORDER BY id, v) FROM parted) IS DISTINCT FROM
		(SELECT array_agg((n, n) ORDER BY n) FROM log) THEN 'parted' END,
	CASE WHEN (SELECT (count(*), sum(v)) FROM cow) IS DISTINCT FROM
		(SELECT (50::bigint, 25 * coalesce(max(n), 0)::bigint) FROM log) THEN 'cow' END,
	CASE WHEN (SELECT (count(*), sum(v)) FROM mor) IS DISTINCT FROM
		(SELECT (50::bigint, coalesce(max(n), 0)::bigint) FROM log) THEN 'mor' END,
	CASE WHEN (SELECT (count(*), sum(v)) FROM vectors) IS DISTINCT FROM
		(SELECT (50::bigint, 7 * coalesce(max(n), 0)::bigint) FROM log) THEN 'vectors' END)};

sub lake_state
{
	my $files = `find '$node->{warehouse}' -type f | sort`;

	return do_sql($other, 'SELECT count(*), (SELECT string_agg(metadata_location, \' \' ORDER BY table_name)
		FROM lake.iceberg_tables) FROM log;') . "\n$files";
}

sub first_error
{
	return $_[0] =~ /(?:ERROR|FATAL):  (\w{5})/ ? $1 : '';
}

# Checks that the next commit succeeds and that all tables are consistent.
sub check_next_commit
{
	my ($name) = @_;

	is(first_error(do_sql($session, transaction())), '', "$name: the next commit succeeds");
	is(do_sql($other, "$agree;"), '', '... and lake tables agree with local ones');
	is(find_damage($node, @tables), '', '... and are complete');
	return;
}

# ---- fail from the Nth call onward, for increasing N ----

# fault => [expected SQLSTATE, increment of N]
my %sweeps = (
	'write ENOSPC' => [ '58030', 1 ],
	'open EACCES' => [ '42501', 1 ],
	'mkdir ENOSPC' => [ '58030', 1 ],
	'fsync EIO' => [ '58030', 1 ],
	'link EDQUOT' => [ '58030', 1 ],
	'alloc ENOMEM' => [ '53200', 41 ]);

# Lists the session's open descriptors, other than those of the database's files.
sub descriptors
{
	return join ' ', grep { !m{/pgdata/} } map { readlink } glob "/proc/$session->{pid}/fd/*";
}

sub sweep
{
	my ($fault, $name, $transaction) = @_;
	my ($code, $step) = @{ $sweeps{$fault} };
	my $before = lake_state();
	my $descriptors = descriptors();
	my ($from, $failures, $partial, @problems) = (1, 0, 0);

	for (;; $from += $step)
	{
		do_sql($session, "SET lakefdw.injection_fault = '$fault $from';");
		my $output = do_sql($session, $transaction->());
		my $error = first_error($output);
		last if $error eq '';
		$failures++;
		push @problems, "$from: $output" if $error ne $code;
		# A file-catalog commit persists if a later step fails.
		if ($output =~ /WARNING:  08007/)
		{
			$partial++;
			$before = lake_state();
		}
		push @problems, "$from: files or catalog changes remain" if lake_state() ne $before;
		last if @problems > 5;
	}
	do_sql($session, "SET lakefdw.injection_fault = '';");
	is(join("\n", @problems), '', "$fault, $name: none of $failures transactions leaves anything behind");
	cmp_ok($failures, '>', 0, '... some transactions failed');
	is(descriptors(), $descriptors, '... which neither leaked nor closed a descriptor');
	return $partial;
}

foreach my $fault (sort keys %sweeps)
{
	sweep($fault, 'hosted', \&transaction);
	check_next_commit($fault);
}

# A file-catalog commit cannot be undone once its metadata file is in place.
mkdir "$node->{warehouse}/files" or BAIL_OUT("files: $!");
$node->safe_psql('postgres', "CREATE SERVER files FOREIGN DATA WRAPPER lakefdw
		OPTIONS (catalog 'file', warehouse '$node->{warehouse}/files');
	CREATE TABLE filed_log (n int); CREATE FOREIGN TABLE filed (n int) SERVER files
		OPTIONS (namespace 'db', \"table\" 'filed', create_if_missing 'true')");
my $partial = 0;
foreach my $fault (grep { !/mkdir/ } sort keys %sweeps)
{
	$partial += sweep($fault, 'file catalog', sub {
		$number++;
		return "BEGIN; INSERT INTO filed_log VALUES ($number); INSERT INTO filed VALUES ($number); COMMIT;";
	});
	is(do_sql($other, 'SELECT count(*) FROM filed_log WHERE n NOT IN (SELECT n FROM filed);'), 0,
		'... no row is missing');
	# lake.external_commits also lists attempts that failed just before the link.
	is(do_sql($other, 'SELECT count(*), (SELECT count(*) FROM lake.external_commits) >= count(*) FROM filed
		WHERE n NOT IN (SELECT n FROM filed_log);'), "$partial|t", '... and each partial commit is reported and recorded');
}
cmp_ok($partial, '>', 0, 'some partial commits occurred');

# ---- interference while a commit is paused ----

# Starts a transaction, and waits until it pauses at an injection point.
sub pause_at
{
	my ($point, $sql) = @_;

	do_sql($other, "SELECT pg_advisory_lock(hashtext('$point'));");
	do_sql($session, "SET lakefdw.injection_point = '$point';");
	send_sql($session, $sql // transaction());
	return wait_blocked($node, $session);
}

sub resume
{
	do_sql($other, 'SELECT pg_advisory_unlock_all();');
	my $output = result_of($session);
	do_sql($session, "SET lakefdw.injection_point = '';");
	return $output;
}

# Returns two functions that hide and restore the file that $query names.
sub hide_file
{
	my ($query) = @_;
	my $path;

	return (
		sub {
			$path = do_sql($other, "$query LIMIT 1;");
			rename $path, "$path.away" or BAIL_OUT("$path: $!");
		},
		sub { rename "$path.away", $path or BAIL_OUT("$path: $!") });
}

# Returns two functions that edit and restore the catalog entry of "cow".
sub edit_entry
{
	my ($set) = @_;
	my $row = "lake.iceberg_tables WHERE table_name IN ('cow', 'edited')";

	return (
		sub {
			do_sql($other, "CREATE TABLE kept AS SELECT * FROM $row;
				UPDATE lake.iceberg_tables SET $set WHERE table_name = 'cow';");
		},
		sub {
			do_sql($other, "BEGIN; DELETE FROM $row; INSERT INTO lake.iceberg_tables SELECT * FROM kept;
				DROP TABLE kept; COMMIT;");
		});
}

my @everywhere = ('before-put', 'after-put', 'before-swap');
my $metadata_prefix = "'$node->{warehouse}/db/cow/metadata/";
my %interferences = (
	# name => [expected SQLSTATE, injection points, apply, undo]
	'read-only directories' => [ '42501', ['before-put'],
		map { my $mode = $_; sub { system_or_bail('chmod', '-R', $mode, "$node->{warehouse}/db/cow") } }
			'a-w', 'u+w' ],
	'the data file to rewrite is missing' => [ '58P01', ['before-put'],
		hide_file("SELECT file_path FROM lake.files('cow')") ],
	# The error depends on which read of the catalog finds the problem.
	'a null metadata location' => [ 'XX001|42P01', \@everywhere, edit_entry('metadata_location = NULL') ],
	'a missing metadata file' => [ '58P01', \@everywhere, edit_entry("metadata_location = ${metadata_prefix}none.metadata.json'") ],
	'metadata outside the warehouse' => [ '42501', \@everywhere, edit_entry("metadata_location = '/etc/passwd'") ],
	'metadata of another table' => [ '40001', \@everywhere, edit_entry('metadata_location =
		(SELECT metadata_location FROM lake.iceberg_tables WHERE table_name = \'mor\')') ],
	'metadata of an older version' => [ '40001', \@everywhere, edit_entry('metadata_location = previous_metadata_location') ],
	'the table becomes a view' => [ '42809', \@everywhere, edit_entry("iceberg_type = 'VIEW'") ],
	'the table is renamed' => [ '42P01', \@everywhere, edit_entry("table_name = 'edited'") ]);

foreach my $name (sort keys %interferences)
{
	my ($code, $points, $do, $undo) = @{ $interferences{$name} };

	foreach my $point (@$points)
	{
		my $before = lake_state();

		ok(pause_at($point), "$name, $point");
		$do->();
		my $output = resume();
		like(first_error($output), qr/^($code)$/, "... fails with $code") or diag($output);
		$undo->();
		is(lake_state(), $before, '... and leaves nothing behind');
	}
	check_next_commit($name);
}

# ---- timeouts ----

# Runs a transaction that must time out, and returns its output.
sub check_timeout
{
	my ($name, $code, $setting, $sql) = @_;
	my $before = lake_state();

	do_sql($session, "SET $setting;");
	my $output = do_sql($session, $sql // transaction());
	# The timeout also applies to RESET.
	poll('RESET', sub { do_sql($session, 'RESET ' . ($setting =~ s/ =.*//r) . ';') eq '' });
	is(first_error($output), $code, "$name: $code") or diag($output);
	is(lake_state(), $before, '... and leaves nothing behind');
	return $output;
}

do_sql($session, 'CREATE PROCEDURE add(n int) LANGUAGE plpgsql AS $$
	BEGIN INSERT INTO log VALUES (n); INSERT INTO parted VALUES (n, n); COMMIT; END $$;');
foreach my $point (@everywhere, 'after-swap', 'before-commit-record')
{
	do_sql($other, "SELECT pg_advisory_lock(hashtext('$point'));");
	do_sql($session, "SET lakefdw.injection_point = '$point';");
	like(check_timeout("commit_timeout, $point", '57014', "lakefdw.commit_timeout = '50ms'"),
		qr/due to lake commit timeout.*longer than lakefdw.commit_timeout allows/s, '... the error names the setting')
		if $point ne 'before-commit-record';
	check_timeout("statement_timeout of a procedure that commits, $point", '57014', "statement_timeout = '50ms'",
		'CALL add(-1);');
	do_sql($session, "SET lakefdw.injection_point = '';");
	do_sql($other, 'SELECT pg_advisory_unlock_all();');
}

# Another session has locked the catalog entry.
do_sql($other, "BEGIN; SELECT FROM lake.iceberg_tables WHERE table_name = 'mor' FOR UPDATE;");
check_timeout('commit_timeout, waiting for the catalog entry', '57014', "lakefdw.commit_timeout = '50ms'");
check_timeout('lock_timeout, waiting for the catalog entry', '55P03', "lock_timeout = '50ms'");
do_sql($other, 'COMMIT;');

# Find a timeout that is long enough for a commit on this machine, and then outlast it.
my $output;
foreach my $seconds (2, 10, 60)
{
	$output = do_sql($session, "SET lakefdw.commit_timeout = '${seconds}s'; " . transaction() .
		"SELECT 'on' FROM pg_sleep($seconds); RESET lakefdw.commit_timeout;");
	last if $output !~ /canceling commit due to lake commit timeout/;
}
is($output, 'on', 'the session continues after a commit within the timeout');

# The other session also waits for a lock that we hold.
do_sql($other, "BEGIN; SELECT FROM lake.iceberg_tables WHERE table_name = 'mor' FOR UPDATE;");
do_sql($session, 'BEGIN; LOCK TABLE log;');
send_sql($other, 'LOCK TABLE log; COMMIT;');
wait_blocked($node, $other);
$output = do_sql($session, transaction() =~ s/BEGIN;//r) . result_of($other);
is(join(' ', $output =~ /ERROR:  (\w{5})/g), '40P01', 'a deadlock involving a local table aborts one of the sessions');
do_sql($other, 'ROLLBACK;');
check_next_commit('timeouts');

$node->stop;
done_testing();
