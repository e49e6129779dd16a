# A branch or tag cannot be moved to a snapshot whose files are missing.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('restored');
my $session = open_session($node);
sub sql { return do_sql($session, "$_[0];"); }

sub fails_without
{
	my ($kind, $file, @calls) = @_;

	rename $file, "$file.away" or die "$file: $!";
	like(sql("BEGIN; SELECT lake.$_; ROLLBACK"), qr/58P01: .*\Q$file\E/, "missing $kind: $_")
		foreach @calls;
	rename "$file.away", $file or die "$file: $!";
	return;
}

my $newest = "FROM lake.snapshots('t') ORDER BY committed_at DESC LIMIT 1";

lake_table($node, 't',
	properties => { 'write.delete.mode' => 'merge-on-read', 'write.wap.enabled' => 'true' });
sql('INSERT INTO t VALUES (1), (2); DELETE FROM t WHERE id = 2');
my $target = sql("SELECT snapshot_id FROM lake.create_tag('t', 'old')");
my %files = (
	'manifest list' => sql("SELECT manifest_list $newest"),
	'manifest' => sql("SELECT min(path) FROM lake.manifests('t')"),
	'data file' => sql("SELECT file_path FROM lake.files('t') WHERE content = 0"),
	'delete file' => sql("SELECT file_path FROM lake.files('t') WHERE content = 1"));
sql("TRUNCATE t; SELECT lake.create_branch('t', 'b')");
my $time = sql("SELECT committed_at $newest");

fails_without($_, $files{$_},
	"rollback_to_snapshot('t', $target)", "rollback_to_timestamp('t', '$time')",
	"set_current_snapshot('t', ref => 'old')", "fast_forward('t', 'new', 'old')",
	"replace_branch('t', 'b', $target)", "create_branch('t', 'new', $target)",
	"create_tag('t', 'new', $target)")
	foreach sort keys %files;

# A staged snapshot is published by a fast-forward, or by copying its entries.
my %before = map { $_ => 1 } all_files($node, 't');
sql("SET lakefdw.wap_id = 'w'; INSERT INTO t VALUES (3); RESET lakefdw.wap_id");
my $staged = sql("SELECT snapshot_id $newest");
my ($added) = grep { /\.parquet$/ && !$before{$_} } all_files($node, 't');
my @picks = ("publish_changes('t', 'w')", "cherrypick_snapshot('t', $staged)");
fails_without('staged file', $added, @picks);
sql('INSERT INTO t VALUES (4)');
fails_without('staged file after an append', $added, @picks);

unlink $added;
like(sql("BEGIN; INSERT INTO t VALUES (5); SAVEPOINT s; SELECT lake.$picks[0]; ROLLBACK TO s; COMMIT"),
	qr/58P01/, 'an error inside a savepoint');
is(sql('SELECT array_agg(id ORDER BY id) FROM t'), '{4,5}', '... does not affect the rest of the transaction');

foreach my $damage (sub { unlink $_[0] }, sub { truncate $_[0], 10 })
{
	sql('INSERT INTO t VALUES (6)');
	$damage->(sql("SELECT manifest_list $newest")) or die $!;
	is(sql("SELECT FROM lake.rollback_to_snapshot('t', $target); SELECT id FROM t"), '1',
		'a damaged current snapshot can be rolled back');
}

sql("SELECT lake.drop_tag('t', 'old'); INSERT INTO t VALUES (7)");
sql("BEGIN; SELECT lake.rollback_to_snapshot('t', $target)");
$node->safe_psql('postgres', "SELECT lake.expire_snapshots('t', now())");
like(sql('COMMIT'), qr/40001.*has been removed.*HINT:.*lake\.lock_table/s, 'the target expires before the commit');
is(sql('SELECT array_agg(id ORDER BY id) FROM t'), '{1,7}', '... and the table is unchanged');

done_testing();
