# The history of ordinary tables survives an outage of the lake, a crash, a clock that steps back and a
# failover.  It begins again after a restore, and lets go of erased values.
use strict;
use warnings;
use File::Find;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $temp = PostgreSQL::Test::Utils::tempdir();

sub shift_clock
{
	my ($seconds) = @_;

	# The server has mapped this file, so it must not be truncated.
	open my $file, '+<:raw', "$temp/offset" or BAIL_OUT("$temp/offset: $!");
	print $file pack 'q', $seconds;
	close $file or BAIL_OUT("$temp/offset: $!");
	return;
}

my $node = write_node('heap_history', streaming => 1, settings => [
	"shared_preload_libraries = 'lakefdw'", 'lakefdw.maintenance_max_workers = 0', 'jit = off',
	'max_prepared_transactions = 5', 'wal_level = logical', 'client_min_messages = warning' ]);
my $REFRESH = 'CALL lake.refresh_mirrors();';
my $ROWS = q{SELECT string_agg(id || '=' || v, ' ' ORDER BY id) FROM};
my @instants;

sub sql
{
	my ($statements, $database) = @_;

	return $node->safe_psql($database // 'postgres', $statements);
}

sub error_of
{
	my ($statements, $database) = @_;

	return ($node->psql($database // 'postgres', "\\set VERBOSITY verbose\n$statements"))[2];
}

sub revert
{
	my ($message, $schema) = @_;

	$schema //= 'public';
	return "SELECT FROM lake.revert_transactions(ARRAY(
		SELECT DISTINCT id FROM lake.transactions('$schema') WHERE message = '$message'));";
}

sub job { return "BEGIN; SET LOCAL lakefdw.commit_message = '$_[0]'; $_[1]; COMMIT;"; }

# Runs each change, and records the rows of "t" after it.
sub change
{
	my (@changes) = @_;

	push @instants, map { [ split /\|/, $_, -1 ] } grep { /\|/ } split /\n/,
	  sql(join '', map { "$_; SELECT now(), ($ROWS t);" } @changes);
	return;
}

sub check_past
{
	my ($name, $server) = @_;

	is(($server // $node)->safe_psql('postgres',
			join '', map { "SELECT '>' || coalesce(($ROWS lake.at(NULL::t, as_of => '$_->[0]')), '');" } @instants),
		join("\n", map { ">$_->[1]" } @instants), "the past is exact $name");
	return;
}

sub files_of
{
	my ($directory) = @_;
	my @files;

	find(sub { push @files, $File::Find::name if -f }, $directory);
	return @files;
}

sql("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c');
	SELECT lake.keep_history(lake.mirror('t', 'lake'), '1 day')");
change($REFRESH, "UPDATE t SET v = 'd' WHERE id = 1; $REFRESH");

# ---- an outage of the lake ----

chmod 0, $node->{warehouse} or BAIL_OUT("chmod: $!");
change("UPDATE t SET v = 'e' WHERE id = 2", 'DELETE FROM t WHERE id = 3', job('wipe', 'TRUNCATE t'),
	"INSERT INTO t VALUES (4, 'f')");
like(error_of($REFRESH), qr/Permission denied/, 'only the refresh fails during an outage');
chmod 0700, $node->{warehouse} or BAIL_OUT("chmod: $!");
check_past('after an outage');
change($REFRESH, revert('wipe'));
is(sql("$ROWS t"), '1=d 2=e 4=f', 'its TRUNCATE can be reverted');

# ---- prepared transactions and a crash ----

# The second transaction begins first, and the third commits while the first is prepared.
my $session = open_session($node, "BEGIN; SET LOCAL lakefdw.commit_message = 'second'; UPDATE t SET v = 'g' WHERE id = 4;");
sql("BEGIN; SET LOCAL lakefdw.commit_message = 'first'; UPDATE t SET v = 'h' WHERE id = 1; PREPARE TRANSACTION 'first'; $REFRESH
	COMMIT PREPARED 'first'");
is(do_sql($session, "UPDATE t SET v = 'i' WHERE id = 1; PREPARE TRANSACTION 'second';"), '', 'a writer is prepared');
sql("BEGIN; SET LOCAL lakefdw.commit_message = 'aborted'; INSERT INTO t VALUES (5, 'x'); PREPARE TRANSACTION 'aborted';"
	  . job('third', "UPDATE t SET v = 'j' WHERE id = 2") . $REFRESH);
do_sql($session, "BEGIN; INSERT INTO t SELECT g, 'lost' FROM generate_series(100, 5000) g;");
sql(job('fourth', "UPDATE t SET v = 'k' WHERE id = 2"));
$node->stop('immediate');
$session->{handle}->kill_kill;

# From here on, the test controls the server's clock.
write_file("$temp/offset", pack 'q', 0);
system_or_bail('cc', '-shared', '-fPIC', '-o', "$temp/clock.so", "$ENV{TESTDIR}/shifted_clock.c");

sub start_with_clock
{
	local @ENV{qw(LD_PRELOAD CLOCK_OFFSET_FILE)} = ("$temp/clock.so", "$temp/offset");

	$node->start;
	return;
}

start_with_clock();
change("COMMIT PREPARED 'second'; ROLLBACK PREPARED 'aborted'", $REFRESH);
check_past('after a crash');
is(sql("SELECT string_agg(message, ' ' ORDER BY committed_at) FROM lake.transactions('public') WHERE message <> 'wipe'"),
	'first second third fourth', 'each transaction is logged once, and in order');
change(revert('second') . revert('first'));
is(sql("$ROWS t"), '1=d 2=k 4=f', 'prepared transactions can be reverted');

# ---- a clock that steps back, also across a restart ----

shift_clock(-60);
sql(job('step 1', "UPDATE t SET v = 'l' WHERE id = 1") . $REFRESH);
$node->stop('immediate');
shift_clock(-120);
start_with_clock();
sql(job('step 2', "UPDATE t SET v = 'm' WHERE id = 1"));
shift_clock(0);
is(sql("SELECT string_agg(message, ', ' ORDER BY committed_at) FROM lake.transactions('public') WHERE message ~ 'step'"),
	'step 1, step 2', 'the order survives a clock that steps back');

# Those changes have the time that follows the last one before them, so that instant is ambiguous.
pop @instants;
change(revert('step 2') . revert('step 1'));
is(sql("$ROWS t"), '1=d 2=k 4=f', 'and so do reverts');
check_past('after the clock has stepped back');

# ---- logical replication ----

sql("CREATE DATABASE subscriber; CREATE PUBLICATION app FOR TABLE t;
	SELECT pg_create_logical_replication_slot('subscriber', 'pgoutput')");
sql("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'd'), (2, 'k'), (4, 'f');
	CREATE SUBSCRIPTION subscriber CONNECTION '" . $node->connstr('postgres') =~ s/'/''/gr
	  . "' PUBLICATION app WITH (create_slot = false, copy_data = false)", 'subscriber');
change(job('mixed', "UPDATE t SET v = 'n'; DELETE FROM t WHERE id = 2; UPDATE t SET id = 6 WHERE id = 4"),
	"INSERT INTO t VALUES (7, 'o')", revert('mixed'));
$node->wait_for_catchup('subscriber');
is(sql("$ROWS t; DROP SUBSCRIPTION subscriber", 'subscriber'), '1=d 2=k 4=f 7=o', 'a revert is replicated');
sql('DROP PUBLICATION app');

# ---- dumps ----

sql("CREATE ROLE app LOGIN; CREATE ROLE heir ROLE app; GRANT pg_read_server_files, pg_write_server_files TO app");

sub owned_database
{
	my ($name) = @_;

	sql("CREATE DATABASE $name OWNER app");
	sql("CREATE EXTENSION lakefdw; CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/owned');
		ALTER SERVER lake OWNER TO app; GRANT ALL ON lake.iceberg_tables, lake.iceberg_namespace_properties TO app", $name);
	return;
}

my @as_app = ('-U', 'app', '-h', $node->host, '-p', $node->port);

owned_database('original');
my $earlier = sql("SET ROLE app; CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'a');
	SELECT FROM lake.keep_history(lake.mirror('t', 'lake'), '3 days'); $REFRESH SELECT now();
	UPDATE t SET v = 'b'; $REFRESH UPDATE t SET v = 'c'", 'original');
command_ok([ 'pg_dump', @as_app, '-Fc', '-f', "$temp/dump", 'original' ], "the database's owner can dump it");

sub check_restored
{
	my ($name, $database) = @_;
	my $past = "$ROWS lake.at(NULL::t, as_of => '$earlier')";

	like(error_of($past, $database), qr/55000: history .* must begin again.*restored from a dump/s, "$name: the past is refused");
	sql("SELECT lake.claim_catalog(); $REFRESH", $database);
	like(error_of($past, $database), qr/42704: history .* goes back only to.*restored from a dump/s, "$name: it begins again");
	is(sql(job('new', "UPDATE t SET v = 'd'") . $REFRESH . revert('new')
			  . "SELECT v, history, (SELECT count(*) FROM lake.transactions('public')) FROM t, lake.mirrors WHERE source = 't'::regclass",
			$database), 'c|3 days|2', "$name: and works");
	return;
}

sql('CREATE DATABASE complete');
command_ok([ 'pg_restore', '--exit-on-error', '-d', $node->connstr('complete'), "$temp/dump" ], 'pg_restore');
check_restored('restored', 'complete');
command_ok([ 'pg_restore', '--exit-on-error', '--clean', '-d', $node->connstr('complete'), "$temp/dump" ], 'pg_restore --clean');
check_restored('restored with --clean', 'complete');

# The objects that only a superuser can create or fill cause errors.
owned_database('by_owner');
run_command([ 'pg_restore', @as_app, '-d', 'by_owner', "$temp/dump" ]);
check_restored('restored by the owner', 'by_owner');

# ---- a change of owner ----

sql('GRANT USAGE ON FOREIGN SERVER lake TO heir; GRANT CREATE ON SCHEMA public TO heir; ALTER TABLE t OWNER TO heir;'
	  . "REVOKE heir FROM app; $REFRESH", 'original');
like(error_of("SET ROLE heir; $ROWS lake.at(NULL::t, as_of => '$earlier')", 'original'), qr/42704.*another owner/s,
	'a new owner does not get the earlier values');
like(error_of("SET ROLE app; $ROWS lake.at(NULL::t, as_of => now())", 'original'), qr/42501/, 'the former one gets none');
is(sql('SET ROLE heir;' . job('new', 'DELETE FROM t') . $REFRESH . revert('new') . "$ROWS t", 'original'), '1=c',
	'the new one has a history');

# ---- erasure ----

# Without compression, a search finds the value.
my $PLAIN = q{'{"write.parquet.compression-codec": "uncompressed"}'};
sql("CREATE SERVER erased FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$temp/erased'); CREATE SCHEMA crm;
	CREATE TABLE crm.people (id int PRIMARY KEY, v text); CREATE TABLE crm.others (LIKE crm.people INCLUDING ALL);
	SELECT lake.mirror_schema('crm', 'erased'); SELECT lake.keep_schema_history('crm', '1 day');
	SELECT lake.set_properties(rel, $PLAIN) FROM unnest('{crm.people_lake, crm.lake_history}'::regclass[]) rel;
	INSERT INTO crm.people VALUES (1, 'Ann Secret'), (2, 'Bob'); INSERT INTO crm.others VALUES (1, 'Kept Value'); $REFRESH
	DELETE FROM crm.people WHERE id = 1;" . job('other', 'DELETE FROM crm.others') . $REFRESH);

sub files_with { my ($value) = @_; return grep { index(slurp($_), $value) >= 0 } files_of("$temp/erased"); }

ok((grep { /lake_history/ } files_with('Ann Secret')), 'the log has a deleted value');
sql("SELECT lake.keep_history('crm.people', '0'); $REFRESH" . join('', map { "
	SELECT lake.rewrite_data_files('$_', options => '{\"delete-file-threshold\": 1}');
	SELECT lake.expire_snapshots('$_', older_than => now());" } qw(crm.people_lake crm.lake_history)));
ok(poll('deletions', sub { sql("SELECT kept FROM lake.process_deletions('erased')") eq '0' }), 'the old files are deleted');
is_deeply([ files_with('Ann Secret') ], [], 'no file has the erased value');

# ---- damaged files ----

my ($log_file) = grep { /lake_history.*parquet$/ } files_with('Kept Value');
my $intact = slurp($log_file);
write_file($log_file, $intact =~ s/Kept Value/Fake Value/gr);
like(error_of(revert('other', 'crm')), qr/XX001/, 'a forged value is detected');
write_file($log_file, substr $intact, 0, length($intact) / 2);
like(error_of(revert('other', 'crm')), qr/XX001/, 'and so is a truncated file');
write_file($log_file, $intact);
is(sql(revert('other', 'crm') . "$ROWS crm.others"), '1=Kept Value', "the other table's history is intact");

# ---- another engine's commit ----

sql("CREATE TABLE facts (n int) USING iceberg WITH (server = 'lake'); INSERT INTO facts VALUES (1); INSERT INTO facts VALUES (2)");

# Another engine records none of lakefdw's properties in its snapshots.
my $location = metadata_location($node, 'facts');
my $foreign = $location =~ s/[^\/]*$/00009-foreign.metadata.json/r;
my ($metadata) = run_command([ 'zcat', '-f', $location ]);
$metadata =~ s/"lakefdw\.[\w.-]*"\s*:\s*"(?:[^"\\]|\\.)*"(?=(?:(?!"summary").)*"manifest-list")/"run":"7"/g;
write_file($foreign, $metadata);
sql("UPDATE lake.iceberg_tables SET metadata_location = '$foreign' WHERE table_name = 'facts'");
change(job('run 7', "UPDATE t SET v = 'p'"));
my $ids = sql("SELECT array_agg(id) FROM ((SELECT id FROM lake.transactions('public')
	WHERE summary ->> 'run' = '7' AND committed_by IS NULL ORDER BY committed_at DESC LIMIT 1)
	UNION SELECT id FROM lake.transactions('public') WHERE message = 'run 7') i");
change("SELECT FROM lake.revert_transactions('$ids')");
is(sql("SELECT sum(n), ($ROWS t) FROM facts"), '1|1=d 2=k 4=f 7=o', "one call reverts another engine's commit and a local one");

# ---- a standby ----

sql("DROP DATABASE $_") foreach qw(subscriber original complete by_owner);
$node->backup('backup');
my $standby = PostgreSQL::Test::Cluster->new('heap_history_standby');
$standby->init_from_backup($node, 'backup', has_streaming => 1);
$standby->start;
change("UPDATE t SET v = 'q' WHERE id = 1", $REFRESH, job('last', 'DELETE FROM t WHERE id < 4'));
$node->wait_for_catchup($standby);
check_past('on a standby', $standby);
like(($standby->psql('postgres', revert('last')))[2], qr/read-only|recovery/, 'which cannot revert');
$node->stop('immediate');
$standby->promote;
$node = $standby;
change(revert('last'), "SELECT FROM lake.claim_catalog(); $REFRESH");
is(sql("$ROWS t"), '1=q 2=k 4=f 7=o', 'a promoted standby can');
check_past('after a failover');

$node->stop;
done_testing();
