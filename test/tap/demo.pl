# The demo runs, repairs its bad load and stays short.
use strict;
use warnings;
use File::Basename;
use Lake;
use PostgreSQL::Test::Utils;
use Test::More;

my $tests = dirname(__FILE__) . '/..';
my $lake = PostgreSQL::Test::Utils::tempdir();
my $node = lake_node('demo', 'shared_preload_libraries = lakefdw', 'lakefdw.maintenance_max_workers = 0');

system_or_bail('tar', '-xzf', "$tests/demo.tar.gz", '-C', $lake);
my ($status, $output, $errors) = $node->psql('postgres', slurp_file("$tests/demo.sql"),
	extra_params => [ '-v', "lake=$lake", '-v', 'rows=20000', '-P', 'format=aligned', '-P', 'tuples_only=off' ]);
is($status, 0, 'the demo succeeds');
like($errors, qr/\A.*NOTICE: .* is unreachable\z/, '... with only the message about tiering');
cmp_ok($output =~ tr/\n//, '<=', 142, 'it leaves room for the lines of demo.sh, within 150');
is($node->safe_psql('postgres', "SELECT count(*), (lake.tier_counts('orders')).hot_rows < 5000 FROM orders"),
	'20001|t', 'old orders are only in the lake');
is($node->safe_psql('postgres', 'SELECT max(amount) <= 200, sum(customer) FILTER (WHERE id = 42) FROM shop.sales'),
	't|1', 'the job is undone, and the update after it is kept');
is($node->safe_psql('postgres', 'SELECT ARRAY(TABLE shop.refunds ORDER BY id)'),
	'{7,42}', '... also in the ordinary table');
is($node->safe_psql('postgres', 'SELECT count(DISTINCT day) >= 364 FROM shop.sales'),
	't', 'the merge adds the next load');

$node->stop;
done_testing();
