-- Mirrors whose columns differ from those of their sources
\getenv work LAKE_WORK
\set here :work '/mirror_columns'
CREATE SERVER columns FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'mirror_columns');
CREATE SCHEMA mirror_columns;
SET search_path = mirror_columns;
SET datestyle = ISO;
\set SHOW_CONTEXT never
\pset format unaligned
\pset footer off

-- Omitted columns and strings, with and without a key
CREATE TABLE keyed (id int PRIMARY KEY, secret int, amount numeric(5,1), tags int[], at date);
CREATE TABLE keyless (LIKE keyed) PARTITION BY LIST (secret);
CREATE TABLE keyless_1 PARTITION OF keyless FOR VALUES IN (1);
CREATE TABLE keyless_2 PARTITION OF keyless FOR VALUES IN (2);
SELECT lake.mirror('keyed', 'columns'), lake.mirror('keyless', 'columns');
INSERT INTO keyed VALUES (1, 1, 'NaN', '[0:0]={1}', '80000-01-01'), (2, 2, 10, '{}', '2000-01-01');
INSERT INTO keyless TABLE keyed;
ALTER TABLE keyed_lake DROP secret;
ALTER TABLE keyless_lake DROP secret;
CALL lake.refresh_mirrors('keyless');
SELECT format('ALTER TABLE %s ALTER %s OPTIONS (lake_type ''string'')', t, c)
FROM unnest('{keyed_lake, keyless_lake}'::text[]) t, unnest('{amount, tags, at}'::text[]) c ORDER BY 1 \gexec
CALL lake.refresh_mirrors('keyed');
CALL lake.refresh_mirrors('keyless');
SELECT * FROM lake.at(NULL::keyed_lake, ref => 'main') WHERE amount > 9 AND at::timestamp > '999-01-01' ORDER BY at;
TRUNCATE keyless_2;
ALTER TABLE keyless RENAME secret TO hidden;
INSERT INTO keyless VALUES (3, 1);
CALL lake.refresh_mirrors('keyless');
SELECT * FROM lake.at(NULL::keyless_lake, ref => 'main') ORDER BY id;
ALTER TABLE keyless_lake ADD hidden int;
ALTER TABLE keyless ALTER amount TYPE float8;
CALL lake.refresh_mirrors('keyless');
INSERT INTO keyless VALUES (4, 2);
TABLE keyless_lake ORDER BY id;

ALTER TABLE keyed_lake DROP id;
ALTER TABLE keyed_lake ADD secret text;
ALTER TABLE keyed_lake ADD other int;
ALTER TABLE keyless_lake ALTER id OPTIONS (lake_type 'string');
ALTER TABLE keyed DROP CONSTRAINT keyed_pkey, ADD PRIMARY KEY (secret);
SELECT FROM lake.set_tiering('keyed', 'at', '1 year', transparent => false);
SELECT FROM lake.set_tiering('keyless', 'at', '1 year', transparent => false);
SELECT FROM lake.drop_mirror('keyed'), lake.drop_mirror('keyless') d;

-- A migration loses no cold value, even if it omits the cold rows.
CREATE TABLE visits (id int PRIMARY KEY, page text, unused text, at date);
INSERT INTO visits VALUES (1, 'cold', NULL, '2000-01-01'), (2, 'hot', 'x', '2999-01-01');
CREATE TABLE log AS TABLE visits;
SELECT lake.mirror('visits', 'columns'), lake.mirror('log', 'columns');
SELECT FROM lake.set_tiering('visits', 'at', '1 year', transparent => false), lake.set_tiering('log', 'at', '1 year', transparent => false) t;
CALL lake.refresh_mirrors('visits');
CALL lake.refresh_mirrors('log');
ALTER TABLE visits ADD path text;
UPDATE visits SET path = page;
ALTER TABLE visits ALTER path SET NOT NULL;
ALTER TABLE visits DROP CONSTRAINT visits_pkey, ADD PRIMARY KEY (path);
ALTER TABLE visits DROP page, DROP unused;
ALTER TABLE visits RENAME path TO page;
TABLE visits_lake ORDER BY at;
CALL lake.refresh_mirrors('visits');
UPDATE visits_lake SET page = page_dropped WHERE page IS NULL;
INSERT INTO visits VALUES (3, '2000-01-01', 'cold');
ALTER TABLE visits DROP id, ADD PRIMARY KEY (page);
DELETE FROM visits WHERE id = 3;
ALTER TABLE visits DROP id, ADD PRIMARY KEY (page);
ALTER TABLE visits_lake DROP page_dropped;
CALL lake.refresh_mirrors('visits');
SELECT * FROM lake.at(NULL::visits_lake, ref => 'main') ORDER BY at;

-- New columns do not get the values of dropped ones.
INSERT INTO log VALUES (3, 'queued', NULL, '2999-01-02');
ALTER TABLE log DROP page, ADD page int;
ALTER TABLE log ADD page_dropped int DEFAULT 7;
CALL lake.refresh_mirrors('log');
INSERT INTO log (id, at) VALUES (4, '2999-01-03');
TABLE log_lake ORDER BY at;
ALTER TABLE log_lake DROP id;
SELECT FROM lake.drop_mirror('visits'), lake.drop_mirror('log') d;

