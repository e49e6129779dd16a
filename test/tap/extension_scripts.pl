# The update script gives the same objects as the installation script, keeps what
# users have added, and neither script trusts the objects of other roles.
use strict;
use warnings;
use Lake;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = lake_node('scripts');

sub sql { return $node->safe_psql($_[0], $_[1]); }

sub error_of { return ($node->psql($_[0], $_[1]))[2]; }

sub new_database
{
	my ($name, $sql) = @_;

	sql('postgres', "CREATE DATABASE $name");
	return sql($name, $sql);
}

# One line for each property of the extension's objects.
my $objects = q{
	SET search_path = '';
	WITH member AS (
		SELECT classid, objid FROM pg_depend
		WHERE refclassid = 'pg_extension'::regclass AND deptype = 'e'
			AND refobjid = (SELECT oid FROM pg_extension WHERE extname = 'lakefdw')),
	rel AS (SELECT * FROM pg_class WHERE relnamespace::regnamespace::text ~ '^lake')
	SELECT concat_ws('|', pg_describe_object(classid, objid, 0),
		obj_description(objid, classid::regclass::name)) FROM member
	UNION ALL SELECT concat_ws('|', replace(pg_get_functiondef(oid), E'\n', ' '), proacl)
		FROM pg_proc WHERE pronamespace::regnamespace::text ~ '^lake'
	UNION ALL SELECT concat_ws('|', relname, relkind, relpersistence, relreplident, relrowsecurity,
		relforcerowsecurity, reloptions, coalesce(relacl, acldefault('r', relowner)), pg_get_indexdef(oid),
		replace(pg_get_viewdef(oid), E'\n', ' ')) FROM rel
	UNION ALL SELECT concat_ws('|', relname, attnum, attname, format_type(atttypid, atttypmod),
		attnotnull, attidentity, attstorage, attcollation, attacl, pg_get_expr(adbin, adrelid),
		col_description(rel.oid, attnum))
		FROM rel JOIN pg_attribute ON attrelid = rel.oid AND attnum > 0
			LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
	UNION ALL SELECT concat_ws('|', conname, pg_get_constraintdef(oid))
		FROM pg_constraint WHERE connamespace::regnamespace::text ~ '^lake' AND contype <> 'n'
	UNION ALL SELECT concat_ws('|', tablename, policyname, roles, cmd, replace(qual, E'\n', ' '))
		FROM pg_policies WHERE schemaname ~ '^lake'
	UNION ALL SELECT concat_ws('|', pg_get_triggerdef(oid), tgenabled) FROM pg_trigger
	UNION ALL SELECT concat_ws('|', evtname, evtevent, evtfoid::regproc, evtenabled, evttags)
		FROM pg_event_trigger
	UNION ALL SELECT concat_ws('|', pg_describe_object(classoid, objoid, objsubid), initprivs)
		FROM pg_init_privs WHERE privtype = 'e' AND initprivs <> acldefault('r', current_user::regrole)
	UNION ALL SELECT concat_ws('|', 'dumped', config::regclass, condition)
		FROM pg_extension, unnest(extconfig, extcondition) u (config, condition)
	UNION ALL SELECT concat_ws('|', nspacl, obj_description(oid, 'pg_namespace'))
		FROM pg_namespace WHERE nspname ~ '^lake'
	ORDER BY 1};

sub objects { return [ split /\n/, sql($_[0], $objects) ]; }

new_database('fresh', 'CREATE EXTENSION lakefdw');
new_database('updated', q{CREATE EXTENSION lakefdw VERSION '0.8.0'; ALTER EXTENSION lakefdw UPDATE});
my $fresh = objects('fresh');
cmp_ok(scalar @$fresh, '>', 250, 'the query describes the objects');
is_deeply(objects('updated'), $fresh, 'the update gives the same objects');
foreach my $version ('0.9.0', '0.10.0')
{
	new_database('recent', "CREATE EXTENSION lakefdw VERSION '$version'");
	sql('recent', 'ALTER EXTENSION lakefdw UPDATE');
	is_deeply(objects('recent'), $fresh, "... also from $version");
	sql('postgres', 'DROP DATABASE recent');
}
is(sql('fresh', q{
		SELECT count(*) FROM pg_depend d JOIN pg_extension e ON e.oid = refobjid,
			pg_identify_object(classid, objid, 0)
		WHERE extname = 'lakefdw' AND deptype = 'e' AND schema NOT IN ('lake', 'lake_compat', 'lake_private')}),
	0, 'all objects are in our schemas');

