# Lake writes are rejected in prepared and read-only transactions.  If a lake
# commit fails with a conflict, changes made through postgres_fdw roll back
# too.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('transactions',
	settings => [ 'max_prepared_transactions = 4' ]);

lake_table($node, 't');
$node->safe_psql('postgres', 'CREATE EXTENSION postgres_fdw;
	CREATE SERVER other FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host \'' .
	$node->host . '\', port \'' . $node->port . '\', dbname \'postgres\');
	CREATE USER MAPPING FOR CURRENT_USER SERVER other;
	CREATE TABLE kept (n int);
	CREATE FOREIGN TABLE remote (n int) SERVER other OPTIONS (table_name \'kept\')');

# ---- rejected transactions ----

my $session = open_session($node);

foreach my $case (
	[ 'PREPARE TRANSACTION', '0A000', "BEGIN; INSERT INTO t VALUES (1, 1);
		PREPARE TRANSACTION 'p';" ],
	[ 'PREPARE of a new table', '0A000', "BEGIN; CREATE FOREIGN TABLE made (a int) SERVER lake
		OPTIONS (namespace 'db', \"table\" 'made', create_if_missing 'true'); PREPARE TRANSACTION 'p';" ],
	[ 'READ ONLY', '25006', 'BEGIN READ ONLY; INSERT INTO t VALUES (2, 2); COMMIT;' ])
{
	my ($name, $code, $sql) = @$case;
	my $before = metadata_location($node, 't');

	like(do_sql($session, $sql), qr/ERROR:  $code/, "$name is rejected");
	do_sql($session, 'ROLLBACK;');
	is(metadata_location($node, 't'), $before, '... the catalog is unchanged');
	is($node->safe_psql('postgres', 'SELECT count(*) FROM t'), 0, '... no row is added');
	is($node->safe_psql('postgres', 'SELECT count(*) FROM pg_prepared_xacts'), 0,
		'... and no transaction is prepared');
}
is(scalar(glob "$node->{warehouse}/db/made-*/metadata/*"), undef, 'an aborted table creation leaves no files');
is(do_sql($session, "BEGIN; SELECT count(*) FROM t; PREPARE TRANSACTION 'r';
	COMMIT PREPARED 'r';"), '0', 'a transaction that only reads can be prepared');

# ---- lakefdw commits before other foreign-data wrappers ----

my $number = 0;

foreach my $use ('INSERT INTO remote VALUES (N);',
	"COPY remote FROM STDIN;\nN\n\\.", "TRUNCATE remote;")
{
	my $racer = open_session($node);
	my $writes = $use =~ s/\bN\b/++$number/er;

	$node->safe_psql('postgres', 'TRUNCATE kept; INSERT INTO kept VALUES (0)');
	is(do_sql($racer, 'BEGIN ISOLATION LEVEL SERIALIZABLE;
		INSERT INTO t VALUES (-1, -1);'), '', 'an INSERT is pending');
	$node->safe_psql('postgres', 'INSERT INTO t VALUES (10, 10)');
	is(do_sql($racer, $writes), '', 'then: ' . substr($use, 0, 20));
	like(do_sql($racer, 'COMMIT;'), qr/ERROR:  40001/, '... COMMIT fails with a conflict');
	is($node->safe_psql('postgres', 'SELECT n FROM kept'), 0,
		'... the remote table is unchanged');
	is($node->safe_psql('postgres', 'SELECT count(*) FROM t WHERE id = -1'), 0,
		'... and the row is not in the lake table');
	$racer->{handle}->kill_kill;
}
$session->{handle}->kill_kill;
$node->stop;
done_testing();
