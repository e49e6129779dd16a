# A compaction that is canceled, fails or crashes leaves the table unchanged.
use strict;
use warnings;
use Lake;
use LakeWrite;
use Test::More;

my $node = write_node('compaction_faults', injection_points => 1,
	settings => [ 'fsync = on', 'restart_after_crash = on', 'maintenance_work_mem = 1MB' ]);
my ($session, $other) = map { open_session($node) } 1 .. 2;
my $call = q{SELECT added_data_files_count FROM lake.rewrite_data_files('t', options => '{"rewrite-all": true}');};
my $sort = $call =~ s/'t',/'t', 'sort', 'id DESC',/r;
my @points = qw(rewrite-planned rewrite-file rewrite-written before-swap after-swap);

lake_table($node, 't', properties => { 'write.delete.mode' => 'merge-on-read' },
	partition => '{"source-id":2,"field-id":1000,"transform":"identity","name":"v"}');
do_sql($other, "INSERT INTO t SELECT g, g % 2 FROM generate_series($_, 100000, 2 + $_) g;") foreach 1, 3;
do_sql($other, 'DELETE FROM t WHERE id < 10;');

sub rows { return do_sql($other, 'SELECT count(*), sum(id) FROM t;'); }
sub rows_and_files { return join "\n", rows(), all_files($node, 't'); }

sub pause_at
{
	my ($paused, $point, $sql) = @_;

	do_sql($other, "SELECT pg_advisory_lock(hashtext('$point'));");
	send_sql($paused, "SET lakefdw.injection_point = '$point'; $sql");
	wait_blocked($node, $paused);
	return;
}

my $rows = rows();
my $before = rows_and_files();

foreach my $point (@points)
{
	pause_at($session, $point, $sort);
	do_sql($other, 'SELECT pg_cancel_backend(' . pid_of($session) . ');');
	like(result_of($session), qr/57014/, "canceled at $point");
	do_sql($other, 'SELECT pg_advisory_unlock_all();');
	is(rows_and_files(), $before, 'nothing has changed');
}

like(do_sql($session, "BEGIN; SAVEPOINT s; SET LOCAL temp_file_limit = '8kB'; $sort ROLLBACK TO s; COMMIT;"),
	qr/53400/, 'no space for sorting');
like(do_sql($session, "BEGIN; SAVEPOINT s; SET LOCAL lakefdw.injection_fault = 'write ENOSPC 2'; $call
	ROLLBACK TO s; COMMIT;"), qr/No space left/, 'a full disk in a subtransaction');
is(do_sql($session, "BEGIN; SAVEPOINT s; $call ROLLBACK TO s; COMMIT;"), 2, 'rolled back to a savepoint');
is(rows_and_files(), $before, 'subtransactions leave nothing behind');

# One crash ends a compaction at each step.
my @victims = map { open_session($node) } @points;
pause_at($victims[$_], $points[$_], $call) foreach 0 .. $#points;
kill_backends($node, map { pid_of($_) } @victims);
($session, $other) = map { open_session($node) } 1 .. 2;
is(rows(), $rows, 'the rows survive a crash');
isnt(rows_and_files(), $before, 'the crash has left files');
utime 1, 1, all_files($node, 't');
unlike(do_sql($other, "SELECT lake.remove_orphan_files('t', dry_run => false); SELECT lake.process_deletions();"),
	qr/ERROR/, 'orphan files are removed');
is(rows_and_files(), $before, 'no file of the crashed compactions remains');

# Fail the first call, then the second, and so on until the compaction succeeds.
foreach my $fault ('write ENOSPC', 'fsync EIO', 'link EIO')
{
	my ($failures, $changed, $output) = (0, 0);

	$before = rows_and_files();
	while ($failures < 100)
	{
		$output = do_sql($session, "SET lakefdw.injection_fault = '$fault " . ($failures + 1) . "'; $call");
		last if $output !~ /ERROR:  5[38]/;
		$failures++;
		$changed++ if rows_and_files() ne $before;
	}
	cmp_ok($failures, '>', 2, "$fault was injected");
	is("$changed $output " . rows(), "0 2 $rows", "$fault changes nothing, and the next run succeeds");
}
is(find_history_damage($node, 't'), '', 'all snapshots are readable');

done_testing();
