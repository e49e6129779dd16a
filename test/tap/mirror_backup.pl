# Mirrors keep working after a restore, a failover and pg_upgrade, and with logical replication.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('mirror_backup', streaming => 1, settings => [
	'wal_level = logical', "session_preload_libraries = 'lakefdw'", 'max_connections = 20' ]);
my $temp = PostgreSQL::Test::Utils::tempdir();
my @TABLES = qw(keyed keyless parts);
my $next = 100;

sub sql { return $node->safe_psql($_[0], $_[1]); }

# Counts the rows that differ between the sources and a query on each mirror.
sub differences
{
	my ($server, $database, $template) = @_;

	return $server->safe_psql($database, 'SELECT ' . join(' + ', map {
		my $mirror = sprintf $template, "${_}_lake";

		"(SELECT count(*) FROM ((TABLE $_ EXCEPT ALL SELECT * FROM $mirror)
			UNION ALL (SELECT * FROM $mirror EXCEPT ALL TABLE $_)) d)" } @TABLES));
}

sub change_sql
{
	$next++;
	return "INSERT INTO keyed VALUES ($next, 0); INSERT INTO keyless VALUES ($next, 0);
		INSERT INTO parts VALUES ($next, 0); UPDATE keyed SET v = $next WHERE id = 1;
		DELETE FROM parts WHERE id = $next - 100;";
}

# Checks that the mirrors can be read, follow changes, and can be refreshed.
sub check_works
{
	my ($name, $server, $database) = @_;

	is(differences($server, $database, '%s'), 0, "$name: reads are exact");
	$server->safe_psql($database, change_sql());
	is(differences($server, $database, '%s'), 0, "$name: changes are queued");
	$server->safe_psql($database, 'SELECT lake.claim_catalog(); CALL lake.refresh_mirrors()');
	is(differences($server, $database, "lake.at(NULL::%s, ref => 'main')"), 0,
		"$name: a refresh makes the lake tables equal");
	return;
}

my $schema = 'CREATE TABLE keyed (id int PRIMARY KEY, v int);
	CREATE TABLE keyless (id int, v int);
	CREATE TABLE parts (id int PRIMARY KEY, v int) PARTITION BY RANGE (id);
	CREATE TABLE part1 PARTITION OF parts FOR VALUES FROM (0) TO (50);
	CREATE TABLE part2 PARTITION OF parts DEFAULT;';
my $mirror = join '', map { "SELECT lake.mirror('$_');" } @TABLES;
sql('postgres', "CREATE ROLE app LOGIN; ALTER DATABASE postgres OWNER TO app;
	GRANT USAGE ON FOREIGN SERVER lake TO app; SET ROLE app; $schema"
	  . join('', map { "INSERT INTO $_ SELECT g, g FROM generate_series(1, 60) g;" } @TABLES)
	  . "$mirror CALL lake.refresh_mirrors();" . change_sql());

# ---- dumps, each with queued changes ----

my $dump = "$temp/dump";
command_ok([ 'pg_dump', '-Fc', '-U', 'app', '-f', $dump, '-h', $node->host, '-p', $node->port, 'postgres' ],
	'the owner of the database can dump it');

sub restore
{
	my ($database, @options) = @_;

	command_ok([ 'pg_restore', '--exit-on-error', '-d', $node->connstr($database), @options, $dump ],
		"pg_restore @options");
	return;
}

sql('postgres', "CREATE DATABASE $_") foreach qw(complete concurrent empty steps);
restore('complete');
is(sql('complete', 'SELECT count(source), count(lag) FROM lake.mirrors'), '3|0',
	'the restored mirrors await their first copy');
like(($node->psql('complete', 'CALL lake.refresh_mirrors()'))[2], qr/claim_catalog/,
	'a restored database does not write before it is claimed');
check_works('restored', $node, 'complete');

# pg_restore always fails to drop the primary keys of partitions.
my (undef, $errors) = run_command([ 'pg_restore', '--clean', '-d', $node->connstr('complete'), $dump ]);
is_deeply([ grep { !/cannot drop inherited constraint/ } $errors =~ /ERROR: (.*)/g ], [], 'pg_restore --clean');
check_works('restored with --clean', $node, 'complete');
restore('concurrent', '-j3', '--enable-row-security');
check_works('restored in parallel', $node, 'concurrent');
restore('empty', '--schema-only');
check_works('schema only', $node, 'empty');
restore('steps', '--schema-only');
restore('steps', '--data-only');
check_works('data only', $node, 'steps');
sql('postgres', "DROP DATABASE $_") foreach qw(complete concurrent empty steps);

# ---- a tiered mirror, dumped and restored by the owner of the database ----

sub owned_database
{
	sql('postgres', "CREATE DATABASE $_[0] OWNER app");
	sql($_[0], "CREATE EXTENSION lakefdw;
		CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/owned');
		ALTER SERVER lake OWNER TO app;
		GRANT ALL ON lake.iceberg_tables, lake.iceberg_namespace_properties TO app");
	return;
}

# Below the boundary, the deletion of row 2 is still queued, and row 3 is in both tables.
sql('postgres', 'GRANT pg_read_server_files, pg_write_server_files TO app');
owned_database('tiered');
sql('tiered', q{SET ROLE app;
	CREATE TABLE t ("the key" text PRIMARY KEY, at date, n serial CONSTRAINT earlier UNIQUE);
	ALTER TABLE t REPLICA IDENTITY USING INDEX earlier;
	INSERT INTO t VALUES ('1', '2000-01-03');
	SELECT lake.mirror('t'), lake.set_tiering('t', 'at', '1 year', transparent => false);
	CALL lake.refresh_mirrors();
	SET timezone = 'Asia/Tokyo';
	SELECT lake.set_tiering('t', 'at', '400 years', '500 years', reset => '{time_zone}');
	INSERT INTO t VALUES ('2,"', '2000-01-02'), ('3', '2000-01-01');
	CALL lake.refresh_mirrors();
	INSERT INTO t VALUES ('4', NULL);
	DELETE FROM t WHERE at = '2000-01-02'});
my @as_app = ('-U', 'app', '-h', $node->host, '-p', $node->port);
system_or_bail('pg_dump', @as_app, '-Fc', '-f', "$temp/tiered", 'tiered');
my $contents = q{SELECT string_agg("the key", ' ' ORDER BY "the key") FROM t_lake;
	SELECT tiering_column, keep_local, keep_lake, time_zone FROM lake.mirrors};

# The objects that only a superuser can create or fill cause errors.
owned_database('by_owner');
run_command([ 'pg_restore', @as_app, '-d', 'by_owner', "$temp/tiered" ]);
is(sql('by_owner', $contents), "1 3 4\nat|400 years|500 years|Asia/Tokyo", "the owner's restore has the cold rows, queue and policy");
is(sql('by_owner', 'SELECT FROM lake.claim_catalog(); DELETE FROM t; SELECT count(*) FROM t_lake'),
	1, 'and follows changes');
sql('postgres', "DROP DATABASE $_") foreach qw(tiered by_owner);

# ---- a test database, whose mirror in an external catalog maps the original's lake table ----

my $refresh = 'CALL lake.refresh_mirrors();';
my $not_ours = qr/another database refreshes it/;
sql('postgres', "CREATE DATABASE $_") foreach qw(external test);
sql('external', "CREATE EXTENSION lakefdw;
	CREATE SERVER files FOREIGN DATA WRAPPER lakefdw
		OPTIONS (catalog 'file', warehouse '$temp/files');
	CREATE TABLE t AS SELECT 1 AS id; SELECT lake.mirror('t'); $refresh");
sql('test', (run_command([ 'pg_dump', '--schema-only', $node->connstr('external') ]))[0]);
like(($node->psql('test', $refresh))[2], $not_ours, 'a test database does not empty the lake table');
sql('external', "SELECT lake.unset_properties('t_lake', '{lakefdw.mirror-writer}')");
like(($node->psql('test', $refresh))[2], $not_ours, 'not even if that names no writer');
sql('test', "SELECT lake.claim_catalog(); $refresh");
like(($node->psql('external', $refresh))[2], $not_ours, 'a claim stops the previous writer');
sql('external', "SELECT lake.claim_catalog(); $refresh");
is(sql('external', "SELECT id FROM lake.at(NULL::t_lake, ref => 'main')"), 1,
	'which can take the mirror back');
sql('postgres', "DROP DATABASE $_") foreach qw(external test);

# ---- logical replication, to a subscriber with a lake of its own ----

sql('postgres', "CREATE DATABASE subscriber; CREATE DATABASE everything;
	ALTER TABLE keyless REPLICA IDENTITY FULL;
	CREATE PUBLICATION app FOR TABLE keyed, keyless, parts;
	SET client_min_messages = error; CREATE PUBLICATION everything FOR ALL TABLES");

sub subscribe
{
	my ($database, $publication) = @_;

	sql('postgres', "SELECT pg_create_logical_replication_slot('$database', 'pgoutput')");
	sql($database, "CREATE SUBSCRIPTION $database CONNECTION '" . $node->connstr('postgres') =~ s/'/''/gr
		  . "' PUBLICATION $publication WITH (create_slot = false)");
	$node->poll_query_until($database, "SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel") or die;
	return;
}

sql('postgres', 'ALTER SYSTEM SET wal_retrieve_retry_interval = 1; SELECT pg_reload_conf()');
sql('subscriber', "CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/subscriber');
	$schema $mirror CALL lake.refresh_mirrors()");
subscribe('subscriber', 'app');
is(differences($node, 'subscriber', '%s'), 0, "a subscription's initial copy is queued");
sql('subscriber', 'CALL lake.refresh_mirrors()');
sql('postgres', change_sql() . 'DELETE FROM keyless WHERE id = 1; TRUNCATE part1');
$node->wait_for_catchup('subscriber');
is(sql('subscriber', 'SELECT sum(v), count(*) FROM parts_lake'), sql('postgres', 'SELECT sum(v), count(*) FROM parts'),
	'so are its changes');
sql('subscriber', 'DROP SUBSCRIPTION subscriber');
check_works('subscriber', $node, 'subscriber');

# A publication of all tables includes the queues, so the subscriber needs the whole schema.
restore('everything', '--schema-only');
sql('everything', 'CALL lake.refresh_mirrors()');
subscribe('everything', 'everything');
sql('postgres', 'CALL lake.refresh_mirrors();' . change_sql());
$node->wait_for_catchup('everything');
is(sql('everything', 'SELECT sum(v) FROM keyed_lake'), sql('postgres', 'SELECT sum(v) FROM keyed'),
	'refreshes do not stall a publication of all tables');
is(differences($node, 'everything', '%s'), 0, "and the subscriber's mirrors are exact");
sql('everything', 'DROP SUBSCRIPTION everything');
sql('postgres', 'DROP DATABASE subscriber; DROP DATABASE everything');

# ---- a standby ----

# Adds a row, and checks that it becomes cold.
my $cold_rows = 0;

sub check_tiering
{
	my ($server, $name) = @_;

	$cold_rows++;
	is($server->safe_psql('postgres', "INSERT INTO visits VALUES ($cold_rows, '2000-01-01'); CALL lake.refresh_mirrors('visits');
		SELECT (SELECT count(*) FROM visits), count(*) FROM visits_lake"), "0|$cold_rows", "tiering works $name");
	return;
}

sql('postgres', "CREATE TABLE visits (id int PRIMARY KEY, at date);
	SELECT lake.mirror('visits'), lake.set_tiering('visits', 'at', '1 day', transparent => false)");
check_tiering($node, 'on the primary');
sql('postgres', "CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$temp');
	CREATE TABLE shared AS SELECT 1 AS id, date '2000-01-01' AS at;
	SELECT lake.mirror('shared', 'files'); CALL lake.refresh_mirrors('shared')");
$node->backup('backup');
my $standby = PostgreSQL::Test::Cluster->new('mirror_standby');
$standby->init_from_backup($node, 'backup', has_streaming => 1);
$standby->start;
foreach my $step (change_sql(), 'CALL lake.refresh_mirrors()', 'TRUNCATE part2;' . change_sql(),
	'CALL lake.refresh_mirrors();' . change_sql())
{
	sql('postgres', $step);
	$node->wait_for_catchup($standby);
	is(differences($standby, 'postgres', '%s'), 0, 'reads on a standby are exact');
}
is($standby->safe_psql('postgres', 'SELECT DISTINCT state FROM lake.mirrors'), 'active', 'it shows the view');
$standby->promote;
my $add = "CALL lake.refresh_mirrors('shared'); INSERT INTO shared VALUES (%d, '2001-01-01'); CALL lake.refresh_mirrors('shared')";
sql('postgres', sprintf $add, 2);
like(($standby->psql('postgres', sprintf $add, 4))[2], qr/might be a copy/, 'a mirror in an external catalog needs a claim');
is(sql('postgres', "SELECT sum(id) FROM lake.at(NULL::shared_lake, ref => 'main')"), 3,
	"so the old primary's refresh is not undone");
$node->stop;
check_tiering($standby, 'after a promotion, without a claim');
check_works('promoted', $standby, 'postgres');

# ---- pg_upgrade ----

$standby->safe_psql('postgres', 'CREATE DATABASE packed');
$standby->safe_psql('packed', "CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/packed');
	CREATE DOMAIN d AS int;
	CREATE TABLE t (at date, v d[]);
	SELECT lake.mirror('t'), lake.set_tiering('t', 'at', transparent => false);
	CALL lake.refresh_mirrors();
	INSERT INTO t VALUES (now(), '{1}')");
my $bin = $standby->safe_psql('postgres', change_sql() . "SELECT setting FROM pg_config WHERE name = 'BINDIR'");
$standby->stop;
my $upgraded = PostgreSQL::Test::Cluster->new('mirror_upgraded');
init_node($upgraded);
chdir $PostgreSQL::Test::Utils::tmp_check;
command_ok([ 'pg_upgrade', '--no-sync', '-b', $bin, '-B', $bin, '-d', $standby->data_dir,
		'-D', $upgraded->data_dir, '-s', $upgraded->host, '-p', $standby->port, '-P', $upgraded->port ],
	'pg_upgrade');
$upgraded->start;

# This server does not preload the library.
like($upgraded->safe_psql('postgres', 'SELECT DISTINCT state, last_error FROM lake.mirrors'),
	qr/^stopped\|no worker runs, because lakefdw is not in shared_preload_libraries/, 'the view says that no worker runs');
check_tiering($upgraded, 'after pg_upgrade, without a claim');
check_works('upgraded', $upgraded, 'postgres');
is($upgraded->safe_psql('packed', 'SELECT v FROM t_lake'), '{1}', 'a packed value keeps its type');
$upgraded->safe_psql('packed', "LOAD 'lakefdw'; CREATE FUNCTION pg_temp.f() RETURNS int RETURN 1;
	ALTER DOMAIN d SET DEFAULT pg_temp.f(); DISCARD TEMP");
command_ok([ 'pg_dump', '-f', "$temp/packed.sql", '-d', $upgraded->connstr('packed') ],
	'and does not break dumps once that is gone');

$upgraded->stop;
done_testing();
