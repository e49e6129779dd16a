# Runs the statements of doc/managed-postgresql.md, in order, on a primary that has no lakefdw and
# on a side server.  The superuser of the primary does only what a managed service would.
use strict;
use warnings;
use Cwd qw(abs_path);
use Lake;
use PostgreSQL::Test::Utils;
use Test::More;

my $page = slurp(__FILE__ =~ s{tap/[^/]*$}{managed-postgresql.md}r);
my $directory = abs_path(PostgreSQL::Test::Utils::tempdir());
my $primary = lake_node('primary', 'wal_level = logical', 'max_wal_senders = 10',
	'max_slot_wal_keep_size = 32MB');
my $side = lake_node('side', "shared_preload_libraries = 'lakefdw'",
	'wal_retrieve_retry_interval = 50ms', 'wal_receiver_status_interval = 1s',
	'wal_writer_delay = 10ms');

sub primary { return $primary->safe_psql('shop', $_[0], extra_params => [qw(-U app)]); }
sub side { return $side->safe_psql('shop', "SET client_min_messages = warning; $_[0]"); }
sub await { return $_[0]->poll_query_until('shop', $_[1]) || die "timed out: $_[1]"; }

# ---- the page ----

# A step is a block, or the part of one that is for one server.
my @steps = map { split /^(?=-- On )/m } $page =~ /^```\w*\n(.*?)^```/msg;
my %placeholders = (
	'host=primary.example.com' => 'host=' . $primary->host . ' port=' . $primary->port,
	'deleted.csv' => "$directory/deleted.csv");

# Returns the next step, which must contain the given text.
sub next_step
{
	my $step = shift @steps;

	die "expected \"$_[0]\" in the page's next step: $step" if index($step, $_[0]) < 0;
	$step =~ s/\Q$_/$placeholders{$_}/g foreach keys %placeholders;
	return $step;
}

# Runs a step for each argument, on the servers that it names.  Returns the last one's results.
sub run
{
	my @results;

	foreach my $step (map { next_step($_) } @_)
	{
		my ($where) = $step =~ /^-- On (the primary|the side server|both servers)$/m or die $step;

		@results = ($where =~ /primary|both/ ? primary($step) : (),
			$where =~ /side|both/ ? side($step) : ());
	}
	return @results;
}

# ---- the application ----

