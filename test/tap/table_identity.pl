# Column bindings survive a dump and restore.
use strict;
use warnings;
use Lake;
use PostgreSQL::Test::Utils;
use Test::More;

my $dir = lake_copy();
my $node = lake_node('identity');
my $orders = q{SERVER files OPTIONS (namespace 'shop', table 'orders')};

# Field 1 is "id" and field 2 is "customer_id".  Without the event trigger,
# "misbound" gets no UUID.
$node->safe_psql('postgres', qq{
	CREATE EXTENSION lakefdw;
	CREATE SERVER files FOREIGN DATA WRAPPER lakefdw
		OPTIONS (catalog 'file', warehouse '$dir', path_map 'file:///srv/lake=$dir');
	CREATE FOREIGN TABLE plain (id bigint OPTIONS (field_id '1')) $orders;
	CREATE FOREIGN TABLE renamed (id bigint OPTIONS (field_id '1')) $orders;
	ALTER TABLE renamed RENAME id TO number;
	CREATE FOREIGN TABLE replaced (id bigint OPTIONS (field_id '1'), customer_id bigint) $orders;
	CREATE FOREIGN TABLE misbound (id bigint) $orders;
});
my $sum = $node->safe_psql('postgres', 'SELECT sum(id) FROM plain');

# This table has outdated ids when it is dumped.
$node->safe_psql('postgres', q{
	ALTER EVENT TRIGGER "!lakefdw_ddl_end" DISABLE;
	ALTER TABLE misbound ALTER id OPTIONS (field_id '2');
	ALTER FOREIGN TABLE replaced OPTIONS (SET table_uuid 'other'),
		ALTER id OPTIONS (SET field_id '2'),
		ALTER customer_id OPTIONS (column_name 'customer_id', field_id '1');
	CREATE DATABASE restored;
});
my $dump = PostgreSQL::Test::Utils::tempdir() . '/dump';
$node->command_ok([ 'pg_dump', '-Fc', '-f', $dump, '-d', $node->connstr('postgres') ], 'dump');
$node->command_ok([ 'pg_restore', '-e', '-d', $node->connstr('restored'), $dump ], 'restore');

foreach my $database ('postgres', 'restored')
{
	is($node->safe_psql($database, q{
			SELECT string_agg(ftrelid::regclass::text, ' ' ORDER BY ftrelid::regclass::text)
			FROM pg_foreign_table WHERE ftoptions::text ~ 'table_uuid'}),
		'plain renamed replaced', "$database: verified tables have a UUID");
	is($node->safe_psql($database, "SELECT sum(a) FROM $_ t(a)"), $sum, "$database: $_ reads its column")
	  foreach ('plain', 'renamed', 'replaced');
	like(($node->psql($database, 'SELECT * FROM misbound'))[2],
		qr/may have been replaced/, "$database: a misbound table fails");
}

done_testing();