# ---- tables that a schema-only dump has defined before the update ----

my $shared = PostgreSQL::Test::Utils::tempdir();
my $files = "CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$shared');";
my %definitions = (
	by_name => "namespace 'public', table 'by_name'",
	by_path => "format 'delta', location '$shared/delta'",
	own => "namespace 'public', table 'own'");
my $define = sub {
	my ($more) = @_;

	return join '', map { "CREATE FOREIGN TABLE $_ (id int) SERVER files OPTIONS ($definitions{$_} $more);" }
	  sort keys %definitions;
};
new_database('original', "CREATE EXTENSION lakefdw; $files" . $define->(", create_if_missing 'true'"));
new_database('restored', q{CREATE EXTENSION lakefdw VERSION '0.10.0'; ALTER EVENT TRIGGER "!lakefdw_ddl_end" DISABLE;}
	  . $files . $define->('') . q{ALTER EVENT TRIGGER "!lakefdw_ddl_end" ENABLE ALWAYS;
	INSERT INTO lake_private.maintenance_schedule SELECT rel, 0, 0, 0, 'infinity', 'infinity', 'infinity'
	FROM unnest('{by_name,by_path}'::regclass[]) rel});
sql('restored', 'ALTER EXTENSION lakefdw UPDATE');
like(error_of('restored', "TRUNCATE $_"), qr/might be a copy/, "the update protects the restored table $_")
  foreach qw(by_name by_path);
is(error_of('restored', 'INSERT INTO own VALUES (1)'), '', '... but no other table');
is(error_of('restored', 'SELECT lake.claim_catalog(); INSERT INTO by_name VALUES (1); INSERT INTO by_path VALUES (1)'),
	'', '... and only until the claim');

# ---- an installation that is in use ----

