# ALTER opens no data file unless it needs the rows.  Neither a restore nor
# pg_upgrade repeats it, even if the lake table has changed since the dump.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $temp = PostgreSQL::Test::Utils::tempdir();
my $node = lake_node('evolution');

sub sql { return $node->safe_psql($_[1] // 'postgres', $_[0]); }
sub metadata_files { return join ' ', glob "$temp/n/t/metadata/*"; }

sql(qq{
	CREATE EXTENSION lakefdw;
	CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$temp');
	CREATE TYPE pair AS (x int, y int);
	CREATE TABLE parent (id int NOT NULL, gone int, n numeric(3), v varchar(1), l int[], p pair);
	CREATE FOREIGN TABLE t () INHERITS (parent) SERVER files
		OPTIONS (namespace 'n', table 't', create_if_missing 'true');
	INSERT INTO t VALUES (1, 2, 3, 'v', '{4}', (5, 6));
});
rename "$temp/n/t/data", "$temp/hidden" or BAIL_OUT("rename: $!");
is(($node->psql('postgres', q{
	ALTER TABLE parent DROP gone, ADD gone text, ALTER id DROP NOT NULL, ALTER id TYPE bigint,
		ALTER n TYPE numeric(20), ALTER v TYPE varchar(2), ALTER l TYPE bigint[];
	ALTER TABLE parent RENAME id TO key;
	ALTER TYPE pair DROP ATTRIBUTE x, ADD ATTRIBUTE x text;
	ALTER TABLE t OPTIONS (format_version '3', partition_by 'v', sort_by 'key');
	ALTER TABLE parent ADD d int NOT NULL DEFAULT 7;
	COMMENT ON COLUMN t.d IS 'old';
	COMMENT ON COLUMN pair.x IS 'old';
	COMMENT ON FOREIGN TABLE t IS 'old';
}))[2], '', 'ALTER works without the data files');
rename "$temp/hidden", "$temp/n/t/data" or BAIL_OUT("rename: $!");

my $row = '1|3|v|{4}|(6,)||7';
is(sql('TABLE t'), $row, 'the evolved row');
$node->command_ok([ 'pg_dump', '-Fc', '-f', "$temp/dump", 'postgres' ], 'dump');
sql(q{
	ALTER TABLE parent ALTER d DROP NOT NULL, ALTER d SET DEFAULT 8;
	COMMENT ON COLUMN t.d IS 'new';
	COMMENT ON FOREIGN TABLE t IS 'new';
	CREATE DATABASE restored;
});
my $files = metadata_files();
foreach my $option ('--jobs=2', '--clean')
{
	$node->command_ok([ 'pg_restore', '-e', $option, '-d', 'restored', "$temp/dump" ], "restore $option");
	is(sql('TABLE t', 'restored'), $row, '... reads the same row');
	is(metadata_files(), $files, '... does not change the lake table');
}

wait_unused($node, 'restored');
my $bindir = sql("DROP DATABASE restored; SELECT setting FROM pg_config WHERE name = 'BINDIR'");
my $old = $node;
$old->stop;
$node = PostgreSQL::Test::Cluster->new('upgraded');
init_node($node);
chdir $temp or BAIL_OUT("chdir: $!");
command_ok([ 'pg_upgrade', '--no-sync', '-b', $bindir, '-B', $bindir, '-d', $old->data_dir, '-D', $node->data_dir,
		'-s', $node->host, '-p', $old->port, '-P', $node->port ], 'pg_upgrade');
chdir '/';
$node->start;
is(metadata_files(), $files, '... does not change the lake table');
is(sql('ALTER TABLE parent ADD e int DEFAULT 9; TABLE t'), "$row|9", '... and ALTER still works');
$node->stop;
done_testing();
