# The libraries under test have our assertions, even on a server without them.
use strict;
use warnings;
use Lake;
use Test::More;

plan skip_all => 'assertions are disabled' if ($ENV{LAKE_ASSERTIONS} // '') eq '0';

my $node = lake_node('assertions');
my $directory = $node->safe_psql('postgres',
	"SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'");

# Only Assert() and its variants call this function.
ok(qx(nm -D "$directory/$_.so") =~ /\bU ExceptionalCondition$/m, "$_ has assertions")
  for qw(lakefdw lakefdw_test);

done_testing();
