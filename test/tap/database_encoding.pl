# The hosted catalog in databases that are not UTF-8.  Table names, ref names
# and locations are converted between UTF-8 and the database encoding.
use strict;
use warnings;
use utf8;
use Lake;
use PostgreSQL::Test::Utils;
use Test::More;

my $dir = lake_copy();
my $node = lake_node('encoding');
my $metadata = "$dir/cases/refs/metadata";

# One ref name can be represented in LATIN1, and the other cannot.
my $json = slurp("$metadata/v6.metadata.json");
$json =~ s/"audit":/"\x{c3}\x{a9}t\x{c3}\x{a9}":/ or die 'no ref audit';
write_file("$metadata/v7.metadata.json", $json);
$json =~ s/"v1":/"\x{e2}\x{82}\x{ac}":/ or die 'no ref v1';
write_file("$metadata/v8.metadata.json", $json);

sub outcome
{
	my ($database, $sql) = @_;
	my ($out, $err);

	$node->psql($database, "SET client_encoding = 'UTF8';\n$sql", stdout => \$out,
		stderr => \$err);
	return $err ne '' ? $err : $out;
}

foreach my $encoding ('UTF8', 'LATIN1')
{
	my $name = lc $encoding;

	$node->safe_psql('postgres', "CREATE DATABASE $name TEMPLATE template0
		ENCODING '$encoding' LOCALE 'C'");
	$node->safe_psql($name, qq{
		CREATE EXTENSION lakefdw;
		CREATE SERVER hosted FOREIGN DATA WRAPPER lakefdw
			OPTIONS (warehouse '$dir', path_map 'file:///srv/lake=$dir');});
	like(outcome($name, "SELECT count(*) FROM lake.register_table('hosted', 'fa\x{c3}\x{a7}ade.\x{c3}\x{a9}t\x{c3}\x{a9}',
			'file:///srv/lake/cases/refs/metadata/v7.metadata.json')"), qr/^1$/,
		"$encoding: registers a table with a non-ASCII name");
	is(outcome($name, qq{CREATE SCHEMA s;
		IMPORT FOREIGN SCHEMA "fa\x{c3}\x{a7}ade" FROM SERVER hosted INTO s;
		SELECT count(id) FROM s."\x{c3}\x{a9}t\x{c3}\x{a9}"}), '2', "$encoding: imports and reads it");
	is(outcome($name, qq{SELECT octet_length(table_name) FROM lake.iceberg_tables}),
		$encoding eq 'UTF8' ? 5 : 3, "$encoding: the row is in the database's encoding");
	is(outcome($name, qq{SELECT count(id) FROM lake.at(NULL::s."\x{c3}\x{a9}t\x{c3}\x{a9}", ref => '\x{c3}\x{a9}t\x{c3}\x{a9}')}),
		'2', "$encoding: a ref is found by its name");
	is(outcome($name, qq{SELECT string_agg(name, ',' ORDER BY type, name COLLATE "C") FROM lake.refs('s."\x{c3}\x{a9}t\x{c3}\x{a9}"')}),
		"main,\x{c3}\x{a9}t\x{c3}\x{a9},v1", "$encoding: refs are shown");
	outcome($name, "UPDATE lake.iceberg_tables SET metadata_location = replace(metadata_location, 'v7', 'v8')");
	is(outcome($name, qq{SELECT count(id) FROM s."\x{c3}\x{a9}t\x{c3}\x{a9}"}), '2',
		"$encoding: a query does not convert the names of unused refs");
	like(outcome($name, qq{SELECT name FROM lake.refs('s."\x{c3}\x{a9}t\x{c3}\x{a9}"') WHERE type = 'TAG'}),
		$encoding eq 'UTF8' ? qr/^\x{e2}\x{82}\x{ac}$/ : qr/has no equivalent in encoding "LATIN1"/,
		"$encoding: lake.refs fails only if a name cannot be converted");
	like(outcome($name, qq{SELECT lake.history_graph('s."\x{c3}\x{a9}t\x{c3}\x{a9}"')}),
		$encoding eq 'UTF8' ? qr/\(\x{c3}\x{a9}t\x{c3}\x{a9}\).*\(tag: \x{e2}\x{82}\x{ac}\)/s :
		qr/\(\\xe9t\\xe9\).*\(tag: \\u\{20ac\}\)/s, "$encoding: history_graph escapes names unless the encoding is UTF8");
}

done_testing();
