# Maintenance of large partitions and many manifests, unresolved commits,
# throttling and backoff.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('maintenance_limits', injection_points => 1, settings => [
	"shared_preload_libraries = 'lakefdw_test'", 'allow_in_place_tablespaces = on',
	'restart_after_crash = on',
	'client_min_messages = warning', 'lakefdw.maintenance_naptime = 100ms',
	'lakefdw.maintenance_max_workers = 0' ]);
my $control = open_session($node);

sub query { return do_sql($control, "$_[0];"); }
sub configure { return query("ALTER SYSTEM SET lakefdw.$_[0]; SELECT pg_reload_conf()"); }
sub append { return query("INSERT INTO $_[0] VALUES (1);" x $_[1]); }

sub create
{
	my ($name, $properties, $server) = (@_, 'lake');

	return query(qq{CREATE FOREIGN TABLE $name (id int, t text) SERVER $server OPTIONS
		(namespace 'db', "table" '$name', create_if_missing 'true', properties '{$properties}')});
}

# ---- manifests ----

my $needs_rewrite = "SELECT 'rewrite_manifests' = ANY (recommended_actions), manifests
	FROM lake.table_health('many')";
create('many', '"write.target-file-size-bytes": "100"');
query("SELECT lake.set_properties('many', '{\"commit.manifest-merge.enabled\": \"false\"}')");
append('many', 32);
is(query($needs_rewrite), 'f|32', 'few manifests are left alone');
append('many', 1);
is(query($needs_rewrite), 't|33', 'many are not');
is(query("CALL lake.maintain('many'); $needs_rewrite"), 'f|1', 'and are merged once');

# ---- large partitions ----

create('large', '"write.parquet.compression-codec": "uncompressed"');
my $fill = "INSERT INTO large SELECT g, repeat(md5(g::text), 32) FROM generate_series(1, 3500) g;";
query($fill x 5);
append('large', 6);
is(query("CALL lake.maintain('large');
	SELECT string_agg(summary->>'deleted-data-files', ' ' ORDER BY committed_at)
	FROM lake.snapshots('large') WHERE operation = 'replace'"), '6 6', 'tiny files are merged first');
is(query("SELECT data_files, total_rows FROM lake.table_health('large')"), '1|17506', 'then all');

query("CREATE TABLESPACE spill LOCATION ''");
my $output = query(q{SET temp_tablespaces = spill; SET maintenance_work_mem = '1MB';
	SET log_temp_files = 0; SET client_min_messages = log;
	SELECT lake.rewrite_data_files('large', 'sort', 'id', options => '{"rewrite-all": true}');
	RESET ALL});
like($output, qr/temporary file: path "pg_tblspc/, 'sorting uses temp_tablespaces');
like(query(q{SET maintenance_work_mem = '1MB'; SET temp_file_limit = '2MB';
	SELECT lake.rewrite_data_files('large', 'sort', 'id', options => '{"rewrite-all": true}');
	RESET ALL}), qr/exceeds "?temp_file_limit/, 'and obeys temp_file_limit');
is(query('SELECT count(*) FROM pg_tablespace, pg_ls_tmpdir(oid)'), 0, 'an error removes its files');

# ---- unresolved commits ----

query("CREATE SERVER files FOREIGN DATA WRAPPER lakefdw
	OPTIONS (catalog 'file', warehouse '$node->{warehouse}')");
create('doubt', '', 'files');
append('doubt', 2);
query("SELECT FROM lake.expire_snapshots('doubt', now())");
foreach my $point ('before-name', 'after-swap')
{
	my $victim = open_session($node);

	query("SELECT pg_advisory_lock(hashtext('$point'))");
	send_sql($victim, "SET lakefdw.injection_point = '$point'; INSERT INTO doubt VALUES (0);");
	wait_blocked($node, $victim);
	kill_backends($node, $victim->{pid});
	$control = open_session($node);
}

# A request to a remote catalog could still arrive, and bring files back into use.
like(($node->psql('postgres', "BEGIN; UPDATE lake_private.commit_intents SET is_remote = true;
		SELECT lake.process_deletions('files'); ROLLBACK"))[2],
	qr/remains in lake.deletion_queue.*has an unresolved commit/s, 'no file is deleted meanwhile');
append('doubt', 12);
is(query("CALL lake.maintain('doubt'); TABLE lake.external_commits;
	SELECT string_agg(split_part(message, ': ', 2), ' ' ORDER BY message) FROM lake.maintenance_log
	WHERE action = 'resolve_commits'"), 'failed committed',
	'commits are resolved, even beyond the metadata log');

# ---- the worker ----

create('broken', '');
append('broken', 6);
unlink grep { /parquet$/ } all_files($node, 'broken');
configure('maintenance_max_workers = 1');
my $failures = "lake.maintenance_log WHERE rel = 'broken'::regclass AND action = 'rewrite_data_files'";
wait_until($node, "count(*) >= 5 FROM $failures");
is(query("SELECT bool_and(pause >= interval '100ms' * (2 ^ (n - 1) - 1)) FROM
	(SELECT row_number() OVER w n, lead(started_at) OVER w - started_at pause
	 FROM $failures WINDOW w AS (ORDER BY id)) s"), 't', 'the interval doubles after each error');

# The worker may finish a compaction before we look, so keep it supplied with files.
ok(poll('a sleeping worker', sub {
	query("$fill SELECT count(*) FROM pg_stat_activity
		WHERE backend_type = 'lakefdw maintenance worker' AND wait_event = 'VacuumDelay'") eq '1';
}), 'a throttled worker sleeps');

done_testing();
