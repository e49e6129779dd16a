# What remains of a mirror whose source had row-level security stops no work, and reveals no rows.
use strict;
use warnings;
use Lake;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $dir = PostgreSQL::Test::Utils::tempdir();
my $node = lake_node('mirror_dropped');

sub sql { return join '', ($node->psql($_[0], $_[1]))[ 1, 2 ]; }

$node->safe_psql('postgres', "CREATE DATABASE $_") foreach qw(original restored rebuilt);
$node->safe_psql('original', "CREATE EXTENSION IF NOT EXISTS lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$dir/old');
	CREATE ROLE app; CREATE ROLE clerk IN ROLE pg_read_all_data, pg_write_all_data;
	CREATE ROLE backup BYPASSRLS IN ROLE pg_read_all_data;
	GRANT CREATE ON SCHEMA public TO app; GRANT USAGE ON FOREIGN SERVER lake TO app; SET ROLE app;
	CREATE TABLE t (id int PRIMARY KEY, at date); INSERT INTO t VALUES (1, '2000-01-01'), (2, '9000-01-01');
	SELECT lake.mirror('t'), lake.set_tiering('t', 'at', '1 day', transparent => false); CALL lake.refresh_mirrors();
	ALTER TABLE t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
	CREATE VIEW by_owner AS TABLE t_lake;
	CREATE FUNCTION as_owner() RETURNS bigint SECURITY DEFINER RETURN (SELECT sum(id) FROM t_lake);
	DROP TABLE t");
is(sql('original', 'CALL lake.refresh_mirrors(); ANALYZE t_lake'), '', 'refresh');
like(sql('original', 'INSERT INTO t_lake VALUES (0);' x 30 . "CALL lake.maintain('t_lake');
	SELECT count(*) < 30 FROM lake.files('t_lake')"), qr/^t/, 'maintenance');

$node->command_ok([ 'pg_dump', '-Fc', '-f', "$dir/catalog", 'original' ], 'dump');
$node->command_ok([ 'pg_restore', '-d', 'restored', "$dir/catalog" ], 'restore');
$node->command_ok([ 'pg_dump', '-Fc', '--role=backup', '--include-foreign-data=lake', '-f', "$dir/rows", 'original' ],
	'dump with rows');
$node->command_ok([ 'pg_restore', '--schema-only', '-d', 'rebuilt', "$dir/rows" ], 'restore the schema');
$node->safe_psql('rebuilt', "ALTER SERVER lake OPTIONS (SET warehouse '$dir/new'); SELECT lake.claim_catalog()");
$node->command_ok([ 'pg_restore', '--data-only', '--exclude-schema=lake', '-d', 'rebuilt', "$dir/rows" ], 'and the rows');

foreach my $database (qw(original restored rebuilt))
{
	is(sql($database, "TABLE lake.mirrors; SELECT attname FROM pg_stats WHERE tablename = 't_lake';
		SET ROLE app; SELECT sum(id) FROM t_lake"), 3, "$database: the mirror has ended, and its owner has the rows");
	like(sql($database, "PREPARE counted AS SELECT count(*), max(id) FROM t_lake; EXECUTE counted; SET ROLE clerk; $_"),
		qr/permission denied for mirror/, "another role cannot $_")
		foreach 'TABLE t_lake', 'EXECUTE counted', 'EXPLAIN TABLE t_lake', 'TABLE by_owner', 'SELECT as_owner()',
		"SELECT lake.files('t_lake')", 'DELETE FROM t_lake', $database eq 'restored' ? () : 'INSERT INTO t_lake VALUES (1)';
	like(sql($database, "SET ROLE clerk; SELECT lake.drop_mirror('t_lake')"), qr/must be owner/, 'nor lift the restriction');
	is(sql($database, "SET ROLE app; SELECT lake.drop_mirror('t_lake'); SET ROLE clerk; SELECT sum(id) FROM t_lake"),
		"\n3", 'the owner can');
}

$node->stop;
done_testing();
