# Maintenance moves the older snapshots of a busy table into history segments.
# lake.table_health() reports on such a table without reading its history.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $dump = PostgreSQL::Test::Utils::tempdir() . '/dump';
my $node = write_node('busy', settings => [
	"shared_preload_libraries = 'lakefdw'", "lakefdw.deletion_delay = '3d'",
	'lakefdw.auto_maintenance = off', 'lakefdw.maintenance_naptime = 100ms' ]);
my $SNAPSHOTS = "SELECT snapshots FROM lake.table_health('t')";
my $id = 0;

sub sql { return $node->safe_psql('postgres', $_[0]); }
sub commits { return sql(join '', map { 'INSERT INTO t VALUES (' . ++$id . ');' } 1 .. $_[0]); }
sub maintain { return sql("CALL lake.maintain('t'); $SNAPSHOTS"); }

# The owner of t could not expire such young snapshots by hand.
sql(q{CREATE ROLE app; GRANT USAGE ON FOREIGN SERVER lake TO app;
	CREATE TABLE t (id int, v text) USING iceberg WITH ("write.wap.enabled" = true);
	ALTER TABLE t OWNER TO app;
	CREATE TABLE heap (id int PRIMARY KEY); SELECT lake.mirror('heap')});
commits(5);
sql("SELECT lake.create_tag('t', 'early'); SELECT lake.clone_table('t', 'copy');
	INSERT INTO copy VALUES (-1); SET lakefdw.wap_id = staged; INSERT INTO t VALUES (-2)");
commits(5);
my $state = "SELECT * FROM t ORDER BY id; SELECT lake.snapshots('t'); SELECT lake.refs('t');";
my $at_backup = sql($state);
system_or_bail('pg_dump', '-f', $dump, $node->connstr('postgres'));
commits(20);
sql("SELECT lake.create_branch('t', 'side'); SET lakefdw.branch = side;
	UPDATE t SET v = 'changed' WHERE id = 1");
commits(10);
my $reader = open_session($node);
do_sql($reader, 'BEGIN ISOLATION LEVEL REPEATABLE READ; DELETE FROM t WHERE id = 2;');
commits(1500);
my $since = "SELECT history_since FROM lake.table_health('t')";

sub requests
{
	return sql("SELECT sum(requests) AS n FROM lake.stat_io \\gset
		SELECT $_[0] FROM lake.table_health('t') \\gset
		SELECT sum(requests) - :n FROM lake.stat_io");
}

sql(q{SELECT lake.set_properties('t', '{"history.expire.max-snapshot-age-ms": "432000000"}');
	SELECT lake.unset_properties('t', '{lakefdw.snapshot-limit}')});
my $all = maintain();
is($all, sql("SELECT count(*) FROM lake.snapshots('t')"), 'a retention from 0.8.0 has no limit');
cmp_ok(requests('recommended_actions, history_since'), '<', 30, 'a health check reads little');
cmp_ok(requests('history_bytes'), '>', 1500, '... unless it measures the history');
is(sql("SELECT rel FROM lake.table_list, lake.table_health(rel)
		WHERE 'use_mirror' = ANY (recommended_actions)"), 't', 'only the busy table needs a mirror');
is(sql("SELECT value FROM lake.properties('heap_lake') WHERE key ~ 'max-snapshot-age'"),
	21600000, 'a mirror has an explicit retention');

sql(q{SELECT lake.unset_properties('t', '{history.expire.max-snapshot-age-ms}')});
cmp_ok(maintain(), '>', 1500, 'an open transaction keeps the snapshots since its start');
is(do_sql($reader, 'SELECT count(id) FROM t; COMMIT;'), 39, '... and can read and commit');

sql('ALTER SYSTEM SET lakefdw.auto_maintenance = on; SELECT pg_reload_conf()');
ok($node->poll_query_until('postgres', "SELECT ($SNAPSHOTS) < 1010"), 'then the worker moves them');
commits(1);
cmp_ok(sql($SNAPSHOTS), '>', 1000, '... down to the limit');
is(sql("$since \\gset\nSELECT count(*) FROM lake.at(NULL::t, as_of => :'history_since')"),
	1, 'history_since is the time of the oldest one');
is(sql("SELECT FROM lake.merge_branch('t', 'side'); SELECT id FROM t WHERE v = 'changed'"),
	1, 'a branch that began in a segment can be merged');

sql('CREATE DATABASE restored');
$node->safe_psql('restored', slurp($dump));
is($node->safe_psql('restored', "SELECT FROM lake.claim_catalog(); $state"),
	$at_backup, 'a backup of an old version is restored exactly');
sql('DROP DATABASE restored (FORCE)');

sql('SET lakefdw.deletion_delay = 0; SELECT lake.process_deletions()');
is(sql("SELECT sum(id) FROM lake.at(NULL::t, ref => 'early')"), 15, 'a tag keeps its files');
is(sql('SELECT sum(id) FROM copy'), 14, 'so does a clone');
is(sql("SELECT FROM lake.merge_table('copy');
		SELECT FROM lake.publish_changes('t', 'staged');
		SELECT count(*), sum(id) FILTER (WHERE id < 0) FROM t"),
	($id + 1) . '|-3', 'the clone can be merged, and a staged snapshot published');

done_testing();
