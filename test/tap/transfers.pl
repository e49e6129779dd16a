# Transfers amounts between two lake tables and a local table at all isolation
# levels, while sessions are canceled, terminated and killed and the server
# crashes.
#
# Each session logs the outcome of its transactions.  Every audit must see the
# same total.  Afterwards, each acknowledged transfer must be present exactly
# once, no aborted transfer may be present, and each snapshot after the initial
# load must correspond to one transfer.
#
# TRANSFERS_SECONDS sets the duration, and TRANSFERS_SEED the random seed.
use strict;
use warnings;
use IO::Handle;
use IPC::Open3;
use Lake;
use LakeWrite;
use List::Util qw(max shuffle);
use POSIX ();
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(sleep time);

my $SESSIONS = 8;
my $ACCOUNTS = 12;
# Seconds per round.  Each round uses new tables, to limit metadata growth.
my $ROUND = 6;
my $seconds = $ENV{TRANSFERS_SECONDS} || ($ENV{QUICK} ? 12 : 30);
my $seed = $ENV{TRANSFERS_SEED} || 1;
my @LEVELS = ('READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE');
# Acceptable errors: conflict, deadlock, cancellation, termination and crash.
my $EXPECTED_ERROR = qr/^(40001|40P01|57014|57P01|57P02|57P03)$/;

my $node = write_node('transfers', settings => [ 'restart_after_crash = on',
	'max_connections = 40', 'deadlock_timeout = 100ms', 'jit = off' ]);
my $logs = PostgreSQL::Test::Utils::tempdir();
my %count;

# ---- worker sessions ----

sub connect_psql
{
	my ($name) = @_;
	my $psql = {};

	$psql->{pid} = open3($psql->{in}, $psql->{out}, undef, 'psql', '-XAt', '-f', '-',
		'-d', $node->connstr('postgres') . " application_name=$name");
	return $psql if exchange($psql, '\set VERBOSITY sqlstate');
	return;
}

# Runs SQL.  Returns the output lines, and whether the connection is still
# alive.
sub exchange
{
	my ($psql, $sql) = @_;
	my @lines;

	print { $psql->{in} } "$sql\n\\echo end\n";
	$psql->{in}->flush;
	while (defined(my $line = readline $psql->{out}))
	{
		chomp $line;
		if ($line eq 'end')
		{
			# psql can report a lost connection without exiting at once.
			last if grep { /server closed the connection/ } @lines;
			return (\@lines, 1);
		}
		push @lines, $line =~ s/^psql:<stdin>:\d+: //r;
	}
	# If psql has exited, buffered input cannot be flushed.
	{ no warnings 'io'; close $psql->{in}; }
	waitpid $psql->{pid}, 0;
	return (\@lines, 0);
}

# Runs the statements of a transaction, and returns the same as exchange.  If BEGIN is
# canceled, the others are skipped, since each would commit on its own.  The line
# "ending false" shows that the last statement was sent in a healthy transaction.
sub run_transaction
{
	my ($psql, $begin, @statements) = @_;
	my $end = pop @statements;

	return exchange($psql, join "\n", "$begin;", '\if :ERROR', '\else',
		(map { "$_;" } @statements), '\echo ending :ERROR', "$end;", '\endif');
}

# A canceled COMMIT or ROLLBACK can leave the transaction block open.  Closes it, given
# the result of run_transaction, and returns whether the connection is still alive.
sub recover
{
	my ($psql, $lines, $is_alive) = @_;

	($lines, $is_alive) = exchange($psql, 'ROLLBACK;')
		while $is_alive && grep { /^ERROR:  57014/ } @$lines;
	return $is_alive;
}

