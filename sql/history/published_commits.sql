-- What counts is when main received a commit, and whether it has rolled that back.
\getenv srcdir PG_ABS_SRCDIR
\set test published_commits
\i :srcdir/sql/include/undo.psql
\set VERBOSITY terse
CREATE FUNCTION rows(rel regclass) RETURNS text
  RETURN try(format('SELECT string_agg(id::text, '' '' ORDER BY id) FROM %s', rel));
-- Returns the rows after a call of a function in the schema lake, and rolls that back.
CREATE FUNCTION after(rel regclass, call text, VARIADIC args text[] = '{}') RETURNS text
  RETURN try(format('SELECT rows(%L) FROM lake.%s LIMIT 1', rel, format(call, VARIADIC args)));
CREATE SERVER published_files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse :'warehouse');

-- An external catalog records no base.  A merge still leaves out what main has rolled back.
CREATE FOREIGN TABLE t (id int) SERVER published_files OPTIONS (create_if_missing 'true', namespace 'files');
INSERT INTO t VALUES (1);
SELECT snapshot_id AS good FROM lake.create_branch('t', 'audit') \gset
CREATE FOREIGN TABLE audit () SERVER published_files OPTIONS (namespace 'files', table 't', ref 'audit');
INSERT INTO audit VALUES (666);
SELECT moment() AS before_publishing \gset
SELECT detail FROM lake.merge_branch('t', 'audit');
SELECT moment() AS after_publishing \gset

-- The load is older than that time, but reached main after it.
SELECT after('t', 'revert_snapshot(''t'', since => %L)', :'before_publishing');
SELECT FROM lake.rollback_to_snapshot('t', :good);
SELECT after('t', 'cherrypick_snapshot(''t'', since => %L)', :'before_publishing');
SELECT after('t', 'merge_branch(''t'', ''audit'')');
INSERT INTO audit VALUES (2);
SELECT after('t', 'merge_branch(''t'', ''audit'')');

-- A fast-forward is refused, and both ways in its hint work.
SELECT after('t', 'fast_forward(''t'', ''main'', ''audit'')');
SELECT after('t', 'cherrypick_snapshot(''t'', ref => ''audit'')');
SELECT after('t', 'set_current_snapshot(''t'', ref => ''audit'')');

-- Nor do the rows return by way of another branch.
SELECT moment() AS after_rollback \gset
INSERT INTO t VALUES (3);
SELECT FROM lake.create_branch('t', 'other');
SELECT after('t', 'merge_branch(''t'', ''audit'', ''other'')');
SELECT try($$SELECT rows_added FROM lake.merge_branch('t', 'audit', 'other', force => true)$$);

-- A revert cannot return to a version that main has rolled back.
SELECT after('t', 'revert_snapshot(''t'', since => %L)', :'after_publishing');
SELECT after('t', 'revert_snapshot(''t'', since => %L)', :'after_rollback');
SELECT after('t', 'set_current_snapshot(''t'', as_of => %L)', :'after_publishing');

-- A schema's repair covers its tables' partitions in other schemas.
CREATE SCHEMA published_shop;
CREATE TABLE published_shop.parent (id int) PARTITION BY RANGE (id);
CREATE TABLE outside PARTITION OF published_shop.parent FOR VALUES FROM (0) TO (10) USING iceberg;
INSERT INTO published_shop.parent VALUES (1);
SELECT moment() AS night \gset
INSERT INTO published_shop.parent VALUES (2);
SELECT after('published_shop.parent', 'revert_schema(''published_shop'', %L)', :'night');
SELECT after('published_shop.parent', 'rollback_schema(''published_shop'', %L)', :'night');

-- It does not leave the rows of a new partition behind.
CREATE TABLE published_shop.today PARTITION OF published_shop.parent FOR VALUES FROM (10) TO (20) USING iceberg;
INSERT INTO published_shop.parent VALUES (11);
SELECT after('published_shop.parent', 'revert_schema(''published_shop'', %L)', :'night');
BEGIN;
ALTER TABLE published_shop.parent DETACH PARTITION published_shop.today;
SELECT after('published_shop.parent', 'revert_schema(''published_shop'', %L)', :'night');
ROLLBACK;
TRUNCATE published_shop.today;
SELECT after('published_shop.parent', 'revert_schema(''published_shop'', %L)', :'night');

SET client_min_messages = error;
DROP SCHEMA published_commits, published_shop CASCADE;
DROP SERVER published_commits, published_files;
