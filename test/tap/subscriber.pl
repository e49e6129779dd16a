# Mirrors on a subscriber: whose code runs, the exclusion of keep_local, and lake.mirrors.
use strict;
use warnings;
use IPC::Run;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('subscriber', settings => [
	"shared_preload_libraries = 'lakefdw'", 'lakefdw.maintenance_max_workers = 0',
	'wal_level = logical', 'max_wal_senders = 10', 'wal_retrieve_retry_interval = 10ms' ]);

# ---- a role's code does not run as the owner of its mirror's queue ----

$node->safe_psql('postgres', q{
	CREATE ROLE tenant;
	CREATE SCHEMA app AUTHORIZATION tenant;
	GRANT USAGE ON FOREIGN SERVER lake TO tenant;
	CREATE DATABASE subscriber;
	SET ROLE tenant;
	CREATE FUNCTION app.report() RETURNS boolean LANGUAGE plpgsql
		AS $$ BEGIN RAISE LOG 'checked in % as %', current_database(), current_user; RETURN true; END $$;
	CREATE DOMAIN app.checked AS int CHECK (app.report());
	CREATE TABLE app.events (tags app.checked[]);
	SELECT lake.mirror('app.events');
	INSERT INTO app.events VALUES ('{1}')});
is($node->safe_psql('postgres', 'SELECT queued_rows FROM lake.mirrors'), 1, 'the queue has an entry');

