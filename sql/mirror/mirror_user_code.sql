-- Sources can have user-defined types and functions, but refreshes and tiering run none of them.
\getenv work LAKE_WORK
\set here :work '/mirror_user_code'
\pset format unaligned
\pset tuples_only on
SET client_min_messages = warning;
CREATE SERVER mirror_user_code FOREIGN DATA WRAPPER lakefdw
    OPTIONS (warehouse :'here', catalog_name 'mirror_user_code');
CREATE SCHEMA mirror_user_code;
SET search_path = mirror_user_code;
SET lakefdw.default_server = mirror_user_code;
SET datestyle = iso;

-- Merely planning a query calls this function.
CREATE FUNCTION zero() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
    ASSERT current_query() !~ 'refresh_mirrors';
    RETURN 0;
END $$;
CREATE TYPE mood AS ENUM ('sad', 'ok');
CREATE DOMAIN weight AS float8 CHECK (VALUE > zero());
CREATE TYPE note AS (w weight, body text);
CREATE TABLE keyed (id int CHECK (id > zero()), m mood, at date, w weight[], n note, b bytea,
    PRIMARY KEY (m, id));
CREATE UNIQUE INDEX ON keyed ((id + zero())) WHERE id > zero();
CREATE STATISTICS keyed_stats ON (id + zero()) FROM keyed;
CREATE TABLE keyless (LIKE keyed INCLUDING CONSTRAINTS) PARTITION BY RANGE ((id + zero()));
SELECT lake.mirror('keyed'), lake.mirror('keyless');
CALL lake.refresh_mirrors('keyed');
CALL lake.refresh_mirrors('keyless');
CREATE TABLE low PARTITION OF keyless FOR VALUES FROM (0) TO (3);
CREATE TABLE high PARTITION OF keyless DEFAULT;
CREATE TABLE twin (LIKE keyed);

CREATE PROCEDURE change(command text) LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE concat_ws(';', format(command, 'keyed'), format(command, 'keyless'), format(command, 'twin'));
END $$;
CREATE FUNCTION matches(source text) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    result boolean;
BEGIN
    EXECUTE format('SELECT ARRAY(SELECT t::text FROM %s t ORDER BY 1)
                         = ARRAY(SELECT t::text FROM twin t ORDER BY 1)', source) INTO result;
    RETURN result;
END $$;
CREATE VIEW mirrors AS SELECT name, matches(name) AS live,
    matches(format('lake.at(NULL::%s, ref => ''main'')', name)) AS stored
FROM unnest('{keyed_lake, keyless_lake}'::text[]) name;

-- The queues have only built-in types, and keep toasted and aligned values.
SELECT attrelid::regclass, string_agg(atttypid::regtype::text, ', ' ORDER BY attnum)
FROM pg_attribute WHERE attrelid::regclass::text ~ 'private.key(ed|less)_queue' AND attnum > 1
GROUP BY 1 ORDER BY 1;
CALL change($$INSERT INTO %s VALUES (1, 'ok', '2000-01-01', '{1.5, 2}', '(1,a)', 'b'),
    (2, 'sad', '2999-01-01', NULL, NULL, NULL), (3, 'ok', '2999-01-01', '{3}',
     (3, (SELECT string_agg(md5(i::text), '') FROM generate_series(1, 999) i))::note, '')$$);
TABLE mirrors;
CALL change('ALTER TABLE %s ADD x int');
CALL change('ALTER TABLE %s RENAME m TO mood');
SELECT id FROM keyless_lake WHERE mood = 'sad' AND b IS NULL;
CALL lake.refresh_mirrors('keyed');
CALL lake.refresh_mirrors('keyless');
TABLE mirrors;
CALL change($$UPDATE %s SET mood = 'ok' WHERE id = 2$$);
TABLE mirrors;
\set VERBOSITY sqlstate
SELECT lake_private.lakefdw_unpack('\x00'::bytea, true);
\set VERBOSITY default

SELECT lake.set_tiering('keyed', 'at', '1 year', transparent => false), lake.set_tiering('keyless', 'at', '1 year', transparent => false);
CALL lake.refresh_mirrors('keyed');
CALL lake.refresh_mirrors('keyless');
TABLE mirrors;
SELECT (SELECT count(*) FROM keyed), (SELECT count(*) FROM keyless);
INSERT INTO keyed VALUES (1, 'ok', '2000-01-01');

-- The index that the refresh has ignored is still maintained.
INSERT INTO keyed VALUES (2, 'sad', '2999-01-01');

-- The statement evaluates a default once, but cold rows are converted by built-in functions only.
CALL change('ALTER TABLE %s ADD y int DEFAULT zero()');
\set SHOW_CONTEXT never
ALTER TABLE keyed ALTER y TYPE bigint USING zero();
TABLE mirrors;

-- Moving cold rows back is an INSERT by the owner.
SELECT lake.stop_tiering('keyed'), lake.stop_tiering('keyless');
SELECT matches('keyed'), matches('keyless');

DROP SCHEMA mirror_user_code CASCADE;
DELETE FROM lake.deletion_queue WHERE server = 'mirror_user_code';
DROP SERVER mirror_user_code;
