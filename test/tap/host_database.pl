# The extension does not break dumps by the owner of the database, or logical
# replication of all tables.
use strict;
use warnings;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('host', settings => [ 'wal_level = logical', 'max_wal_senders = 10',
		'max_replication_slots = 10', 'wal_retrieve_retry_interval = 50ms' ]);
my $temp = PostgreSQL::Test::Utils::tempdir();

sub sql { return $node->safe_psql($_[0], $_[1]); }
sub error_of { return ($node->psql($_[0], $_[1]))[2]; }

sub lake_sql
{
	my ($name, $server) = @_;

	return "CREATE FOREIGN TABLE $name (k text) SERVER $server OPTIONS (namespace 'n',
			table '$name', create_if_missing 'true', partition_by 'k');
		INSERT INTO $name VALUES ('secret'), ('kept');
		DELETE FROM $name WHERE k = 'secret';
		INSERT INTO $name VALUES ('kept');
		SELECT FROM lake.expire_snapshots('$name', older_than => now(), retain_last => 1);";
}

# ---- pg_dump ----

sql('postgres', 'CREATE ROLE boss LOGIN IN ROLE pg_read_server_files, pg_write_server_files;
	CREATE ROLE other; CREATE DATABASE owned OWNER boss');
sql('owned', 'CREATE EXTENSION lakefdw');
$node->command_ok([ 'pg_dump', '--role=boss', '-f', "$temp/empty", 'owned' ],
	'the owner dumps a database that does not use the extension');
sql('owned', "CREATE SERVER admin FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/admin');"
	  . lake_sql('hidden', 'admin') . "
	GRANT USAGE ON FOREIGN DATA WRAPPER lakefdw TO boss;
	GRANT INSERT, UPDATE ON lake.iceberg_tables, lake.iceberg_namespace_properties TO boss;
	SET ROLE boss;
	CREATE SERVER own FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/own', catalog_name 'own');"
	  . lake_sql('mine', 'own'));
my $queued = sql('owned', "SELECT count(*) FROM lake.deletion_queue WHERE path ~ 'k=secret'");
is($queued, 2, 'queued paths contain partition values');

my $directories = 'SELECT DISTINCT * FROM lake.table_directories ORDER BY directory';
sql('owned', qq{SELECT lake.set_properties('mine', '{"write.data.path": "$temp/own/data"}')});
is(sql('owned', 'SELECT count(*) FROM lake.table_directories'), 3, 'directories are recorded');
my $queue = 'SELECT * FROM lake.deletion_queue ORDER BY path';

# Dumps the database with pg_dump's options, and restores it with those of pg_restore.
sub check_restore
{
	my ($name, $has_queue, $dump, $restore) = @_;

	$node->command_ok([ 'pg_dump', '-Fd', @$dump, '-f', "$temp/$name", 'owned' ], "dump: $name");
	sql('postgres', "CREATE DATABASE by_$name OWNER boss");
	$node->command_ok([ 'pg_restore', '-e', @$_, '-d', "by_$name", "$temp/$name" ], "... pg_restore @$_")
	  foreach @$restore;
	is(sql("by_$name", $queue), $has_queue ? sql('owned', $queue) : '', '... has the queue only if the role may read it');
	is(sql("by_$name", 'SET ROLE boss; SELECT count(*) FROM lake.saved_state'), 0, '... does not disclose it');
	is(sql("by_$name", $directories), sql('owned', $directories), '... restores the recorded directories');
	is(sql("by_$name", 'SELECT count(*) FROM mine'), 2, '... restores the catalog');
	like(error_of("by_$name", "INSERT INTO mine VALUES ('x')"), qr/might be a copy/, '... as a copy');
	return;
}

check_restore('boss', 0, [ '--role=boss', '-j2' ], [ ['-j2'] ]);
check_restore('inserts', 0, [ '--role=boss', '--column-inserts' ], [ [] ]);
check_restore('superuser', 1, ['-j2'], [ ['-j2'] ]);
check_restore('steps', 1, ['--inserts'], [ ['--schema-only'], [ '--data-only', '--disable-triggers' ] ]);
sql('by_boss', 'DELETE FROM lake.table_directories');
$node->command_ok([ 'pg_restore', '-e', '--role=boss', '-a', '-t', 'saved_state', '-d', 'by_boss', "$temp/boss" ],
	'the owner restores the recorded directories');
is(sql('by_boss', 'SELECT server, count(*) FROM lake.table_directories GROUP BY 1'), 'own|2', '... of its own servers');
like(error_of('owned', 'SET ROLE boss; SELECT path FROM lake.deletion_queue'),
	qr/permission denied/, 'the owner cannot read the paths');
like(error_of('owned', "SET ROLE other; SELECT FROM lake.$_"), qr/permission denied/, "others cannot read $_")
  foreach qw(iceberg_tables iceberg_namespace_properties catalog_identity deletion_queue table_directories);
is(sql('owned', 'SET ROLE other; SELECT kind FROM lake.lakefdw_dump_state()'), 'version', '... by any route');
my $entry = q{'{"server": "own", "path": "/x", "kind": "data"}'};
my @forged = ("saved_state VALUES ('0.9.0', 'deletion_queue', $entry)", "deletion_queue_dump VALUES ($entry)");
foreach my $case ([ 'boss', 0 ], [ 'NONE', 1 ])
{
	is(sql('owned', "BEGIN; SET ROLE $case->[0]; INSERT INTO lake.$_; RESET ROLE;
		SELECT count(*) FROM lake.deletion_queue WHERE path = '/x'; ROLLBACK"),
		$case->[1], "only a superuser can queue a file: $case->[0]") foreach @forged;
}

# From here on, the owner also has pg_write_all_data, which must make no difference.
sql('owned', 'GRANT pg_write_all_data TO boss, other');
foreach my $table (qw(lake.catalog_identity lake.deletion_queue lake.table_directories), split /\n/, sql('owned',
	"SELECT oid::regclass FROM pg_class WHERE relnamespace = 'lake_private'::regnamespace AND relkind = 'r'"))
{
	like(error_of('owned', "SET ROLE $_"), qr/permission denied for table/, "pg_write_all_data: $_")
	  foreach "other; INSERT INTO $table DEFAULT VALUES", "boss; DELETE FROM $table";
}
like(error_of('owned', "SET ROLE other; INSERT INTO lake.$_"), qr/permission denied for table/,
	'pg_write_all_data cannot restore state') foreach @forged;
is(sql('owned', "SELECT count(*) FROM pg_class WHERE relkind = 'S' AND relnamespace::regnamespace::text ~ '^lake'"),
	0, 'there is no sequence, which pg_write_all_data could exhaust');

# A newer dump can have state that this version would lose, so its restore must stay a copy.
$node->command_ok([ 'pg_dump', '-f', "$temp/newer", 'owned' ], 'a plain dump');
my $version = sql('owned', "SELECT extversion FROM pg_extension WHERE extname = 'lakefdw'");
foreach my $case ([ $version =~ s/\d+$/99/r, qr/^$/ ], [ '99.0.0', qr/0A000: cannot use a dump of lakefdw 99.0.0/ ])
{
	my ($label, $error) = @$case;
	my $script = slurp_file("$temp/newer") =~ s/^\Q$version\E\t/$label\t/mgr =~ s/\t\Q$version\E$/\t$label/mgr;

	sql('postgres', 'DROP DATABASE IF EXISTS newer; CREATE DATABASE newer OWNER boss');
	like(($node->psql('newer', "\\set VERBOSITY verbose\n$script", on_error_stop => 0))[2], $error, "restoring $label");
	like(error_of('newer', "INSERT INTO mine VALUES ('x')"), qr/might be a copy/, '... gives a copy');
	like(error_of('newer', "\\set VERBOSITY verbose\nSELECT lake.claim_catalog()"), $error, '... and the claim agrees');
}
sql('postgres', 'DROP DATABASE newer');

# A released database is a copy, and so is a restore of its dump.
sql('postgres', 'CREATE DATABASE released; CREATE DATABASE of_released');
sql('released', "CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/released');
	CREATE TABLE t USING iceberg AS SELECT 1 AS id;
	SELECT lake.release_catalog()");
sql('of_released', (run_command([ 'pg_dump', '-d', $node->connstr('released') ]))[0]);
foreach my $database (qw(released of_released))
{
	is(sql($database, 'TABLE t'), 1, "$database can read");
	like(error_of($database, $_), qr/might be a copy/, "... but not run $_")
	  foreach 'INSERT INTO t VALUES (2)', 'SELECT lake.process_deletions()';
}
is(sql('released', 'SELECT FROM lake.claim_catalog(); INSERT INTO t VALUES (2); SELECT sum(id) FROM t') =~ s/\s//gr, 3,
	'a claim undoes the release');
like(error_of('owned', 'SET ROLE boss; SELECT lake.release_catalog()'), qr/permission denied for function/,
	'a release needs a grant');

# The owner can add rows to catalog_identity, but they only ever mark the database as a copy.
my $forge = 'SET ROLE boss; INSERT INTO lake.catalog_identity (system_identifier, database_oid, timeline, claimed_at, is_takeover)
	SELECT system_identifier + %d, oid, 1, now(), true FROM pg_control_system(), pg_database WHERE datname = current_database();
	RESET ROLE;';
foreach my $case ([ 'a takeover', '', 0 ], [ 'a claim', 'TRUNCATE lake.catalog_identity;', 0 ],
	[ 'an upgrade', 'TRUNCATE lake.catalog_identity;', 1 ])
{
	my ($name, $setup, $offset) = @$case;

	like(error_of('owned', "BEGIN; $setup" . sprintf($forge, $offset) . $_), qr/might be a copy/, "the owner cannot forge $name: $_")
	  foreach 'SELECT lake.process_deletions()', "INSERT INTO mine VALUES ('x')";
}
is(error_of('owned', sprintf($forge, 0) . 'SELECT lake.claim_catalog(); SELECT lake.process_deletions()'), '',
	'a superuser can claim the catalog again');

# ---- logical replication ----

my $next_id = 0;

sub subscribe
{
	my ($name, $publication) = @_;

	sql('publisher', "SELECT FROM pg_create_logical_replication_slot('$name', 'pgoutput')");
	sql($name, "CREATE TABLE heap (id int PRIMARY KEY);
		CREATE SUBSCRIPTION $name CONNECTION '" . $node->connstr . " dbname=publisher'
			PUBLICATION $publication WITH (create_slot = false, disable_on_error = true)");
	return;
}

sub check_replicates
{
	my ($description, @subscribers) = @_;

	sql('publisher', 'INSERT INTO heap VALUES (' . ++$next_id . ')');
	foreach my $name (@subscribers)
	{
		my $enabled = "(SELECT subenabled FROM pg_subscription WHERE subname = '$name')";

		poll("replication to $name", sub {
				sql($name, "SELECT NOT $enabled OR (EXISTS (SELECT FROM heap WHERE id = $next_id) AND
					(SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel))") eq 't' });
		is(sql($name, "SELECT $enabled"), 't', "$name: $description");
	}
	return;
}

sql('postgres', "CREATE DATABASE $_") foreach qw(publisher bare equipped);
sql('publisher', 'CREATE TABLE heap (id int PRIMARY KEY); CREATE PUBLICATION everything FOR ALL TABLES');
subscribe('bare', 'everything');
check_replicates('works without the extension', 'bare');

# Each statement writes one of the tables that concern only this database.
sql('publisher', "CREATE EXTENSION lakefdw;
	CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$temp/files');"
	  . lake_sql('f', 'files') . "
	SELECT FROM lake.set_properties('f', '{\"write.metadata.previous-versions-max\": \"1\"}');"
	  . "INSERT INTO f VALUES ('kept');" x 12 . "
	ALTER SERVER files RENAME TO renamed;
	CALL lake.maintain('f');
	CALL lake.maintain('f');
	INSERT INTO f VALUES ('kept');
	SELECT FROM lake.expire_snapshots('f', older_than => now(), retain_last => 1);");
sql('publisher', 'SET lakefdw.deletion_delay = 0; SELECT lake.process_deletions(max_files => 2)');
check_replicates('a subscriber that lacks the extension is not affected', 'bare');
sql('bare', 'DROP SUBSCRIPTION bare');

# This subscriber has maintenance records of its own, and none of the publisher's foreign tables.
sql('equipped', "CREATE EXTENSION lakefdw;
	CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$temp/equipped');"
	  . lake_sql('e', 'files') . "CALL lake.maintain('e')");
my $local_rows = 'SELECT (SELECT count(*) FROM lake_private.maintenance_runs), (SELECT count(*) FROM lake_private.maintenance_schedule),
	(SELECT count(*) FROM lake.deletion_queue), (SELECT count(*) FROM lake.table_directories), (SELECT count(*) FROM lake_private.commit_intents)';
my $before = sql('equipped', $local_rows);
like(sql('publisher', $local_rows), qr/^([1-9]\d*\|){3}/, 'the publisher has local rows');
subscribe('equipped', 'everything');
check_replicates('the initial copy succeeds', 'equipped');
sql('publisher', "CREATE SERVER hosted FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/hosted');"
	  . lake_sql('h', 'hosted') . lake_sql('dropped', 'hosted') . "
	DROP FOREIGN TABLE dropped;
	SELECT lake.drop_table('hosted', 'n.dropped', purge => true);
	CALL lake.maintain();
	SELECT lake.claim_catalog()");
check_replicates('writes, maintenance and a claim do not stall it', 'equipped');
is(sql('equipped', $local_rows), $before, 'its local rows are unchanged');
is(sql('equipped', 'TABLE lake.iceberg_tables'), sql('publisher', 'TABLE lake.iceberg_tables'),
	'the hosted catalog is replicated');
like(error_of('equipped', 'CALL lake.maintain()'), qr/might be a copy/, 'it cannot delete the files of the publisher');
$before = sql('equipped', $local_rows);

# An administrator can change every table by hand.
my @tables = split /\n/, sql('publisher', q{SELECT format('%s %I', attrelid::regclass, attname)
	FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
	WHERE relnamespace = 'lake'::regnamespace AND relkind = 'r' AND attnum = 1 AND relname <> 'catalog_identity'});
cmp_ok(scalar @tables, '>=', 7, 'the tables of the extension are found');
foreach (@tables)
{
	my ($table, $column) = split;

	is(error_of('publisher', "UPDATE $table SET $column = $column; DELETE FROM $table"), '', "UPDATE and DELETE on $table");
}
is(error_of('publisher', 'UPDATE lake.catalog_identity SET copied_from = NULL; DELETE FROM lake.catalog_identity'),
	'', 'UPDATE and DELETE on lake.catalog_identity');
check_replicates('they do not stall it', 'equipped');
is(sql('equipped', $local_rows), $before, '... or change its local rows');

# The catalog's rows can be copied before lake.catalog_identity, or without it.
sql('postgres', 'CREATE DATABASE partial');
sql('partial', 'CREATE EXTENSION lakefdw');
sql('publisher', "CREATE PUBLICATION entries FOR TABLE heap, lake.iceberg_tables;
	INSERT INTO lake.iceberg_tables VALUES ('other', 'n', 't')");
subscribe('partial', 'entries');
check_replicates('a publication of only the catalog works', 'partial');
like(error_of('partial', 'CALL lake.maintain()'), qr/might be a copy/, '... and makes the subscriber a copy');

# A subscriber has no holds, but its claim must not cost a clone its files.
sql('postgres', "CREATE DATABASE $_") foreach qw(cloned successor);
sql('cloned', "CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/cloned');
	CREATE TABLE source USING iceberg AS SELECT 1 AS id;
	SELECT lake.clone_table('source', 'clone');
	TRUNCATE source;
	CREATE FOREIGN TABLE mapped (id int) SERVER lake OPTIONS (create_if_missing 'true');
	INSERT INTO mapped VALUES (1);
	SELECT lake.clone_table('mapped', 'of_mapped');
	TRUNCATE of_mapped;"
	  . join '', map { "CREATE TABLE a$_ USING iceberg AS SELECT 1 AS id;
		SELECT lake.clone_table('a$_', 'b$_'); SELECT lake.clone_table('b$_', 'c$_');" } 1 .. 2);
sql('successor', (run_command([ 'pg_dump', '--schema-only', '-d', $node->connstr('cloned') ]))[0]);
sql('cloned', "CREATE PUBLICATION everything FOR ALL TABLES;
	SELECT FROM pg_create_logical_replication_slot('successor', 'pgoutput')");
sql('successor', "CREATE SUBSCRIPTION successor CONNECTION '" . $node->connstr . " dbname=cloned'
	PUBLICATION everything WITH (create_slot = false)");
poll('the initial copy', sub { sql('successor', "SELECT bool_and(srsubstate IN ('s', 'r')) FROM pg_subscription_rel") eq 't' });
sql('successor', "DROP SUBSCRIPTION successor; DROP DATABASE cloned WITH (FORCE);
	SELECT lake.claim_catalog(); SELECT lake.expire_snapshots('source', now()); SELECT lake.process_deletions();
	SELECT lake.allow_directory('clone', '" . (glob "$temp/cloned/public/source-*")[0] . "')");
is(sql('successor', 'TABLE clone'), 1, "expiration on a former subscriber keeps a clone's files");
is(sql('successor', "SELECT FROM lake.sync_table('clone'); TABLE clone"), 1, 'a sync keeps the allowed directory');
like(error_of('successor', q{SELECT lake.rest_request('POST', '/v1/namespaces/public/tables/of_mapped',
		format('{"requirements": [], "updates": [{"action": "remove-snapshots", "snapshot-ids": [%s]}]}', snapshot_id))
	FROM lake.snapshots('of_mapped') WHERE parent_id IS NULL}), qr/another engine cannot expire/, "a client cannot expire a clone's snapshots");
like(error_of('successor', "SELECT lake.rest_request('DELETE', '/v1/namespaces/public/tables/mapped')"),
	qr/a clone might share/, '... or drop a source that is not managed');
like(error_of('successor', "LOAD 'lakefdw'; DROP TABLE source; SELECT lake.process_deletions()"),
	qr/remains in lake.deletion_queue.*no record of.*lake.drop_tag/s, '... and so does dropping the source');
is(sql('successor', 'TABLE clone'), 1, '... which leaves the clone readable');

# The tag of a dropped clone still protects the clones of that clone.
my $free = 'SET lakefdw.deletion_delay = 0; SELECT lake.process_deletions();';
my $drop_tag = "SELECT lake.drop_tag('%1\$s', name) FROM lake.refs('%1\$s') WHERE name <> 'main';";
my $expire = "TRUNCATE a2; SELECT lake.expire_snapshots('a2', now() + '1 hour'); $free";
sub data_files { return scalar(() = `find $temp/cloned/public/$_[0]-* -name '*.parquet'`); }

like(error_of('successor', sprintf $drop_tag, 'a1'), qr/a clone might need it/, "a live clone's tag cannot be dropped");
sql('successor', "LOAD 'lakefdw'; DROP TABLE b1; DROP TABLE a1; DROP TABLE b2; $expire");
is(data_files('a1'), 1, 'dropping the middle of a chain and its source keeps the files');
is(data_files('a2'), 1, '... and so does expiration');
sql('successor', "LOAD 'lakefdw'; CREATE ROLE heir; GRANT USAGE ON FOREIGN SERVER lake TO heir;
	ALTER TABLE a2 OWNER TO heir");
like(error_of('successor', 'SET ROLE heir;' . sprintf $drop_tag, 'a2'), qr/a clone might need it/,
	"the table's owner cannot drop the tag");
like(error_of('successor', "SELECT lake.replace_tag('a2', name, ref => 'main') FROM lake.refs('a2') WHERE name <> 'main'"),
	qr/a clone might need it/, 'nobody can move it');
like(error_of('successor', "SELECT lake.rest_request('DELETE', '/v1/namespaces/public/tables/a2')"),
	qr/a clone might share/, 'a client that deletes files by itself cannot drop the table');
sql('successor', "LOAD 'lakefdw'; DROP TABLE c2;" . sprintf($drop_tag, 'a2') . $expire);
is(data_files('a2'), 0, "the server's owner can release the snapshot");

# A dump has the holds, including one that has ended before its tag has expired.
sql('postgres', "CREATE DATABASE $_") foreach qw(dumped reloaded);
sql('dumped', "CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/dumped');
	CREATE TABLE a USING iceberg AS SELECT 1 AS id;
	SELECT lake.clone_table('a', 'b'); SELECT lake.clone_table('a', 'c'); DROP TABLE b; $free");
sql('reloaded', (run_command([ 'pg_dump', '-d', $node->connstr('dumped') ]))[0]);
sql('reloaded', "DROP DATABASE dumped WITH (FORCE); SELECT lake.claim_catalog(); DROP TABLE a, c; $free $free");
is(sql('reloaded', 'TABLE lake.clones') . `find $temp/dumped -name '*.parquet'`, '',
	'dropping a source and its clones frees the files after a restore');

# After a restore of only the schema, a table has no recorded directory, or no files at all.
sql('postgres', "CREATE DATABASE $_") foreach qw(defined skeleton);
sql('defined', "CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/defined');
	CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$temp/files');
	CREATE TABLE hosted (id int) USING iceberg WITH (server = 'lake');
	CREATE TABLE filed USING iceberg WITH (server = 'files') AS SELECT 1 AS id");
sql('skeleton', (run_command([ 'pg_dump', '--schema-only', '-d', $node->connstr('defined') ]))[0]);
my $allow = "SELECT lake.allow_directory('filed', '$temp/files/%s', writable => true);";
like(error_of('skeleton', sprintf($allow, 'extra')), qr/no recorded directory of its own/,
	'another directory must not replace its own');
sql('skeleton', sprintf($allow x 2, 'public/filed', 'extra') . 'SELECT lake.release_catalog(); SELECT lake.claim_catalog()');
is(sql('skeleton', 'TABLE filed; SELECT count(*) FROM hosted'), "1\n0", '... and a release keeps the empty tables');

done_testing();
