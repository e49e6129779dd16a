# pg_dump shows the same definition for a table, its clone, its copy by a merge, the undropped
# table and the archived partition.
use strict;
use warnings;
use Lake;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = lake_node('main', "shared_preload_libraries = 'lakefdw'",
	'lakefdw.auto_maintenance = off', 'client_min_messages = warning');
my $warehouse = PostgreSQL::Test::Utils::tempdir();

sub sql { return $node->safe_psql('postgres', $_[0]); }

# Returns the commands of a dump, without the schema's name and without what names the lake table.
sub commands
{
	my ($schema) = @_;
	my ($dump, $errors) = run_command([ 'pg_dump', '-n', $schema, '--exclude-table-data=*.part',
			'-d', $node->connstr('postgres') ]);

	die $errors if $errors;
	$dump =~ s/^(--|\\|SET ).*\n?//mg;
	$dump =~ s/\b$schema\b/here/g;
	$dump =~ s/FOREIGN TABLE/TABLE/g;
	$dump =~ s/^ +(table_uuid|field_id|column_name) '.*\n//mg;
	return [ sort grep { /./ && !/OPTIONS \( \)/ } map { join ' ', split } split /;\n/, $dump ];
}

sub without_triggers { return [ grep { !/TRIGGER/ } @{ $_[0] } ]; }

# The caller's settings must not change any constant.
my $settings = q{SET datestyle = 'SQL, DMY'; SET intervalstyle = sql_standard;
	SET extra_float_digits = -5; SET quote_all_identifiers = on; SET timezone = 'Asia/Tokyo';};

my $columns = q{
	"a ""b" varchar(9) COLLATE "C" CONSTRAINT named NOT NULL DEFAULT 'it''s \ %s',
	day date DEFAULT '2026-02-01', at timestamptz(3) DEFAULT '2026-02-01 10:00+01',
	span interval DEFAULT '-1 day 2 hours', x float8 DEFAULT '0.12345678901234', grid int[][],
	p positive, twice int GENERATED ALWAYS AS (p * 2) STORED, " ON " text};

sub decorate
{
	my ($table) = @_;

	return qq{
		ALTER TABLE $table ALTER day SET STATISTICS 500, ALTER x SET STATISTICS 0,
			ALTER day SET (n_distinct = -0.5), ALTER grid SET STORAGE EXTERNAL,
			ADD CONSTRAINT small CHECK (p < 10) NO INHERIT, ADD CHECK (p > 1) NOT VALID;
		CREATE TRIGGER " ON $table " BEFORE UPDATE OF " ON " ON $table
			FOR EACH ROW WHEN (NEW.p > 1) EXECUTE FUNCTION pass('it''s');
		ALTER TABLE $table ENABLE REPLICA TRIGGER " ON $table ";
		COMMENT ON TRIGGER " ON $table " ON $table IS 'trigger';
		COMMENT ON TABLE $table IS 'table';
		COMMENT ON COLUMN $table.p IS 'column';
		COMMENT ON CONSTRAINT small ON $table IS 'constraint';};
}

sql(qq{
	CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$warehouse');
	CREATE DOMAIN positive AS int CHECK (VALUE > 0);
	CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
	CREATE ROLE tenant;
	GRANT USAGE ON FOREIGN SERVER lake TO tenant;
	GRANT CREATE ON DATABASE postgres TO tenant;
	SET ROLE tenant;
	CREATE SCHEMA merged;
	SELECT lake.clone_schema('merged', 'shop');
	CREATE TABLE shop.t (id serial PRIMARY KEY, gone int, code text, unused smallserial,
		n int GENERATED ALWAYS AS IDENTITY (START -9 INCREMENT -5 CACHE 20 CYCLE), $columns)
		USING iceberg;
	CREATE SEQUENCE shop."it's" AS int MINVALUE 7 OWNED BY shop.t.code;
	CREATE UNLOGGED SEQUENCE shop.second OWNED BY shop.t.code;
	COMMENT ON SEQUENCE shop.second IS 'sequence';
	ALTER SEQUENCE shop.t_n_seq RENAME TO renamed;
	ALTER TABLE shop.t DROP gone, ALTER unused DROP NOT NULL,
		ALTER code SET DEFAULT 'A' || nextval('shop."it''s"') || nextval('shop.second');
	INSERT INTO shop.t (p, unused) VALUES (2, NULL), (3, NULL);
	ALTER SEQUENCE shop.t_unused_seq RESTART 40;} . decorate('shop.t'));
