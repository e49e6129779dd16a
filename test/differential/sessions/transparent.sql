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

CREATE TRIGGER report_expected BEFORE UPDATE OR DELETE ON m
	FOR EACH STATEMENT WHEN (current_query() LIKE '% -- %') EXECUTE FUNCTION report_expected();
CREATE TRIGGER report_affected AFTER UPDATE OR DELETE ON m
	FOR EACH ROW EXECUTE FUNCTION report_affected();

-- Dropping a partition keeps its rows only if the table is tiered.
CREATE PROCEDURE require_tiering() LANGUAGE plpgsql AS $$
BEGIN
	IF (SELECT tiering_column IS NULL FROM lake.mirrors WHERE source = 'm'::regclass) THEN
		RAISE 'm is not tiered';
	END IF;
END $$;

DO $$ BEGIN CREATE ROLE tenant; EXCEPTION WHEN duplicate_object THEN END $$;
GRANT SELECT, INSERT, UPDATE, DELETE ON m, m_twin, twin TO tenant;
GRANT SET ON PARAMETER lakefdw.injection_point TO tenant;
CREATE POLICY own ON m USING (tenant = 1);
CREATE POLICY own ON m_twin USING (tenant = 1);
ALTER TABLE m ENABLE ROW LEVEL SECURITY;
ALTER TABLE m_twin ENABLE ROW LEVEL SECURITY;
