-- The application of the storm, whose tables all have a history.  The database has the server "lake".
CREATE TYPE state AS ENUM ('new', 'paid', 'closed');
CREATE TYPE address AS (street text, number integer);
CREATE DOMAIN amount AS numeric CHECK (VALUE >= 0);
CREATE TABLE account (id integer PRIMARY KEY, email varchar(20) UNIQUE, n integer, body text,
	token uuid, seen timestamptz, settings jsonb, raw json, price amount, state state, tags text[],
	home address, period tstzrange, host inet, wait interval, ratio float8, picture bytea, code char(6),
	twice bigint GENERATED ALWAYS AS (2 * n) STORED);
CREATE TABLE note (id integer PRIMARY KEY, account integer REFERENCES account ON UPDATE CASCADE ON DELETE CASCADE,
	n integer, body text);
CREATE TABLE event (id integer PRIMARY KEY, n integer, body text) PARTITION BY RANGE (id);
CREATE TABLE event_low PARTITION OF event FOR VALUES FROM (0) TO (10);
CREATE TABLE event_high (body text, n integer, id integer NOT NULL);
ALTER TABLE event ATTACH PARTITION event_high FOR VALUES FROM (10) TO (100);
CREATE TABLE visit (id integer PRIMARY KEY, at date NOT NULL, n integer, body text);

SELECT lake.mirror_schema('public', 'lake');
SELECT lake.set_tiering('visit', 'at', '1 day');
SELECT lake.keep_schema_history('public', '1 day');

-- The rest is the test's own record.
CREATE SCHEMA test;
-- For an UPDATE that keeps the key, "changes" maps column numbers to digests of the old and the new value.
CREATE TABLE test.writes (number bigserial, rel text, id integer, changes json, xid xid8 DEFAULT pg_current_xact_id());
CREATE INDEX ON test.writes (rel, id, number);
CREATE FUNCTION test.note_write() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
	-- A cached plan with OLD.id would not survive the widening of the key.
	old_id integer := to_json(OLD) ->> 'id';
	new_id integer := to_json(NEW) ->> 'id';
BEGIN
	IF old_id = new_id THEN
		-- In REPEATABLE READ, pg_attribute might show outdated names.
		INSERT INTO test.writes (rel, id, changes)
		SELECT TG_ARGV[0], old_id, coalesce(json_object_agg(
			(pg_get_object_address('table column', ARRAY[TG_ARGV[0], key], '{}')).objsubid,
			ARRAY[md5(o.value::text), md5(n.value::text)]), '{}')
		FROM json_each(to_json(OLD)) o JOIN json_each(to_json(NEW)) n USING (key) WHERE o.value::text <> n.value::text;
	ELSE
		INSERT INTO test.writes (rel, id) VALUES (TG_ARGV[0], old_id), (TG_ARGV[0], new_id);
	END IF;
	RETURN NULL;
END $$;

DO $$
DECLARE
	rel text;
BEGIN
	FOREACH rel IN ARRAY '{account, note, event, visit}'::text[] LOOP
		EXECUTE format('CREATE TRIGGER note_write AFTER INSERT OR UPDATE OR DELETE ON %s
			FOR EACH ROW EXECUTE FUNCTION test.note_write(%1$L)', rel);
	END LOOP;
END $$;

-- Returns a table's column numbers and its rows, now or at a time.  A long value is replaced by its digest.
CREATE FUNCTION test.copy(rel regclass, as_of timestamptz, condition text, OUT columns text[], OUT "rows" json)
LANGUAGE plpgsql AS $$
DECLARE
	cells text;
BEGIN
	SELECT array_agg(attnum ORDER BY attnum),
		string_agg(format('CASE WHEN length(t.%I::text) > 80 THEN md5(t.%1$I::text) ELSE t.%1$I::text END', attname),
			', ' ORDER BY attnum)
	INTO columns, cells FROM pg_attribute WHERE attrelid = rel AND attnum > 0 AND NOT attisdropped;
	EXECUTE format('SELECT coalesce(json_agg(ARRAY[%s]), ''[]'') FROM %s t WHERE %s', cells,
		CASE WHEN as_of IS NULL THEN rel::text ELSE format('lake.at(NULL::%s, as_of => %L)', rel, as_of) END, condition)
	INTO "rows";
END $$;
