# Helpers for TAP tests that write to hosted tables: creating nodes and tables,
# controlling background sessions, and checking tables for damage.
package LakeWrite;

use strict;
use warnings;
use Exporter 'import';
use IPC::Run;
use Time::HiRes qw(sleep time);
use Lake;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

our @EXPORT = qw(write_node lake_table table_json metadata_location
	open_session send_sql result_of do_sql pid_of wait_until pause_call wait_blocked
	find_damage find_history_damage all_files temporary_files poll
	wait_exited wait_unused kill_backends crash);

# Seconds after which a wait fails.  No passing test waits this long.
my $TIMEOUT = $PostgreSQL::Test::Utils::timeout_default;

# SQL that write_node runs last, for example to move the warehouse to S3.
our $setup_sql = '';

# Starts and returns a node with the server "lake" and an empty warehouse in
# $node->{warehouse}.  The option injection_points selects the test library,
# which can pause commits.  As in lake_node, autovacuum is off.
sub write_node
{
	my ($name, %options) = @_;
	my $node = PostgreSQL::Test::Cluster->new($name);
	my $dir = PostgreSQL::Test::Utils::tempdir() . '/warehouse';

	mkdir $dir or BAIL_OUT("$dir: $!");
	$node->{warehouse} = $dir;
	init_node($node, allows_streaming => $options{streaming} // 0);
	$node->append_conf('postgresql.conf', "$_\n")
		foreach 'autovacuum = off', 'lakefdw.deletion_delay = 0', @{ $options{settings} // [] };
	$node->start;
	my $version = $options{injection_points} ? "VERSION 'test'" : '';
	$node->safe_psql('postgres', "CREATE EXTENSION lakefdw $version;
		CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
			OPTIONS (warehouse '$dir'); $setup_sql");
	return $node;
}

# ---- tables ----

my %sql_types = (
	int => 'int',
	long => 'bigint',
	string => 'text',
	date => 'date');

# Returns a table's initial metadata JSON.  The option "columns" is a list of
# alternating names and Iceberg types.
sub table_json
{
	my ($location, %options) = @_;
	my $version = $options{version} // 2;
	my @columns = @{ $options{columns} // [ id => 'int', v => 'int' ] };
	my %properties = %{ $options{properties} // {} };
	my @fields;
	my $uuid = sprintf '9c12d441-03fe-4693-9a96-%012x', int rand(1 << 40);

	while (my ($name, $type) = splice @columns, 0, 2)
	{
		push @fields, sprintf '{"id":%d,"name":"%s","required":false,"type":"%s"}',
			@fields + 1, $name, $type;
	}
	my $partition = $options{partition} // '';
	return sprintf '{"format-version":%d,"table-uuid":"%s","location":"%s",%s
		"last-sequence-number":0,"last-updated-ms":1602638573590,"last-column-id":%d,
		"current-schema-id":0,"schemas":[{"type":"struct","schema-id":0,"fields":[%s]}],
		"default-spec-id":0,"partition-specs":[{"spec-id":0,"fields":[%s]}],
		"last-partition-id":%d,"default-sort-order-id":0,
		"sort-orders":[{"order-id":0,"fields":[]}],"properties":{%s},
		"current-snapshot-id":-1,"refs":{},"snapshots":[],"snapshot-log":[],
		"metadata-log":[]}', $version, $uuid, $location,
		$version > 2 ? '"next-row-id":0,' : '', scalar @fields,
		join(',', @fields), $partition, $partition ? 1000 : 999,
		join(',', map { "\"$_\":\"$properties{$_}\"" } sort keys %properties);
}

# Creates the lake table db.NAME and a foreign table NAME that maps it.
sub lake_table
{
	my ($node, $name, %options) = @_;
	my $location = "$node->{warehouse}/db/$name";
	my $metadata = "$location/metadata/00000-first.metadata.json";
	my @columns = @{ $options{columns} // [ id => 'int', v => 'int' ] };
	my @declared;

	system_or_bail('mkdir', '-p', "$location/metadata");
	write_file($metadata, table_json($location, %options));
	while (my ($column, $type) = splice @columns, 0, 2)
	{
		push @declared, "$column $sql_types{$type}";
	}
	$node->safe_psql('postgres', "
		SELECT lake.register_table('lake', 'db.$name', '$metadata');
		CREATE FOREIGN TABLE $name (" . join(', ', @declared) . ") SERVER lake
			OPTIONS (namespace 'db', \"table\" '$name')");
	return;
}

# Returns a table's current metadata location from the hosted catalog.
sub metadata_location
{
	my ($node, $name) = @_;

	return $node->safe_psql('postgres', "SELECT metadata_location
		FROM lake.iceberg_tables WHERE table_name = '$name'");
}

sub all_files
{
	my ($node, $name) = @_;
	my $found = `find '$node->{warehouse}' -type f -regex '.*/db/$name\\(-[0-9a-f]*\\)?/.*'`;

	return sort split /\n/, $found;
}

sub temporary_files
{
	return grep { /\.tmp$/ } all_files(@_);
}

# Checks that the metadata, manifest list, manifests and data files of each
# table's current version exist and are readable.  Returns the first problem
# found, or an empty string.
sub find_damage
{
	my ($node, @tables) = @_;
	my ($out, $err);
	my $status = $node->psql('postgres', join('', map { "
		SELECT metadata_location FROM lake.iceberg_tables WHERE table_name = '$_';
		SELECT manifest_list FROM lake.snapshots('$_') ORDER BY committed_at DESC LIMIT 1;
		SELECT path FROM lake.manifests('$_');
		SELECT file_path FROM lake.files('$_');
		SELECT '', count(t::text) FROM $_ t;" } @tables),
		stdout => \$out, stderr => \$err);

	return $err if $status != 0;
	return 'a metadata location is missing' if scalar(() = $out =~ /metadata\.json$/gm) < @tables;
	foreach my $file (grep { !/^\|\d+$/ } split /\n/, $out)
	{
		return "$file is missing" if !-e $file;
		return "$file is a temporary file" if $file =~ /\.tmp$/;
	}
	return '';
}

# Reads every snapshot of a table.  Returns the error, or an empty string.
sub find_history_damage
{
	my ($node, $name) = @_;
	my $err;
	my $status = $node->psql('postgres', "DO \$\$
		DECLARE s record; n bigint;
		BEGIN
			FOR s IN SELECT snapshot_id FROM lake.snapshots('$name') LOOP
				EXECUTE format('SELECT count(t::text) FROM
					lake.at(NULL::$name, snapshot => %s) t', s.snapshot_id) INTO n;
			END LOOP;
		END \$\$", stderr => \$err);

	return $status == 0 ? '' : $err;
}

# ---- sessions ----

# Starts a background psql with verbose errors, and runs $first if it is given.
sub open_session
{
	my ($node, $first) = @_;
	my $session = { in => '', out => '', err => '', number => 0 };

	$session->{handle} = IPC::Run::start(
		[ 'psql', '-XAtq', '-d', $node->connstr('postgres'), '-f', '-' ],
		'<', \$session->{in}, '>', \$session->{out}, '2>', \$session->{err},
		$session->{timer} = IPC::Run::timer($TIMEOUT));
	do_sql($session, '\set VERBOSITY verbose');
	$session->{pid} = do_sql($session, 'SELECT pg_backend_pid();');
	do_sql($session, $first) if defined $first;
	return $session;
}

sub pid_of { return $_[0]->{pid}; }

# Sends SQL without waiting.  Call result_of to get the output.
sub send_sql
{
	my ($session, $sql) = @_;

	$session->{out} = $session->{err} = '';
	$session->{number}++;
	$session->{in} .= "$sql\n\\echo end $session->{number}\n" .
		"\\warn end $session->{number}\n";
	# The server might already have exited.
	eval { $session->{handle}->pump_nb };
	return;
}

# Waits for the last command, and returns its output followed by its messages.
# Also returns if the connection is lost.
sub result_of
{
	my ($session) = @_;
	my $end = qr/^end $session->{number}\n/m;

	$session->{timer}->start($TIMEOUT);
	while ($session->{out} !~ $end || $session->{err} !~ $end)
	{
		last if $session->{timer}->is_expired;
		last if !eval { $session->{handle}->pumpable } ||
			!eval { $session->{handle}->pump; 1 };
	}
	my $output = $session->{out} . $session->{err};
	$output =~ s/$end//g;
	$output .= "no answer\n" if $session->{timer}->is_expired;
	$session->{timer}->reset;
	chomp $output;
	return $output;
}

sub do_sql
{
	my ($session, $sql) = @_;

	send_sql($session, $sql);
	return result_of($session);
}

# Calls a function until it returns true.  Returns false after a timeout.
sub poll
{
	my ($description, $is_done) = @_;
	my $deadline = time + $TIMEOUT;

	while (time < $deadline)
	{
		return 1 if $is_done->();
		sleep 0.03;
	}
	diag("timed out waiting for: $description");
	return 0;
}

# Waits until an SQL condition is true.  The server may be restarting, so the query
# is an argument: writing it to a psql that has failed to connect would be fatal.
sub wait_until
{
	my ($node, $condition) = @_;
	my $psql = [ 'psql', '-XAt', '-d', $node->connstr('postgres'), '-c', "SELECT $condition" ];

	return poll($condition, sub { (run_command($psql))[0] eq 't' });
}

# Waits until these sessions wait for a lock or for a standby.  A lock's wait event
# would remain visible from the grant until the process is next scheduled.
sub wait_blocked
{
	my ($node, @sessions) = @_;

	return wait_until($node, "count(*) = " . scalar(@sessions) . " FROM
		pg_stat_activity WHERE pid IN (" . join(',', map { $_->{pid} } @sessions) .
		") AND (pg_blocking_pids(pid) <> '{}' OR wait_event = 'SyncRep')");
}

# Runs SQL up to an injection point.  Returns its session, and the one that it waits for.
sub pause_call
{
	my ($node, $point, $sql) = @_;
	my $control = open_session($node, "SELECT pg_advisory_lock(hashtext('$point'));");
	my $session = open_session($node, "SET lakefdw.injection_point = '$point';");

	send_sql($session, "$sql;");
	wait_blocked($node, $session) or die "not paused at $point";
	return $session, $control;
}

# Waits until these processes have exited.
sub wait_exited
{
	my (@pids) = @_;

	return poll("processes @pids to exit", sub { !kill 0, @pids });
}

# Waits for the backends that are leaving a database.  DROP DATABASE and CREATE
# DATABASE would wait for only five seconds.
sub wait_unused
{
	my ($node, $database) = @_;

	return wait_until($node, "count(*) = 0 FROM pg_stat_activity
		WHERE datname = '$database' AND pid <> pg_backend_pid()");
}

# Kills backends and waits for the end of crash recovery.  The postmaster keeps
# accepting connections until it has reaped one of them.
sub kill_backends
{
	my ($node, @pids) = @_;

	kill 'KILL', @pids;
	wait_exited(@pids);
	wait_until($node, 'true');
	return;
}

# Kills the postmaster and restarts the server.  Calls $meanwhile, if it is given,
# before the restart.
sub crash
{
	my ($node, $meanwhile) = @_;
	my $pid = $node->{_pid};

	$node->kill9;
	$meanwhile->() if $meanwhile;
	# Startup fails while the old postmaster or any of its backends is alive.
	wait_exited($pid);
	poll('the server to start', sub {
		return 1 if $node->start(fail_ok => 1);
		$node->stop('fast', fail_ok => 1);
		return 0;
	}) or BAIL_OUT('could not restart the server');
	return;
}

1;
