# lake.sync_namespace passes over a table that is in use, and changes the others.  Tables that have
# exchanged their names wait for each other.

setup
{
	CREATE EXTENSION lakefdw;
	CREATE TABLE environment (directory text);
	COPY environment FROM PROGRAM 'mktemp -d "$LAKE_WORK/sync_busy.XXXXXX"';
	DO $$ BEGIN
		EXECUTE format('CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse %L)',
			(SELECT directory FROM environment));
	END $$;
	CREATE SCHEMA sync_writer;
	CREATE SCHEMA sync_busy;
	CREATE FOREIGN TABLE sync_writer.a (id int) SERVER lake OPTIONS (namespace 'sync_busy', create_if_missing 'true');
	CREATE FOREIGN TABLE sync_writer.b (id int) SERVER lake OPTIONS (namespace 'sync_busy', create_if_missing 'true');
	INSERT INTO sync_writer.a VALUES (1);
}
setup { IMPORT FOREIGN SCHEMA sync_busy FROM SERVER lake INTO sync_busy; }

teardown
{
	SET client_min_messages = warning;
	DROP SCHEMA sync_writer, sync_busy CASCADE;
	DROP SERVER lake;
	DROP TABLE environment;
	DROP EXTENSION lakefdw;
}

session report
step read_b { BEGIN; SELECT count(*) FROM sync_busy.b; }
step finish { COMMIT; }

session job
step add_columns { ALTER TABLE sync_writer.a ADD more int; ALTER TABLE sync_writer.b ADD more int; }
step swap
{
	UPDATE lake.iceberg_tables SET table_name = table_name || '_' WHERE table_namespace = 'sync_busy';
	UPDATE lake.iceberg_tables SET table_name = CASE table_name WHEN 'a_' THEN 'b' ELSE 'a' END
	WHERE table_namespace = 'sync_busy';
}
step sync { SELECT * FROM lake.sync_namespace('lake', 'sync_busy'); }
step count_b { SELECT count(*) FROM sync_busy.b; }

permutation add_columns read_b sync finish sync
permutation read_b swap sync finish sync count_b
