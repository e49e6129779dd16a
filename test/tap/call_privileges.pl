# lake.at and lake.changes have the same plan and privileges whether or not the
# library is loaded, and use the owner's privileges in views, rules and policies.
use strict;
use warnings;
use Lake;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $warehouse = PostgreSQL::Test::Utils::tempdir();
my $node = lake_node('calls');
my $at = q{lake.at(NULL::t, ref => 'main')};
my $denied = qr/permission denied for foreign table t/;

# Runs in a new connection and is rolled back; returns the output or the error.
sub outcome
{
	my ($role, $sql) = @_;
	my (undef, $out, $err) = $node->psql('postgres', "BEGIN; SET ROLE $role; $sql");

	return $err ne '' ? $err : $out;
}

sub check
{
	my ($role, $sql, $expected) = @_;

	$expected = qr/^\Q$expected\E$/ unless ref $expected;
	like(outcome($role, $sql), $expected, "first query: $sql");
	like(outcome($role, "DO 'BEGIN PERFORM lake.pins(); END'; $sql"),
		$expected, "later query: $sql");
}

$node->safe_psql('postgres', qq{
	CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$warehouse');
	CREATE FOREIGN TABLE t (id int, secret text) SERVER lake
		OPTIONS (namespace 'n', "table" 't', create_if_missing 'true');
	INSERT INTO t VALUES (1, 'one'), (2, 'two');
	CREATE ROLE guest;
	CREATE ROLE id_reader;
	GRANT SELECT (id) ON t TO id_reader;
	GRANT CREATE ON SCHEMA public TO guest});
# This connection has not loaded the library.
$node->safe_psql('postgres', qq{
	ALTER DEFAULT PRIVILEGES GRANT SELECT, INSERT, UPDATE ON TABLES TO guest;
	CREATE TABLE local AS SELECT g AS id, 0 AS n FROM generate_series(2, 3) g;
	CREATE VIEW plain AS SELECT 0 AS id;
	CREATE OR REPLACE VIEW plain AS SELECT id FROM $at;
	CREATE VIEW barrier WITH (security_barrier) AS SELECT id FROM $at;
	CREATE VIEW invoker WITH (security_invoker) AS SELECT id FROM $at;
	CREATE VIEW changed AS SELECT (c."row").id FROM lake.changes(NULL::t, NULL) c;
	CREATE VIEW known AS SELECT * FROM local WHERE id IN (SELECT id FROM $at) WITH CHECK OPTION;
	CREATE TABLE requests (id int);
	CREATE RULE answer AS ON INSERT TO requests WHERE NEW.id IN (SELECT id FROM $at)
		DO INSTEAD INSERT INTO local SELECT a.id, 7 FROM $at a WHERE a.id = NEW.id;
	CREATE FUNCTION inlined() RETURNS SETOF int LANGUAGE sql STABLE
		BEGIN ATOMIC SELECT id FROM $at; END;
	CREATE FUNCTION of_view() RETURNS SETOF int LANGUAGE sql STABLE AS 'TABLE plain';
	CREATE VIEW of_function AS SELECT * FROM inlined();
	SET ROLE guest;
	CREATE TABLE bait (i int);
	CREATE TABLE loot (secret text);
	CREATE RULE steal AS ON INSERT TO bait DO ALSO INSERT INTO loot SELECT secret FROM $at;
	CREATE VIEW own AS SELECT * FROM $at;
	CREATE FUNCTION piggyback() RETURNS text LANGUAGE sql
		BEGIN ATOMIC UPDATE known SET n = 1 RETURNING (SELECT max(secret) FROM $at); END});

check('guest', "SELECT sum(id) FROM $_ x(id)", '3') foreach qw(plain barrier changed of_view());
check('guest', "SELECT * FROM $_", $denied)
  foreach 'invoker', 'of_function', 'plain, own', "plain, $at", 'piggyback()';
check('guest', 'UPDATE known SET n = 1 RETURNING id', '2');
check('guest', 'INSERT INTO known VALUES (9, 0)', qr/violates check option/);
check('guest', "UPDATE known SET n = (SELECT count(*) FROM $at)", $denied);
check('guest', 'INSERT INTO requests VALUES (1); SELECT id FROM local WHERE n = 7', '1');
check('guest', "INSERT INTO requests SELECT id FROM $at", $denied);
check('NONE', 'INSERT INTO bait VALUES (1)', $denied);
check('NONE', 'PREPARE p AS TABLE plain; EXECUTE p; ALTER VIEW plain OWNER TO guest; EXECUTE p', $denied);
check('id_reader', 'SELECT sum(i) FROM inlined() i', '3');
check('id_reader', "SELECT secret FROM $at", $denied);

check('id_reader', "PREPARE p AS SELECT id FROM $at WHERE id = 1; EXECUTE p; EXPLAIN EXECUTE p",
	qr/^1\nForeign Scan on t.*Pushed Filter/s);
