# Writes from three kinds of copy: a promoted standby, a clone from a base
# backup, and a restored dump.  Each has a separate catalog, but all write to
# the same directories.  No copy may lose rows or see another copy's changes.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $origin = write_node('origin', streaming => 1);
my $mor = { map { +"write.$_.mode" => 'merge-on-read' } 'update', 'delete' };

lake_table($origin, 'cow');
lake_table($origin, 'mor', properties => $mor);
$origin->safe_psql('postgres', "CREATE TABLE log (id int, v int);
	CREATE VIEW rows AS SELECT 'cow' AS t, * FROM cow UNION ALL SELECT 'mor', * FROM mor;
	CREATE VIEW agree AS SELECT NOT EXISTS ((SELECT * FROM cow EXCEPT ALL SELECT * FROM log)
		UNION ALL (SELECT * FROM log EXCEPT ALL SELECT * FROM cow)
		UNION ALL (SELECT * FROM mor EXCEPT ALL SELECT * FROM log)
		UNION ALL (SELECT * FROM log EXCEPT ALL SELECT * FROM mor)) AS agree, count(*) FROM log");

# Applies the same changes to all three tables, marking the rows with $number.
sub change
{
	my ($node, $number, $database) = @_;

	$node->safe_psql($database // 'postgres', 'BEGIN;' . join('', map { "
		INSERT INTO $_ SELECT g, $number FROM generate_series(1, 20) g;
		UPDATE $_ SET v = v + $number WHERE id % 5 = 0;
		DELETE FROM $_ WHERE id % 7 = 0 AND v <> $number;" } 'cow', 'mor', 'log') . 'COMMIT');
	return;
}

sub rows_of { return $_[0]->safe_psql($_[1] // 'postgres', 'TABLE agree'); }

change($origin, 1);
$origin->backup('base');

# ---- a standby sees complete commits and cannot write ----

my $standby = PostgreSQL::Test::Cluster->new('standby');
$standby->init_from_backup($origin, 'base', has_streaming => 1);
$standby->start;
change($origin, 2);
$origin->wait_for_catchup($standby);
is(rows_of($standby), rows_of($origin), 'a standby sees the committed rows');
like(rows_of($standby), qr/^t\|/, '... its lake and local tables agree');
my $files = join ' ', all_files($origin, 'cow');
foreach my $write ('INSERT INTO cow VALUES (1, 1)', 'UPDATE mor SET v = 0', 'DELETE FROM cow',
	'TRUNCATE cow', 'COPY cow FROM PROGRAM \'echo "1	1"\'', 'SELECT id FROM cow FOR UPDATE',
	"SELECT lake.lock_table('cow')", "SELECT lake.set_properties('cow', '{\"a\": \"b\"}')",
	'CREATE FOREIGN TABLE n (id int) SERVER lake OPTIONS (namespace \'db\', "table" \'n\', create_if_missing \'true\')')
{
	my ($status, $out, $err) = $standby->psql('postgres', "\\set VERBOSITY verbose\n$write");

	like($err, qr/ERROR:  25006/, "... and rejects $write");
}
is(join(' ', all_files($origin, 'cow')), $files, '... with no file written');

# ---- a clone has an independent catalog ----

my $clone = PostgreSQL::Test::Cluster->new('clone');
$clone->init_from_backup($origin, 'base');
$clone->start;
$clone->{warehouse} = $origin->{warehouse};
like(rows_of($clone), qr/^t\|20$/, 'a clone has the rows of the backup');
$clone->safe_psql('postgres', 'SELECT lake.claim_catalog()');
$standby->promote;
$standby->{warehouse} = $origin->{warehouse};
foreach my $number (10 .. 13)
{
	# The nodes use the same transaction IDs and the same directories.
	change($_, $number) foreach $origin, $clone, $standby;
}
foreach my $node ($origin, $clone, $standby)
{
	like(rows_of($node), qr/^t\|/, $node->name . ' has its own rows');
	is(find_damage($node, 'cow', 'mor') . find_history_damage($node, 'cow') .
		find_history_damage($node, 'mor'), '', '... and all its snapshots are readable');
}
isnt(metadata_location($clone, 'cow'), metadata_location($origin, 'cow'), 'the metadata locations have diverged');

# ---- a restored dump has an independent catalog ----

my $file = PostgreSQL::Test::Utils::tempdir() . '/dump';
my $expected = rows_of($origin);
$origin->command_ok([ 'pg_dump', '-Fc', '-f', $file, '-d', $origin->connstr('postgres') ], 'a dump');
change($origin, 20);
$origin->safe_psql('postgres', 'CREATE DATABASE restored');
$origin->command_ok([ 'pg_restore', '-e', '-d', $origin->connstr('restored'), $file ], '... is restored');
is(rows_of($origin, 'restored'), $expected, '... with the rows as of the dump');
$origin->safe_psql('restored', 'SELECT lake.claim_catalog()');
change($origin, $_, 'restored') foreach 21, 22;
change($origin, 23);
like(rows_of($origin, $_), qr/^t\|/, "... and $_ can be changed independently") foreach 'restored', 'postgres';
is(find_history_damage($origin, 'cow'), '', '... and all snapshots of the original are readable');

$_->stop foreach $origin, $standby, $clone;
done_testing();
