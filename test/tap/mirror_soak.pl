# Compares mirrors with heap tables while pgbench writes, DDL changes the sources, the
# workers refresh, tier and compact, and processes are killed.  Halfway, a standby takes over.
#
# MIRROR_KILLS sets the number of kills, and MIRROR_SEED the random seed.
use strict;
use warnings;
use IPC::Run;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(sleep);

plan skip_all => 'too long for a quick run' if $ENV{QUICK};

my $KILLS = $ENV{MIRROR_KILLS} || 4;
srand($ENV{MIRROR_SEED} || 1);

my $node = write_node('mirror_soak', streaming => 1, settings => [
	"shared_preload_libraries = 'lakefdw'", 'restart_after_crash = on', 'max_connections = 20',
	'autovacuum = on', 'jit = off', 'log_statement = none', 'deadlock_timeout = 500ms',
	'shared_buffers = 32MB', 'wal_keep_size = 1GB', 'hot_standby_feedback = on',
	'wal_retrieve_retry_interval = 100ms', 'lakefdw.mirror_interval = 200ms',
	'lakefdw.maintenance_naptime = 1s', 'autovacuum_vacuum_cost_delay = 0',
	"lakefdw.deletion_delay = '1d'", "lakefdw.metadata_deletion_delay = '1d'" ]);
my $temp = PostgreSQL::Test::Utils::tempdir();
my @logs = ($node->logfile);

sub sql { return $node->safe_psql('postgres', "SET client_min_messages = warning; $_[0]"); }

