# An inequality of enums becomes a list of labels, which must have those that were added during
# the transaction.  A scan of plain files takes no new lock that would make it learn of them.

setup
{
	CREATE EXTENSION lakefdw;
	CREATE TABLE environment (directory text);
	COPY environment FROM PROGRAM 'mktemp -d "$LAKE_WORK/enum_labels.XXXXXX"';
	CREATE TYPE state AS ENUM ('new', 'open');
	CREATE PROCEDURE export(label state) LANGUAGE plpgsql AS $$
	BEGIN
		EXECUTE format('COPY (SELECT %L::text AS state) TO %L (SERVER lake)',
			label, (SELECT format('%s/%s.parquet', directory, label) FROM environment));
	END $$;
	DO $$
	DECLARE
		directory text := (SELECT directory FROM environment);
	BEGIN
		EXECUTE format('CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse %L)', directory);
		CALL export('open');
		EXECUTE format('CREATE FOREIGN TABLE t (state state) SERVER lake
			OPTIONS (format ''parquet'', location %L)', directory);
	END $$;
}

teardown
{
	DROP SERVER lake CASCADE;
	DROP TYPE state CASCADE;
	DROP TABLE environment;
	DROP EXTENSION lakefdw;
}

session s1
setup			{ BEGIN; PREPARE later AS SELECT count(*) FROM t WHERE state > 'new'; }
step s1_count	{ EXECUTE later; }
teardown		{ COMMIT; DEALLOCATE later; }

session s2
setup			{ LOAD 'lakefdw'; }
step s2_add		{ ALTER TYPE state ADD VALUE 'closed'; }
step s2_export	{ CALL export('closed'); }

permutation s1_count s1_count s2_add s2_export s1_count