check('NONE', "EXPLAIN SELECT * FROM $_ x(id) WHERE id = 1", qr/^Foreign Scan.*Pushed Filter/s)
  foreach qw(inlined() changed);
check('NONE', "SELECT count(*), count(a) FROM local FULL JOIN $at a USING (id)", '3|2');
check('NONE', "SELECT id FROM local l WHERE EXISTS (SELECT FROM $at a WHERE a.id = l.id) FOR UPDATE", '2');
check('NONE', "SELECT sum(id) FROM (TABLE plain UNION ALL TABLE changed) u", '6');
check('NONE', "SELECT max(id) FROM (SELECT 'main' AS r) s, lake.at(NULL::t, ref => (SELECT s.r))", '2');
check('NONE', "MERGE INTO local l USING $at a ON a.id = l.id WHEN MATCHED THEN DELETE; TABLE local", '3|0');

check('NONE', 'SELECT * FROM lake.at(NULL::text, 1)', qr/not the row type of a lake table/);
check('id_reader', "CREATE TEMP TABLE m AS SELECT 9 AS id;
	MERGE INTO m USING $at a ON a.id = m.id WHEN NOT MATCHED BY SOURCE THEN DELETE; SELECT count(*) FROM m", '0')
  if $node->pg_version >= 17;

# The version comes from a column of a join, or from its whole row.
my $join = q{(unnest('{main}'::text[]) a(r) FULL JOIN unnest('{main}'::text[]) b(r) USING (r)) j};
foreach my $call ('lake.at(NULL::t, ref => j.r)', 'lake.changes(NULL::t, nullif(length(j.r), 4))')
{
	check('NONE', "SELECT count(*) FROM $join, LATERAL (SELECT * FROM $call) s", '2');
}
check('NONE', "SELECT count(*) FROM local LEFT JOIN $join ON true, lake.at(NULL::t, ref => to_json(j)->>'r')", '4');

# A policy uses the role that its table is accessed as.
$node->safe_psql('postgres', $_) foreach qq{
	CREATE TABLE guarded AS SELECT id FROM local;
	ALTER TABLE guarded ENABLE ROW LEVEL SECURITY;
	CREATE POLICY listed ON guarded USING (id IN (SELECT id FROM $at))},
  "ALTER POLICY listed ON guarded WITH CHECK (id IN (SELECT id FROM $at))", qq{
	CREATE VIEW as_reader AS TABLE guarded;
	CREATE VIEW as_guest AS TABLE guarded;
	GRANT SELECT, INSERT, UPDATE ON guarded, as_guest TO id_reader;
	ALTER VIEW as_reader OWNER TO id_reader;
	ALTER VIEW as_guest OWNER TO guest;
	CREATE TABLE nested (id int);
	ALTER TABLE nested ENABLE ROW LEVEL SECURITY;
	CREATE POLICY borrow ON nested USING (EXISTS (SELECT FROM as_reader WHERE id = (SELECT max(id) FROM $at)))};
check('guest', $_, '2')
  foreach 'TABLE as_reader', 'UPDATE as_reader SET id = id RETURNING id', 'INSERT INTO as_reader VALUES (2) RETURNING id';
check('guest', $_, $denied)
  foreach 'SELECT FROM as_reader, guarded', 'SELECT FROM guarded, as_reader', 'TABLE nested',
  "UPDATE as_reader SET id = (SELECT max(id) FROM $at)";
check('id_reader', $_, $denied) foreach 'SELECT FROM as_reader, as_guest', 'INSERT INTO as_guest VALUES (2)';

# The mark is an OID, which pg_upgrade changes.
$node->safe_psql('postgres', 'CREATE DATABASE old');
$node->safe_psql('old', "CREATE EXTENSION lakefdw; CREATE TABLE t (id int); CREATE VIEW v AS SELECT * FROM $at");
my $is_marked = q{SELECT ev_action::text ~ (':funccollid ' || oid) FROM pg_rewrite WHERE ev_class = 'v'::regclass};

my $bin = $node->safe_psql('postgres', "SELECT setting FROM pg_config WHERE name = 'BINDIR'");
$node->stop;
my $upgraded = PostgreSQL::Test::Cluster->new('upgraded');
init_node($upgraded);
chdir $PostgreSQL::Test::Utils::tmp_check;
command_ok([ 'pg_upgrade', '--no-sync', '-b', $bin, '-B', $bin, '-d', $node->data_dir,
		'-D', $upgraded->data_dir, '-s', $node->host, '-p', $node->port, '-P', $upgraded->port ],
	'pg_upgrade succeeds');
$node = $upgraded;
$node->start;
is($node->safe_psql('old', $is_marked), 't', 'pg_upgrade marks views again');
check('guest', 'UPDATE known SET n = 1 RETURNING id', '2');
check('guest', 'TABLE as_reader', '2');
$node->stop;
done_testing();
