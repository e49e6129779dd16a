# Between the restart with a new library and ALTER EXTENSION, nothing is lost and no result is wrong.
# "make check-update" repeats this with the real library and objects of each release.
use strict;
use warnings;
use Lake;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = lake_node('before_update', "shared_preload_libraries = 'lakefdw'", 'lakefdw.maintenance_max_workers = 0');
my $warehouse = PostgreSQL::Test::Utils::tempdir();
my $hint = qr/HINT:  Run ALTER EXTENSION lakefdw UPDATE/;

sub sql
{
	my ($script, $database) = @_;

	return $node->safe_psql($database // 'postgres', "SET client_min_messages = error; $script");
}

sub messages
{
	my ($script, $database) = @_;

	return ($node->psql($database // 'postgres', $script))[2];
}

sub label_objects
{
	my ($version) = @_;

	return sql("UPDATE pg_extension SET extversion = '$version' WHERE extname = 'lakefdw'");
}

# ---- the library requires its own objects ----

sql(qq{CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$warehouse');
	CREATE TABLE managed USING iceberg AS SELECT 1 AS id;
	CREATE TABLE mirrored (id int PRIMARY KEY, note text);
	INSERT INTO mirrored VALUES (1, 'old'), (2, 'old');
	CREATE TABLE emptied AS TABLE mirrored;
	CREATE TABLE tiered (id int PRIMARY KEY, at date);
	INSERT INTO tiered VALUES (1, '2000-01-01'), (2, '2999-01-01');
	SELECT lake.mirror_schema('public');
	SELECT lake.set_tiering('tiered', 'at', '1 year', transparent => true);
	CALL lake.refresh_mirrors();
	CALL lake.refresh_mirrors()});
is(sql("SELECT cold_rows FROM lake.tier_counts('tiered')"), 1, 'the tiered table has a cold row');

my $current = sql("SELECT extversion FROM pg_extension WHERE extname = 'lakefdw'");
label_objects('0.10.0');
foreach my $statement (
	'TABLE managed', 'INSERT INTO managed VALUES (2)', 'TRUNCATE managed', 'DROP TABLE managed',
	'DROP FOREIGN TABLE managed', 'ALTER TABLE managed RENAME TO other', 'TABLE mirrored_lake',
	'CALL lake.refresh_mirrors()',
	'SELECT count(*) FROM tiered', 'DELETE FROM tiered WHERE id = 1',
	q{INSERT INTO tiered VALUES (1, '2000-01-01')}, q{INSERT INTO tiered VALUES (1, '2999-01-01')},
	'SELECT lake.lakefdw_dump_state()')
{
	like(messages($statement), $hint, "before the update: $statement");
}
like(messages('DROP TABLE mirrored'), qr/too old for its library/, '... and a drop that would lose queued changes');
is(messages(q{ALTER TABLE mirrored ADD extra int; INSERT INTO mirrored VALUES (3, 'new'); UPDATE mirrored SET note = 'new' WHERE id = 1;
	DELETE FROM mirrored WHERE id = 2; TRUNCATE emptied}),
	'', 'other sources stay writable');

label_objects($current =~ s/\d+$/99/r);
is(sql(q{CALL lake.refresh_mirrors(); SELECT * FROM lake.at(NULL::mirrored_lake, ref => 'main') ORDER BY id;
	SELECT count(*) FROM emptied_lake; SELECT sum(id) FROM tiered; TABLE managed}),
	"1|new|\n3|new|\n0\n3\n1", 'another patch number needs no update, and no change is lost');

# ---- what the update from 0.9.0 keeps and reports ----

sql('CREATE DATABASE old; CREATE ROLE reader');
sql(q{CREATE EXTENSION lakefdw VERSION '0.9.0';
	REVOKE EXECUTE ON FUNCTION lake.set_tiering FROM PUBLIC;
	GRANT EXECUTE ON FUNCTION lake.set_tiering TO reader WITH GRANT OPTION}, 'old');
my $privileges = "SELECT proacl FROM pg_proc WHERE oid = 'lake.set_tiering'::regproc";
my $granted = sql($privileges, 'old');

# Heap tables stand in for the mirrors, which the library cannot create with these objects.
my @sources = qw(alike revoked columns narrower everyone writable);
sql("CREATE TABLE $_ (id int, secret text); CREATE TABLE ${_}_lake (LIKE $_)", 'old') foreach @sources;
sql(qq{GRANT SELECT ON alike, alike_lake, revoked_lake, columns_lake, narrower, writable TO reader;
	GRANT SELECT (id) ON columns, narrower_lake TO reader;
	GRANT SELECT (id) ON everyone_lake TO PUBLIC; GRANT DELETE ON writable_lake TO reader;
	INSERT INTO lake_private.mirrors (target, source, queue, name, has_key, phase)
	SELECT (name || '_lake')::regclass, name::regclass, 0, name, false, 0
	FROM string_to_table('@sources', ' ') name}, 'old');
my @exposed = messages('ALTER EXTENSION lakefdw UPDATE', 'old') =~
  /WARNING:  mirror public\.(\w+)_lake.*\nDETAIL:  They are granted to (\w+)/g;
is("@exposed", 'revoked reader columns reader everyone PUBLIC writable reader',
	'the update warns about the mirrors that grant more than their sources');
is(sql($privileges, 'old'), $granted, 'it keeps the privileges on a function that gains an argument');

done_testing();