# Returns the statements of one transfer.  Some transfers also check the total,
# roll back to a savepoint, or end with ROLLBACK.
sub transfer
{
	my ($id, $level) = @_;
	my ($from, $to) = shuffle('one', 'two', 'local');
	my $amount = 1 + int rand 100;
	my ($giver, $taker) = map { 1 + int rand $ACCOUNTS } 1, 2;
	my @statements = (
		"UPDATE $from SET balance = balance - $amount WHERE account = $giver",
		"UPDATE $to SET balance = balance + $amount WHERE account = $taker");

	unshift @statements, q{SET LOCAL lakefdw.write_lock = 'table'} if rand() < 0.2;
	splice @statements, 1, 0, 'SAVEPOINT s', "UPDATE $to SET balance = 0",
		"INSERT INTO entries VALUES (-$id, 0)", 'ROLLBACK TO s' if rand() < 0.2;
	push @statements, 'SELECT total FROM audit'
		if $level ne 'READ COMMITTED' && rand() < 0.2;
	return ("BEGIN ISOLATION LEVEL $level", @statements,
		"INSERT INTO entries VALUES ($id, $amount)",
		"INSERT INTO history VALUES ($id, $amount, '$from', $giver, '$to', $taker,
			pg_current_xact_id())", rand() < 0.1 ? 'ROLLBACK' : 'COMMIT');
}

