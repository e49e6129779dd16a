# A database that is made from a schema-only dump keeps the tables' settings, and leaves the original's tables alone.
use strict;
use warnings;
use File::Find;
use IPC::Run;
use Lake;
use PostgreSQL::Test::Utils;
use Test::More;

my $temp = PostgreSQL::Test::Utils::tempdir();
my $node = lake_node('restored', "shared_preload_libraries = 'lakefdw'", 'lakefdw.deletion_delay = 0');
my $copy = qr/55000: .*might be a copy/;

mkdir "$temp/$_" foreach qw(hosted shared test elsewhere);
symlink "$temp/shared", "$temp/link" or die "symlink: $!\n";

sub sql
{
	my ($database, $text) = @_;

	return $node->safe_psql($database, "SET client_min_messages = error; $text");
}

sub error_of
{
	my ($database, $text) = @_;

	return ($node->psql($database, "\\set VERBOSITY verbose\n$text"))[2];
}

sub shared_files
{
	my @files;

	find(sub { push @files, "$File::Find::name " . -s if -f }, "$temp/shared");
	return join "\n", sort @files;
}

sub copy_schema
{
	my ($from, $to) = @_;

	sql('postgres', "CREATE DATABASE $to");
	$node->command_ok([ 'pg_dump', '--schema-only', '-f', "$temp/schema.sql", $node->connstr($from) ], "dump $from");
	sql($to, slurp("$temp/schema.sql"));
	return;
}

# Returns the lines of the current metadata file that a new table must have too.
sub settings
{
	my ($database, $table) = @_;

	return sql($database, qq{
		WITH file AS (
			SELECT pg_read_file(regexp_replace(metadata_location, '^file:', ''))::jsonb AS m
			FROM lake.iceberg_tables WHERE table_name = '$table'),
		keys AS (
			SELECT 'partition' AS kind, f, n FROM file, jsonb_path_query(m,
				'\$."partition-specs"[*] ? (\@."spec-id" == \$id).fields[*]',
				jsonb_build_object('id', m -> 'default-spec-id')) WITH ORDINALITY AS q (f, n)
			UNION ALL
			SELECT 'sort', f, n FROM file, jsonb_path_query(m,
				'\$."sort-orders"[*] ? (\@."order-id" == \$id).fields[*]',
				jsonb_build_object('id', m -> 'default-sort-order-id')) WITH ORDINALITY AS q (f, n))
		SELECT concat_ws(' ', kind, n, f ->> 'transform', f ->> 'direction', f ->> 'null-order',
			(SELECT DISTINCT path FROM lake.schemas('$table') s, file
			 WHERE field_id = (f ->> 'source-id')::int AND schema_id = (m ->> 'current-schema-id')::int))
		FROM keys WHERE f ->> 'transform' <> 'void'
		UNION ALL SELECT 'version ' || (m ->> 'format-version') FROM file
		UNION ALL SELECT key || '=' || value FROM lake.properties('$table')
		WHERE key !~ '^lakefdw.(type|clone-of|mirror|fill|last-filled)|^write.data.path|^schema.name-mapping'
			AND value !~ 'private'
			AND ('$table', key) <> ('cloned', 'gc.enabled')
		ORDER BY 1});
}

