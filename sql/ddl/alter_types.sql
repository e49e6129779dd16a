-- Changes of types and domains that depend on the stored values
\getenv work LAKE_WORK
\set here :work '/retype'
\setenv HERE :here
\! mkdir -p "$HERE" && chmod a+rwX "$HERE"
CREATE SERVER retype FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'retype', mapping 'usage');
CREATE SCHEMA retype;
SET search_path = retype;
SET client_min_messages = warning;
\set VERBOSITY terse
\pset format unaligned
\pset tuples_only on
\set new 'SERVER retype OPTIONS (namespace ''n'', create_if_missing ''true'''

-- bpchar keeps its blanks, ignores them in comparisons, and loses them in a cast.
CREATE FOREIGN TABLE blanks (b bpchar, a bpchar[], c char(3)) :new, "table" 'blanks');
INSERT INTO blanks VALUES ('a  ', '{"b "}', 'c');
SELECT blanks FROM blanks WHERE b = 'a' AND b::text = 'a' AND b IN ('a ', 'z');
ALTER TABLE blanks ALTER b TYPE text;
ALTER TABLE blanks ALTER a TYPE varchar[];
ALTER TABLE blanks ALTER c TYPE bpchar;
ALTER TABLE blanks ALTER c TYPE text;
SELECT blanks FROM blanks;

-- A later change of type must not bring back what an earlier one has normalized.
CREATE FUNCTION chain(value text, types text[]) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  type text;
BEGIN
  EXECUTE format($q$CREATE TABLE chain_heap AS SELECT %L::%s AS c;
    CREATE FOREIGN TABLE chain_lake (c %2$s) SERVER retype OPTIONS (namespace 'n', "table" 'chain', create_if_missing 'true');
    INSERT INTO chain_lake TABLE chain_heap$q$, value, types[1]);
  FOREACH type IN ARRAY types[2:] LOOP
    EXECUTE format('ALTER TABLE chain_heap ALTER c TYPE %s USING c::%1$s; ALTER TABLE chain_lake ALTER c TYPE %1$s', type);
  END LOOP;
  RAISE '%', (SELECT format('lake %s, heap %s', l, h) FROM chain_lake l, chain_heap h);
EXCEPTION WHEN raise_exception THEN RETURN SQLERRM;
END $$;
SELECT types, chain(changed, types), chain(unchanged, types) FROM (VALUES
  ('{text,char(4),text}'::text[], 'a ', 'a'), ('{text,char(4),varchar(9)}', 'a ', 'a'), ('{text,char(4),char(6)}', 'a ', 'a'),
  ('{text[],char(4)[],text[]}', '{"a "}', '{a}'), ('{json,jsonb,json}', '{"k": 1, "k": 2}', '{"k": 2}'),
  ('{numeric,"numeric(50,2)",numeric}', '1.5', '1.50'), ('{numeric,"numeric(50,2)","numeric(50,3)"}', '1.5', '1.50')
) v (types, changed, unchanged);

-- A key cannot get a type that is stored as a string.
CREATE FOREIGN TABLE keys (p text, s text, v text) :new, "table" 'keys', partition_by 'p', sort_by 's');
ALTER TABLE keys ALTER p TYPE inet;
ALTER TABLE keys ALTER s TYPE inet;
ALTER TABLE keys ALTER v TYPE inet, ALTER p TYPE varchar(9);

-- The values of all branches must fit the new type, but only those of main must be NOT NULL.
CREATE FOREIGN TABLE branched (s text, j text) :new, "table" 'branched');
INSERT INTO branched VALUES ('too long', '{"a":1}'), (NULL, NULL);
ALTER TABLE branched ALTER j TYPE jsonb;
SELECT FROM lake.create_branch('branched', 'dev');
DELETE FROM branched;
ALTER TABLE branched ALTER s TYPE varchar(3);
ALTER TABLE branched ALTER j TYPE text;
ALTER TABLE branched ALTER s TYPE varchar(8), ALTER s SET NOT NULL;
SELECT * FROM lake.at(NULL::branched, ref => 'dev');

-- Domain constraints are checked, also in arrays and uncommitted rows.
CREATE DOMAIN d AS int;
CREATE FOREIGN TABLE t (v d, a d[]) :new, "table" 't');
INSERT INTO t VALUES (1, '{2}'), (NULL, '{}');
ALTER DOMAIN d ADD CHECK (VALUE <> 2) NOT VALID;
ALTER TABLE t DROP a;
ALTER DOMAIN d ADD CHECK (VALUE <> 1);
ALTER DOMAIN d SET NOT NULL;
BEGIN;
INSERT INTO t VALUES (3);
ALTER DOMAIN d ADD CHECK (VALUE <> 3);
ROLLBACK;
DELETE FROM t WHERE v IS NULL;
ALTER DOMAIN d SET NOT NULL;
ALTER DOMAIN d ADD CHECK (VALUE > 0);
TABLE t;

-- The domain's owner cannot scan another role's table.  A superuser does so as its owner.
CREATE ROLE regress_retype;
GRANT USAGE ON SCHEMA retype TO regress_retype;
GRANT USAGE ON FOREIGN SERVER retype TO regress_retype;
ALTER DOMAIN d OWNER TO regress_retype;
SET ROLE regress_retype;
ALTER DOMAIN d ADD CHECK (VALUE < 9);
RESET ROLE;
ALTER TABLE t OWNER TO regress_retype;
ALTER DOMAIN d ADD CHECK (current_user = 'regress_retype');

DROP SCHEMA retype CASCADE;
DELETE FROM lake.deletion_queue WHERE server = 'retype';
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'retype';
DROP SERVER retype;
DROP ROLE regress_retype;
