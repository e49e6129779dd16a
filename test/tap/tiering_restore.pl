# Restores of a transparent table.  One that brings back all rows needs no warehouse, and any other
# keeps the rows that only the lake has.
use strict;
use warnings;
use Lake;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $dir = PostgreSQL::Test::Utils::tempdir();
my $node = lake_node('tiering_restore', "shared_preload_libraries = 'lakefdw'", 'lakefdw.maintenance_max_workers = 0');
my $IDS = q{string_agg(id::text, ' ' ORDER BY id)};
my $ALL = '1 2 3 4';
my $REFRESH = 'CALL lake.refresh_mirrors();';
my $CLAIM = 'SELECT FROM lake.claim_catalog();';
my $warehouse;

sub sql
{
	my ($commands) = @_;

	return $node->safe_psql('shop', "SET client_min_messages = error; $commands");
}

sub messages
{
	my ($commands) = @_;

	return ($node->psql('shop', $commands, on_error_stop => 0))[2];
}

# Runs pg_dump or pg_restore on the database, and returns its errors.
sub client
{
	my ($program, @arguments) = @_;
	my (undef, $log) = run_command([ $program, '-d', $node->connstr('shop'), @arguments ]);

	return join "\n", grep { /ERROR:|error:/ } split /\n/, $log;
}

sub empty_database
{
	return $node->safe_psql('postgres',
		'SET client_min_messages = error; DROP DATABASE IF EXISTS shop; CREATE DATABASE shop');
}

# Creates the table, in which only row 4 is hot, and row 1 has lost its partition.  Then dumps it.
sub create_and_dump
{
	my (@options) = @_;

	$warehouse = PostgreSQL::Test::Utils::tempdir();
	empty_database();
	sql(<<~"SQL");
		CREATE EXTENSION lakefdw;
		CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '$warehouse/lake');
		CREATE TABLE t (id int, at date, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
		CREATE TABLE t_2000 PARTITION OF t FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
		CREATE TABLE t_2001 PARTITION OF t FOR VALUES FROM ('2001-01-01') TO ('2002-01-01');
		CREATE TABLE t_new PARTITION OF t FOR VALUES FROM ('2900-01-01') TO (MAXVALUE);
		INSERT INTO t VALUES (1, '2000-01-01'), (2, '2001-01-01'), (3, '2001-01-01'), (4, '2999-01-01');
		SELECT lake.mirror('t', 'lake'), lake.set_tiering('t', 'at', '90 days');
		$REFRESH
		DROP TABLE t_2000;
		CREATE TABLE child (id int, at date, FOREIGN KEY (id, at) REFERENCES t);
		INSERT INTO child VALUES (4, '2999-01-01');
		SQL
	return is(client('pg_dump', '--no-sync', '-Fc', '-f', "$dir/dump", @options), '', "pg_dump @options");
}

sub restore
{
	my (@options) = @_;

	return client('pg_restore', "$dir/dump", @options);
}

sub counts { return sql(q{SELECT * FROM lake.tier_counts('t')}); }

# ---- all rows arrive ----

my %restores = (
	'in one step' => sub { restore() },
	'in parallel' => sub { restore('--jobs=4') },
	'by sections' => sub { join q{}, map { restore("--section=$_") } qw(pre-data data post-data) },
	'schema first' => sub { restore('--schema-only') . restore('--data-only', '--disable-triggers') });
foreach my $name (sort keys %restores)
{
	create_and_dump();
	empty_database();
	rename "$warehouse/lake", "$warehouse/away" or die "cannot move the warehouse: $!";
	is($restores{$name}->(), '', "$name: a restore without the warehouse has no errors");
	is(sql("INSERT INTO t VALUES (5, '2001-02-01'); DELETE FROM t WHERE id = 2; SELECT $IDS FROM t"),
		'1 3 4 5', "$name: the table can be read and changed");
	rename "$warehouse/away", "$warehouse/lake" or die "cannot move the warehouse: $!";
	is(sql("$CLAIM $REFRESH SELECT $IDS FROM t") . q{ } . counts(), '1 3 4 5 1|3', "$name: tiering resumes");
	is(sql(qq{SELECT (SELECT $IDS FROM lake.at(NULL::t_lake, ref => name))
		FROM lake.refs('t_lake') WHERE name LIKE 'restore%'}), $ALL, "$name: the former version is tagged");
}

# A staging copy becomes an ordinary table, without ever touching the lake.
create_and_dump();
empty_database();
rename "$warehouse/lake", "$warehouse/away" or die "cannot move the warehouse: $!";
restore();
is(sql(qq{SELECT FROM lake.stop_tiering('t'); DROP FOREIGN TABLE t_lake; SELECT $IDS FROM t}),
	$ALL, 'a copy can drop the mirror, and keeps all rows');

