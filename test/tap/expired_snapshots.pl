# A commit cannot bring back the files of an expired snapshot.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('primary', settings => [ 'lakefdw.deletion_delay = 0', 'autovacuum = off' ]);
my $warehouse = $node->{warehouse};

sub sql { return $node->safe_psql('postgres', $_[0]); }
sub append { return sql("INSERT INTO $_[0] VALUES (1)"); }
sub head { return sql("SELECT snapshot_id FROM lake.refs('$_[0]') WHERE name = 'main'"); }
sub expire { return sql("SELECT lake.expire_snapshots('$_[0]', clock_timestamp(), 1)"); }

sub create
{
	my ($name, $server) = (@_, 'lake');
	my $location = $server eq 'lake' ? ", location '$warehouse/db/$name'" : '';

	return sql("CREATE FOREIGN TABLE $name (id int) SERVER $server
			OPTIONS (namespace 'db', \"table\" '$name', create_if_missing 'true' $location);
		INSERT INTO $name VALUES (1)");
}

# ---- another engine expires a snapshot and deletes its files before we commit ----

my $files = PostgreSQL::Test::Utils::tempdir();
sql("CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '$files')");

my $session = open_session($node);
my $count = 0;

foreach my $server (qw(lake files))
{
	foreach my $call ("cherrypick_snapshot('%s', %s)", "set_current_snapshot('%s', %s)", "create_tag('%s', 'v', %s)")
	{
		my $table = 'late' . $count++;

		create($table, $server);
		my $base = head($table);
		append($table);
		my $old = head($table);
		my $list = sql("SELECT manifest_list FROM lake.snapshots('$table') WHERE snapshot_id = $old");
		sql("SELECT lake.rollback_to_snapshot('$table', $base); TRUNCATE $table");
		do_sql($session, sprintf("BEGIN; SELECT FROM lake.$call;", $table, $old));

		# Our own deletions would wait for the transaction.
		expire($table);
		unlink map { s/^file://r } split /\n/, sql("DELETE FROM lake.deletion_queue WHERE kind <> 'metadata' RETURNING path");
		ok(!-e $list =~ s/^file://r, "$server: the snapshot's files are gone");
		send_sql($session, 'COMMIT;');
		like(result_of($session), qr/has been removed by a concurrent commit/, "... so $call fails");
	}
}

done_testing();
