# Dump and restore preserves the hosted catalog, and updating the extension
# from 0.4.0 produces the same objects as a fresh installation.
use strict;
use warnings;
use Lake;
use PostgreSQL::Test::Utils;
use Test::More;

my $dir = lake_copy();
my $node = lake_node('hosted');
my $v3 = 'file:///srv/lake/shop/orders/metadata/v3.metadata.json';
my $v5 = 'file:///srv/lake/shop/orders/metadata/v5.metadata.json';

$node->safe_psql('postgres', qq{
	CREATE EXTENSION lakefdw;
	CREATE SERVER hosted FOREIGN DATA WRAPPER lakefdw
		OPTIONS (warehouse '$dir', path_map 'file:///srv/lake=$dir');
	SELECT lake.register_table('hosted', 'shop.orders', '$v5');
	CREATE SCHEMA shop;
	IMPORT FOREIGN SCHEMA shop FROM SERVER hosted INTO shop;
	CREATE FOREIGN TABLE shop.tagged () SERVER hosted
		OPTIONS (namespace 'shop', "table" 'orders', ref 'main');
	CREATE VIEW shop.first AS SELECT * FROM lake.at(NULL::shop.orders,
		as_of => (SELECT min(made_current_at) FROM lake.history('shop.orders')));
	CREATE MATERIALIZED VIEW shop.counted AS SELECT status, count(*) FROM shop.first GROUP BY 1;
});
my $rows = q{SELECT (SELECT count(*) FROM shop.orders), (SELECT count(*) FROM shop.tagged),
	(SELECT count(*) FROM shop.first), (SELECT count(*) FROM shop.counted),
	(SELECT string_agg(metadata_location, ',') FROM lake.iceberg_tables),
	(SELECT string_agg(namespace || property_key, ',') FROM lake.iceberg_namespace_properties)};
my $expected = $node->safe_psql('postgres', $rows);
like($expected, qr/^1016\|1016\|1000\|4\|/, 'rows before the dump');

foreach my $format ('plain', 'custom')
{
	my $file = PostgreSQL::Test::Utils::tempdir() . "/$format";

	$node->command_ok([ 'pg_dump', '-F', $format, '-f', $file, '-d',
			$node->connstr('postgres') ], "pg_dump succeeds, $format");
	$node->safe_psql('postgres', "CREATE DATABASE restored_$format");
	$node->command_ok($format eq 'plain' ?
		[ 'psql', '-X', '-q', '-v', 'ON_ERROR_STOP=1', '-f', $file, '-d',
			$node->connstr("restored_$format") ] :
		[ 'pg_restore', '-e', '-d', $node->connstr("restored_$format"), $file ],
		"restore succeeds, $format");
	is($node->safe_psql("restored_$format", $rows), $expected,
		"rows and metadata locations are preserved, $format");
	# The restored catalog is independent of the original.
	$node->safe_psql("restored_$format",
		"UPDATE lake.iceberg_tables SET metadata_location = '$v3'");
	is($node->safe_psql("restored_$format", 'SELECT count(*) FROM shop.orders'),
		916, "the restored catalog can be updated, $format");
}
is($node->safe_psql('postgres', 'SELECT count(*) FROM shop.orders'), 1016,
	'the original catalog is unchanged');

# The extension's objects, with their comments, definitions and privileges.
my $objects = q{SELECT pg_describe_object(d.classid, d.objid, 0) AS object,
	coalesce(obj_description(d.objid, d.classid::regclass::text::name), '-'),
	coalesce(pg_get_functiondef(p.oid), ''), coalesce(p.proacl::text, ''),
	coalesce(c.relacl::text, ''), coalesce(c.reloptions::text, '')
	FROM pg_depend d LEFT JOIN pg_proc p ON d.classid = 'pg_proc'::regclass AND p.oid = d.objid
	LEFT JOIN pg_class c ON d.classid = 'pg_class'::regclass AND c.oid = d.objid
	WHERE d.refclassid = 'pg_extension'::regclass AND d.deptype = 'e' AND
	d.refobjid = (SELECT oid FROM pg_extension WHERE extname = 'lakefdw')
	ORDER BY 1};