# After the loss of the warehouse, the table is tiered again.
create_and_dump();
empty_database();
rename "$warehouse/lake", "$warehouse/away" or die "cannot move the warehouse: $!";
restore();
messages($CLAIM);
is(sql("SELECT $IDS FROM t"), $ALL, 'a claim without the warehouse leaves all rows');
sql(q{SELECT lake.stop_tiering('t'); DROP FOREIGN TABLE t_lake; SELECT lake.drop_table('lake', 'public.t_lake')});
sql(qq{SELECT lake.mirror('t', 'lake'), lake.set_tiering('t', 'at', '90 days'); $REFRESH});
is(sql("SELECT $IDS FROM t") . q{ } . counts(), "$ALL 1|3", '... and the table can get a new mirror');

# ---- some rows do not ----

create_and_dump('--exclude-table-data=t_2001');
empty_database();
is(restore(), '', 'a dump without the rows of an old partition is restored');
is(sql("SELECT $IDS FROM t"), $ALL, '... and the lake supplies them');
is(sql("$CLAIM $REFRESH SELECT $IDS FROM t"), $ALL, '... also after the claim');

# The application's rows must not pass for the missing ones.
create_and_dump('--exclude-table-data=t_2001');
empty_database();
restore();
sql(q{INSERT INTO t VALUES (5, '2999-01-01'), (6, '2999-01-01')});
is(sql("$CLAIM $REFRESH SELECT $IDS FROM t"), "$ALL 5 6", 'later inserts do not make a restore complete');

create_and_dump();
empty_database();
restore('--section=pre-data');
sql('ALTER TABLE t_2001 ADD CONSTRAINT fails CHECK (id <> 3)');
like(restore('--section=data'), qr/violates check constraint/, 'a COPY fails');
sql('ALTER TABLE t_2001 DROP CONSTRAINT fails');
restore('--section=post-data');
is(sql("$CLAIM $REFRESH SELECT $IDS FROM t"), $ALL, '... and the lake keeps its rows');

create_and_dump('--exclude-table-data=t_*');
empty_database();
restore();
messages("$CLAIM $REFRESH");
like(messages('TABLE t'), qr/while mirror "t_lake" is detached/, 'a table that lacks hot rows cannot be used');
is(sql("SELECT $IDS FROM t_lake"), $ALL, '... and its mirror has all rows');

# ---- DDL that waits for a parallel dump ----

create_and_dump();
my $leader = $node->background_psql('shop');
$leader->query_safe('BEGIN; LOCK t IN ACCESS SHARE MODE');
my $migration = $node->background_psql('shop');
$migration->query_until(qr/started/, "\\echo started\nALTER TABLE t ADD c int;\n");
$node->poll_query_until('shop', 'SELECT count(*) > 0 FROM pg_locks WHERE NOT granted') or die 'nothing waits';
like(messages('SET restrict_nonsystem_relation_kind = "foreign-table"; COPY t_2001 TO STDOUT'),
	qr/could not obtain lock on relation "t"/, 'a worker of pg_dump does not wait behind DDL');
$leader->quit;
$migration->quit;

# ---- a cold row without a partition ----

# No gap partition can replace a list partition, which can be dropped only without transparency.
create_and_dump();
sql(<<~"SQL");
	CREATE TABLE u (id int, at date, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
	CREATE TABLE u_2000 PARTITION OF u FOR VALUES FROM ('2000-01-01') TO ('2001-01-01') PARTITION BY LIST (id);
	CREATE TABLE u_1 PARTITION OF u_2000 FOR VALUES IN (1);
	INSERT INTO u VALUES (1, '2000-01-01');
	SELECT lake.mirror('u', 'lake'), lake.set_tiering('u', 'at', transparent => false);
	DROP TABLE u_1;
	SELECT lake.set_tiering('u', transparent => true);
	SQL
like(client('pg_dump', '-f', "$dir/failed"), qr/cold rows have no partition/, 'a dump does not omit a row without a leaf');
sql('CREATE TABLE u_rest PARTITION OF u_2000 DEFAULT');
is(client('pg_dump', '-f', "$dir/whole"), '', '... and succeeds with a default partition');

# ---- a lake that is unreachable during the dump ----

create_and_dump();
rename "$warehouse/lake", "$warehouse/away" or die "cannot move the warehouse: $!";
is(sql('COPY t_new (id) TO STDOUT'), '4', 'a recent partition needs no lake');
like(client('pg_dump', '-f', "$dir/failed"), qr/error:/, 'a dump fails without the lake');
is(client('pg_dump', '-f', "$dir/partial", '--exclude-table-data=t_*'), '', '... unless it omits the rows');

# ---- pg_upgrade to a cluster that does not preload the library ----

create_and_dump();
my $bindir = sql(q{SELECT setting FROM pg_config WHERE name = 'BINDIR'});
my $old = $node;
$old->stop;
$node = PostgreSQL::Test::Cluster->new('upgraded');
init_node($node);
chdir $dir or die "cannot enter $dir: $!";
command_ok([ 'pg_upgrade', '--no-sync', '-b', $bindir, '-B', $bindir, '-d', $old->data_dir, '-D', $node->data_dir,
		'-s', $node->host, '-p', $old->port, '-P', $node->port ], 'pg_upgrade');
chdir q{/};
$node->start;
like(messages("TABLE $_"), qr/lakefdw is not preloaded/, "$_ does not return just its hot rows") foreach qw(t t_2001);

$node->stop;
done_testing();
