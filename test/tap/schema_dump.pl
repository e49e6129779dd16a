# A schema-only dump restores to empty tables, and a full one to the originals.
use strict;
use warnings;
use File::Find;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $temp = PostgreSQL::Test::Utils::tempdir();
my $node = lake_node('schema', "shared_preload_libraries = 'lakefdw'", 'lakefdw.deletion_delay = 0');

mkdir "$temp/$_" foreach qw(lake other external);

sub sql { return $node->safe_psql($_[0], "SET client_min_messages = error; $_[1]"); }
sub error_of { return ($node->psql(@_))[2]; }

sub files
{
	my @files;

	find(sub { push @files, $File::Find::name if -f }, "$temp/$_[0]");
	return join "\n", sort @files;
}

sub restore
{
	my ($database, $file, @options) = @_;

	sql('postgres', "CREATE DATABASE $database")
	  unless sql('postgres', "SELECT 1 FROM pg_database WHERE datname = '$database'");
	$node->command_ok([ 'pg_restore', '-e', @options, '-d', $node->connstr($database), "$temp/$file" ],
		"restore $database: @options");
}

sub dump_to
{
	my ($database, $file, @options) = @_;

	$node->command_ok([ 'pg_dump', '-Fc', @options, '-f', "$temp/$file", $node->connstr($database) ], "dump $file");
}

sql('postgres', qq{
	CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/lake');
	CREATE ROLE app;
	GRANT USAGE ON FOREIGN SERVER lake TO app;
	CREATE SCHEMA app AUTHORIZATION app;
	SET ROLE app;
	CREATE TABLE app.owned (id serial PRIMARY KEY, v text) USING iceberg;
	CREATE TABLE app.moved (a int) USING iceberg;
	CREATE TABLE app.doomed (a int) USING iceberg;
	INSERT INTO app.owned (v) VALUES ('original');
	RESET ROLE;
	CREATE FOREIGN TABLE t (gone int, a int NOT NULL, b text OPTIONS (column_name 'B b'), j jsonb OPTIONS (lake_type 'variant'))
		SERVER lake OPTIONS (create_if_missing 'true', format_version '3');
	ALTER TABLE t DROP gone;
	INSERT INTO t VALUES (1, 'original', '{}');
	CREATE FOREIGN TABLE a_part (a int) SERVER lake OPTIONS (table 't');
	CREATE TABLE events (day int, n int) PARTITION BY RANGE (day);
	CREATE TABLE cold PARTITION OF events FOR VALUES FROM (0) TO (10);
	INSERT INTO events VALUES (1, 1);
	SELECT lake.archive_partition('cold', 'lake');
	CREATE FOREIGN TABLE dangling (a int) SERVER lake OPTIONS (create_if_missing 'true');
	SELECT lake.drop_table('lake', 'public.dangling');
	CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$temp/external');
	CREATE FOREIGN TABLE shared (a int) SERVER files OPTIONS (create_if_missing 'true');
	INSERT INTO shared VALUES (1);
});
my $counts = 'SELECT (SELECT count(*) FROM app.owned), (SELECT count(*) FROM t), (SELECT count(*) FROM a_part),
	(SELECT count(*) FROM events), (SELECT count(*) FROM shared)';
my $original = files('lake');

dump_to('postgres', 'full');
foreach my $way ([ 'serial', [] ], [ 'parallel', ['-j2'] ], [ 'steps', ['--schema-only'], ['--data-only'] ])
{
	my ($database, @steps) = @$way;

	restore($database, 'full', @$_) foreach @steps;
	is(sql($database, $counts), '1|1|1|1|1', '... has the original rows');
	like(error_of($database, 'TABLE dangling'), qr/"public.dangling" does not exist/, '... and lacks the dropped table');
}
like(error_of('steps', 'SELECT lake.claim_catalog(); TABLE dangling'), qr/does not exist/, '... also after a claim');

restore('test', 'full', '--schema-only');
is(sql('test', "BEGIN READ ONLY; $counts"), '0|0|0|0|1', 'only the tables of the hosted catalog are empty');
sql('test', q{ANALYZE t; TRUNCATE events; DELETE FROM t; CALL lake.maintain('t'); TABLE lake.table_list;
	BEGIN; INSERT INTO app.owned VALUES (1); ROLLBACK; SELECT FROM app.owned FOR UPDATE});
is(files('lake'), $original, 'none of that has written a file');

# Two first commits race, under an older snapshot.
my ($first, $reader) = map { open_session($node, '\connect test') } 1 .. 2;

do_sql($reader, 'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1;');
do_sql($first, q{BEGIN; INSERT INTO t VALUES (2, 'x', '[1]');});
sql('test', 'INSERT INTO a_part VALUES (3)');
do_sql($first, 'COMMIT;');
is(do_sql($reader, 'SELECT count(*) FROM t;'), 0, 'an older snapshot still sees the empty table');
do_sql($reader, 'COMMIT;');
is(sql('test', 'TABLE t ORDER BY a'), "2|x|[1]\n3||", 'both commits are kept');
is(sql('test', "SELECT string_agg(path || ' ' || type, ',' ORDER BY field_id) FROM lake.schemas('t')"),
	'a int,B b string,j variant', 'the options of columns apply');

is( sql('test', q{
	SET ROLE app;
	ALTER TABLE app.moved RENAME TO renamed;
	DROP TABLE app.doomed;
	CREATE TABLE app.doomed (b int) USING iceberg WITH (server = 'lake');
	INSERT INTO app.owned (v) VALUES ('test');
	ALTER TABLE app.owned ALTER id TYPE text USING id * 2;
	TABLE app.owned; TABLE app.renamed}), '2|test', 'the owner writes, alters, renames and drops managed tables');
like(error_of('test', "INSERT INTO app.owned VALUES ('2')"), qr/duplicate key/, 'the primary key is enforced');
sql('test', "ALTER TABLE events ADD o int DEFAULT 5; SELECT lake.drop_table('lake', 'public.dangling', purge => true)");
like(error_of('test', 'TABLE dangling'), qr/does not exist/, 'a dropped table does not come back');

dump_to('test', 'staging');
restore('staging', 'staging');
is(sql('staging', "SELECT lake.claim_catalog(); INSERT INTO app.renamed VALUES (7); TABLE app.renamed; $counts"),
	"\n7\n1|2|2|0|1", 'a full dump keeps the tables that have had no commit');

sql('test', q{DROP SCHEMA app CASCADE; SELECT lake.drop_table('lake', 'public.t', purge => true)});
like(sql('test', 'SELECT * FROM lake.process_deletions()'), qr/^[1-9]/, 'the test database deletes its own files');
is(scalar(grep { !-f } split /\n/, $original), 0, "... and none of the original's");

dump_to('postgres', 'rows', '--include-foreign-data=lake', '--exclude-table=dangling', '--exclude-table=a_part');
restore('rebuilt', 'rows', '--schema-only');
$node->command_fails_like([ 'pg_restore', '-e', '-a', '-n', 'app', '-d', $node->connstr('rebuilt'), "$temp/rows" ],
	qr/might be a copy/, 'the rows of a dump need a claim');
$original = files('lake');
sql('rebuilt', "ALTER SERVER lake OPTIONS (SET warehouse '$temp/other'); SELECT lake.claim_catalog()");
restore('rebuilt', 'rows', '--data-only', '--exclude-schema=lake');
is(sql('rebuilt', 'SELECT v, b, n FROM app.owned, t, events'), 'original|original|1', '... and can then be loaded');
is(files('lake'), $original, '... into another warehouse');

done_testing();