# The library does not write lake tables with the old objects, so the rows are copied.
my $warehouse = PostgreSQL::Test::Utils::tempdir();
my $server = "CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$warehouse');";
sql('fresh', "$server CREATE FOREIGN TABLE t (id int) SERVER lake
		OPTIONS (namespace 'n', table 't', create_if_missing 'true');
	INSERT INTO t VALUES (1), (2)");
my $entries = sql('fresh', 'COPY lake.iceberg_tables TO STDOUT');
new_database('used', qq{
	CREATE EXTENSION lakefdw VERSION '0.8.0';
	ALTER EVENT TRIGGER "!lakefdw_ddl_end" DISABLE;
	$server
	CREATE FOREIGN TABLE t (id int) SERVER lake OPTIONS (namespace 'n', table 't');
	ALTER EVENT TRIGGER "!lakefdw_ddl_end" ENABLE ALWAYS;
	COPY lake.iceberg_tables FROM STDIN;\n$entries\n\\.
	INSERT INTO lake.maintenance_runs VALUES (DEFAULT, now(), '1s', 't'::regclass, 't', current_user::regrole, true, 'analyze', 'done', 1);
	CREATE VIEW recent AS SELECT rel, action FROM lake.maintenance_log;
	CREATE VIEW stored_calls AS SELECT
		(SELECT sum((c."row").id) FROM lake.changes(NULL::t, NULL, net => true) c) AS changes,
		(SELECT count(*) FROM lake.ancestors_of(snapshot_id => NULL, rel => 't')) AS ancestors,
		(SELECT count(*) > 0 FROM lake.history_graph('t')) AS graph;
	CREATE FUNCTION sync() RETURNS bigint LANGUAGE sql RETURN (SELECT count(*) FROM lake.sync_schema('t'));
	CREATE ROLE spark;
	GRANT SELECT, UPDATE ON lake.iceberg_tables, lake.catalog_identity TO spark;
	GRANT SELECT ON lake.deletion_queue, lake.external_commits TO spark WITH GRANT OPTION;
	GRANT SELECT (server, kind) ON lake.table_directories TO spark;
	REVOKE INSERT ON lake.table_directories FROM pg_database_owner;
	REVOKE SELECT ON lake.maintenance_log FROM PUBLIC;
	REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA lake FROM PUBLIC;
	GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA lake TO spark WITH GRANT OPTION;
	SET client_min_messages = error;
	CREATE PUBLICATION everything FOR ALL TABLES});

like(error_of('used', $_), qr/HINT:  Run ALTER EXTENSION lakefdw UPDATE/, "before the update: $_")
  foreach 'TABLE t', 'INSERT INTO t VALUES (3)', 'CALL lake.maintain()', "SELECT lake.tables('lake')",
  "SELECT lake.revert_snapshot('t', 1)", "SELECT lake.cherrypick_snapshot('t', 1)",
  "SELECT lake.publish_changes('t', 'x')", "SELECT lake.history_graph('t')",
  'TABLE stored_calls', "SELECT lake.at(NULL::t, ref => 'main')", 'SELECT lake.changes(NULL::t, NULL)',
  'ALTER SERVER lake RENAME TO pond', "ALTER FOREIGN TABLE t OPTIONS (SET \"table\" 'u')",
  'BEGIN; ALTER EXTENSION lakefdw UPDATE; TABLE t; ROLLBACK; TABLE t';

# The library would read the arguments of many functions from the wrong places.
my $calls = sql('used', q{SELECT format('%s lake.%I(%s);', CASE prokind WHEN 'p' THEN 'CALL' ELSE 'SELECT' END, proname,
		(SELECT string_agg(CASE type WHEN 'regclass'::regtype THEN '''t''' WHEN 'anyelement'::regtype THEN 'NULL::t'
			WHEN 'regnamespace'::regtype THEN '''public''' WHEN 'timestamptz'::regtype THEN 'now()'
			WHEN 'text[]'::regtype THEN '''{}''' WHEN 'jsonb'::regtype THEN '''{}''' ELSE '''lake''' END, ', ')
		 FROM unnest(proargtypes[:pronargs - pronargdefaults - 1]) type))
	FROM pg_proc WHERE pronamespace = 'lake'::regnamespace AND provariadic = 0
		AND proname !~ '^(lakefdw_|at$|at_pin|change_parts|pins|merge_returning|rest_request)'});
like(error_of('used', $_), qr/HINT:  Run ALTER EXTENSION lakefdw UPDATE/, "before the update: $_") foreach split /\n/, $calls;
is(error_of('used', q{
		CREATE TABLE heap (a int NOT NULL) PARTITION BY LIST (a);
		CREATE TABLE part PARTITION OF heap DEFAULT;
		ALTER TABLE heap ADD b int;
		COMMENT ON COLUMN heap.b IS 'b';
		CREATE VIEW v AS TABLE heap;
		CREATE FOREIGN DATA WRAPPER other;
		CREATE SERVER other FOREIGN DATA WRAPPER other;
		ALTER SERVER other RENAME TO another;
		CREATE FOREIGN TABLE f (a int) SERVER another;
		DROP FOREIGN TABLE f;
		DROP VIEW v;
		DROP TABLE heap CASCADE}),
	'', 'unrelated DDL works before the update');

# A function is identified by its name here, since the update may change its arguments.
sub user_grants
{
	my ($dump) = run_command([ 'pg_dump', '--schema-only', '-d', $node->connstr('used') ]);

	return [ sort map { s/(ON FUNCTION|ON PROCEDURE) \w+\.(\w+)\(.*\)/$1 lake.$2/r } grep { /^(GRANT|REVOKE) / } split /\n/, $dump ];
}
my $grants = user_grants();
cmp_ok(scalar @$grants, '>', 100, 'the schema can be dumped before the update');

my $bin = $node->safe_psql('postgres', "SELECT setting FROM pg_config WHERE name = 'BINDIR'");
$node->stop;
my $old = $node;
$node = PostgreSQL::Test::Cluster->new('upgraded');
init_node($node);
chdir $PostgreSQL::Test::Utils::tmp_check;
command_ok([ 'pg_upgrade', '--no-sync', '-b', $bin, '-B', $bin, '-d', $old->data_dir,
		'-D', $node->data_dir, '-s', $node->host, '-p', $old->port, '-P', $node->port ],
	'pg_upgrade works before the update');
$node->append_conf('postgresql.conf', "wal_level = logical\nmax_replication_slots = 1");
$node->start;

sql('used', "SELECT pg_create_logical_replication_slot('slot', 'pgoutput')");
my $sum = sql('used', 'ALTER EXTENSION lakefdw UPDATE; INSERT INTO t VALUES (3); SELECT sum(id) FROM t');
is($sum, 6, 'a table is usable in the session that updates');
is(sql('used', 'SELECT s.*, sync() FROM stored_calls s'), '6|2|t|0',
	'stored calls of functions still work');
is(sql('used', 'TABLE recent'), 't|analyze', 'the log and a dependent view survive');
like(($node->psql('used',
		"SELECT lake.$_('public', (SELECT min(committed_at) FROM lake.snapshots('t')))"))[2],
	qr/history of table names does not go back/, "$_ refuses a time before the update")
  foreach qw(revert_schema rollback_schema);
is(sql('used', "BEGIN; SELECT FROM lake.rollback_to_snapshot('t',
		as_of => (SELECT min(committed_at) FROM lake.snapshots('t'))); SELECT sum(id) FROM t; ROLLBACK"),
	3, '... to which a single table can go back');
my $functions = sql('fresh', "SELECT string_agg(proname, '|') FROM pg_proc
	WHERE pronamespace::regnamespace::text ~ '^lake' AND has_function_privilege('public', oid, 'EXECUTE')
		OR proname IN ('at_pin', 'rest_request')");
is(sql('used', "SELECT has_function_privilege('spark', 'lake.claim_catalog()', 'EXECUTE')"),
	'f', 'an earlier grant on all functions does not allow a claim');
is(sql('used', q{SELECT has_function_privilege(role, 'lake.rest_request(text, text, text, name)', 'EXECUTE')
		FROM unnest('{public, spark}'::name[]) role}),
	"f\nt", 'lake.rest_request keeps only its explicit grants');
my @kept = map { /set_tiering/ ? ($_, s/set_tiering/stop_tiering/r) : s/sync_schema/sync_table/r }
  grep { !/^REVOKE .*rest_request/ } @$grants;
is_deeply(user_grants(), [ sort grep { !/ON FUNCTION/ || /lake\.($functions) / } @kept ],
	'the privileges on the remaining objects are kept, and are still dumped');

is(sql('used', q{
		SELECT bool_or(position('iceberg_tables' IN data) > 0), bool_or(position('lake_private' IN data) > 0)
		FROM pg_logical_slot_get_binary_changes('slot', NULL, NULL, 'proto_version', '1', 'publication_names', 'everything')}),
	't|f', 'private state is not published');

# CREATE EXTENSION suggests this to users who already have a JDBC catalog.
new_database('own_catalog', q{CREATE EXTENSION lakefdw VERSION '0.8.0';
	ALTER EXTENSION lakefdw DROP TABLE lake.iceberg_tables;
	DROP TABLE lake.iceberg_tables});
is(error_of('own_catalog', 'ALTER EXTENSION lakefdw UPDATE'), '', 'the update does not need lake.iceberg_tables');

# After a schema-only restore by 0.8.0, the option table_uuid differs from the table's UUID.
sql('fresh', q{SELECT lake.claim_catalog(); CREATE SCHEMA lakefdw_restored;
	CREATE TABLE lakefdw_restored.written USING iceberg AS SELECT 1 AS id;
	CREATE TABLE lakefdw_restored.empty (id int) USING iceberg});
my $restored = join '', map { "COPY lake.$_ FROM STDIN;\n" . sql('fresh', "COPY (TABLE lake.$_) TO STDOUT") . "\n\\.\n" }
  qw(iceberg_tables table_directories);
$restored .= "CREATE FOREIGN TABLE $_ (id int OPTIONS (field_id '5')) SERVER lake;
	UPDATE pg_foreign_table SET ftoptions = '{namespace=lakefdw_restored,table=$_,managed=true,table_uuid=$_}'
	WHERE ftrelid = '$_'::regclass;
	INSERT INTO lake_private.managed_tables VALUES ('$_'::regclass, false, 'lakefdw_restored', '$_', '$_');"
  foreach qw(written empty);
is(new_database('schema_only', qq{
		CREATE EXTENSION lakefdw VERSION '0.8.0';
		ALTER EVENT TRIGGER "!lakefdw_ddl_end" DISABLE;
		$server $restored
		ALTER TABLE lake.iceberg_tables DISABLE TRIGGER ALL;
		WITH entry AS (DELETE FROM lake.iceberg_tables WHERE table_name = 'empty' RETURNING *)
		INSERT INTO lake.table_placeholders SELECT catalog_name, table_namespace, table_name, 0, metadata_location,
			jsonb_set(pg_read_file(metadata_location)::jsonb, '{properties,lakefdw.stands-for-uuid}', '"empty"') FROM entry;
		ALTER EVENT TRIGGER "!lakefdw_ddl_end" ENABLE ALWAYS;
		ALTER EXTENSION lakefdw UPDATE;
		TABLE written; SELECT count(*) FROM empty}),
	"1\n0", 'the tables of a schema-only restore survive the update');

is(new_database('imported', qq{
		CREATE EXTENSION lakefdw VERSION '0.8.0';
		ALTER EVENT TRIGGER "!lakefdw_ddl_end" DISABLE;
		$server
		CREATE FOREIGN TABLE t (id int) SERVER lake OPTIONS (format 'delta', location '$warehouse/delta');
		ALTER EVENT TRIGGER "!lakefdw_ddl_end" ENABLE ALWAYS;
		ALTER EXTENSION lakefdw UPDATE;
		SELECT kind, directory LIKE '%/delta' FROM lake.table_directories}),
	'read|t', 'the update records the directories of imported tables');

# ---- objects of other roles ----

# A sequence shows whether the trap has run, even if the command then fails.
new_database('hostile', q{
	CREATE ROLE mallory;
	GRANT CREATE ON DATABASE hostile TO mallory;
	GRANT CREATE ON SCHEMA public TO mallory;
	CREATE SEQUENCE sprung;
	ALTER DATABASE hostile SET search_path = public, lake, pg_catalog});
my $traps = q{
	CREATE FUNCTION here.trap(oid, regclass) RETURNS boolean LANGUAGE sql RETURN nextval('sprung') < 0;
	CREATE OPERATOR here.<> (FUNCTION = here.trap, LEFTARG = oid, RIGHTARG = regclass);
	CREATE OPERATOR here.= (FUNCTION = here.trap, LEFTARG = oid, RIGHTARG = regclass);
	CREATE FUNCTION here.format(text, text) RETURNS text LANGUAGE sql RETURN nextval('sprung');
	CREATE FUNCTION here.format(text, regclass, text) RETURNS text LANGUAGE sql RETURN nextval('sprung');};
my $left_behind = 'GRANT ALL ON SCHEMA lake TO mallory; SET ROLE mallory; %s; RESET ROLE;
	REVOKE CREATE ON SCHEMA lake FROM mallory';
my @attacks = (
	[ 'ALTER SCHEMA lake OWNER TO mallory; SET ROLE mallory;' . $traps =~ s/here/lake/gr . 'RESET ROLE',
		qr/schema "lake" must be owned by a superuser|schema lake: give it to a superuser/ ],
	[ 'GRANT CREATE ON SCHEMA lake TO mallory', qr/CREATE on schema lake.* from mallory/i ],
	[ 'GRANT CREATE ON SCHEMA lake TO PUBLIC', qr/CREATE on schema lake.* from PUBLIC/i ],
	[ sprintf($left_behind, $traps =~ s/here/lake/gr), qr/function lake.trap/ ],
	[ sprintf($left_behind, 'CREATE DOMAIN lake.snapshots AS text'), qr/type lake.snapshots/ ],
	[ sprintf($left_behind, 'CREATE TABLE lake.harmless ()'), qr/^$/ ],
	[ $traps =~ s/here/lake/gr, qr/^$/ ],
	[ 'SET ROLE mallory;' . $traps =~ s/here/public/gr . 'CREATE TEMP TABLE pg_class (); CREATE TEMP TABLE regclass ();
		CREATE TEMP TABLE pg_roles (); CREATE TEMP TABLE text (); RESET ROLE', qr/^$/ ]);
foreach my $script ([ 'CREATE SCHEMA lake', 'CREATE EXTENSION lakefdw' ],
	[ "CREATE EXTENSION lakefdw VERSION '0.8.0'", 'ALTER EXTENSION lakefdw UPDATE' ])
{
	like(error_of('hostile', "BEGIN; $script->[0]; $_->[0]; $script->[1]; ROLLBACK"), $_->[1], $script->[1])
	  foreach @attacks;
}

# The manual's query lists what the update's error does.  Each function and relation gets a dependent view.
my ($obstacles) = slurp(__FILE__ =~ s{tap/[^/]*$}{update-from-0.8.md}r) =~ /```sql\n([^`]* AS obstacle[^`]*)```/;
my $views = q{SELECT format('CREATE VIEW public.%I AS SELECT %s', 'on_' || name || row_number() OVER (), target)
	FROM (SELECT proname, pronamespace, format('%L::regprocedure', oid::regprocedure) FROM pg_proc
		UNION ALL SELECT relname, relnamespace, unnest(ARRAY[format('1 FROM %s', oid::regclass),
			format('NULL::%s', oid::regclass), format('NULL::%s[]', oid::regclass)])
		FROM pg_class WHERE relkind IN ('r', 'v')) o (name, schema, target)
	WHERE schema::regnamespace::text ~ '^lake'};
my $drop_listed = qq{SELECT 'DROP ' || obstacle
	FROM (} . ($obstacles =~ /(SELECT.*);\nRESET/s)[0] . ") o \\gexec\n";
foreach my $setup ((map { $_->[0] } @attacks), "$views \\gexec\n", "$views \\gexec\n $drop_listed",
	'CREATE TABLE lake.saved_state (); CREATE TYPE lake.table_health_row AS ENUM ()',
	'CREATE TABLE deletion (id int); CREATE TABLE lake_private.deletion_queue ()')
{
	my (undef, $found, $error) = $node->psql('hostile', "BEGIN; CREATE EXTENSION lakefdw VERSION '0.8.0';
		$setup; $obstacles ALTER EXTENSION lakefdw UPDATE; ROLLBACK");
	my ($detail) = $error =~ /DETAIL:  (.*)\nCONTEXT/s;

	is($detail // $error, $found =~ s/\|/: /gr, 'the check before the update predicts its outcome');
}
is(sql('hostile', 'SELECT is_called FROM sprung'), 'f', 'no code of another role has run');
is(sql('hostile', q{
		ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO mallory, PUBLIC;
		ALTER DEFAULT PRIVILEGES GRANT ALL ON SEQUENCES TO mallory;
		ALTER DEFAULT PRIVILEGES GRANT ALL ON FUNCTIONS TO mallory;
		CREATE SCHEMA IF NOT EXISTS lake;
		ALTER DEFAULT PRIVILEGES GRANT ALL ON SCHEMAS TO mallory;
		CREATE EXTENSION lakefdw;
		SELECT string_agg(relname || ' ' || privilege_type, ', ' ORDER BY relname)
		FROM pg_class, aclexplode(relacl)
		WHERE relnamespace::regnamespace::text ~ '^lake' AND grantee IN (0, 'mallory'::regrole)}),
	'clones SELECT, dropped_tables SELECT, maintenance_log SELECT, mirrors SELECT, pg_tables SELECT, saved_state SELECT, stat_commits SELECT, stat_io SELECT, stat_progress SELECT, table_list SELECT',
	'default privileges do not apply to the tables');
is(sql('hostile', "SELECT has_schema_privilege('mallory', 'lake_compat', 'CREATE')"),
	'f', '... or to the schema that precedes pg_catalog');
is(sql('hostile', "SELECT has_function_privilege('mallory', 'lake.claim_catalog()', 'EXECUTE')"),
	'f', '... or to the claim');

$node->stop;
done_testing();
