# A restore can stop after any of its items, and they can come in any order.  Until the claim, the
# workers of the copy must neither add nor remove a file.
use strict;
use warnings;
use File::Find;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $temp = PostgreSQL::Test::Utils::tempdir();
my $lake = "$temp/lake";

# At this level, the log shows when workers exit.
my $node = lake_node('order', "shared_preload_libraries = 'lakefdw'", 'log_min_messages = debug1',
	'log_statement = none', 'lakefdw.deletion_delay = 0', 'lakefdw.maintenance_naptime = 100ms',
	'lakefdw.auto_maintenance = off', 'lakefdw.mirror_interval = 0');

sub sql { return $node->safe_psql($_[0], "SET client_min_messages = error; $_[1]"); }
sub error_of { return ($node->psql(@_))[2]; }

sub files
{
	my @files;

	find({ wanted => sub { push @files, "$_ " . (-f $_ ? -s _ : '') }, no_chdir => 1 }, $lake);
	return [ sort @files ];
}

# ---- an original that gives the workers much to do ----

mkdir $lake;
sql('postgres', 'CREATE ROLE boss IN ROLE pg_read_server_files, pg_write_server_files;
	CREATE ROLE engine; CREATE DATABASE original OWNER boss');
my $extension = 'GRANT USAGE ON FOREIGN DATA WRAPPER lakefdw TO boss;
	GRANT SELECT, INSERT, UPDATE, DELETE ON lake.iceberg_tables, lake.iceberg_namespace_properties TO boss, engine';
my @tables = qw(hosted filed delta by_path elsewhere);
sql('original', qq{
	CREATE EXTENSION lakefdw; $extension;
	SET ROLE boss;
	CREATE SCHEMA jdbc;
	CREATE TABLE jdbc.iceberg_tables (LIKE lake.iceberg_tables INCLUDING INDEXES);
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$lake/hosted');
	CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$lake/files');
	CREATE SERVER jdbc FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog_schema 'jdbc', warehouse '$lake/jdbc');
	CREATE TABLE hosted (id int) USING iceberg WITH (server = 'lake');
	CREATE TABLE filed (id int) USING iceberg WITH (server = 'files');
	CREATE TABLE elsewhere (id int) USING iceberg WITH (server = 'jdbc');
	CREATE TABLE delta (id int) USING delta WITH (server = 'lake');
	CREATE FOREIGN TABLE by_path (id int) SERVER files
		OPTIONS (format 'delta', location '$lake/files/by_path', create_if_missing 'true');
	SELECT lake.set_properties('by_path', '{"lakefdw.maintenance.enabled": "true"}');
	CREATE TABLE undropped USING delta WITH (server = 'lake') AS SELECT 1 AS id;
	DROP TABLE undropped;
	CREATE TABLE source (id int, at date);
	SELECT lake.mirror('source', 'lake');
	INSERT INTO source VALUES (1, '2000-01-01'), (2, '2999-01-01');
	CREATE TABLE tiered AS TABLE source;
	SELECT lake.mirror('tiered', 'lake');
	SELECT lake.set_tiering('tiered', 'at', '1 year', transparent => false);
	CREATE TABLE exported AS TABLE source;
	SELECT lake.mirror('exported', 'files');
	CALL lake.refresh_mirrors();}
	  . join('', map { "INSERT INTO $_ VALUES (1);" x 6 } @tables));

# Only the copy is to have workers, which skip templates.  Nor does a template keep its copy from deleting.
sql('original', 'ALTER DATABASE original IS_TEMPLATE true; ALTER DATABASE postgres IS_TEMPLATE true');
command_ok([ 'pg_dump', '-Fc', '-f', "$temp/copy", $node->connstr('original') ], 'a dump');
command_ok([ 'pg_dump', '-Fc', '--inserts', '-f', "$temp/inserts", $node->connstr('original') ],
	'a dump with INSERT commands');
sql('original', "SELECT lake.undrop_table('undropped')");
$node->append_conf('postgresql.conf', "lakefdw.auto_maintenance = on\nlakefdw.mirror_interval = 50ms");
$node->reload;

system_or_bail('cp', '-a', $lake, "$temp/saved");
my $original = files();

# ---- restoring step by step ----

