# Tiering by the worker, beside pg_partman, and with replication.
use strict;
use warnings;
use Lake;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $dir = PostgreSQL::Test::Utils::tempdir();
my $node = lake_node('tiering', "shared_preload_libraries = 'lakefdw'",
	"lakefdw.mirror_interval = '200ms'", 'wal_level = logical', 'max_wal_senders = 4', 'hot_standby = on',
	'wal_retrieve_retry_interval = 100ms');

sub sql { return $node->safe_psql('postgres', shift); }
sub counts { return sql("SELECT (SELECT count(*) FROM $_[0]), count(*), sum(id) FROM $_[0]_lake"); }

sql(qq{
	CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$dir/hosted');
	CREATE ROLE app;
	GRANT USAGE ON FOREIGN SERVER lake TO app;
	GRANT CREATE ON SCHEMA public TO app;
	SET ROLE app;
	CREATE TABLE big (id int PRIMARY KEY, at timestamptz);
	INSERT INTO big SELECT g, now() - interval '1 day' * (CASE WHEN g <= 25000 THEN 100 WHEN g <= 25010 THEN 500 ELSE 2 END)
		FROM generate_series(1, 25020) g;
	SELECT lake.mirror('big', 'lake'), lake.set_tiering('big', 'at', '90 days', '1 year', transparent => false);
});
ok($node->poll_query_until('postgres', 'SELECT count(*) = 25010 FROM big_lake'),
	'the worker applies keep_lake');
is(sql('SELECT count(*) FROM big'), 10, 'and keep_local, in several batches');
sql(q{
	CREATE FOREIGN TABLE other () SERVER lake OPTIONS (namespace 'public', "table" 'big_lake');
	DELETE FROM other WHERE id = 25020;
	DROP FOREIGN TABLE other;
	SELECT lake.set_tiering('big', 'at', '1 day', transparent => false);
});
$node->poll_query_until('postgres', 'SELECT count(*) = 0 FROM big') or die 'no eviction';
is(sql('SELECT count(*) FROM big_lake'), 25010, 'a hot row that another writer has deleted is not lost');
sql('ALTER SYSTEM SET lakefdw.mirror_interval = 0');
$node->restart;

# ---- publications and standbys ----

