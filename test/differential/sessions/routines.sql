-- Routines for both the database under test and the heap database.

-- An injection point in the middle of a statement.
CREATE FUNCTION pause() RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
	IF current_setting('lakefdw.injection_point', true) = 'statement' THEN
		PERFORM pg_advisory_lock(hashtext('statement')), pg_advisory_unlock(hashtext('statement'));
	END IF;
	RETURN true;
END $$;

-- Runs a nested statement, and returns its row count.
CREATE FUNCTION run(command text) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
	total bigint;
BEGIN
	IF command LIKE 'MERGE%' AND current_database() <> 'heap' THEN
		RETURN (SELECT inserted + updated + deleted FROM lake.merge(command));
	END IF;
	EXECUTE command;
	GET DIAGNOSTICS total = ROW_COUNT;
	RETURN total;
END $$;

-- Being volatile, this sees the rows that the calling statement has written so far.
CREATE FUNCTION volatile_value(query text, OUT value integer) LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE query INTO value;
END $$;

CREATE PROCEDURE load_rows(rel regclass, contents jsonb) LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE (SELECT format('INSERT INTO %s (%s) SELECT %2$s FROM jsonb_populate_recordset(NULL::%1$s, $1)',
		rel, string_agg(attname, ', '))
		FROM pg_attribute WHERE attrelid = rel AND attnum > 0 AND NOT attisdropped AND attgenerated = '')
	USING contents;
END $$;

-- Snapshot IDs are random, so scripts count back from the newest snapshot.
CREATE FUNCTION snapshot(rel regclass, back integer) RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN
	RETURN (SELECT coalesce((array_agg(snapshot_id ORDER BY committed_at DESC, ordinality DESC))
		[back % nullif(count(*), 0) + 1], 0) FROM lake.snapshots(rel) WITH ORDINALITY);
END $$;

-- Appends the result of a query to a table as a Parquet file.
CREATE PROCEDURE add_file(rel regclass, server text, query text) LANGUAGE plpgsql AS $$
DECLARE
	directory text = (SELECT option_value || '/' || gen_random_uuid()
		FROM pg_foreign_server, pg_options_to_table(srvoptions)
		WHERE srvname = server AND option_name = 'warehouse');
BEGIN
	EXECUTE format('COPY (%s) TO %L (SERVER %L)', query, directory || '/rows.parquet', server);
	PERFORM lake.add_files(rel, directory);
END $$;
