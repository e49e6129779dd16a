# A canceled statement ends promptly, whatever the scan is doing.  The aim is 100 ms,
# and the test allows a second.  It measures the backend's CPU time, which does not
# depend on the load of the machine.
use strict;
use warnings;
use File::Copy;
use Lake;
use LakeWrite;
use POSIX ();
use PostgreSQL::Test::Utils;
use Test::More;

my $dir = lake_copy();
my $leaf = "$dir/nested/deep/leaf";
my $data = only_file("$leaf/data/*.parquet");
my $manifest = only_file("$leaf/metadata/*-m0.avro");
my $list = only_file("$leaf/metadata/snap-*.avro");

# ---- files that keep a scan busy ----

# Encodes a struct in Thrift's compact protocol.  Each argument is a field,
# [id, type, value], in ascending order of id.
sub thrift
{
	my $out = '';
	my $last = 0;

	foreach my $field (@_)
	{
		my ($id, $type, $value) = @$field;
		$out .= chr($id - $last << 4 | { int => 5, long => 6, text => 8,
			list => 9, struct => 12 }->{$type});
		$out .= $type eq 'int' || $type eq 'long' ? zigzag($value)
			: $type eq 'text' ? varint(length $value) . $value : $value;
		$last = $id;
	}
	return $out . "\0";
}

sub structs { return chr(@_ << 4 | 12) . join('', @_); }

# Returns a data page that repeats the integer 1 $rows times.  With PLAIN
# encoding (0), that is all.  With RLE_DICTIONARY (8), the page is a single run
# and is preceded by a dictionary page.
sub page
{
	my ($rows, $encoding) = @_;
	my $dictionary = pack 'l<', 1;
	# Bit width 1, followed by one run of zeros.
	my $values = $encoding == 8 ? "\1" . varint($rows << 1) . "\0"
		: $dictionary x $rows;
	my $head = thrift([ 1, int => 0 ], [ 2, int => length $values ],
		[ 3, int => length $values ],
		[ 5, struct => thrift([ 1, int => $rows ], [ 2, int => $encoding ],
			[ 3, int => 3 ], [ 4, int => 3 ]) ]);

	return $head . $values if $encoding == 0;
	return (thrift([ 1, int => 2 ], [ 2, int => 4 ], [ 3, int => 4 ],
		[ 7, struct => thrift([ 1, int => 1 ], [ 2, int => 0 ]) ]) .
		$dictionary, $head . $values);
}

# Builds a Parquet file with one row group and one column, "id", from its
# pages.
sub parquet
{
	my ($rows, $dictionary, $pages) = @_;
	my $start = 4 + length $dictionary;
	my @chunk = ([ 1, int => 1 ], [ 2, list => "\x25" . zigzag(0) . zigzag(8) ],
		[ 3, list => "\x18\x02id" ], [ 4, int => 0 ], [ 5, long => $rows ],
		[ 6, long => length($dictionary) + length $pages ],
		[ 7, long => length($dictionary) + length $pages ],
		[ 9, long => $start ]);
	push @chunk, [ 11, long => 4 ] if length $dictionary;
	my $footer = thrift([ 1, int => 1 ],
		[ 2, list => structs(
			thrift([ 4, text => 'table' ], [ 5, int => 1 ]),
			thrift([ 1, int => 1 ], [ 3, int => 0 ], [ 4, text => 'id' ],
				[ 9, int => 1 ])) ],
		[ 3, long => $rows ],
		[ 4, list => structs(thrift(
			[ 1, list => structs(thrift([ 2, long => 0 ],
				[ 3, struct => thrift(@chunk) ])) ],
			[ 2, long => length $pages ], [ 3, long => $rows ])) ]);

	return "PAR1$dictionary$pages$footer" . pack('V', length $footer) . 'PAR1';
}

# ---- the tests ----

my $node = lake_node('cancel');
$node->safe_psql('postgres', import_lake($dir, 'nested.deep', 'shop'));

# Returns the user and system time of a session's backend, in seconds.
sub cpu_time
{
	my ($session) = @_;
	my @fields = split ' ', slurp("/proc/$session->{pid}/stat") =~ s/.*\)//sr;

	return ($fields[11] + $fields[12]) / POSIX::sysconf(POSIX::_SC_CLK_TCK);
}

# Cancels a statement.  It runs in a loop, so that it cannot finish first.
sub is_canceled
{
	my ($name, $sql) = @_;
	my $session = open_session($node);
	my $start = cpu_time($session);

	send_sql($session, "DO \$\$ BEGIN LOOP EXECUTE '$sql'; ROLLBACK; END LOOP; END \$\$;");
	poll("$name to run", sub { cpu_time($session) > $start + 0.3 });
	kill 'INT', $session->{pid};
	$start = cpu_time($session);
	like(result_of($session), qr/canceling statement due to user request/, "$name: is canceled");
	cmp_ok(cpu_time($session) - $start, '<', 1, '... promptly');
	is(do_sql($session, 'SELECT count(*) FROM shop.events;'), 432, '... and the session is still usable');
	$session->{handle}->finish;
	return;
}

