# The catalog conformance suite, run inside the server against the hosted catalog.
use strict;
use warnings;
use Lake;
use LakeWrite;
use Test::More;

my $node = write_node('catalog_suite', injection_points => 1);
my $suite = 'SELECT catalog_suite(srvname) FROM pg_foreign_server';

$node->safe_psql('postgres', q{
	CREATE FUNCTION catalog_suite(server name) RETURNS int STRICT
	LANGUAGE c AS '$libdir/lakefdw_test', 'lakefdw_catalog_suite'});

is($node->safe_psql('postgres', "BEGIN; $suite; ROLLBACK"), 9, 'the hosted catalog conforms');
is($node->safe_psql('postgres', $suite), 9, 'a rollback leaves the catalog empty for another run');

done_testing();
