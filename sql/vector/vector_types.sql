-- Domains, enums and varchar(n) get the plans and the fast paths of their plain types.
\getenv work LAKE_WORK
CREATE SERVER vector_types FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_types;
SET search_path = vector_types;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
CREATE TYPE state AS ENUM ('open', 'closed');
CREATE DOMAIN account AS int CHECK (VALUE >= 0);
CREATE DOMAIN label AS varchar(255) CHECK (VALUE <> '');
CALL create_twins('', $$SELECT g::account AS id, (g % 100)::account AS owner, ('c' || g % 50)::varchar(255) AS code,
    nullif('l' || g % 7, 'l0')::label AS label, (enum_range(NULL::state))[1 + g % 2] AS state
    FROM generate_series(1, 3000) g$$);
CREATE TABLE owners AS SELECT (g * 7 % 100)::account AS owner, ('c' || g)::varchar(255) AS code,
    nullif(g % 3, 0)::account AS referrer FROM generate_series(1, 500) g;
CREATE TABLE few AS SELECT g::account AS id FROM generate_series(1, 3000, 7) g;
ANALYZE owners, few, lake;

-- A run-time filter tests a column whose domain has constraints.
\set query 'SELECT count(*), sum(owner) FROM @ JOIN few USING (id)'
SELECT verify(:'query'), is_counted(:'query', 'Rows Removed By Runtime Filter');

-- A subquery that groups by its key becomes a join.
SELECT key, verify(query), properties(query, '{Subplan Name}') IS NULL AS is_joined
FROM unnest(ARRAY['owner', 'code']) key,
    format('SELECT sum((SELECT count(*) FROM @ l WHERE l.%1$s = o.%1$s GROUP BY l.%1$s)) FROM owners o', key) query;
-- These casts make different groups equal.
CALL create_twins('_padded', $$SELECT unnest('{c1, "c1 "}'::varchar[]) AS code$$);
SELECT verify('SELECT (SELECT count(*) FROM @_padded l WHERE l.code::bpchar = o.code::bpchar GROUP BY l.code) FROM owners o');

-- A guard on a domain does not prevent prefetching.
\set query 'SELECT count(*) FROM owners o WHERE referrer IS NULL OR (SELECT id FROM @ l WHERE l.owner = o.owner ORDER BY id LIMIT 1) > 50'
SELECT verify(:'query'), properties(:'query', '{Custom Plan Provider}') ~ 'LakeVectorPrefetch';

-- The conditions on the references to a CTE restrict it.
SELECT compare($$WITH c AS (SELECT owner, count(*) AS n FROM @ GROUP BY owner)
    SELECT a.n + b.n FROM c a, c b WHERE a.owner = 1 AND b.owner = 2$$, '{Pushed Filter}');

-- concat() has a kernel.
SET client_min_messages = debug1;
SELECT count(DISTINCT concat(owner, label, state)) FROM lake WHERE id <= 10;
RESET client_min_messages;
SELECT verify($$SELECT max(concat_ws('|', owner, label, state)) FROM @$$);

-- Without statistics, a generous length does not make a column look wide.
CREATE TABLE unanalyzed (plain text, generous varchar(255), short varchar(2), named label)
    USING iceberg WITH (server = vector_types);
SELECT name, properties(format('SELECT %s FROM unanalyzed', name), '{Plan Width}', 'COSTS')
FROM unnest(ARRAY['plain', 'generous', 'short', 'named']) name;
SELECT properties('SELECT code FROM @', '{Plan Width}', 'COSTS') AS analyzed;

-- A condition on the current time is costed by the files that it leaves, whatever its type.
CREATE TABLE recent (at timestamp(3)) USING iceberg WITH (server = vector_types, partition_by = 'day(at)');
INSERT INTO recent SELECT current_date - 10 * (g % 20) FROM generate_series(1, 200) g;
CREATE FUNCTION cost_of(condition text) RETURNS float8 LANGUAGE sql
    RETURN substring(properties('SELECT * FROM recent WHERE ' || condition, '{Total Cost}', 'COSTS') FROM '[\d.]+')::float8;
