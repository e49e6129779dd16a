-- Another engine commits a file that it wrote before a change of type.
\getenv srcdir PG_ABS_SRCDIR
\set name stale_writer
\i :srcdir/sql/include/delta.psql
CREATE FUNCTION head(rel regclass) RETURNS bigint RETURN (SELECT snapshot_id FROM lake.refs(rel) WHERE name = 'main');
CALL make('t', 'id int, amount bigint');
INSERT INTO t VALUES (1, 10);
SELECT head('t') AS loaded \gset
INSERT INTO t VALUES (2, 22);
SELECT head('t') AS stale \gset
SELECT FROM lake.rollback_to_snapshot('t', :loaded);
ALTER TABLE t ALTER amount TYPE numeric(12, 2);
ALTER TABLE t ALTER amount TYPE text;
SELECT head('t') AS converted \gset

-- Like a client that retries, the commit claims the current schema.
CALL edit('t', '{snapshots, 1, schema-id}', metadata('t') -> 'current-schema-id');
SELECT FROM lake.cherrypick_snapshot('t', :stale);
SELECT try('SELECT string_agg(amount, '','') FROM t'), try('SELECT count(*) FROM t WHERE amount IS NULL');
SELECT try($$SELECT lake.rewrite_data_files('t', options => '{"rewrite-all": "true"}')$$);
SELECT sum(id) FROM t;

-- Both ways of the hint work.
BEGIN;
SELECT FROM lake.rollback_to_snapshot('t', :converted);
TABLE t;
ROLLBACK;
SELECT FROM lake.revert_snapshot('t', head('t'));
TABLE t;
