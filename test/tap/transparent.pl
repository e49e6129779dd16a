# Transparent tables in dumps, on a standby, in publications and in parallel plans.  Whatever copies
# the table must get all of its rows.  tiering_restore.pl has the restores that lack some.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $dir = PostgreSQL::Test::Utils::tempdir();
my $node = lake_node('transparent', "shared_preload_libraries = 'lakefdw'", 'lakefdw.maintenance_max_workers = 0',
	'wal_level = logical', 'max_wal_senders = 10', 'wal_keep_size = 1GB', "timezone = 'UTC'");

# A dump loads the schema "app" before the catalog in "lake", and "shop" after it.
my @TABLES = map { ("$_.plain", "$_.parts") } qw(app shop);
my $IDS = "string_agg(id::text, ' ' ORDER BY id)";
my ($HOT, $ALL) = ('3 4 5', '1 2 3 4 5');
my $REFRESH = 'CALL lake.refresh_mirrors();';
my $CLAIM = 'SELECT FROM lake.claim_catalog();';

# The helpers use this node and database.
my ($server, $database) = ($node, 'original');

sub sql { return $server->safe_psql($database, "SET client_min_messages = error; $_[0]"); }
sub messages { return ($server->psql($database, "\\set VERBOSITY verbose\n$_[0]", on_error_stop => 0))[2]; }

# Repeats a command with each table in place of "%".
sub for_all { return join '', map { ($_[0] =~ s/%/$_/gr) . ';' } @TABLES; }

sub all_return
{
	my ($query, $expected, $name) = @_;
	my (undef, $found, $errors) = $server->psql($database, for_all($query), on_error_stop => 0);

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return is($found . $errors, join("\n", ($expected) x @TABLES), $name);
}

sub is_transparent
{
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return all_return("SELECT $IDS, (SELECT transparent FROM lake.mirrors WHERE source = '%'::regclass) FROM %",
		"$ALL|t", @_);
}

