# Restores of tiered mirrors.  After that of a whole database, the claim resumes them.  After any
# other, each cold row must exist once, and the way forward in the manual must work.
#
# mirror_backup.pl has failover and pg_upgrade.
use strict;
use warnings;
use Lake;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $dir = PostgreSQL::Test::Utils::tempdir();
my $node = lake_node('tiering_backup', "session_preload_libraries = 'lakefdw'",
	'wal_level = logical', 'max_wal_senders = 4', 'wal_keep_size = 1GB',
	'wal_retrieve_retry_interval = 1', "timezone = 'UTC'", 'lakefdw.deletion_delay = 0');

# A dump loads the schema "app" before the catalog in "lake", and "shop" after it.
my @TABLES = map { ("$_.keyed", "$_.keyless", "$_.parts") } qw(app shop);
my $REFRESH = 'CALL lake.refresh_mirrors();';
my $CLAIM = 'GRANT EXECUTE ON FUNCTION lake.claim_catalog TO pg_checkpoint;
	SET ROLE pg_checkpoint; SELECT FROM lake.claim_catalog(); RESET ROLE;';
my $DETACHED = qr/is detached from its source.*lake\.attach_mirror/s;

sub sql { return $node->safe_psql('test', "SET client_min_messages = warning; $_[0]"); }
sub messages { return ($node->psql('test', $_[0], on_error_stop => 0))[2]; }
sub files { return scalar `find $dir/lake -type f | sort`; }

