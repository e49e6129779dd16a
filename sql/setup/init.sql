-- Create the extension, import the sample lake and define helper functions for
-- the other tests.
\getenv lake LAKE_DIR
\set map 'file:///srv/lake=' :lake
CREATE EXTENSION lakefdw;
-- The server need not preload the library.
ALTER DATABASE :"DBNAME" SET session_preload_libraries = 'lakefdw';
CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
  OPTIONS (catalog 'file', warehouse :'lake', path_map :'map');
CREATE SCHEMA shop;
CREATE SCHEMA cases;
CREATE SCHEMA transforms;
CREATE SCHEMA py;
CREATE SCHEMA nested;
IMPORT FOREIGN SCHEMA shop FROM SERVER lake INTO shop;
IMPORT FOREIGN SCHEMA cases FROM SERVER lake INTO cases;
IMPORT FOREIGN SCHEMA transforms FROM SERVER lake INTO transforms;
IMPORT FOREIGN SCHEMA py FROM SERVER lake INTO py;
IMPORT FOREIGN SCHEMA "nested.deep" FROM SERVER lake INTO nested;
SELECT foreign_table_schema, foreign_table_name
FROM information_schema.foreign_tables ORDER BY 1, 2;

-- Put the operands of each "(a = b)" in a fixed order.  PostgreSQL 16 changed
-- the order in join clauses.  Operands may nest parentheses two levels deep.
CREATE FUNCTION public.sort_equalities(line text) RETURNS text
LANGUAGE plpgsql AS $$
DECLARE
    operand text := '((?:[^()= ]|\((?:[^()=]|\([^()=]*\))*\))+)';
    m text[];
BEGIN
    FOR m IN SELECT regexp_matches(line, format('\(%s = %1$s\)', operand), 'g')
    LOOP
        line := replace(line, format('(%s = %s)', m[1], m[2]),
            format('(%s = %s)', greatest(m[1], m[2]), least(m[1], m[2])));
    END LOOP;
    RETURN line;
END $$;

-- EXPLAIN, with the same output on all supported versions of PostgreSQL.
CREATE FUNCTION public.explain_lines(query text, options text = 'COSTS off')
RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
    line text;
    actual text;
BEGIN
    FOR line IN EXECUTE format('EXPLAIN (BUFFERS off, %s) %s', options, query)
    LOOP
        -- Some tests also run on S3.
        CONTINUE WHEN line ~ '^ *(Requests|Retries|Bytes Received): ';
        -- 19 names the kind of a subplan, and shows estimates and replaced nodes.
        CONTINUE WHEN line ~ '^ *(Estimates|Replaces): ';
        line := regexp_replace(line, '(InitPlan|SubPlan) [a-z_]+_(\d+)', '\1 \2', 'g');
        line := regexp_replace(line, 'unnamed_subquery(_\d+)?|"\*SELECT\* \d+"', '"*SELECT*"');
        -- 17 names the result of an InitPlan instead of numbering it.
        CONTINUE WHEN line ~ '^ *Params Evaluated: ';
        line := regexp_replace(line, ' \(returns \$[$0-9,]+\)', '');
        line := replace(line, '(InitPlan 1).col1', '$0');
        -- 18 does not round row counts.
        actual := substring(line, 'actual rows=(\d+\.\d+)');
        IF actual IS NOT NULL THEN
            line := replace(line, actual, round(actual::float8)::text);
        END IF;
        RETURN NEXT line;
    END LOOP;
END $$;

-- COPY TO for a query or a location that is computed.  Returns the number of rows.
CREATE FUNCTION public.export_parquet(query text, server name, location text)
RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    copied bigint;
BEGIN
    EXECUTE format('COPY (%s) TO %L (FORMAT parquet, SERVER %L)', query, location, server);
    GET DIAGNOSTICS copied = ROW_COUNT;
    RETURN copied;
END $$;
