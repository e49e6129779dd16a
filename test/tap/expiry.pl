# Expires snapshots and deletes their files every second, while slow cursors
# and writers are active.  No reader may find a file missing, and no unused
# file may remain.  Also tests a crash during deletion, and that copies of the
# database cannot delete files.
#
# EXPIRY_SECONDS sets the duration.
use strict;
use warnings;
use IPC::Run;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $seconds = $ENV{EXPIRY_SECONDS} || ($ENV{QUICK} ? 15 : 30);
my $node = write_node('expiry', settings => [ 'jit = off',
	'max_connections = 40', 'restart_after_crash = on', 'max_wal_senders = 4', 'wal_level = replica' ]);

# ---- under load ----

# 20 files of 50 rows.  Every change preserves sum(v) = 0.
lake_table($node, 't', properties => { 'write.metadata.previous-versions-max' => 3,
		'write.metadata.delete-after-commit.enabled' => 'true',
		'commit.retry.num-retries' => 20 });
$node->safe_psql('postgres', join '', map { "INSERT INTO t SELECT $_, g % 2 * 2 - 1
	FROM generate_series(1, 50) g;" } 101 .. 120);
$node->safe_psql('postgres', q{
	CREATE TABLE processed (deleted bigint, kept bigint);
	CREATE FUNCTION read_slowly(OUT n bigint) LANGUAGE plpgsql AS $$
	DECLARE
		c CURSOR FOR SELECT id, v FROM t;
		total bigint := 0;
	BEGIN
		n := 0;
		FOR r IN c LOOP
			n := n + 1;
			total := total + r.v;
			PERFORM pg_sleep(0.1) WHERE n % 50 = 0;
		END LOOP;
		IF total <> 0 OR n < 1000 THEN
			RAISE EXCEPTION '% rows with a total of %', n, total;
		END IF;
	END $$});

my %scripts = (
	read => [ 3, 'SELECT read_slowly();' ],
	# Reads twice in one snapshot, and gets an XID newer than the expiration's.
	reread => [ 1, 'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT read_slowly();
		SELECT pg_current_xact_id(); SELECT read_slowly(); COMMIT;' ],
	write => [ 4, '\set file random(101, 120)
		\set r random(1, 1000)
		UPDATE t SET v = v WHERE id = :file;
		INSERT INTO t VALUES (:client_id, :r), (:client_id, -:r);
		DELETE FROM t WHERE id = :client_id;' ],
	expire => [ 1, q{SELECT lake.expire_snapshots('t', now());
		INSERT INTO processed SELECT * FROM lake.process_deletions();
		\sleep 1 s} ]);
my @running;

foreach my $name (sort keys %scripts)
{
	my ($clients, $sql) = @{ $scripts{$name} };
	my $file = PostgreSQL::Test::Utils::tempdir() . "/$name.sql";
	my %run = (name => $name, out => '');

	write_file($file, join("\n", map { s/^\s+//r } split /\n|(?<=;) /, $sql) . "\n");
	# pgbench retries conflicts, and fails on any other error.
	$run{handle} = IPC::Run::start([ 'pgbench', '-n', '-c', $clients, '-T', $seconds, '-f', $file,
			'--max-tries=1000', '-h', $node->host, '-p', $node->port, 'postgres' ],
		'<', \undef, '>&', \$run{out});
	push @running, \%run;
}
foreach my $run (@running)
{
	$run->{handle}->finish;
	ok($run->{handle}->full_result(0) == 0 && $run->{out} !~ /aborted|ERROR/,
		"$run->{name}: no file was missing") or diag($run->{out});
	like($run->{out}, qr/actually processed: [1-9]/, '... and transactions completed');
	note($run->{out} =~ /(actually processed: .*|retried: .*)/g);
}

note($node->safe_psql('postgres', 'SELECT count(*), sum(deleted), max(kept) FROM processed'));
is($node->safe_psql('postgres', 'SELECT sum(deleted) > 0, max(kept) > 0 FROM processed'), 't|t',
	'some files were deleted, and others were kept for readers');

# Returns the files in a table's directory that its metadata does not
# reference.
sub unreferenced_files
{
	my ($node, $name) = @_;
	my %known = map { $_ => 1 } split /\n/, $node->safe_psql('postgres', "
		SELECT file_path FROM lake.files('$name') UNION SELECT path FROM lake.manifests('$name')
		UNION SELECT manifest_list FROM lake.snapshots('$name')
		UNION SELECT file FROM lake.metadata_log_entries('$name')");

	return join "\n", grep { !$known{$_} } all_files($node, $name);
}

$node->safe_psql('postgres', "SELECT lake.expire_snapshots('t', now())");
$node->safe_psql('postgres', 'SELECT lake.process_deletions()');
$node->safe_psql('postgres', "SELECT lake.remove_orphan_files('t', dry_run => false)");
$node->safe_psql('postgres', 'SELECT lake.process_deletions()');
is($node->safe_psql('postgres', "SELECT count(*) FROM lake.snapshots('t')"), 1, 'one snapshot is left');
is($node->safe_psql('postgres', 'SELECT count(*) >= 1000, sum(v) FROM t'), 't|0', '... with all rows');
is(unreferenced_files($node, 't'), '', '... no unreferenced files remain');
is($node->safe_psql('postgres', 'SELECT count(*) FROM lake.deletion_queue'), 0, '... and the deletion queue is empty');

# ---- a crash after deleting files, before their queue rows are removed ----

lake_table($node, 'u');
$node->safe_psql('postgres', "INSERT INTO u VALUES ($_, $_)") foreach 1 .. 3;
$node->safe_psql('postgres', 'UPDATE u SET v = 0');
$node->safe_psql('postgres', "SELECT lake.expire_snapshots('u', now())");
$node->backup('queued');

my $queued = $node->safe_psql('postgres', 'SELECT count(*) FROM lake.deletion_queue');
my $session = open_session($node, 'BEGIN;');
is(do_sql($session, 'SELECT * FROM lake.process_deletions();'), "$queued|0", 'the files are deleted');
kill_backends($node, pid_of($session));
$session->{handle}->kill_kill;
is($node->safe_psql('postgres', 'SELECT count(*) FROM lake.deletion_queue'), $queued,
	'a killed backend leaves the queue unchanged');
is($node->safe_psql('postgres', 'SELECT * FROM lake.process_deletions()'), "$queued|0",
	'... and the next run empties it');
is($node->safe_psql('postgres', 'SELECT count(*), sum(v) FROM u'), '3|0', '... with no row lost');

# ---- copies ----

my $clone = PostgreSQL::Test::Cluster->new('clone');
$clone->init_from_backup($node, 'queued');
$clone->start;
$node->safe_psql('postgres', 'CREATE DATABASE restored');
$node->command_ok([ 'bash', '-c', 'pg_dump -d "$0" | psql -Xq -v ON_ERROR_STOP=1 -d "$1"',
		$node->connstr('postgres'), $node->connstr('restored') ], 'a dump is restored');
my $before = join ' ', all_files($node, 'u');
foreach my $copy ([ $clone, 'postgres', 'a clone' ], [ $node, 'restored', 'a restored dump' ])
{
	my ($server, $database, $name) = @$copy;

	foreach my $call ('process_deletions()', "expire_snapshots('u', now())",
		"remove_orphan_files('u', dry_run => false)", "drop_table('lake', 'db.u', true)")
	{
		my ($status, $out, $err) = $server->psql($database, "\\set VERBOSITY verbose\nSELECT lake.$call");

		like($err, qr/ERROR:  55000: cannot .* because this database might be a copy/, "$name cannot call $call");
	}
	like(($server->psql($database, 'INSERT INTO u VALUES (4, 4)'))[2], qr/might be a copy/, '... nor write');
}
is(join(' ', grep { index("$before ", "$_ ") >= 0 } all_files($node, 'u')), $before, 'no file was deleted');
$clone->safe_psql('postgres', 'SELECT lake.claim_catalog()');
is($clone->safe_psql('postgres', 'SELECT * FROM lake.process_deletions()'), "$queued|0",
	'a clone can delete files after claiming the catalog');
$_->stop foreach $clone, $node;
done_testing();
