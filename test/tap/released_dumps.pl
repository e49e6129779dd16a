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
	my $dump = slurp("$dir/dump.sql") =~ s{\@WAREHOUSE\@}{$dir/warehouse}gr;
	my ($schema) = $dump =~ /\A(.*?)^COPY /ms;

	# Whichever of our tables gets its rows first, the database is a copy from then on.
	$node->safe_psql('postgres', qq{CREATE DATABASE "$release" OWNER keeper});
	foreach my $rows ($dump =~ /^(COPY lake\..*?^\\\.\n)/msg)
	{
		my ($table) = $rows =~ /^COPY (\S+)/;

		like($messages->("BEGIN; $schema $rows SELECT lake.process_deletions()"), qr/might be a copy/,
			"$release: $table alone makes a copy");
	}
	is($messages->($dump), '', "$release is restored");
	is($messages->("\\set is_copy on\n\\set is_restored on\n\\set by_owner off\n\\i $dumps/check.sql"), '',
		'... with all of its state');
}

done_testing();
