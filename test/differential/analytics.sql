-- The columns and rows of the tables that analytics.py queries.

CREATE COLLATION ignore_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE COLLATION libc_locale (provider = libc, locale = 'en_US.UTF-8');
CREATE DOMAIN quantity AS integer CHECK (VALUE >= 0);
CREATE DOMAIN label AS varchar(8);
CREATE DOMAIN price AS numeric(9, 2);

-- The "wide" columns hold the extreme values of their types.
CREATE TABLE fact (
	id integer NOT NULL, k bigint, i2 smallint, i4 integer, i8 bigint, qty quantity,
	wide2 smallint, wide4 integer, wide8 bigint,
	n5 numeric(5, 0), n12 numeric(12, 2), n15 numeric(15, 4), cost price,
	wide18 numeric(18, 3), wide38 numeric(38, 10), whole38 numeric(38, 0), free numeric,
	f4 real, f8 double precision,
	s text, name text COLLATE "C", v varchar(12), tag label, ch char(4),
	icu text COLLATE "en-x-icu", ci text COLLATE ignore_case,
	d date, ts timestamp, tz timestamptz, tm time,
	b boolean, u uuid, u7 uuid, bin bytea, j jsonb, e grade, absent integer,
	doc text, tags text[], numbers integer[]);

-- A number below "count" that depends only on the arguments, or sometimes NULL.
CREATE FUNCTION draw(g integer, seed integer, count integer) RETURNS integer
LANGUAGE sql IMMUTABLE PARALLEL SAFE
RETURN CASE WHEN hashint4extended(g, seed) & 7 > 0 OR seed % 3 = 0 THEN
	((hashint4extended(g, seed) >> 8) & 16777215) % count END;

CREATE FUNCTION choose(g integer, seed integer, choices text[]) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
RETURN choices[draw(g, seed, cardinality(choices)) + 1];

-- UUIDs that ascend with their number, like those of version 7.  The first bit changes at 20,
-- where signed and unsigned order part.
CREATE FUNCTION ordered_uuid(g integer) RETURNS uuid
LANGUAGE sql IMMUTABLE PARALLEL SAFE
RETURN (to_hex(g + 2147483628::bigint) || left(md5(g::text), 24))::uuid;