# Tests for write skew.  The sum of a lake balance and a local balance must not
# become negative, so a withdrawal reads both before decrementing one.
sub withdrawal
{
	my ($from, $other) = shuffle('pledged', 'pledged_here');

	return ('BEGIN ISOLATION LEVEL SERIALIZABLE', rand() < 0.3 ?
		"UPDATE $from SET balance = balance + 1" :
		"UPDATE $from SET balance = balance - 1
			WHERE balance + (SELECT balance FROM $other) > 0", 'COMMIT');
}

# Classifies a transaction's outcome from psql's output.
sub outcome
{
	my ($statements, $lines, $is_alive) = @_;
	my ($error) = map { /^(?:ERROR|FATAL):  (\w{5})/ ? $1 : () } @$lines;
	my @answers = grep { /^([A-Z]+( \d+)*|-?\d+)$/ } @$lines;
	my @unexpected = grep { /^UPDATE (?!1$|$ACCOUNTS$)/ || /^-?\d+$/ && $_ != 0 } @answers;

	return "unexpected @unexpected" if @unexpected;
	return "unexpected $error" if defined $error && $error !~ $EXPECTED_ERROR;
	return 'committed' if grep { $_ eq 'COMMIT' } @answers;
	return 'unknown' if !$is_alive && $statements->[-1] eq 'COMMIT' &&
		grep { $_ eq 'ending false' } @$lines;
	return 'aborted' if defined $error || !$is_alive || $statements->[-1] eq 'ROLLBACK';
	return "unexpected @$lines";
}

# Main loop of a worker process.  It runs until the file "stop" exists and the
# worker has committed at every isolation level.
sub work
{
	my ($round, $number) = @_;
	my ($psql, %committed);
	my $test = getppid;

	srand $seed * 100_000 + $round * 10 + $number;
	$SIG{PIPE} = 'IGNORE';
	open my $log, '>', "$logs/$number" or POSIX::_exit(1);
	$log->autoflush;
	for (my $id = $number * 1_000_000;; $id++)
	{
		POSIX::_exit(1) if getppid != $test;
		my ($level) = -e "$logs/stop" ? grep { !$committed{$_} } @LEVELS :
			$LEVELS[rand @LEVELS];
		last if !defined $level;
		if (!defined($psql //= connect_psql('transfers')))
		{
			sleep 0.05;
			next;
		}
		if (rand() < 0.2)
		{
			my ($lines, $is_alive) = run_transaction($psql, rand() < 0.5 ? withdrawal() :
				("BEGIN ISOLATION LEVEL $level", ('SELECT * FROM audit') x 2, 'COMMIT'));
			print $log "$id unexpected audit $_\n" foreach grep { /\|/ && $_ ne '0|t' } @$lines;
			undef $psql if !recover($psql, $lines, $is_alive);
			next;
		}
		my @statements = transfer($id, $level);
		my ($lines, $is_alive) = run_transaction($psql, @statements);
		my $outcome = outcome(\@statements, $lines, $is_alive);
		print $log "$id $outcome\n";
		# The session may be unable to commit ever again.
		last if $outcome =~ /^unexpected/;
		$committed{$level}++ if $outcome eq 'committed';
		undef $psql if !recover($psql, $lines, $is_alive);
	}
	print $log "$number in $_ $committed{$_}\n" foreach keys %committed;
	POSIX::_exit(0);
}

# ---- faults ----

sub any_backend
{
	my ($status, $out) = $node->psql('postgres', "SELECT pid FROM pg_stat_activity
		WHERE application_name = 'transfers' AND state <> 'idle' ORDER BY random() LIMIT 1");

	return $status == 0 && $out ? $out : ();
}

my %faults = (
	cancel => sub { $node->psql('postgres', "SELECT pg_cancel_backend($_)") foreach any_backend() },
	terminate => sub { $node->psql('postgres', "SELECT pg_terminate_backend($_)") foreach any_backend() },
	'kill a backend' => sub { kill_backends($node, any_backend()) },
	'kill the server' => sub { crash($node) });

sub inject_faults
{
	my ($until) = @_;
	my @order = shuffle(('cancel') x 4, ('terminate') x 3, 'kill a backend',
		'kill the server');

	while (my $fault = shift @order)
	{
		sleep max(0, ($until - time) / (@order + 1) * rand 2);
		$faults{$fault}->();
	}
	sleep max(0, $until - time);
	wait_until($node, 'true');
	return;
}

# ---- invariants ----

# Each query returns the violations of one invariant.
my %invariants = (
	'every acknowledged transfer is present once' => q{
		SELECT s.id, count(h.id) FROM outcomes s LEFT JOIN history h USING (id)
		WHERE s.outcome = 'committed' GROUP BY 1 HAVING count(h.id) <> 1},
	'no aborted transfer is present' => q{
		SELECT s.id FROM outcomes s JOIN history h USING (id) WHERE s.outcome = 'aborted'},
	'no unknown transfer is present' => q{
		SELECT id FROM history WHERE id NOT IN (SELECT id FROM outcomes)},
	'the lake table has the same transfers as the local one' => q{
		(SELECT id, amount FROM history EXCEPT ALL SELECT id, amount FROM entries) UNION ALL
		(SELECT id, amount FROM entries EXCEPT ALL SELECT id, amount FROM history)},
	'every balance is the sum of its transfers' => q{
		SELECT * FROM (SELECT 'one' AS t, * FROM one UNION ALL SELECT 'two', * FROM two
			UNION ALL SELECT 'local', * FROM local) b
		FULL JOIN (SELECT t, account, sum(amount) AS balance FROM changes GROUP BY 1, 2) c
		USING (t, account) WHERE b.balance IS DISTINCT FROM coalesce(c.balance, 0)},
	'every snapshot matches one transfer and has the right total' => q{
		SELECT t, snapshot_id, xid, total, expected FROM
			(SELECT t, snapshot_id, v.xid, v.total, c.amount, parent_id,
				sum(c.amount) OVER (PARTITION BY t ORDER BY committed_at) AS expected
			FROM versions v FULL JOIN (SELECT t, xid, amount FROM changes
				UNION ALL SELECT 'entries', xid, amount FROM history) c USING (t, xid)
			WHERE t <> 'local') s
		WHERE total <> coalesce(expected, 0) OR xid IS NULL OR amount IS NULL AND parent_id IS NOT NULL});

sub begin_round
{
	my ($number) = @_;
	my @levels = ('snapshot', $number % 2 ? 'snapshot' : 'serializable');
	my $space = "r$number";
	my $sql = "DROP SCHEMA IF EXISTS now CASCADE; CREATE SCHEMA now;
		ALTER DATABASE postgres SET search_path = now;
		SET search_path = now;";
	my @tables = (
		[ pledged => 'balance bigint', 2, 'merge-on-read', 'serializable' ],
		[ one => 'account int, balance bigint', 2 + $number % 2, 'merge-on-read', $levels[0] ],
		[ two => 'account int, balance bigint', 2, 'copy-on-write', $levels[1] ],
		[ entries => 'id bigint, amount bigint', 2, 'merge-on-read', $levels[0] ]);

	foreach (@tables)
	{
		my ($name, $columns, $version, $mode, $level) = @$_;
		my $properties = join ', ', map { qq{"write.$_.mode": "$mode", "write.$_.isolation-level": "$level"} } 'update', 'delete';
		$sql .= "CREATE FOREIGN TABLE $name ($columns) SERVER lake OPTIONS (namespace '$space',
			\"table\" '$name', create_if_missing 'true', format_version '$version',
			properties '{$properties}');\n";
	}
	$node->safe_psql('postgres', "$sql
		CREATE TABLE local (account int, balance bigint);
		CREATE TABLE pledged_here (balance bigint);
		INSERT INTO pledged VALUES (1);
		INSERT INTO pledged_here VALUES (1);
		INSERT INTO one SELECT g, 0 FROM generate_series(1, $ACCOUNTS) g;
		INSERT INTO two SELECT * FROM one;
		INSERT INTO local SELECT * FROM one;
		CREATE TABLE history (id bigint, amount bigint, giver text, giver_account int,
			taker text, taker_account int, xid xid8);
		CREATE TABLE outcomes (id bigint, outcome text);
		CREATE VIEW audit AS SELECT (SELECT sum(balance) FROM one) + (SELECT sum(balance) FROM two) +
			(SELECT sum(balance) FROM local) AS total,
			(SELECT (count(*), sum(amount)) FROM entries) =
			(SELECT (count(*), sum(amount)) FROM history) AND
			(SELECT balance FROM pledged) + (SELECT balance FROM pledged_here) >= 0 AS holds;
		CREATE VIEW changes AS
			SELECT id, xid, giver AS t, giver_account AS account, -amount AS amount FROM history
			UNION ALL SELECT id, xid, taker, taker_account, amount FROM history;
		CREATE VIEW versions AS " . join(' UNION ALL ', map { "
			SELECT '$_->[0]' AS t, committed_at, snapshot_id, parent_id,
				(summary->>'lakefdw.xid')::xid8 AS xid,
				-- check only every third snapshot, to save time
				CASE WHEN row_number() OVER (ORDER BY committed_at DESC) % 3 = 1 THEN
					(SELECT sum(" . ($_->[0] eq 'entries' ? 'amount' : 'balance') . ")
					FROM lake.at(NULL::$_->[0], snapshot => s.snapshot_id)) END AS total
			FROM lake.snapshots('$_->[0]') s" } @tables[1 .. 3]));
	return;
}

sub round
{
	my ($number, $length) = @_;
	my @workers;

	begin_round($number);
	system_or_bail('rm', '-rf', "$node->{warehouse}/r" . ($number - 1));
	unlink glob "$logs/*";
	foreach my $worker (1 .. $SESSIONS)
	{
		my $pid = fork // BAIL_OUT("fork: $!");
		work($number, $worker) if $pid == 0;
		push @workers, $pid;
	}
	inject_faults(time + $length);
	write_file("$logs/stop", '');
	waitpid $_, 0 foreach @workers;

	my @outcomes = map { split /\n/, slurp("$logs/$_") } 1 .. $SESSIONS;
	my @unexpected = grep { / unexpected / } @outcomes;
	is(scalar @unexpected, 0, "round $number: no unexpected results") or diag(join "\n", @unexpected[0 .. 9]);
	foreach (@outcomes)
	{
		$count{$1} += $2 // 1 if /^\d+ (in .*) (\d+)$/ || /^\d+ (\w+)$/;
	}
	$node->safe_psql('postgres', "COPY outcomes FROM STDIN (DELIMITER ' ');\n" .
		join("\n", grep { /^\d+ \w+$/ } @outcomes) . "\n\\.\n");
	foreach my $rule (sort keys %invariants)
	{
		is($node->safe_psql('postgres', "$invariants{$rule} LIMIT 5"), '', "... $rule");
	}
	is($node->safe_psql('postgres', 'SELECT * FROM audit'), '0|t', '... the totals are correct');
	return;
}

srand $seed;
my $rounds = max(1, POSIX::floor($seconds / $ROUND + 0.5));
round($_, $seconds / $rounds) foreach 1 .. $rounds;
diag(join ', ', map { "$_ $count{$_}" } sort keys %count);
my $log = slurp($node->logfile);
unlike($log, qr/PANIC:|TRAP:|terminated by signal (?!9)/, 'the only crashes are those that the test caused');
$node->stop;
done_testing();
