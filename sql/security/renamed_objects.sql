-- A command's own functions can change what its names mean, but that reaches no other role's table.
\getenv work LAKE_WORK
\set here :work '/renamed_objects'
\pset format unaligned
\pset tuples_only on
\set VERBOSITY terse
SET client_min_messages = warning;
CREATE SERVER renaming FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'renaming');
SET lakefdw.default_server = renaming;
CREATE ROLE regress_renamer;
GRANT USAGE ON FOREIGN SERVER renaming TO regress_renamer;
GRANT CREATE ON DATABASE :"DBNAME" TO regress_renamer;
CREATE SCHEMA theirs AUTHORIZATION regress_renamer;
CREATE TABLE theirs.t (id int PRIMARY KEY) PARTITION BY RANGE (id);
CREATE TABLE theirs.part PARTITION OF theirs.t DEFAULT;
SELECT lake.mirror('theirs.t');
CREATE TABLE theirs.loaded (id int) USING delta;
GRANT SELECT, TRIGGER ON theirs.loaded, theirs.t_lake TO regress_renamer;

-- DETACH plans a query on the referencing table after it has looked up its two names.
SET ROLE regress_renamer;
CREATE SCHEMA renamer;
SET search_path = renamer;
CREATE FUNCTION flip() RETURNS int IMMUTABLE LANGUAGE plpgsql
    AS $$ BEGIN PERFORM set_config('search_path', 'theirs', false); RETURN 0; END $$;
CREATE TABLE part (id int PRIMARY KEY) PARTITION BY LIST (id);
CREATE TABLE t PARTITION OF part FOR VALUES IN (1);
CREATE TABLE referrer (id int REFERENCES part);
CREATE STATISTICS flipping ON (id + flip()) FROM referrer;
ALTER TABLE part DETACH PARTITION t;
SHOW search_path;
SELECT tgname FROM pg_trigger WHERE tgrelid = 'theirs.t'::regclass;

SET search_path = renamer;
CREATE FUNCTION exchange() RETURNS int LANGUAGE plpgsql AS $$
BEGIN
    IF to_regclass('decoy.loaded') IS NOT NULL AND to_regnamespace('theirs') IS NOT NULL THEN
        ALTER SCHEMA decoy RENAME TO aside;
        ALTER SCHEMA theirs RENAME TO decoy;
    END IF;
    RETURN 1;
END $$;
CREATE SCHEMA decoy
    CREATE TABLE loaded PARTITION OF renamer.part FOR VALUES IN (renamer.exchange())
    CREATE TRIGGER planted BEFORE INSERT ON t_lake EXECUTE FUNCTION suppress_redundant_updates_trigger();

-- A catalog may turn a name into a path.
CREATE TABLE theirs."t_lake/data" (id int) USING iceberg;
CREATE TABLE theirs."pay#" (id int) USING iceberg;
CREATE TABLE theirs."t_lake\data" (id int) USING delta;
CREATE TABLE theirs._spark_metadata (id int) USING iceberg;
CREATE SCHEMA "theirs.nested";
CREATE TABLE "theirs.nested".t (id int) USING iceberg;
CREATE TABLE theirs."_Plain name-1" (id int) USING iceberg;

-- It makes no difference who creates the table for the role.
CREATE TABLE days (n int) PARTITION BY LIST (n);
CREATE TABLE "day#" PARTITION OF days FOR VALUES IN (1);
CREATE TABLE "pay#" (id int);
RESET ROLE;
SELECT lake.mirror('"pay#"');
SELECT lake.archive_partition('"day#"', 'renaming');

ALTER TABLE theirs.t ADD lakefdw_queued_at date;
DROP OWNED BY regress_renamer CASCADE;
DROP ROLE regress_renamer;
DELETE FROM lake.deletion_queue WHERE server = 'renaming';
DROP SERVER renaming;