-- Rows with ids from "low" to "high".  The seed also decides which columns
-- have NULLs.  Floating-point values are small multiples of 1/4, so that their
-- sums are exact.
CREATE FUNCTION facts(low integer, high integer, seed integer) RETURNS SETOF fact
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
	SELECT g, draw(g, seed, high / 2 + 5), draw(g, seed + 1, 7) - 3,
		draw(g, seed + 2, 25) - 5, draw(g, seed + 3, 40) - 10, draw(g, seed + 4, 10),
		choose(g, seed + 5, '{-32768, 32767, 0, 1, -1, 200}')::smallint,
		choose(g, seed + 6, '{-2147483648, 2147483647, 0, 1, -1, 32768, 65536}')::integer,
		choose(g, seed + 7, '{-9223372036854775808, 9223372036854775807, 0, 1, -1,
			2147483648, 4294967297, 9007199254740993}')::bigint,
		draw(g, seed + 8, 20) - 5, draw(g, seed + 9, 40) * 0.25 - 3,
		draw(g, seed + 10, 30) * 0.125 - 1, draw(g, seed + 11, 100000) * 0.01,
		choose(g, seed + 12, '{999999999999999.999, -999999999999999.999, 0, 1, 0.001,
			3037000.5, 922337203685477.581}')::numeric,
		choose(g, seed + 13, '{9999999999999999999999999999.9999999999, 0, 1, -2.5, 1e-10,
			-9999999999999999999999999999.9999999999, 922337203.6854775808}')::numeric,
		choose(g, seed + 14, '{99999999999999999999999999999999999999, 0, 1, -1,
			-99999999999999999999999999999999999999, 18446744073709551617}')::numeric,
		choose(g, seed + 15, '{1, 1.0, 1.000, 0, -2.5, 1e-45, 1e45, NaN}')::numeric,
		choose(g, seed + 16, '{0, -0, 1, -1.5, 0.25, 3, NaN, Infinity, -Infinity}')::real,
		coalesce(choose(g, seed + 17, ARRAY['0', '-0', 'NaN', 'Infinity', '-Infinity'] ||
			array_fill(NULL::text, '{25}'))::float8, draw(g, seed + 17, 33) * 0.25::float8 - 4),
		choose(g, seed + 18, words), 'name ' || draw(g, seed + 19, high + 5),
		left(choose(g, seed + 20, words), 12), choose(g, seed + 21, '{a, B, ab, ""}'),
		choose(g, seed + 22, '{a, A, ab, abcd, " a", é, ""}'),
		choose(g, seed + 23, words), choose(g, seed + 24, words),
		coalesce(choose(g, seed + 25, '{0001-01-01, 9999-12-31, 2000-01-01, 2024-02-29}'::text[] ||
			array_fill(NULL::text, '{20}'))::date, date '1969-12-25' + draw(g, seed + 25, 14)),
		timestamp '1969-12-30' + draw(g, seed + 26, 16) * interval '6 hours' +
			coalesce(draw(g, seed + 27, 3) / 2, 0) * interval '-1 microsecond',
		timestamptz '2021-03-13 00:00+00' + draw(g, seed + 28, 30) * interval '150 minutes',
		time '00:00' + draw(g, seed + 29, 8) * interval '3 hours 0.5 seconds',
		draw(g, seed + 30, 2) = 1, md5(draw(g, seed + 31, high / 2 + 5)::text)::uuid,
		ordered_uuid(g + draw(g, seed + 38, 3)),
		decode(choose(g, seed + 32, '{"", 00, 0000, 61, 6162, ff, 80ff00}'), 'hex'),
		choose(g, seed + 33, ARRAY['null', '1', '"a"', '[1, 2]', '{"k": 1}', '{"k": "a"}'])::jsonb,
		choose(g, seed + 34, '{low, medium, high}')::grade, NULL::integer,
		choose(g, seed + 35, ARRAY['null', '"k"', '[1, {"k": 2}, "a"]', '{}', '{"k": null}',
			'{"k": 1.50, "n": {"k": "a"}}', '{"k": 1e2, "k": "b"}', ' { "n" : [ ] , "k" : "é" } ',
			'{"\u006b": "a\nb\u00e9"}', '{"k": {"b":1,"a":-0}, "n": true}']),
		choose(g, seed + 36, ARRAY['{}', '{a}', '{a, NULL, ab}', '{b, b, é, ""}'])::text[],
		choose(g, seed + 37, ARRAY['{}', '{1}', '{NULL}', '{3, 1, 2, 3}', '{-1, 17}'])::integer[]
	FROM generate_series(low, high) g,
		(VALUES (ARRAY['', 'a', 'A', 'a ', 'ab', 'Ab', 'aB', 'B', 'b', 'é', 'É', 'a_b', 'a%b',
			'a\b', 'abcdefgh', 'abcdefghi', '日本語', repeat('ab', 70)])) w(words)
$$;

-- Functions that no vectorized operator can know.

CREATE FUNCTION immutable_mix(a bigint, b text) RETURNS integer
LANGUAGE plpgsql IMMUTABLE PARALLEL SAFE
AS 'BEGIN RETURN coalesce(a % 7, -1) + coalesce(length(b), -2); END';

CREATE FUNCTION stable_label(a numeric) RETURNS text
LANGUAGE plpgsql STABLE STRICT PARALLEL SAFE
AS $$BEGIN RETURN nullif(a, 0) || current_setting('TimeZone'); END$$;

CREATE FUNCTION volatile_identity(a bigint) RETURNS bigint
LANGUAGE plpgsql AS 'BEGIN RETURN a; END';

CREATE FUNCTION reject_three(a bigint) RETURNS bigint
LANGUAGE plpgsql IMMUTABLE PARALLEL SAFE AS $$
BEGIN
	IF a = 3 THEN
		RAISE 'three';
	END IF;
	RETURN a;
