-- Every cold row of a transparent table belongs to a leaf, whatever is done to its partitions.
\getenv srcdir PG_ABS_SRCDIR
\set test transparent_gaps
\set ECHO none
\i :srcdir/sql/include/transparent.psql
\set ECHO all

CREATE ROLE gaps_owner;
GRANT ALL ON SCHEMA :test TO gaps_owner;
GRANT USAGE ON FOREIGN SERVER :test TO gaps_owner;
SET ROLE gaps_owner;
CREATE TABLE log (id int, at date, note text, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
SELECT format('CREATE TABLE log_%s PARTITION OF log FOR VALUES FROM (%L) TO (%L)',
  year, make_date(year, 1, 1), make_date(year + 1, 1, 1)) FROM generate_series(2000, 2003) year \gexec
CREATE TABLE log_now PARTITION OF log FOR VALUES FROM ('2004-01-01') TO (MAXVALUE);
INSERT INTO log VALUES (1, '2000-03-01'), (2, '2001-03-01'), (3, '2001-09-01'), (4, '2003-03-01'), (5, '2999-01-01');
SELECT FROM lake.mirror('log', :'test'), lake.set_tiering('log', 'at', '90 days');
CALL lake.refresh_mirrors('log');
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC;

-- Shows each leaf with its rows, as pg_dump would read them.
CREATE VIEW leaves AS
SELECT relname, pg_get_expr(relpartbound, oid), try(format('SELECT id FROM ONLY %I', relname)),
  has_table_privilege('public', oid, 'SELECT')
FROM pg_partition_tree('log') JOIN pg_class ON oid = relid WHERE isleaf ORDER BY 2;

-- A gap partition replaces an old one that has cold rows, and takes recalled ones.
DROP TABLE log_2000, log_2002;
ALTER TABLE log DETACH PARTITION log_2001;
TABLE leaves;
UPDATE log SET note = 'recalled' WHERE id IN (1, 2) RETURNING id;

-- It stays when it is dropped or detached, and its rows cannot be truncated.
DROP TABLE log_cold;
SET client_min_messages = notice;
ALTER TABLE log DETACH PARTITION log_cold;
SET client_min_messages = error;
TRUNCATE log;
TABLE leaves;

-- It gives way to a new partition, also while a foreign key refers to the table.
CREATE TABLE child (id int, at date, FOREIGN KEY (id, at) REFERENCES log);
INSERT INTO child VALUES (4, '2003-03-01');
CREATE TABLE log_spring PARTITION OF log FOR VALUES FROM ('2001-01-01') TO ('2001-06-01') PARTITION BY HASH (id);
CREATE TABLE log_spring PARTITION OF log FOR VALUES FROM ('2001-01-01') TO ('2001-06-01');
TABLE leaves;
CREATE TABLE log_first (LIKE log);
ALTER TABLE log ATTACH PARTITION log_first FOR VALUES FROM (MINVALUE) TO ('2001-01-01');
CREATE TABLE log_future PARTITION OF log FOR VALUES FROM ('2001-02-01') TO ('2001-12-01');
TABLE leaves;
SELECT id, note FROM log ORDER BY id;
DROP TABLE child;

-- A partition that is not an old range keeps its cold rows.
DROP TABLE log_now;
INSERT INTO log VALUES (6, '2005-01-01');
CALL lake.refresh_mirrors('log');
ALTER TABLE log DETACH PARTITION log_now;
TRUNCATE log_now;
DROP TABLE log_now;

-- The rows of a dropped partition do not pass to the default one, where TRUNCATE would reach them.
BEGIN;
CREATE TABLE log_rest PARTITION OF log DEFAULT;
INSERT INTO log VALUES (7, '2002-12-31'), (8, '2010-01-01');
DROP TABLE log_2003;
TABLE leaves;
TRUNCATE log_rest;
SELECT id FROM log ORDER BY id;
ROLLBACK;

-- Without transparency the worker drops old partitions, so the switch brings back a gap partition.
SELECT FROM lake.set_tiering('log', transparent => false);
CALL lake.refresh_mirrors('log');
TABLE leaves;
SELECT FROM lake.set_tiering('log', transparent => true);
SELECT relname, try FROM leaves;

-- A partition's own constraints cover its cold rows.
CREATE TABLE readings (id int, at date, v int, w int, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
CREATE TABLE full_year PARTITION OF readings FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
CREATE TABLE with_nulls PARTITION OF readings FOR VALUES FROM ('2001-01-01') TO ('2002-01-01');
INSERT INTO readings VALUES (1, '2000-01-01', 1, 1), (2, '2000-01-01', 2, 2), (3, '2001-01-01', NULL, 3);
SELECT FROM lake.mirror('readings', :'test'), lake.set_tiering('readings', 'at', '90 days');
CALL lake.refresh_mirrors('readings');
ALTER TABLE with_nulls ALTER v SET NOT NULL;
ALTER TABLE full_year ALTER v SET NOT NULL, ADD CHECK (w < 10), ADD UNIQUE (w);
ALTER TABLE readings ALTER v TYPE bigint USING NULL;
ALTER TABLE readings ALTER w TYPE bigint USING w * 100;
ALTER TABLE readings ALTER w TYPE bigint USING 1;
ALTER TABLE readings ALTER w TYPE bigint USING w + 1;
DROP TABLE with_nulls;
CREATE TABLE with_nulls PARTITION OF readings (v NOT NULL) FOR VALUES FROM ('2001-01-01') TO ('2002-01-01');
CREATE TABLE nested (LIKE readings) PARTITION BY LIST (id);
CREATE TABLE nested_leaf PARTITION OF nested (v NOT NULL) DEFAULT;
ALTER TABLE readings ATTACH PARTITION nested FOR VALUES FROM ('2001-01-01') TO ('2002-01-01');
SELECT id, v, w FROM readings ORDER BY id;

RESET ROLE;
DROP OWNED BY gaps_owner CASCADE;
DROP ROLE gaps_owner;