my $columns = q{SELECT a.attrelid::regclass, a.attname, format_type(a.atttypid, a.atttypmod),
	a.attnotnull, a.attcollation, col_description(a.attrelid, a.attnum)
	FROM pg_attribute a WHERE a.attnum > 0 AND
	a.attrelid IN ('lake.iceberg_tables'::regclass, 'lake.iceberg_namespace_properties'::regclass)
	ORDER BY a.attrelid::regclass::text, a.attnum};
my $config = q{SELECT array_length(extconfig, 1), extcondition FROM pg_extension WHERE extname = 'lakefdw'};

$node->safe_psql('postgres', 'CREATE DATABASE updated; ');
$node->safe_psql('updated', qq{
	CREATE EXTENSION lakefdw VERSION '0.4.0';
	CREATE SERVER old FOREIGN DATA WRAPPER lakefdw
		OPTIONS (catalog 'file', warehouse '$dir', path_map 'file:///srv/lake=$dir');
	CREATE FOREIGN TABLE orders () SERVER old OPTIONS (namespace 'shop', "table" 'orders');
});
is($node->safe_psql('updated', 'SELECT count(*) FROM orders'), 1016,
	'the old SQL objects work with the new library');
my $warehouse = PostgreSQL::Test::Utils::tempdir();
$node->safe_psql('updated', qq{
	CREATE SERVER hosted FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$warehouse');
	CREATE FOREIGN TABLE t (id int) SERVER hosted
		OPTIONS (namespace 'n', "table" 't', create_if_missing 'true');
	INSERT INTO t VALUES (1), (2);
	SELECT lake.create_tag('t', 'before');
	CREATE VIEW tagged AS SELECT * FROM lake.at(NULL::t, ref => 'before');
});
$node->safe_psql('updated', 'ALTER EXTENSION lakefdw UPDATE');
is($node->safe_psql('updated', q{
		UPDATE t SET id = 10 WHERE id = 2;
		SELECT (SELECT sum(id) FROM t), (SELECT sum(id) FROM tagged)}),
	'11|3', 'a hosted table keeps its rows and history, and is writable');
is($node->safe_psql('updated', q{
		SET lakefdw.deletion_delay = 0;
		SELECT lake.drop_table('hosted', 'n.t', purge => true) \gset
		SELECT * FROM lake.process_deletions() \gset
		SELECT count(*) FROM lake.deletion_queue}),
	0, 'the updated database may still delete files');
is($node->safe_psql('updated', q{SELECT count(*) FROM lake.at(NULL::orders, ref => 'end-of-week')}),
	1016, 'a file catalog is readable after the update');
foreach my $query ($objects, $columns, $config)
{
	my $fresh = $node->safe_psql('postgres', $query);

	isnt($fresh, '', 'the query finds objects');
	is($node->safe_psql('updated', $query), $fresh,
		'the updated extension matches a fresh installation');
}

# CREATE EXTENSION suggests this to users who already have a JDBC catalog.
$node->safe_psql('postgres', 'CREATE DATABASE own_catalog');
is($node->psql('own_catalog', q{
		CREATE EXTENSION lakefdw VERSION '0.4.0';
		ALTER EXTENSION lakefdw DROP TABLE lake.iceberg_tables;
		DROP TABLE lake.iceberg_tables;
		ALTER EXTENSION lakefdw UPDATE}),
	0, 'the update does not need lake.iceberg_tables');

$node->safe_psql('postgres', 'CREATE DATABASE taken_schema');
like(($node->psql('taken_schema', q{
		CREATE ROLE schema_owner;
		CREATE SCHEMA lake AUTHORIZATION schema_owner;
		CREATE EXTENSION lakefdw}))[2],
	qr/schema "lake" must be owned by a superuser/,
	'the extension cannot be installed in the schema of an ordinary role');

done_testing();