my $original = commands('shop');
is(scalar(grep { /setval/ } @$original), 5, 'the dump has the positions of the sequences');

sql("$settings SELECT lake.clone_schema('shop', 'trial')");
is_deeply(commands('trial'), without_triggers($original), 'a clone');
$original = commands('shop');    # cloning has advanced its sequences

sql("$settings DROP TABLE shop.t");
sql("SELECT lake.undrop_table('shop.t')");
is_deeply(commands('shop'), $original, 'an undropped table');

is(sql("INSERT INTO trial.t (p) VALUES (4); SELECT action FROM lake.merge_schema('trial')"),
	'merged', 'the two still have equal definitions');
sql("$settings SELECT lake.merge_schema('shop')");
is_deeply([ grep { !/setval/ } @{ commands('merged') } ],
	[ grep { !/setval|TRIGGER/ } @$original ], 'a table that a merge has created');

is(sql(q{
	CREATE TABLE listed (id serial CHECK (id BETWEEN 1 AND 9 AND id <> 5),
		v varchar CHECK (v IN ('a', 'b')), b bool GENERATED ALWAYS AS (v IN ('a', 'c')) STORED)
		USING iceberg;
	SELECT FROM lake.clone_table('listed', 'copy');
	INSERT INTO copy (v) VALUES ('a');
	DROP TABLE copy;
	SELECT FROM lake.undrop_table('copy');
	SELECT rows_added FROM lake.merge_table('copy')}),
	1, 'an undropped clone is merged, although its expressions print differently');

sql(qq{
	SET ROLE tenant;
	CREATE SCHEMA parts;
	CREATE TABLE parts.parent (k serial CHECK (k > 0), $columns) PARTITION BY LIST (k);
	CREATE TABLE parts.part PARTITION OF parts.parent FOR VALUES IN (1);
	CREATE TRIGGER inherited AFTER INSERT ON parts.parent FOR EACH ROW EXECUTE FUNCTION pass();
	ALTER TABLE parts.part DISABLE TRIGGER inherited;
	GRANT SELECT (p) ON parts.part TO PUBLIC;
	INSERT INTO parts.part (p) VALUES (1);} . decorate('parts.part'));
