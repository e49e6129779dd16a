-- A table whose history is in segments must behave like one that keeps it all in its metadata.
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/segments_random"
\set warehouse :work '/segments_random'
\pset format unaligned
\pset tuples_only on
CREATE SERVER segments_random FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse :'warehouse', catalog_name 'segments_random');
CREATE SCHEMA segments_random;
SET search_path = segments_random;
SET lakefdw.default_server = segments_random;
SET client_min_messages = error;

-- The state of both tables after each step that changed them
CREATE TABLE versions (step int, at timestamptz, short bigint, long bigint, contents text);
CREATE TABLE outcomes (kind text, succeeded boolean);
CREATE FUNCTION head(rel regclass) RETURNS bigint
  RETURN (SELECT snapshot_id FROM lake.refs(rel) WHERE name = 'main');
CREATE FUNCTION contents(source text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  EXECUTE format('SELECT string_agg(t::text, '' '' ORDER BY t) FROM %s t', source) INTO result;
  RETURN coalesce(result, '');
END $$;
CREATE FUNCTION try(command text, OUT state text, OUT message text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE command;
  state := '00000';
EXCEPTION WHEN object_not_in_prerequisite_state OR invalid_parameter_value OR unique_violation THEN
  GET STACKED DIAGNOSTICS state = RETURNED_SQLSTATE, message = PG_EXCEPTION_DETAIL;
END $$;

-- The arguments of the result are the table, two snapshots and their times.
CREATE FUNCTION choose_command(step int) RETURNS text LANGUAGE sql AS $$
  SELECT CASE
    WHEN step < 4 OR r < 0.45 THEN format('INSERT INTO %%1$I VALUES (%s, 0), (-%1$s, 0)', step)
    WHEN r < 0.55 THEN format('UPDATE %%1$I SET v = %s WHERE abs(id) %%%% 9 = %1$s %%%% 9', step)
    WHEN r < 0.60 THEN format('DELETE FROM %%1$I WHERE id %%%% 11 = %s %%%% 11', step)
    WHEN r < 0.70 THEN 'SELECT lake.revert_snapshot(%1$L, %2$s)'
    WHEN r < 0.75 THEN 'SELECT lake.revert_snapshot(%1$L, %2$s, %3$s, ''skip'')'
    WHEN r < 0.80 THEN 'SELECT lake.revert_snapshot(%1$L, since => %4$L, until => %5$L)'
    WHEN r < 0.82 THEN 'SELECT lake.rollback_to_snapshot(%1$L, %3$s)'
    WHEN r < 0.84 THEN 'SELECT lake.set_current_snapshot(%1$L, as_of => %5$L)'
    WHEN r < 0.85 THEN 'SELECT lake.rollback_to_timestamp(%1$L, %5$L)'
    WHEN r < 0.93 THEN 'SELECT lake.cherrypick_snapshot(%1$L, %2$s)'
    WHEN r < 0.96 THEN 'SELECT lake.cherrypick_snapshot(%1$L, since => %4$L, until => %5$L)'
    ELSE 'SELECT lake.drop_tag(%1$L, ''mark'', true), lake.create_tag(%1$L, ''mark'', %2$s)' END
  FROM random() r
$$;

CREATE PROCEDURE run(key text, steps int) LANGUAGE plpgsql AS $$
DECLARE
  command text;
  a versions;
  b versions;
  ours record;
  theirs record;
BEGIN
  EXECUTE format('CREATE TABLE short (id int %s, v int) USING iceberg', key);
  EXECUTE format('CREATE TABLE long (id int %s, v int) USING iceberg', key);
  PERFORM lake.set_properties('short', '{"lakefdw.snapshot-limit": "4"}');
  COMMIT;
  FOR i IN 1..steps LOOP
    command := choose_command(i);
    SELECT * INTO a FROM versions ORDER BY random() LIMIT 1;
    SELECT * INTO b FROM versions WHERE step BETWEEN a.step AND a.step + 6 ORDER BY random() LIMIT 1;
    ours := try(format(command, 'short', a.short, b.short, a.at, b.at));
    theirs := try(format(command, 'long', a.long, b.long, a.at, b.at));
    COMMIT;
    ASSERT ours.state = theirs.state AND contents('short') = contents('long'),
      concat_ws('; ', i, command, a.step, b.step, ours, theirs);
    INSERT INTO outcomes VALUES (substring(command FROM 'lake\.(\w+)'), ours.state = '00000');
    INSERT INTO versions SELECT i, clock_timestamp(), head('short'), head('long'), contents('long')
    FROM pg_sleep(0.003), lake.snapshots('long')
    WHERE snapshot_id = head('long') AND operation <> 'replace';
    COMMIT;
    CONTINUE WHEN i % 5 <> 0;
    CALL lake.maintain('short');
    CALL lake.maintain('long');
  END LOOP;
  ASSERT (SELECT snapshots FROM lake.table_health('short')) < (SELECT count(*) FROM lake.snapshots('short'));
  FOR a IN TABLE versions LOOP
    ASSERT contents(format('lake.at(NULL::short, as_of => %L)', a.at)) = a.contents, a.step;
  END LOOP;

  -- Each expiration deletes exactly the files that the remaining versions do not need.
  FOR b IN SELECT * FROM versions WHERE step % 12 = 0 ORDER BY step LOOP
    PERFORM lake.expire_snapshots('short', b.at), lake.expire_snapshots('long', b.at);
    COMMIT;
    PERFORM lake.process_deletions('segments_random');
    FOR a IN SELECT * FROM versions WHERE short IN (SELECT snapshot_id FROM lake.snapshots('short'))
        OR long IN (SELECT snapshot_id FROM lake.snapshots('long')) LOOP
      ASSERT contents(format('lake.at(NULL::short, %s)', a.short)) = a.contents, a.step;
    END LOOP;
    ASSERT NOT EXISTS (SELECT FROM lake.remove_orphan_files('short')), 'orphans';
  END LOOP;
  TRUNCATE versions;
  DROP TABLE short, long;
END $$;

SELECT FROM setseed(0.1);
CALL run('PRIMARY KEY', 70);
CALL run('', 70);
SELECT kind, bool_or(succeeded) FROM outcomes WHERE kind IS NOT NULL GROUP BY 1 ORDER BY 1;

DROP SCHEMA segments_random CASCADE;
DROP SERVER segments_random;
