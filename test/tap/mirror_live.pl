# Mirrors of a database in use: times, outages, copies and the lock table.
use strict;
use warnings;
use Lake;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $dir = PostgreSQL::Test::Utils::tempdir();
my $node = lake_node('mirror_live', 'max_connections = 10', 'max_locks_per_transaction = 32',
	'lakefdw.mirror_interval = 0');

# Returns the results and the messages.
sub sql { return join "\n", ($node->psql($_[0], $_[1]))[ 1, 2 ]; }

sub new_database
{
	my ($name) = @_;

	$node->safe_psql('postgres', "CREATE DATABASE $name TEMPLATE template0");
	$node->safe_psql($name, "CREATE EXTENSION lakefdw;
		CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$dir/$name')");
	return;
}

# ---- times ----

new_database('live');
$node->safe_psql('live', "CREATE TABLE t (id int PRIMARY KEY, at date); INSERT INTO t VALUES (1, '2000-01-01');
	SELECT lake.mirror('t'); CALL lake.refresh_mirrors();
	INSERT INTO t VALUES (2, '2900-01-01'); CALL lake.refresh_mirrors(); SELECT pg_sleep(0.002)");
my $refreshed = $node->safe_psql('live', "SELECT max(committed_at) FROM lake.snapshots('t_lake')");
$node->safe_psql('live', q{SELECT lake.rewrite_data_files('t_lake', options => '{"rewrite-all": true}')});
foreach my $statement ('SELECT FROM lake.at(NULL::t_lake, as_of => now())',
	"SET lakefdw.as_of = 'now'; TABLE t_lake", "SELECT lake.clone_table('t_lake', 'cloned', as_of => now())",
	"SELECT lake.create_tag('t_lake', 'tagged', as_of => now())")
{
	is(join(' and ', sql('live', $statement) =~ /NOTICE:  using the refresh of mirror "t_lake" at (.*)/g),
		$refreshed, "$statement names the refresh, and not the compaction");
}
unlike(sql('live', $_), qr/NOTICE|ERROR/, "no notice for $_")
	foreach 'TABLE t_lake', "SELECT FROM lake.at(NULL::t_lake, as_of => '$refreshed')",
	"SELECT FROM lake.at(NULL::t_lake, ref => 'tagged')", 'SELECT FROM lake.at(NULL::cloned, as_of => now())';

# ---- sources that cannot be written ----

$node->safe_psql('live', "CREATE TABLE idle (LIKE t INCLUDING ALL); CREATE TABLE tiered (LIKE t INCLUDING ALL);
	INSERT INTO tiered TABLE t; INSERT INTO idle TABLE t;
	SELECT lake.mirror('idle'), lake.mirror('tiered'), lake.set_tiering('tiered', 'at', '1 day', transparent => false);
	CALL lake.refresh_mirrors();
	INSERT INTO t VALUES (3, '2900-01-01'); INSERT INTO tiered VALUES (3, '2900-01-01')");
$node->safe_psql('postgres', 'CREATE DATABASE copied TEMPLATE live');
like(sql('copied', 'BEGIN; CREATE SCHEMA gone; ALTER TABLE t SET SCHEMA gone; DROP SCHEMA gone CASCADE'),
	qr/cannot be written to mirror "t_lake".*HINT: .*lake.abandon_mirror/s,
	'an indirect drop in a copy has the same hint');
foreach my $source (qw(t tiered))
{
	like(sql('copied', "DROP TABLE $source"),
		qr/cannot be written to mirror "${source}_lake".*HINT: .*lake.abandon_mirror/s,
		"a copy does not drop $source with unwritten changes");
	like(sql('copied', "SELECT FROM lake.abandon_mirror('$source'); DROP TABLE $source;
		SELECT count(*) FROM ${source}_lake"), qr/^2$/m, 'the hint works');
}
unlike(sql('copied', 'DROP TABLE idle'), qr/ERROR/, 'a copy drops the source of an idle mirror');

rename "$dir/live", "$dir/away" or BAIL_OUT($!);
write_file("$dir/live", '');
like(sql('live', 'DROP TABLE t'), qr/cannot be written to mirror "t_lake".*HINT: .*drop the mirror first/s,
	'an outage stops the DROP');
like(sql('live', 'DROP TABLE tiered'), qr/cannot be written to mirror.*HINT:  (?!.*drop)/s,
	'with cold rows, the hint does not suggest dropping the mirror');
unlike(sql('live', 'DROP TABLE idle'), qr/ERROR/, 'an idle mirror does not need its lake');
unlink "$dir/live";
rename "$dir/away", "$dir/live" or BAIL_OUT($!);
is($node->safe_psql('live', 'DROP TABLE t, tiered;
	SELECT count(*) FROM (TABLE t_lake UNION ALL TABLE tiered_lake UNION ALL TABLE idle_lake) u'),
	8, 'afterwards the mirrors have all rows');

# ---- more tables than the lock table can hold ----

new_database('large');
$node->safe_psql('large', "SELECT format('CREATE TABLE t%s (id text PRIMARY KEY)', generate_series(1, 300)) \\gexec");
my $calls = 1;
my $messages;
$calls++ while $calls < 20 && ($messages = sql('large', "SELECT lake.mirror_schema('public')")) =~ /left for another call/;
ok($calls > 1, 'a call stops before the lock table is full');
is($node->safe_psql('large', 'SELECT count(*) FROM lake.mirrors'), 300, 'and later calls do the rest') or diag($messages);

$node->stop;
done_testing();
