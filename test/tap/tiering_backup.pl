# The procedures of doc/backup.md with tiered tables.  mirror_backup.pl has failover and pg_upgrade.
use strict;
use warnings;
use Lake;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $dir = PostgreSQL::Test::Utils::tempdir();
my $node = lake_node('tiering_backup', "shared_preload_libraries = 'lakefdw'", 'lakefdw.mirror_interval = 0',
	'lakefdw.auto_maintenance = off', 'wal_level = logical', 'max_wal_senders = 4', 'wal_retrieve_retry_interval = 1');
my @TABLES = qw(keyed keyless parts);
my $REFRESH = 'CALL lake.refresh_mirrors();';
# Without a key, a refresh would make a late row cold under every policy.
my $REFRESH_KEYED = "CALL lake.refresh_mirrors('keyed'); CALL lake.refresh_mirrors('parts');";
my $CLAIM = 'SELECT lake.claim_catalog();';

sub sql { return $node->safe_psql($_[0], $_[1]); }
sub error { return ($node->psql($_[0], $_[1]))[2]; }
sub files { return scalar `find $dir/hosted $dir/file -type f | sort`; }

# Repeats a command with each table in place of "%".
sub for_all { my $command = shift; return join '', map { ($command =~ s/%/$_/gr) . ';' } @TABLES; }

sub all_return
{
	my ($database, $query, $expected, $name) = @_;

	return is(sql($database, for_all($query)), join("\n", ($expected) x @TABLES), $name);
}

# Checks the sum of the ids in each source and in its mirror.
sub has_rows
{
	my ($database, $hot, $all, $name) = @_;

	return all_return($database, 'SELECT (SELECT sum(id) FROM %), sum(id) FROM %_lake', "$hot|$all", $name);
}

sub dump_database
{
	return system_or_bail('pg_dump', '-Fc', '-f', "$dir/dump", '-d', $node->connstr(shift), @_);
}

# pg_restore --clean always fails to drop the primary keys of partitions.
sub restore
{
	my (undef, $errors) = run_command([ 'pg_restore', '-v', '-d', $node->connstr(shift), @_, "$dir/dump" ]);

	return is_deeply([ grep { !/cannot drop inherited constraint|"lake" already exists|are removed from mirror/ } $errors =~ /(?:ERROR|WARNING): (.*)/g ], [],
		"pg_restore @_");
}

