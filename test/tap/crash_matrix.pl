# Interrupts transactions at each stage of a commit, by cancellation,
# termination or a crash.  Afterwards the catalog must reference a complete
# snapshot, lake and local tables must agree, exactly the committed changes
# must be visible, and the next commit must succeed.
#
# Each transaction also records its number in a local table, which determines
# the expected contents of the lake tables.  One session for each kind of write
# is paused at the same point, and all are interrupted together.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

# A commit with synchronous_commit = on waits forever.  The standby is named from the
# start, because a reload takes effect only when the checkpointer gets around to it.
my $node = write_node('crash', injection_points => 1, settings => [
	'max_wal_senders = 4', 'wal_level = replica', 'restart_after_crash = on',
	"synchronous_standby_names = 'nobody'", 'synchronous_commit = local' ]);
my $number = 0;

# ---- the kinds of writes ----

my $cow = { map { +"write.$_.mode" => 'copy-on-write' } 'update', 'delete' };
my $mor = { map { +"write.$_.mode" => 'merge-on-read' } 'update', 'delete' };
lake_table($node, 'added');
lake_table($node, 'cow', properties => $cow);
lake_table($node, 'mor', properties => $mor);
lake_table($node, 'vectors', properties => $mor, version => 3);
lake_table($node, 'emptied');
lake_table($node, 'spilled', columns => [ id => 'int', t => 'string' ]);
lake_table($node, $_) foreach 'from_lake', 'to_lake';
$node->safe_psql('postgres', "CREATE TABLE log (n int, kind text);
	CREATE TABLE account (id int, v int); CREATE TABLE noise (n int)");
$node->safe_psql('postgres', "
	INSERT INTO $_ SELECT g, 0 FROM generate_series(1, 50) g")
	foreach 'cow', 'mor', 'vectors', 'from_lake', 'to_lake', 'account';

# "n" is replaced with the transaction's number.
my %kinds = (
	added => 'INSERT INTO added SELECT n, g FROM generate_series(1, 3) g',
	cow => 'UPDATE cow SET v = n WHERE id % 2 = 0',
	mor => 'UPDATE mor SET v = n WHERE id > 0 AND id % 7 = 0;
		INSERT INTO mor VALUES (-n, n)',
	vectors => 'UPDATE vectors SET v = n WHERE id % 7 = 0',
	emptied => 'TRUNCATE emptied; INSERT INTO emptied VALUES (n, n)',
	spilled => "SET LOCAL lakefdw.write_memory = '1MB';
		INSERT INTO spilled SELECT n, repeat(md5(g::text), 40) FROM generate_series(1, 1200) g",
	transfer => 'UPDATE from_lake SET v = v - 2 WHERE id = 1;
		UPDATE to_lake SET v = v + 1 WHERE id = 1;
		UPDATE account SET v = v + 1 WHERE id = 1');

# Lists the tables whose contents do not match the log.
my $agree = q{SELECT concat_ws(' ',
	CASE WHEN (SELECT array_agg((id, v) ORDER BY id, v) FROM added) IS DISTINCT FROM
		(SELECT array_agg((n, g) ORDER BY n, g) FROM log, generate_series(1, 3) g
		WHERE kind = 'added') THEN 'added' END,
	CASE WHEN (SELECT array_agg((id, v) ORDER BY id) FROM cow) IS DISTINCT FROM
		(SELECT array_agg((g, CASE WHEN g % 2 = 0 THEN n ELSE 0 END) ORDER BY g)
		FROM generate_series(1, 50) g, (SELECT coalesce(max(n), 0) n FROM log
		WHERE kind = 'cow') l) THEN 'cow' END,
	CASE WHEN (SELECT array_agg((id, v) ORDER BY id) FROM mor) IS DISTINCT FROM
		(SELECT array_agg((g, v) ORDER BY g) FROM (SELECT g, CASE WHEN g % 7 = 0 THEN n
		ELSE 0 END v FROM generate_series(1, 50) g, (SELECT coalesce(max(n), 0) n
		FROM log WHERE kind = 'mor') l UNION ALL SELECT -n, n FROM log
		WHERE kind = 'mor') x) THEN 'mor' END,
	CASE WHEN (SELECT array_agg((id, v) ORDER BY id) FROM vectors) IS DISTINCT FROM
		(SELECT array_agg((g, CASE WHEN g % 7 = 0 THEN n ELSE 0 END) ORDER BY g)
		FROM generate_series(1, 50) g, (SELECT coalesce(max(n), 0) n FROM log
		WHERE kind = 'vectors') l) THEN 'vectors' END,
	CASE WHEN (SELECT array_agg((id, v)) FROM emptied) IS DISTINCT FROM
		(SELECT array_agg((n, n)) FROM (SELECT max(n) n FROM log
		WHERE kind = 'emptied') l WHERE n IS NOT NULL) THEN 'emptied' END,
	CASE WHEN (SELECT array_agg((id, c) ORDER BY id) FROM (SELECT id, count(*) c
		FROM spilled GROUP BY id) s) IS DISTINCT FROM (SELECT array_agg((n,
		1200::bigint) ORDER BY n) FROM log WHERE kind = 'spilled') THEN 'spilled' END,
	CASE WHEN (SELECT (count(*), sum(v)) FROM from_lake) IS DISTINCT FROM
		(SELECT (50::bigint, -2 * count(*)) FROM log WHERE kind = 'transfer')
		THEN 'from_lake' END,
	CASE WHEN (SELECT (count(*), sum(v)) FROM to_lake) IS DISTINCT FROM
		(SELECT (50::bigint, count(*)) FROM log WHERE kind = 'transfer')
		THEN 'to_lake' END,
	CASE WHEN (SELECT sum(v) FROM account) IS DISTINCT FROM
		(SELECT count(*) FROM log WHERE kind = 'transfer') THEN 'account' END)};

my @tables = ('added', 'cow', 'mor', 'vectors', 'emptied', 'spilled',
	'from_lake', 'to_lake');

sub transaction
{
	my ($kind, $more) = @_;
	my $sql = $kinds{$kind} =~ s/\bn\b/$number/gr;

	return "BEGIN; INSERT INTO log VALUES ($number, '$kind'); $sql; $more COMMIT;";
}

# ---- pausing and interrupting commits ----

# The session that blocks the paused ones
my $holder;

# Pauses one session for each kind of write at $point, and returns the sessions.
sub pause_at
{
	my ($point) = @_;
	my @sessions;
	my %also = (setting => '', within => '');

	$holder = open_session($node);
	if ($point eq 'before-commit-record')
	{
		# NOTIFY takes a global lock after our pre-commit callback.  The holder
		# keeps that lock while it waits for a synchronous standby.
		do_sql($holder, "SET synchronous_commit = 'on';");
		$also{within} = 'NOTIFY place;';
	}
	elsif ($point eq 'after-commit-record')
	{
		$also{setting} = "SET synchronous_commit = 'on';";
	}
	else
	{
		do_sql($holder, "SELECT pg_advisory_lock(hashtext('$point'));");
		$also{setting} = "SET lakefdw.injection_point = '$point';";
	}
	push @sessions, open_session($node, $also{setting}) foreach keys %kinds;
	if ($also{within})
	{
		send_sql($holder, 'BEGIN; INSERT INTO noise VALUES (1); NOTIFY place; COMMIT;');
		wait_blocked($node, $holder);
	}
	$number++;
	my $at = 0;
	send_sql($sessions[$at++], transaction($_, $also{within}))
		foreach sort keys %kinds;
	ok(wait_blocked($node, @sessions), "all sessions are paused at $point");
	return @sessions;
}

my %ends = (
	'kill -9' => sub {
		kill_backends($node, map { $_->{pid} } @_);
		result_of($_) foreach @_;
	},
	'kill -9 of the postmaster' => sub {
		my @pids = map { $_->{pid} } @_;

		# If the holder exited first, a session could get its lock and commit.
		kill 'STOP', $holder->{pid};
		crash($node, sub { wait_exited(@pids); kill 'CONT', $holder->{pid} });
	},
	terminate => sub {
		$node->safe_psql('postgres', 'SELECT ' .
			join(',', map { "pg_terminate_backend($_->{pid})" } @_));
		result_of($_) foreach @_;
	},
	cancel => sub {
		$node->safe_psql('postgres', 'SELECT ' .
			join(',', map { "pg_cancel_backend($_->{pid})" } @_));
		$_->{output} = result_of($_) foreach @_;
	});

my $half = 1;
foreach my $point ('before-put', 'after-put', 'before-swap', 'after-swap',
	'before-commit-record', 'after-commit-record')
{
	my @ends = ('cancel', 'terminate', 'kill -9', 'kill -9 of the postmaster');

	# The quick form tries one orderly end and one crash at each point.  The first
	# point gets "kill -9", which leaves the temporary files that are checked below.
	$half = 1 - $half;
	foreach my $end ($ENV{QUICK} ? @ends[ $half, $half + 2 ] : @ends)
	{
		my $name = "$end, $point";
		my %files = map { $_ => scalar all_files($node, $_) } @tables;
		my %temporary = map { $_ => scalar temporary_files($node, $_) } @tables;
		my @sessions = pause_at($point);
		my $is_durable = $point eq 'after-commit-record';

		$ends{$end}->(@sessions);
		# A terminated backend reports the error before it deletes its files.
		wait_exited(map { $_->{pid} } @sessions) if $end eq 'terminate';
		$node->safe_psql('postgres', "SELECT pg_terminate_backend($holder->{pid})") if $end !~ /kill/;
		wait_exited($holder->{pid});
		is($node->safe_psql('postgres', "SELECT count(*) FROM log
			WHERE n = $number"), $is_durable ? scalar keys %kinds : 0,
			"$name: " . ($is_durable ? 'all are committed' : 'none is committed'));
		is($node->safe_psql('postgres', $agree), '',
			'... and lake tables agree with local ones');
		is(find_damage($node, @tables), '', '... and are complete');
		if ($end eq 'cancel' && !$is_durable)
		{
			is(join(' ', map { scalar all_files($node, $_) - $files{$_} } @tables),
				'0 0 0 0 0 0 0 0', '... no new files remain');
			is(scalar(grep { $_->{output} =~ /ERROR:  57014/ } @sessions),
				scalar @sessions, '... and each session reports 57014');
		}
		is(join(' ', map { scalar temporary_files($node, $_) - $temporary{$_} } @tables),
			'0 0 0 0 0 0 0 0', '... no new temporary files remain')
			if $end eq 'terminate' || $end eq 'cancel';
		$number++;
		$node->safe_psql('postgres', transaction($_, '')) foreach sort keys %kinds;
		is($node->safe_psql('postgres', $agree), '', '... the next commits succeed');
		is(find_damage($node, @tables), '', '... and leave the tables complete');
		$_->{handle}->kill_kill foreach @sessions, $holder;
	}
}
is(join('', map { find_history_damage($node, $_) } @tables), '',
	'every snapshot can be read');
cmp_ok(scalar(grep { /\.tmp$/ } map { all_files($node, $_) } @tables), '>', 0,
	'the crashes left temporary files, which readers ignored');
$node->stop;
done_testing();