sub tables
{
	return split /\n/, primary("SELECT relname FROM pg_class WHERE relkind IN ('r', 'p')
		AND relnamespace = 'public'::regnamespace AND relname !~ '^events_' ORDER BY 1");
}

sub write_rows
{
	return primary("INSERT INTO customers VALUES (nextval('ids'), 'new');
		UPDATE events SET amount = amount + 1 WHERE id % 3 = 0;
		DELETE FROM events WHERE id = (SELECT max(id) FROM events WHERE id < 100)");
}

sub catch_up
{
	await($side, "SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel");
	return $primary->wait_for_catchup('to_lake', 'write', $primary->lsn('flush'));
}

# Like run, but the application writes after each step, which replication must survive.
sub run_live
{
	foreach my $text (@_)
	{
		run($text);
		write_rows();
		catch_up();
	}
	return;
}

# Compares the mirrors and their files with the primary's rows, and those that it has dropped.
sub mirrors_match
{
	my (@expected, @mirrors, @files);

	catch_up();
	side('CALL lake.refresh_mirrors()');
	foreach my $table (tables())
	{
		my $rows = $table eq 'events' ? '(TABLE events UNION ALL TABLE test.archived)' : $table;

		push @expected, "SELECT to_json(t) FROM $rows t ORDER BY id;";
		push @mirrors, "SELECT to_json(t) FROM ${table}_lake t ORDER BY id;";
		push @files, "SELECT to_json(t) FROM lake.at(NULL::${table}_lake, ref => 'main') t ORDER BY id;";
	}
	return is(side("@mirrors @files"), primary("@expected @expected"), $_[0]);
}

$primary->safe_psql('postgres',
	'CREATE ROLE app LOGIN CREATEROLE REPLICATION; CREATE DATABASE shop OWNER app');
primary(q{
	CREATE SEQUENCE ids START 100;
	CREATE TABLE customers (id bigint PRIMARY KEY, name text);
	CREATE TABLE events (id bigint, customer_id bigint REFERENCES customers, at timestamptz,
		amount int, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
	SELECT format('CREATE TABLE events_%s PARTITION OF events FOR VALUES FROM (%L) TO (%L)',
		y, y || '-01-01', y + 1 || '-01-01') FROM generate_series(2023, 2025) y \gexec
	CREATE TABLE events_default PARTITION OF events DEFAULT;
	INSERT INTO customers SELECT i, 'customer, "' || i || '"' FROM generate_series(0, 19) i;
	ALTER TABLE customers ENABLE ROW LEVEL SECURITY;
	CREATE POLICY by_tenant ON customers USING (id = current_setting('app.tenant', true)::int);
	INSERT INTO events SELECT i, i % 10, make_date(2023 + i / 2 % 3, 1 + i % 12, 1), i
		FROM generate_series(0, 99) i});
$side->safe_psql('postgres', 'CREATE DATABASE shop');
mkdir "$directory/lake";
side("CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$directory/lake')");

# ---- set-up ----

run('CREATE PUBLICATION');
$primary->safe_psql('shop', 'ALTER ROLE replicator REPLICATION');
{
	local @ENV{qw(PGHOST PGPORT)} = ($side->host, $side->port);

	is((run_command([ 'sh', '-c', next_step('pg_dump') ]))[1], '', 'the definitions are copied');
}
primary('CREATE SCHEMA test; CREATE TABLE test.archived (LIKE events)');
run('CREATE SUBSCRIPTION');
ok(await($side, "SELECT state = 'subscription_failing' FROM lake.mirrors WHERE source = 'customers'::regclass"),
	'the copy fails while a policy would hide rows');
$primary->safe_psql('shop', 'ALTER ROLE replicator BYPASSRLS');
write_rows();
mirrors_match('the initial copy');

await($side, "SELECT bool_and(state = 'active') FROM lake.mirrors");
my ($states) = run_command([ 'psql', '-X', $side->connstr('shop'), '-c', next_step('lake.mirrors') ]);
is_deeply([ split ' ', $states ], [ split ' ', next_step('active') ], 'the states are as shown');

my $monitor = next_step('pg_replication_slots');
like(primary($monitor), qr/^t\|reserved\|\d+\|\d+$/, 'a healthy slot');

# ---- DDL ----

run_live('ADD country', 'ADD country');
mirrors_match('a new column');

run('RENAME');
write_rows();
await($side, "SELECT bool_and(state = 'subscription_failing') FROM lake.mirrors");
run_live('RENAME');
mirrors_match('a renamed column');

run_live('CREATE TABLE refunds', 'ADD TABLE refunds');
primary("INSERT INTO refunds VALUES (1, 9.99); INSERT INTO events VALUES (102, 7, '2026-02-01', 1)");
catch_up();
run_live('REFRESH PUBLICATION');
mirrors_match('a new table and a new partition');

# ---- archiving ----

run_live('set_tiering');
side('ALTER SUBSCRIPTION to_lake DISABLE');
await($primary, 'SELECT NOT bool_or(active) FROM pg_replication_slots');
write_rows();
run('DETACH');
unshift @steps, $steps[0];
my @sums = run('hashtext');
isnt($sums[0], $sums[1], 'the comparison finds changes that have not arrived');
side('ALTER SUBSCRIPTION to_lake ENABLE');
catch_up();
@sums = run('hashtext');
is($sums[0], $sums[1], 'and succeeds when they have');

primary('INSERT INTO test.archived TABLE events_2023');
run_live('DROP TABLE events_2023', 'DROP TABLE events_2023');
primary("INSERT INTO events VALUES (105, 1, '2023-05-01', 1), (108, 1, '2023-06-01', 1)");
mirrors_match('an archived partition, and late rows in its range');

isnt(primary('DELETE FROM test.archived WHERE customer_id = 7 RETURNING id'), '', 'cold rows to erase');
run('DELETE FROM events ', 'DELETE FROM events_lake');
mirrors_match('an erased customer');

# ---- a lost slot ----

$side->stop;
primary('INSERT INTO test.archived TABLE events_2024; DROP TABLE events_2024;
	DELETE FROM refunds; DELETE FROM events WHERE id = 105');
for (1 .. 4)
{
	write_rows();
	$primary->safe_psql('shop', 'SELECT pg_switch_wal()');
}
$primary->safe_psql('shop', 'CHECKPOINT');
like(primary($monitor), qr/^f\|lost\|/, 'the slot exceeds its limit');
$side->start;

run('DROP SUBSCRIPTION', 'pg_drop_replication_slot', 'DROP TABLE events_2024');
run_live('TRUNCATE', 'ATTACH');
mirrors_match('a new copy keeps the archived rows');

# ---- recovery ----

my $customers = primary('TABLE customers ORDER BY id');
$placeholders{'2026-03-02 09:15+00'} = side('SELECT now()');
primary('DELETE FROM customers WHERE id >= 10');
mirrors_match('the mistake reaches the lake');
run('lake.at', '\copy');
is(primary('TABLE customers ORDER BY id'), $customers, 'the primary has the deleted rows again');
mirrors_match('and so does the lake');

is_deeply(\@steps, [], 'every step of the page has run');

$side->stop;
$primary->stop;
done_testing();
