# Checks the contents of conflict errors: the SQLSTATE, the table, the base and
# current snapshots, both operations, the cause, and the hint.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('conflict_errors', injection_points => 1);
my $number = 0;
my $table;

my %cow = map { +"write.$_.mode" => 'copy-on-write' } 'update', 'delete';
my %mor = map { +"write.$_.mode" => 'merge-on-read' } 'update', 'delete';
my %snapshot = map { +"write.$_.isolation-level" => 'snapshot' } 'update', 'delete';

my $session = open_session($node);
my $other = open_session($node);

# Creates a table for the next case, by default with two data files.
sub next_table
{
	my (%options) = @_;

	$table = 't' . ++$number;
	lake_table($node, $table, %options);
	$node->safe_psql('postgres', "INSERT INTO $table SELECT g, 0 FROM generate_series(1, 10) g;
		INSERT INTO $table SELECT g, 0 FROM generate_series(11, 20) g")
		unless $options{empty};
	return;
}

sub current
{
	return $node->safe_psql('postgres', "SELECT snapshot_id
		FROM lake.refs('$table') WHERE name = 'main'");
}

# Runs $mine in one session, commits $theirs in another, and checks the error
# that the first session then gets.  TABLE is replaced with the table's name.
sub check_conflict
{
	my ($name, $mine, $theirs, %expect) = @_;
	my ($before, $after, $output);

	$before = current();
	$mine =~ s/\bTABLE\b/$table/g;
	$theirs =~ s/\bTABLE\b/$table/g;
	is(do_sql($session, $mine), '', "$name: begins");
	is(do_sql($other, $theirs), '', '... another session commits');
	$after = current();
	$output = do_sql($session, $expect{last} // 'COMMIT;');
	do_sql($session, 'ROLLBACK;') if $expect{last};
	like($output, qr/^(psql:\S+ )?ERROR:  40001: could not serialize access to lake table "db\.$table" due to a concurrent commit$/m,
		'... SQLSTATE and table');
	like($output, qr/^DETAIL:  $expect{reason} /m, '... cause');
	like($output, qr/^DETAIL:.* The transaction$expect{operation} is based on snapshot $before of table "db\.$table"\. The table's current snapshot is $after, operation $expect{theirs}\.$/m,
		'... snapshots and operations');
	like($output, qr/^HINT:  The transaction might succeed if retried\.$expect{hint}$/m, '... hint');
	return;
}

my $file = qr/"[^"]*\.parquet"/;
my $wait = qr/ Set lakefdw\.write_lock to "table" to make writers wait\./;

next_table(properties => \%cow);
check_conflict('rows that may match',
	'BEGIN; UPDATE TABLE SET v = 1 WHERE id < 4;', 'INSERT INTO TABLE VALUES (2, 2);',
	reason => qr/Data file $file, added by a concurrent commit, may have rows that match \(id < 4\), the filter of this transaction's UPDATE\./,
	operation => "'s UPDATE", theirs => 'append',
	hint => $wait);

next_table(columns => [ id => 'int', v => 'int', s => 'string' ],
	properties => { 'write.parquet.compression-codec' => 'uncompressed' });
check_conflict('a file that is too large to read',
	'BEGIN; UPDATE TABLE SET v = 1 WHERE id = 3;',
	"INSERT INTO TABLE SELECT 2 * g, 0, g || repeat('x', 100000) FROM generate_series(1, 200) g;",
	reason => qr/Data file $file, added by a concurrent commit, may have rows that match \(id = 3\), the filter of this transaction's UPDATE\./,
	operation => "'s UPDATE", theirs => 'append', hint => $wait);

next_table(properties => { %cow, %snapshot });
check_conflict('a rewritten file',
	'BEGIN; INSERT INTO TABLE VALUES (30, 0); DELETE FROM TABLE WHERE id = 3;',
	'UPDATE TABLE SET v = 2 WHERE id = 4;',
	reason => qr/Data file $file, which this transaction replaces or removes, has been removed by a concurrent commit\./,
	operation => "'s INSERT, DELETE", theirs => 'overwrite', hint => $wait);

next_table(properties => { %mor, %snapshot });
check_conflict('the same row',
	'BEGIN; UPDATE TABLE SET v = 1 WHERE id = 3;', 'DELETE FROM TABLE WHERE id = 3;',
	reason => qr/A concurrent commit has deleted or updated the row at position 2 of data file $file, which this transaction also deletes or updates\./,
	operation => "'s UPDATE", theirs => 'delete', hint => $wait);

next_table(properties => \%mor, version => 3);
check_conflict('a deletion vector for a matching row',
	'BEGIN; UPDATE TABLE SET v = 1 WHERE id < 5;', 'DELETE FROM TABLE WHERE id = 4;',
	reason => qr/Delete file "[^"]*", added by a concurrent commit, may delete rows that match \(id < 5\), the filter of this transaction's UPDATE\./,
	operation => "'s UPDATE", theirs => 'delete', hint => $wait);

next_table(properties => \%mor);
check_conflict('a removed file',
	'BEGIN; DELETE FROM TABLE WHERE id = 3;', 'DELETE FROM TABLE WHERE id <= 10;',
	reason => qr/Data file $file, in which this transaction deletes or updates rows, has been removed by a concurrent commit\./,
	operation => "'s DELETE", theirs => 'delete', hint => $wait);

next_table();
check_conflict('SERIALIZABLE',
	'BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT FROM TABLE WHERE false; INSERT INTO TABLE VALUES (30, 0);',
	'INSERT INTO TABLE VALUES (31, 0);',
	reason => qr/The table has changed since this SERIALIZABLE transaction began\./,
	operation => "'s INSERT", theirs => 'append',
	hint => qr/ In REPEATABLE READ, concurrent changes can commit if they do not overlap\./);

next_table();
check_conflict('FOR UPDATE',
	'BEGIN; SELECT FROM TABLE WHERE id = -1 FOR UPDATE;', 'INSERT INTO TABLE VALUES (31, 0);',
	reason => qr/The table has changed since its rows were locked by SELECT FOR UPDATE or SHARE\./,
	operation => "'s SELECT FOR UPDATE or SHARE", theirs => 'append',
	hint => qr/ lake\.lock_table\(\) makes other commits wait instead\./);

next_table();
check_conflict('a table locked after a concurrent commit',
	'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM TABLE WHERE false;',
	'INSERT INTO TABLE VALUES (31, 0);',
	last => "SELECT lake.lock_table('$table');",
	reason => qr/The table has changed between the transaction's snapshot and its lock on the table\./,
	operation => '', theirs => 'append',
	hint => qr/ In READ COMMITTED, it would continue with the table's current version\./);

# ---- a failed attempt with retries disabled ----

next_table(properties => { 'commit.retry.num-retries' => 0 });
do_sql($other, "SELECT pg_advisory_lock(hashtext('before-swap'));");
do_sql($session, "SET lakefdw.injection_point = 'before-swap';");
my $before = current();
send_sql($session, "INSERT INTO $table VALUES (30, 0);");
wait_blocked($node, $session);
is(do_sql($other, "INSERT INTO $table VALUES (31, 0);"), '', 'no retries: another session commits');
my $after = current();
do_sql($other, 'SELECT pg_advisory_unlock_all();');
my $output = result_of($session);
do_sql($session, "SET lakefdw.injection_point = '';");
like($output, qr/ERROR:  40001: could not serialize access to lake table "db\.$table" due to a concurrent commit$/m,
	'... SQLSTATE and table');
like($output, qr/^DETAIL:  Another transaction committed first, and the table's commit\.retry\.num-retries allows no more retries\. The transaction's INSERT is based on snapshot $before of table "db\.$table"\. The table's current snapshot is $after, operation append\.$/m,
	'... reason, snapshots and operations');
like($output, qr/^HINT:.* Increase the table property commit\.retry\.num-retries/m, '... hint');

# ---- tables without a base or current snapshot ----

next_table(empty => 1);
do_sql($session, "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT FROM $table; INSERT INTO $table VALUES (1, 0);");
do_sql($other, "INSERT INTO $table VALUES (2, 0);");
$after = current();
like(do_sql($session, 'COMMIT;'),
	qr/^DETAIL:.* is based on table "db\.$table" without a snapshot\. The table's current snapshot is $after, operation append\.$/m,
	'a table that was empty');

next_table();
my $first = metadata_location($node, $table);
$before = current();
do_sql($session, "BEGIN; DELETE FROM $table WHERE id = 3;");
$node->safe_psql('postgres', "UPDATE lake.iceberg_tables
	SET metadata_location = regexp_replace(metadata_location, '[^/]*\$', '00000-first.metadata.json')
	WHERE table_name = '$table'");
like(do_sql($session, 'COMMIT;'),
	qr/^DETAIL:  The table no longer has a snapshot, but this transaction read snapshot $before\. The transaction's DELETE is based on snapshot $before of table "db\.$table"\. The table has no snapshot now\.$/m,
	'a table that is reset to have no snapshot');

next_table();
my $on_branch = "SET LOCAL lakefdw.branch = 'audit'; UPDATE $table SET v = 1 WHERE id = 3; ";
$node->safe_psql('postgres', "SELECT lake.create_branch('$table', 'audit')");
do_sql($session, "BEGIN; $on_branch");
do_sql($other, "BEGIN; $on_branch COMMIT;");
my $head = $node->safe_psql('postgres', "SELECT snapshot_id FROM lake.refs('$table') WHERE name = 'audit'");
like(do_sql($session, 'COMMIT;'),
	qr/^DETAIL:.* The snapshot of branch "audit" is $head, operation \w+\.$/m, 'another branch');

# ---- an error while waiting for the catalog entry ends the transaction ----

next_table();
my $third = open_session($node, "SET lock_timeout = '20ms';");
do_sql($other, "SELECT pg_advisory_lock(hashtext('after-swap'));");
do_sql($session, "SET lakefdw.injection_point = 'after-swap';");
send_sql($session, "INSERT INTO $table VALUES (30, 0);");
wait_blocked($node, $session);
like(do_sql($third, "INSERT INTO $table VALUES (31, 0);"), qr/55P03/, 'the lock wait times out');
is(do_sql($third, 'SELECT 1;'), '1', '... and the transaction has ended');
do_sql($third, "BEGIN; INSERT INTO $table VALUES (31, 0);");
like(do_sql($third, 'COMMIT;'), qr/55P03/, '... it also times out in a transaction block');
is(do_sql($third, 'BEGIN; SELECT 1; COMMIT;'), '1', '... the session is still usable');
do_sql($other, 'SELECT pg_advisory_unlock_all();');
is(result_of($session), '', '... and the other one commits');

done_testing();