sql('postgres', 'CREATE DATABASE shop');
sql('shop', qq{
	CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/hosted');
	CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$temp/shared');
	ALTER DATABASE shop SET lakefdw.default_server = lake;
});
sql('shop', qq{
	CREATE TYPE place AS ("zip code" int, city text);
	CREATE TABLE plain (id int) USING iceberg;
	CREATE TABLE daily (day date, id int) USING iceberg WITH (partition_by = 'day');
	CREATE TABLE old (id int) USING iceberg WITH (format_version = 1, sort_by = 'id');
	CREATE TABLE aged (gone int, id int, at timestamptz, "a ""b" text, home place) USING iceberg
		WITH (partition_by = 'id', properties = '{"team": "private", "token": "private",
			"write.summary.partition-limit": "3", "write.metadata.metrics.column.id": "truncate(4)"}');
	INSERT INTO aged (id) VALUES (1);
	ALTER TABLE aged OPTIONS (partition_by 'month(at), truncate(2, "a ""b"), bucket(4, home."zip code")',
		sort_by 'id DESC NULLS LAST, day(at)', format_version '3');
	ALTER TABLE aged DROP gone;
	ALTER TABLE aged RENAME at TO "order";
	SELECT lake.set_properties('aged', '{"history.expire.max-snapshot-age-ms": "7776000000",
		"write.delete.mode": "copy-on-write", "write.data.path": "$temp/hosted/elsewhere"}');
	SELECT lake.unset_properties('aged', '{write.summary.partition-limit,lakefdw.maintenance.enabled}');
	BEGIN; SELECT lake.set_properties('aged', '{"write.wap.enabled": "true"}'); ROLLBACK;
	CREATE FOREIGN TABLE aged_too (id int) SERVER lake OPTIONS ("table" 'aged');
	SELECT lake.set_properties('aged_too', '{"commit.retry.num-retries": "7"}');
	SELECT lake.clone_table('daily', 'cloned');
	CREATE FOREIGN TABLE named (id int OPTIONS (column_name 'Key')) SERVER lake
		OPTIONS (create_if_missing 'true', partition_by 'bucket(3, "Key")');
	CREATE TABLE source (id int PRIMARY KEY);
	SELECT lake.mirror('source', 'lake', '{"sort_by": "id"}');
	CALL lake.refresh_mirrors();

	CREATE TABLE clicks (id int) USING delta WITH (server = 'files');
	CREATE FOREIGN TABLE visits (id int) SERVER files OPTIONS (create_if_missing 'true');
	CREATE FOREIGN TABLE unmapped (id int) SERVER files OPTIONS (create_if_missing 'true');
	DROP FOREIGN TABLE unmapped;
	INSERT INTO clicks VALUES (1); INSERT INTO clicks VALUES (2);
	INSERT INTO visits VALUES (1); INSERT INTO visits VALUES (2);
});
my $options = q{SELECT count(*) FROM pg_foreign_table, pg_options_to_table(ftoptions)
	WHERE option_name = 'table_settings' AND ftrelid = };
is(sql('shop', "$options 'plain'::regclass"), 0, 'a table with the default settings needs no option');

