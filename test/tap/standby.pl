# A hot standby reads hosted tables as of its replay position.  Transactions
# keep their snapshots during replay, time travel and metadata functions work,
# and writes are rejected.
use strict;
use warnings;
use IPC::Run;
use Lake;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $dir = lake_copy();
my $primary = PostgreSQL::Test::Cluster->new('primary');

init_node($primary, allows_streaming => 1);
# Autovacuum could cause a recovery conflict with the standby's transaction.
$primary->append_conf('postgresql.conf', 'autovacuum = off');
$primary->start;
$primary->safe_psql('postgres', qq{
	CREATE EXTENSION lakefdw;
	CREATE SERVER hosted FOREIGN DATA WRAPPER lakefdw
		OPTIONS (warehouse '$dir', path_map 'file:///srv/lake=$dir');
	SELECT lake.register_table('hosted', 'shop.orders',
		'file:///srv/lake/shop/orders/metadata/v2.metadata.json');
	CREATE FOREIGN TABLE orders () SERVER hosted OPTIONS (namespace 'shop', "table" 'orders');
	CREATE TABLE expected AS SELECT 1000 AS rows;
});
$primary->backup('base');
my $standby = PostgreSQL::Test::Cluster->new('standby');
$standby->init_from_backup($primary, 'base', has_streaming => 1);
$standby->start;

my $together = q{SELECT count(id) = (SELECT rows FROM expected), count(id) FROM orders};

sub set_version
{
	my ($version, $rows) = @_;

	$primary->safe_psql('postgres', qq{BEGIN;
		UPDATE lake.iceberg_tables SET metadata_location =
			regexp_replace(metadata_location, 'v\\d', 'v$version');
		UPDATE expected SET rows = $rows;
		COMMIT;});
	$primary->wait_for_catchup($standby);
}

$primary->wait_for_catchup($standby);
is($standby->safe_psql('postgres', $together), 't|1000', 'the standby reads the initial version');

# A transaction on the standby stays open while a commit is replayed.
my ($in, $output) = ('', '');
my $session = IPC::Run::start(
	[ 'psql', '-XAtq', '-d', $standby->connstr('postgres'), '-f', '-' ],
	'<', \$in, '>', \$output, '2>&1', IPC::Run::timeout($PostgreSQL::Test::Utils::timeout_default));
$in = q{BEGIN ISOLATION LEVEL REPEATABLE READ;
	SELECT 'before ' || count(id) FROM orders;
};
$session->pump until $output =~ /before \d+\n/ || $output =~ /ERROR/;
set_version(3, 916);
is($standby->safe_psql('postgres', $together), 't|916',
	'a new statement sees the replayed commit in both lake and local tables');
$in = q{SELECT 'after ' || count(id) || '|' || (SELECT rows FROM expected) FROM orders;
	SELECT 'pin ' || scope FROM lake.pins();
	COMMIT;
	SELECT 'then ' || count(id) FROM orders;
};
$session->finish;
like($output, qr/before 1000/, 'the transaction has read the old version');
like($output, qr/after 1000\|1000/, 'and keeps it while a commit is replayed');
like($output, qr/pin transaction/, 'as lake.pins shows');
like($output, qr/then 916/, 'until it ends');

is($standby->safe_psql('postgres', q{SELECT count(*) FROM lake.at(NULL::orders, snapshot =>
	(SELECT snapshot_id FROM lake.snapshots('orders') WHERE parent_id IS NULL))}), 1000,
	'time travel works');
is($standby->safe_psql('postgres', q{SELECT count(*), (SELECT count(*) FROM lake.files('orders')) > 0
	FROM lake.history('orders')}), '2|t', 'metadata functions work');
is($standby->safe_psql('postgres', q{SELECT (SELECT count(*) FROM lake.history_graph('orders')),
	(SELECT count(*) FROM lake.ancestors_of('orders')),
	(SELECT count(*) FROM lake.preview_rollback('orders', (SELECT snapshot_id
		FROM lake.snapshots('orders') WHERE parent_id IS NULL)))}), '2|2|1', 'history functions work');
is($standby->safe_psql('postgres', q{SELECT _change_type, count(*) FROM lake.changes(NULL::orders,
	(SELECT snapshot_id FROM lake.snapshots('orders') WHERE parent_id IS NULL)) GROUP BY 1 ORDER BY 1}),
	"delete|84", 'lake.changes works');
foreach my $write (q{SELECT lake.register_table('hosted', 'a.b', 'file:///srv/lake/x')},
	q{UPDATE lake.iceberg_tables SET table_name = 'x'},
	q{INSERT INTO orders (id) VALUES (1)}, q{DELETE FROM orders},
	(map { "SELECT lake.$_" } q{rollback_to_snapshot('orders', 1)}, q{rollback_to_timestamp('orders', now())},
		q{set_current_snapshot('orders', 1)}, q{cherrypick_snapshot('orders', 1)}, q{publish_changes('orders', 'w')},
		q{merge_branch('orders', 'b')}, q{revert_snapshot('orders', 1)},
		q{revert_schema('public', now())}, q{rollback_schema('public', now())},
		q{fast_forward('orders', 'main', 'b')}, q{create_branch('orders', 'b')}, q{drop_tag('orders', 't', true)},
		q{set_properties('orders', '{"a": "b"}')}, q{lock_table('orders')}, q{expire_snapshots('orders')},
		q{remove_orphan_files('orders', dry_run => false)}, q{process_deletions()}, q{claim_catalog()},
		q{drop_table('hosted', 'shop.orders')}, q{create_namespace('hosted', 'n')}))
{
	my ($status, $out, $err) = $standby->psql('postgres', "\\set VERBOSITY verbose\n$write");

	like($err, qr/25006/, 'rejected on a standby: ' . substr($write, 0, 40));
}

$standby->promote;
is($standby->safe_psql('postgres', q{UPDATE lake.iceberg_tables SET metadata_location =
		regexp_replace(metadata_location, 'v\d', 'v5');
	SELECT count(id) FROM orders}), 1016, 'a promoted standby can update its catalog');
is($primary->safe_psql('postgres', $together), 't|916', 'the old primary is unaffected');

done_testing();
