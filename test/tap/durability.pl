# Every file of a new table version is durable before the catalog is updated:
# the file is synced, then linked to its final name, and then its directories
# are synced.  With fsync = off, nothing is synced.
use strict;
use warnings;
use File::Basename;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('durability', injection_points => 1, settings => [ 'fsync = on' ]);
my $traced = open_session($node, 'SET lakefdw.injection_trace = on;');
my $other = open_session($node);
my $mor = { map { +"write.$_.mode" => 'merge-on-read' } 'update', 'delete' };

lake_table($node, 'cow');
lake_table($node, 'mor', properties => $mor);
lake_table($node, 'vectors', properties => $mor, version => 3);
lake_table($node, 'parted', partition => '{"source-id":2,"field-id":1000,"transform":"identity","name":"v"}');
lake_table($node, 'spilled', columns => [ id => 'int', t => 'string' ]);

# Returns all files that the current versions of the given tables reference.
sub referenced_files
{
	return map { split /\n/, $node->safe_psql('postgres', "
		SELECT metadata_location FROM lake.iceberg_tables WHERE table_name = '$_';
		SELECT manifest_list FROM lake.snapshots('$_') s JOIN lake.refs('$_') r USING (snapshot_id)
			WHERE r.name = 'main';
		SELECT path FROM lake.manifests('$_');
		SELECT file_path FROM lake.files('$_')") } @_;
}

# Checks a transaction's I/O trace, and returns any ordering violations.
sub order_violations
{
	my ($output, $files) = @_;
	my (%synced, %named, %directory_synced, $committed);
	my $position = 0;
	my $from;
	my @wrong;

	foreach (split /\n/, $output)
	{
		$position++;
		if (/synced (.*)/)
		{
			$synced{$1} = $position;
		}
		elsif (/named (.*)/)
		{
			$from = $1;
		}
		elsif (/as (.*)/)
		{
			$named{$1} = [ $from, $position ];
		}
		elsif (/updated a catalog entry/)
		{
			$committed //= $position;
		}
	}
	return 'the catalog was not updated' if !defined $committed;
	foreach my $file (@$files)
	{
		my $name = basename($file);
		my $directory = dirname($file);
		my ($temporary, $when) = @{ $named{$name} // [ '', 0 ] };

		push @wrong, "$name was not linked" if !$when;
		push @wrong, "$name was linked before it was synced"
			if ($synced{"$directory/$temporary"} // $position + 1) > $when;
		for (; length $directory >= length $node->{warehouse}; $directory = dirname($directory))
		{
			my $at = $synced{$directory} // 0;

			push @wrong, "$directory was not synced between linking $name and the commit"
				if $at < $when || $at > $committed;
		}
	}
	return join "\n", @wrong;
}

# Runs a transaction, and checks that its files were synced in the right order.
sub check_sync_order
{
	my ($name, $sql, @tables) = @_;
	my %before = map { $_ => 1 } map { all_files($node, $_) } @tables;
	my $output = do_sql($traced, $sql);
	my @new = grep { !$before{$_} } referenced_files(@tables);

	unlike($output, qr/ERROR/, "$name is committed");
	cmp_ok(scalar @new, '>=', 2 * @tables, '... with new files');
	is(order_violations($output, \@new), '', '... which were durable before the catalog update');
	return;
}

check_sync_order('INSERT', 'INSERT INTO cow SELECT g, 0 FROM generate_series(1, 10) g;', 'cow');
check_sync_order('copy-on-write', 'UPDATE cow SET v = 1 WHERE id = 3;', 'cow');
check_sync_order('removing a whole file', 'DELETE FROM cow;', 'cow');
check_sync_order('several tables', 'BEGIN; INSERT INTO cow VALUES (1, 1);
	INSERT INTO mor SELECT g, 0 FROM generate_series(1, 10) g;
	INSERT INTO vectors SELECT g, 0 FROM generate_series(1, 10) g; COMMIT;',
	'cow', 'mor', 'vectors');
check_sync_order('position deletes', 'UPDATE mor SET v = 1 WHERE id = 3;', 'mor');
check_sync_order('deletion vectors', 'DELETE FROM vectors WHERE id = 3;', 'vectors');
check_sync_order('new directories', 'INSERT INTO parted VALUES (1, 1), (2, 2), (3, 3);', 'parted');
check_sync_order('spilled rows', "BEGIN; SET LOCAL lakefdw.write_memory = '1MB';
	INSERT INTO spilled SELECT g, repeat(md5(g::text), 40) FROM generate_series(1, 1200) g;
	SELECT count(*) FROM spilled; COMMIT;", 'spilled');
check_sync_order('a new table', 'BEGIN; CREATE FOREIGN TABLE made (id int) SERVER lake
	OPTIONS (namespace \'db\', "table" \'made\', create_if_missing \'true\');
	INSERT INTO made VALUES (1); COMMIT;', 'made');

# ---- a retry, which writes files while the catalog entry is locked ----

my %before = map { $_ => 1 } all_files($node, 'cow');
my $holder = open_session($node);

do_sql($traced, "SET lakefdw.injection_point = 'before-swap';");
do_sql($holder, "SELECT pg_advisory_lock(hashtext('before-swap'));");
send_sql($traced, 'INSERT INTO cow VALUES (5, 5);');
ok(wait_blocked($node, $traced), 'a commit is paused before the catalog update');
$node->safe_psql('postgres', 'INSERT INTO cow VALUES (6, 6)');
do_sql($holder, 'SELECT pg_advisory_unlock_all();');
my $raced = result_of($traced);
# Ignore the files that the other session wrote and synced.
my @mine = grep { !$before{$_} && index($raced, basename($_)) >= 0 } referenced_files('cow');
is(do_sql($traced, "SELECT cas_losses FROM lake.stat_commits WHERE ident = 'db.cow';"), 1,
	'... its first attempt fails');
cmp_ok(scalar @mine, '>=', 3, '... the retry succeeds');
is(order_violations($raced, \@mine), '', '... and its files were durable before the catalog update');
do_sql($traced, "SET lakefdw.injection_point = '';");

# ---- a commit fails if its files cannot be made durable ----

foreach my $fault ([ 'fsync EIO', '58030' ], [ 'link EIO', '58030' ], [ 'link ENOSPC', '58030' ])
{
	my $before = metadata_location($node, 'cow');
	my $files = join ' ', all_files($node, 'cow');

	do_sql($traced, "SET lakefdw.injection_fault = '$fault->[0]';");
	like(do_sql($traced, 'INSERT INTO cow VALUES (7, 7);'), qr/ERROR:  $fault->[1]/, "$fault->[0] is an error");
	do_sql($traced, "SET lakefdw.injection_fault = '';");
	is(metadata_location($node, 'cow'), $before, '... the catalog is unchanged');
	is(join(' ', all_files($node, 'cow')), $files, '... no file is left');
	check_sync_order('the next INSERT', 'INSERT INTO cow VALUES (8, 8);', 'cow');
}

# ---- fsync = off skips all syncs ----

$node->append_conf('postgresql.conf', "fsync = off\n");
$node->reload;
wait_until($node, "current_setting('fsync') = 'off'");
my $fast = open_session($node, 'SET lakefdw.injection_trace = on;');
my $output = do_sql($fast, 'INSERT INTO cow VALUES (9, 9);');
like($output, qr/named .*updated a catalog entry/s, 'a commit succeeds with fsync = off');
unlike($output, qr/synced/, '... without syncing');
is(find_damage($node, 'cow', 'mor', 'vectors', 'parted', 'spilled'), '', 'all tables are complete');
$node->stop;
done_testing();