# Another engine can set any property.
my $theirs = sql('shop', q{SELECT metadata_location FROM lake.iceberg_tables WHERE table_name = 'old'}) =~ s/^file:(\/\/)?//r;
my $added = '"s3.secret-access-key": "private", "write.sse.Key": "private", "write.note": "a private note", "read.x": "1",';
write_file($theirs, slurp($theirs) =~ s/"properties"\s*:\s*\{\K/$added/r);
sql('shop', 'INSERT INTO old VALUES (1)');
like(sql('shop', q{SELECT ftoptions FROM pg_foreign_table WHERE ftrelid = 'old'::regclass}),
	qr/read\.x/, "a commit records another engine's settings");
is(sql('shop', q{SELECT count(*) FROM pg_foreign_table WHERE ftoptions::text ~ 'private'}),
	0, 'the option shows no credentials or free text');

# The mapping's transaction stays open while another session commits.
my $output = '';
my $mapping = IPC::Run::start([ 'psql', '-XAtq', $node->connstr('shop') ], '<', \my $input, '>', \$output);
$input = "BEGIN; CREATE FOREIGN TABLE daily_too () SERVER lake OPTIONS (\"table\" 'daily'); SELECT 'mapped';\n";
$mapping->pump until $output =~ /mapped/;
is(error_of('shop', q{SET lock_timeout = '1s'; INSERT INTO daily VALUES ('2026-01-01', 1)}),
	'', 'mapping a table does not block its writers');
$input = "COMMIT;\n";
$mapping->finish;
is(sql('shop', "$options 'daily_too'::regclass"), 1, '... and records its settings');

# ---- settings

rename "$temp/hosted", "$temp/unreachable" or die "rename: $!\n";
copy_schema('shop', 'test');
rename "$temp/unreachable", "$temp/hosted" or die "rename: $!\n";
sql('test', 'INSERT INTO source VALUES (1); CALL lake.refresh_mirrors()');
foreach my $table (qw(plain daily old aged cloned named source_lake))
{
	sql('test', "INSERT INTO $table (id) VALUES (1)") if $table ne 'source_lake';
	is(settings('test', $table), settings('shop', $table), "$table keeps its settings");
}
like(settings('test', 'aged'), qr/num-retries=7.*partition 3 bucket\[4\] home.zip code/s, '... as they are now');
is(sql('test', "SELECT count(*) FROM lake.properties('aged') WHERE key = 'write.data.path'"),
	0, '... except for a path');

is( sql('test', q{TRUNCATE daily; INSERT INTO daily VALUES ('2026-03-01', 1), ('2026-03-02', 2);
		SELECT FROM lake.overwrite_partitions('daily', $$VALUES ('2026-03-01', 3)$$);
		SELECT array_agg(id ORDER BY day) FROM daily}) =~ s/^\n//r,
	'{3,2}', 'an overwrite replaces one partition');
like(error_of('test', q{SELECT lake.overwrite_partitions('plain', 'VALUES (2)')}),
	qr/55000: .*not partitioned.*lake.overwrite\(\)/s, '... and is refused without partitions');
is(sql('test', q{SELECT rows_added FROM lake.overwrite('plain', 'VALUES (2)', 'true'); TABLE plain}), "1\n2", '... as the hint says');
is(sql('test', q{SELECT count(*) FROM lake.sync_table('daily'); SELECT sum(id) FROM daily}),
	"0\n5", 'a restored table has nothing to synchronize');

sql('shop', q{ALTER TABLE daily OPTIONS (DROP table_settings); CALL lake.maintain('daily')});
is(sql('shop', "$options 'daily'::regclass"), 1, 'maintenance records missing settings');

# ---- the original's tables

my $before = shared_files();
sql('test', q{CREATE FOREIGN TABLE unmapped () SERVER files; ALTER SERVER files RENAME TO renamed});
foreach my $table (qw(clicks visits unmapped))
{
	foreach my $statement (
		'INSERT INTO % VALUES (3)', 'TRUNCATE %', q{SELECT lake.set_properties('%', '{"a": "b"}')},
		q{SELECT lake.remove_orphan_files('%', dry_run => false)},
		$table eq 'unmapped' ? () : (
			'DELETE FROM %', 'UPDATE % SET id = 0', 'ALTER TABLE % ADD c int',
			q{SELECT lake.rollback_to_snapshot('%', (SELECT snapshot_id FROM lake.snapshots('%') ORDER BY committed_at DESC OFFSET 1 LIMIT 1))},
			q{SELECT lake.expire_snapshots('%', now())},
			q{SELECT lake.rewrite_data_files('%', options => '{"rewrite-all": "true"}')}))
	{
		like(error_of('test', $statement =~ s/%/$table/gr), $copy, "$table: $statement");
	}
}
is(sql('test', 'VACUUM clicks; SELECT count(*) FROM clicks, visits'), 4, 'they can be read');
sql('test', 'DROP TABLE clicks; SELECT lake.process_deletions()');
is(shared_files(), $before, 'none of that has changed a file');

my $location = sql('shop', q{SELECT metadata_location FROM lake.iceberg_tables WHERE table_name = 'plain'});
like(error_of('test', qq{SELECT lake.register_table('lake', 'public.original', '$location');
		CREATE FOREIGN TABLE original () SERVER lake; INSERT INTO original VALUES (1)}),
	$copy, 'a registered table of the original is read-only too');

is( sql('test', q{CREATE TABLE clicks (id int) USING delta WITH (server = 'renamed'); INSERT INTO clicks VALUES (5);
		CREATE FOREIGN TABLE own (id int) SERVER renamed OPTIONS (create_if_missing 'true');
		INSERT INTO own VALUES (6); TABLE clicks; TABLE own}),
	"5\n6", 'tables that the copy has created are writable');

# ---- other locations

copy_schema('shop', 'repointed');
system_or_bail('cp', '-r', "$temp/shared/.", "$temp/test");
$before = shared_files();
sql('repointed', "ALTER SERVER files OPTIONS (SET warehouse '$temp/test', ADD allowed_locations '$temp/shared')");
like(error_of('repointed', 'TRUNCATE clicks'), $copy, 'a table with a path does not follow its server');
like(error_of('repointed', 'TRUNCATE visits'), $copy, "a copied table that still uses the original's files is protected");

my $clicks = sql('shop', q{SELECT option_value FROM pg_foreign_table, pg_options_to_table(ftoptions)
	WHERE option_name = 'location' AND ftrelid = 'clicks'::regclass});
my $map_clicks = "CREATE FOREIGN TABLE again (id int) SERVER %s OPTIONS (format 'delta', location '%s')";
my $new_server = "CREATE SERVER fresh FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$temp/link')";
my %detours = (
	'mapping its path again' => 'DROP TABLE clicks; ' . sprintf($map_clicks, 'files', $clicks),
	'a new server' => "$new_server; " . sprintf($map_clicks, 'fresh', $clicks =~ s/shared/link/r),
	'replacing the server' => "DROP SERVER files CASCADE; $new_server;
		CREATE FOREIGN TABLE again (id int) SERVER fresh OPTIONS (\"table\" 'unmapped')");
foreach my $name (sort keys %detours)
{
	like(error_of('repointed', "BEGIN; $detours{$name}; INSERT INTO again VALUES (1)"),
		$copy, "$name does not unprotect a table");
}
sql('repointed', "ALTER SERVER files OPTIONS (ADD path_map '$temp/shared=$temp/test')");
is(sql('repointed', 'TRUNCATE clicks; DELETE FROM visits WHERE id = 1; SELECT count(*) FROM clicks; TABLE visits'),
	"0\n2", 'the tables in another location are writable');
is(shared_files(), $before, '... and those of the original are unchanged');
sql('repointed', "ALTER SERVER files OPTIONS (SET warehouse '$temp/shared/', DROP path_map)");
system_or_bail('cp', '-r', $clicks =~ s/^file://r, "$temp/elsewhere/clicks");
sql('repointed', "ALTER SERVER files OPTIONS (SET allowed_locations '$temp/elsewhere')");
is( sql('repointed', sprintf($map_clicks, 'files', "$temp/elsewhere/clicks") . '; DELETE FROM again WHERE id = 1; TABLE again'),
	2, 'a copy of the directory is writable, as the hint says');
like(error_of('repointed', 'TRUNCATE visits'), $copy, 'pointing the server back restores the protection');
is(sql('repointed', 'SELECT FROM lake.claim_catalog(); INSERT INTO visits VALUES (3); SELECT sum(id) FROM visits') =~ s/^\n//r,
	6, 'the claim ends it');

# ---- allowed locations that include both warehouses

sql('postgres', 'CREATE DATABASE wide');
sql('wide', "CREATE EXTENSION lakefdw; CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
	OPTIONS (warehouse '$temp/wide', allowed_locations '$temp');
	CREATE SERVER files FOREIGN DATA WRAPPER lakefdw
	OPTIONS (catalog 'file', warehouse '$temp/shared', allowed_locations '$temp');
	CREATE FOREIGN TABLE visits () SERVER files");
copy_schema('wide', 'wide_test');
like(error_of('wide_test', qq{SELECT lake.register_table('lake', 'public.original', '$location');
		CREATE FOREIGN TABLE original () SERVER lake; INSERT INTO original VALUES (1)}),
	$copy, 'a table in an allowed location is read-only');
is(error_of('wide_test', "ALTER SERVER files OPTIONS (SET warehouse '$temp/test', ADD path_map '$temp/shared=$temp/test');
		INSERT INTO visits VALUES (4)"), '', '... unless that is the new warehouse');

# ---- a role that poses as a restore

sql('shop', 'CREATE ROLE poser; GRANT CREATE ON SCHEMA public TO poser; GRANT pg_read_server_files TO poser;
	GRANT USAGE ON FOREIGN DATA WRAPPER lakefdw TO poser');
sql('shop', "SET ROLE poser; SET check_function_bodies = off; SET row_security = off; SET search_path = ''; $new_server");
is(sql('shop', 'SELECT count(*) FROM lake_private.restored_places'), 1, "a role's own server counts as restored");
is(error_of('shop', 'INSERT INTO clicks VALUES (3)'), '', '... which does not affect the other servers');

done_testing();
