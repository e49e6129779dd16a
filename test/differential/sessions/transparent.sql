-- Compares statements on the transparent table m with the twin that untiered.sql maintains.
--
-- A change reports two things as notices: the rows of the twin that satisfy its condition, and
-- the rows that it has affected.  The condition follows the statement in a comment.

CREATE VIEW twin WITH (security_invoker) AS
SELECT id, at, tenant, v FROM m_twin GROUP BY id, at, tenant, v HAVING sum(sign) > 0;

-- Being stable, this reads under the snapshot of the statement that has fired it.
CREATE FUNCTION report_expected() RETURNS trigger STABLE LANGUAGE plpgsql AS $$
DECLARE
	expected json;
BEGIN
	EXECUTE format('SELECT coalesce(json_object_agg(id, v), ''{}'') FROM twin WHERE %s',
		split_part(current_query(), ' -- ', 2))
	INTO expected;
	RAISE NOTICE 'expected %', expected;
	RETURN NULL;
END $$;

CREATE FUNCTION report_affected() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	RAISE NOTICE 'affected %', OLD.id;
	RETURN NULL;
END $$;

-- A partition does not inherit this trigger.
CREATE PROCEDURE report_changes(rel regclass) LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE format('CREATE TRIGGER report_expected BEFORE UPDATE OR DELETE ON %s FOR EACH STATEMENT
		WHEN (current_query() LIKE %L) EXECUTE FUNCTION report_expected()', rel, '% -- %');
END $$;

SELECT run(format('CALL report_changes(%L)', relname)) FROM pg_class WHERE relname ~ '^m(_\d)?$';
CREATE TRIGGER report_affected AFTER UPDATE OR DELETE ON m
	FOR EACH ROW EXECUTE FUNCTION report_affected();

-- Dropping a partition keeps its rows only if the table is tiered.
CREATE PROCEDURE require_tiering() LANGUAGE plpgsql AS $$
BEGIN
	IF (SELECT tiering_column IS NULL FROM lake.mirrors WHERE source = 'm'::regclass) THEN
		RAISE 'm is not tiered';
	END IF;
END $$;

CREATE PROCEDURE require_transparency() LANGUAGE plpgsql AS $$
BEGIN
	IF (SELECT transparent IS NOT TRUE FROM lake.mirrors WHERE source = 'm'::regclass) THEN
		RAISE 'm is not tiered transparently';
	END IF;
END $$;

-- The callers of the remaining procedures have locked m.

CREATE PROCEDURE truncate_with_twin(name text, bounds text) LANGUAGE plpgsql AS $$
BEGIN
	CALL require_transparency();
	EXECUTE format('TRUNCATE %s; SELECT record_row(-1, to_jsonb(twin)) FROM twin WHERE %s', name, bounds);
END $$;

CREATE TABLE versions (v integer PRIMARY KEY);
INSERT INTO versions VALUES (0), (1);

-- Returns the SQLSTATE of a command that may violate a constraint, and undoes it.
CREATE FUNCTION outcome(command text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE command;
	RAISE SQLSTATE 'UNDO0';
EXCEPTION WHEN integrity_constraint_violation OR SQLSTATE 'UNDO0' THEN
	RETURN SQLSTATE;
END $$;

CREATE PROCEDURE check_constraint(definition text) LANGUAGE plpgsql AS $$
BEGIN
	CALL require_transparency();
	ASSERT outcome('ALTER TABLE m ADD ' || definition) =
		outcome('CREATE TABLE twin_copy AS TABLE twin; ALTER TABLE twin_copy ADD ' || definition),
		'a new constraint has another outcome than on the twin';
END $$;

CREATE PROCEDURE check_keys() LANGUAGE plpgsql AS $$
BEGIN
	ASSERT NOT EXISTS (
		SELECT FROM (SELECT * FROM twin ORDER BY at LIMIT 3) oldest
		WHERE outcome(format('INSERT INTO m (id, at) VALUES (%s, %L)', id, at)) <> '23505'),
		'a key was accepted twice';
END $$;

DO $$ BEGIN CREATE ROLE tenant; EXCEPTION WHEN duplicate_object THEN END $$;
GRANT SELECT, INSERT, UPDATE, DELETE ON m, m_twin, twin TO tenant;
GRANT SELECT ON versions TO tenant;
GRANT SET ON PARAMETER lakefdw.injection_point TO tenant;
CREATE POLICY own ON m USING (tenant = 1);
CREATE POLICY own ON m_twin USING (tenant = 1);
ALTER TABLE m ENABLE ROW LEVEL SECURITY;
ALTER TABLE m_twin ENABLE ROW LEVEL SECURITY;
