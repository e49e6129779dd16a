# Managed tables with pg_dump, pg_restore, pg_upgrade, pgbench, a copy of the database, and no preloading.
use strict;
use warnings;
use File::Find;
use Lake;
use PostgreSQL::Test::Utils;
use Test::More;

my $dir = PostgreSQL::Test::Utils::tempdir();
my $node = lake_node('managed', "session_preload_libraries = 'lakefdw'", 'lakefdw.deletion_delay = 0');
my $entries = q{SELECT string_agg(table_name, ' ' ORDER BY table_name) FROM lake.iceberg_tables};
my $rows = 'SELECT (SELECT sum(n) FROM app.parent), (SELECT sum(id) FROM app.own)';

sub file_count
{
	my $count = 0;

	find(sub { $count++ if -f }, "$dir/lake");
	return $count;
}

mkdir "$dir/lake";
$node->safe_psql('postgres', 'CREATE ROLE app; CREATE DATABASE db');
$node->safe_psql('db', qq{
	CREATE EXTENSION lakefdw;
	ALTER DATABASE db SET default_table_access_method = iceberg;
	SET default_table_access_method = iceberg;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$dir/lake');
	GRANT USAGE ON FOREIGN SERVER lake TO app;
	CREATE SCHEMA app AUTHORIZATION app;
	SET ROLE app;
	CREATE TABLE app.parent (n int) PARTITION BY LIST (n);
	CREATE TABLE app.part PARTITION OF app.parent DEFAULT;
	CREATE TABLE app.own (id int GENERATED ALWAYS AS IDENTITY CONSTRAINT mine PRIMARY KEY, n serial);
	CREATE TABLE app.heap (n int UNIQUE) USING heap;
	CREATE MATERIALIZED VIEW app.total AS SELECT 1 AS n;
	INSERT INTO app.parent VALUES (1), (2);
	INSERT INTO app.own DEFAULT VALUES;
});

# ---- dumps ----

$node->command_ok([ 'pg_dump', '-Fc', '-f', "$dir/all", $node->connstr('db') ], 'pg_dump');
$node->command_ok([ 'pg_dump', '--clean', '-n', 'app', '-f', "$dir/app", $node->connstr('db') ],
	'pg_dump --clean');

# DROP TABLE reaches this partition through its parent, since the dumps do not have it.
$node->safe_psql('db', 'CREATE TABLE app.later PARTITION OF app.parent FOR VALUES IN (9)');
$node->command_ok([ 'psql', '-Xq', '-v', 'ON_ERROR_STOP=1', '-f', "$dir/app", $node->connstr('db') ],
	'the schema is restored over itself');
is($node->safe_psql('db', "$entries; $rows"), "later own part\n3|1", '... and no lake table is dropped');
is($node->safe_psql('db', 'SELECT count(*) FROM lake.deletion_queue'), 0, '... and no file is queued');

# This also runs the extension's script, whose tables must be heap tables.
$node->command_ok([ 'pg_restore', '--clean', '--exit-on-error', '-d', $node->connstr('db'), "$dir/all" ],
	'the database is restored over itself');
is( $node->safe_psql('db', q{
		SELECT string_agg(relkind::text, '' ORDER BY relname) FROM pg_class
		WHERE relname IN ('heap', 'own', 'total')}),
	'rfm', '... with the same kinds of relations');
is( $node->safe_psql('db', qq{
		SELECT FROM lake.claim_catalog();
		SET ROLE app;
		INSERT INTO app.own DEFAULT VALUES;
		ALTER TABLE app.own RENAME TO renamed;
		SELECT sum(id) FROM app.renamed;
		RESET ROLE;
		$entries;
		ALTER TABLE app.renamed RENAME TO own;
	}),
	"3\npart renamed", '... which are still managed');

like(
	($node->psql('db', q{
		SELECT lake.rollback_to_snapshot('app.own', snapshot_id, definition => true)
		FROM lake.snapshots('app.own') ORDER BY committed_at LIMIT 1}))[2],
	qr/definition that table "app.own" had at that time is unknown/, '... but have no earlier definitions');

# ---- a copy of the database ----

my $files = file_count();
$node->safe_psql('postgres', 'CREATE DATABASE copy TEMPLATE db');
my (undef, $out, $err) = $node->psql('copy',
	"DROP SCHEMA app CASCADE; SELECT count(*), ($entries) FROM lake.deletion_queue");
like($err, qr/WARNING:  the files of lake table "app.own" will not be deleted/, 'a copy drops its tables');
is($out, '0|', '... and their entries, but queues no file');
$node->safe_psql('postgres', 'DROP DATABASE copy');
is(file_count(), $files, 'the original keeps its files');
is($node->safe_psql('db', $rows), '3|3', '... and its rows');

# ---- pgbench ----

