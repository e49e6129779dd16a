-- A value that does not fit its declared type is an error only where it is
-- used.
\getenv work LAKE_WORK
\set here :work '/unconvertible'
CREATE SERVER unconvertible FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here');
CREATE SCHEMA unconvertible;
SET search_path = unconvertible;
\set VERBOSITY sqlstate
\pset format unaligned
\pset tuples_only on
CREATE TYPE wide_pair AS (a int, b text);
CREATE TYPE pair AS (a smallint, b text);
CREATE TYPE raw_pair AS (a int, b bytea);
CREATE DOMAIN small AS int CHECK (VALUE < 100);
CREATE FOREIGN TABLE wide (v int, d int, da int[], s text, c text, m numeric(9,2), ts timestamp, a int[], p wide_pair, j wide_pair,
  id int, n int) SERVER unconvertible
  OPTIONS (namespace 'unconvertible', "table" 't', create_if_missing 'true',
    properties '{"write.delete.mode": "copy-on-write", "write.update.mode": "copy-on-write"}');
CREATE FOREIGN TABLE raw (s bytea, j raw_pair, id int) SERVER unconvertible OPTIONS (namespace 'unconvertible', "table" 't');
CREATE FOREIGN TABLE t (v smallint NOT NULL, d small, da small[], s text NOT NULL, c varchar(2), m numeric(3,1) NOT NULL, ts timestamp(0),
  a smallint[] NOT NULL, p pair NOT NULL, j jsonb NOT NULL, id int, n int CHECK (n < 50)) SERVER unconvertible OPTIONS (namespace 'unconvertible', "table" 't');
-- In row 5, only id and n can be converted.
INSERT INTO wide SELECT x, x, ARRAY[x], 's', x, x, '2020-01-01'::timestamp + (g = 5)::int * interval '1 ms', ARRAY[x],
  (x, 'p')::wide_pair, (g, 'j')::wide_pair, g, 0 FROM generate_series(1, 9) g, coalesce(nullif(g, 5), 100000) x;
UPDATE raw SET s = CASE id WHEN 5 THEN '\x610062' ELSE s END, j.b = CASE id WHEN 5 THEN '\x00' ELSE (j).b END;
SELECT id, s FROM raw WHERE s = '\x610062';
UPDATE raw SET s = '\x00ff';
CREATE VIEW allowed WITH (security_barrier) AS SELECT * FROM t WHERE id % 5 <> 0;
CREATE FUNCTION result(query text, col name) RETURNS text LANGUAGE plpgsql AS $$
DECLARE r text; BEGIN EXECUTE format(query, col) INTO r; RETURN r; EXCEPTION WHEN OTHERS THEN RETURN SQLSTATE; END $$;
SELECT col, result('SELECT count(%I) FROM t', col), result('SELECT count(%I) FROM allowed', col),
  result('SELECT count(%I) FROM (TABLE t LIMIT 4) l', col), result('SELECT count(*) FROM t WHERE num_nulls(%I) = 0 AND abs(id) %% 5 <> 0', col)
  FROM unnest('{v,d,da,s,c,m,ts,a,p,j}'::name[]) col;
