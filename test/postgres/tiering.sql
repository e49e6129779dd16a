-- Makes the tables of PostgreSQL's tests transparent, and all their rows cold.

CREATE SCHEMA tiering;
GRANT ALL ON SCHEMA tiering TO PUBLIC;

-- The names of the tables that a test attaches or inherits from, which cannot be tiered
CREATE TABLE tiering.spared (name name PRIMARY KEY);

CREATE VIEW tiering.tables AS
SELECT c.oid::regclass AS rel, c.relkind = 'p' AS is_partitioned,
	c.relname IN (TABLE tiering.spared) AS is_spared,
	EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attname = 'tiered_at') AS has_time,
	EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary) AS has_key
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind IN ('r', 'p') AND c.relpersistence = 'p' AND c.reloftype = 0
	AND n.nspname !~ '^(pg_|lake|information_schema|tiering)'
	AND NOT EXISTS (SELECT FROM pg_inherits WHERE inhrelid = c.oid);

CREATE FUNCTION tiering.has_rows(rel regclass) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
	result boolean;
BEGIN
	EXECUTE format('SELECT EXISTS (SELECT FROM %s)', rel) INTO result;
	RETURN result;
END $$;

-- Runs a command, unless the table does not allow it.
CREATE PROCEDURE tiering.try(command text) LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE command;
EXCEPTION WHEN OTHERS THEN
	NULL;
END $$;

-- Gives each table a time, and a key once it has rows.  The twin gets them too.
CREATE PROCEDURE tiering.prepare() LANGUAGE plpgsql AS $$
DECLARE
	rel regclass;
BEGIN
	FOR rel IN SELECT t.rel FROM tiering.tables t WHERE NOT has_time LOOP
		CALL tiering.try(format($sql$ALTER TABLE %s ADD tiered_at date DEFAULT '2000-01-01'$sql$, rel));
	END LOOP;
	FOR rel IN SELECT t.rel FROM tiering.tables t WHERE NOT (has_key OR is_partitioned OR is_spared) LOOP
		CONTINUE WHEN NOT tiering.has_rows(rel);
		CALL tiering.try(format('ALTER TABLE %s ADD tiered_id serial PRIMARY KEY', rel));
	END LOOP;
END $$;

-- Tiers the tables that have a key and rows, and drops the mirrors of dropped tables.
CREATE PROCEDURE tiering.tier() LANGUAGE plpgsql AS $$
DECLARE
	rel regclass;
BEGIN
	FOR rel IN SELECT ftrelid FROM pg_foreign_table EXCEPT SELECT mirror FROM lake.mirrors LOOP
		CONTINUE WHEN rel::text !~ '^tiering\.';
		EXECUTE format('DROP TABLE %s', rel);
	END LOOP;
	FOR rel IN SELECT t.rel FROM tiering.tables t WHERE has_time AND has_key AND NOT is_spared
		EXCEPT SELECT source FROM lake.mirrors
	LOOP
		CONTINUE WHEN NOT tiering.has_rows(rel);
		CALL tiering.try(format($sql$SELECT lake.mirror(%1$L, 'lake', name => %2$L),
			lake.set_tiering(%1$L, 'tiered_at', '1 day')$sql$, rel, 'tiering.t' || rel::oid));
	END LOOP;
END $$;
