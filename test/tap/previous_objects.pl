# The library works with the SQL objects of 0.9.0, and the update keeps the state that it has made
# with them.
use strict;
use warnings;
use File::Basename;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

# No worker runs at first, because its snapshot would postpone the deletions that check.sql expects.
my $node = lake_node('previous', "shared_preload_libraries = 'lakefdw'", 'lakefdw.maintenance_naptime = 100ms',
	'lakefdw.maintenance_max_workers = 0');
my $scripts = dirname($ENV{LAKE_DIR}) . '/dumps';
my $temp = PostgreSQL::Test::Utils::tempdir();
my $create = "CREATE EXTENSION lakefdw VERSION '0.9.0';";

sub sql { return $node->safe_psql($_[0], "SET client_min_messages = error; $_[1]"); }
sub messages { return ($node->psql($_[0], "SET client_min_messages = warning;\n$_[1]"))[2]; }
sub version { return sql($_[0], "SELECT extversion FROM pg_extension WHERE extname = 'lakefdw'"); }

# Creates a database with the old objects, and gives it every kind of state.
sub fill
{
	my ($name) = @_;
	my $script = slurp("$scripts/fill.sql") =~ s/^CREATE EXTENSION lakefdw;/$create/mr;

	mkdir "$temp/$name";
	sql('postgres', "CREATE DATABASE $name OWNER keeper");
	is(messages($name, "\\set warehouse '$temp/$name'\n$script"), '', "$name: the database is filled");
	is(version($name), '0.9.0', '... with the old objects');
	return;
}

