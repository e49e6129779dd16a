# A session's first query finds the null values in a lake partition although the
# partitioned table declares NOT NULL, whatever has happened to that table.
use strict;
use warnings;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $temp = PostgreSQL::Test::Utils::tempdir();
my $node = write_node('old');
my $mapping = q{SERVER lake OPTIONS (namespace 'db', "table" 't')};
my $loaders = q{SELECT string_agg(stxrelid::regclass::text, ',' ORDER BY stxrelid::regclass::text)
	FROM pg_statistic_ext};

sub sql { return $node->safe_psql($_[1] // 'postgres', $_[0]); }

sub finds_null
{
	my ($name, $database) = @_;

	is(sql("SET ROLE app; SET constraint_exclusion = on; SELECT id FROM root WHERE v IS NULL; $loaders",
			$database), "2\nbranch,root", $name);
	return;
}

lake_table($node, 't');
sql("CREATE ROLE app; GRANT CREATE ON SCHEMA public TO app; GRANT USAGE ON FOREIGN SERVER lake TO app;
	ALTER SERVER lake OPTIONS (mapping 'usage');
	REVOKE ALL ON FUNCTION lake.lakefdw_load FROM PUBLIC");
is(sql("SET ROLE app;
	CREATE TABLE root (id int, v int) PARTITION BY RANGE (id);
	CREATE TABLE branch PARTITION OF root FOR VALUES FROM (0) TO (9) PARTITION BY RANGE (id);
	CREATE FOREIGN TABLE leaf PARTITION OF branch DEFAULT $mapping; $loaders"), '', 'no loader without NOT NULL');
sql('SET ROLE app; ALTER TABLE root ALTER v SET NOT NULL; RESET ROLE; INSERT INTO t VALUES (1, 1), (2, NULL)');
finds_null('SET NOT NULL');
sql('ANALYZE root');
finds_null('ANALYZE');

my $of_root = q{FROM pg_statistic_ext WHERE stxrelid = 'root'::regclass \gexec};
sql("SELECT 'DROP STATISTICS lake.' || stxname $of_root");
finds_null('DROP STATISTICS');
sql("CREATE ROLE gone; SELECT format('ALTER STATISTICS lake.%s OWNER TO gone', stxname) $of_root
	DROP OWNED BY gone");
finds_null('DROP OWNED');
sql("SELECT format('ALTER STATISTICS lake.%s SET SCHEMA public', stxname) $of_root
	ALTER TABLE branch OWNER TO app");
finds_null('SET SCHEMA');

is(sql("ALTER TABLE root DETACH PARTITION branch CONCURRENTLY; $loaders"), 'branch', 'DETACH drops the loader');
sql('ALTER TABLE root ATTACH PARTITION branch FOR VALUES FROM (0) TO (9)');
finds_null('ATTACH');
is(sql("DROP FOREIGN TABLE leaf; $loaders"), '', 'DROP of the last lake partition');
sql("CREATE FOREIGN TABLE leaf PARTITION OF branch DEFAULT $mapping");
finds_null('PARTITION OF');
sql('SET ROLE app; CREATE TABLE twig (LIKE root INCLUDING ALL) PARTITION BY RANGE (id);
	ALTER TABLE root ATTACH PARTITION twig FOR VALUES FROM (10) TO (19)');
finds_null('a copy made by LIKE is dropped');
is(sql("BEGIN; $_; $loaders; ROLLBACK"), '', $_)
	foreach 'ALTER TABLE root DROP v', 'ALTER TABLE root ALTER v DROP NOT NULL', 'DROP TABLE root',
	'DROP SERVER lake CASCADE', 'DROP EXTENSION lakefdw CASCADE';

my $session = open_session($node, q{BEGIN; CREATE FOREIGN TABLE bud PARTITION OF twig DEFAULT
	SERVER lake OPTIONS (namespace 'db', "table" 'bud', create_if_missing 'true');});
sql('ALTER TABLE branch DETACH PARTITION leaf');
is(do_sql($session, "COMMIT; $loaders;"), 'root,twig', 'an uncommitted partition keeps the loader');
$session->{handle}->finish;
sql('DROP TABLE twig; ALTER TABLE branch ATTACH PARTITION leaf DEFAULT; CREATE DATABASE restored');

$node->command_ok([ 'pg_dump', '-Fc', '-f', "$temp/dump", 'postgres' ], 'dump');
foreach my $option ('--jobs=3', '--clean')
{
	$node->command_ok([ 'pg_restore', '-e', $option, '-d', 'restored', "$temp/dump" ], "restore $option");
	finds_null('... leaves one loader per table', 'restored');
}
is(sql("DROP SERVER lake CASCADE; DROP EXTENSION lakefdw; $loaders", 'restored'), '',
	'restored loaders do not prevent DROP EXTENSION');

wait_unused($node, 'restored');
my $bindir = sql("DROP DATABASE restored; SELECT setting FROM pg_config WHERE name = 'BINDIR'");
my $old = $node;
$old->stop;
$node = PostgreSQL::Test::Cluster->new('new');
$node->init(extra => [ '--encoding=UTF8', '--locale=C' ]);
chdir $temp or BAIL_OUT("chdir: $!");
command_ok([ 'pg_upgrade', '--no-sync', '-b', $bindir, '-B', $bindir, '-d', $old->data_dir, '-D', $node->data_dir,
		'-s', $node->host, '-p', $old->port, '-P', $node->port ], 'pg_upgrade');
chdir '/';
$node->start;
finds_null('... keeps the loaders');
$node->stop;
done_testing();