for my $round (1, 2)
{
	$node->command_ok([ 'pgbench', '-i', '-q', $node->connstr('db') ], "pgbench -i, round $round");
}
$node->command_ok([ 'pgbench', '-t', 5, $node->connstr('db') ], 'pgbench runs');
is( $node->safe_psql('db', q{
		SELECT count(*), sum(abalance) = (SELECT sum(delta) FROM pgbench_history),
			(SELECT count(*) FROM pg_foreign_table WHERE ftrelid::regclass::text ~ '^pgbench')
		FROM pgbench_accounts}),
	'100000|t|4', '... on lake tables');

# ---- pg_upgrade ----

my $bindir = $node->safe_psql('db', "SELECT setting FROM pg_config WHERE name = 'BINDIR'");
my $before = $node->safe_psql('db', 'SELECT now() FROM pg_sleep(0.01); ALTER TABLE app.own DROP n');
my $old = $node;
$old->stop;
$node = PostgreSQL::Test::Cluster->new('upgraded');
init_node($node);
$node->append_conf('postgresql.conf', "session_preload_libraries = 'lakefdw'\n");
chdir $dir or BAIL_OUT("chdir: $!");
command_ok([ 'pg_upgrade', '--no-sync', '-b', $bindir, '-B', $bindir, '-d', $old->data_dir, '-D', $node->data_dir,
		'-s', $node->host, '-p', $old->port, '-P', $node->port ], 'pg_upgrade');
chdir '/';
$node->start;
is($node->safe_psql('db', "SET ROLE app; $rows"), '3|3', '... keeps the tables and their owner');
is( $node->safe_psql('db', qq{
		SELECT FROM lake.rollback_to_snapshot('app.own', as_of => '$before', definition => true);
		SELECT sum(n) FROM app.own}),
	3, '... and their earlier definitions');

# ---- without preloading ----

$node->safe_psql('postgres', "ALTER DATABASE db SET session_preload_libraries = 'plpgsql'");
(undef, undef, $err) = $node->psql('db', "\\set VERBOSITY verbose\nCREATE TABLE t (n int) USING iceberg");
like($err, qr/0A000.*\nHINT: .*shared_preload_libraries/, 'CREATE TABLE asks for preloading');
# The key's name has survived the dumps and the upgrade.
for my $command ('DROP TABLE app.own', 'ALTER TABLE app.own DROP CONSTRAINT IF EXISTS mine',
	'ALTER TABLE app.own RENAME CONSTRAINT mine TO yours', 'ALTER TABLE app.part ADD PRIMARY KEY (n)')
{
	(undef, undef, $err) = $node->psql('db', "\\set VERBOSITY verbose\n$command");
	like($err, qr/0A000.*\nHINT: .*shared_preload_libraries/, "so does $command");
}

# ---- forged options ----

sub error_of { return ($node->psql('db', $_[0]))[2]; }

my $uuid = $node->safe_psql('db', q{
	SELECT table_uuid FROM lake_private.managed_tables WHERE relid = 'pgbench_branches'::regclass});
my $forge = qq{CREATE FOREIGN TABLE app.forged (bid int) SERVER lake
	OPTIONS (namespace 'public', table 'pgbench_branches', managed 'true', table_uuid '$uuid')};
my $refused = qr/permission denied to set option "managed"/;
my $no_access = qr/role "app" is not allowed to map tables/;

$node->safe_psql('db', q{
	SET ROLE app;
	CREATE FUNCTION app.run() RETURNS int LANGUAGE plpgsql AS
		$$BEGIN EXECUTE current_setting('app.command'); RETURN 1; END$$;
	CREATE MATERIALIZED VIEW app.hiding USING heap AS SELECT app.run() WITH NO DATA});
like(error_of("SET ROLE app; SET app.command = \$\$$forge\$\$; REFRESH MATERIALIZED VIEW app.hiding"),
	$refused, 'REFRESH does not hide a command');
is( $node->safe_psql('db', q{
		SELECT unnest(evttags) FROM pg_event_trigger WHERE evtevent = 'ddl_command_end'
			AND evtname <> '!lakefdw_mirror_subscription'  -- reads only the statement
		EXCEPT SELECT unnest(evttags) FROM pg_event_trigger WHERE evtfoid = 'lake_private.lakefdw_collect_commands'::regproc}),
	'', '... from any of our event triggers');
like(error_of("SET ROLE app; SET check_function_bodies = off; SET row_security = off; $forge"),
	$refused, 'posing as a restore does not help');

my $triggers = 'ALTER EVENT TRIGGER "!lakefdw_ddl_end" %1$s; ALTER EVENT TRIGGER lakefdw_collect_commands %1$s;';
$node->safe_psql('db', sprintf($triggers, 'DISABLE') . "SET ROLE app; $forge; RESET ROLE;" . sprintf($triggers, 'ENABLE ALWAYS'));
like(error_of('TABLE app.forged'), $no_access, 'skipping all checks gives no access');
like(error_of("ALTER FOREIGN TABLE app.forged OPTIONS (ADD enforce_key 'false'); TABLE app.forged"),
	$no_access, "... not even after a superuser's command");
