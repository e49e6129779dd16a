-- Routines that both databases have.  heap.sql and lake.sql implement the
-- procedures that differ.  Scripts create their objects in schema "test".

CREATE TYPE pair AS (x integer, y text);
CREATE TYPE grade AS ENUM ('low', 'medium', 'high');
CREATE DOMAIN rating AS grade;
CREATE DOMAIN code AS char(4);
CREATE DOMAIN moment AS timestamptz(3);
CREATE DOMAIN due_date AS date;

-- Its labels sort in the opposite order of its values.
CREATE TYPE letter AS ENUM ('x', 'w', 'v', 'u', 't', 's', 'r', 'q', 'p', 'o', 'n', 'm',
	'l', 'k', 'j', 'i', 'h', 'g', 'f', 'e', 'd', 'c', 'b', 'a');

CREATE FUNCTION repeat_array(elements anyarray, copies integer) RETURNS anyarray
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
	SELECT array_agg(element) FROM unnest(elements) element, generate_series(1, copies)
$$;

-- Rows that depend only on the arguments.  No two values are equal but print
-- differently (0 and -0), since min() or DISTINCT could return either.
CREATE FUNCTION sample(low integer, high integer, width integer = 0)
RETURNS TABLE (id integer, n integer, m integer, s text, d numeric, f float8,
	ts timestamp, b boolean, a integer[], c pair, pad text,
	e grade, j jsonb, span interval, q numeric)
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
	SELECT g % 40, nullif(g % 7, 3) - 2, g % 5,
		(ARRAY['', 'a', 'ab', 'b c', NULL, 'é/%', repeat('z', 40)])[g * 3 % 7 + 1],
		nullif(g % 11, 5) * 1.25 - 5,
		('{0, 1.5, -2, NaN, Infinity, NULL}'::float8[])[g % 6 + 1],
		timestamp '1969-12-31' + nullif(g % 9, 4) * interval '9 hours',
		nullif(g % 3, 2) = 1,
		CASE g % 4 WHEN 0 THEN '{}' WHEN 1 THEN ARRAY[g, NULL] WHEN 2 THEN ARRAY[g] END,
		CASE WHEN g % 5 > 0 THEN (nullif(g % 3, 0), nullif(g % 2, 0))::pair END,
		repeat(md5(g::text), width / 32),
		('{low, medium, high, NULL}'::grade[])[g % 4 + 1],
		(ARRAY['null', '9', '10', '{"k": [1.0, "é"]}', NULL])[g % 5 + 1]::jsonb,
		nullif(g % 6, 1) * interval '12 hours',
		('{9, 10.0, -1e-50, NaN, NULL}'::numeric[])[g * 2 % 5 + 1]
	FROM generate_series(low, high) g
$$;

CREATE FUNCTION column_list(scale integer) RETURNS text LANGUAGE sql
RETURN format('(id integer NOT NULL, n integer, m integer, s text,
	d numeric(12, %s), f float8, ts timestamp, b boolean, a integer[], c pair,
	pad text, e grade, j jsonb, span interval, q numeric, spare integer)', scale);

CREATE FUNCTION run(command text) RETURNS integer LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE command;
	RETURN 1;
END $$;

CREATE FUNCTION run_and_undo(command text) RETURNS integer LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE command;
	RAISE 'undo';
EXCEPTION WHEN raise_exception THEN
	RETURN 0;
END $$;

CREATE FUNCTION stable_value(query text, OUT result integer)
LANGUAGE plpgsql STABLE AS 'BEGIN EXECUTE query INTO result; END';

CREATE FUNCTION volatile_value(query text, OUT result integer)
LANGUAGE plpgsql AS 'BEGIN EXECUTE query INTO result; END';

CREATE FUNCTION change_row() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	NEW.b := NOT NEW.b;
	RETURN NEW;
END $$;

CREATE FUNCTION skip_row() RETURNS trigger
LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';

CREATE FUNCTION audit_row() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	INSERT INTO audit VALUES (TG_OP, md5(OLD::text), md5(NEW::text));
	RETURN coalesce(NEW, OLD);
END $$;

CREATE FUNCTION insert_row() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE format('INSERT INTO %I (id, s) VALUES ($1, $2)', TG_TABLE_NAME)
		USING OLD.id, TG_OP;
	RETURN coalesce(NEW, OLD);
END $$;

CREATE PROCEDURE reset_schema() LANGUAGE plpgsql AS $$
BEGIN
	DROP SCHEMA IF EXISTS test CASCADE;
	CREATE SCHEMA test;
	GRANT USAGE ON SCHEMA test TO PUBLIC;
	ALTER DEFAULT PRIVILEGES IN SCHEMA test
		GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO writer;
	CREATE TABLE test.audit (operation text, old_row text, new_row text);
END $$;