my $publisher = $node->connstr('postgres');
$node->safe_psql('subscriber', (run_command([ 'pg_dump', '--schema-only', '-d', $publisher ]))[0]);
$node->safe_psql('postgres', "CREATE PUBLICATION everything FOR ALL TABLES;
	SELECT pg_create_logical_replication_slot('everything', 'pgoutput')");
$node->safe_psql('subscriber', "CREATE SUBSCRIPTION everything CONNECTION \$\$$publisher\$\$
	PUBLICATION everything WITH (create_slot = false)");
ok($node->poll_query_until('subscriber',
		"SELECT bool_and(srsubstate IN ('s', 'r')) FROM pg_subscription_rel"), 'all tables are copied');

# PostgreSQL 15 copies every table as the subscription's owner.
my $copier = $node->safe_psql('postgres', "SELECT CASE
	WHEN current_setting('server_version_num')::int < 160000 THEN current_user ELSE 'tenant' END");
is_deeply([ slurp($node->logfile) =~ /checked in subscriber as (\S+)/g ], [$copier],
	'the constraint runs only for the source');

$node->safe_psql('subscriber', 'DROP SUBSCRIPTION everything');
$node->safe_psql('postgres', 'DROP PUBLICATION everything');

# ---- keep_local and a subscription exclude each other ----

# CREATE SUBSCRIPTION can create a slot only in another cluster.
my $origin = lake_node('origin', 'wal_level = logical', 'max_wal_senders = 10');
my $SUBSCRIBE = 'CREATE SUBSCRIPTION s CONNECTION $$' . $origin->connstr('postgres') . '$$ PUBLICATION';
my $REFUSAL = qr/ERROR:  0A000: .* both keep_local and subscription "s".*HINT.*stop_tiering/s;

sub sql { return $node->safe_psql('postgres', "SET client_min_messages = warning; $_[0]"); }
sub publisher { return $origin->safe_psql('postgres', $_[0]); }
sub messages { return ($node->psql('postgres', "\\set VERBOSITY verbose\n$_[0]"))[2]; }
sub refused { return like(messages($_[0]), $REFUSAL, $_[1]); }
sub tier { return "SELECT lake.set_tiering('$_[0]', 'at', '30 days', transparent => false);"; }
sub untier { return "SELECT lake.stop_tiering('$_[0]');"; }
sub await { return $node->poll_query_until('postgres', $_[0]) || die "timed out: $_[0]"; }
sub await_copy { return await("SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel"); }

sub nothing_is_left
{
	return is(sql('SELECT count(*) FROM pg_subscription')
		  . publisher('SELECT count(*) FROM pg_replication_slots'), '00', "$_[0]: no subscription or slot");
}

# Runs a command in a transaction, which commits once another session waits for a lock.
sub start_blocker
{
	my $blocker = IPC::Run::start([ 'psql', '-Xq', '-o', '/dev/null', $node->connstr('postgres'), '-c',
		"$_[0]; SELECT pg_advisory_xact_lock(1); DO \$\$ BEGIN FOR i IN 1..6000 LOOP
			EXIT WHEN EXISTS (SELECT FROM pg_locks WHERE NOT granted);
			PERFORM pg_sleep(0.01); END LOOP; END \$\$" ]);

	await("SELECT count(*) = 1 FROM pg_locks WHERE locktype = 'advisory' AND objid = 1");
	return $blocker;
}

my $tables = 'CREATE TABLE t (id int PRIMARY KEY, at date);
	CREATE TABLE other (LIKE t);
	CREATE TABLE root (id int, at date, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
	CREATE TABLE leaf PARTITION OF root DEFAULT;';
publisher($tables . "INSERT INTO t VALUES (1, '2000-01-01');" . join '',
	map { "CREATE PUBLICATION $_ FOR TABLE $_ WITH (publish_via_partition_root);" } qw(t other root leaf));
sql("GRANT CREATE ON SCHEMA public TO tenant; CREATE ROLE monitor;
	SET ROLE tenant; $tables SELECT lake.mirror('t');" . tier('t'));

refused("$SUBSCRIBE t", 'CREATE SUBSCRIPTION');
nothing_is_left('refusal');
publisher("SELECT pg_create_logical_replication_slot('s', 'pgoutput')");
refused("$SUBSCRIBE t WITH (create_slot = false)", 'with an existing slot');
is(publisher('SELECT slot_name FROM pg_replication_slots'), 's', 'which is kept');

# This is how a dump restores a subscription.
sql("$SUBSCRIBE t WITH (connect = false); ALTER SUBSCRIPTION s ENABLE");
refused('ALTER SUBSCRIPTION s REFRESH PUBLICATION', 'REFRESH PUBLICATION');
sql('ALTER SUBSCRIPTION s SET PUBLICATION other WITH (copy_data = false)');
refused("ALTER SUBSCRIPTION s $_ PUBLICATION t", "$_ PUBLICATION") foreach qw(SET ADD);
sql('ALTER TABLE other ADD PRIMARY KEY (id)');
refused("SELECT lake.attach_mirror('other', 't_lake', 'at', '-infinity')", 'attach_mirror');
sql('ALTER SUBSCRIPTION s RENAME TO renamed; DROP SUBSCRIPTION renamed');

foreach my $pair ([qw(root leaf)], [qw(leaf root)])
{
	my ($tiered, $subscribed) = @$pair;
	my $attach = 'ALTER TABLE root ATTACH PARTITION leaf DEFAULT';

	sql("SELECT lake.mirror('$tiered');" . tier($tiered));
	refused("$SUBSCRIBE $subscribed", "subscribing the $subscribed of a tiered $tiered");
	sql("ALTER TABLE root DETACH PARTITION leaf; $SUBSCRIBE $subscribed WITH (copy_data = false)");
	refused($attach, "ATTACH PARTITION with a tiered $tiered");
	sql(untier($tiered));
	my $blocker = start_blocker($attach);
	refused('SET ROLE tenant;' . tier($tiered), "tiering the $tiered during ATTACH PARTITION");
	$blocker->finish;
	sql("DROP SUBSCRIPTION s; DROP TABLE ${tiered}_lake");
}

sql("SELECT lake.set_tiering('t', 'at', transparent => false)");
my $blocker = start_blocker(tier('t'));
refused("$SUBSCRIBE t", 'subscribing during set_tiering');
$blocker->finish;
nothing_is_left('concurrent refusal');

sql("INSERT INTO t VALUES (0, '1999-01-01'); CALL lake.refresh_mirrors('t');
	SELECT lake.set_tiering('t', 'at', reset => '{keep_local,keep_lake}')");
like(messages("$SUBSCRIBE t"), qr/55000: .* has cold rows.*HINT.*stop_tiering/s, 'cold rows prevent a copy');
nothing_is_left('refused copy');
like(messages("$SUBSCRIBE t WITH (enabled = false, copy_data = false); DROP SUBSCRIPTION s"),
	qr/WARNING.*cannot change the cold rows/, 'and otherwise cause a warning');
sql(untier('t') . "DELETE FROM t; SELECT lake.set_tiering('t', 'at', transparent => false)");

publisher("SELECT pg_create_logical_replication_slot('s', 'pgoutput')");
$blocker = start_blocker("$SUBSCRIBE t WITH (create_slot = false, enabled = false)");
refused(tier('t'), 'set_tiering during CREATE SUBSCRIPTION');
$blocker->finish;

foreach my $call ("set_tiering('t', 'at'", "attach_mirror('t', 't_lake', 'at', '-infinity'")
{
	like(messages(untier('t') . "SELECT lake.$call)"), qr/22023: argument "transparent" is required/,
		"a subscribed table must choose in $call)");
	foreach my $choice (qw(true false))
	{
		like(sql(untier('t') . "SELECT lake.$call, transparent => $choice);
			SELECT transparent::text FROM lake.mirrors WHERE source = 't'::regclass"),
			qr/^$choice\z/m, "and may choose $choice");
	}
}

# ---- lake.mirrors ----

sub shows
{
	my ($pattern, $name) = @_;

	return ok($node->poll_query_until('postgres',
		"\\set QUIET on\nSET ROLE monitor; SELECT concat_ws(': ', state, last_error) ~ '^$pattern'
			FROM lake.mirrors WHERE source = 't'::regclass"), $name);
}

sub set_sync_workers
{
	return sql("ALTER SYSTEM SET max_sync_workers_per_subscription = $_[0]; SELECT pg_reload_conf()");
}

my $FAILING = 'subscription_failing: a worker of subscription "s" is not running; see the server log$';

# A failing worker would otherwise be running most of the time.
sql("ALTER SYSTEM SET wal_retrieve_retry_interval = '500ms'");
set_sync_workers(0);
shows('subscription_disabled: subscription "s" is disabled$', 'a disabled subscription');
sql('INSERT INTO t VALUES (1, NULL); ALTER SUBSCRIPTION s ENABLE');
shows('subscription_copying', 'a table that has yet to be copied');
set_sync_workers(2);
shows($FAILING, 'a failing copy');
sql('DELETE FROM t');
await_copy();
shows('stopped', "a healthy subscription leaves the mirror's own state");
publisher('ALTER TABLE t ADD v int; UPDATE t SET v = 1');
shows($FAILING, 'a change that cannot be applied');
sql('ALTER TABLE t ADD v int');
await('SELECT v = 1 FROM t');
shows('stopped', 'and its recovery');

# ---- a table that already has both, as after an update ----

sql("UPDATE lake_private.mirrors SET keep_local = '30 days' WHERE source = 't'::regclass");
like(messages("CALL lake.refresh_mirrors('t')"), qr/both keep_local/, 'a refresh reports the combination');
is(sql("SELECT count(*) FROM t JOIN lake.at(NULL::t_lake, ref => 'main') USING (id, v)"), 1,
	'and copies the row without evicting it');
shows('failing: no rows are evicted', 'the view reports it too');
is(messages('ALTER SUBSCRIPTION s ADD PUBLICATION other WITH (copy_data = false);' . untier('t')), '',
	'the subscription can be altered, and tiering ended');

# ---- a late row without a key ----

my $keyless = "CREATE TABLE log (at date) PARTITION BY RANGE (at);
	CREATE TABLE log_old PARTITION OF log FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
	CREATE TABLE log_rest PARTITION OF log DEFAULT;
	ALTER TABLE log_rest REPLICA IDENTITY FULL;
	INSERT INTO log VALUES ('2000-01-01');";
my $dates = "CALL lake.refresh_mirrors('log'); CALL lake.refresh_mirrors('log'); TABLE log_lake ORDER BY 1";
publisher("$keyless DROP TABLE log_old; CREATE PUBLICATION log FOR TABLE log");
sql("$keyless SELECT lake.mirror('log'), lake.set_tiering('log', 'at', transparent => false); $dates; DROP TABLE log_old;" .
	"$SUBSCRIBE log WITH (copy_data = false)" =~ s/SUBSCRIPTION s/SUBSCRIPTION log/r);
publisher("INSERT INTO log VALUES ('2000-06-01')");
await('SELECT count(*) = 1 FROM log');
is(sql($dates), "2000-01-01\n2000-06-01", 'the mirror shows a late row');
publisher("UPDATE log SET at = '2020-06-01'; INSERT INTO log VALUES ('2021-01-01')");
await("SELECT max(at) = '2021-01-01' FROM log");
is(sql($dates), "2000-01-01\n2020-06-01\n2021-01-01", 'which the publisher can still correct');

# ---- copying it again ----

my $resubscribe = $SUBSCRIBE =~ s/SUBSCRIPTION s/SUBSCRIPTION log/r;
my $partition = "CREATE TABLE log_new PARTITION OF log FOR VALUES FROM ('2030-01-01') TO (MAXVALUE);";
publisher("$partition CREATE PUBLICATION log_new FOR TABLE log_new; INSERT INTO log VALUES ('2000-01-01')");
is(messages("SET client_min_messages = warning; DROP SUBSCRIPTION log; $partition $resubscribe log_new"), '',
	'a partition above the boundary can be copied');
like(messages('ALTER SUBSCRIPTION log SET PUBLICATION log'), qr/partition "log_rest".*has cold rows/,
	'but not the others');
sql(untier('log') . 'TRUNCATE log; ALTER SUBSCRIPTION log SET PUBLICATION log');
await_copy();
is(sql($dates), publisher('TABLE log ORDER BY 1'), 'until the hint is followed');

# ---- recalled rows of a transparent table ----

my $orders = 'CREATE TABLE orders (id int PRIMARY KEY, at date, n int);';
my $refresh = "CALL lake.refresh_mirrors('orders');";
publisher("$orders CREATE PUBLICATION orders FOR TABLE orders");
sql("$orders INSERT INTO orders SELECT i, current_date - i * 100, 0 FROM generate_series(1, 3) i;
	SELECT lake.mirror('orders'), lake.set_tiering('orders', 'at', '30 days'); $refresh
	SELECT lake.set_tiering('orders', reset => '{keep_local}');
	CREATE FOREIGN TABLE engine (id int, n int) SERVER lake OPTIONS (\"table\" 'orders_lake');" .
	"$SUBSCRIBE orders WITH (copy_data = false)" =~ s/SUBSCRIPTION s/SUBSCRIPTION orders/r);
publisher('INSERT INTO orders VALUES (4, current_date - 50, 0)');
await('SELECT count(*) = 4 FROM orders');
sql("$refresh SELECT FROM orders FOR KEY SHARE; UPDATE engine SET n = 1 WHERE id = 1");
like(messages($refresh), qr/55000: .*could undo another engine's change.*\(id, at\)=\(1,.*HINT.*update it/s,
	"a recalled row does not undo another engine's change");
sql("UPDATE orders SET n = 1 WHERE id = 1; $refresh
	SELECT lake.set_tiering('orders', keep_lake => '150 days'); $refresh");
publisher('UPDATE orders SET n = 4');
await('SELECT n = 4 FROM orders WHERE id = 4');
is(sql("$refresh SELECT id, n FROM engine ORDER BY id"), "1|1\n4|4",
	'nor escape keep_lake, while a late row still gets its changes');

$origin->stop;
shows($FAILING, 'an unreachable publisher');

$node->stop;
done_testing();
