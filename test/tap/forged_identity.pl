# What a role writes into its table's directory selects no other table's state, and keeps no files.
use strict;
use warnings;
use File::Path qw(make_path);
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('forged', settings => [ 'client_min_messages = warning', 'session_preload_libraries = lakefdw' ]);

sub sql { return $node->safe_psql('postgres', $_[0]); }
sub messages { return ($node->psql('postgres', $_[0]))[2]; }
sub directory { return (glob "$node->{warehouse}/public/$_[0]-*")[0]; }
sub holds { return sql('SELECT count(*) FROM lake_private.snapshot_holds'); }

sub uuid
{
	return sql("SELECT table_uuid FROM lake_private.managed_tables WHERE table_name = '$_[0]'");
}

# Creates a table whose files have another UUID, and the property that 0.8.0 took for an excuse.
sub forge
{
	my ($name, $uuid) = @_;

	sql("CREATE TABLE $name USING iceberg AS SELECT 0 AS n");
	my $own = uuid($name);
	foreach my $file (glob directory($name) . '/metadata/*.json')
	{
		my $text = slurp($file) =~ s/$own/$uuid/gr;

		unlink $file;
		append_to_file($file, $text =~ s/"properties":\{/$&"lakefdw.stands-for-uuid":"$own",/r);
	}
}

sql("CREATE TABLE source USING iceberg AS SELECT 1 AS n; SELECT lake.clone_table('source', 'copy')");
my ($source, $copy) = (uuid('source'), uuid('copy'));

forge('a', $copy);
like(messages('TABLE a'), qr/has been replaced/, 'a managed table cannot change its UUID');
is(sql("DROP TABLE a; SELECT count(*) FROM lake.deletion_queue WHERE table_uuid = '$copy'"),
	0, '... and DROP TABLE queues nothing under the new one');
is(sql("SELECT FROM lake.drop_table('lake', 'public.a', purge => true);
	SELECT deleted > 0 FROM lake.process_deletions()"), 't', 'an administrator can purge it');
is(holds(), 1, '... which does not end the hold of the real clone');

forge('b', $copy);
is(sql("DROP TABLE copy; SELECT FROM lake.drop_table('lake', 'public.b', purge => true);
	UPDATE lake.deletion_queue SET queued_at = queued_at - interval '2d' WHERE table_name = 'b';
	SET lakefdw.deletion_delay = '1d'; SELECT deleted > 0 FROM lake.process_deletions();
	SELECT lake.undrop_table('copy')") . holds(), "t\ncopy1", '... even while that is dropped');

forge('c', $source);
sql('ALTER TABLE c OPTIONS (DROP managed)');
like(messages($_), qr/has the UUID of another managed table/, "refused: $_")
  foreach "ALTER TABLE c OPTIONS (ADD managed 'true')", "SELECT lake.clone_table('c', 'x')",
  "CREATE FOREIGN TABLE x () SERVER lake OPTIONS (table 'c', managed 'true')";
is(sql("ALTER TABLE source RENAME TO moved; ALTER TABLE c RENAME TO source;
	UPDATE copy SET n = 2; SELECT FROM lake.merge_table('copy'); TABLE moved; TABLE source"),
	"2\n0", 'a merge finds the recorded source, not a table with its name and UUID');

foreach ([ iceberg => '_delta_log' ], [ iceberg => 'data/_delta_log' ], [ delta => '.hoodie' ])
{
	my ($format, $mark) = @$_;
	my $name = $mark =~ tr/a-z//cdr;

	sql("CREATE TABLE $name USING $format AS SELECT 1 AS n");
	my $root = directory($name);
	make_path("$root/$mark");
	append_to_file("$root/$mark/0.json", '{}');
	is(messages("DROP TABLE $name; SELECT lake.process_deletions()") . `find $root -name '*.parquet'`,
		'', "$mark does not keep the files of a dropped table");
}

sql("SELECT lake.clone_table('moved', 'old');
	UPDATE lake_private.snapshot_holds SET directory = NULL WHERE holder_name = 'public.old'");
forge('d', uuid('old'));
like(messages("ALTER TABLE old OPTIONS (DROP managed);
	SELECT lake.drop_table('lake', 'public.d', purge => true); SELECT lake.process_deletions()"),
	qr/keeping the files of public.moved/, 'a hold of 0.8.0 has no directory to check');
is(sql('SELECT count(*) FROM lake_private.snapshot_holds WHERE directory IS NULL'), 1, '... so it is kept');

# ---- internal objects ----

sql("CREATE ROLE landlord; ALTER DATABASE postgres OWNER TO landlord;
	GRANT USAGE ON FOREIGN SERVER lake TO landlord");
my $hold = "SET ROLE landlord;
	INSERT INTO lake.snapshot_holds VALUES ('h', '%s', 1, 1, 'h', 's', 0, '', now());
	RESET ROLE; SELECT FROM lake.claim_catalog()";
my $before = holds();
like(messages(sprintf $hold, 'dropped'), qr/skipping entries of kind "snapshot_holds"/, "the database's owner cannot add a hold");
sql('GRANT INSERT ON lake.iceberg_tables TO landlord; SET ROLE landlord; CREATE TABLE own (n int) USING iceberg');
messages(sprintf $hold, $source);
is(holds(), $before, "... nor one on another role's table if it may restore the catalog");
sql(sprintf $hold, uuid('own'));
is(holds(), $before + 1, '... but then it can restore its own');

my $guard = 'CREATE TEMP TABLE t AS TABLE lake.iceberg_tables;
	CREATE TRIGGER g BEFORE DELETE ON t FOR EACH ROW EXECUTE FUNCTION lake_private.lakefdw_guard_entry(); DELETE FROM t';
like(messages("GRANT USAGE ON SCHEMA lake_private TO landlord; SET ROLE landlord; $guard"), qr/permission denied for function/, "a role cannot use the catalog's trigger");
like(messages($guard), qr/trigger of the catalog/, '... even if it has been installed already');

is(sql("ALTER TABLE moved ADD shown int DEFAULT 7, ADD hidden int DEFAULT 8;
	GRANT SELECT (shown) ON moved TO landlord; SET ROLE landlord;
	SELECT value::json -> 'value' FROM lake.properties('moved') WHERE key ~ 'fill-value'"),
	7, 'lake.properties hides the value of an unreadable column');

done_testing();
