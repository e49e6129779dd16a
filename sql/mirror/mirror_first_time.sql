-- Times before the first snapshot of a mirror
\getenv srcdir PG_ABS_SRCDIR
\set name mirror_first_time
\i :srcdir/sql/include/delta.psql
CREATE TABLE filled (id int PRIMARY KEY);
CREATE TABLE unused (id int PRIMARY KEY);
INSERT INTO filled VALUES (1);
SELECT lake.mirror('filled', 'mirror_first_time'), lake.mirror('unused', 'mirror_first_time');
SELECT pg_sleep(0.002), clock_timestamp() AS created, pg_sleep(0.002) \gset

-- The source had rows, so the empty lake table is not one of the mirror's versions.
SELECT count(*) FROM lake.at(NULL::filled_lake, as_of => :'created');
CALL lake.refresh_mirrors('filled');
SELECT count(*) FROM lake.at(NULL::filled_lake, as_of => :'created');
SELECT try(format('SELECT lake.clone_table(''filled_lake'', ''copy'', as_of => %L)', :'created'));
SET lakefdw.as_of = :'created';
SELECT try('SELECT count(*) FROM filled_lake');
RESET lakefdw.as_of;
SELECT min(committed_at) AS first FROM lake.snapshots('filled_lake') \gset
SELECT count(*) FROM lake.at(NULL::filled_lake, as_of => :'first');

-- Its changes can still be read from the beginning.
SELECT _change_type, "row" FROM lake.changes(NULL::filled_lake, from_as_of => :'created');

-- Every refresh has found this source empty.
CALL lake.refresh_mirrors('unused');
SELECT count(*) FROM lake.at(NULL::unused_lake, as_of => clock_timestamp());
SET client_min_messages = warning;
DROP TABLE filled_lake, unused_lake;
