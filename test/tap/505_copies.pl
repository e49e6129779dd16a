# Copies of a server whose tables are written to: standby, clone of a base backup,
# restored dump.  Each has pointers of its own, and all write to the same
# directories: nobody loses a row, or sees one of the others.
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

# changes all three tables alike, by a number that tells who it was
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

# ---- a standby reads whole commits, and writes nothing ----

my $standby = PostgreSQL::Test::Cluster->new('standby');
$standby->init_from_backup($origin, 'base', has_streaming => 1);
$standby->start;
change($origin, 2);
$origin->wait_for_catchup($standby);
is(rows_of($standby), rows_of($origin), 'a standby has what was committed');
like(rows_of($standby), qr/^t\|/, '... lake and local tables alike');
my $files = join ' ', all_files($origin, 'cow');
foreach my $write ('INSERT INTO cow VALUES (1, 1)', 'UPDATE mor SET v = 0', 'DELETE FROM cow',
	'TRUNCATE cow', 'COPY cow FROM PROGRAM \'echo "1	1"\'', 'SELECT id FROM cow FOR UPDATE',
	"SELECT lake.lock_table('cow')", "SELECT lake.set_properties('cow', '{\"a\": \"b\"}')",
	'CREATE FOREIGN TABLE n (id int) SERVER lake OPTIONS (namespace \'db\', "table" \'n\', create_if_missing \'true\')')
{
	my ($status, $out, $err) = $standby->psql('postgres', "\\set VERBOSITY verbose\n$write");

	like($err, qr/ERROR:  25006/, "... and refuses $write");
}
is(join(' ', all_files($origin, 'cow')), $files, '... with no file written');

# ---- a clone has pointers of its own ----

my $clone = PostgreSQL::Test::Cluster->new('clone');
$clone->init_from_backup($origin, 'base');
$clone->start;
$clone->{warehouse} = $origin->{warehouse};
like(rows_of($clone), qr/^t\|20$/, 'a clone is where the backup was');
$clone->safe_psql('postgres', 'SELECT lake.claim_catalog()');
$standby->promote;
$standby->{warehouse} = $origin->{warehouse};
foreach my $number (10 .. 13)
{
	# the same transaction ids, to the same directories
	change($_, $number) foreach $origin, $clone, $standby;
}
foreach my $node ($origin, $clone, $standby)
{
	like(rows_of($node), qr/^t\|/, $node->name . ' has its own rows');
	is(damage_of($node, 'cow', 'mor') . damage_of_history($node, 'cow') .
		damage_of_history($node, 'mor'), '', '... in all versions');
}
isnt(pointer($clone, 'cow'), pointer($origin, 'cow'), '... by pointers of their own');

# ---- so has a restored dump ----

my $file = PostgreSQL::Test::Utils::tempdir() . '/dump';
my $expected = rows_of($origin);
$origin->command_ok([ 'pg_dump', '-Fc', '-f', $file, '-d', $origin->connstr('postgres') ], 'a dump');
change($origin, 20);
$origin->safe_psql('postgres', 'CREATE DATABASE restored');
$origin->command_ok([ 'pg_restore', '-e', '-d', $origin->connstr('restored'), $file ], '... is restored');
is(rows_of($origin, 'restored'), $expected, '... with the rows of its time');
$origin->safe_psql('restored', 'SELECT lake.claim_catalog()');
change($origin, $_, 'restored') foreach 21, 22;
change($origin, 23);
like(rows_of($origin, $_), qr/^t\|/, "... and $_ goes on alone") foreach 'restored', 'postgres';
is(damage_of_history($origin, 'cow'), '', '... with all its versions');

$_->stop foreach $origin, $standby, $clone;
done_testing();