my $good = slurp($data);

# 20 pages, each a single run of 2 billion rows.  The bounds in the manifest
# are still 1 and 2.  A full scan would take far longer than the test allows.
my ($dictionary, $page) = page(2000000000, 8);
write_file($data, parquet(40000000000, $dictionary, $page x 20));
is($node->safe_psql('postgres',
		'SELECT count(*) FROM (SELECT id FROM deep.leaf WHERE id = 1 LIMIT 9) l'),
	9, 'a file with long runs is readable');
like(($node->psql('postgres', 'SET statement_timeout = 300; SELECT sum(id) FROM deep.leaf'))[2],
	qr/canceling statement due to statement timeout/, 'a timeout cancels the scan');
is_canceled('an aggregate', 'SELECT sum(id) FROM deep.leaf');
is_canceled('a pushed-down filter', 'SELECT id FROM deep.leaf WHERE id > 1');
is_canceled('a local filter',
	'SELECT id FROM deep.leaf WHERE id % 7 = 3');
is_canceled('a large OFFSET',
	'SELECT id FROM deep.leaf OFFSET 39999999999');
is_canceled('the inner side of a join', 'SELECT count(*) FROM shop.events e, LATERAL
	(SELECT id FROM deep.leaf WHERE id > 1 + 0 * e.id) l');

# Each row has the same dictionary entry of 16 MiB.
copy("$ENV{LAKE_DIR}/../reader/long_values.parquet", $dir) or BAIL_OUT("long_values.parquet: $!");
$node->safe_psql('postgres', "CREATE FOREIGN TABLE long_values (s bytea) SERVER lake
	OPTIONS (format 'parquet', location '$dir/long_values.parquet')");
is_canceled('a top-N scan of long values', 'SELECT s FROM long_values ORDER BY s LIMIT 1');
is_canceled('ANALYZE of long values', 'ANALYZE long_values');

# One table under 3,000 names.
mkdir "$dir/many" or BAIL_OUT("many: $!");
symlink $leaf, "$dir/many/t$_" or BAIL_OUT("t$_: $!") for 1 .. 3000;
is_canceled('an import', 'IMPORT FOREIGN SCHEMA many FROM SERVER lake INTO public');

# Pages of 40 MB, which must be read in full.
my $plain = page(10000000, 0);
write_file($data, parquet(80000000, '', $plain x 8));
is_canceled('large pages', 'SELECT sum(id) FROM deep.leaf');
write_file($data, $good);

# A manifest that lists the same small file 300,000 times.
my $entry = slurp($manifest);
my $listed = slurp($list);
write_file($manifest, repeat_records($entry, 300000));
is($node->safe_psql('postgres', 'SELECT count(id) FROM
		(SELECT id FROM deep.leaf LIMIT 9) l'), 9,
	'a manifest with many files is readable');
is_canceled('many files', 'SELECT sum(id) FROM deep.leaf');
# Parallel workers must exit with their leader.
is_canceled('a parallel scan of many files', 'SET parallel_setup_cost = 0;
	SET min_parallel_table_scan_size = 0; SELECT sum(id) FROM deep.leaf');
is($node->safe_psql('postgres', "SELECT count(*) FROM pg_stat_activity
		WHERE backend_type = 'parallel worker'"), 0, 'no worker is left');
is_canceled('a parameterized scan of many files', 'SET enable_hashjoin = off;
	SET enable_mergejoin = off; SELECT count(*) FROM generate_series(1, 9) g
	LEFT JOIN deep.leaf ON id = g % 3');
# ANALYZE samples by the row counts in the manifest: two rows per file.
is_canceled('ANALYZE', 'ANALYZE deep.leaf');
is_canceled('many files without a matching row',
	'SELECT id FROM deep.leaf WHERE id + 0 = 7 AND id <> 1');
# 3 million manifest entries, and then 60 million that are all pruned.
write_file($list, repeat_records($listed, 10));
is_canceled('planning', 'EXPLAIN SELECT id FROM deep.leaf');
write_file($list, repeat_records($listed, 200));
is_canceled('planning with a condition', 'SELECT id FROM deep.leaf WHERE id > 5');
is_canceled('estimating', 'EXPLAIN SELECT id FROM deep.leaf WHERE id > 5');
write_file($list, $listed);
write_file($manifest, $entry);

is($node->safe_psql('postgres', 'SELECT sum(id) FROM deep.leaf'), 3,
	'the restored table is readable');
$node->stop;
done_testing();