like(error_of("LOAD 'lakefdw'; SET ROLE app; ALTER TABLE app.forged RENAME TO pgbench_branches;
		ALTER TABLE app.pgbench_branches RENAME TO forged; DROP TABLE app.forged"),
	qr/does not rename its lake table.*does not drop its lake table/s, '... and the lake table does not follow');
like(error_of("BEGIN; UPDATE pg_foreign_table
		SET ftoptions = '{namespace=public,table=pgbench_branches,managed=true,table_uuid=$uuid}'
		WHERE ftrelid = 'app.part'::regclass; TABLE app.part"),
	$no_access, 'a record is valid for only one lake table');

is( $node->safe_psql('db', qq{
		BEGIN;
		CREATE SERVER second FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$dir/lake');
		ALTER SERVER second OWNER TO app;
		GRANT SELECT ON lake.iceberg_tables TO app;
		SET check_function_bodies = off; SET row_security = off; SET ROLE app;
		CREATE FOREIGN TABLE app.denied (n int) SERVER second;
		RESET ROLE; GRANT INSERT ON lake.iceberg_tables TO app; SET ROLE app;
		CREATE FOREIGN TABLE app.allowed (n int) SERVER second;
		RESET ROLE;
		SELECT table_name FROM lake_private.table_placeholders}),
	'allowed', 'a restore adds tables to the catalog only with the privilege to do so');

$node->safe_psql('db', qq{
	LOAD 'lakefdw';
	COPY (SELECT 1 AS n) TO '$dir/lake/exports/a.parquet' (SERVER lake);
	CREATE FOREIGN TABLE exported () SERVER lake OPTIONS (format 'parquet', location '$dir/lake/exports');
	CREATE SCHEMA exports AUTHORIZATION app});
like(error_of("LOAD 'lakefdw'; SET ROLE app; CREATE TABLE exports.t (n int) USING $_"),
	qr/also read by foreign table "public.exported"/, "$_: a role cannot add files to another's Parquet table")
  foreach qw(iceberg delta);

$node->safe_psql('db', "LOAD 'lakefdw'; SET ROLE app;
	CREATE TABLE app.moved (n int) USING iceberg; ALTER TABLE app.moved SET SCHEMA exports");
$node->command_ok([ 'pg_dump', '--schema-only', '-f', "$dir/schema", $node->connstr('db') ], 'pg_dump --schema-only');
$node->safe_psql('postgres', 'CREATE DATABASE rebuilt');
$node->safe_psql('rebuilt', slurp_file("$dir/schema"));
is(($node->psql('rebuilt', 'SET ROLE app; INSERT INTO exports.moved VALUES (2); RESET ROLE; TABLE exported'))[1],
	1, '... does not place a renamed table among those files');
$node->safe_psql('db', "LOAD 'lakefdw'; DROP TABLE exports.moved");

$node->safe_psql('db', 'ALTER TABLE app.own RENAME TO renamed');
$node->safe_psql('db', 'DROP TABLE app.parent');
like($node->safe_psql('db', $entries), qr/^(pgbench_\w+ ){4}renamed$/, 'lake tables still follow');
is($node->safe_psql('db', 'DROP SERVER lake CASCADE; TABLE lake_private.managed_tables'),
	'', 'dropped tables leave no record');

# ---- defaults that a database's owner has chosen ----

$node->safe_psql('postgres', 'CREATE ROLE host IN ROLE pg_read_server_files, pg_write_server_files; CREATE DATABASE hosted OWNER host');
$node->safe_psql('hosted', qq{
	CREATE EXTENSION lakefdw;
	CREATE SERVER safe FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$dir/safe', catalog_name 'safe');
	CREATE SERVER trap FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$dir/trap', catalog_name 'trap');
	GRANT USAGE ON FOREIGN SERVER safe, trap TO PUBLIC;
	GRANT CREATE ON SCHEMA public TO app;
	GRANT ALL ON lake.iceberg_tables, lake.iceberg_namespace_properties TO host;
	ALTER SERVER trap OWNER TO host;
	SET ROLE host;
	ALTER DATABASE hosted SET default_table_access_method = iceberg});
foreach (
	[ 'trap', 'app', 'CREATE TABLE t (n int)', 1 ],
	[ 'trap', 'app', 'CREATE TABLE t USING iceberg AS SELECT 1 AS n', 1 ],
	[ 'trap', 'app', "CREATE TABLE t (n int) USING heap; SELECT lake.mirror('t')", 1 ],
	[ 'trap', 'app', "CREATE TABLE t (n int) USING iceberg WITH (server = 'trap')", 0 ],
	[ 'trap', 'host', 'CREATE TABLE t (n int)', 0 ],
	[ 'safe', 'app', 'CREATE TABLE t (n int)', 0 ])
{
	my ($server, $role, $sql, $is_refused) = @$_;

	$node->safe_psql('hosted', "ALTER DATABASE hosted SET lakefdw.default_server = $server");
	like(($node->psql('hosted', "LOAD 'lakefdw'; BEGIN; SET ROLE $role; $sql; ROLLBACK"))[2],
		$is_refused ? qr/another role could have set it/ : qr/^$/, "$role with the default $server: $sql");
}

done_testing();
