# The procedures of doc/backup.md: dump, dump with data, point-in-time recovery,
# failover and pg_upgrade; and a crash in the middle of deleting files.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $temp = PostgreSQL::Test::Utils::tempdir();
my $primary = write_node('primary', streaming => 1,
	settings => [ "lakefdw.deletion_delay = '3d'", "wal_writer_delay = '10s'" ]);
my $rows = q{SELECT string_agg(id::text, ',' ORDER BY id) FROM orders;};
my $claim = 'SELECT FROM lake.claim_catalog();';
my $expire = q{SELECT FROM lake.expire_snapshots('orders', now());};
my $process_now = 'SET lakefdw.deletion_delay = 0; SELECT deleted > 0, kept > 0 FROM lake.process_deletions();';
my $no_write = qr/55000: cannot write to lake tables because this database might be a copy/;
my $no_delete = qr/55000: cannot delete lake files because this database might be a copy/;

# Returns the output of a script, followed by its messages.
sub sql
{
	my ($node, $script, $database) = @_;
	my (undef, $out, $err) = $node->psql($database // 'postgres', "\\set VERBOSITY verbose\n$script");

	return $out . $err;
}

sub create_table
{
	my ($name) = @_;

	return "CREATE FOREIGN TABLE $name (id int) SERVER lake
		OPTIONS (namespace 'shop', \"table\" '$name', create_if_missing 'true');";
}

# Starts a node from the base backup of another, with an optional signal file.
sub start_copy
{
	my ($name, $source, $signal, @settings) = @_;
	my $node = PostgreSQL::Test::Cluster->new($name);

	$node->init_from_backup($source, 'base');
	$node->append_conf("$signal.signal", '') if $signal;
	$node->append_conf('postgresql.conf', $_) foreach "restore_command = 'false'", @settings;
	$node->start;
	$node->promote if $signal eq 'standby';
	wait_until($node, 'NOT pg_is_in_recovery()');
	return $node;
}

$primary->safe_psql('postgres', create_table('orders') . 'INSERT INTO orders VALUES (1);');

# ---- an asynchronous purge is durable before its files are deleted ----

$primary->safe_psql('postgres', create_table('purged') . q{INSERT INTO purged VALUES (1);
	DROP FOREIGN TABLE purged;
	INSERT INTO lake.deletion_queue (server, path, kind) VALUES ('no_server', 'x', 'data');});
my $purger = open_session($primary,
	"SET synchronous_commit = off; BEGIN; SELECT lake.drop_table('lake', 'shop.purged', true);");
my $cleaner = open_session($primary, "BEGIN; $process_now");
do_sql($purger, 'COMMIT;');
like(do_sql($cleaner, $process_now), qr/^t\|t/, 'a second run in one transaction deletes the files');
$primary->stop('immediate');
$primary->start;
is(sql($primary, "SELECT table_name FROM lake.tables('lake')"), 'orders', '... and the purge survives a crash');
$primary->safe_psql('postgres', 'DELETE FROM lake.deletion_queue');

# ---- backups, after which the table is rewritten and its history expires ----

my $backup_metadata = metadata_location($primary, 'orders');
$primary->command_ok([ 'pg_dump', '-Fc', '--include-foreign-data=lake', '-f', "$temp/full", 'postgres' ], 'dump with data');
$primary->command_ok([ 'pg_dump', '-Fc', '-f', "$temp/catalog", 'postgres' ], 'dump');
$primary->backup('base');
is(sql($primary, "TRUNCATE orders; INSERT INTO orders VALUES (2); $expire
	SELECT deleted, kept > 0 FROM lake.process_deletions()"), '0|t', 'expired files wait for the delay');

# ---- restoring a dump ----

$primary->safe_psql('postgres', "CREATE DATABASE $_") foreach qw(restored whole rebuilt);
$primary->command_ok([ 'pg_restore', '-e', '-d', 'restored', "$temp/catalog" ], 'restore');
is(sql($primary, $rows, 'restored'), '1', 'the copy has the rows of the dump');
like(sql($primary, "BEGIN; $_", 'restored'), $no_write, '... and rejects ' . substr($_, 0, 26))
	foreach 'INSERT INTO orders VALUES (0)', 'UPDATE orders SET id = 0', 'DELETE FROM orders', 'TRUNCATE orders',
	"SELECT lake.create_tag('orders', 't')", q{SELECT lake.set_properties('orders', '{"a": "b"}')},
	create_table('other');
is(sql($primary, "$claim INSERT INTO orders VALUES (3); $rows", 'restored'), '1,3', 'it writes once claimed');
like(sql($primary, $expire, 'restored'), qr/55000.*database "postgres" may still need/,
	'it cannot delete files while the original exists');
like(sql($primary, "SELECT lake.remove_orphan_files('orders', dry_run => false)"),
	qr/55000.*written by database "restored"/s, '... nor can the original');
like(sql($primary, $process_now), qr/^f\|t.*written by database "restored"/s, '... not even what it had queued');
wait_unused($primary, 'restored');
is(sql($primary, "DROP DATABASE restored; $claim $expire"), '', '... until the copy is gone');

# ---- restoring a dump with data ----

$primary->command_fails_like([ 'pg_restore', '-d', 'whole', "$temp/full" ], qr/cannot write to lake tables/,
	'restoring both the catalog and the rows fails');
is(sql($primary, $rows, 'whole'), '1', '... instead of doubling the rows');
$primary->safe_psql('rebuilt', "CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/new');" . create_table('orders'));
$primary->command_ok([ 'pg_restore', '--data-only', '--table=orders', '-d', 'rebuilt', "$temp/full" ],
	'the rows load into a new warehouse');
is(sql($primary, $rows, 'rebuilt'), '1', '... once');
wait_unused($primary, 'rebuilt');
$primary->safe_psql('postgres', 'CREATE DATABASE cloned TEMPLATE rebuilt');
like(sql($primary, 'INSERT INTO orders VALUES (0)', 'cloned'), $no_write, 'a copy of a template cannot write');

# The original has not written since it was copied.
$primary->safe_psql('cloned', "$claim TRUNCATE orders");
wait_unused($primary, 'cloned');
$primary->safe_psql('postgres', 'CREATE DATABASE recloned TEMPLATE cloned; DROP DATABASE cloned');
like(sql($primary, "$claim $_", 'recloned'), qr/55000.*database "rebuilt" may still need/,
	'a claimed copy of a copy cannot delete files that an idle original needs') foreach $expire, $process_now;
is(sql($primary, "BEGIN; UPDATE lake.catalog_identity SET copied_from = NULL; $claim $expire ROLLBACK", 'recloned'),
	'', '... unless copied_from is cleared');
is(sql($primary, "DROP DATABASE rebuilt; $expire $process_now", 'recloned'), 't|f', '... or the original is dropped');
wait_unused($primary, 'recloned');
$primary->safe_psql('postgres', 'DROP DATABASE recloned');

# The rows of schema "app" are restored before those of lake.catalog_identity.
$primary->safe_psql('postgres', "CREATE DATABASE $_") foreach qw(files files_copy);
$primary->safe_psql('files', "CREATE EXTENSION lakefdw; CREATE SCHEMA app; SET search_path = app;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$temp/files');"
	. create_table('orders') . '; INSERT INTO orders VALUES (1)');
$primary->command_ok([ 'pg_dump', '-Fc', '--include-foreign-data=lake', '-f', "$temp/files.dump", 'files' ],
	'dump of a file catalog');
$primary->command_fails_like([ 'pg_restore', '-d', 'files_copy', "$temp/files.dump" ], qr/dump is being restored/,
	'restoring its rows fails');
is(sql($primary, 'TABLE app.orders', 'files'), '1', '... and leaves the original unchanged');
is(sql($primary, "$claim SET check_function_bodies = off; SET row_security = off;
	INSERT INTO app.orders VALUES (2)", 'files'), '', 'a claim allows loading a dump');
wait_unused($primary, $_) foreach qw(files files_copy);
$primary->safe_psql('postgres', "DROP DATABASE $_") foreach qw(files files_copy);
$primary->stop;

# ---- restoring a base backup ----

my $node = start_copy('archive', $primary, 'recovery');
like(sql($node, 'INSERT INTO orders VALUES (0)'), $no_write, 'recovery to the end of WAL needs a claim');
$node->restart;
like(sql($node, $process_now), $no_delete, '... and cannot delete after a restart either');
$node->stop;
$node = start_copy('pitr', $primary, 'recovery', 'recovery_target = immediate', 'recovery_target_action = promote');
$node->restart;
is(sql($node, $rows), '1', 'point-in-time recovery finds its files');
like(sql($node, 'INSERT INTO orders VALUES (0)'), $no_write, '... and needs a claim');
rename $backup_metadata, "$temp/metadata" or BAIL_OUT("rename: $!");
like(sql($node, $rows), qr/58P01.*\nHINT: .*lake\.claim_catalog/, 'a table whose metadata file is gone');
is(sql($node, "$claim INSERT INTO orders VALUES (4); $rows"), '1,4', '... is repaired by the claim');
rename "$temp/metadata", $backup_metadata or BAIL_OUT("rename: $!");
$node->stop;

# ---- failover to a standby that lags ----

my $standby = start_copy('standby', $primary, 'standby');
is(sql($standby, "INSERT INTO orders VALUES (5); $rows"), '1,5', 'a promoted standby reads and writes');
$standby->restart;
is(sql($standby, "DELETE FROM orders WHERE id = 1; $rows"), '5', '... also after a restart');
like(sql($standby, $expire), $no_delete, '... but does not delete');
$standby->backup('base');
$node = start_copy('clone', $standby, '');
like(sql($node, 'INSERT INTO orders VALUES (0)'), $no_write, 'a clone of it cannot write');
$node->stop;
is(sql($standby, "$claim $expire $process_now $rows"), "t|f\n5", 'the standby deletes once claimed');

# ---- pg_upgrade ----

# Some builds of PostgreSQL store column options that they cannot restore.
$standby->safe_psql('postgres', 'UPDATE pg_attribute SET attoptions = NULL WHERE attoptions IS NOT NULL');
my $bindir = sql($standby, "SELECT setting FROM pg_config WHERE name = 'BINDIR'");
$standby->stop;
$node = PostgreSQL::Test::Cluster->new('upgraded');
init_node($node);
$node->append_conf('postgresql.conf', 'autovacuum = off');
chdir $temp or BAIL_OUT("chdir: $!");
command_ok([ 'pg_upgrade', '--no-sync', '-b', $bindir, '-B', $bindir, '-d', $standby->data_dir, '-D', $node->data_dir,
		'-s', $node->host, '-p', $standby->port, '-P', $node->port ], 'pg_upgrade');
chdir '/';
$node->start;
is(sql($node, "UPDATE orders SET id = 6; $rows"), '6', 'an upgraded cluster writes');
like(sql($node, $expire), $no_delete, '... but does not delete');
is(sql($node, "$claim $expire $process_now $rows"), "t|f\n6", '... until claimed');
$node->stop;

# ---- a disk snapshot, which has the same inodes under another path ----

my $snapshot = PostgreSQL::Test::Cluster->new('snapshot');
rename $node->data_dir, $snapshot->data_dir or BAIL_OUT("rename: $!");
$snapshot->append_conf('postgresql.conf', 'port = ' . $snapshot->port);
$snapshot->start;
is(sql($snapshot, "UPDATE orders SET id = 7; $rows"), '7', 'a disk snapshot writes');
like(sql($snapshot, $expire), $no_delete, '... but does not delete');
$snapshot->stop;
rename $snapshot->data_dir, $node->data_dir or BAIL_OUT("rename: $!");
$node->append_conf('postgresql.conf', 'port = ' . $node->port);
$node->start;
like(sql($node, $expire), qr/55000.*written by another database/s, '... and the original notices its commit');
$node->stop;
done_testing();
