# Compaction succeeds whatever commits before it, and never changes the rows.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $support = "$ENV{LAKE_DIR}/..";
$ENV{LAKE_WORK} = PostgreSQL::Test::Utils::tempdir();
$ENV{LAKE_DIR} = PostgreSQL::Test::Utils::tempdir();
system_or_bail('tar', '-xzf', "$support/races.tar.gz", '-C', $ENV{LAKE_DIR});

my $node = write_node('compaction_races');
$node->safe_psql('postgres', 'DROP EXTENSION lakefdw CASCADE');
$node->safe_psql('postgres', slurp("$support/lake_tables.sql") . slurp("$support/races.sql"));
my ($compactor, $other) = map { open_session($node) } 1 .. 2;
my $all = q{options => '{"rewrite-all": true}'};

# Runs SQL that must succeed without a warning.
sub run
{
	my $output = do_sql(@_);

	die "$_[1]: $output" if $output =~ /ERROR|WARNING/;
	return $output;
}

# Returns the last operation and the numbers of data and delete files.
sub layout
{
	return run($other, "
		SELECT (SELECT operation FROM lake.snapshots('$_[0]') WITH ORDINALITY
				ORDER BY committed_at DESC, ordinality DESC LIMIT 1),
			count(*) FILTER (WHERE content = 0), count(*) FILTER (WHERE content > 0)
		FROM lake.files('$_[0]');");
}

# ---- every kind of concurrent commit, including Spark's ----

# Compacts t_rc by binpack and t_rr by sorting.  The operations in $before are
# committed first, and $during before the compaction commits.
sub race
{
	my ($version, $before, $during, $call) = @_;
	my $tables = "'t_rc', 't_rr'";

	$call //= "lake.rewrite_data_files('t_rc', $all), lake.rewrite_data_files('t_rr', 'sort', 'id DESC', $all)";
	run($other, "CALL create_races($version, 'merge-on-read', 'serializable');");
	run($other, "CALL first('$_', $tables);") foreach @$before;
	run($compactor, "BEGIN; SELECT $call;");
	my $rows = run($other, "CALL first('$during', $tables); TABLE race_rows;");
	my $output = do_sql($compactor, 'COMMIT;');

	$output = '' if $during eq 'upgrade' && $output =~ /compaction skipped/ && $output !~ /ERROR/;
	is($output . run($other, 'TABLE race_rows;'), $rows, "v$version: $during after (@$before)");
	return layout('t_rc') . ' ' . layout('t_rr');
}

race(2, [], $_) foreach qw(append_match cow_update truncate mor_update_row upsert compact
	overwrite rewrite_manifests expire_later rollback add_column add_partition_field upgrade);
race(1, [], $_) foreach qw(cow_delete delete_file);
foreach my $version (2, 3)
{
	is(race($version, ['mor_delete_same'], 'mor_delete_both'), 'replace|2|1 replace|2|0',
		'deletes are carried over by binpack, and applied by sorting again');
	is(race($version, [], 'equality_delete'), 'replace|2|1 replace|2|1',
		'a concurrent equality delete is kept');
	is(race($version, ['equality_delete'], 'append_other'), 'replace|3|0 replace|3|0',
		'an earlier equality delete is dropped');
	race($version, ['equality_delete'], 'mor_delete_third');
	race($version, [$_], 'rollback') foreach qw(mor_delete_row equality_delete);
	race($version, [], 'delete_file');
	race($version, ['add_partition_field'], $_) foreach qw(equality_delete mor_delete_row);
	is(run($other, "SELECT DISTINCT spec_id FROM lake.files('t_rc');"), 1,
		'data has moved to the current spec');
}

my $merge = "lake.rewrite_position_delete_files('t_rc', $all)";
foreach my $during (qw(mor_delete_same cow_update_other rollback append_other))
{
	race(2, [qw(mor_delete_third mor_delete_other)], $during, $merge);
	race(2, [qw(mor_delete_third mor_delete_other upgrade)], $during, $merge);
}
is(run($other, "SELECT DISTINCT file_format FROM lake.delete_files('t_rc');"), 'PUFFIN',
	'position deletes have become deletion vectors');

# ---- a delete at each step, with several output files ----

sub fill
{
	my ($name, $version) = @_;

	run($other, "
		CREATE FOREIGN TABLE $name (id int, t text) SERVER lake OPTIONS
			(namespace 'db', \"table\" '$name', create_if_missing 'true', format_version '$version');
		ALTER FOREIGN TABLE $name ADD _row_id bigint;");
	run($other, "INSERT INTO $name (id, t) SELECT g, md5(g::text) FROM generate_series($_, 6000, 4) g;")
		foreach 1 .. 4;
	return;
}

sub digest { return "SELECT count(*), sum(hashtext(r::text)) FROM $_[0] r;"; }

# Returns how many data and delete files on disk are in no snapshot.
sub unreferenced
{
	my ($name) = @_;
	my @files = map { glob "$ENV{LAKE_WORK}/db/$name-*/data/$_" } '*', '.??*';

	return @files - run($other, "SELECT count(DISTINCT file_path)
		FROM lake.snapshots('$name') s, lake.files('$name', s.snapshot_id);");
}

my $split = q{options => '{"rewrite-all": true, "target-file-size-bytes": 40000}'};
my $round = 0;

foreach my $version (2, 3)
{
	my $name = "steps$version";
	my $delete = sub {
		$round++;
		return run($other, "DELETE FROM $name WHERE id % 97 = $round;" . digest($name));
	};

	fill($name, $version);
	foreach my $strategy ("'binpack'", "'sort', 't'")
	{
		foreach my $point (qw(rewrite-file before-swap))
		{
			run($other, "SELECT pg_advisory_lock(hashtext('$point'));");
			send_sql($compactor, "SET lakefdw.injection_point = '$point';
				SELECT added_data_files_count > 0 FROM lake.rewrite_data_files('$name', $strategy, $split);");
			wait_blocked($node, $compactor);
			my $rows = $delete->();
			run($other, 'SELECT pg_advisory_unlock_all();');
			is(result_of($compactor) . run($other, digest($name)), "t$rows",
				"v$version: $strategy with a delete at $point");
			like(layout($name), qr/^replace\|[2-9]/, 'the compaction was committed');
		}
	}

	# In READ COMMITTED, each statement rebases the compaction.
	run($compactor, "BEGIN; SELECT lake.rewrite_data_files('$name', $split); SAVEPOINT s;");
	is($delete->(), run($compactor, 'ROLLBACK TO s;' . digest($name)), 'rebased') foreach 1 .. 2;
	run($compactor, "SELECT lake.rewrite_data_files('$name', $split);");
	is($delete->(), run($compactor, 'COMMIT;' . digest($name)), 'two compactions in a transaction');

	run($compactor, "BEGIN; SELECT lake.rewrite_data_files('$name', 'sort', 'id', $split);");
	is($delete->(), run($compactor, digest($name)), 'sorted again') foreach 1 .. 2;
	my $rows = $delete->();
	like(do_sql($compactor, 'COMMIT;'), qr/WARNING.*compaction skipped/, 'replanning is limited');
	is(run($other, digest($name)), $rows, 'a skipped group keeps its rows');

	run($compactor, "BEGIN; SELECT lake.rewrite_data_files('$name', 'sort', 'id', $split);
		DELETE FROM $name WHERE id = 97;");
	$delete->();
	like(do_sql($compactor, 'COMMIT;'), qr/40001/, 'a delete from replanned files conflicts');

	run($compactor, "BEGIN; INSERT INTO $name (id) VALUES (-1); SELECT lake.rewrite_data_files('$name', $split);");
	run($other, "INSERT INTO $name (id) VALUES (-2);");
	is(run($compactor, "COMMIT; SELECT count(DISTINCT coalesce(_row_id, id)) FROM $name WHERE id < 0;"),
		2, 'compacted rows of the same transaction get unique row ids');
	is(unreferenced($name), 0, 'superseded output has been deleted');
}

done_testing();