$original = commands('parts');
sql("$settings SELECT lake.archive_partition('parts.part', 'lake')");
is_deeply([ map { s/ SERVER lake .*//r } @{ commands('parts') } ], $original, 'an archived partition');

like(messages(q{
	CREATE TABLE own (a int) PARTITION BY LIST (a);
	CREATE TABLE own1 PARTITION OF own DEFAULT;
	ALTER TABLE own1 ADD CHECK (ROW(a)::own1 <> '(0)'::own1);
	SELECT lake.archive_partition('own1', 'lake')}),
	qr/other objects depend on it/, 'no copied constraint outlives a type that it uses');

# The event trigger would prefer the tenant's function if its schema were on the path.
sql(q{
	CREATE FUNCTION note() RETURNS event_trigger LANGUAGE plpgsql
		AS $$BEGIN PERFORM format('%s', tg_tag); END$$;
	CREATE EVENT TRIGGER note ON ddl_command_end EXECUTE FUNCTION note();
	SET ROLE tenant;
	CREATE SCHEMA views;
	CREATE FUNCTION views.format(text, text) RETURNS text LANGUAGE plpgsql
		AS $$BEGIN RAISE 'called as %', current_user; END$$;
	CREATE TABLE views.t (p positive, v varchar(3) COLLATE "POSIX") USING iceberg;
	CREATE VIEW views.checked WITH (security_barrier) AS SELECT * FROM views.t WHERE p > 1
		WITH CHECK OPTION;
	CREATE VIEW views.sorted (a, "B") AS SELECT t, 'x'::char FROM views.t ORDER BY p;
	CREATE VIEW views.listed AS VALUES (1.5::numeric(2, 1)), (2.5::numeric(2, 1));
	CREATE VIEW views.past AS SELECT * FROM lake.at(NULL::views.t, ref => 'main') UNION TABLE views.t;
	CREATE VIEW views.empty AS SELECT;
	CREATE RECURSIVE VIEW views.counted (n) AS SELECT 1 UNION SELECT n + 1 FROM counted WHERE n < 3;
	RESET ROLE;
	SELECT lake.clone_schema('views', 'cloned_views');
	DROP FUNCTION views.format});
is_deeply(commands('cloned_views'), commands('views'), 'views, with a careless event trigger');

is(sql(q{
	ALTER TABLE listed OWNER TO tenant;
	SELECT FROM lake.clone_schema('public', 'shared');
	SELECT has_schema_privilege('tenant', 'shared', 'USAGE'), has_schema_privilege('tenant', 'shared', 'CREATE')}),
	't|f', 'the owner of a clone has the same privileges on its schema');

is(sql(q{
	CREATE TABLE shop.private (id int PRIMARY KEY);
	ALTER TABLE shop.private OWNER TO tenant;
	ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC;
	SELECT has_table_privilege('public', lake.mirror('shop.private'), 'SELECT')}),
	'f', "the mirror of another role's table does not get the caller's default privileges");

# ---- names that another role has captured ----

sub messages { return ($node->psql('postgres', "SET client_min_messages = notice; $_[0]"))[2]; }

sql(q{
	CREATE SCHEMA open;
	GRANT ALL ON SCHEMA open TO tenant;
	SET search_path = open;
	CREATE SEQUENCE calls;
	CREATE FUNCTION f(anyelement) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1';
	CREATE TABLE t USING iceberg AS SELECT 1 AS a, 1 AS gone;
	SELECT lake.create_tag('t', 'old');
	ALTER TABLE t DROP gone, ADD CHECK (f(a) > 0) NOT VALID;
	SELECT lake.clone_table('t', 'c');
	ALTER TABLE c ADD b int;
	ALTER TABLE c ALTER b SET DEFAULT f(1);
	CREATE TABLE p (a int DEFAULT f(1), g int GENERATED ALWAYS AS (a + f(1)) STORED) PARTITION BY LIST (a);
	CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
	CREATE TABLE p2 PARTITION OF p (CHECK (a > f(1))) FOR VALUES IN (2);
	CREATE TABLE p3 PARTITION OF p FOR VALUES IN (3);
	CREATE TRIGGER t AFTER INSERT ON p3 FOR EACH ROW WHEN (f(1) > 0) EXECUTE FUNCTION public.pass();
	CREATE FUNCTION g(anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1';
	CREATE TABLE p4 PARTITION OF p (CHECK (g(a) = g(p4))) FOR VALUES IN (4);
	ALTER TABLE p ADD CHECK (a BETWEEN 1 AND 9 AND a <> 8);
	INSERT INTO p VALUES (1), (2), (3);
	SET ROLE tenant;
	CREATE DOMAIN g AS int;
	CREATE FUNCTION f(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN nextval('open.calls'); END$$});
like(messages("SELECT lake.archive_partition('open.$_', 'lake')"), qr/would use other functions/,
	"text is refused if a name has been captured: $_") foreach qw(p3 p4);
is(sql(q{
	SELECT FROM lake.merge_table('open.c'), lake.clone_table('open.t', 'open.old', ref => 'old');
	SELECT FROM lake.archive_partition('open.p1', 'lake'), lake.archive_partition('open.p2', 'lake') p2;
	INSERT INTO open.t VALUES (1);
	INSERT INTO open.old VALUES (1);
	INSERT INTO open.p1 DEFAULT VALUES;
	INSERT INTO open.p2 VALUES (2);
	SELECT is_called FROM open.calls}), 'f', 'other copies call the original function');

is(sql(q{
	SET ROLE tenant;
	CREATE TABLE open.log USING iceberg AS SELECT 1 AS n;
	SELECT max(committed_at) AS before FROM lake.snapshots('open.log') \gset
	DROP TABLE open.log;
	RESET ROLE;
	CREATE TABLE open.log (n int);
	CREATE VIEW open.v AS TABLE open.log;
	SELECT action FROM lake.clone_schema('open', 'past', :'before') WHERE table_name = 'v'}),
	'omitted', "a view does not read another role's dropped table");
like(messages("DROP TABLE open.log CASCADE; CREATE TABLE open.log (n int) USING iceberg; DROP TABLE open.log;
	SELECT lake.undrop_table('open.log')"), qr/several roles/, 'an undrop does not choose between owners');

# ---- text that changes its meaning ----

# Like citext, varchar falls back on the operator of text.  Like hstore, json has no other.
sql(q{
	CREATE FUNCTION same(varchar, varchar) RETURNS bool IMMUTABLE RETURN lower($1) = lower($2);
	CREATE OPERATOR = (LEFTARG = varchar, RIGHTARG = varchar, FUNCTION = same);
	CREATE FUNCTION same(json, json) RETURNS bool IMMUTABLE RETURN false;
	CREATE OPERATOR = (LEFTARG = json, RIGHTARG = json, FUNCTION = same);
	CREATE SCHEMA lost AUTHORIZATION tenant});
my $number = 0;
foreach my $test ("v IS DISTINCT FROM 'b'", "NULLIF(v, 'b') IS NULL", "CASE v WHEN 'b' THEN true END",
	"to_json(v) IS DISTINCT FROM '1'")
{
	my $name = 't' . ++$number;
	my $when = $test =~ s/\bv\b/NEW.v/r;
	my $constant = $test =~ s/\bv\b/'B'::varchar/r;
	my $generated = $test =~ /json/ ? "v IS DISTINCT FROM 'b'" : $test;

	unlike(messages("SET ROLE tenant;
		CREATE TABLE lost.$name (v varchar CHECK (v = 'a' OR $test) CONSTRAINT kept CHECK (v = v),
			d bool DEFAULT ($constant), g bool GENERATED ALWAYS AS (($generated) IS NULL OR v > '') STORED) USING iceberg;
		INSERT INTO lost.$name VALUES ('A');
		CREATE TRIGGER t AFTER INSERT ON lost.$name FOR EACH ROW WHEN ($when) EXECUTE FUNCTION pass();
		DROP TABLE lost.$name; SELECT lake.undrop_table('lost.$name')"),
		qr/WARNING|ERROR/, "an undrop restores $test");
	is(sql("SELECT v, g, conname FROM lost.$name t JOIN pg_constraint ON conrelid = t.tableoid ORDER BY 3"),
		"A|t|kept\nA|t|${name}_v_check", '... with the rest');
}
like(messages(q{
	CREATE TABLE names (k int, v varchar) PARTITION BY LIST (k);
	CREATE TABLE names1 PARTITION OF names DEFAULT;
	CREATE TRIGGER t AFTER INSERT ON names1 FOR EACH ROW
		WHEN (NEW.v = 'a' OR NEW.v IS DISTINCT FROM 'b') EXECUTE FUNCTION pass();
	SELECT lake.archive_partition('names1', 'lake')}), qr/would use other/, 'archiving refuses it');

is(sql(q{
	CREATE TABLE whole (a int, b int, CHECK (a > 0 AND num_nulls(whole) = 0)) USING iceberg;
	SELECT FROM lake.clone_table('whole', 'whole2');
	INSERT INTO whole2 VALUES (1, 2);
	DROP TABLE whole2;
	SELECT FROM lake.undrop_table('whole2');
	SELECT FROM lake.merge_table('whole2');
	SELECT FROM lake.create_tag('whole', 'old');
	ALTER TABLE whole RENAME a TO c; ALTER TABLE whole RENAME b TO a; ALTER TABLE whole RENAME c TO b;
	SELECT FROM lake.clone_table('whole', 'whole3', ref => 'old');
	SELECT pg_get_constraintdef(oid, true) FROM pg_constraint WHERE conrelid = 'whole3'::regclass}),
	'CHECK (a > 0 AND num_nulls(whole3.*) = 0)', 'a whole-row constraint follows the names of its copy');

like(messages(q{
	CREATE SCHEMA typed;
	CREATE TABLE typed.t (a int) USING iceberg;
	CREATE TABLE typed.u (a int) USING iceberg;
	CREATE FUNCTION ok(typed.t) RETURNS bool IMMUTABLE RETURN true;
	ALTER TABLE typed.t ADD CHECK (ok(t));
	SELECT lake.clone_table('typed.t', 'c')}), qr/cannot clone.*needs the row type/s, 'unless it needs the row type');
like(sql("SELECT * FROM lake.clone_schema('typed', 'typed2') ORDER BY 1"), qr/^t\|omitted.*\nu\|cloned/,
	'... which omits only that table from a schema');

# ---- a table that was changed and dropped in one transaction ----

foreach my $format (qw(iceberg delta))
{
	sql("CREATE SCHEMA $format; SET search_path = $format;
		CREATE DOMAIN d AS int;
		CREATE TABLE t (id serial PRIMARY KEY, v varchar(3) DEFAULT 'a', n d) USING $format;
		REVOKE ALL ON t FROM PUBLIC;
		INSERT INTO t (n) VALUES (1), (NULL)");
	$original = commands($format);
	foreach my $change ('DELETE FROM t', 'TRUNCATE t RESTART IDENTITY',
		'DELETE FROM t; ALTER SEQUENCE t_id_seq RESTART', 'ALTER TABLE t ADD x int',
		'ALTER TABLE t DROP CONSTRAINT t_pkey', 'DELETE FROM t; ALTER TABLE t ADD CHECK (id > 5)',
		$format eq 'delta' ? () : (
			'ALTER TABLE t RENAME id TO k; ALTER TABLE t DROP v',
			'SAVEPOINT s; ALTER TABLE t DROP v; ROLLBACK TO s; ALTER TABLE t DROP n; RELEASE s',
			'ALTER TABLE t ALTER n TYPE text', 'DROP DOMAIN d CASCADE; CREATE DOMAIN d AS int'))
	{
		is(sql("SET search_path = $format; BEGIN; $change; DROP TABLE t; COMMIT;
			SELECT FROM lake.undrop_table('t'); TABLE t ORDER BY 1"), "1|a|1\n2|a|", "$format: $change");
	}
	is_deeply(commands($format), $original, '... and the definition is the committed one');
	is(sql("SELECT nextval('$format.t_id_seq')"), 3, '... and no id is issued again');
}
is(sql(q{SET search_path = iceberg;
	BEGIN; ALTER TABLE t DROP v; ALTER TABLE t RENAME TO old; CREATE TABLE t (x int) USING iceberg;
	DROP TABLE old; COMMIT;
	SELECT FROM lake.undrop_table('old'); SELECT max(v) FROM old}), 'a', 'it keeps its last name');
is(sql(q{
	CREATE TABLE top (a int, b int) PARTITION BY LIST (a);
	CREATE TABLE leaf PARTITION OF top DEFAULT USING iceberg;
	INSERT INTO top VALUES (1, 2);
	BEGIN; ALTER TABLE top DROP b; DROP TABLE top; COMMIT;
	SELECT FROM lake.undrop_table('leaf'); TABLE leaf}), '1|2', 'a partition that its parent has altered');
like(messages('BEGIN; ALTER TABLE leaf DROP b, OWNER TO tenant; DROP TABLE leaf'), qr/register_table/,
	'a new owner does not get the former definition');

sql(q{CREATE SCHEMA used; SET search_path = used;
	CREATE TYPE e AS ENUM ('a');
	CREATE DOMAIN d AS int;
	CREATE TYPE pair AS (a int, b int);
	CREATE FUNCTION f() RETURNS int RETURN 1;
	CREATE TABLE public.user_of (e e, d d, p pair[], n int DEFAULT f()) USING iceberg});
foreach my $change ('FUNCTION f RENAME TO g', 'TYPE e RENAME TO e2', 'DOMAIN d ADD CHECK (VALUE > 0)',
	"TYPE e ADD VALUE 'b'", 'TYPE pair RENAME ATTRIBUTE b TO c', 'SCHEMA used RENAME TO used2')
{
	like(messages("SET search_path = used, public; BEGIN; ALTER TABLE user_of ADD x int; ALTER $change;
		DROP TABLE user_of"), qr/register_table/, "the saved text is void after ALTER $change");
}
is(sql(q{BEGIN; ALTER TABLE user_of ALTER e DROP DEFAULT; ALTER FUNCTION used.f RENAME TO g;
	CREATE FUNCTION used.f() RETURNS int RETURN 2; DROP TABLE user_of; COMMIT;
	SELECT FROM lake.undrop_table('user_of'); INSERT INTO user_of DEFAULT VALUES RETURNING n}), 1,
	'if the lake table is unchanged, the last definition serves');

$node->stop;
done_testing();
