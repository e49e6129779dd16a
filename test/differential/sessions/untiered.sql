-- Maintains m_twin, the untiered twin of the mirrored table m.
--
-- Each change adds rows to the twin with a sign of 1 or -1, so it makes no writer wait.
-- Eviction fires no triggers.  Under any snapshot, the twin therefore sums up to the mirror.

-- The date must not change during a script.
SELECT run(format('CREATE FUNCTION ago(days integer) RETURNS date IMMUTABLE RETURN date %L - days', current_date));

CREATE FUNCTION record_row(sign integer, contents jsonb) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE 'INSERT INTO m_twin SELECT * FROM jsonb_populate_record(NULL::m_twin, $1)'
	USING contents || jsonb_build_object('sign', sign);
END $$;

CREATE PROCEDURE record_table(sign integer, rel regclass) LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE format('SELECT record_row($1, to_jsonb(r)) FROM %s r', rel) USING sign;
END $$;

CREATE FUNCTION record_change() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	-- A restore brings the twin's rows along.
	IF current_setting('application_name') <> 'pg_restore' THEN
		PERFORM record_row(-1, to_jsonb(OLD)) WHERE TG_OP <> 'INSERT';
		PERFORM record_row(1, to_jsonb(NEW)) WHERE TG_OP <> 'DELETE';
	END IF;
	RETURN NULL;
END $$;

CREATE PROCEDURE create_twin() LANGUAGE plpgsql AS $$
BEGIN
	CREATE TABLE m_twin (sign integer, LIKE m);
	CREATE TRIGGER record_change AFTER INSERT OR UPDATE OR DELETE ON m
		FOR EACH ROW EXECUTE FUNCTION record_change();
END $$;

-- A detached partition stays in the mirror only if its range ends before the hot period.
CREATE PROCEDURE record_detach(rel regclass, upper_bound date) LANGUAGE plpgsql AS $$
BEGIN
	IF NOT EXISTS (SELECT FROM lake.mirrors WHERE source = 'm'::regclass AND tiering_column IS NOT NULL
				   AND upper_bound <= now() - coalesce(keep_local, '0')) THEN
		CALL record_table(-1, rel);
	END IF;
END $$;

-- Removes the rows of m, or of a table that may be one of its partitions.
CREATE PROCEDURE record_removal(rel regclass) LANGUAGE plpgsql AS $$
BEGIN
	PERFORM record_row(-1, to_jsonb(m)) FROM m WHERE rel IN ('m'::regclass, tableoid);
END $$;

-- Dropping a partition never takes rows out of a tiered mirror.
CREATE PROCEDURE record_drop(rel regclass) LANGUAGE plpgsql AS $$
BEGIN
	IF EXISTS (SELECT FROM lake.mirrors WHERE source = 'm'::regclass AND tiering_column IS NULL) THEN
		CALL record_removal(rel);
	END IF;
END $$;

-- After a column has been dropped from m, its cold values must be in another column of the mirror.
CREATE PROCEDURE record_dropped_column(name text) LANGUAGE plpgsql AS $$
BEGIN
	ASSERT NOT EXISTS (
		SELECT id, at, to_jsonb(w) ->> name FROM m_twin w
		WHERE to_jsonb(w) ->> name IS NOT NULL AND at > ago(400)
			AND NOT EXISTS (SELECT FROM m WHERE (m.id, m.at) = (w.id, w.at))
		GROUP BY 1, 2, 3 HAVING sum(sign) > 0
		EXCEPT SELECT id, at, value FROM m_lake l, jsonb_each_text(to_jsonb(l))
		WHERE key NOT IN (SELECT attname FROM pg_attribute WHERE attrelid = 'm'::regclass)),
		'DROP COLUMN has destroyed cold values';
	EXECUTE format('ALTER TABLE m_twin DROP %I', name);
END $$;

-- The migration of doc/tiering.md that replaces m with a copy.  It changes no row of the mirror.
CREATE PROCEDURE swap_source() LANGUAGE plpgsql AS $$
DECLARE
	part record;
BEGIN
	LOCK m;
	IF (SELECT tiering_column IS NULL FROM lake.mirrors WHERE source = 'm'::regclass) THEN
		RAISE 'm is not tiered';
	END IF;
	ALTER TABLE m RENAME TO old_m;
	EXECUTE concat('CREATE TABLE m (LIKE old_m INCLUDING ALL)',
		' PARTITION BY ' || pg_get_partkeydef(to_regclass('old_m')));
	FOR part IN SELECT relname, pg_get_expr(relpartbound, oid) AS bound
		FROM pg_class JOIN pg_inherits ON inhrelid = oid WHERE inhparent = to_regclass('old_m')
	LOOP
		EXECUTE format('ALTER TABLE %s RENAME TO old_%1$s; CREATE TABLE %1$s PARTITION OF m %s',
			part.relname, part.bound);
	END LOOP;
	INSERT INTO m TABLE old_m;
	CREATE TRIGGER record_change AFTER INSERT OR UPDATE OR DELETE ON m
		FOR EACH ROW EXECUTE FUNCTION record_change();
	PERFORM lake.attach_mirror('m', mirror, 'at', tiering_boundary)
	FROM lake.mirrors WHERE mirror = 'm_lake'::regclass;
	DROP TABLE old_m;
END $$;

CREATE PROCEDURE check_all_hot() LANGUAGE plpgsql AS $$
BEGIN
	ASSERT (SELECT count(*) FROM m) = (SELECT count(*) FROM m_lake), 'cold rows have not moved back';
END $$;

CREATE PROCEDURE check_not_null(name text) LANGUAGE plpgsql AS $$
BEGIN
	ASSERT NOT EXISTS (SELECT FROM m_lake l WHERE to_jsonb(l) ->> name IS NULL),
		'SET NOT NULL has overlooked cold rows';
END $$;