# The tiered tables lose rows, so they have twins.  Any other source is its own.
sql(q{
	CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '} . $temp . q{');
	CREATE TABLE accounts (id int PRIMARY KEY, balance int) PARTITION BY RANGE (id);
	CREATE TABLE accounts_low PARTITION OF accounts FOR VALUES FROM (0) TO (1000);
	CREATE TABLE accounts_high PARTITION OF accounts FOR VALUES FROM (1000) TO (2000);
	INSERT INTO accounts SELECT g, 0 FROM generate_series(0, 1999) g;
	CREATE TABLE history (id int, delta int);
	CREATE TABLE sessions (id uuid PRIMARY KEY, hits int);
	CREATE TABLE events (id bigserial PRIMARY KEY, at timestamptz NOT NULL, v int);
	CREATE TABLE readings (id bigserial, at timestamptz, v int, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
	CREATE TABLE events_twin (LIKE events INCLUDING INDEXES);
	CREATE TABLE readings_twin (LIKE readings);
	CREATE TABLE audits (differences text);

	SELECT lake.mirror('accounts', 'lake'), lake.mirror('history', 'files'),
		lake.mirror('sessions', 'files', '{"format_version": 3}'),
		lake.mirror('events', 'lake'), lake.mirror('readings', 'lake', '{"format_version": 3}');
	SELECT lake.set_tiering('events', 'at', '24:00:01', transparent => false), lake.set_tiering('readings', 'at', '24:00:01', transparent => false);

	CREATE FUNCTION add_partitions() RETURNS void LANGUAGE plpgsql AS $$
	DECLARE
		start timestamptz;
	BEGIN
		FOR i IN 0..3 LOOP
			start := date_bin('2s', now() - interval '24h', 'epoch') + i * interval '2s';
			EXECUTE format('CREATE TABLE IF NOT EXISTS readings_%s PARTITION OF readings
				FOR VALUES FROM (%L) TO (%L)', extract(epoch FROM start)::bigint, start, start + '2s');
		END LOOP;
	END $$;

	CREATE FUNCTION work(n int, delta int) RETURNS void LANGUAGE plpgsql AS $$
	BEGIN
		UPDATE accounts SET balance = balance + delta WHERE id = n;
		INSERT INTO history VALUES (n, delta);
		INSERT INTO sessions VALUES (md5((n % 100)::text)::uuid, 1) ON CONFLICT (id) DO UPDATE SET hits = sessions.hits + 1;
		DELETE FROM sessions WHERE id = md5((n % 100)::text)::uuid AND hits > 3;
		WITH e AS (INSERT INTO events (at, v) VALUES (now() - interval '24h', n) RETURNING id, at, v) INSERT INTO events_twin TABLE e;
		WITH e AS (UPDATE events SET v = v + 1 WHERE id = lastval() - n % 200 RETURNING id)
			UPDATE events_twin SET v = v + 1 WHERE id = (TABLE e);
		BEGIN
			WITH r AS (INSERT INTO readings (at, v) VALUES (now() - interval '24h', n) RETURNING *) INSERT INTO readings_twin TABLE r;
		EXCEPTION WHEN check_violation THEN
			NULL;
		END;
	END $$;

	-- Names the mirrors that differ from their twins.  "mirror" is a template for their rows.
	CREATE FUNCTION differences(mirror text = '%s') RETURNS text LANGUAGE plpgsql AS $$
	DECLARE
		name text;
		differs boolean;
		result text := '';
	BEGIN
		FOREACH name IN ARRAY '{accounts,history,sessions,events,readings}'::text[] LOOP
			EXECUTE format('SELECT (SELECT (count(*), sum(hashtext(t::text))) FROM %s t) IS DISTINCT FROM
				(SELECT (count(*), sum(hashtext(t::text))) FROM %s t)', format(mirror, name || '_lake'),
				coalesce(to_regclass(name || '_twin')::text, name)) INTO differs;
			result := result || CASE WHEN differs THEN name || ' ' ELSE '' END;
		END LOOP;
		RETURN result;
	END $$;});

my $AUDIT = 'INSERT INTO audits SELECT differences();';
write_file("$temp/work", "\\set n random(0, 1999)\n\\set d random(-99, 99)\nSELECT work(:n, :d);\n");
write_file("$temp/audit", "$AUDIT\n");
write_file("$temp/late_audit", "BEGIN ISOLATION LEVEL REPEATABLE READ;\nSELECT 1;\n\\sleep 300 ms\n$AUDIT\nCOMMIT;\n");

my @DDL = (
	'ALTER TABLE accounts ADD extra int DEFAULT 7', 'ALTER TABLE accounts DROP IF EXISTS extra',
	'ALTER TABLE accounts ALTER balance TYPE bigint', 'ALTER TABLE accounts ALTER balance TYPE int',
	'ALTER TABLE history RENAME delta TO amount; ALTER TABLE history RENAME amount TO delta',
	'BEGIN; ALTER TABLE accounts DETACH PARTITION accounts_high; UPDATE accounts_high SET balance = 1;
		ALTER TABLE accounts ATTACH PARTITION accounts_high FOR VALUES FROM (1000) TO (2000); COMMIT',
	'BEGIN; ALTER TABLE events ADD extra text; ALTER TABLE events_twin ADD extra text; COMMIT',
	'BEGIN; ALTER TABLE events DROP IF EXISTS extra; ALTER TABLE events_twin DROP IF EXISTS extra; COMMIT',
	'TRUNCATE sessions', 'DELETE FROM history WHERE id % 3 = 0', 'VACUUM FULL sessions',
	'CALL lake.refresh_mirrors()');

# Deadlocks with pgbench, and DDL that has already been done
my $EXPECTED = qr/^(40001|40P01|42701)$/;
my @errors;

sub attempt
{
	my ($server, $statement) = @_;
	my ($status, $out, $err) = $server->psql('postgres',
		"\\set VERBOSITY verbose\nSET client_min_messages = error; $statement");

	push @errors, "$statement: $err" if $status != 0 && ($err =~ /ERROR:  (\w{5})/ ? $1 : '') !~ $EXPECTED;
	return $out;
}

# Runs the workload until an audit has been made, and then kills a process.
sub round
{
	my $audits = sql('SELECT count(*) FROM audits');
	my $output;

	attempt($node, 'SELECT add_partitions()');
	my $pgbench = IPC::Run::start([ 'pgbench', '-n', '-c3', '-R100', '-T3600', '--max-tries=20',
			'-f', "$temp/work\@96", '-f', "$temp/audit\@2", '-f', "$temp/late_audit\@2",
			$node->connstr('postgres') ], '>&', \$output);
	foreach (1 .. 3)
	{
		sleep rand 0.8;
		attempt($node, $DDL[ rand @DDL ]);
	}
	wait_until($node, "count(*) > $audits FROM audits") or push @errors, 'no audit';

	# Prefer a worker, which is running only part of the time.
	my $pid = sql(q{DO $$ BEGIN FOR i IN 1..100 LOOP
			EXIT WHEN EXISTS (SELECT FROM pg_stat_activity WHERE backend_type ~ '^lakefdw.*worker' AND query ~ 'refresh|rewrite');
			PERFORM pg_sleep(0.005), pg_stat_clear_snapshot();
		END LOOP; END $$;
		SELECT string_agg(pid::text, ' ') FROM pg_stat_activity WHERE backend_type ~ '^lakefdw'});
	kill_backends($node, split ' ', $pid);
	$pgbench->kill_kill;
	push @errors, $output =~ /^(.*ERROR:.*)/mg;
	return;
}

$node->backup('backup');
my $standby = PostgreSQL::Test::Cluster->new('mirror_soak_standby');
$standby->init_from_backup($node, 'backup', has_streaming => 1);
$standby->start;
my $on_standby = '';
foreach my $kill (1 .. $KILLS)
{
	round();
	$on_standby .= attempt($standby, 'SELECT differences()') if $node != $standby;
	next if $kill != int($KILLS / 2);
	$node->stop('immediate');
	$standby->promote;
	$node = $standby;
	push @logs, $node->logfile;
	sql('SELECT lake.claim_catalog()');
}

is_deeply(\@errors, [], 'no statement has failed unexpectedly');
is($on_standby, '', 'the mirrors were exact on the standby');
is(sql("SELECT string_agg(DISTINCT differences, ', ') FROM audits"), '', 'and in every audit');
ok(wait_until($node, "bool_and(state = 'active' AND queued_rows = 0) FROM lake.mirrors"), 'the worker catches up')
  or diag sql('TABLE lake.mirrors');
ok(wait_until($node, 'count(*) = 0 FROM events'), 'old rows leave the heap');
ok(wait_until($node, "count(*) > 0 FROM lake.maintenance_log WHERE action = 'rewrite_data_files' AND status = 'done'"),
	'mirrors are compacted');
is(sql(q{SELECT differences(), differences('lake.at(NULL::%s, ref => ''main'')')}), '|', 'the lake tables are equal');
is_deeply([ map { slurp($_) =~ /(.*(?:terminated by signal (?!9)|PANIC|TRAP:).*)/g } @logs ], [], 'nothing has crashed');
diag sql(q{SELECT format('%s transactions, %s audits, %s archived readings; live files: %s',
	(SELECT count(*) FROM events_twin), (SELECT count(*) FROM audits),
	(SELECT count(*) FROM readings_twin) - (SELECT count(*) FROM readings),
	string_agg((SELECT count(*) FROM lake.files(mirror))::text, ' ')) FROM lake.mirrors}) if $ENV{MIRROR_KILLS};

$node->stop;
done_testing();
