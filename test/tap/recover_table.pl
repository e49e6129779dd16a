# lake.recover_table() moves the tables of a backup whose files are gone to the oldest version that survives.
use strict;
use warnings;
use Lake;
use PostgreSQL::Test::Utils;
use Test::More;

my $temp = PostgreSQL::Test::Utils::tempdir();
my $node = lake_node('recover', "shared_preload_libraries = 'lakefdw'", 'lakefdw.mirror_interval = 0');
my $database = 'shop';

sub sql
{
	my ($text) = @_;

	return $node->safe_psql($database, "SET client_min_messages = error; $text") =~ s/^\n+//r;
}

sub messages
{
	my ($text) = @_;

	return ($node->psql($database, "\\set VERBOSITY verbose\n$text"))[2];
}

sub ids
{
	my ($table) = @_;

	return sql("SELECT string_agg(id::text, ' ' ORDER BY id) FROM $table");
}

mkdir "$temp/lake";
$node->safe_psql('postgres', 'CREATE DATABASE shop; CREATE ROLE app');
is(sql('SHOW lakefdw.deletion_delay'), '8d', 'by default, a weekly backup stays usable');
sql(qq{
	CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/lake');
	GRANT USAGE ON FOREIGN SERVER lake TO app;
	GRANT ALL ON SCHEMA public TO app;
	SET ROLE app;
	CREATE TABLE erased (id int) USING iceberg;
	CREATE TABLE busy (id int) USING iceberg;
	CREATE TABLE intact (id int) USING iceberg;
	CREATE TABLE lost (id int) USING iceberg;
	INSERT INTO erased VALUES (1), (2); INSERT INTO busy VALUES (0); INSERT INTO intact VALUES (1); INSERT INTO lost VALUES (1);
	CREATE TABLE plain (id int PRIMARY KEY);
	CREATE TABLE keyed (id int, at timestamptz, PRIMARY KEY (id, at));
	CREATE TABLE log (id int, at timestamptz NOT NULL);
	CREATE TABLE late (id int, at timestamptz NOT NULL);
	INSERT INTO plain VALUES (1), (2);
	INSERT INTO keyed VALUES (1, '2020-01-01'), (2, '2020-01-02'), (3, now()), (4, now());
	INSERT INTO log TABLE keyed; INSERT INTO late TABLE keyed;
	SELECT lake.mirror(t, 'lake') FROM unnest('{plain,keyed,log,late}'::regclass[]) t;
	SELECT lake.set_tiering(t, 'at', '1 day', transparent => t = 'keyed'::regclass)
	FROM unnest('{keyed,log,late}'::regclass[]) t;
	CALL lake.refresh_mirrors();
	INSERT INTO keyed VALUES (5, now()); INSERT INTO late VALUES (5, '2019-01-01');
});
is(ids('log'), '3 4', 'the old rows are cold');
$node->command_ok([ 'pg_dump', '-f', "$temp/dump.sql", $node->connstr('shop') ], 'dump');

# The original goes on, and erases a row everywhere.
sql(q{
	DELETE FROM erased WHERE id = 1; INSERT INTO intact VALUES (2);
	DELETE FROM plain WHERE id = 1; INSERT INTO plain VALUES (9);
	DELETE FROM keyed WHERE id = 3; INSERT INTO keyed VALUES (9, now()); INSERT INTO log VALUES (9, now());
	CALL lake.refresh_mirrors();
	DELETE FROM keyed_lake WHERE id = 1; DELETE FROM log_lake WHERE id = 1;
} . join('', map { "INSERT INTO busy VALUES ($_);" } 1 .. 15) . q{
	SELECT lake.expire_snapshots(t, now())
	FROM unnest('{erased,plain_lake,keyed_lake,log_lake,late_lake}'::regclass[]) t;
	SELECT lake.expire_snapshots('busy', now(), retain_last => 3);
	INSERT INTO erased VALUES (3);
	SET lakefdw.deletion_delay = 0;
	SELECT lake.process_deletions();
});
unlink glob "$temp/lake/public/lost-*/metadata/*.avro" or die "unlink: $!\n";

$node->safe_psql('postgres', 'DROP DATABASE shop; CREATE DATABASE restored');
$database = 'restored';
sql(slurp("$temp/dump.sql"));
like(messages("SELECT lake.recover_table('erased')"), qr/55000: .*might be a copy/, 'a copy cannot recover a table');

my @calls = messages('SELECT lake.claim_catalog()') =~ /(SELECT lake.recover_table\('[\w.]+'\))/g;
is(join(' ', sort map { /public.(\w+)/ } @calls), 'busy erased keyed_lake late_lake log_lake lost plain_lake',
	'the claim names the call for each table whose version is gone');
like(messages("CREATE ROLE other; SET ROLE other; SELECT lake.recover_table('erased')"), qr/42501/, 'it needs ownership');
like(messages("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT lake.recover_table('erased')"), qr/0A000/, '... and READ COMMITTED');
like(messages("SELECT lake.recover_table('lost')"), qr/58P01: no later version/, '... and a version that survives');
sql("SET ROLE app; $_") foreach grep { !/lost|late/ } @calls;

is(ids('erased'), '2', 'an erased row stays so, and later commits are left out');
is(sql('SELECT max(id) FROM busy'), 13, 'the oldest version is chosen');
is(sql("SELECT snapshot_id IS NOT NULL FROM lake.recover_table('intact'); TABLE intact"), "t\n1", 'an intact table stays as it is');
is(sql("SELECT FROM lake.recover_table('busy'); SELECT max(id) FROM busy"), 13, '... and so does a recovered one');
foreach my $state ('at once', 'after a refresh')
{
	is(ids('plain_lake'), '1 2', "a mirror has the rows of its source $state");
	is(ids('keyed') . '|' . ids('keyed_lake'), '1 2 3 4 5|1 2 3 4 5', '... and so has a transparent one');
	is(ids('log_lake'), '2 3 4', '... and any other tiered one the surviving cold rows');
	sql("CALL lake.refresh_mirrors('$_')") foreach qw(plain keyed log);
}
is(ids("lake.at(NULL::keyed_lake, ref => 'main')"), '1 2 3 4 5', 'the lake has those rows too');
like(messages("SELECT lake.recover_table('late_lake')"), qr/detached.*evicted after the backup/s,
	'a row that might be there twice detaches the mirror');
is(ids('late') . '|' . ids('late_lake'), '3 4 5|1 2 3 4 5', '... which loses no row');

is( sql(q{INSERT INTO erased VALUES (4); SELECT FROM lake.expire_snapshots('erased', now());
		SET lakefdw.deletion_delay = 0; SELECT deleted > 0 FROM lake.process_deletions()}),
	't', 'writes and cleanup go on');
is(ids('erased'), '2 4', '... and keep the rows');

done_testing();
