# Kills the server at each step of a Delta table's cleanup, and checks that the number of files is bounded.
use strict;
use warnings;
use File::Find;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('cleanup', injection_points => 1, settings => [
	'restart_after_crash = on', 'lakefdw.deletion_delay = 0' ]);
my $path = "$node->{warehouse}/t";
my $expire = "SELECT FROM lake.expire_snapshots('t');";
my $delete = 'SELECT kept FROM lake.process_deletions();';
my $number = 0;

sub sql { return $node->safe_psql('postgres', $_[0]); }

sub count_files
{
	my $count = 0;

	find(sub { $count++ if -f }, $path);
	return $count;
}

# Applies the same changes to the table and its heap twin, in three commits.
sub change
{
	$number++;
	return join '', map { "INSERT INTO $_ VALUES ($number, 0), (-$number, 0); UPDATE $_ SET v = 1 WHERE id = $number;
		DELETE FROM $_ WHERE id = 1 - $number;" } 't', 'twin';
}

sub check_rows
{
	is(sql('SELECT count(*) FROM ((TABLE t EXCEPT ALL TABLE twin) UNION ALL (TABLE twin EXCEPT ALL TABLE t)) d'),
		0, $_[0]);
}

sub kill_at
{
	my ($point, $statement) = @_;
	my $holder = open_session($node, "SELECT pg_advisory_lock(hashtext('$point'));");
	my $session = open_session($node, "SET lakefdw.injection_point = '$point';");

	send_sql($session, $statement);
	ok(wait_blocked($node, $session), "paused at $point");
	kill_backends($node, $session->{pid});
	$_->{handle}->kill_kill foreach $session, $holder;
	sql("SELECT FROM lake.resolve_commits(min_age => '0')");
}

sql(qq{CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$node->{warehouse}');
	CREATE TABLE twin (id int, v int);
	CREATE FOREIGN TABLE t (id int, v int) SERVER s OPTIONS (format 'delta', location '$path',
		create_if_missing 'true', managed 'true', properties '{"delta.checkpointInterval": "3",
		"delta.enableDeletionVectors": "true", "delta.enableChangeDataFeed": "true",
		"delta.deletedFileRetentionDuration": "interval 0 days", "delta.logRetentionDuration": "interval 0 days"}')});

foreach my $point (qw(before-swap before-name after-swap before-commit-record deleted-file deleted-log-file))
{
	sql(change() . change());
	sql($expire) if $point =~ /^deleted/;
	kill_at($point, $point =~ /^deleted/ ? $delete : $expire);
	check_rows('... the rows are intact');
	sql(change() . $expire);
	is(sql($delete), 0, '... and the next cleanup succeeds');
	check_rows('... without losing any');
}

# Cleanup spares the log that a stalled writer needs.
{
	my $holder = open_session($node, "SELECT pg_advisory_lock(hashtext('before-put'));");
	my $session = open_session($node, "SET lakefdw.injection_point = 'before-put';");

	send_sql($session, 'INSERT INTO t VALUES (0, 9);');
	ok(wait_blocked($node, $session), 'a writer is paused');
	sql(change() . change() . $expire . $delete);
	do_sql($holder, 'SELECT pg_advisory_unlock_all();');
	is(result_of($session), '', '... and commits after a cleanup');
	sql('INSERT INTO twin VALUES (0, 9)');
	check_rows('... exactly once');
	$_->{handle}->kill_kill foreach $session, $holder;
}

# A crash after an expiration's commit leaves orphans.  Only its age tells that a vector is one.
utime 0, 0, glob "$path/deletion_vector_*";
sql("SELECT FROM lake.remove_orphan_files('t', dry_run => false)");

# make soak-delta runs 3,000 commits.
my @counts;
foreach (1 .. ($ENV{LAKE_DELTA_COMMITS} // 90) / 30)
{
	sql(join('', map { change() } 1 .. 10) . "CALL lake.maintain('t'); CALL lake.maintain('t');");
	push @counts, count_files();
}
check_rows('maintenance preserves the rows');
note("files after each 30 commits: @counts");
is((grep { $_ > 30 } @counts), 0, '... and bounds the number of files');

sql("SELECT FROM t; DROP TABLE t");
kill_at($_, $delete) foreach 'deleted-file', 'deleted-log-file';
is(sql($delete), 0, 'the deletion of a dropped table resumes');
is(count_files(), 0, '... and leaves no file');
$node->stop;
done_testing();
