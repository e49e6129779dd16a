# The dump of each release can be restored, with all of its state.
use strict;
use warnings;
use File::Basename;
use Lake;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = lake_node('released');
my $dumps = dirname($ENV{LAKE_DIR}) . '/dumps';
my @releases = map { basename($_, '.tar.gz') } glob "$dumps/*.tar.gz";

cmp_ok(scalar @releases, '>=', 2, 'the dumps are found');
$node->safe_psql('postgres', 'CREATE ROLE admin SUPERUSER; CREATE ROLE keeper; CREATE ROLE reader');
foreach my $release (@releases)
{
	my $dir = PostgreSQL::Test::Utils::tempdir();
	my $messages = sub { return ($node->psql($release, "SET client_min_messages = warning;\n$_[0]"))[2]; };

	system_or_bail('tar', '-xz', '-C', $dir, '-f', "$dumps/$release.tar.gz");
	$node->safe_psql('postgres', qq{CREATE DATABASE "$release" OWNER keeper});
	is($messages->(slurp("$dir/dump.sql") =~ s{\@WAREHOUSE\@}{$dir/warehouse}gr), '', "$release is restored");
	is($messages->("\\set is_copy on\n\\set is_restored on\n\\set by_owner off\n\\i $dumps/check.sql"), '',
		'... with all of its state');
}

done_testing();