SET cpu_tuple_cost = 0.01;
SELECT since, cost_of('at >= ' || since) < cost_of('true') / 4 AS is_cheap
FROM unnest(ARRAY['current_date - 3', $$now() - interval '3 days'$$, 'current_date - 300']) since;
SET cpu_tuple_cost = 100;

-- Constraints are checked for each row that is fetched.  Only the row with ID 2701 is special.
CALL create_twins('_stored', $$SELECT g AS id, g % 10 AS k, nullif(g, 2701) AS gap, abs(g - 2701) AS distance,
    CASE g WHEN 2701 THEN -0.01 ELSE g END::numeric(9,2) AS price,
    CASE g WHEN 2701 THEN '' ELSE 'l' || g % 7 END AS name FROM generate_series(1, 3000) g$$);
CREATE DOMAIN required AS int NOT NULL;
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE DOMAIN divisor AS int CHECK (1000 / VALUE >= 0);
CREATE DOMAIN guarded_divisor AS positive CHECK (1000 / VALUE >= 0);
CREATE DOMAIN price AS numeric(9,2) CHECK (VALUE >= 0);
CREATE DOMAIN listed AS text CHECK (VALUE ~ '^l' AND length(VALUE) = 2);
CREATE FUNCTION read_as(name text, type text) RETURNS SETOF text LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format($f$CREATE FOREIGN TABLE declared (id int, k int, v %s OPTIONS (column_name %L))
        SERVER vector_types OPTIONS (namespace 'vector_types', "table" 'lake_stored')$f$, type, name);
    RETURN NEXT format('%s as %s', name, type);
    RETURN QUERY SELECT format('  %s: %s', vector_nodes(query), answer(query, 'declared')) FROM unnest(ARRAY[
        'SELECT count(DISTINCT v) FROM declared',
        'SELECT count(DISTINCT v) FROM declared WHERE id % 2 = 0',
        $q$SELECT count(*) FROM declared WHERE id % 2 = 0 AND md5(v::text) <> ''$q$]) query;
    DROP FOREIGN TABLE declared;
END $$;
SELECT read_as(name, type) FROM (VALUES ('gap', 'required'), ('gap', 'positive'), ('distance', 'positive'),
    ('distance', 'divisor'), ('distance', 'guarded_divisor'), ('price', 'price'), ('name', 'label'),
    ('name', 'listed')) cases (name, type);

-- A column that is stored as text, and was parsed for the conditions, is used again above the scan.
CALL create_twins('_parsed', $$SELECT g AS id, nullif(g * 7919 % 10007, 5) * interval '1 s' AS spent, (g * 31 % 9973 / 7.0)::numeric AS share
    FROM generate_series(1, 9000) g$$);
SELECT verify(query) FROM unnest(ARRAY[
    $$SELECT count(*), sum(spent), sum(share) FROM @_parsed WHERE spent > '1 hour'$$,
    $$SELECT id % 7, min(spent), sum(share) FROM @_parsed WHERE spent BETWEEN '1 min' AND '3 min' AND share > 100 GROUP BY 1$$,
    $$SELECT id % 7, sum(spent), sum(share) FROM @_parsed WHERE (spent IS NULL OR share < 700 OR id % 2 = 0) GROUP BY 1$$,
    $$SELECT count(*), sum(spent) FROM @_parsed WHERE id % 3 <> 0 AND spent < '2 hours'$$,
    $$SELECT count(*), sum(spent * id) FROM @_parsed JOIN few USING (id) WHERE spent > '10 min'$$,
    $$SELECT sum(spent * referrer) FROM @_parsed JOIN owners ON id % 100 = owner WHERE spent > '10 min'$$]) query;

SET client_min_messages = error;
DROP SCHEMA vector_types CASCADE;
DROP SERVER vector_types CASCADE;
