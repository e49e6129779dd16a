# lakefdw.max_file_memory stops files that expand to a great deal of memory, but
# not work whose memory has another limit.
use strict;
use warnings;
use File::Copy;
use IO::Socket::INET;
use Lake;
use POSIX ();
use Test::More;

my $dir = lake_copy();
my $node = lake_node('budget', "shared_preload_libraries = 'lakefdw'");
my $small = "SET lakefdw.max_file_memory = '16MB';";

sub exceeds_budget
{
	my ($sql, $name) = @_;
	my (undef, undef, $stderr) =
	  $node->psql('postgres', "\\set VERBOSITY verbose\n$small $sql");

	like($stderr, qr/54000: .* exceeds lakefdw\.max_file_memory \(16384 kB\)/, $name);
}

sub fits_budget
{
	my ($sql, $expected, $name) = @_;

	is($node->safe_psql('postgres', "$small $sql"), $expected, $name);
}

# Applies a function to the text of the current metadata file of a hosted table.
sub edit_metadata
{
	my ($table, $edit) = @_;
	my $path = $node->safe_psql('postgres', "SELECT metadata_location
		FROM lake.iceberg_tables WHERE table_name = '$table'") =~ s/^file:\/\///r;

	local $_ = slurp($path);
	$edit->() or BAIL_OUT("cannot edit $path");
	write_file($path, $_);
}

sub create_table
{
	my ($name, $columns) = @_;

	return "CREATE FOREIGN TABLE $name ($columns) SERVER hosted
		OPTIONS (namespace 'n', \"table\" '$name', create_if_missing 'true');";
}

# Each row is a list that repeats a 1 MiB dictionary entry 20 times.
copy("$ENV{LAKE_DIR}/../reader/repeated.parquet",
	only_file("$dir/cases/nested_types/data/*.parquet"))
  or BAIL_OUT("repeated.parquet: $!");
mkdir "$dir/hosted";
$node->safe_psql('postgres', import_lake($dir) . "
	CREATE SERVER hosted FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$dir/hosted');
	CREATE FOREIGN TABLE arrays (ls text[]) SERVER lake
	OPTIONS (namespace 'cases', \"table\" 'nested_types');
	CREATE FOREIGN TABLE documents (ls jsonb) SERVER lake
	OPTIONS (namespace 'cases', \"table\" 'nested_types');
	CREATE ROLE reader;" .
	  join '', map { create_table($_, 'id int, s text') } qw(objects spec big many strings));

my (undef, undef, $stderr) = $node->psql('postgres',
	"LOAD 'lakefdw'; SET ROLE reader; SET lakefdw.max_file_memory = '1TB'");
like($stderr, qr/permission denied to set parameter/, 'only superusers set the budget');

exceeds_budget('SELECT cardinality(ls) FROM arrays LIMIT 1', 'conversion to an array');
exceeds_budget('SELECT jsonb_array_length(ls) FROM documents LIMIT 1', 'conversion to jsonb');
exceeds_budget('ANALYZE arrays', 'ANALYZE');
exceeds_budget("SET parallel_leader_participation = off; SET parallel_setup_cost = 0;
	SET min_parallel_table_scan_size = 0;
	SELECT set_config(name, 'on', false) FROM pg_settings
	WHERE name IN ('force_parallel_mode', 'debug_parallel_query');
	SELECT max(cardinality(ls)) FROM arrays", 'parallel query');

# This string of 1 MB takes 50 MB to parse.
$node->safe_psql('postgres', "INSERT INTO strings VALUES (1, '[' || repeat('1,', 500000) || '1]');
	CREATE FOREIGN TABLE parsed (s jsonb) SERVER hosted OPTIONS (namespace 'n', \"table\" 'strings')");
exceeds_budget('SELECT jsonb_array_length(s) FROM parsed', 'conversion of a string to jsonb');

# Input and output functions expand these values to over 1 GB, and must be stopped on the way.
for my $case (
	['padded', 'char(100000)[]', '{' . '1,' x 11000 . '1}'],
	['digits', 'jsonb', '[' . '1e131000,' x 9000 . '1]'],
	['numbers', 'numeric[]', '{' . '1e131000,' x 9000 . '1}'],
	['ranges', 'nummultirange', '{' . join(',', map { "[${_}e131000,${_}e131000]" } 1 .. 4500) . '}'])
{
	my ($name, $type, $value) = @$case;

	$node->safe_psql('postgres', create_table($name, "v $type"));
	for my $format ('csv', 'parquet')
	{
		my $url = "file://$dir/hosted/$name.$format";
		my $header = $format eq 'csv' ? ", header 'false'" : '';

		$node->safe_psql('postgres', "COPY (SELECT '$value' AS v) TO '$url' (SERVER hosted);
			CREATE FOREIGN TABLE ${name}_$format (v $type) SERVER hosted OPTIONS (format '$format', location '$url' $header)");
		exceeds_budget("COPY $name FROM '$url' (SERVER hosted)", "COPY of $type from $format");
		exceeds_budget("INSERT INTO $name TABLE ${name}_$format", "scan of $type in $format");
	}
}

$node->safe_psql('postgres',
	'CREATE TABLE wide (id int, ' . join(', ', map { "c$_ numeric" } 1 .. 100) . ') PARTITION BY LIST (id);' .
	  join '', map { "CREATE FOREIGN TABLE wide_$_ PARTITION OF wide FOR VALUES IN ($_) SERVER hosted
		OPTIONS (namespace 'n', \"table\" 'wide_$_', create_if_missing 'true');" } 1 .. 30);
fits_budget('INSERT INTO wide SELECT g, g FROM generate_series(1, 30) g; SELECT sum(c1) FROM wide',
	465, 'many partitions with many columns that are stored as strings');

# These 200 MB compress so well that a row group has as many as it may.
$node->safe_psql('postgres', "CREATE FOREIGN TABLE wide_rows (id int, doc jsonb) SERVER hosted
	OPTIONS (namespace 'n', \"table\" 'wide_rows', create_if_missing 'true');
	INSERT INTO wide_rows SELECT g, jsonb_build_object('id', g, 'text', repeat('x', 100000))
	FROM generate_series(1, 2000) g");
is($node->safe_psql('postgres', "SET lakefdw.max_file_memory = '100MB';
	SELECT count(*), sum(length(doc ->> 'text')) FROM wide_rows WHERE (doc -> 'id')::int = id"),
	'2000|200000000', 'wide rows are read in small batches');

# The footer does not show the width of a repeated field, or of a run of rows among narrow ones.
my %hidden_widths = (
	repeated => [ "OPTIONS (lake_type 'variant')", "repeat('x', 50000)", 2000 ],
	skewed => [ '', "g || repeat('x', CASE WHEN g <= 2000 THEN 50000 ELSE 0 END)", 50000 ]);
foreach my $name (sort keys %hidden_widths)
{
	my ($options, $text, $rows) = @{ $hidden_widths{$name} };

	$node->safe_psql('postgres', "CREATE TABLE $name (doc jsonb $options) USING iceberg
			WITH (server = hosted, format_version = 3);
		SELECT lake.set_properties('$name', '{\"write.parquet.row-group-size-bytes\": \"8000000\"}');
		INSERT INTO $name SELECT jsonb_build_object('text', $text) FROM generate_series(1, $rows) g");
	is($node->safe_psql('postgres', "SET lakefdw.max_file_memory = '80MB';
		SELECT count(*) FROM $name WHERE pg_column_size(doc) > 50000"),
		2000, "$name wide rows get small row groups");
}

# An element of these arrays takes less than a bit in the file.
my %long_arrays = (uniform => [ 1500, '128000000' ], skewed => [ 100000, '8000000' ]);
foreach my $name (sort keys %long_arrays)
{
	my ($rows, $group_size) = @{ $long_arrays{$name} };

	$node->safe_psql('postgres', "CREATE TABLE ${name}_arrays (counts bigint[]) USING iceberg
			WITH (server = hosted, \"write.parquet.row-group-size-bytes\" = $group_size);
		INSERT INTO ${name}_arrays SELECT CASE WHEN g <= 1500 THEN array_fill(0, '{10000}') END
		FROM generate_series(1, $rows) g");
	is($node->safe_psql('postgres', "SET lakefdw.max_file_memory = '100MB';
		SELECT sum(cardinality(counts)) FROM ${name}_arrays"),
		15000000, "$name long arrays are read in small batches");
}

# The scan needs only one of these values of 16 MiB, but a sample keeps many.
copy("$ENV{LAKE_DIR}/../reader/long_values.parquet", $dir) or BAIL_OUT("long_values.parquet: $!");
$node->safe_psql('postgres', "CREATE FOREIGN TABLE long_values (s bytea) SERVER lake
	OPTIONS (format 'parquet', location '$dir/long_values.parquet')");
(undef, undef, $stderr) = $node->psql('postgres',
	"SET lakefdw.max_file_memory = '100MB'; ANALYZE long_values");
like($stderr, qr/exceeds lakefdw\.max_file_memory/, 'the wide rows of a sample count');
is($node->safe_psql('postgres', "ANALYZE long_values;
	SELECT reltuples FROM pg_class WHERE relname = 'long_values'"), 8192, 'a sample is thinned within a batch');

my $list = only_file("$dir/cases/nested_types/metadata/snap-*.avro");
write_file($list, repeat_records(slurp($list), 200_000));
exceeds_budget('EXPLAIN SELECT * FROM arrays', 'manifest list');

edit_metadata('objects', sub { s/("spec-id":\s*0,)/$1 . '"x":[' . '{},' x 100_000 . '{}],'/e });
exceeds_budget('SELECT * FROM objects', 'memory of the JSON library');
is($node->safe_psql('postgres', 'SELECT count(*) FROM objects'), '0', 'a larger budget admits it');

# A listing that never ends.  Each page also needs a large temporary allocation,
# which must not hide the many small names that are kept.
my $listener = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 1) or BAIL_OUT("listen: $!");
my $catalog = fork // BAIL_OUT("fork: $!");
if ($catalog == 0)
{
	my $names = join ',', ('{"namespace":["n"],"name":"' . 'x' x 20_000 . '"}') x 40;

	alarm $PostgreSQL::Test::Utils::timeout_default;
	for (my $page = 0; my $client = $listener->accept; $page++)
	{
		my $body = qq({"identifiers":[$names],"next-page-token":"$page"}) . ' ' x 1_200_000;

		local $/ = "\r\n\r\n";
		$body = '{}' if readline($client) =~ m{/config};
		print $client "HTTP/1.0 200 OK\r\nContent-Length: " . length($body) . "\r\n\r\n$body";
	}
	POSIX::_exit(0);
}
exceeds_budget("CREATE SERVER endless FOREIGN DATA WRAPPER lakefdw
	OPTIONS (catalog 'rest', uri 'http://127.0.0.1:" . $listener->sockport . "');
	IMPORT FOREIGN SCHEMA n FROM SERVER endless INTO public", 'pages of a REST catalog');
kill 'KILL', $catalog;
waitpid $catalog, 0;

# The largest spec that is accepted, whose source is in none of these schemas
edit_metadata('spec', sub {
	my $columns = join ',', map { qq({"id":$_,"name":"c$_","required":false,"type":"int"}) } 3 .. 50_000;
	my $fields = join ',',
	  map { qq({"source-id":99999,"field-id":$_,"name":"p$_","transform":"identity"}) } 1000 .. 1999;
	my $schemas = join '', map { qq({"type":"struct","schema-id":$_,"fields":[$columns]},) } 1 .. 4;

	s/("schemas":\s*\[)/$1$schemas/ && s/("partition-specs":\s*\[)/$1\{"spec-id":1,"fields":[$fields]},/;
});
is($node->safe_psql('postgres', "SET statement_timeout = '60s'; SELECT count(*) FROM spec"),
	'0', 'wide schemas and a large partition spec');

# The rows take 30 MB.
fits_budget("SET lakefdw.write_memory = '1GB';
	INSERT INTO big SELECT i, repeat(md5(i::text), 8) FROM generate_series(1, 120000) i;
	UPDATE big SET s = s || 'x';
	SELECT count(*) FROM big", '120000', 'write_memory does not count');
foreach my $vectorized ('on', 'off')
{
	fits_budget("SET work_mem = '1GB'; SET lakefdw.enable_vectorized = $vectorized;
		SET enable_mergejoin = off; SET enable_sort = off; SET max_parallel_workers_per_gather = 0;
		SELECT count(*) FROM big a JOIN big b USING (s);
		SELECT count(*) FROM (SELECT s, count(*) FROM big GROUP BY s) groups",
		"120000\n120000", "work_mem does not count, with enable_vectorized $vectorized");
}

# A list of these rows would take 20 MB.
$node->safe_psql('postgres', 'INSERT INTO many SELECT generate_series(1, 3000000)');
fits_budget('BEGIN; DELETE FROM many WHERE id % 6 <> 0; SELECT count(id) FROM many; COMMIT; SELECT count(id) FROM many',
	"500000\n500000", 'deleted rows are stored compactly');

# Each table's metadata takes about 2 MB, which the transaction keeps.
my @tables = map { "t$_" } 1 .. 30;
$node->safe_psql('postgres', join '', map { create_table($_, 'id int') } @tables);
edit_metadata($_, sub { s/^\{/'{' . ' ' x 2_000_000/e }) foreach @tables;
fits_budget("SET lakefdw.metadata_cache = 0; BEGIN;" .
	  join('', map { "INSERT INTO $_ VALUES (1);" } @tables) . 'SELECT id FROM t30; ROLLBACK',
	'1', 'earlier statements do not count');
my $all = 'SELECT count(*) FROM (' . join(' UNION ALL ', map { "TABLE $_" } @tables) . ') tables';
exceeds_budget("SET lakefdw.metadata_cache = 0; $all", 'the tables of a statement share the budget');
fits_budget("SET lakefdw.metadata_cache = '1GB'; $all", '0', 'metadata_cache does not count');

done_testing();
