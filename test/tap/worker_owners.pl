# One role's background work neither delays nor influences that of another.
use strict;
use warnings;
use Lake;
use LakeWrite;
use Test::More;

my $node = write_node('worker_owners', injection_points => 1, settings => [
	"shared_preload_libraries = 'lakefdw_test'", 'lakefdw.maintenance_naptime = 1d',
	'lakefdw.mirror_interval = 100ms', 'lakefdw.maintenance_max_workers = 0' ]);
my ($control, $caller) = map { open_session($node, 'SET client_min_messages = warning;') } 1 .. 2;

sub query { return do_sql($control, "$_[0];"); }
sub run { my $result = query($_[0]); die $result if $result =~ /ERROR/; return; }
sub configure { return run("ALTER SYSTEM SET lakefdw.$_[0]; SELECT pg_reload_conf()"); }
sub status { return "$_[1] FROM lake.mirrors WHERE source = '$_[0]'::regclass"; }
sub catches_up { return wait_until($node, status($_[0], "state = 'active' AND queued_rows = 0")); }
sub stalled { return wait_until($node, "count(*) = $_[0] FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"); }

# Makes the refreshes of a table wait, and gives them something to do.
sub stall { return run("SELECT pg_advisory_lock('$_[0]'::regclass::bigint); INSERT INTO $_[0] VALUES (1)"); }

# The procedure serves owners in the order of their creation.
run("CREATE ROLE $_; CREATE SCHEMA AUTHORIZATION $_; GRANT USAGE ON FOREIGN SERVER lake TO $_")
	foreach qw(alice mallory zoe);
foreach my $table (qw(alice.t mallory.t mallory.u zoe.t))
{
	run('SET ROLE ' . ($table =~ s/\..*//r) . "; CREATE TABLE $table (id int)");
	run("SELECT lake.mirror('$table', 'lake'); RESET ROLE");
}

# ---- the procedure ----

run('CALL lake.refresh_mirrors(); INSERT INTO alice.t VALUES (2)');
stall('mallory.t');
send_sql($caller, 'CALL lake.refresh_mirrors();');
stalled(1);
is(query('SELECT ' . status('alice.t', 'queued_rows')), 0, 'each owner has its own transaction');
is(query('BEGIN; LOCK zoe.t NOWAIT; COMMIT'), '', "which does not lock another's tables");
run("SELECT pg_cancel_backend($caller->{pid})");
result_of($caller);

like(do_sql($caller, "SET lakefdw.injection_point = 'maintenance-short-limit'; CALL lake.refresh_mirrors();"),
	qr/"u_lake": the mirrors of role "mallory" have exceeded/, "an owner's mirrors share a time limit");

# ---- mirror workers ----

# One of mallory's mirrors has failed, so they occupy a worker of each kind.
run("CALL lake.refresh_mirrors('mallory.u')");
stall('mallory.u');
wait_until($node, 'max(retry_at) < now() FROM lake_private.mirror_trouble');
configure('maintenance_max_workers = 1');
ok(stalled(2), 'one owner stalls all the workers that it can get');
run('INSERT INTO zoe.t VALUES (2)');
ok(catches_up('zoe.t'), "another's mirror is refreshed");
run('REVOKE USAGE ON FOREIGN SERVER lake FROM alice; INSERT INTO alice.t VALUES (3)');
wait_until($node, status('alice.t', "state = 'failing'"));
run('GRANT USAGE ON FOREIGN SERVER lake TO alice');
ok(catches_up('alice.t'), 'so is one that needs the worker for slow mirrors');
run('CREATE ROLE heir; GRANT USAGE ON FOREIGN SERVER lake TO heir; REASSIGN OWNED BY alice TO heir');
run('INSERT INTO alice.t VALUES (4)');
ok(catches_up('alice.t'), 'and one that has a new owner');
ok(stalled(2), 'while the first owner is still stalled');
configure('mirror_interval = 0');
run('SELECT pg_advisory_unlock_all()');

# ---- yielding ----

run('CREATE ROLE nobody LOGIN; CREATE ROLE deputy LOGIN IN ROLE zoe');
stall($_) foreach qw(alice.t zoe.t);
configure('maintenance_max_workers = 2');
configure('mirror_interval = 100');
stalled(2);
my $holder = "SELECT virtualtransaction FROM pg_locks WHERE mode = 'RowExclusiveLock'
	AND relation = 'alice.t_lake'::regclass";
my $before = query($holder) or die 'no refresh is running';
run('GRANT USAGE ON SCHEMA alice TO nobody');
my ($stranger, $deputy) = map { open_session($node, "\\c - $_") } qw(nobody deputy);
send_sql($stranger, 'CREATE RULE r AS ON INSERT TO alice.t DO NOTHING;');
wait_until($node, "count(*) = 1 FROM pg_locks WHERE relation = 'alice.t'::regclass AND NOT granted");

# The database's lock is held only until the command fails, so this repeats it.
my $renamer = open_session($node, '\c - nobody');
send_sql($renamer, q{DO 'BEGIN LOOP BEGIN ALTER DATABASE postgres RENAME TO x;
	EXCEPTION WHEN insufficient_privilege THEN END; END LOOP; END';});
foreach (1 .. 3)
{
	stalled(2);
	is(do_sql($deputy, 'BEGIN; LOCK zoe.t; COMMIT;'), '', 'a worker yields to a member of the owner');
}
is(query($holder), $before, 'but not to commands that will be refused');
configure('mirror_interval = 0');
run("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE usename = 'nobody'; SELECT pg_advisory_unlock_all()");
result_of($_) foreach $stranger, $renamer;

# ---- the maintenance worker ----

# Whichever table is analyzed second would find the lock that the first has taken.
run('ALTER DATABASE postgres SET array_nulls = off');
my %other = (mallory => 'zoe', zoe => 'mallory');
run("SET ROLE $_; CREATE TABLE a (id int) USING iceberg;
	CREATE FUNCTION f(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN
		ASSERT current_setting(''array_nulls'')::bool;
		IF \$1 = 1 THEN ASSERT NOT pg_advisory_unlock(hashtext(''$other{$_}'')); END IF;
		PERFORM pg_advisory_lock(hashtext(''$_'')); RETURN 0; END';
	CREATE STATISTICS s ON f(id) FROM a; INSERT INTO a SELECT generate_series(1, 100); RESET ROLE")
	foreach qw(mallory zoe);
configure('maintenance_naptime = 100');
my $log = "FROM lake.maintenance_log WHERE action = 'analyze' AND name LIKE '%.a'";
wait_until($node, "count(DISTINCT name) = 2 $log");
is(query("SELECT DISTINCT status $log"), 'done',
	"an owner inherits neither another's advisory locks nor the database's settings");

$node->stop;
done_testing();