sub new_database
{
	$database = 'copy';
	return $node->safe_psql('postgres', "SET client_min_messages = error;
		DROP DATABASE IF EXISTS copy; CREATE DATABASE copy @_");
}

# Returns a program's errors and warnings.
sub complaints
{
	my (undef, $log) = run_command([@_]);

	return join "\n", grep { /ERROR:|WARNING:|error:/ } split /\n/, $log;
}

sub dump_to { return complaints('pg_dump', '--no-sync', '-d', $node->connstr('original'), '-f', "$dir/" . shift, @_); }
sub restore { return complaints('pg_restore', '-d', $node->connstr('copy'), "$dir/" . shift, @_); }

sub create_tables
{
	return join '', map { "CREATE SCHEMA $_; SET search_path = $_;
		CREATE TABLE plain (id int PRIMARY KEY, at date, note text);
		CREATE TABLE parts (LIKE plain, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
		CREATE TABLE parts_2000 PARTITION OF parts FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
		CREATE TABLE parts_rest PARTITION OF parts DEFAULT;" } qw(app shop);
}

# Rows 1 and 2 are cold, and 3 is hot.  The hot row 4 and the late row 5 are still queued.
$node->safe_psql('postgres', 'CREATE DATABASE original; CREATE ROLE dumper LOGIN IN ROLE pg_read_all_data');
sql("CREATE EXTENSION lakefdw; CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$dir/lake');"
	  . create_tables() . for_all("
	INSERT INTO % VALUES (1, '2000-01-01', 'cold-note'), (2, '2000-06-01', 'cold-note'), (3, '2999-01-01', 'hot-note');
	CREATE POLICY everything ON % USING (true);
	ALTER TABLE % ENABLE ROW LEVEL SECURITY;
	SELECT lake.mirror('%', 'lake'), lake.set_tiering('%', 'at', '90 days', transparent => true)") . $REFRESH . for_all("
	INSERT INTO % VALUES (4, '2999-01-01', 'hot-note'), (5, '2000-02-01', 'hot-note');
	CREATE MATERIALIZED VIEW %_ids AS SELECT $IDS FROM %"));
is_transparent('the tables are transparent');
all_return("SELECT * FROM lake.tier_counts('%')", '3|2', 'and their cold rows have left');

# ---- a dump has all rows ----

# Under row-level security, COPY runs a query.
my @AS_DUMPER = ('--enable-row-security', '--username=dumper');
foreach my $options ([], ['--inserts'], ['--load-via-partition-root'], [ '--load-via-partition-root', '--inserts' ],
	['--data-only'], [@AS_DUMPER], [ @AS_DUMPER, '--inserts' ], ['-Fc'], [ '-Fd', '-j2' ])
{
	my $name = join '', 'dump', @$options;
	my $errors = dump_to($name, @$options);
	my ($text) = $name =~ /-F/ ? run_command([ 'pg_restore', '-f', '-', "$dir/$name" ]) : slurp("$dir/$name");

	is($errors . join(' ', sort $text =~ /(hot|cold)-note/g), join(' ', ('cold') x (2 * @TABLES), ('hot') x (3 * @TABLES)),
		"pg_dump @$options");
}

# ---- a restored table is transparent ----

sub check_restored
{
	my ($name, $errors) = @_;

	is($errors, '', "$name: the restore has no errors");
	all_return('TABLE %_ids', $ALL, "$name: a materialized view has the cold rows");
	is_transparent("$name: transparent before the claim");
	all_return("SELECT * FROM lake.tier_counts('%')", '5|0', "$name: no row is cold");
	all_return("BEGIN; DELETE FROM % WHERE id = 1 RETURNING id; ROLLBACK", 1, "$name: old rows can be changed");
	sql($CLAIM);
	all_return("SELECT count(*) FROM lake.refs('%_lake') WHERE name LIKE 'restore_' || chr(37)", 1,
		"$name: the claim tags the former version");
	return is_transparent("$name: transparent after the claim");
}

foreach my $name ('dump', 'dump--load-via-partition-root--inserts')
{
	new_database();
	check_restored("psql $name", complaints('psql', '-X', '-d', $node->connstr('copy'), '-f', "$dir/$name"));
}
foreach my $arguments ([ 'dump-Fc', '--single-transaction' ], [ 'dump-Fc', '-j4' ], [ 'dump-Fd-j2', '-j2' ])
{
	new_database();
	check_restored("pg_restore @$arguments", restore(@$arguments));
}

# Returns the options with which pg_restore restores only the items for which a function is true.
sub selection
{
	my ($is_wanted) = @_;
	my ($contents) = run_command([ 'pg_restore', '-l', "$dir/dump-Fc" ]);

	write_file("$dir/list", join "\n", grep { $is_wanted->() } split /\n/, $contents);
	return ('-L', "$dir/list");
}

# In a parallel restore, another job can lock any of the tables, and then need the others, as for a
# trigger or a policy.  The job for lake.saved_state must hold none of them while it waits.  Nor
# may it need a partition, since the job that loads one locks it before its parent.
foreach my $first ('app.plain', 'shop.parts', 'shop.plain_lake')
{
	my $later = qr/ TRIGGER |MATERIALIZED VIEW DATA/;

	new_database();
	my $errors = restore('dump-Fc', selection(sub { !/$later/ && !/saved_state/ }));
	my $job = open_session($node, "\\connect $database");
	my $loader = open_session($node, "\\connect $database");

	# If the restore does need a partition, the timeout ends the wait.
	do_sql($loader, "SET idle_in_transaction_session_timeout = '3min'; BEGIN; LOCK app.parts_rest;");
	do_sql($job, "BEGIN; SELECT FROM ONLY $first LIMIT 0;");
	my $command = [ 'pg_restore', '-d', $node->connstr($database), "$dir/dump-Fc", selection(sub { /saved_state/ }) ];
	my $restore = IPC::Run::start($command, '>&', \my $output);

	wait_until($node, 'EXISTS (SELECT FROM pg_locks WHERE NOT granted)');
	is(sql("SELECT count(*) FROM pg_locks WHERE granted AND mode = 'AccessExclusiveLock'
		AND locktype = 'relation' AND pid IN (SELECT pid FROM pg_locks WHERE NOT granted)"),
		0, "a restore that waits for $first holds no other table");
	do_sql($job, 'COMMIT;');
	$restore->finish;
	is(do_sql($loader, 'SELECT 1; COMMIT;'), 1, '... and needs no partition');
	$_->{handle}->finish foreach $job, $loader;
	check_restored("a restore that has waited for $first", $errors . $output . restore('dump-Fc', selection(sub { /$later/ })));
}

# A dump with INSERT commands restores each mirror in a transaction of its own.
{
	my $is_state = qr/^INSERT INTO lake\.saved_state .*\n/m;
	my $script = slurp("$dir/dump--inserts");
	my @mirrors = grep { /'mirrors'/ } $script =~ /$is_state/g;

	new_database();
	restore('dump-Fc', selection(sub { !/ TRIGGER |MATERIALIZED VIEW DATA|saved_state/ }));
	my $job = open_session($node, "\\connect $database");
	my $restore = open_session($node, "\\connect $database");

	do_sql($job, 'BEGIN; SELECT FROM app.plain;');
	send_sql($restore, join '', @mirrors);
	wait_until($node, 'EXISTS (SELECT FROM pg_locks WHERE NOT granted)');
	is(do_sql($job, 'SELECT count(*) > 0 FROM app.plain_lake; COMMIT;') . result_of($restore), 't',
		'a single row does not hold its mirror while it waits for the source');
	$_->{handle}->finish foreach $job, $restore;
}

# The list of tables comes from the dump, and may have been edited.
is(messages("INSERT INTO lake.saved_state VALUES ('0.10.0', 'version', '$_')"), '', "the entry $_ is harmless")
  foreach '1', '[]', '{"mirror_tables": 1}', '{"mirror_tables": {"a": 1}}',
  '{"mirror_tables": [null, [], "", "no.such", "a.b.c.d", "12", "app.plain", "app.plain"]}';

new_database('TEMPLATE original');
like(messages('DROP TABLE app.plain CASCADE'), qr/ERROR:  55000: .*lake.abandon_mirror/s,
	'a copy of the database does not drop unwritten changes');
unlike(messages(for_all("SELECT lake.set_tiering('%', transparent => false); SELECT lake.abandon_mirror('%');
	DROP TABLE % CASCADE")), qr/ERROR/, 'it can drop the tables of abandoned mirrors');

new_database();
is(restore('dump-Fc', '--schema-only'), '', 'a schema-only restore has no errors');
all_return("INSERT INTO % VALUES (6, '2000-01-01'), (7, '2999-01-01'); SELECT $IDS FROM %", '6 7',
	'its tables have none of the original rows');

# A dump grants USAGE on the server only after it has created the triggers.
$node->safe_psql('postgres', 'CREATE DATABASE tenants; CREATE ROLE tenant');
$database = 'tenants';
sql("CREATE EXTENSION lakefdw; CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$dir/tenants');
	GRANT USAGE ON FOREIGN SERVER lake TO tenant; CREATE SCHEMA tenant AUTHORIZATION tenant; SET ROLE tenant;
	CREATE TYPE tenant.pair AS (a int, b int);
	CREATE TABLE tenant.t (id int PRIMARY KEY, at date, n int, d numeric(4, 2), p tenant.pair); INSERT INTO tenant.t VALUES (1, '2000-01-01');
	SELECT lake.mirror('tenant.t', 'lake'), lake.set_tiering('tenant.t', 'at', '90 days', transparent => true); $REFRESH");
complaints('pg_dump', '--no-sync', '-Fc', '-d', $node->connstr('tenants'), '-f', "$dir/tenants.dump", '--exclude-table-data=tenant.t');
new_database();
is(restore('tenants.dump', '--schema-only'), '', "a schema-only restore of an ordinary role's table has no errors");
is(sql("SET ROLE tenant; ALTER TABLE tenant.t ALTER n TYPE bigint USING n * 100, DROP p;
	INSERT INTO tenant.t VALUES (2, '2000-01-01'); $REFRESH
	SELECT $IDS, (SELECT transparent FROM lake.mirrors WHERE source IS NOT NULL) FROM tenant.t_lake"), '2|t',
	'... and the table can be altered, and is mirrored and transparent');

# A foreign key that refers to a cold row is restored before that grant too.
$database = 'tenants';
sql('SET ROLE tenant; CREATE TABLE tenant.child (id int REFERENCES tenant.t); INSERT INTO tenant.child VALUES (1)');
sql($REFRESH);
complaints('pg_dump', '--no-sync', '-Fc', '-d', $node->connstr('tenants'), '-f', "$dir/child.dump");
new_database();
is(restore('child.dump'), '', 'a foreign key to a cold row is restored');

# Without its boundary, the lake table with the cold row must be neither overlooked nor overwritten.
new_database();
write_file("$dir/list", join "\n", grep { !/saved_state/ } split /\n/,
	(run_command([ 'pg_restore', '-l', "$dir/tenants.dump" ]))[0]);
restore('tenants.dump', '-L', "$dir/list");
like(messages('TABLE tenant.t'), qr/ERROR/, 'a table that is restored without its boundary cannot be read');
like(messages("ALTER TABLE tenant.t $_"), qr/55000: tiering boundary .* is unknown/, "... and refuses $_")
  foreach 'ADD added int NOT NULL DEFAULT 7', 'ALTER n TYPE bigint USING n * 100', 'ALTER n SET NOT NULL', 'DROP n';
like(messages("ALTER TABLE tenant.t_lake ALTER d OPTIONS (lake_type 'string')"),
	qr/55000: tiering boundary .* is unknown/, '... and another lake type');
like(messages('DROP TYPE tenant.pair CASCADE'), qr/55000: tiering boundary .* is unknown/,
	'... and the DROP of a column with its type');
messages("$REFRESH $CLAIM $REFRESH");
is(sql('SELECT state FROM lake.mirrors'), 'detached', '... and the claim detaches its mirror');

# ---- a standby ----

$node->backup('base');
my $standby = PostgreSQL::Test::Cluster->new('standby');
$standby->init_from_backup($node, 'base', has_streaming => 1);
$standby->start;
($server, $database) = ($standby, 'original');
is_transparent('a standby returns the cold rows');

# One session there prepares a query, and then sees the primary change the choice twice.
sub on_primary
{
	my $primary = $node->connstr('original');

	return qq{\\! psql -Xq -o /dev/null "$primary" -c "$_[0]"
		\\set lsn `psql -XAt "$primary" -c "SELECT pg_current_wal_flush_lsn()"`
		SELECT format('DO \$\$BEGIN WHILE pg_last_wal_replay_lsn() < %L LOOP PERFORM pg_sleep(0.01); END LOOP; END\$\$',
			:'lsn') \\gexec
	};
}
is(sql("PREPARE ids AS SELECT $IDS FROM app.plain; EXECUTE ids;\n" . join '',
		map { on_primary("SELECT lake.set_tiering('app.plain', transparent => $_)") . "EXECUTE ids;\n" } qw(false true)),
	"$ALL\n$HOT\n$ALL", 'its cached plans follow the choice');

# Without the library, a query must not return just the hot rows.
$standby->append_conf('postgresql.conf', "shared_preload_libraries = ''");
$standby->restart;
like(messages($_), qr/55000: .* lakefdw is not preloaded/, "$_ fails on a server that does not preload lakefdw")
  foreach 'TABLE app.plain', 'SELECT count(*) FROM shop.parts', 'TABLE shop.parts_2000';
unlike((run_command([ 'pg_dump', '-d', $standby->connstr('original') ]))[0], qr/"row_count"/,
	'... and its dumps do not claim to have all rows');
$standby->append_conf('postgresql.conf', "shared_preload_libraries = 'lakefdw'");
$standby->restart;

# ---- a subscription gets all rows ----

# The subscriber needs another cluster.
$standby->promote;
$standby->safe_psql('postgres', 'CREATE DATABASE subscriber');
$database = 'subscriber';
sql(create_tables());
$node->safe_psql('original', "CREATE PUBLICATION whole FOR TABLE app.plain, app.parts;
	CREATE PUBLICATION filtered FOR TABLE shop.plain WHERE (id > 0), shop.parts WHERE (id > 0)
		WITH (publish_via_partition_root);
	CREATE PUBLICATION by_root FOR TABLE app.plain, app.parts WITH (publish_via_partition_root)");
foreach my $publications ('whole, filtered', 'by_root, filtered')
{
	sql(for_all('TRUNCATE %') . 'CREATE SUBSCRIPTION s CONNECTION $$' . $node->connstr('original') . "\$\$
		PUBLICATION $publications");
	$standby->poll_query_until('subscriber', "SELECT bool_and(srsubstate IN ('s', 'r')) FROM pg_subscription_rel")
	  or die 'timed out waiting for the copy';
	all_return("SELECT $IDS FROM %", $ALL, "a subscription to $publications copies all rows");
	sql('DROP SUBSCRIPTION s');
}
$standby->stop;
($server, $database) = ($node, 'original');
sql('DROP PUBLICATION whole, filtered, by_root');

# ---- a detached mirror ----

new_database('TEMPLATE original');
sql($CLAIM . $REFRESH . for_all('DROP MATERIALIZED VIEW %_ids'));
my ($sources) = run_command([ 'pg_dump', '--clean', '-d', $node->connstr('copy'), '-T', '*.*_lake',
	map { ('-t', "$_*") } @TABLES ]);
like(messages($sources), qr/WARNING: .* mirror "plain_lake" is detached/,
	'restoring only the sources detaches their mirrors, with a warning');
is(scalar(() = messages(for_all($_)) =~ /55000: cannot use table/g), scalar @TABLES, "$_ then fails")
  foreach 'TABLE %', 'COPY % TO STDOUT', 'DELETE FROM %', 'TRUNCATE %', 'ALTER TABLE % DROP note',
  "INSERT INTO % VALUES (9, '2999-01-01')";
like(messages('TABLE app.parts_2000'), qr/55000: cannot use table/, '... and so does a query on a partition');
all_return("BEGIN; SELECT FROM lake.set_tiering('%_lake', transparent => false); SELECT $IDS FROM %; ROLLBACK", $ALL,
	'they can be made plain tables');
sql(for_all("SELECT lake.attach_mirror('%', mirror, 'at', tiering_boundary) FROM lake.mirrors
	WHERE mirror = '%_lake'::regclass"));
is_transparent('lake.attach_mirror() makes them transparent again');

# ---- parallel workers read both tiers ----

sql("CREATE TABLE big (id int PRIMARY KEY, at date);
	INSERT INTO big SELECT i, date '2000-01-01' + i % 100 FROM generate_series(1, 20000) i;
	INSERT INTO big SELECT i, '2999-01-01' FROM generate_series(20001, 30000) i;
	SELECT lake.mirror('big', 'lake'), lake.set_tiering('big', 'at', '90 days', transparent => true);
	CALL lake.refresh_mirrors('big');
	INSERT INTO big VALUES (30001, '2000-01-01');
	ANALYZE big, big_lake");
my $PARALLEL = 'SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0; SET min_parallel_table_scan_size = 0;
	SET parallel_leader_participation = off;';

# Without a condition, an aggregate would read only the mirror.
my $total = 'SELECT count(*), sum(id) FROM big WHERE id > 0';
foreach my $vectorized (qw(on off))
{
	my $settings = "$PARALLEL SET lakefdw.enable_vectorized = $vectorized;";

	like(sql("$settings EXPLAIN ANALYZE $total"), qr/Workers Launched: [1-9](?=.* on big )(?=.* on big_lake )/s,
		"vectorized $vectorized: workers scan the source and the mirror");
	is(sql($settings . $total), '30001|' . 30001 * 30002 / 2, '... and return each row once');
}

$node->stop;
done_testing();