# Repeats a command with each table, or each that matches a pattern, in place of "%".
sub for_all
{
	my ($command, $pattern) = @_;

	return join '', map { ($command =~ s/%/$_/gr) . ';' } grep { $_ =~ ($pattern // '.') } @TABLES;
}

sub all_return
{
	my ($query, $expected, $name) = @_;
	my (undef, $found, $errors) = $node->psql('test', for_all($query), on_error_stop => 0);

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return is($found . $errors, join("\n", ($expected) x @TABLES), $name);
}

# Checks the ids in each source and its mirror, as in "3 4|1 2 3 4".
sub has_rows
{
	my $ids = "string_agg(id::text, ' ' ORDER BY id)";

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return all_return("SELECT (SELECT $ids FROM %), $ids FROM %_lake", @_);
}

# Checks that changes reach the lake, and that old rows leave the source.
sub resumes
{
	my ($name, $ids) = @_;

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	is(messages(for_all("INSERT INTO % VALUES (9, '2010-01-01')") . $REFRESH),
		'', "$name: refresh");
	return has_rows('3 4|' . ($ids // '1 2 3 4 5') . ' 9', "$name: tiering resumes");
}

# Attaches the sources as doc/tiering.md says, with a boundary above the late row 5.
sub attach_sql
{
	return for_all("SELECT lake.attach_mirror('%', mirror, 'at',
			coalesce(tiering_boundary, (SELECT min(at) FROM % WHERE id <> 5)), transparent => false)
		FROM lake.mirrors WHERE mirror = '%_lake'::regclass AND state = 'detached';
		SELECT lake.set_tiering('%', 'at', '90 days', transparent => false)", @_);
}

sub new_database
{
	return $node->safe_psql('postgres', 'DROP DATABASE test; CREATE DATABASE test');
}

sub copy_original
{
	return $node->safe_psql('postgres',
		'DROP DATABASE test; CREATE DATABASE test TEMPLATE original');
}

sub start_over { copy_original(); return sql($CLAIM . shift); }

sub dump_to
{
	return system_or_bail('pg_dump', '-Fc', '--no-sync', '-f', "$dir/" . shift,
		'-d', $node->connstr('test'), @_);
}

# Returns the errors and warnings.  --clean always fails to drop the primary keys of partitions.
sub restore
{
	my (undef, $log) =
	  run_command([ 'pg_restore', '-v', '-d', $node->connstr('test'), "$dir/" . shift, @_ ]);

	return join "\n", grep { /ERROR:|WARNING:|DETAIL:|HINT:|error:/ && !/inherited constraint/ }
	  split /\n/, $log;
}

# Rows 1 and 2 are cold, and 3 is hot.  The hot row 4 and the late row 5 are queued.  With a key,
# so are the deletions of the old row 6 and the hot row 7, which the lake still has.
my $SERVER = "CREATE EXTENSION lakefdw;
	CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$dir/lake');";
$node->safe_psql('postgres', 'CREATE DATABASE test');
sql($SERVER);
sql("CREATE SCHEMA $_; SET search_path = $_;
	CREATE TABLE keyed (id int PRIMARY KEY, at date, v int DEFAULT 7);
	CREATE TABLE keyless (LIKE keyed INCLUDING DEFAULTS);
	CREATE TABLE parts (LIKE keyed INCLUDING DEFAULTS, PRIMARY KEY (id, at))
		PARTITION BY RANGE (at);
	CREATE TABLE parts_2000 PARTITION OF parts FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
	CREATE TABLE parts_rest PARTITION OF parts DEFAULT") foreach qw(app shop);
sql(for_all("INSERT INTO % VALUES (1, '2000-01-02'), (2, '2000-01-03'), (3, current_date - 50);
	SELECT lake.mirror('%')") . $REFRESH);
dump_to('untiered', qw(-n app -n shop));
sql(for_all("SELECT lake.set_tiering('%', 'at', '90 days', transparent => false)") . $REFRESH);
sql(for_all("SELECT lake.set_tiering('%', 'at', reset => '{keep_local,keep_lake}');
	INSERT INTO % VALUES (6, '1999-01-01'), (7, current_date); CALL lake.refresh_mirrors('%');
	DELETE FROM % WHERE id > 5; SELECT lake.set_tiering('%', 'at', '90 days', transparent => false)", 'keyed|parts'));
sql(for_all("INSERT INTO % VALUES (4, current_date), (5, '2000-01-01')"));
my $DUMPED = '3 4 5|1 2 3 4 5';
has_rows($DUMPED, 'the original');
dump_to('whole');
dump_to('plain', '-Fp');
dump_to('sources', qw(-t app.* -t shop.* -T *.*_lake));
dump_to('schemas', qw(-n app -n shop));
$node->safe_psql('postgres', 'CREATE DATABASE original TEMPLATE test');

# ---- the whole database ----

sub check_restored
{
	my ($name) = @_;
	my $files = files();

	has_rows($DUMPED, "$name: exact rows before the claim");
	like(messages($REFRESH), qr/claim_catalog/, "$name: no refresh before the claim");
	is(files(), $files, "$name: the warehouse is unchanged");
	is(messages($CLAIM), '', "$name: claim");
	return resumes($name);
}

foreach my $steps ('-Fc', '-1', '--schema-only, --data-only',
	'--schema-only, --data-only --disable-triggers',
	'--section=pre-data, --section=data, --section=post-data')
{
	new_database();
	is(restore('whole', split ' '), '', "pg_restore $_") foreach split /, /, $steps;
	check_restored($steps);
}

# A parallel restore can create the triggers before it loads the catalog, which causes warnings.
new_database();
unlike(restore('whole', '-j3'), qr/error|could not/i, 'pg_restore -j3');
check_restored('-j3');

my ($contents) = run_command([ 'pg_restore', '--list', "$dir/whole" ]);
append_to_file("$dir/catalog_last",
	join "\n", $contents =~ s/.* TABLE DATA lake .*//gr, $contents =~ /.* TABLE DATA lake .*/g);
new_database();
like(restore('whole', "--use-list=$dir/catalog_last"), $DETACHED, 'the catalog comes last');
check_restored('the catalog comes last');

unlike(restore('whole', '--clean'), qr/error/i, 'pg_restore --clean');
check_restored('--clean');

new_database();
is(messages("\\i $dir/plain"), '', 'psql');
check_restored('plain SQL');

new_database();
restore('whole', '--schema-only');
sql($REFRESH);
restore('whole', '--data-only');
check_restored('a refresh between the schema and the data');

copy_original();
check_restored('template');

new_database();
restore('whole');
dump_to('again');
new_database();
restore('again', '--section=pre-data', '--section=data');
sql(for_all('UPDATE % SET v = 8 WHERE id = 3'));
restore('again', '--section=post-data');
check_restored('dump of an unclaimed copy');
all_return('SELECT v FROM %_lake WHERE id = 3', 8, 'a change before the triggers exist is copied');

# ---- a test database ----

new_database();
restore('whole', '--schema-only');
sql(for_all("INSERT INTO % VALUES (8, '2000-01-01'); SELECT lake.set_tiering('%', 'at', '1 day', transparent => false)"));
sql($REFRESH);
has_rows('|8', 'a database without the data has cold rows of its own');

# ---- DDL in an unclaimed copy ----

foreach my $copy (\&copy_original, sub { new_database(); restore('whole') })
{
	my $convert = 'ALTER TABLE % ALTER v TYPE bigint USING v * 2';

	$copy->();
	my $files = files();
	like(messages($convert =~ s/%/$_/r), qr/ERROR.*lake\.drop_mirror/s, "a copy cannot convert $_")
	  foreach @TABLES;
	unlike(messages('BEGIN;' . for_all("SELECT lake.drop_mirror('%'); $convert") . 'ROLLBACK'),
		qr/ERROR/, 'except after lake.drop_mirror');
	sql(for_all('ALTER TABLE % ADD b bool DEFAULT true'));
	all_return('SELECT count(b), max(v) FROM %_lake', '5|7', 'cold rows get a constant default');
	is(files(), $files, 'without a change of the warehouse');
	sql($CLAIM);
	resumes('migrated copy');
	all_return('SELECT count(b) FROM %_lake', 6, 'and keep it after the claim');
}

# ---- only the sources, after row 5 has become cold ----

start_over($REFRESH . for_all('UPDATE %_lake SET v = 8 WHERE id = 5'));
like(restore('sources', '--clean'), $DETACHED, 'restoring a source detaches its mirror');
sql($REFRESH);
has_rows($DUMPED, 'which keeps its rows');
like(messages(attach_sql($_)), qr/cannot attach.*delete unwanted ones/s,
	"the old row of $_ neither replaces nor repeats the cold one") foreach @TABLES;
sql(for_all('DELETE FROM % WHERE id = 5') . attach_sql());
resumes('sources');
all_return('SELECT v FROM %_lake WHERE id = 5', 8, 'with the chosen version');

# The queue ends with the trigger, so the deleted rows 6 and 7 remain in the mirrors.
start_over('');
restore('sources', '--clean');
like(messages(attach_sql('app.keyed')), qr/source lacks some/, 'a hot row is not deleted silently');
sql(for_all('DELETE FROM %_lake WHERE id IN (6, 7)') . attach_sql());
resumes('sources with queued changes');

# pg_restore --table omits the triggers and the keys, and drops the sources directly.
start_over($REFRESH);
like(restore('whole', qw(--clean -t keyed -t keyless)), $DETACHED, 'sources without triggers');
is(sql('SELECT count(tiering_boundary) FROM lake.mirrors'), 6, 'keep their boundaries');
sql(for_all('DELETE FROM % WHERE id = 5', 'key') . attach_sql('key'));
resumes('sources without triggers');

# ---- sources from before tiering began, which have all cold rows ----

start_over($REFRESH);
my ($list) = run_command([ 'pg_restore', '--list', "$dir/untiered" ]);
append_to_file("$dir/list", $list =~ s/.*(_lake|SCHEMA) .*//gr);
like(restore('untiered', '--clean', "--use-list=$dir/list"), $DETACHED, 'untiered sources');
sql($REFRESH);
has_rows('1 2 3|1 2 3 4 5', 'do not replace the cold rows');
sql(for_all('DELETE FROM % WHERE id < 3', 'keyless'));
sql(for_all('INSERT INTO % SELECT * FROM %_lake WHERE id = 4') . attach_sql());
resumes('untiered sources');

# ---- one partition ----

start_over($REFRESH);
dump_to('partition', '-t', 'app.parts_rest');
like(restore('partition', '--clean', '--section=pre-data', '--exit-on-error'),
	qr/cannot keep the rows of/, 'a restore cannot drop a partition with hot rows');
resumes('recent partition');

# Generated migrations have the settings of a dump too.
start_over("SELECT lake.set_tiering('app.parts', 'at', reset => '{keep_local,keep_lake}');
	CREATE TABLE app.parts_2005 PARTITION OF app.parts
		FOR VALUES FROM ('2005-01-01') TO ('2006-01-01');" .
	  for_all("INSERT INTO % VALUES (8, '2005-01-01')"));
dump_to('partition', '-t', 'app.parts_2005');
like(restore('partition', '--clean'), qr/conflicts with a cold row/,
	'the rows of an old partition become cold, and are not loaded again');
sql("SELECT lake.set_tiering('app.parts', 'at', '90 days', transparent => false)");
resumes('old partition', '1 2 3 4 5 8');

# ---- schemas, in place ----

foreach my $dump (qw(schemas untiered))
{
	start_over($REFRESH);
	like(restore($dump, '--clean'), $DETACHED, "$dump in place: the mirrors are detached");

	# The restore has dropped the foreign tables, but their files must never be deleted.
	sql("$REFRESH UPDATE lake.deletion_queue SET queued_at = '2000-01-01';
		SELECT lake.process_deletions()");
	all_return('SELECT count(*), sum(id) FROM %_lake', '5|15', 'and keep their rows');
	sql(for_all('DELETE FROM % WHERE id <> 3; INSERT INTO % SELECT * FROM %_lake WHERE id = 4'));
	sql(attach_sql());
	resumes("$dump in place");
}

# ---- schemas in a new database, and then the catalog ----

start_over($REFRESH);
dump_to('refreshed');
dump_to('schemas', qw(-n app -n shop));
new_database();
sql($SERVER);
like(restore('schemas'), $DETACHED, 'mirrors without the catalog are detached');
like(messages(attach_sql('app.keyed')), qr/not in the catalog/, 'and cannot be attached yet');
sql($REFRESH);
restore('refreshed', qw(--data-only -n lake -t iceberg_tables -t catalog_identity));
like(messages($CLAIM), $DETACHED, 'and stay so without a boundary');
has_rows('3 4|1 2 3 4 5', 'which keep their rows');
sql(attach_sql());
resumes('schemas in a new database');

# ---- only the data, after row 5 has become cold ----

foreach my $options ('--data-only', '--data-only --disable-triggers')
{
	start_over($REFRESH . for_all('TRUNCATE %'));
	my $log = restore('whole', split ' ', $options);
	like($log, qr/$_/, "$options: $_")
	  foreach 'conflicts with a cold row', 'cannot restore old rows', 'already been used';
	sql($CLAIM . $REFRESH);
	has_rows('|1 2 5', "$options: the cold rows are unchanged");
	sql(for_all('INSERT INTO % VALUES (3, current_date), (4, current_date)'));
	resumes($options);
}

# ---- parts of different dumps ----

# Only an eviction of row 3 separates "refreshed" from "evicted".
start_over($REFRESH);
dump_to('refreshed');
sql(for_all("SELECT lake.set_tiering('%', 'at', '10 days', transparent => false)") . $REFRESH);
dump_to('evicted');
foreach my $case ([ 'whole', 'come from different backups' ], [ 'refreshed', 'source lacks rows' ])
{
	my ($older, $reason) = @$case;

	new_database();
	restore('evicted', '--section=pre-data');
	restore('evicted', qw(--data-only --exclude-schema=lake));
	restore('evicted', qw(--data-only -t iceberg_tables -t catalog_identity));
	restore($older, qw(--data-only -t saved_state));
	restore('evicted', '--section=post-data');
	like(messages("TABLE ${_}_lake"), qr/restored only in part.*$reason/s,
		"an older boundary does not hide a cold row of $_") foreach @TABLES;
	like(messages($CLAIM), $DETACHED, 'the claim detaches the mirrors');
	sql($REFRESH);
	has_rows('4|1 2 3 4 5', 'which keep their rows');
	sql(attach_sql() . for_all('DELETE FROM %') . $REFRESH);
	has_rows('|1 2 3 5', 'and can be attached');
}

# ---- without the warehouse ----

# No refresh has given these columns to the lake tables, where two would have the name "v".
start_over(for_all('ALTER TABLE % RENAME v TO old; ALTER TABLE % ADD v int'));
dump_to('copied', '--include-foreign-data=lake');
dump_to('inserted', '--include-foreign-data=lake', '--inserts');
foreach my $dump (qw(copied inserted))
{
	new_database();
	restore($dump, '--schema-only');
	sql("ALTER SERVER lake OPTIONS (SET warehouse '$dir/$dump.lake'); $CLAIM");
	like(restore($dump, '--data-only', '--exclude-schema=lake'), $DETACHED, "$dump rows");
	has_rows($DUMPED, 'are all restored');
	like(messages("SELECT lake.attach_mirror('$_', '${_}_lake', 'at', '2000-01-01')"),
		qr/choose a later boundary/, "the late row of $_ is no boundary") foreach @TABLES;
	sql(for_all('DELETE FROM % WHERE id = 5', 'keyless') . attach_sql());
	resumes("$dump rows");
	all_return('SELECT count(old), count(v) FROM %_lake', '6|0', 'with renamed and new columns');
}

# ---- a subscriber that replaces its publisher ----

start_over(for_all('ALTER TABLE % REPLICA IDENTITY FULL', 'keyless'));
dump_to('schema', '--schema-only');
$node->safe_psql('postgres', 'ALTER DATABASE test RENAME TO publisher; CREATE DATABASE test');
restore('schema');
$node->safe_psql('publisher', "$CLAIM CREATE PUBLICATION p FOR ALL TABLES;
	SELECT pg_create_logical_replication_slot('s', 'pgoutput')");
sql('CREATE SUBSCRIPTION s CONNECTION $$' . $node->connstr('publisher')
	  . '$$ PUBLICATION p WITH (create_slot = false)');
$node->poll_query_until('test', "SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel")
  or die;

# The eviction of row 5 reaches the subscriber as a deletion.
$node->safe_psql('publisher', $REFRESH);
$node->wait_for_catchup('s');
like(messages("DROP SUBSCRIPTION s; $CLAIM"), $DETACHED,
	"the claim detaches a subscriber's mirrors");
has_rows('3 4|1 2 3 4 5', 'which keep their rows');
sql(attach_sql());
resumes('subscriber');

# ---- an external catalog ----

sql("CREATE SERVER files FOREIGN DATA WRAPPER lakefdw
		OPTIONS (catalog 'file', warehouse '$dir/files');
	CREATE TABLE t AS SELECT 1 AS id, date '2000-01-01' AS at;
	SELECT lake.mirror('t', 'files'); $REFRESH");
like(messages("SELECT lake.$_"), qr/into an external catalog.*hosted/s, "$_ is refused")
  foreach "set_tiering('t', 'at', '1 day', transparent => false)", "attach_mirror('t', 't_lake', 'at', '2001-01-01 UTC')";
is(sql("SELECT FROM lake.drop_mirror('t'); DELETE FROM t;
	CREATE TABLE archive USING iceberg WITH (server = 'lake') AS TABLE t_lake;
	SELECT FROM lake.attach_mirror('t', 'archive', 'at', '2001-01-01 UTC', transparent => false);
	INSERT INTO t VALUES (2, current_date); $REFRESH SELECT id FROM archive ORDER BY id"),
	"1\n2", 'its rows can be copied to a hosted archive');

# ---- tiering that begins before the first refresh after a restore ----

sql("CREATE TABLE u AS TABLE archive; SELECT lake.mirror('u', 'lake'); $REFRESH");
dump_to('plain_mirror');
new_database();
restore('plain_mirror');
is(sql("$CLAIM SELECT FROM lake.set_tiering('u', 'at', '1 year', transparent => false); CALL lake.refresh_mirrors('u');
	SELECT (SELECT count(*) FROM u), count(*) FROM u_lake"), '1|2', 'a restored mirror can be tiered');

# ---- a base backup, recovered to a point before a mistaken policy ----

start_over($REFRESH . for_all("INSERT INTO % VALUES (8, '2000-01-01')"));
$node->backup('base');
my @metadata = split /\n/, sql('SELECT metadata_location FROM lake.iceberg_tables');
sql("SELECT pg_create_restore_point('before');" . for_all('DELETE FROM %_lake WHERE id = 2')
	  . for_all("SELECT lake.set_tiering('%', 'at', '10 days', '1 year', transparent => false)") . $REFRESH);
has_rows('4|3 4', 'a mistaken policy deletes cold rows');
$node->stop;

my $original = $node;
$node = PostgreSQL::Test::Cluster->new('recovered');
$node->init_from_backup($original, 'base');
$node->append_conf('postgresql.conf', "recovery_target_name = 'before'
	recovery_target_action = promote
	restore_command = 'cp " . $original->data_dir . "/pg_wal/%f %p'");
$node->set_recovery_mode;
$node->start;
$node->poll_query_until('test', 'SELECT NOT pg_is_in_recovery()') or die;
has_rows('3 4 8|1 2 3 4 5 8', 'base backup: exact rows before the claim');

# Maintenance would delete these files after some more commits.
unlink(@metadata) == @TABLES or die "unlink: $!";
like(messages("TABLE ${_}_lake"), qr/claim_catalog/, "$_ waits for its repair") foreach @TABLES;
sql($CLAIM);
resumes('base backup', '1 2 3 4 5 8');

done_testing();
