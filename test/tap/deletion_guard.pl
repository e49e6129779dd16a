# The last checks before a deletion keep a table's files if the earlier ones have failed.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('guard', injection_points => 1);

sub sql { return $node->safe_psql('postgres', $_[0]); }
sub current { return metadata_location($node, $_[0]) =~ s/^file://r; }

foreach my $name ('t', 'u')
{
	sql("CREATE FOREIGN TABLE $name (id int) SERVER lake OPTIONS (namespace 'db', \"table\" '$name',
		create_if_missing 'true', location '$node->{warehouse}/db/$name')");
}

# The queue names files that are in use, and the search for references finds nothing.
sql("INSERT INTO t VALUES (1); INSERT INTO t VALUES (2); SELECT lake.expire_snapshots('t', now())");
my $data = sql("SELECT min(file_path) FROM lake.files('t')");
sql("UPDATE lake.deletion_queue SET path = CASE kind WHEN 'metadata' THEN '" . current('t') . "' ELSE '$data' END");
my (undef, undef, $warnings) = $node->psql('postgres',
	"SET lakefdw.injection_fault = 'references EIO'; SELECT lake.process_deletions()");
like($warnings, qr/refusing to delete a file, because it is the current version/, 'the current version is kept');
like($warnings, qr/refusing to delete a file, because the files of its table have not been listed/, 'so is a data file');
is($node->psql('postgres', 'SELECT sum(id) FROM t', stdout => \my $sum), 0, 'the table is readable');
is($sum, 3, '... and complete');

# A commit takes a file for superseded if its number is below that of the log's first entry.
sql("SET lakefdw.metadata_deletion_delay = '1h'; SET lakefdw.deletion_delay = '1h';" . 'INSERT INTO u VALUES (1);' x 20);
my $renumbered = current('u') =~ s{/\d+(-[^/]*)$}{/00001$1}r;
append_to_file($renumbered, slurp_file(current('u')));
sql("UPDATE lake.iceberg_tables SET metadata_location = '$renumbered' WHERE table_name = 'u';
	UPDATE lake.deletion_queue SET path = '$renumbered' WHERE table_name = 'u'");
sql('INSERT INTO u VALUES (1)');
ok(-f $renumbered, 'a commit keeps the version that it builds on');
like(slurp_file($node->logfile), qr/superseded metadata files of foreign table "public.u": refusing to delete/, '... and logs that');

done_testing();
