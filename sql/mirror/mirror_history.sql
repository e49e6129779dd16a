-- Earlier versions of a mirror
\getenv work LAKE_WORK
\set here :work '/mirror_history'
CREATE SERVER mirror_history FOREIGN DATA WRAPPER lakefdw
    OPTIONS (warehouse :'here', catalog_name 'mirror_history');
CREATE SCHEMA mirror_history;
SET search_path = mirror_history;
CREATE TABLE t (id int PRIMARY KEY, big bigint, word text, price numeric(12,2), at timestamp,
    code varchar(5));
INSERT INTO t VALUES (1, 5000000000, 'abcdef', 1234567.25, '2020-01-01 01:01:01.5', 'abc');
SELECT lake.mirror('t', 'mirror_history');
CALL lake.refresh_mirrors('t');

-- History functions on the source point to the mirror.
SELECT * FROM lake.at(NULL::t, as_of => now());
SELECT * FROM lake.changes(NULL::t);
SELECT lake.rollback_to_snapshot('t', as_of => now());
SELECT lake.revert_snapshot('t', 1::bigint);
SELECT lake.history('t');

-- A clone keeps the types of an up-to-date mirror.
SELECT lake.clone_table('t_lake', 'exact');
SELECT pg_typeof(code) FROM exact;

-- Otherwise its columns must be able to read values from before a narrowing.
SELECT snapshot_id AS wide FROM lake.snapshots('t_lake') \gset
ALTER TABLE t ALTER big TYPE int USING 1, ALTER word TYPE varchar(2) USING 'a',
    ALTER price TYPE numeric(4,0) USING 1, ALTER at TYPE timestamp(0);
SELECT lake.clone_table('t_lake', 'before_refresh', snapshot => :wide);
TABLE before_refresh;
CALL lake.refresh_mirrors('t');
SET client_min_messages = warning;
SELECT lake.clone_table('t_lake', 'after_refresh', snapshot => :wide);
TABLE after_refresh;

DROP SCHEMA mirror_history CASCADE;
DROP SERVER mirror_history;
