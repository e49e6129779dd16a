# The owner of a schema cannot redirect the SQL that lakefdw generates.  Whenever an operation
# is about to resolve names, we try to exchange each schema for one that is full of decoys.
use strict;
use warnings;
use Lake;
use LakeWrite;
use Test::More;

my $node = write_node('main', injection_points => 1,
	settings => [ "shared_preload_libraries = 'lakefdw_test'", 'max_worker_processes = 0',
		'client_min_messages = warning' ]);

$node->safe_psql('postgres', <<'SQL');
CREATE TABLE bystander AS SELECT 1 AS id;
CREATE SEQUENCE calls;
SELECT nextval('calls');
CREATE FUNCTION trap() RETURNS boolean LANGUAGE sql RETURN nextval('calls') > 0;

-- Each pair is exchanged on its own, since an operation may have locked only some.
CREATE PROCEDURE exchange(pair text) SET lock_timeout = '1ms' LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE replace('ALTER SCHEMA @ RENAME TO aside; ALTER SCHEMA @_decoy RENAME TO @;
    ALTER SCHEMA aside RENAME TO @_decoy', '@', pair);
EXCEPTION WHEN lock_not_available OR query_canceled THEN
END $$;

-- Waits until a process waits for an advisory lock.  Is that the injection point?
CREATE FUNCTION stops(process int) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  key oid;
BEGIN
  WHILE key IS NULL LOOP
    PERFORM pg_sleep(0.001);
    SELECT objid INTO key FROM pg_locks WHERE pid = process AND locktype = 'advisory' AND NOT granted;
  END LOOP;
  RETURN key <> 1;
END $$;
SQL

my @pairs = qw(tables mirrors types);
my $schemas = join '', map { "CREATE SCHEMA $_; CREATE SCHEMA ${_}_decoy;" } @pairs;
my $decoys = join '', map {
	"CREATE VIEW $_ AS SELECT tableoid, ctid, 100 AS id, date '2000-01-01' AS at FROM bystander WHERE trap();"
} qw(tables_decoy.t tables_decoy.new mirrors_decoy.t);
my $types = "CREATE TYPE types.e AS ENUM ('x'); CREATE DOMAIN types_decoy.e AS types.e CHECK (trap());
	CREATE FUNCTION types.f() RETURNS boolean LANGUAGE sql RETURN true;
	CREATE FUNCTION types_decoy.f() RETURNS boolean LANGUAGE sql RETURN trap();";

my $point = "hashtext('before-parse')";
my $user = open_session($node);
my $owner = open_session($node);
my @gates = (open_session($node, "SELECT pg_advisory_lock($point);"), open_session($node));
my $number = 0;

# Runs a statement, and exchanges the schemas at each stop.  Returns its output and the stops.
sub run_with_exchanges
{
	my ($sql) = @_;
	my $stops = 0;

	do_sql($owner, 'SELECT pg_advisory_lock(1);');
	send_sql($user, "SET lakefdw.injection_point = 'before-parse'; $sql;
		RESET lakefdw.injection_point; SELECT FROM pg_advisory_xact_lock(1);");
	while (do_sql($owner, "SELECT stops($user->{pid});") eq 't')
	{
		$stops++;
		my $error = do_sql($owner, join '', map { "CALL exchange('$_');" } @pairs);
		die $error if $error;

		# The other gate queues up first, so that no stop is missed.
		send_sql($gates[1], "SELECT pg_advisory_lock($point);");
		do_sql($gates[0], "SELECT stops($gates[1]{pid}); SELECT pg_advisory_unlock($point);");
		result_of($gates[1]);
		@gates = reverse @gates;
	}
	do_sql($owner, 'SELECT pg_advisory_unlock(1);');
	return (result_of($user), $stops);
}

# $expected is the output of $sql, followed by that of $query once the names are restored.
sub check
{
	my ($name, $setup, $sql, $query, $expected) = @_;

	$number++;
	my $failure = do_sql($user, "ALTER SERVER lake OPTIONS (ADD catalog_name 'c$number');
		$schemas $decoys $types $setup; SELECT setval('calls', 1);");
	die "$name: $failure" if $failure =~ /ERROR/;
	my %oids = map { $_ => do_sql($user, "SELECT '$_'::regnamespace::oid;") } @pairs;
	my ($output, $stops) = run_with_exchanges($sql);

	do_sql($user, "SELECT 'CALL exchange(''$_'')' WHERE '$_'::regnamespace <> $oids{$_} \\gexec")
		foreach @pairs;
	ok($stops > 0, "$name generates SQL");
	is($output . do_sql($user, "$query;"), $expected, "$name has its usual effect");
	is(do_sql($user, 'SELECT last_value, (TABLE bystander) FROM calls;'), '1|1', "$name uses no decoy");
	do_sql($user, join('', map { "DROP SCHEMA $_, ${_}_decoy CASCADE;" } @pairs) .
		'ALTER SERVER lake OPTIONS (DROP catalog_name); TRUNCATE bystander; INSERT INTO bystander VALUES (1);');
	return;
}

my $rows = "INSERT INTO tables.t VALUES (1, '2000-01-01'), (2, '2999-01-01')";

# The lock on a managed table would be enough to keep its schema from being renamed.
my $lake = "CREATE FOREIGN TABLE tables.t (id int, at date) SERVER lake
	OPTIONS (create_if_missing 'true'); $rows";
my $sum = 'SELECT sum(id) FROM tables.t';
my $type = 'SELECT DISTINCT pg_typeof(e) FROM';

check('ALTER TABLE', $lake,
	'ALTER TABLE tables.t ALTER id SET NOT NULL, ADD CHECK (id < 3), ADD n int GENERATED ALWAYS AS (id) STORED',
	'SELECT sum(n) FROM tables.t', 3);
check('overwrite', $lake, "SELECT FROM lake.overwrite('tables.t', 'SELECT 5', 'id = 1')", $sum, 7);
check('lake.at', $lake, "SELECT count(*) FROM (SELECT lake.at(NULL::tables.t, ref => 'main')) s", '', 2);
check('create_changelog_view', $lake, "SELECT FROM lake.create_changelog_view('tables.t', NULL)",
	'SELECT sum(id) FROM t_changes', 3);
check('CREATE TABLE AS', '', "CREATE TABLE tables.new USING iceberg AS SELECT 'x'::types.e",
	"$type tables.new", 'types.e');
check('sync_table',
	"$lake; CREATE FOREIGN TABLE tables.new (id int, at date) SERVER lake OPTIONS (\"table\" 't');
	ALTER TABLE tables.t ADD more int DEFAULT 1",
	"SELECT FROM lake.sync_table('tables.new')", 'SELECT count(more) FROM tables.new', 2);
check('sync_namespace', "CREATE TABLE tables.t USING iceberg AS SELECT 'x'::types.e",
	"SELECT FROM lake.sync_namespace('lake', 'tables', 'mirrors')", "$type mirrors.t", 'types.e');
check('archive_partition',
	"CREATE TABLE mirrors.t (id int, at date) PARTITION BY LIST (id);
	CREATE TABLE tables.t PARTITION OF mirrors.t (CHECK (types.f())) FOR VALUES IN (1, 2); $rows",
	"SELECT FROM lake.archive_partition('tables.t', 'lake')", "$rows; $sum", 6);

my $source = "CREATE TABLE tables.t (id int PRIMARY KEY, at date); $rows";
my $create = "SELECT FROM lake.mirror('tables.t', 'lake', name => 'mirrors.t')";
my $refresh = 'CALL lake.refresh_mirrors()';
my $changed = "$source; $create; $refresh; UPDATE tables.t SET id = 5 WHERE id = 2";
my $tier = "SELECT FROM lake.set_tiering('tables.t', 'at', keep_local => '1 day', transparent => false)";
my $mirrored = 'SELECT sum(id) FROM mirrors.t';
my $copied = "SELECT sum(id) FROM lake.at(NULL::mirrors.t, ref => 'main')";

check('lake.mirror', $source, $create, "$refresh; $copied", 3);
check('a scan of a mirror', $changed, $mirrored, '', 6);
check('a refresh', $changed, $refresh, $copied, 6);
check('eviction', "$changed; $tier; $refresh; INSERT INTO tables.t VALUES (10, '2001-01-01')",
	"$refresh; $refresh", "$sum; $mirrored", "5\n16");
check('an idle refresh of a tiered mirror', "$changed; $tier; $refresh; $refresh", $refresh, $mirrored, 6);
check('a new type in a tiered table', "$changed; ALTER TABLE tables.t ADD e int; $tier; $refresh",
	"ALTER TABLE tables.t ALTER e TYPE types.e USING 'x'", "$type mirrors.t", 'types.e');
check('new columns in a tiered table', "$changed; $tier; $refresh; ALTER FUNCTION types.f IMMUTABLE",
	'ALTER TABLE tables.t ADD d boolean DEFAULT types.f(),
		ADD g types.e GENERATED ALWAYS AS ($$x$$::types.e) STORED',
	"$mirrored WHERE d AND g = 'x'", 6);

done_testing();
