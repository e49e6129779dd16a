# Cleanup keeps the files of a copy of the database that is still in use.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('primary', streaming => 1);
my $warehouse = $node->{warehouse};

sub sql { return $node->safe_psql('postgres', $_[0]); }
sub messages { return ($node->psql('postgres', $_[0]))[2]; }
sub append { return sql("INSERT INTO $_[0] VALUES (1);" x $_[1]); }
sub current { return metadata_location($node, $_[0]) =~ s/^file://r; }
sub data_files { return scalar grep { /\.parquet$/ } all_files($node, $_[0]); }
sub process { return messages("SELECT lake.process_deletions('lake')"); }
sub expire_rows { return sql("TRUNCATE $_[0]; SELECT lake.expire_snapshots('$_[0]', clock_timestamp(), 1)"); }

# Creates a table with one row, and returns its data file.
sub create
{
	my ($name) = @_;

	return sql("CREATE FOREIGN TABLE $name (id int) SERVER lake OPTIONS (namespace 'db', \"table\" '$name',
			create_if_missing 'true', location '$warehouse/db/$name');
		INSERT INTO $name VALUES (1);
		SELECT file_path FROM lake.files('$name')") =~ s/^file://r;
}

# ---- a disk snapshot with the same host name and path ----

my $saved = PostgreSQL::Test::Utils::tempdir() . '/data';
my $twin = qr/not in the table's history.*claim_catalog/s;

# Runs a function as the original, and then starts the earlier snapshot in its place.
sub diverge
{
	my ($function) = @_;
	my $data = $node->data_dir;

	$node->stop;
	system_or_bail('rm', '-rf', $saved);
	system_or_bail('cp', '-a', $data, $saved);
	$node->start;
	$function->();
	$node->stop;

	# Like a snapshot, keep the inode of pg_control.
	system_or_bail('find', $data, '-type', 'f', '!', '-name', 'pg_control', '-delete');
	system_or_bail('cp', '-a', "$saved/.", $data);
	$node->start;
	return;
}

create($_) foreach qw(busy quiet);
expire_rows('busy');
diverge(sub { append('busy', 2) });
like(messages("SELECT lake.expire_snapshots('busy')"), $twin, 'consecutive commits reveal a disk snapshot');
append('busy', 12);
like(process(), qr/not in the table's history/, '... even after they have become older than the metadata log');
is(data_files('busy'), 15, "... and keep the table's files");

my $version = current('quiet');
append('quiet', 16);
ok(-e $version, 'commits keep the version that is current in the original');
sql('SELECT lake.claim_catalog()');
is(process() . data_files('busy'), 14, 'a claim resumes deletion');

diverge(sub { append('quiet', 1) });
is(messages("SELECT lake.expire_snapshots('quiet')"), '', 'a single commit may be left over from a crash');

# ---- a claimed copy whose original is still in use ----

create('written');
$node->backup('base');
my $original = $node;
$node = PostgreSQL::Test::Cluster->new('copy');
$node->init_from_backup($original, 'base');
$node->{warehouse} = $warehouse;
$node->start;
sql('SELECT lake.claim_catalog()');
expire_rows('written');
$original->safe_psql('postgres', 'SELECT pg_sleep(0.002); INSERT INTO written VALUES (2)');
like(process(), qr/written by another database/, 'a commit reveals the original');
chmod 0300, "$warehouse/db/written/metadata";
like(process(), qr/Permission denied/, '... and is not overlooked if a listing fails');
chmod 0700, "$warehouse/db/written/metadata";
is($original->safe_psql('postgres', 'SELECT sum(id) FROM written'), 3, '... which keeps its files');
$original->stop;
sql('SELECT lake.claim_catalog()');
is(process() . data_files('written'), 1, '... until the catalog is claimed again');

# ---- an ordinary restart ----

# These tables get versions from before the restart that have left their logs.
my @restarted = map { "restarted$_" } 1 .. 4;
create($_) foreach @restarted;
$node->restart;
append($_, 12) foreach @restarted;
expire_rows('restarted1');
cmp_ok(
	sql("BEGIN; SELECT FROM lake.process_deletions('lake');
		SELECT pg_stat_get_xact_numscans('lake_private.queued_deletions'::regclass); COMMIT") + 0,
	'<', scalar @restarted, 'the whole queue is not read again for each table');

# Commits keep the time of an earlier writer whose clock was ahead.
create('ahead');
$version = current('ahead');
my $later = 1000 * (time() + 3600);
my $text = slurp($version) =~ s/("last-updated-ms" ?: ?)\d+/$1$later/r;
unlink $version;
write_file($version, $text);
$node->restart;
append('ahead', 12);
is(messages("SELECT lake.expire_snapshots('ahead')"), '', 'a queued version is our own, whatever its time');

done_testing();
