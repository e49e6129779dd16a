# Transactions follow the rows that they change across concurrent compactions.
use strict;
use warnings;
use Lake;
use LakeWrite;
use Test::More;

my $node = write_node('moved_rows', injection_points => 1);
my ($writer, $other) = map { open_session($node) } 1 .. 2;
my $ROWS = "SELECT string_agg(id::text, ' ' ORDER BY id) FROM t;";
my $ALL = q{options => '{"rewrite-all": true}'};
my $tables = 0;

sub run
{
	my $output = do_sql(@_);

	die "$_[1]: $output" if $output =~ /ERROR|WARNING/;
	return $output;
}

sub create
{
	my ($version, $mode) = @_;

	$tables++;
	return run($other, qq{DROP FOREIGN TABLE IF EXISTS t;
		CREATE FOREIGN TABLE t (id int) SERVER lake OPTIONS (namespace 'db', "table" 't$tables',
			create_if_missing 'true', format_version '$version',
			properties '{"write.delete.mode": "$mode", "write.update.mode": "$mode"}');
		INSERT INTO t VALUES (1), (2), (3), (4); INSERT INTO t VALUES (5), (5), (6);
		INSERT INTO t VALUES (7), (8);});
}

sub compact { return run($other, "SELECT lake.rewrite_data_files('t', 'sort', '$_[0]', $ALL);"); }

foreach my $table ([ 1, 'copy-on-write' ], [ 2, 'merge-on-read' ], [ 3, 'merge-on-read' ])
{
	foreach my $level ('READ COMMITTED', 'REPEATABLE READ')
	{
		my $begin = "BEGIN ISOLATION LEVEL $level;";

		create(@$table);
		run($writer, "$begin UPDATE t SET id = 0 WHERE id = 2; DELETE FROM t WHERE id = 5;
			DECLARE c CURSOR FOR $ROWS SAVEPOINT a; DELETE FROM t WHERE id >= 7;");
		compact('id DESC');
		is(run($writer, $ROWS), '0 1 3 4 6', "@$table, $level: moved rows stay deleted");
		run($writer, 'SAVEPOINT b; DELETE FROM t;');
		compact('id');
		is(run($writer, "$ROWS ROLLBACK TO b; $ROWS") =~ s/^\n//r, '0 1 3 4 6', 'after two moves');
		is(run($writer, 'ROLLBACK TO a; DELETE FROM t WHERE id = 8; FETCH c;'), '0 1 3 4 6 7 8',
			'a cursor reads the old files');
		compact($_) foreach 'id', 'id DESC';
		is(run($writer, "COMMIT; $ROWS"), '0 1 3 4 6 7', 'COMMIT follows them');

		foreach my $id (1, 3)
		{
			run($writer, "$begin DELETE FROM t WHERE id = $id;");
			compact('id') if $id == 1;
			run($other, "DELETE FROM t WHERE id = $id;");
			compact('id') if $id == 3;
			like(do_sql($writer, 'COMMIT;'), qr/40001/, 'deleting the same row is a conflict');
		}
		run($writer, "$begin SELECT FROM t FOR UPDATE;");
		compact('id');
		is(run($writer, "DELETE FROM t WHERE id = 4; COMMIT; $ROWS"), '0 6 7', 'FOR UPDATE holds');
		is(run($other, "SELECT count(*) FROM lake.remove_orphan_files('t');"), 0, 'no file is left');
	}
}

foreach my $version (2, 3)
{
	create($version, 'merge-on-read');
	run($other, "SELECT pg_advisory_lock(hashtext('before-swap'));");
	send_sql($writer, "SET lakefdw.injection_point = 'before-swap'; DELETE FROM t WHERE id = 2;");
	wait_blocked($node, $writer);
	run($other, 'DELETE FROM t WHERE id = 1;');
	compact('id DESC');
	run($other, 'DELETE FROM t WHERE id = 3; SELECT pg_advisory_unlock_all();');
	is(result_of($writer) . run($other, $ROWS), '4 5 5 6 7 8', "v$version: a retry follows rows");

	run($other, "BEGIN; SELECT lake.rewrite_data_files('t', $ALL);");
	run($writer, 'UPDATE t SET id = 4 WHERE id = 4; BEGIN; UPDATE t SET id = 9 WHERE id = 4;');
	run($other, 'COMMIT;');
	is(run($writer, "COMMIT; $ROWS"), '5 5 6 7 8 9', 'a delete that was carried over is not new');

	# Both sessions remove the same duplicate.  Guessing its copy would lose both rows.
	my $deduplicate = 'DELETE FROM t WHERE id = 5 AND _pos > (SELECT min(_pos) FROM t WHERE id = 5);';
	run($other, 'ALTER FOREIGN TABLE t ADD _pos bigint;');
	run($writer, "BEGIN; $deduplicate");
	run($other, "SELECT lake.rewrite_data_files('t', $ALL); $deduplicate");
	like(do_sql($writer, 'COMMIT;'), qr/40001/, 'deleting the same duplicate is a conflict');
	is(run($other, $ROWS), '5 6 7 8 9', 'one of two equal rows remains');

	run($writer, "DELETE FROM t WHERE id = 5; INSERT INTO t VALUES (5), (5); BEGIN; $deduplicate");
	compact('id');
	like(do_sql($writer, "COMMIT; $ROWS"), $version == 3 ? qr/^5 6 7 8 9$/ : qr/40001/,
		'only row ids tell equal rows apart');

	run($writer, "DELETE FROM t WHERE id = 5; INSERT INTO t VALUES (5), (5);
		BEGIN; $deduplicate SAVEPOINT a; DELETE FROM t WHERE id = 5;");
	compact('id');
	run($writer, "$ROWS ROLLBACK TO a;");
	like(do_sql($writer, "COMMIT; $ROWS"), $version == 3 ? qr/^5 6 7 8 9$/ : qr/40001/,
		'likewise if ROLLBACK TO restores one of them');
}

run($writer, "BEGIN; SET LOCAL lakefdw.write_memory = '1MB';
	INSERT INTO t SELECT generate_series(10, 300000); DELETE FROM t WHERE id BETWEEN 6 AND 299999;");
compact('id DESC');
is(run($writer, "COMMIT; $ROWS"), '5 300000', 'with deletes from spilled files');

run($other, qq{CREATE FOREIGN TABLE u (id int) SERVER lake
	OPTIONS (namespace 'db', "table" 't$tables', create_if_missing 'true');});
run($writer, 'BEGIN; DELETE FROM t WHERE id = 5;');
compact('id');
run($other, 'ALTER FOREIGN TABLE u ADD x int;');
like(do_sql($writer, "COMMIT; $ROWS"), qr/^300000$|40001/, 'with a concurrent schema change');

done_testing();