# Checks that state.  This also writes, merges a clone, refreshes a mirror and deletes files.
sub verify
{
	my ($name, $is_restored, $description) = @_;

	is(messages($name, "\\set is_copy $is_restored\n\\set is_restored $is_restored\n\\set by_owner off
		\\i $scripts/check.sql"), '', $description);
	return;
}

sql('postgres', 'CREATE ROLE keeper; CREATE ROLE reader');

fill('kept');
verify('kept', 'off', 'all of that works without the update');

fill('updated');
is(messages('updated', 'ALTER EXTENSION lakefdw UPDATE'), '', 'the update has no messages');
isnt(version('updated'), '0.9.0', '... installs the new objects');
verify('updated', 'off', '... and keeps the state');

# A dump names no version, so a restore gets the new objects unless the extension exists.
foreach my $case ([ 'new', '' ], [ 'old', $create ])
{
	my ($name, $setup) = @$case;

	fill("for_$name");
	my ($dump) = run_command([ 'pg_dump', $node->connstr("for_$name") ]);
	sql('postgres', "DROP DATABASE for_$name WITH (FORCE); CREATE DATABASE into_$name OWNER keeper");
	$dump =~ s/^CREATE SCHEMA lake;//m if $setup;
	is(messages("into_$name", "$setup\n$dump"), '', "a dump is restored into the $name objects");
	verify("into_$name", 'on', '... with all of its state');
}
sql('postgres', "DROP DATABASE $_ WITH (FORCE)") foreach qw(kept updated into_new into_old);

# ---- the update adds an argument to lake.set_tiering() ----

mkdir "$temp/choice";
sql('postgres', 'CREATE DATABASE choice');
sql('choice', "$create
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/choice');
	CREATE TABLE t (id int PRIMARY KEY, at date);
	INSERT INTO t VALUES (1, '2000-01-01'), (2, '2999-01-01');
	CREATE VIEW total AS SELECT sum(id) FROM t;
	SELECT lake.mirror('t');
	CREATE FUNCTION stored_call() RETURNS bigint RETURN (lake.set_tiering('t', 'at', '2 days')).rows_to_move;
	REVOKE EXECUTE ON FUNCTION lake.set_tiering FROM PUBLIC;
	GRANT EXECUTE ON FUNCTION lake.set_tiering TO keeper WITH GRANT OPTION");
my $privileges = "SELECT proacl FROM pg_proc WHERE oid = 'lake.set_tiering'::regproc";
my $granted = sql('choice', $privileges);
like(messages('choice', "SELECT lake.set_tiering('t', 'at', '1 day'); CALL lake.refresh_mirrors()"),
	qr/WARNING: .* would hide its old rows.*view total.*ALTER EXTENSION lakefdw UPDATE/s,
	'the old objects cannot make a table transparent, so a view gets only a warning');
is(sql('choice', 'TABLE total'), 2, '... and loses the cold rows');
is(sql('choice', "ALTER EXTENSION lakefdw UPDATE; $privileges"), $granted, 'the update keeps the privileges');
is(sql('choice', 'SELECT stored_call(); TABLE total'), "0\n2", '... stored calls, and the meaning of the table');
is(sql('choice', "SELECT FROM lake.set_tiering('t', transparent => true); TABLE total"), 3,
	'... which can then become transparent');
sql('postgres', 'DROP DATABASE choice WITH (FORCE)');

# ---- the update marks the last versions of dropped tables ----

mkdir "$temp/purges";
sql('postgres', 'CREATE DATABASE purges');
sql('purges', "$create
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse 'file://$temp/purges');
	CREATE TABLE t USING iceberg AS SELECT 1 AS id;
	SELECT lake.clone_table('t', 'dropped'), lake.clone_table('t', 'merged');
	INSERT INTO dropped VALUES (2);
	INSERT INTO merged VALUES (3);
	SELECT lake.merge_table('merged');
	DROP TABLE t, dropped, merged");
my $marks = 'SELECT path, is_redundant, written_at FROM lake.deletion_queue ORDER BY 1, 2, 3';
my $marked = sql('purges', $marks);

# The library of 0.9.0 set neither column in a drop.
sql('purges', 'UPDATE lake.deletion_queue SET is_redundant = NULL, written_at = NULL
	WHERE queued_at IN (SELECT dropped_at FROM lake.dropped_tables)');
is(sql('purges', "ALTER EXTENSION lakefdw UPDATE; $marks"), $marked, 'the update marks the versions as a drop does');
ok(poll('the purges', sub {
	sql('purges', 'SET lakefdw.deletion_delay = 0; SELECT FROM lake.process_deletions()');
	sql('purges', 'SELECT count(*) FROM lake.deletion_queue') == 0 }), '... so the clones release their source');
sql('postgres', 'DROP DATABASE purges WITH (FORCE)');

# ---- history, and the workers ----

mkdir "$temp/live";
sql('postgres', "$create
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/live');
	CREATE TABLE t (id int PRIMARY KEY, v int) USING iceberg;
	CREATE TABLE d (id int) USING delta;
	CREATE TABLE source (id int PRIMARY KEY);
	SELECT lake.mirror('source');
	INSERT INTO t VALUES (1, 0), (2, 0);
	SELECT lake.create_tag('t', 'loaded')");
my $head = "(SELECT snapshot_id FROM lake.refs('t') WHERE name = '%s')";
is(sql('postgres', "UPDATE t SET v = 1 WHERE id = 1; SELECT FROM lake.create_tag('t', 'wrong');
	DELETE FROM t WHERE id = 2;
	SELECT FROM lake.revert_snapshot('t', " . sprintf($head, 'wrong') . '); TABLE t'), '1|0', 'a revert works');
is(sql('postgres', "SELECT FROM lake.rollback_to_snapshot('t', " . sprintf($head, 'loaded') . ');
	TABLE t ORDER BY id'), "1|0\n2|0", 'a rollback works');

$node->append_conf('postgresql.conf',
	"lakefdw.maintenance_max_workers = 2\nlakefdw.mirror_interval = 100ms\nlakefdw.deletion_delay = 0");
$node->reload;

my $next_id = 10;

sub check_workers
{
	my ($when) = @_;
	my $first = $next_id;

	sql('postgres', "CREATE TABLE gone_$first USING iceberg AS SELECT 1 AS id; DROP TABLE gone_$first");
	sql('postgres', join '', map { "INSERT INTO $_ VALUES (" . $next_id++ . ');' } (qw(t d source)) x 6);
	ok(wait_until($node, "(SELECT count(*) < 5 FROM lake.files('$_'))"), "$when: the worker compacts $_")
	  foreach qw(t d);
	ok(wait_until($node, "(SELECT max(id) FROM lake.at(NULL::source_lake, ref => 'main')) = $next_id - 1"),
		'... refreshes the mirror');
	ok(poll('the deletion', sub { `find '$temp/live' -path '*/gone_*' -name '*.parquet' 2>/dev/null` eq '' }),
		"... deletes a dropped table's files");
	is(sql('postgres', "SELECT message FROM lake.maintenance_log WHERE status = 'failed'"), '', '... and never fails');
	return;
}

# These objects still have a sequence for the log, which the library must not depend on.
sql('postgres', "SET ROLE pg_write_all_data; SELECT setval('lake_private.maintenance_runs_id_seq', 9223372036854775807);
	RESET ROLE;
	INSERT INTO lake_private.maintenance_runs VALUES (9223372036854775807, now(), '0', NULL, 'x', 0, false, 'x', 'done', 0)");
check_workers('before the update');
ok(wait_until($node, "(SELECT min(id) = 1 AND max(id) < 1000 FROM lake.maintenance_log)"),
	'the log starts again after its last id');
is(messages('postgres', 'ALTER EXTENSION lakefdw UPDATE'), '', 'the update runs beside the workers');
check_workers('after the update');

done_testing();