# Checks that a restored source without a key stops its mirror, and then does what the manual says.
sub reconcile
{
	my ($database, $table, $name) = @_;
	my $old = "$table WHERE at < '" . sql($database, "SELECT tiering_boundary FROM lake.mirrors WHERE source = '$table'::regclass") . "'";

	like(error($database, $_), qr/has not been refreshed since|cannot match the old rows|may have missed a change/, "$name: $_")
	  foreach "TABLE ${table}_lake", "CALL lake.refresh_mirrors('$table')";
	return sql($database, "CREATE TEMP TABLE old AS SELECT * FROM $old; DELETE FROM $old;
		SELECT lake.accept_cold_rows('$table'); CALL lake.refresh_mirrors('$table');
		INSERT INTO $table TABLE old EXCEPT ALL TABLE ${table}_lake");
}

# Rows 1 and 2 are cold, 4 and 8 are hot, and 16 is late and queued.
sub tables_sql
{
	my ($catalog, $warehouse) = @_;

	mkdir "$dir/$warehouse";
	return qq{
		CREATE EXTENSION lakefdw;
		CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog '$catalog', warehouse '$dir/$warehouse');
		CREATE TABLE plain AS SELECT 1 AS id;
		SELECT lake.mirror('plain');
		CREATE TABLE keyed (id int PRIMARY KEY, at date, v text DEFAULT '7');
		CREATE TABLE keyless (LIKE keyed INCLUDING DEFAULTS);
		CREATE TABLE parts (LIKE keyed INCLUDING DEFAULTS, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
		CREATE TABLE parts_old PARTITION OF parts FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
		CREATE TABLE parts_rest PARTITION OF parts DEFAULT;}
		  . for_all(q{INSERT INTO % VALUES (1, '2000-01-02'), (2, '2000-01-03'), (4, current_date - 50), (8, '2999-01-01');
			SELECT lake.mirror('%'); SELECT lake.set_tiering('%', 'at', '90 days')})
		  . $REFRESH . for_all(q{INSERT INTO % VALUES (16, '2000-01-01')});
}

foreach my $catalog (qw(hosted file))
{
	sql('postgres', "CREATE DATABASE $catalog");
	sql($catalog, tables_sql($catalog, $catalog));
}

# ---- make a test database ----

my $files = files();
foreach my $catalog (qw(hosted file))
{
	sql('postgres', 'DROP DATABASE IF EXISTS test; CREATE DATABASE test');
	sql('test', "CREATE EXTENSION lakefdw; $CLAIM");
	dump_database($catalog, '--schema-only');
	restore('test');
	sql('test', for_all(q{INSERT INTO % VALUES (32, '2000-01-01'); ALTER TABLE % ADD b bool DEFAULT true;
		SELECT lake.set_tiering('%', 'at', '1 day')}));
	next if $catalog eq 'file';
	sql('test', $REFRESH);
	has_rows('test', '', 32, 'a test database has hosted mirrors of its own');
	$files = files();
}
like(error('test', $_), qr/another database refreshes it/, "in other catalogs, it cannot $_")
  foreach "CALL lake.refresh_mirrors('plain')", "CALL lake.refresh_mirrors('keyed')";
is(files(), $files, 'and writes no file');
sql('test', "$CLAIM CALL lake.refresh_mirrors('plain')");
like(error('file', "CALL lake.refresh_mirrors('plain')"), qr/another database refreshes it/,
	'a claim stops the previous writer');
sql('file', "$CLAIM CALL lake.refresh_mirrors('plain')");
is(sql('file', "SELECT id FROM lake.at(NULL::plain_lake, ref => 'main')"), 1, 'which can take the mirror back');

# A mirror of 0.6.0 names no writer.
sql('file', "SELECT lake.unset_properties('keyed_lake', '{lakefdw.mirror-writer}')");
sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
restore('test');
like(error('test', "CALL lake.refresh_mirrors('keyed')"), qr/another database refreshes it/,
	'a lake table with rows but no writer is not taken either');

# ---- restore the schema and the data, with a refresh in between ----

dump_database('hosted');
sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
restore('test', '--schema-only');
sql('test', $REFRESH);
restore('test', '--data-only');
has_rows('test', 28, 31, 'a refresh of the empty tables does not disturb a restore');

# An empty COPY is no load.  This schema's data comes before the catalog's.
sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
sql('test', "CREATE EXTENSION lakefdw; CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$dir/app');
	CREATE SCHEMA app; CREATE TABLE app.t AS SELECT date '2999-01-01' AS at; SELECT lake.mirror('app.t');
	SELECT lake.set_tiering('app.t', 'at', '90 days'); $REFRESH TRUNCATE app.t");
dump_database('test', '--include-foreign-data=lake');
sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
restore('test', $_) foreach qw(--schema-only --data-only);
sql('test', "$CLAIM; $REFRESH");
is(sql('test', 'SELECT count(*) FROM app.t_lake'), 0, 'a truncated row does not return as a cold one');

# ---- restore without the warehouse ----

# No refresh has added the column "fresh" to its lake table.
sql('hosted', q{ALTER TABLE keyed ADD fresh int; ALTER TABLE parts ADD due date DEFAULT 'infinity'});
# Two columns would have the lake name "v".
sql('hosted', for_all('ALTER TABLE % RENAME v TO old; ALTER TABLE % ADD v int') . 'ALTER TABLE plain ADD late int');
sql('hosted', q{CREATE TABLE empty (at date); SELECT lake.mirror('empty'); SELECT lake.set_tiering('empty', 'at', '90 days')});
foreach my $option ('--no-sync', '--inserts')
{
	dump_database('hosted', '--include-foreign-data=lake', $option);
	sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
	restore('test', '--schema-only');
	sql('test', "ALTER SERVER lake OPTIONS (SET warehouse '$dir/new$option'); $CLAIM");
	restore('test', '--data-only', '--exclude-schema=lake');
	is(sql('test', 'SELECT sum(id) FROM keyed_lake'), 31, 'a loaded mirror with a key can be read at once');
	like(error('test', 'TABLE keyless_lake'), qr/has not been refreshed/, 'one without returns no row twice');
	sql('test', $REFRESH);
	is(sql('test', for_all('SELECT (SELECT sum(id) FROM %), sum(id) FROM %_lake')), "28|31\n12|31\n28|31",
		'all rows are restored without the warehouse');
	is(sql('test', 'SELECT count(*) FROM empty_lake'), 0, 'an empty mirror can be read too');
	all_return('test', 'SELECT count(old), count(v) FROM %_lake', '5|0', 'also in renamed and new columns');
	is(sql('test', "SELECT max(tiering_boundary) < '2000-01-05' FROM lake.mirrors; SELECT id FROM plain_lake"), "t\n1",
		'with a boundary, and with the untiered mirror');
	sql('test', for_all('TRUNCATE %') . $REFRESH);
	is(sql('test', for_all('SELECT sum(id) FROM %_lake')), "3\n19\n3", 'and the same rows are cold, plus a late one without a key');
}
sql('hosted', q{SELECT lake.drop_mirror('empty'); DROP TABLE empty, empty_lake});
sql('hosted', 'ALTER TABLE keyed DROP fresh; ALTER TABLE parts DROP due; ALTER TABLE parts_lake DROP due_dropped');
sql('hosted', for_all('ALTER TABLE % DROP v; ALTER TABLE % RENAME old TO v') . 'ALTER TABLE plain DROP late');

# ---- restore one table, some of whose rows have become cold since the dump ----

foreach my $catalog (qw(hosted file))
{
	dump_database($catalog, map({ ('-t', "$_*") } @TABLES, 'plain'), '-T', '*_lake');
	sql($catalog, "INSERT INTO keyless SELECT * FROM keyless WHERE id = 16;
		INSERT INTO keyless VALUES (-16, '2000-01-01'); $REFRESH" . for_all('UPDATE % SET id = id + 100'));
	restore($catalog, '--clean');
	is(sql($catalog, 'SELECT sum(id) FROM keyed_lake'), 31, "$catalog: a restored source finds its mirror");
	reconcile($catalog, 'keyless', 'one without a key does not repeat a cold row');
	sql($catalog, "INSERT INTO plain VALUES (2); $REFRESH");
	has_rows($catalog, 12, 31, 'and keeps its policy and its cold rows');
	is(sql($catalog, 'SELECT sum(id) FROM plain_lake'), 3, 'an untiered mirror goes on too');
}

# Only the queue shows that this old row has been deleted.
sql('file', "SELECT lake.set_tiering('keyed', 'at'); INSERT INTO keyed VALUES (1000, '2000-01-01'); $REFRESH
	DELETE FROM keyed WHERE id = 1000; SELECT lake.set_tiering('keyed', 'at', '90 days')");
restore('file', '--clean');
reconcile('file', 'keyless', 'nor does a second restore');
sql('file', $REFRESH);
has_rows('file', 12, 31, 'a deleted row does not return as a cold one');

# ---- migrate a copy, and claim it later ----

sql('postgres', 'DROP DATABASE test; CREATE DATABASE test TEMPLATE hosted');
$files = files();
sql('test', for_all(q{INSERT INTO % VALUES (32, '2000-01-01');
	ALTER TABLE % ADD b bool NOT NULL DEFAULT true, ADD n numeric DEFAULT 1.50, ADD j jsonb DEFAULT '{}', ADD z int;
	ALTER TABLE % ADD d numeric(5, 2) DEFAULT 2, ADD r real DEFAULT 0.1; ALTER TABLE % ALTER r TYPE float8;
	ALTER TABLE % ALTER b SET DEFAULT false, ALTER id TYPE bigint; ALTER TABLE % RENAME n TO m}));
my $added = q{SELECT sum(id), min(m) FROM %_lake WHERE b AND j = '{}' AND z IS NULL AND d = 2 AND r = 0.1::real};
all_return('test', $added, '63|1.50', 'cold rows get the defaults of new columns in a copy');
has_rows('test', 44, 63, 'and stay in the lake');
dump_database('test');
sql('test', for_all('ALTER TABLE % ALTER v TYPE int USING v::int * id, ALTER v DROP DEFAULT, ADD s serial'));
my $converted = 'SELECT sum(v), count(DISTINCT s) = count(*) FROM %_lake WHERE b';
all_return('test', $converted, '441|t', 'they can also be converted');
is(files(), $files, 'without a change of the warehouse');
sql('test', $CLAIM . $REFRESH);
all_return('test', $converted, '441|t', 'the values survive a claim');
has_rows('test', 12, 63, 'after which the rows are cold again');
sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
restore('test');
sql('test', $CLAIM . $REFRESH . $REFRESH);
all_return('test', $added, '63|1.50', 'the defaults survive a dump and a claim');
is(sql('test', q{CREATE FOREIGN TABLE other () SERVER lake OPTIONS ("table" 'keyed_lake'); SELECT sum(id) FROM other WHERE b}),
	63, 'and reach the lake');

# ---- replace a publisher of all tables ----

sql('postgres', 'CREATE DATABASE publisher');
sql('publisher', tables_sql('hosted', 'publisher') . q{ALTER TABLE keyless REPLICA IDENTITY FULL;
	CREATE TABLE parts_1999 PARTITION OF parts FOR VALUES FROM ('1999-01-01') TO ('2000-01-01')});
dump_database('publisher', '--schema-only');
sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
restore('test');
sql('publisher', "CREATE PUBLICATION p FOR ALL TABLES; SELECT pg_create_logical_replication_slot('s', 'pgoutput')");
sql('test', "CREATE SUBSCRIPTION s CONNECTION \$\$" . $node->connstr('publisher')
	  . '$$ PUBLICATION p WITH (create_slot = false)');
$node->poll_query_until('test', "SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel") or die;

# The subscriber receives the same DELETE for 16, which becomes cold, as for 64, which is deleted.
sql('publisher', for_all("INSERT INTO % VALUES (32, '1999-01-01')") . $REFRESH
	  . for_all("SELECT lake.set_tiering('%', 'at'); INSERT INTO % VALUES (64, '2000-01-01')") . $REFRESH_KEYED
	  . for_all('DELETE FROM % WHERE id = 64'));
$node->wait_for_catchup('s');
sql('test', "DROP SUBSCRIPTION s; TRUNCATE parts_1999; SELECT lake.accept_cold_rows('parts'); $CLAIM");
like(error('test', $REFRESH), qr/tiering boundary .* is unknown/, 'a subscriber does not delete the cold rows');
dump_database('publisher', '--data-only', '-t', 'lake.mirror_dump');
restore('test');
sql('test', $REFRESH);
has_rows('test', 12, 63, 'and has them once it knows the boundary');

# ---- restore a dump ----

foreach my $catalog (qw(hosted file))
{
	sql($catalog, for_all("SELECT lake.set_tiering('%', 'at'); INSERT INTO % VALUES (32, '2000-01-01')")
		  . $REFRESH_KEYED . for_all("SELECT lake.set_tiering('%', 'at', '10 days')"));
	dump_database($catalog);
	sql($catalog, for_all('INSERT INTO % VALUES (64, current_date - 20)') . $REFRESH);
	sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
	restore('test', $_) foreach $catalog eq 'file' ? ('--schema-only', '--data-only') : '-j2';
	$files = files();
	like(error('test', $REFRESH), qr/might be a copy/, "$catalog: a restored database does not refresh");
	sql('test', for_all('ALTER TABLE % ADD b bool DEFAULT true'));
	has_rows('test', 44, 63, 'or evict, but has all rows');
	is(files(), $files, 'and writes no file');
	sql('test', $CLAIM);
	sql('test', $REFRESH);
	has_rows('test', 8, 63, 'tiering goes on after the claim');
	all_return('test', 'SELECT sum(id) FROM %_lake WHERE b', 63, 'with the new column');
}
like(error('file', $REFRESH), qr/another database refreshes it/, 'and stops in the original');

# ---- restores of one table that end its mirror ----

sql('test', "INSERT INTO keyless VALUES (64, current_date)");
restore('test', '--clean', '-t', 'keyless');
is(sql('test', 'SELECT (SELECT sum(id) FROM keyless), sum(id) FROM keyless_lake'), '44|127',
	'without the triggers, the lake table keeps all former rows');
dump_database('test', '-t', 'keyed');
sql('test', 'ALTER TABLE keyed ALTER id TYPE bigint');
like((run_command([ 'pg_restore', '-v', '--clean', '-d', $node->connstr('test'), "$dir/dump" ]))[1],
	qr/could not restore mirror/, 'a source with other columns is reported');
like(error('test', 'TABLE keyed_lake'), qr/lake.drop_mirror/, 'with a hint');
is(sql('test', "SELECT state FROM lake.mirrors WHERE mirror = 'keyed_lake'::regclass; SELECT FROM lake.drop_mirror('keyed_lake');
	SELECT sum(id) FROM keyed_lake"), "failing\n63", 'that leads to the cold rows');

# ---- restore dumps that the external lake tables have left behind ----

sub replace_database
{
	sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
	restore('test');
	return sql('test', $CLAIM);
}

sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
sql('test', tables_sql('file', 'behind') . "ALTER TABLE keyed ADD grid int[][] DEFAULT '{{1},{2}}'; CALL lake.refresh_mirrors('keyed')");
dump_database('test');
sql('test', "UPDATE plain SET id = 2; $REFRESH" . for_all('UPDATE % SET id = id + 100') . $REFRESH);
sql('test', qq{SELECT lake.rewrite_data_files('${_}_lake', options => '{"rewrite-all": true}')}) foreach qw(plain parts keyless);
sql('test', "SELECT lake.expire_snapshots('${_}_lake', now(), 1)") foreach 'plain', @TABLES;
replace_database();
like(error('test', 'TABLE keyless_lake'), qr/has not been refreshed since/, 'a late row is not shown twice');
sql('test', "INSERT INTO keyless VALUES (1, '2000-01-02')");
like(error('test', "CALL lake.refresh_mirrors('keyless')"), qr/cannot match the old rows/,
	'nor is a new one taken for the cold row that it equals');
sql('test', "DELETE FROM keyless WHERE at < '2001-01-01'; SELECT lake.accept_cold_rows('keyless')");
is(sql('test', "TABLE plain_lake; $REFRESH TABLE plain_lake"), "1\n1", 'a compaction does not hide later refreshes');
has_rows('test', 12, 31, 'nor is a late row moved twice');
is(sql('test', 'SELECT DISTINCT grid FROM keyed_lake'), '{{1},{2}}', 'cold arrays keep their dimensions');

sql('test', "INSERT INTO keyless VALUES (32, '2000-01-01')");
dump_database('test', '--data-only', '-t', 'keyless');
sql('test', "$REFRESH TRUNCATE keyless");
restore('test');
dump_database('test');
replace_database();
reconcile('test', 'keyless', 'restored data is not taken for late rows, even after another dump');
is(sql('test', "$REFRESH SELECT sum(id) FROM keyless_lake"), 63, 'and is not repeated');
dump_database('test');

sql('test', "INSERT INTO keyed VALUES (32, '2000-01-01'); $REFRESH");
dump_database('test', '-f', "$dir/newer");
replace_database();
sql('test', "UPDATE keyed SET v = '8'; $REFRESH");
rename "$dir/newer", "$dir/dump" or die "rename: $!";
replace_database();
like(error('test', 'TABLE keyed_lake'), qr/older than its cold rows/, 'rows that an older dump rolled back are missed');

sql('test', 'ALTER TABLE plain ADD n numeric(9, 3)');
dump_database('test', '-t', 'plain');
sql('test', 'ALTER TABLE plain ALTER n TYPE numeric(9, 1)');
like((run_command([ 'pg_restore', '-v', '--clean', '-d', $node->connstr('test'), "$dir/dump" ]))[1],
	qr/could not restore mirror/, 'a source does not get a mirror that would round its values');

# ---- restore a source in two steps, and a partition ----

sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
sql('test', tables_sql('hosted', 'steps') . "INSERT INTO keyed VALUES (32, '2000-01-01')");
dump_database('test', '-t', 'keyed');
sql('test', "$REFRESH UPDATE keyed_lake SET v = '8' WHERE id = 32");
restore('test', '--clean', '--schema-only');
restore('test', '--data-only');
like(error('test', "CALL lake.refresh_mirrors('keyed')"), qr/differ from the cold rows/, 'rows that follow the triggers are compared');
sql('test', 'TRUNCATE keyed');
like(error('test', "CALL lake.refresh_mirrors('keyed')"), qr/may have missed a change/, 'and do not take cold rows with them');

sql('test', "CREATE TABLE log (id int, at date) PARTITION BY RANGE (at); CREATE TABLE log_rest PARTITION OF log DEFAULT;
	INSERT INTO log VALUES (1, '2000-01-01'), (2, '2999-01-01'); SELECT lake.mirror('log');
	SELECT lake.set_tiering('log', 'at', '90 days'); CALL lake.refresh_mirrors('log')");
dump_database('test', '-t', 'log_rest');
restore('test', '--clean');
is(sql('test', "CALL lake.refresh_mirrors('log'); SELECT sum(id) FROM log_lake"), 3, 'a restore replaces a recent partition');
sql('test', "CREATE TABLE new_log (LIKE log) PARTITION BY RANGE (at); CREATE TABLE new_rest PARTITION OF new_log DEFAULT;
	CREATE TABLE new_2002 PARTITION OF new_log FOR VALUES FROM ('2002-01-01') TO ('2003-01-01');
	INSERT INTO new_log VALUES (1, '2001-01-01'), (2, '2002-01-01'); SELECT lake.mirror('new_log'); SELECT lake.set_tiering('new_log', 'at')");
dump_database('test', '-t', 'new_2002');
restore('test', '--clean');
is(sql('test', "CALL lake.refresh_mirrors('new_log'); SELECT sum(id) FROM new_log_lake"), 3, 'and an old one that cannot become cold');
foreach my $key ('', ', PRIMARY KEY (id, at)')
{
	sql('test', "CREATE TABLE past (id int, at date, n numeric(5, 1) $key) PARTITION BY RANGE (at);
		CREATE TABLE past_2002 PARTITION OF past FOR VALUES FROM ('2002-01-01') TO ('2003-01-01');
		INSERT INTO past VALUES (1, '2002-01-01', 0); SELECT lake.mirror('past'); SELECT lake.set_tiering('past', 'at')");
	dump_database('test', '-t', 'past_2002');
	foreach my $mistake ('at = at + 1', "n = 'NaN'")
	{
		sql('test', "UPDATE past SET $mistake; CALL lake.refresh_mirrors('past')");
		like(restore_loosely('--clean'), qr/WARNING: +rows of "past_2002" are removed/, 'a restore warns about an old range');
		is(sql('test', "CALL lake.refresh_mirrors('past'); TABLE past; TABLE past_lake"), "1|2002-01-01|0.0\n1|2002-01-01|0.0",
			"restoring a partition that could become cold undoes $mistake$key");
	}
	sql('test', "CREATE TABLE past_2003 PARTITION OF past FOR VALUES FROM ('2003-01-01') TO ('2004-01-01');
		INSERT INTO past VALUES (2, '2003-01-01', 0); SET check_function_bodies = off; SET row_security = off; DROP TABLE past_2002;
		SELECT lake.set_tiering('past', 'at', '1 year'); CALL lake.refresh_mirrors('past'); CALL lake.refresh_mirrors('past')");
	is(sql('test', "SELECT count(*), to_regclass('past_2003') FROM past_lake"), '2|',
		"a dump's settings do not keep eviction or another DROP from making rows cold");
	sql('test', 'DROP TABLE past; DROP TABLE past_lake');
}

# ---- restore dumps that predate a migration ----

sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
sql('test', tables_sql('file', 'recalled'));
dump_database('test');
sql('test', qq{SELECT lake.set_tiering('keyed', NULL); UPDATE keyed SET at = '2999-01-01' WHERE id = 1;
	SELECT lake.set_tiering('keyed', 'at', '1 year'); $REFRESH UPDATE keyed_lake SET v = '8' WHERE id = 2});
replace_database();
like(error('test', "INSERT INTO keyed VALUES (1, '2000-01-02')"), qr/conflicts with a cold row/,
	'late rows are checked against the snapshot of the backup');
is(sql('test', "$REFRESH SELECT sum(id), max(v) FROM keyed_lake"), '31|7',
	'a later change of cold rows does not keep later refreshes from being rolled back');

my $expire = "SELECT FROM lake.expire_snapshots('keyed_lake', '2999-01-01', 1);";

dump_database('test');
sql('test', "UPDATE keyed SET v = '6'; $REFRESH $expire");
replace_database();
is(sql('test', "$REFRESH SELECT sum(id), min(v) FROM keyed_lake"), '31|7', 'a recall that was rolled back does not count');
dump_database('test');
sql('test', "SELECT lake.set_tiering('keyed', NULL); UPDATE keyed SET at = '2999-01-01' WHERE id = 1; $REFRESH $expire");
replace_database();
like(error('test', $_), qr/were moved back after this database was backed up/, "a recall that cannot be rolled back: $_")
  foreach 'TABLE keyed_lake', "CALL lake.refresh_mirrors('keyed')";
sql('test', "SELECT lake.drop_mirror('keyed')");
is(sql('test', 'SELECT sum(id) FROM keyed_lake'), 31, '... leaves all rows in the lake table');

sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
sql('test', tables_sql('file', 'idle') . $REFRESH);
dump_database('test');
sql('test', "SELECT lake.set_tiering('keyed', NULL); TRUNCATE keyed; $REFRESH");
replace_database();
like(error('test', $expire), qr/before it is refreshed/, 'the snapshot of a restored mirror does not expire');
like(error('test', "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT lake.drop_mirror('keyed')"),
	qr/Roll it back to snapshot \d+/, 'drop_mirror names that snapshot if it cannot refresh');
sql('test', "SELECT lake.drop_mirror('keyed')");
is(sql('test', 'SELECT sum(id) FROM keyed_lake'), 31, 'drop_mirror returns an idle mirror to that snapshot');

foreach my $ending ('', $expire)
{
	sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
	sql('test', tables_sql('file', 'two_dumps' . length $ending) . $REFRESH);
	dump_database('test');
	sql('test', "INSERT INTO keyed VALUES (32, '2000-01-01'); $REFRESH");
	dump_database('test', '-f', "$dir/other");
	replace_database();
	sql('test', "INSERT INTO keyed VALUES (64, '2999-01-01'); $REFRESH $ending");
	rename "$dir/other", "$dir/dump" or die $!;
	replace_database();
	like(error('test', 'TABLE keyed_lake'), qr/older than its cold rows/, "a later backup notices its undone refresh $ending");

	# Only an eviction separates these two.
	sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
	sql('test', tables_sql('file', 'same_refresh' . length $ending) . $REFRESH);
	dump_database('test');
	sql('test', "SELECT lake.set_tiering('keyed', 'at', '10 days'); $REFRESH");
	dump_database('test', '-f', "$dir/other");
	replace_database();
	sql('test', "UPDATE keyed SET at = '2999-01-01'; $REFRESH $ending");
	rename "$dir/other", "$dir/dump" or die $!;
	replace_database();
	like(join('', ($node->psql('test', "CALL lake.refresh_mirrors('keyed'); SELECT sum(id) FROM keyed_lake"))[ 1, 2 ]),
		$ending ? qr/older than its cold rows/ : qr/^31$/, "and its undone eviction $ending");
}

# Expiration alone does not make a late row suspect.
sql('test', "INSERT INTO keyless VALUES (1, '2000-01-02')");
dump_database('test');
sql('test', "DELETE FROM keyless; SELECT lake.accept_cold_rows('keyless'); CALL lake.refresh_mirrors('keyless');" . $expire =~ s/keyed/keyless/r);
replace_database();
is(sql('test', "CALL lake.refresh_mirrors('keyless'); SELECT sum(id) FROM keyless_lake"), 32,
	'a late row that equals a cold one survives a restore');

sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
sql('test', tables_sql('file', 'new_key'));
dump_database('test');
sql('test', "ALTER TABLE keyless ADD PRIMARY KEY (id); $REFRESH" . $expire =~ s/keyed/keyless/r);
replace_database();
like(error('test', "CALL lake.refresh_mirrors('keyless')"), qr/cannot match the old rows/,
	'a late row that got a key after the dump is not written twice');

sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
sql('test', tables_sql('file', 'early_drop') . qq{SELECT lake.set_tiering('parts', 'at');
	CREATE TABLE parts_next PARTITION OF parts FOR VALUES FROM ('2001-01-01') TO ('2002-01-01');
	INSERT INTO parts VALUES (32, '2001-01-01'); $REFRESH});
dump_database('test');
sql('test', "DELETE FROM keyed; DELETE FROM parts; $REFRESH");
replace_database();
sql('test', 'DROP TABLE keyed; DROP TABLE parts_next');
is(sql('test', 'SELECT sum(id) FROM keyed_lake'), 31, 'a source that is dropped before the first refresh leaves its rows');
is(sql('test', "SELECT sum(id) FROM lake.at(NULL::parts_lake, ref => 'main')"), 63, 'as does a partition');

sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
restore('test');
sql('test', qq{$CLAIM DELETE FROM parts; $REFRESH
	CREATE FOREIGN TABLE other () SERVER lake OPTIONS ("table" 'parts_lake'); INSERT INTO other VALUES (0, '2999-01-01')});
sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
restore('test');
like(error('test', 'DROP TABLE parts_next'), qr/a copy of the database cannot write/, 'but not before the claim');
is(sql('test', "$CLAIM DROP TABLE parts_next; $REFRESH SELECT sum(id) FROM parts_lake") =~ s/.*\n//r, 63,
	'whatever another writer has done');

sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
sql('test', tables_sql('file', 'pending'));
dump_database('test', '-f', "$dir/other");
sql('test', "SELECT lake.set_tiering('keyed', NULL)");
dump_database('test');
replace_database();
sql('test', "$REFRESH $expire");
rename "$dir/other", "$dir/dump" or die $!;
replace_database();
like(error('test', 'TABLE keyed_lake'), qr/were moved back/, 'a recall is recorded even if a restore precedes its refresh');

sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
sql('test', tables_sql('file', 'migrated') . "INSERT INTO keyless VALUES (64, '2000-01-01')");
dump_database('test', '-t', 'keyless');
my $refresh_keyless = "CALL lake.refresh_mirrors('keyless');";
sql('test', "$refresh_keyless ALTER TABLE keyless ADD w int DEFAULT 3");
restore('test', '--clean');
my ($old_rows) = error('test', $refresh_keyless) =~ /Move the source's rows with (.*) to another table/;
ok($old_rows, 'restored rows that have changed in the lake are refused');
is(sql('test', "DELETE FROM keyless WHERE $old_rows; SELECT FROM lake.accept_cold_rows('keyless');
	$refresh_keyless SELECT w FROM keyless_lake WHERE id = 64"),
	3, 'and the hint leaves one version');

dump_database('test');
my $dumped_at = sql('test', 'SELECT now()');
sql('test', "SELECT lake.set_tiering('parts', NULL); ALTER TABLE parts ALTER v DROP DEFAULT, ALTER v TYPE int USING 0;
	CALL lake.refresh_mirrors('parts')");
replace_database();
like(error('test', $_), qr/no longer has column "v"/, "a conversion after the dump stops $_")
  foreach 'TABLE parts_lake', "CALL lake.refresh_mirrors('parts')";
is(sql('test', qq{SELECT FROM lake.drop_mirror('parts');
	CREATE FOREIGN TABLE former () SERVER lake OPTIONS ("table" 'parts_lake', as_of '$dumped_at');
	SELECT v FROM former WHERE id = 1}), 7, 'and the hint leads to the cold values');

# ---- restores of a source that fail or stop halfway ----

my $doubt = qr/may have missed a change of its source/;

sub restore_loosely { return (run_command([ 'pg_restore', '-v', '-d', $node->connstr('test'), @_, "$dir/dump" ]))[1]; }

sub start_over
{
	sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
	return sql('test', tables_sql('hosted', shift));
}

# The dump has a late row that equals a cold one, and no refresh ever writes it.
start_over('equal');
sql('test', "$REFRESH INSERT INTO keyless VALUES (2, '2000-01-03')");
dump_database('test', '-t', 'keyless');
sql('test', "DELETE FROM keyless WHERE id = 2; $REFRESH");
restore('test', '--clean');
like(error('test', $refresh_keyless), qr/cannot match the old rows/, 'a restored row is not taken for the cold row that it equals');
sql('test', "DELETE FROM keyless WHERE id = 2; SELECT lake.accept_cold_rows('keyless'); INSERT INTO keyless VALUES (2, '2000-01-03')");
is(sql('test', "$refresh_keyless SELECT sum(id) FROM keyless_lake"), 33, 'but can be inserted again');

sql('test', "INSERT INTO keyless VALUES (32, '2000-01-01')");
dump_database('test');
restore('test', '--clean');
is(sql('test', "$CLAIM $REFRESH SELECT sum(id) FROM keyless_lake") =~ s/.*\n//r, 65, 'a whole dump shows which rows are late');

sql('test', "INSERT INTO keyless VALUES (64, '1999-01-01')");
dump_database('test', '-t', 'keyless');
sql('test', "DELETE FROM keyless WHERE id = 64; $REFRESH");
restore('test', '--clean');
is(sql('test', "$refresh_keyless SELECT sum(id) FROM keyless_lake"), 129, 'an old row is late if no cold row has its time');

# A view keeps the restore from dropping the source, but not its triggers and partitions.
foreach my $table (qw(keyless parts))
{
	start_over("viewed_$table");
	sql('test', "ALTER TABLE parts DROP CONSTRAINT parts_pkey; CREATE VIEW dependent AS TABLE $table");
	dump_database('test', '-t', "$table*", '-T', '*_lake');
	sql('test', "$REFRESH TRUNCATE $table");
	restore_loosely('--clean', '--section=pre-data', '--section=post-data');
	sql('test', $REFRESH);
	sql('test', "SET check_function_bodies = off; SET row_security = off; DROP TRIGGER lakefdw_${table}_queue ON $table");
	restore('test', '--data-only');
	like(error('test', "TABLE ${table}_lake"), qr/has not been refreshed since/, "$table: an unfinished restore repeats no row");
	like(error('test', $REFRESH), qr/ENABLE TRIGGER USER/, 'and the hint brings the triggers back');
	sql('test', "ALTER TABLE $table ENABLE TRIGGER USER");
	reconcile('test', $table, 'after which the rows are still not repeated');
	is(sql('test', "$REFRESH SELECT sum(id) FROM ${table}_lake"), 31, 'or lost');
}

# Row 16 is in both tables, and the application goes on without the triggers.
start_over('unfinished');
my $drop_trigger = 'SET check_function_bodies = off; SET row_security = off; DROP TRIGGER lakefdw_keyed_queue ON keyed; RESET ALL;';
my $resume = "ALTER TABLE keyed ENABLE TRIGGER USER; $REFRESH_KEYED";
sql('test', "SELECT lake.set_tiering('keyed', 'at'); $REFRESH_KEYED $drop_trigger DELETE FROM keyed WHERE id = 16");
is(sql('test', "SELECT sum(id) FROM keyed_lake; $resume SELECT sum(id) FROM keyed_lake"), "15\n15",
	'an old row that is deleted during an unfinished restore does not stay in the mirror');
sql('test', "$drop_trigger INSERT INTO keyed VALUES (1, '2000-01-02', 'new')");
my $differ = qr/differ from the cold rows/;
like(error('test', $resume), $differ, 'nor does one that is inserted replace a cold row');
is(sql('test', "SELECT v FROM lake.at(NULL::keyed_lake, ref => 'main') WHERE id = 1"), 7, 'which can still be read');
dump_database('test', '-t', 'keyed');
sql('test', "SELECT lake.accept_cold_rows('keyed'); $REFRESH_KEYED $drop_trigger INSERT INTO keyed VALUES (2, '2000-01-03', 'new')");
restore_loosely('--clean');
is(sql('test', "SELECT v FROM lake.at(NULL::keyed_lake, ref => 'main') WHERE id = 2"), 7, 'not even if the restore is repeated');

# The first restore puts a copy of a cold row in a partition, which the second one drops.
start_over('twice');
dump_database('test', '-t', 'parts*', '-T', '*_lake', '-f', "$dir/older");
sql('test', $REFRESH);
dump_database('test', '-t', 'parts*', '-T', '*_lake');
sql('test', "INSERT INTO parts VALUES (32, '1999-01-01')");
run_command([ 'pg_restore', '--clean', '-d', $node->connstr('test'), "$dir/older" ]);
restore_loosely('--clean');
is(sql('test', "SELECT FROM lake.accept_cold_rows('parts'); $REFRESH SELECT sum(id) FROM parts_lake WHERE id < 32"), 31,
	'a second restore does not delete the cold rows that the first one has repeated');

# Likewise if a refresh has seen those copies, and has left them in the partitions.
start_over('mistaken');
sql('test', "INSERT INTO parts VALUES (32, '1999-01-01')");
dump_database('test', '-t', 'parts*', '-T', '*_lake', '-f', "$dir/older");
sql('test', "$REFRESH SELECT lake.set_tiering('parts', 'at')");
dump_database('test', '-t', 'parts*', '-T', '*_lake');
run_command([ 'pg_restore', '--clean', '-d', $node->connstr('test'), "$dir/older" ]);
is(sql('test', "$REFRESH SELECT sum(id) FROM parts"), 60, 'a mistaken restore brings back cold rows');
restore('test', '--clean');
is(sql('test', "$REFRESH SELECT (SELECT sum(id) FROM parts), sum(id) FROM parts_lake"), '12|63', 'and the right one keeps them');

dump_database('test', '-t', 'parts_rest');
foreach my $dump (qw(older dump))
{
	run_command([ 'pg_restore', '--clean', '-d', $node->connstr('test'), "$dir/$dump" ]);
	sql('test', $REFRESH);
}
is(sql('test', 'SELECT (SELECT sum(id) FROM parts), sum(id) FROM parts_lake'), '12|63', 'also if it has only one partition');
sql('test', "INSERT INTO parts VALUES (64, '1998-01-01')");
dump_database('test', '-t', 'parts_rest');
sql('test', "SELECT lake.set_tiering('parts', 'at', '90 days'); $REFRESH");
unlike(restore_loosely('--clean'), qr/conflicts with a cold row/, 'a partition is loaded');
is(sql('test', "$REFRESH SELECT (SELECT sum(id) FROM parts), sum(id) FROM parts_lake"), '12|127',
	'although one of its rows has become cold since');

# Restored rows replace cold rows with other values only if the owner agrees.
start_over('replaced');
dump_database('test', '-t', 'keyed');
sql('test', "UPDATE keyed SET v = 'wrong'; $REFRESH");
restore('test', '--clean');
like(error('test', $_), $differ, "rows that differ stop $_")
  foreach $REFRESH_KEYED, "SELECT lake.set_tiering('keyed', NULL)", 'ALTER TABLE keyed ALTER id TYPE bigint', 'DROP TABLE keyed';
is(sql('test', "SELECT FROM lake.accept_cold_rows('keyed'); $REFRESH SELECT sum(id), max(v) FROM keyed_lake"), '31|7',
	'until the owner accepts them');

sql('test', "SELECT lake.set_tiering('keyed', 'at'); INSERT INTO keyed VALUES (32, '2000-01-01'); $REFRESH DELETE FROM keyed WHERE id = 32");
like(restore_loosely('--clean', '--single-transaction'), qr/cannot refresh its old rows/, 'a restore in one transaction cannot apply a deletion');
like(error('test', $REFRESH_KEYED), $doubt, 'and so puts the cold rows in doubt');

# ---- change rows before a restore of the database has created the triggers ----

start_over('sections');
dump_database('test');
sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
restore('test', '--section=pre-data', '--section=data');
sql('test', for_all("UPDATE % SET id = 64 WHERE id = 4") . 'UPDATE plain SET id = 2');
restore('test', '--section=post-data');
has_rows('test', 88, 91, 'changes between the sections of a restore are seen');
is(sql('test', "$CLAIM $REFRESH SELECT id FROM lake.at(NULL::plain_lake, ref => 'main')") =~ s/.*\n//r, 2, 'and reach the lake');
has_rows('test', 72, 91, 'also for tiered tables');
sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
restore('test', '--section=pre-data', '--section=data');
sql('test', "INSERT INTO keyed VALUES (1, '2000-01-02', 'new')");
restore('test', '--section=post-data');
like(error('test', "$CLAIM $REFRESH_KEYED"), $differ, 'but do not replace cold rows');

# ---- cold rows in doubt ----

sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
sql('test', tables_sql('file', 'doubt'));
dump_database('test', '-f', "$dir/whole");
dump_database('test', '-n', 'public', '-f', "$dir/schema");
my @dump_state = ('pg_dump', '--data-only', '-t', 'lake.mirror_dump', '-d', $node->connstr('test'));
my ($state) = run_command(\@dump_state);

sub restore_schema
{
	sql('postgres', 'DROP DATABASE IF EXISTS partial; CREATE DATABASE partial');
	sql('partial', "DROP SCHEMA public; CREATE EXTENSION lakefdw;
		CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$dir/doubt')");
	return system_or_bail('pg_restore', '-d', $node->connstr('partial'), "$dir/schema");
}

restore_schema();
sql('partial', "CREATE TABLE empty PARTITION OF parts FOR VALUES FROM ('1990-01-01') TO ('1991-01-01'); TRUNCATE empty");
is(error('partial', $state), '', 'one schema is restored in a new database');
has_rows('partial', 28, 31, 'with its hot, late and cold rows');
foreach my $change ("ALTER TABLE keyless ALTER v TYPE text USING '8'",
	"CREATE TABLE old (LIKE parts); INSERT INTO old VALUES (1, '1999-01-02'); "
	. "ALTER TABLE parts ATTACH PARTITION old FOR VALUES FROM ('1999-01-01') TO ('2000-01-01')",
	'TRUNCATE parts', 'DELETE FROM keyless WHERE id = 16',
	'DELETE FROM keyed WHERE id = 16', "UPDATE keyed SET at = '2998-01-01' WHERE id = 16",
	"INSERT INTO keyed VALUES (1, '2000-01-02')")
{
	restore_schema();
	sql('partial', $change);
	like(error('partial', $state), $doubt, "but not after $change");
}
is(error('partial', "SELECT lake.accept_cold_rows('keyed');\n$state"), '', 'unless the owner accepts that');

sql('test', "$refresh_keyless INSERT INTO keyless VALUES (0, '2999-01-01'); $REFRESH" . $expire =~ s/keyed/keyless/r);
restore_schema();
sql('partial', (run_command(\@dump_state))[0]);
like(error('partial', 'TABLE keyless_lake'), qr/has not been refreshed since/, 'a newer boundary does not duplicate rows');

rename "$dir/whole", "$dir/dump" or die $!;
foreach my $change ('TRUNCATE keyless', "UPDATE keyless SET at = '2998-01-01'", 'DELETE FROM keyless WHERE id = 16')
{
	replace_database();
	sql('test', $change);
	like(error('test', $_), $doubt, "$change does not leave a late row's copy unnoticed by $_")
	  foreach 'TABLE keyless_lake', $refresh_keyless;
}
is(sql('test', "SELECT FROM lake.accept_cold_rows('keyless'); $refresh_keyless
	DELETE FROM keyless_lake WHERE id = 16; SELECT sum(id) FROM keyless_lake"), 15, 'the owner can remove that copy');

sql('test', "UPDATE keyless SET at = '2000-01-04' WHERE id = 8");
dump_database('test', '-n', 'public', '-f', "$dir/schema");
restore_schema();
is(error('partial', (run_command(\@dump_state))[0]), '', 'a late row that is not queued does not prevent a restore');

dump_database('test', '-t', 'keyless');
sql('test', $refresh_keyless);
restore('test', '--clean');
sql('test', "UPDATE keyless SET at = '2998-01-01' WHERE id = 8");
like(error('test', $refresh_keyless), $doubt, 'a restored row that is updated does not leave its cold copy unnoticed');

# ---- restore a state that the mirror already has ----

sql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
sql('test', tables_sql('hosted', 'again'));
($state) = run_command(\@dump_state);
my ($data) = run_command([ 'pg_dump', '--data-only', '-d', $node->connstr('test') ]);
dump_database('test', '-t', 'keyless');
sql('test', $REFRESH);
restore('test', '--clean');
like(error('test', $state), qr/is newer than the dump/, 'an outdated state is ignored');
reconcile('test', 'keyless', 'and does not vouch for the restored rows');
sql('test', $REFRESH);
has_rows('test', 12, 31, 'and neither deletes nor repeats the rows that have become cold');

sql('test', for_all("SELECT lake.set_tiering('%', 'at'); INSERT INTO % VALUES (32, '1999-01-01')") . $REFRESH_KEYED);
($state) = run_command(\@dump_state);
sql('test', for_all('DELETE FROM % WHERE id = 32') . "\n$state");
sql('test', $REFRESH);
has_rows('test', 12, 31, 'the current state does not bring back deleted rows');

# The catalog's rows are rejected as duplicates.
$node->psql('test', for_all('TRUNCATE %') . "\n$data", on_error_stop => 0);
sql('test', $CLAIM);
reconcile('test', 'keyless', 'nor do the outdated entries of its queue');
sql('test', $REFRESH);
all_return('test', 'SELECT sum(id) FROM %_lake', 31, 'reloading all tables repeats no cold row');

sql('test', "INSERT INTO keyless VALUES (32, '1999-01-01')");
dump_database('test');
sql('test', "$REFRESH TRUNCATE keyless");
restore('test', '--data-only', '-t', 'catalog_identity');
restore('test', '--data-only', '-t', 'keyless');
reconcile('test', 'keyless', 'nor the identity of the dump');
is(sql('test', "$REFRESH SELECT sum(id) FROM keyless_lake"), 63, 'even if the state is not restored just before the rows');

($state) = run_command(\@dump_state);
sql('test', 'TRUNCATE lake.catalog_identity;' . for_all("ALTER TABLE % ALTER v TYPE text USING v || '0'; DELETE FROM % WHERE id IN (1, 32)"));
like(error('test', $state), qr/may have been moved back/, 'a copy that has moved its cold rows back refuses their boundary');
all_return('test', 'SELECT sum(id) FROM %_lake', 30, 'and neither repeats them nor brings back deleted ones');

# ---- recover to a point in time, before a mistaken policy and a migration ----

$node->stop;
my $original = $node = lake_node('original', "shared_preload_libraries = 'lakefdw'", 'lakefdw.mirror_interval = 0',
	'lakefdw.auto_maintenance = off', 'wal_level = replica', 'max_wal_senders = 4', 'wal_keep_size = 1GB');
sql('postgres', tables_sql('hosted', 'original'));
$node->backup('base');
sql('postgres', $REFRESH);
sql('postgres', for_all(q{UPDATE %_lake SET v = '8' WHERE id = 1; INSERT INTO % VALUES (32, '2000-01-01')}));

my $target = sql('postgres', 'SELECT now()');
my @metadata = split /\n/, sql('postgres', "SELECT metadata_location FROM lake.tables('lake') WHERE table_name <> 'plain_lake'");
sql('postgres', for_all('DELETE FROM %_lake WHERE id = 2'));
sql('postgres', for_all("SELECT lake.set_tiering('%', 'at', '10 days', '1 year')") . $REFRESH
	  . for_all('ALTER TABLE % ALTER v TYPE int USING 0, ALTER v DROP DEFAULT') . $REFRESH);
has_rows('postgres', 8, 12, 'a mistaken policy deletes cold rows');
$node->stop;

# Maintenance would delete these files after some more commits.
unlink(@metadata) == @TABLES or die "unlink: $!";
$node = PostgreSQL::Test::Cluster->new('recovered');
$node->init_from_backup($original, 'base');
$node->append_conf('postgresql.conf', "restore_command = 'cp " . $original->data_dir . "/pg_wal/%f %p'
	recovery_target_time = '$target'
	recovery_target_action = promote");
$node->set_recovery_mode;
$node->start;
$node->poll_query_until('postgres', 'SELECT NOT pg_is_in_recovery()') or die;
like(error('postgres', "TABLE ${_}_lake"), qr/claim_catalog/, "$_: a mirror waits for its repair")
  foreach @TABLES;
sql('postgres', $CLAIM);
has_rows('postgres', 44, 63, 'point-in-time recovery returns the hot, cold and queued rows');
sql('postgres', $REFRESH);
has_rows('postgres', 12, 63, 'and the former policy');
all_return('postgres', 'SELECT sum(v::int) FROM %_lake', 43, 'and the former values');

# ---- a copy that was made before the first refresh ----

mkdir "$dir/early";
sql('postgres', 'CREATE DATABASE early');
sql('early', "CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'hosted', warehouse '$dir/early');
	CREATE TABLE t (id int PRIMARY KEY, at date); SELECT lake.mirror('t', 'lake'); SELECT lake.set_tiering('t', 'at')");
sql('postgres', 'CREATE DATABASE early_copy TEMPLATE early');
unlike(error('early_copy', "$CLAIM SELECT lake.set_tiering('t', NULL); $REFRESH"), qr/ERROR/,
	'a claim still covers a mirror whose tiering has ended');

done_testing();