-- One transaction can add a column and fill its cold rows.
CREATE TYPE mood AS ENUM ('calm');
CREATE DOMAIN half AS int;
CREATE TYPE pair AS (a int, b half);
CREATE TABLE cold (id int PRIMARY KEY, at date, n numeric(5,1), m mood, p pair);
INSERT INTO cold VALUES (1, '2000-01-01', 'NaN', 'calm', '(1,2)'), (2, '2999-01-01', 2, NULL, NULL);
SELECT lake.mirror('cold', 'columns');
ALTER TABLE cold_lake ALTER n OPTIONS (lake_type 'string');
SELECT FROM lake.set_tiering('cold', 'at', '1 year', transparent => false);
CALL lake.refresh_mirrors('cold');
BEGIN;
ALTER TABLE cold ADD twice int;
UPDATE cold SET twice = 2 * id;
UPDATE cold_lake SET twice = 2 * id WHERE twice IS NULL;
ALTER TABLE cold ALTER twice SET NOT NULL;
COMMIT;

-- Cold strings can be converted, and changes of a type destroy no cold value.
ALTER TABLE cold ALTER n TYPE float8, DROP m;
ALTER TYPE mood RENAME VALUE 'calm' TO 'quiet';
ALTER TYPE pair DROP ATTRIBUTE b;
DROP DOMAIN half CASCADE;
CALL lake.refresh_mirrors('cold');
TABLE cold_lake ORDER BY id;

-- That also holds for another role's type, and for a range, which is stored as text.
ALTER TYPE pair OWNER TO pg_monitor;
GRANT USAGE ON SCHEMA mirror_columns TO pg_monitor;
SET ROLE pg_monitor;
ALTER TYPE pair DROP ATTRIBUTE b;
ALTER TYPE pair RENAME ATTRIBUTE a TO z;
RESET ROLE;
CREATE TYPE version AS (major int);
CREATE TYPE versions AS RANGE (subtype = version);
ALTER TABLE cold ADD r versions[] DEFAULT ARRAY[versions('(1)', NULL)];
ALTER TYPE version ADD ATTRIBUTE minor int;
SELECT p, r FROM cold_lake WHERE id = 1;

-- A mirror cannot block such a command for good, even if its rows cannot move back.
SELECT FROM lake.stop_tiering('mirror_columns.cold_lake');
SELECT FROM lake.drop_mirror('mirror_columns.cold_lake');
DROP DOMAIN half CASCADE;
SELECT p FROM cold_lake WHERE id = 1;

-- Uncommitted cold rows lack the columns and attributes that the lake table has yet to get.
CREATE ROLE regress_type_owner;
GRANT USAGE ON SCHEMA mirror_columns TO regress_type_owner;
CREATE TYPE growing AS (a int);
ALTER TYPE growing OWNER TO regress_type_owner;
CREATE TABLE pending (id int PRIMARY KEY, at date, g growing);
INSERT INTO pending VALUES (1, '2000-01-01');
SELECT FROM lake.mirror('pending', 'columns') m, lake.set_tiering(m, 'at', '1 year', transparent => false);
CALL lake.refresh_mirrors('pending');
BEGIN;
UPDATE pending_lake SET g = '(2)';
ALTER TABLE pending ADD list int[], ADD other growing;
TABLE pending_lake;
SET LOCAL ROLE regress_type_owner;
ALTER TYPE growing ADD ATTRIBUTE b text;
RESET ROLE;
TABLE pending_lake;
ROLLBACK;
-- Such attributes have no field ids to tell them apart.
SET ROLE regress_type_owner;
ALTER TYPE growing ADD ATTRIBUTE b text, ADD ATTRIBUTE c bigint;
RESET ROLE;
SELECT id FROM pending_lake WHERE (g).b IS NULL ORDER BY (g).c LIMIT 1;
ALTER TABLE pending ADD other growing;
SELECT id FROM pending_lake WHERE (other).b IS NULL ORDER BY (other).c LIMIT 1;
SELECT FROM lake.drop_mirror('pending');
REASSIGN OWNED BY regress_type_owner TO CURRENT_USER;
DROP OWNED BY regress_type_owner;
DROP ROLE regress_type_owner;

-- The field id of this Delta column is the one that a mirror gives to its 434th if the lake lacks that.
SET lakefdw.default_server = 'columns';
CREATE TABLE hashed (c1303909 bigint) USING delta;
RESET lakefdw.default_server;
BEGIN;
INSERT INTO hashed VALUES (4096), (4096);
SELECT option_value AS location FROM pg_foreign_table, pg_options_to_table(ftoptions)
  WHERE ftrelid = 'hashed'::regclass AND option_name = 'location' \gset
SELECT string_agg('c' || i || ' text', ', ') AS list FROM generate_series(1, 434) i \gset
CREATE FOREIGN TABLE labeled (:list) SERVER columns OPTIONS (format 'delta', location :'location', mirror 'x');
SELECT count(*) FROM lake.at(NULL::labeled, ref => 'main') WHERE c434 > 'a' COLLATE "C";
ROLLBACK;
