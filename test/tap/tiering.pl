# Tiering by the worker, beside pg_partman, and after a lost commit with an external catalog.
use strict;
use warnings;
use Lake;
use PostgreSQL::Test::Utils;
use Test::More;

my $dir = PostgreSQL::Test::Utils::tempdir();
my $node = lake_node('tiering', "shared_preload_libraries = 'lakefdw'",
	"lakefdw.mirror_interval = '200ms'");

sub sql { return $node->safe_psql('postgres', shift); }
sub counts { return sql("SELECT (SELECT count(*) FROM $_[0]), count(*), sum(id) FROM $_[0]_lake"); }

mkdir "$dir/$_" foreach qw(hosted file);
sql(qq{
	CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$dir/hosted');
	CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$dir/file');
	CREATE TABLE big (id int PRIMARY KEY, at timestamptz);
	INSERT INTO big SELECT g, now() - interval '1 day' * (CASE WHEN g <= 25000 THEN 100 WHEN g <= 25010 THEN 500 ELSE 0 END)
		FROM generate_series(1, 25020) g;
	SELECT lake.mirror('big', 'lake'), lake.set_tiering('big', 'at', '90 days', '1 year');
});
ok($node->poll_query_until('postgres', 'SELECT count(*) = 25010 FROM big_lake'),
	'the worker applies keep_lake');
is(sql('SELECT count(*) FROM big'), 10, 'and keep_local, in several batches');
sql('ALTER SYSTEM SET lakefdw.mirror_interval = 0');
$node->restart;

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
			SELECT lake.mirror('$name', 'lake'), lake.set_tiering('$name', 'at');
			CALL lake.refresh_mirrors('$name');
			INSERT INTO $name SELECT g + 10, current_date - g FROM generate_series(1, 10) g;
			UPDATE partman.part_config SET retention = '5 days', retention_keep_table = $detaches,
				premake = 8, infinite_time_partitions = true WHERE parent_table = 'public.$name';
			SELECT partman.run_maintenance('public.$name');
		});
		like(counts($name), qr/^1[02]\|20\|210$/, "pg_partman's retention keeps the rows of $name");
		sql("SELECT lake.set_tiering('$name', 'at', '2 days'); CALL lake.refresh_mirrors('$name')");
		is(counts($name), '4|20|210', 'keep_local drops its partitions');
		sql(qq{
			SELECT partman.run_maintenance('public.$name');
			INSERT INTO $name VALUES (21, current_date + 7), (22, current_date - 9);
			CALL lake.refresh_mirrors('$name');
		});
		is(counts($name), '5|22|253', 'and it goes on working');
	}
}

# ---- a refresh that only the external catalog knows of ----

sql(q{
	CREATE TABLE log (id int, at date);
	INSERT INTO log VALUES (1, '2000-01-02'), (2, '2000-01-02'), (4, current_date);
	SELECT lake.mirror('log', 'files'), lake.set_tiering('log', 'at', '1 day');
	CALL lake.refresh_mirrors('log');
	DELETE FROM log_lake WHERE id = 2;
	INSERT INTO log VALUES (8, '2000-01-01'), (16, current_date);
});
$node->stop;
system_or_bail('cp', '-a', $node->data_dir, "$dir/before");
$node->start;
sql("CALL lake.refresh_mirrors('log')");
is(counts('log'), '2|4|29', 'a late row without a key is moved');
$node->stop;

system_or_bail('rm', '-r', $node->data_dir);
system_or_bail('mv', "$dir/before", $node->data_dir);
$node->start;
is(counts('log'), '3|4|29', 'a scan ignores the refreshes that the database has lost');
like(($node->psql('postgres', 'DELETE FROM log_lake WHERE id = 1'))[2], qr/could not serialize/,
	'cold rows cannot be changed in a version that will be undone');
sql("CALL lake.refresh_mirrors('log')");
is(counts('log'), '2|4|29', 'the next refresh undoes them, but not the earlier DELETE');

done_testing();