SELECT sum(v) FROM allowed WHERE v > 1;
SELECT count(*) FROM t WHERE abs(v) > 1 AND id % 5 = 0;
-- A pushed-down qual converts nothing, but its row can still fail.
SELECT count(*) FROM t WHERE v > 1 AND id % 5 = 0;
SELECT v FROM t WHERE v > 1 AND id % 5 = 0;
-- As a join, NOT IN would discard rows only after the scan has returned them.
SET lakefdw.enable_vectorized = off;
SELECT sum(v) FROM t WHERE id NOT IN (SELECT 5 UNION SELECT 1) AND tableoid = 't'::regclass;
RESET lakefdw.enable_vectorized;
SELECT g, (SELECT sum(v) FROM t WHERE id NOT IN (SELECT 5 UNION SELECT g)) FROM generate_series(1, 2) g;
SELECT sum((c."row").v) FROM lake.changes(NULL::t, NULL) c WHERE (c."row").id % 5 <> 0 AND _change_ordinal = 0;
-- A condition that has to wait for its column still runs before those outside
-- of a security barrier.
CREATE VIEW low WITH (security_barrier) AS SELECT id, n FROM t WHERE id <> 5 AND d + 0 < 3;
CREATE FUNCTION spy(int) RETURNS boolean LANGUAGE plpgsql COST 0.001 AS $$ BEGIN ASSERT $1 < 3; RETURN true; END $$;
UPDATE low SET n = 0 WHERE spy(id) RETURNING id;
ANALYZE t;
SELECT attname, round(null_frac * 9) FROM pg_stats WHERE schemaname = 'unconvertible' AND attname IN ('d', 'id', 's') ORDER BY 1;
-- UPDATE and DELETE need only the columns that something reads.
UPDATE t SET n = 1 WHERE id = 5 RETURNING id, n;
SELECT v, d, da, c, m, a, p, n FROM wide WHERE id = 5;
UPDATE t SET n = 50 WHERE id = 5;
UPDATE t SET v = NULL WHERE id = 5;
UPDATE t SET n = v WHERE id = 5;
UPDATE t SET n = 2 RETURNING v;
UPDATE t SET n = 2 RETURNING t;
UPDATE t SET n = length(t::text) % 2;
UPDATE t SET n = 2 FROM generate_series(1, 2) g WHERE t::text <> g::text;
UPDATE raw SET id = raw.id FROM raw other WHERE raw = other AND other.id < 2 RETURNING raw.id;
DELETE FROM t RETURNING s;
CREATE VIEW positive AS SELECT * FROM t WHERE s <> '' WITH CHECK OPTION;
UPDATE positive SET n = 2;
BEGIN;
DELETE FROM t WHERE id = 5 RETURNING id;
ROLLBACK;
BEGIN;
ALTER FOREIGN TABLE t ADD CHECK (v > n - 10) NOT VALID;
UPDATE t SET n = 2;
ROLLBACK;
BEGIN;
CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$;
CREATE TRIGGER pass BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION pass();
UPDATE t SET n = 2;
ROLLBACK;
BEGIN;
DELETE FROM raw USING raw other WHERE raw = other AND other.id < 2 RETURNING raw.id;
ROLLBACK;
-- The same holds for rows that are saved for EvalPlanQual.
CREATE TABLE local AS SELECT 5 AS id, 0 AS n;
UPDATE local SET n = t.n FROM t WHERE t.id = local.id RETURNING local.n;
UPDATE local SET n = t.n FROM t WHERE t.id = local.id RETURNING t;
SELECT id FROM t WHERE id = 5 FOR UPDATE;
SELECT t FROM t WHERE id = 5 FOR UPDATE;
-- A partition whose column order differs from its parent's.
CREATE TABLE parent (id int, n int, v smallint) PARTITION BY RANGE (id);
CREATE FOREIGN TABLE child (v smallint, n int, id int) SERVER unconvertible OPTIONS (namespace 'unconvertible', "table" 't');
ALTER TABLE parent ATTACH PARTITION child FOR VALUES FROM (1) TO (10);
UPDATE parent SET n = 3 WHERE id = 5 RETURNING id, n;
UPDATE parent SET n = 3 WHERE id = 5 RETURNING v;
UPDATE parent SET n = length(parent::text);
-- Assignments repair the values.
UPDATE parent SET v = 5 WHERE id = 5 RETURNING *;
UPDATE t SET s = 'repaired' WHERE s LIKE 'a%' RETURNING v, s;
-- A condition on a smallint partition column agrees with the stored integers.
CREATE FOREIGN TABLE wide_parts (v int, id int) SERVER unconvertible
  OPTIONS (namespace 'unconvertible', "table" 'parts', create_if_missing 'true', partition_by 'v');
CREATE FOREIGN TABLE parts (v smallint, id int) SERVER unconvertible OPTIONS (namespace 'unconvertible', "table" 'parts');
INSERT INTO wide_parts VALUES (1, 1), (65537, 2), (-65535, 3);
SELECT format('SELECT (SELECT array_agg(id ORDER BY id) FROM parts WHERE %s), array_agg(id ORDER BY id) FROM wide_parts WHERE %1$s', c)
FROM unnest(ARRAY['v = 1::smallint', 'v <> 1', 'v > 32767::smallint', 'v < -40000', 'v IN (1, 65537)']) c \gexec
SELECT v FROM parts WHERE v > 1;
SELECT max(v) FROM parts;
SELECT id FROM parts ORDER BY v LIMIT 1;
SELECT v, count(*) FROM parts GROUP BY v;
