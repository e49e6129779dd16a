-- Top-N, min, max and members of structs, on the files that other engines wrote.
-- Each query is compared with the same one on a materialized copy.
CREATE SCHEMA pushdown_samples;
SET search_path = pushdown_samples;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql

CREATE VIEW columns AS
  SELECT attrelid::regclass::text AS relation, quote_ident(attname) AS name, atttypid
  FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
  WHERE relkind = 'f' AND attnum > 0 AND NOT attisdropped
    AND relnamespace::regnamespace::text IN ('shop', 'cases', 'transforms', 'py', 'nested');
CREATE FUNCTION object_keys(relation text, name text) RETURNS SETOF text LANGUAGE plpgsql AS $$
BEGIN
  RETURN QUERY EXECUTE format($q$SELECT DISTINCT jsonb_object_keys(%s) FROM %s WHERE jsonb_typeof(%1$s) = 'object'$q$, name, relation);
EXCEPTION WHEN OTHERS THEN RETURN;
END $$;
CREATE TABLE operands AS
  SELECT relation, name || CASE WHEN atttypid = 'text'::regtype THEN ' COLLATE "C"' ELSE '' END AS operand, false AS is_member
  FROM columns WHERE atttypid NOT IN ('jsonb'::regtype, 'uuid'::regtype, 'bytea'::regtype)
  UNION ALL
  SELECT relation, format('(%s ->> %L) COLLATE "C"', name, key), true
  FROM columns, object_keys(relation, name) key WHERE atttypid = 'jsonb'::regtype;

-- The sign of a zero depends on the order of rows.  Some tables cannot be read.
SELECT count(*) > 500 AS enough, bool_or(is_member) AS has_members,
  array_agg(relation || ': ' || query) FILTER (WHERE translate(actual, '-', '') <> translate(expected, '-', '')
                                                 OR actual <> expected AND actual || expected !~ '-0[,)]') AS wrong
FROM operands, unnest(ARRAY[
    'SELECT min(%s), max(%1$s), count(*) FROM @', 'SELECT %s FROM @ ORDER BY 1 LIMIT 3', 'SELECT %s FROM @ ORDER BY 1 DESC LIMIT 2',
    'SELECT %s FROM @ ORDER BY 1 DESC NULLS LAST LIMIT 2', 'SELECT count(*) FROM @ WHERE %s IS NULL']) pattern,
  format(pattern, operand) query, answer(query, relation) actual,
  answer(query, format('(WITH c AS MATERIALIZED (TABLE %s) TABLE c) s', relation)) expected
WHERE expected !~ '^\w{5} ';