END $$;

-- Doubles the rows of a table.  Only COPY from a file can use parallel workers.
CREATE PROCEDURE copy_rows(target regclass, file_format text)
LANGUAGE plpgsql SET differential.directory FROM CURRENT AS $$
DECLARE
	path text = current_setting('differential.directory') || '/copied';
BEGIN
	IF file_format NOT IN ('csv', 'text') AND current_database() = 'heap' THEN
		file_format = 'text';
	ELSIF file_format NOT IN ('csv', 'text') THEN
		path = format('file://%s/hosted/copied/%s.%s', current_setting('differential.directory'), gen_random_uuid(), file_format);
		file_format = split_part(file_format, '.', 1);
	END IF;
	EXECUTE format('COPY (TABLE %s) TO %L (FORMAT %s)', target, path, file_format);
	EXECUTE format('COPY %s FROM %L (FORMAT %s)', target, path, file_format);
END $$;

-- Doubles the rows of a table through an export that is split by one column.  The load lists the
-- columns in the opposite order, so it must match them by name.
CREATE PROCEDURE copy_split_rows(target regclass, file_format text, directory_column text)
LANGUAGE plpgsql SET differential.directory FROM CURRENT AS $$
DECLARE
	url text = format('file://%s/hosted/copied/%s', current_setting('differential.directory'), gen_random_uuid());
	columns text = string_agg(quote_ident(attname), ', ' ORDER BY attnum DESC)
		FROM pg_attribute WHERE attrelid = target AND attnum > 0 AND NOT attisdropped;
BEGIN
	IF current_database() = 'heap' THEN
		EXECUTE format('INSERT INTO %1$s TABLE %1$s', target);
		RETURN;
	END IF;
	EXECUTE format('COPY %s TO %L (FORMAT %s, PARTITION_BY (%I), FILE_SIZE_BYTES %L)',
		target, url, file_format, directory_column, '64kB');
	EXECUTE format('COPY %s (%s) FROM %L (FORMAT %s)', target, columns, url, file_format);
END $$;

-- Adds the rows of a file to a table, in one of the three ways to read it.  A heap table gets them
-- from a query instead.
CREATE PROCEDURE load_saved_file(target regclass, way text, contents bytea, options jsonb, query text)
LANGUAGE plpgsql SET differential.directory FROM CURRENT AS $$
DECLARE
	path text = format('%s/hosted/copied/%s', current_setting('differential.directory'), gen_random_uuid());
	columns text = string_agg(format('%I %s', attname, format_type(atttypid, atttypmod)), ', ' ORDER BY attnum)
		FROM pg_attribute WHERE attrelid = target AND attnum > 0 AND NOT attisdropped;
	list text = string_agg(format(CASE way WHEN 'load_from' THEN '%s = %L' ELSE '%s %L' END, key, value), ', ')
		FROM jsonb_each_text(options);
	object oid;
	saved text = 'saved_' || left(md5(path), 8);
BEGIN
	IF current_database() = 'heap' THEN
		EXECUTE format('INSERT INTO %s %s', target, query);
		RETURN;
	END IF;
	-- This creates the directory.
	EXECUTE format('COPY (SELECT 1) TO %L (FORMAT csv)', 'file://' || path);
	object = lo_from_bytea(0, contents);
	PERFORM lo_export(object, path), lo_unlink(object);
	IF way = 'copy' THEN
		EXECUTE format('COPY %s FROM %L (%s)', target, 'file://' || path, list);
		RETURN;
	ELSIF way = 'load_from' THEN
		SET LOCAL lakefdw.default_server = hosted;
		EXECUTE format('CREATE TABLE %s (%s) USING iceberg WITH (load_from = %L, %s)', saved, columns, path, list);
	ELSE
		EXECUTE format('CREATE FOREIGN TABLE %s (%s) SERVER hosted OPTIONS (location %L, %s)', saved, columns, path, list);
	END IF;
	EXECUTE format('INSERT INTO %s TABLE %s', target, saved);
END $$;
