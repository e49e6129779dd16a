# Other extensions see every statement, whether they are loaded before or after lakefdw.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('other_extensions', settings => [ 'log_statement = none',
	'max_worker_processes = 16', 'lakefdw.mirror_interval = 50ms', 'client_min_messages = warning' ]);

sub query { return $node->safe_psql('postgres', $_[0]); }

my @extensions = split /\n/, query("SELECT name FROM pg_available_extensions
	WHERE name IN ('pg_cron', 'pg_stat_statements', 'pgaudit') ORDER BY 1");
my %has = map { $_ => 1 } @extensions;
my $others = join ', ', 'auto_explain', @extensions;

note "testing with $others";
query('CREATE ROLE auditor; ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO auditor');
$node->append_conf('postgresql.conf', "
	pgaudit.log = 'all'
	pgaudit.role = auditor
	pgaudit.log_parameter = on
	pg_stat_statements.track = all
	pg_stat_statements.track_planning = on
	auto_explain.log_min_duration = 0
	auto_explain.log_analyze = on
	auto_explain.log_verbose = on
	auto_explain.log_nested_statements = on
	cron.use_background_workers = on");

# Each has a comment, by which it can be found after normalization.
sub statements
{
	my ($dir) = @_;
	my $number = 0;

	return map { s{ }{' /* statement ' . ++$number . ' */ '}er } split /;\n/, <<~"SQL";
		CREATE TABLE t (id int PRIMARY KEY, v int) USING iceberg;
		CREATE TABLE source (id int PRIMARY KEY, v int);
		CREATE TABLE similar_t (LIKE t) USING delta;
		CREATE INDEX ON t (v);
		COMMENT ON TABLE t IS 'a lake table';
		INSERT INTO t VALUES (1, 1), (2, 2);
		INSERT INTO t VALUES (1, 3) ON CONFLICT (id) DO UPDATE SET v = excluded.v;
		SELECT lake.merge('MERGE INTO t USING t s ON t.id = s.id WHEN MATCHED THEN UPDATE SET v = 5');
		SELECT v, count(*) FROM t GROUP BY v;
		SELECT * FROM lake.at(NULL::t, ref => 'main');
		ALTER TABLE t ALTER v TYPE bigint USING v + 1;
		ALTER TABLE t SET (fillfactor = 50);
		CREATE TABLE copied USING iceberg AS TABLE t;
		EXPLAIN ANALYZE CREATE TABLE explained USING iceberg AS TABLE t;
		COPY t TO STDOUT;
		COPY source TO STDOUT (COMPRESSION gzip);
		COPY t TO 'file://$dir/t.parquet';
		COPY (SELECT id, v FROM t WHERE id > 0) TO 'file://$dir/t.json';
		COPY t TO 'file://$dir/t.csv.gz';
		COPY source FROM 'file://$dir/t.parquet';
		COPY copied FROM 'file://$dir/t.json';
		COPY copied FROM 'file://$dir/t.csv.gz';
		CREATE TABLE loaded () USING iceberg WITH (load_from = '$dir/t.parquet');
		START TRANSACTION;
		LOCK t, source;
		DELETE FROM t WHERE id = 2;
		SELECT lake.mirror('source');
		DECLARE c CURSOR WITH HOLD FOR TABLE source_lake;
		FETCH c;
		COMMIT WORK;
		VACUUM ANALYZE t, source;
		CALL lake.maintain('t');
		CALL lake.refresh_mirrors();
		ALTER TABLE source ADD note text;
		SELECT lake.clone_table('t', 'cloned');
		DROP TABLE loaded;
		SELECT lake.undrop_table('loaded');
		TRUNCATE loaded;
		DROP TABLE loaded, explained, similar_t;
		SQL
}

sub check_statements
{
	my ($name) = @_;
	my @statements = statements("$node->{warehouse}/$name-files");
	my $start = -s $node->logfile;
	my $missing = sub { [ grep { m{(/\*.*\*/)} && index($_[0], $1) < 0 } @statements ] };

	query(join ";\n", @statements);
	my $log = substr slurp($node->logfile), $start;

	is(query('SELECT count(*), sum(v) FROM copied'), '6|36', "$name: each statement runs once");
	like($log, qr/Query Text: MERGE INTO t/, "$name: auto_explain shows a merge");
	is_deeply($missing->(query('SELECT query FROM pg_stat_statements WHERE toplevel AND calls = 1')),
		[], "$name: pg_stat_statements counts each statement");
	is(query("SELECT sum(rows) FROM pg_stat_statements WHERE toplevel AND query ~ '^COPY.*copied'"),
		4, "$name: and the rows of COPY");
  SKIP:
	{
		skip 'pgaudit is not available', 6 if !$has{pgaudit};
		is_deeply($missing->(join "\n", $log =~ /AUDIT: SESSION.*/g), [],
			"$name: pgaudit logs each statement");
		ok($log =~ /AUDIT: $_/, "$name: pgaudit logs $_")
		  foreach 'SESSION.*DDL,CREATE.*,\w+\.copied,', 'SESSION.*DDL,DROP.*,\w+\.loaded,',
		  'OBJECT.*READ.*,\w+\.t,COPY.*parquet', 'OBJECT.*WRITE.*,\w+\.source,COPY.*parquet',
		  'OBJECT.*WRITE.*,\w+\.t,MERGE';
	}
}

sub check_workers
{
	my ($name) = @_;
	my $start = -s $node->logfile;

	# A mirror does not get the default privileges.
	query('GRANT ALL ON source_lake TO auditor; INSERT INTO source VALUES (3)');
	ok(wait_until($node, 'sum(queued_rows) = 0 FROM lake.mirrors'), "$name: a worker refreshes a mirror");
	ok(substr(slurp($node->logfile), $start) =~ /AUDIT: .*WRITE,INSERT,.*\w+\.source_lake/,
		"$name: pgaudit logs the refresh") if $has{pgaudit};
}

my $first_time = "(SELECT at FROM first_commit)";

# Each call, followed by the entries that it must leave in the object audit
my @accesses = (
	[ "clone_table('t', 'c')", 'READ t' ],
	[ "clone_schema('audited', 'trial')", 'READ t' ],
	[ 'conflicts(NULL::changed)', 'READ t', 'READ changed' ],
	[ "merge_table('changed')", 'WRITE t', 'READ changed' ],
	[ "revert_snapshot('t', ref => 'main')", 'READ t', 'WRITE t' ],
	[ "revert_schema('audited', $first_time)", 'READ t', 'WRITE t' ],
	[ "rollback_schema('audited', $first_time)", 'WRITE t' ],
	[ "cherrypick_snapshot('t', (SELECT snapshot_id FROM lake.refs('t') WHERE name = 'b'))", 'WRITE t' ],
	[ "merge_branch('t', 'b')", 'WRITE t' ],
	[ "fast_forward('t', 'main', 'b')", 'WRITE t' ],
	[ "replace_branch('t', 'b', ref => 'main')", 'WRITE t' ],
	[ "rollback_to_timestamp('t', now())", 'WRITE t' ],
	[ 'changes(NULL::t, NULL)', 'READ t' ],
	[ "files('t')", 'READ t' ],
	[ "overwrite('t', 'SELECT 5', 'true')", 'WRITE t' ],
	[ "overwrite_partitions('t', 'SELECT 5')", 'WRITE,DELETE t' ],
	[ "add_files('t', '$node->{warehouse}/loose')", 'WRITE t' ],
	[ "rest_request('GET', '/v1/namespaces/audited/tables/t')", 'READ t' ],
	[ "mirror('heap')", 'READ heap' ],
	[ "mirror('heap') m, lake.set_tiering(m, 'at', '1 day', transparent => false)", 'WRITE heap' ],
	[ "archive_partition('part', 'lake')", 'READ part' ]);

sub check_object_audit
{
	my $settings = 'SET search_path = audited; SET pgaudit.log = none;';

	query("CREATE SCHEMA audited; $settings
		CREATE TABLE t USING iceberg WITH (partition_by = 'bucket(1, id)') AS SELECT 1 AS id; INSERT INTO t VALUES (2);
		CREATE TABLE first_commit AS SELECT min(committed_at) AS at FROM lake.snapshots('t');
		COPY (SELECT 9 AS id) TO 'file://$node->{warehouse}/loose/1.parquet';
		SELECT lake.clone_table('t', 'changed'); GRANT ALL ON changed TO auditor;
		INSERT INTO changed VALUES (3);
		CREATE TABLE heap (at date) PARTITION BY RANGE (at);
		CREATE TABLE part PARTITION OF heap FOR VALUES FROM ('2020-01-01') TO ('2021-01-01');
		SELECT lake.create_branch('t', 'b'); SET lakefdw.branch = b; INSERT INTO t VALUES (4)");
	$settings .= 'SET pgaudit.log_client = on; SET pgaudit.log_level = info;';
	foreach (@accesses)
	{
		my ($call, @entries) = @$_;
		my $log = ($node->psql('postgres', "$settings BEGIN; SELECT FROM lake.$call; ROLLBACK"))[2];

		foreach my $entry (@entries)
		{
			my ($class, $table) = split ' ', $entry;

			like($log, qr/AUDIT: OBJECT.*,$class,.*,audited\.$table,/, "$call: $entry");
		}
	}

	like(($node->psql('postgres', "$settings BEGIN; REVOKE ALL ON t FROM auditor;
		GRANT SELECT (id) ON t TO auditor; SELECT * FROM lake.changes(NULL::t, NULL); ROLLBACK"))[2],
		qr/AUDIT: OBJECT.*,READ,.*,audited\.t,/, 'a grant on a column selects lake.changes');

	like(($node->psql('postgres', "COPY (SELECT generate_series(1, 30000)) TO '$node->{warehouse}/ids';
		$settings SET min_parallel_table_scan_size = 0; SET client_min_messages = debug1;
		COPY t FROM '$node->{warehouse}/ids'"))[2],
		qr/AUDIT: OBJECT.*,WRITE,.*,audited\.t,.*COPY uses/s, 'a parallel COPY is audited');

	# PL/pgSQL evaluates this call without the executor, and no statement is running at commit.
	like(($node->psql('postgres', $settings . q{
		CREATE FUNCTION late() RETURNS trigger LANGUAGE plpgsql
			AS $$DECLARE c regclass := lake.clone_table('t', 'late'); BEGIN RETURN NULL; END$$;
		CREATE CONSTRAINT TRIGGER late AFTER INSERT ON part INITIALLY DEFERRED
			FOR EACH ROW EXECUTE FUNCTION late();
		INSERT INTO part VALUES ('2020-01-01')}))[2],
		qr/AUDIT: OBJECT.*,audited\.t,/, 'a call in a deferred trigger is audited');
}

# Schedules the manual's job that keeps a schema in sync with a namespace.
sub schedule_sync
{
	my $page = slurp_file(__FILE__ =~ s{tap/[^/]*$}{existing-lake.md}r);
	my ($example) = $page =~ /```sql\n([^`]*cron\.schedule[^`]*)```/;

	query("CREATE SCHEMA shop;
		CREATE FOREIGN TABLE public.orders (id int) SERVER lake OPTIONS (namespace 'shop', create_if_missing 'true')");
	query('DROP FOREIGN TABLE public.orders');
	query($example =~ s{'[*/\d ]+'}{'\@reboot'}r =~ s/'files'/'lake'/r);
}

sub restart
{
	$node->append_conf('postgresql.conf', "shared_preload_libraries = '$_[0]'");
	$node->restart;
}

# The job runs at each restart.  Other schedules would take up to a minute.
restart("lakefdw, $others");
query("CREATE EXTENSION $_") foreach @extensions;
query("SELECT cron.schedule('\@reboot',
	'CREATE TABLE IF NOT EXISTS scheduled USING iceberg AS SELECT 1 AS a')") if $has{pg_cron};
schedule_sync() if $has{pg_cron};

foreach ([ first => "lakefdw, $others" ], [ last => "$others, lakefdw" ], [ session => $others ])
{
	my ($name, $libraries) = @$_;

	if ($name eq 'session')
	{
		query('DELETE FROM cron.job') if $has{pg_cron};
		$node->append_conf('postgresql.conf', 'session_preload_libraries = lakefdw');
	}
	query("CREATE SCHEMA $name");
	$node->append_conf('postgresql.conf', "search_path = '$name, public'");
	restart($libraries);
	query('SELECT pg_stat_statements_reset()');
	check_statements($name);
	last if $name eq 'session';
	check_workers($name);
	ok(wait_until($node, "relkind = 'f' FROM pg_class WHERE oid = to_regclass('scheduled')"),
		"$name: pg_cron creates a lake table") if $has{pg_cron};
	ok(wait_until($node, "count(*) = 1 FROM sync_log WHERE (table_name, action) = ('orders', 'import')"),
		"$name: pg_cron imports a table once") if $has{pg_cron};
}

check_object_audit() if $has{pgaudit};

$node->append_conf('postgresql.conf', "session_preload_libraries = ''");
$node->restart;
is(query('SELECT id FROM t; COPY t TO STDOUT (FORMAT "json")'), qq(1\n{"id":1,"v":6}),
	'a query loads the library');

# Undoing the schema warns about its clone, which is newer than the time.
is_deeply([ grep { !/omitting table "audited\.changed"/ }
		slurp($node->logfile) =~ /(?:ERROR|WARNING|PANIC): .*/g ],
	[], 'no process has failed');
done_testing();