# Waits until workers of each kind have begun and finished.  Mirrors take two kinds of visit.
sub await_workers
{
	return if !sql('copy', "SELECT 1 FROM pg_extension WHERE extname = 'lakefdw'");

	my $visits = sql('copy', 'SELECT count(source) FROM lake.mirrors') > 0 ? 3 : 0;
	my $offset = -s $node->logfile;
	my $exits = sub {
		return scalar(() = slurp_file($node->logfile, $offset) =~ /unregistering background worker "lakefdw $_[0]/g);
	};

	poll('the workers', sub { $exits->('maintenance') >= 2 && $exits->('mirror') >= $visits }) or die;
	return;
}

sub new_copy
{
	sql('postgres', 'DROP DATABASE IF EXISTS copy WITH (FORCE); CREATE DATABASE copy OWNER boss');
	system_or_bail('sh', '-c', "rm -r '$lake' && cp -a '$temp/saved' '$lake'");
	return;
}

# Returns the lines of a dump's table of contents for one section.
sub items
{
	my ($dump, $section) = @_;

	return grep { /^\d/ } split /\n/, (run_command([ 'pg_restore', '-l', "--section=$section", "$temp/$dump" ]))[0];
}

# Returns the messages of pg_restore.
sub restore
{
	my ($dump, $items, @options) = @_;

	write_file("$temp/list", map { "$_\n" } @$items);
	return (run_command([ 'pg_restore', '-L', "$temp/list", @options, '-d', $node->connstr('copy'), "$temp/$dump" ]))[1];
}

# Also does what an administrator's job would, if there were no workers.
sub check_untouched
{
	my ($name) = @_;

	await_workers();
	$node->psql('copy', "CALL lake.maintain(); SELECT lake.process_deletions();"
		  . join('', map { "CALL lake.maintain('$_');" } @tables), on_error_stop => 0);
	is_deeply(files(), $original, "$name: the warehouse is unchanged");
	return;
}

# Restores items one by one, and stops after each.  With SKIP_SLOW, it stops only after the last.
sub restore_each
{
	my ($name, $dump, $items, @options) = @_;

	foreach my $batch ($ENV{SKIP_SLOW} ? $items : map { [$_] } @$items)
	{
		my $item = $batch->[-1] =~ s/^[\d; ]+//r;

		is(restore($dump, $batch, @options) =~ s/.*(WARNING|DETAIL|HINT):.*\n?//gr, '',
			"$name: $item is restored");
		check_untouched("$name, after $item");
	}
	return;
}

my $counts = 'SELECT ' . join ', ', map { "(SELECT count(*) FROM $_)" } @tables, qw(source_lake tiered_lake);
my $all_rows = '6|6|6|6|6|2|2';

# The items that match the first pattern come first, and so on.  Each pattern is one step.
my ($sources, $triggers) = ('TABLE DATA public', 'TRIGGER|CONSTRAINT');
my ($state, $entries, $namespaces) = ('lake saved_state', 'DATA \w+ iceberg_tables', 'iceberg_namespace_properties');
my @restores = (
	{ name => 'heap tables first', order => [ $sources, $triggers, $entries, $namespaces, $state ] },
	{ name => 'state first', order => [ $state, $sources, $entries, $triggers, $namespaces ] },
	{ name => 'triggers first', order => [ $triggers, $sources, $namespaces, $state, $entries ] },
	{ name => 'INSERT', dump => 'inserts', order => [ $entries, $state ] },
	{ name => 'disabled triggers', options => [ '--data-only', '--disable-triggers' ], order => [ $entries, $state ] },
	{ name => 'replica role', setting => 'session_replication_role=replica', order => [ $entries, $state ] },
	{ name => 'the owner', has_extension => 1, options => ['--role=boss'], order => [ $entries, $state ] });

foreach my $restore (@restores)
{
	my ($name, $dump) = ($restore->{name}, $restore->{dump} // 'copy');
	my @options = @{ $restore->{options} // [] };
	my @role = grep { /role/ } @options;
	my @schema = items($dump, 'pre-data');
	my @left = (items($dump, 'data'), items($dump, 'post-data'));
	my $is_copy = 0;

	new_copy();
	if ($restore->{has_extension})
	{
		sql('copy', "CREATE EXTENSION lakefdw; $extension");
		@schema = grep { !/ lake \S+$| EXTENSION / || / SERVER / } @schema;
		@left = grep { !/ ACL lake / } @left;
	}
	if ($restore == $restores[0])
	{
		restore_each($name, $dump, \@schema);
	}
	else
	{
		is(restore($dump, \@schema, @role), '', "$name: the schema is restored");
	}
	foreach my $pattern (@{ $restore->{order} })
	{
		local $ENV{PGOPTIONS} = $restore->{setting} ? "-c $restore->{setting}" : '';
		my @step = grep { /$pattern/ } @left;

		@left = grep { !/$pattern/ } @left;
		cmp_ok(scalar @step, '>', 0, "$name: the dump has $pattern");
		restore_each($name, $dump, \@step, @options);
		$is_copy ||= $pattern eq $state || $pattern =~ /iceberg/;
		like(error_of('copy', 'INSERT INTO filed VALUES (2)'), qr/might be a copy/, '... and writes are refused')
		  if $is_copy;
	}
	restore_each($name, $dump, \@left, @role) if @left;
	is(sql('copy', $counts), $all_rows, "$name: the copy has all rows");
}

# The jobs of a parallel restore release the catalog at the same time, and while others lock its table.
foreach my $steps ([ [] ], [ ['--schema-only'], [ '--data-only', '--disable-triggers' ] ])
{
	new_copy();
	command_ok([ 'pg_restore', '-e', '-j6', @$_, '-d', $node->connstr('copy'), "$temp/copy" ], "pg_restore -j6 @$_")
	  foreach @$steps;
	check_untouched('a parallel restore');
	is(sql('copy', $counts), $all_rows, '... which has all rows');
}

# The workers did have something to do.
sql('copy', 'SELECT lake.claim_catalog()');
ok(poll("the compaction of $_", sub { sql('copy', "SELECT count(*) FROM lake.files('$_')") == 1 }),
	"after the claim, the worker maintains $_") foreach @tables;
ok(poll('the deletion', sub { !grep { /undropped.*parquet/ } @{ files() } }), '... and deletes queued files');

# ---- a database with only the schema ----

new_copy();
command_ok([ 'pg_restore', '-e', '--schema-only', '-d', $node->connstr('copy'), "$temp/copy" ], 'a schema-only restore');
my $obstacle = "SELECT maintenance_blocked_by FROM lake.table_health('%s')";
like(sql('copy', sprintf $obstacle, 'delta'), qr/restored from a dump/, 'table_health says why a table is not maintained');
like(error_of('copy', "CALL lake.maintain('delta')"), qr/WARNING:  skipping.*lake.claim_catalog/s, '... and so does lake.maintain');
sql('copy', "INSERT INTO source VALUES (3, '2999-01-01')");
ok(poll('the error', sub { sql('copy', 'SELECT last_error FROM lake.mirrors') =~ /restored from a dump/ }),
	'lake.mirrors says why a mirror is not refreshed');

# A trigger of a restored table could run such a command.
my $as_dump = 'SET check_function_bodies = off; SET row_security = off;';
like(error_of('copy', "$as_dump DELETE FROM filed"), qr/might be a copy/, 'a restore cannot change a restored table');

# The worker can compact the first five files before the sixth is written, which leaves two.
sql('copy', qq{SELECT lake.set_properties('hosted', '{"lakefdw.maintenance.enabled": "true"}');}
	  . 'INSERT INTO hosted VALUES (1);' x 6 . "CALL lake.refresh_mirrors('source'); INSERT INTO source VALUES (4)");
ok(poll('the compaction', sub { sql('copy', "SELECT count(*) FROM lake.files('hosted')") <= 2 }),
	'a table with files of its own is maintained without a claim')
  or diag(sql('copy', 'TABLE lake.maintenance_log'));
ok(poll('the refresh', sub { sql('copy', "SELECT count(*) FROM lake.at(NULL::source_lake, ref => 'main')") == 2 }),
	'... and such a mirror is refreshed');

# Restoring one table into the database that has its lake table needs no claim.  A run that meets
# the restore's lock is postponed, and counts as incomplete until the next one.
my ($definition) = run_command([ 'pg_dump', '--schema-only', '-t', 'hosted', '-d', $node->connstr('copy') ]);
sql('copy', "DROP FOREIGN TABLE hosted; $definition");
ok(poll('a complete run', sub { sql('copy', sprintf $obstacle, 'hosted') eq '' }),
	'a table that is restored beside its catalog entry is maintained');

# ---- what does not release the catalog ----

my $entry = "INSERT INTO lake.iceberg_tables VALUES ('other', 'n', 't')";
like(error_of('copy', "SET ROLE engine; $as_dump $entry"), qr/permission denied/, 'another role cannot pose as a restore');
is(error_of('copy', "SET ROLE engine; $entry; RESET ROLE; INSERT INTO hosted VALUES (2)"), '',
	'the row of another engine does not release the catalog');
is(error_of('copy', "$as_dump CREATE TABLE migrated (id int) USING iceberg WITH (server = 'lake');
	RESET ALL; INSERT INTO migrated VALUES (1)"), '', '... nor does a migration with the settings of a dump');

# Our insertions fire the trigger, so nobody else may choose what it runs.
foreach my $replacement ('WHEN (NEW.table_name <> \'\') EXECUTE FUNCTION lake_private.lakefdw_admit_entry()',
	'EXECUTE FUNCTION lakefdw_admit_entry()')
{
	like(error_of('copy', "BEGIN;
		CREATE FUNCTION lakefdw_admit_entry() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
		CREATE OR REPLACE TRIGGER restore_state BEFORE INSERT ON lake.iceberg_tables FOR EACH ROW $replacement;
		CREATE TABLE trapped (id int) USING iceberg WITH (server = 'lake'); COMMIT"),
		qr/it has triggers/, "a replaced trigger is refused: $replacement");
}

done_testing();
