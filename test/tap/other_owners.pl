# Cleanup keeps the files of forks, and is not concerned with other tables.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('primary', settings => [ 'lakefdw.deletion_delay = 0' ]);

sub sql { return $node->safe_psql('postgres', $_[0]); }
sub messages { return ($node->psql('postgres', join(';', @_)))[2]; }
sub append { return sql("INSERT INTO $_[0] VALUES (1);" x $_[1]); }
sub current { return metadata_location($node, $_[0]) =~ s/^file://r; }
sub data_files { return scalar grep { /\.parquet$/ } all_files($node, $_[0]); }
sub process { return messages("SELECT lake.process_deletions('lake')"); }
sub overwrite { unlink $_[0]; return write_file(@_); }

sub create
{
	my ($name, $options) = @_;

	sql("CREATE FOREIGN TABLE $name (id int) SERVER lake OPTIONS (namespace 'db', \"table\" '$name',
		create_if_missing 'true', location '$node->{warehouse}/db/$name' ${\($options // '')})");
	return;
}

sub expire_rows
{
	return sql("TRUNCATE $_[0]; SELECT lake.expire_snapshots('$_[0]', clock_timestamp(), 1)");
}

# ---- forks ----

foreach my $version (1, 2)
{
	my $table = "fork$version";
	my @forks = map { "$node->{warehouse}/db/$table/metadata/0000$_-fork.metadata.json" } 2, 3;

	# Another catalog registers version 1, and commits twice.
	create($table, ", format_version '$version'");
	append($table, 1);
	my $text = slurp(current($table));
	append($table, 20);
	expire_rows($table);
	write_file($forks[0], $text);
	write_file($forks[1], $text =~ s/("metadata-file" ?: ?")[^"]*/$1$forks[0]/r);
	like(process(), qr/00003-fork/, "version $version: a fork outlives our metadata and snapshots");
	is(data_files($table), 21, "... and keeps the table's files");
	like(messages("SELECT lake.drop_table('lake', 'db.$table', purge => true)"),
		qr/00003-fork.* not in the table's history/, '... and prevents a purge');
	unlink $forks[1];
	is(process() . data_files($table), 0, '... but a single file does not');
}

# Another engine commits to our catalog.  Its file is queued when it leaves the log.
create('shared');
append('shared', 1);
my $theirs = "$node->{warehouse}/db/shared/metadata/00001-theirs.metadata.json";
rename current('shared'), $theirs;
sql("UPDATE lake.iceberg_tables SET metadata_location = '$theirs' WHERE table_name = 'shared'");
append('shared', 20);
expire_rows('shared');
is(messages("SELECT lake.remove_orphan_files('shared')") . process() . data_files('shared'), 0,
	"another engine's commit to our catalog is not a fork");

# ---- damaged tables ----

create($_) foreach 'healthy', 'damaged';
append('damaged', 2);
my %parts = (
	'metadata file' => current('damaged'),
	'manifest list' => sql("SELECT min(manifest_list) FROM lake.snapshots('damaged')"),
	'manifest' => sql("SELECT min(path) FROM lake.manifests('damaged')"));

foreach my $part (sort keys %parts)
{
	my $file = $parts{$part} =~ s/^file://r;
	my $intact = slurp($file);

	append('healthy', 1);
	expire_rows('healthy');
	overwrite($file, '{');
	is(process() . data_files('healthy'), 0, "a corrupt $part does not stop the cleanup of another table");
	overwrite($file, $intact);
}

append('damaged', 1);
expire_rows('damaged');
unlink sql("SELECT manifest_list FROM lake.snapshots('damaged')") =~ s/^file://r;
like(process(), qr/manifest list of lake table "db.damaged" is missing/, 'a damaged table keeps its own files');

# A slow check, and files that must be kept, make the worker come back later.
my $delay = "SELECT poll_at > now() + interval '%s' FROM lake_private.maintenance_schedule WHERE relid = 0";
sql("UPDATE lake.deletion_queue SET queued_at = queued_at - interval '1 day'");
messages("SET lakefdw.deletion_delay = '10h'", "CALL lake.maintain('healthy')");
is(sql(sprintf $delay, '30min'), 't', 'kept files do not shorten the interval');
sql('DELETE FROM lake.deletion_queue');
append('healthy', 1);
expire_rows('healthy');

my ($adopter, $keeper) = map { open_session($node) } 1 .. 2;
do_sql($adopter,
	"BEGIN; SELECT FROM lake.register_table('lake', 'db.adopted', '${\ current('healthy')}');");
is(sql("SET lock_timeout = '1min'; SELECT deleted FROM lake.process_deletions()"),
	0, 'the deletion skips a table that is being registered');
do_sql($adopter, 'ROLLBACK;');

# Only the check of a dropped table looks for a placeholder, so this lock slows down just that.
sql("CREATE FOREIGN TABLE purged (a int) SERVER lake OPTIONS (create_if_missing 'true');
	DROP FOREIGN TABLE purged; SELECT lake.drop_table('lake', 'public.purged', purge => true)");
do_sql($adopter, 'BEGIN; LOCK lake_private.table_placeholders;');
send_sql($keeper, "SET client_min_messages = warning;
	SET lakefdw.maintenance_lock_timeout = '10min'; CALL lake.maintain('healthy');");
wait_blocked($node, $keeper) or die 'the check does not wait';
do_sql($adopter, 'SELECT pg_sleep(0.3); ROLLBACK;');
is(result_of($keeper) . data_files('healthy'), 0, 'a later deletion succeeds');
is(sql(sprintf $delay, '15s'), 't', '... and the slow check is not repeated after one naptime');

# ---- open transactions ----

append('healthy', 1);
my $reader = open_session($node, 'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT;');
expire_rows('healthy');
like(sql("SELECT deletion_blocked_by FROM lake.table_health('healthy')"), qr/open transaction/,
	'lake.table_health shows that a snapshot holds the files back');
do_sql($reader, "COMMIT; BEGIN; CREATE FOREIGN TABLE plain (id int) SERVER lake
	OPTIONS (format 'parquet', location '$node->{warehouse}/db/healthy/data');");
like(process(), qr/also read by a foreign table/, 'an uncommitted foreign table keeps the files');
do_sql($reader, 'ROLLBACK;');
is(process() . data_files('healthy'), 0, '... until it is rolled back');

# A Delta table is recorded under its format and location, which no catalog entry may imitate.
sql('CREATE SCHEMA delta; CREATE TABLE delta.x (id int) USING iceberg');
like(messages($_), qr/namespace "delta" cannot contain a slash/, 'reserved name: ' . substr($_, 0, 26))
  foreach 'ALTER TABLE delta.x RENAME TO "/d"', "SELECT lake.rename_table('lake', 'delta.x', 'delta./d')",
  "SELECT lake.register_table('lake', 'delta./d', '" . current('healthy') . "')",
  qq{CREATE FOREIGN TABLE delta."/d" (id int) SERVER lake
	OPTIONS (create_if_missing 'true', location '$node->{warehouse}/d')};
like(messages('ALTER TABLE delta.x RENAME TO ".."'), qr/invalid table name/, 'RENAME rejects what CREATE does');

done_testing();