sql(q{
	CREATE TABLE p (id int, at date, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
	CREATE TABLE p_old PARTITION OF p FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
	CREATE TABLE p_default PARTITION OF p DEFAULT;
	SELECT lake.mirror('p', 'lake');
	CALL lake.refresh_mirrors('p');
	SELECT lake.set_tiering('p', 'at', transparent => false);
	CALL lake.refresh_mirrors('p');
	INSERT INTO p VALUES (1, '2000-06-01'), (2, '1999-06-01'), (4, current_date);
	CREATE PUBLICATION everything FOR ALL TABLES;
	SELECT pg_create_logical_replication_slot('slot', 'pgoutput');
});
$node->backup('base');
my $standby = PostgreSQL::Test::Cluster->new('standby');
$standby->init_from_backup($node, 'base', has_streaming => 1);
$standby->append_conf('postgresql.conf', 'max_standby_streaming_delay = -1');
$standby->start;
my $reader = $standby->background_psql('postgres', on_error_stop => 0);
$reader->query_safe('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
sql("SELECT lake.set_tiering('p', 'at', '1 day', transparent => false); CALL lake.refresh_mirrors('p')");
is(counts('p'), '1|3|7', 'a partition is dropped, and a row is deleted');
$standby->poll_query_until('postgres', "SELECT to_regclass('p_old') IS NULL") or die 'no replay';
like(($reader->query("SELECT sum(id) FROM p_lake;\n\\echo :SQLSTATE"))[0], qr/^40001$/,
	'an older snapshot on a standby does not miss the rows');
$reader->quit;
is($standby->safe_psql('postgres', 'SELECT sum(id) FROM p_lake'), 7, 'and a newer one has them');
$standby->stop;
is(sql(q{SELECT string_agg(chr(get_byte(data, 0)), '') FROM pg_logical_slot_get_binary_changes('slot',
		NULL, NULL, 'proto_version', '1', 'publication_names', 'everything')
	WHERE chr(get_byte(data, 0)) IN ('D', 'T')}), 'D', 'only the deleted row is published');

sql("SELECT pg_drop_replication_slot('slot'); DROP PUBLICATION everything");

# ---- late rows from a subscription ----

sql('CREATE DATABASE origin');
my $table = 'CREATE TABLE replica (id int PRIMARY KEY, at date, n int)';
$node->safe_psql('origin', "$table; CREATE PUBLICATION late FOR TABLE replica;
	SELECT pg_create_logical_replication_slot('late', 'pgoutput')");
my $origin = $node->connstr('origin');
sql(qq{
	$table;
	INSERT INTO replica VALUES (1, '2000-01-01', 1000);
	SELECT lake.mirror('replica', 'lake'), lake.set_tiering('replica', 'at', '1 day', '100 years', transparent => false);
	CALL lake.refresh_mirrors('replica');
	SELECT lake.set_tiering('replica', reset => '{keep_local}');
	CREATE SUBSCRIPTION late CONNECTION \$\$$origin\$\$ PUBLICATION late
		WITH (create_slot = false, copy_data = false, disable_on_error = true);
});
rename "$dir/hosted", "$dir/away" or die;
is($node->psql('postgres', "INSERT INTO replica VALUES (8, current_date, 0), (9, '2001-01-01', 0)"), 0,
	'rows above the boundary do not need the lake');
isnt(scalar $node->psql('postgres', "INSERT INTO replica VALUES (1, '2000-01-01', 0)"), 0, 'but late rows do');
rename "$dir/away", "$dir/hosted" or die;
$node->safe_psql('origin', q{
	INSERT INTO replica VALUES (2, '2000-01-01', 10), (3, '1900-01-01', 20);
	INSERT INTO replica VALUES (4, '2000-01-01', 100), (1, '2000-01-01', 1);
});
$node->poll_query_until('postgres', 'SELECT NOT subenabled FROM pg_subscription') or die 'no conflict';
is(sql('SELECT sum(n) FROM replica_lake'), 1030, 'a subscription adds late rows, but replaces none');
sql("DROP SUBSCRIPTION late; SELECT lake.set_tiering('replica', 'at', '1 day', '100 years', transparent => false);
	CALL lake.refresh_mirrors('replica')");
my $tag = sql("SELECT name FROM lake.refs('replica_lake') WHERE name LIKE 'keep_lake%'");
is(sql("SELECT sum(n) - (SELECT sum(n) FROM replica_lake) FROM lake.at(NULL::replica_lake, ref => '$tag')"),
	20, 'keep_lake leaves a tag');

# ---- pg_partman ----

SKIP:
{
	skip 'pg_partman 4 is not available', 6 unless
		sql("SELECT 1 FROM pg_available_extensions WHERE name = 'pg_partman' AND default_version ~ '^4'");
	sql('CREATE SCHEMA partman; CREATE EXTENSION pg_partman SCHEMA partman');
	foreach my $case ([ 'keyed', ', PRIMARY KEY (id, at)', 'true' ], [ 'keyless', '', 'false' ])
	{
		my ($name, $key, $detaches) = @$case;

		sql(qq{
			CREATE TABLE $name (id int, at date NOT NULL $key) PARTITION BY RANGE (at);
			SELECT partman.create_parent('public.$name', 'at', 'native', 'daily',
				p_start_partition => (current_date - 10)::text);
			INSERT INTO $name SELECT g, current_date - g FROM generate_series(1, 10) g;
			SELECT lake.mirror('$name', 'lake'), lake.set_tiering('$name', 'at', transparent => false);
			CALL lake.refresh_mirrors('$name');
			INSERT INTO $name SELECT g + 10, current_date - g FROM generate_series(1, 10) g;
			UPDATE partman.part_config SET retention = '5 days', retention_keep_table = $detaches,
				premake = 8, infinite_time_partitions = true WHERE parent_table = 'public.$name';
			SELECT partman.run_maintenance('public.$name');
		});
		like(counts($name), qr/^1[02]\|20\|210$/, "pg_partman's retention keeps the rows of $name");
		sql("SELECT lake.set_tiering('$name', 'at', '2 days', transparent => false); CALL lake.refresh_mirrors('$name')");
		is(counts($name), '4|20|210', 'keep_local drops its partitions');
		sql(qq{
			SELECT partman.run_maintenance('public.$name');
			INSERT INTO $name VALUES (21, current_date + 7), (22, current_date - 9);
			CALL lake.refresh_mirrors('$name');
		});
		is(counts($name), '5|22|253', 'and it goes on working');
	}
}

# ---- a key with a nondeterministic collation ----

SKIP:
{
	skip 'the server lacks ICU', 2 if scalar $node->psql('postgres',
		"CREATE COLLATION loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false)");
	$node->safe_psql('postgres', "CREATE TABLE logins (who text COLLATE loose PRIMARY KEY, at date);
		INSERT INTO logins VALUES ('Ann', '2000-01-01');
		SELECT lake.mirror('logins', 'lake'), lake.set_tiering('logins', 'at', '1 day', transparent => false);
		CALL lake.refresh_mirrors('logins')");
	like(($node->psql('postgres', "INSERT INTO logins VALUES ('ANN', '2000-01-01')"))[2],
		qr/conflicts with a cold row/, 'the collation decides whether a key is cold');

	$node->safe_psql('postgres', "ALTER TABLE logins ALTER who TYPE text; INSERT INTO logins VALUES ('ANN', '2000-01-01')");
	like(($node->psql('postgres', 'ALTER TABLE logins ALTER who TYPE text COLLATE loose'))[2],
		qr/conflicts with a cold row/, 'a new collation cannot give a hot row the key of a cold one');
}

# ---- a late row whose statement loads the library ----

$node->append_conf('postgresql.conf', "shared_preload_libraries = ''");
$node->restart;
like(($node->psql('postgres', "BEGIN; INSERT INTO p VALUES (2, '1999-06-01'); ALTER TABLE p ADD z int DEFAULT 1; COMMIT"))[2],
	qr/conflicts with a cold row/, 'DDL does not let it replace a cold row');
like(($node->psql('postgres', "BEGIN; INSERT INTO p VALUES (2, '1999-06-01'); SAVEPOINT s;
	ALTER TABLE p ADD z int DEFAULT 1; COMMIT"))[2], qr/before the keys of its new rows/, 'nor does DDL in a savepoint');

done_testing();
