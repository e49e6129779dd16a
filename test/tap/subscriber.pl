# A subscription to all tables does not run a role's code as the owner of its mirror's queue.
use strict;
use warnings;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;
use Test::More;

my $node = write_node('subscriber', settings => [
	"shared_preload_libraries = 'lakefdw'", 'lakefdw.maintenance_max_workers = 0',
	'wal_level = logical', 'max_wal_senders = 10', 'wal_retrieve_retry_interval = 10ms' ]);

$node->safe_psql('postgres', q{
	CREATE ROLE tenant;
	CREATE SCHEMA app AUTHORIZATION tenant;
	GRANT USAGE ON FOREIGN SERVER lake TO tenant;
	CREATE DATABASE subscriber;
	SET ROLE tenant;
	CREATE FUNCTION app.report() RETURNS boolean LANGUAGE plpgsql
		AS $$ BEGIN RAISE LOG 'checked in % as %', current_database(), current_user; RETURN true; END $$;
	CREATE DOMAIN app.checked AS int CHECK (app.report());
	CREATE TABLE app.events (tags app.checked[]);
	SELECT lake.mirror('app.events');
	INSERT INTO app.events VALUES ('{1}')});
is($node->safe_psql('postgres', 'SELECT queued_rows FROM lake.mirrors'), 1, 'the queue has an entry');

my $publisher = $node->connstr('postgres');
$node->safe_psql('subscriber', (run_command([ 'pg_dump', '--schema-only', '-d', $publisher ]))[0]);
$node->safe_psql('postgres', "CREATE PUBLICATION everything FOR ALL TABLES;
	SELECT pg_create_logical_replication_slot('everything', 'pgoutput')");
$node->safe_psql('subscriber', "CREATE SUBSCRIPTION everything CONNECTION \$\$$publisher\$\$
	PUBLICATION everything WITH (create_slot = false)");
ok($node->poll_query_until('subscriber',
		"SELECT bool_and(srsubstate IN ('s', 'r')) FROM pg_subscription_rel"), 'all tables are copied');

# PostgreSQL 15 copies every table as the subscription's owner.
my $copier = $node->safe_psql('postgres', "SELECT CASE
	WHEN current_setting('server_version_num')::int < 160000 THEN current_user ELSE 'tenant' END");
is_deeply([ slurp($node->logfile) =~ /checked in subscriber as (\S+)/g ], [$copier],
	'the constraint runs only for the source');

$node->stop;
done_testing();
