-- In databases whose encoding is not UTF8, names and text values are converted
-- or raise an error.
\getenv lake LAKE_DIR
\set map 'file:///srv/lake=' :lake
\set VERBOSITY default
\set SHOW_CONTEXT never
SET client_min_messages = warning;
\set regression :DBNAME
CREATE DATABASE lake_latin1 TEMPLATE template0 ENCODING 'LATIN1' LC_COLLATE 'C' LC_CTYPE 'C';
\c lake_latin1
SET client_encoding = 'UTF8';
CREATE EXTENSION lakefdw;
CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
  OPTIONS (catalog 'file', warehouse :'lake', path_map :'map');
IMPORT FOREIGN SCHEMA py LIMIT TO (types) FROM SERVER lake INTO public;
IMPORT FOREIGN SCHEMA cases LIMIT TO (text_bounds, nested_types) FROM SERVER lake INTO public;
SELECT id, s FROM types WHERE id > 1 ORDER BY id;
-- a character that the encoding does not have
SELECT s FROM types WHERE id = 1;
-- Text comparisons are not pushed down, so a condition can raise that error
-- too.
SELECT count(*) FROM types WHERE s = '';
SELECT count(*) FROM types WHERE s = '' AND id > 1;
SELECT l, s, m FROM nested_types WHERE id = 1;
-- non-ASCII names
CREATE FOREIGN TABLE "tüpes" (id int, "ü" int) SERVER lake OPTIONS (namespace 'py', "table" 'types');
SELECT count("ü") FROM "tüpes";
CREATE FOREIGN TABLE nowhere (id int) SERVER lake OPTIONS (namespace 'pü', "table" 'types');
DO $$
BEGIN
  PERFORM count(id) FROM nowhere;
EXCEPTION WHEN undefined_table THEN
  RAISE WARNING '%', split_part(SQLERRM, ' in warehouse', 1);
END
$$;
-- EXPLAIN names the table in the database's encoding, too
\set as_py :lake '/pü=' :lake '/py'
CREATE FOREIGN TABLE mapped (id int) SERVER lake
  OPTIONS (namespace 'pü', "table" 'types', path_map :'as_py');
DO $$
DECLARE
  line text;
BEGIN
  FOR line IN EXPLAIN SELECT id FROM mapped LOOP
    IF line LIKE '%Lake Table%' THEN
      RAISE WARNING '%', trim(line);
    END IF;
  END LOOP;
END
$$;
-- Text forms and recorded types are stored in UTF-8.
\getenv work LAKE_WORK
\set warehouse :work '/latin1_forms'
CREATE SERVER forms FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse');
CREATE TYPE "größe" AS ENUM ('é');
CREATE FOREIGN TABLE forms (e "größe", j jsonb) SERVER forms OPTIONS (namespace 'n', table 't', create_if_missing 'true');
INSERT INTO forms VALUES ('é', '"ü"');
IMPORT FOREIGN SCHEMA n FROM SERVER forms INTO public;
CREATE FOREIGN TABLE bytes (e bytea, j bytea) SERVER forms OPTIONS (namespace 'n', table 't');
SELECT pg_typeof(t.e), * FROM t, bytes;
-- The options of a mirror name local objects.
CREATE TABLE "café" (id int PRIMARY KEY, "créé" date);
INSERT INTO "café" VALUES (1, '2001-01-01'), (2, '2999-01-01');
SELECT lake.mirror('café', 'forms'), lake.set_tiering('café', 'créé', keep_local => '1 day', transparent => false);
CALL lake.refresh_mirrors();
SELECT id, id IN (SELECT id FROM "café") AS is_hot FROM "café_lake" ORDER BY id;
ALTER TABLE "café" ENABLE ROW LEVEL SECURITY;
GRANT SELECT ON "café_lake" TO pg_monitor;
SET ROLE pg_monitor;
SELECT id FROM lake.at(NULL::"café_lake", ref => 'main');
RESET ROLE;
\c :regression
DROP DATABASE lake_latin1;

CREATE DATABASE lake_ascii TEMPLATE template0 ENCODING 'SQL_ASCII' LC_COLLATE 'C' LC_CTYPE 'C';
\c lake_ascii
CREATE EXTENSION lakefdw;
CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
  OPTIONS (catalog 'file', warehouse :'lake', path_map :'map');
IMPORT FOREIGN SCHEMA py LIMIT TO (types) FROM SERVER lake INTO public;
SELECT id, n9, u FROM types WHERE id = 1;
SELECT s FROM types WHERE id = 1;
\c :regression
DROP DATABASE lake_ascii;
