-- A saved definition keeps the expressions whose text cannot name the schema of their operator.
\getenv srcdir PG_ABS_SRCDIR
\set test saved_operators
\i :srcdir/sql/include/undo.psql
\set VERBOSITY terse
SET client_min_messages = warning;

-- Like citext, this type has an operator of its own.
CREATE TYPE tone AS ENUM ('low', 'high');
CREATE FUNCTION same(tone, tone) RETURNS boolean IMMUTABLE STRICT LANGUAGE internal AS 'oideq';
CREATE OPERATOR = (LEFTARG = tone, RIGHTARG = tone, FUNCTION = same);
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE WARNING 'changed'; RETURN NEW; END $$;
CREATE TABLE t (
  a tone,
  b tone DEFAULT nullif('high'::tone, 'low'::tone),
  rank int GENERATED ALWAYS AS (CASE a WHEN 'low' THEN 1 ELSE 2 END) STORED,
  CONSTRAINT differ CHECK (a IS DISTINCT FROM b)
) USING iceberg;
CREATE TRIGGER audit BEFORE UPDATE ON t FOR EACH ROW WHEN (OLD.a IS DISTINCT FROM NEW.a) EXECUTE FUNCTION audit();
INSERT INTO t (a) VALUES ('low');
CREATE FUNCTION uses(rel regclass) RETURNS bigint RETURN (
  SELECT count(*) FROM pg_depend WHERE refobjid = '=(tone, tone)'::regoperator AND objid IN (
    SELECT oid FROM pg_attrdef WHERE adrelid = rel UNION ALL
    SELECT oid FROM pg_constraint WHERE conrelid = rel UNION ALL
    SELECT oid FROM pg_trigger WHERE tgrelid = rel));
SELECT uses('t');

\echo == undrop
DROP TABLE t;
SELECT FROM lake.undrop_table('t');
SELECT uses('t');
INSERT INTO t (a) VALUES ('high');
UPDATE t SET a = 'high', b = 'low' RETURNING *;

\echo == an earlier definition
SELECT moment() AS before \gset
ALTER TABLE t DROP CONSTRAINT differ, ALTER b DROP DEFAULT, DROP rank;
SELECT FROM lake.clone_table('t', 'past', as_of => :'before');
SELECT uses('past');
SELECT FROM lake.set_current_snapshot('t', as_of => :'before', definition => true);
SELECT uses('t');
INSERT INTO t (a) VALUES ('low') RETURNING *;
DROP TABLE past;
DROP SCHEMA saved_operators CASCADE;
DROP SERVER saved_operators;
