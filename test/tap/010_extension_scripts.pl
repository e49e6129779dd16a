# The update script gives the same objects as the installation script.
use strict;
use warnings;
use Lake;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = lake_node('scripts');

sub sql { return $node->safe_psql($_[0], $_[1]); }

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
	rel AS (SELECT * FROM pg_class WHERE relnamespace = 'lake'::regnamespace)
	SELECT concat_ws('|', pg_describe_object(classid, objid, 0),
		obj_description(objid, classid::regclass::name)) FROM member
	UNION ALL SELECT concat_ws('|', replace(pg_get_functiondef(oid), E'\n', ' '), proacl)
		FROM pg_proc WHERE pronamespace = 'lake'::regnamespace
	UNION ALL SELECT concat_ws('|', relname, relkind, relpersistence, relreplident, relrowsecurity,
		relforcerowsecurity, reloptions, relacl, pg_get_indexdef(oid),
		replace(pg_get_viewdef(oid), E'\n', ' ')) FROM rel
	UNION ALL SELECT concat_ws('|', relname, attnum, attname, format_type(atttypid, atttypmod),
		attnotnull, attidentity, attcollation, attacl, pg_get_expr(adbin, adrelid),
		col_description(rel.oid, attnum))
		FROM rel JOIN pg_attribute ON attrelid = rel.oid AND attnum > 0
			LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
	UNION ALL SELECT concat_ws('|', conname, pg_get_constraintdef(oid))
		FROM pg_constraint WHERE connamespace = 'lake'::regnamespace
	UNION ALL SELECT concat_ws('|', tablename, policyname, roles, cmd, replace(qual, E'\n', ' '))
		FROM pg_policies WHERE schemaname = 'lake'
	UNION ALL SELECT concat_ws('|', evtname, evtevent, evtfoid::regproc, evtenabled, evttags)
		FROM pg_event_trigger
	UNION ALL SELECT concat_ws('|', pg_describe_object(classoid, objoid, objsubid), initprivs)
		FROM pg_init_privs WHERE privtype = 'e'
	UNION ALL SELECT concat_ws('|', 'dumped', config::regclass, condition)
		FROM pg_extension, unnest(extconfig, extcondition) u (config, condition)
	UNION ALL SELECT concat_ws('|', nspacl, obj_description(oid, 'pg_namespace'))
		FROM pg_namespace WHERE nspname = 'lake'
	ORDER BY 1};

sub objects { return [ split /\n/, sql($_[0], $objects) ]; }

new_database('fresh', 'CREATE EXTENSION lakefdw');
new_database('updated', q{CREATE EXTENSION lakefdw VERSION '0.5.0'; ALTER EXTENSION lakefdw UPDATE});
my $fresh = objects('fresh');
cmp_ok(scalar @$fresh, '>', 250, 'the query describes the objects');
is_deeply(objects('updated'), $fresh, 'the update gives the same objects');
is(sql('fresh', q{
		SELECT count(*) FROM pg_depend d JOIN pg_extension e ON e.oid = refobjid,
			pg_identify_object(classid, objid, 0)
		WHERE extname = 'lakefdw' AND deptype = 'e' AND schema <> 'lake'}),
	0, 'all objects are in schema lake');

done_testing();
