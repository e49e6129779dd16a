-- Times in a gap of the snapshot log, and times that only look like one
\getenv srcdir PG_ABS_SRCDIR
\set test log_gaps
\i :srcdir/sql/include/undo.psql
ALTER FUNCTION try RENAME TO outcome;
\i :srcdir/sql/include/edit_metadata.psql
SET client_min_messages = warning;
CREATE TABLE marks (rel regclass, name text, at timestamptz, id bigint);
-- Notes the time and the current snapshot under a name.
CREATE PROCEDURE mark(rel regclass, name text)
  BEGIN ATOMIC INSERT INTO marks VALUES (rel, name, moment(), head(rel)); END;
CREATE FUNCTION at(regclass, text) RETURNS timestamptz
  RETURN (SELECT at FROM marks WHERE (rel, name) = ($1, $2));
CREATE FUNCTION id(regclass, text) RETURNS bigint
  RETURN (SELECT id FROM marks WHERE (rel, name) = ($1, $2));
-- Commits a row for each letter, and marks the result.
CREATE PROCEDURE add(rel regclass, letters text) LANGUAGE plpgsql AS $$
DECLARE
  letter text;
BEGIN
  FOREACH letter IN ARRAY string_to_array(letters, NULL) LOOP
    EXECUTE format('INSERT INTO %s VALUES (%L)', rel, letter);
    COMMIT;
    CALL mark(rel, letter);
  END LOOP;
END $$;
CREATE PROCEDURE new_table(name text, version int = 2) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('CREATE TABLE %I (v text) USING iceberg WITH (format_version = %s)', name, version);
  PERFORM lake.set_properties(name, '{"write.metadata.compression-codec": "none", "write.wap.enabled": "true"}');
END $$;
-- Expires snapshots like PyIceberg, which removes only their own entries from the log.
CREATE PROCEDURE expire(rel regclass, letters text) LANGUAGE plpgsql AS $$
DECLARE
  ids text[] := ARRAY(SELECT id(rel, letter) FROM string_to_table(letters, NULL) letter);
  member text;
  kept jsonb;
BEGIN
  FOREACH member IN ARRAY '{snapshots, snapshot-log}'::text[] LOOP
    SELECT jsonb_agg(CASE WHEN e ->> 'parent-snapshot-id' = ANY (ids) THEN e - 'parent-snapshot-id' ELSE e END)
    INTO kept FROM jsonb_array_elements(metadata(rel::text) -> member) e WHERE e ->> 'snapshot-id' <> ALL (ids);
    CALL edit(rel::text, ARRAY[member], kept);
  END LOOP;
END $$;
-- Shows the rows at each marked time, or the SQLSTATE.
CREATE FUNCTION readings(regclass) RETURNS text RETURN (
  SELECT string_agg(name || '=' || outcome(format(
    $$SELECT coalesce(string_agg(v, '' ORDER BY v), '') FROM lake.at(NULL::%s, as_of => %L)$$, rel, at)), ' ' ORDER BY at)
  FROM marks WHERE rel = $1);

-- A tag keeps an entry before the gap.
CALL new_table('t');
CALL add('t', 'a');
SELECT FROM lake.create_tag('t', 'old');
CALL add('t', 'bcde');
CALL expire('t', 'bc');
SELECT readings('t');
SELECT history_since BETWEEN at('t', 'c') AND at('t', 'd') FROM lake.table_health('t');
SELECT call, outcome(format('SELECT count(*) FROM lake.' || call, at('t', 'c')))
FROM unnest(ARRAY[
  $$rollback_to_timestamp('t', %L)$$,
  $$set_current_snapshot('t', as_of => %L)$$,
  $$rollback_schema('log_gaps', %L)$$,
  $$create_branch('t', 'b', as_of => %L)$$,
  $$clone_table('t', 'clone', as_of => %L)$$,
  $$revert_snapshot('t', since => %L)$$,
  $$cherrypick_snapshot('t', since => %L)$$,
  $$changes(NULL::t, from_as_of => %L)$$]) call;
SELECT outcome(format('SET LOCAL lakefdw.as_of = %L; SELECT count(*) FROM t', at('t', 'c')));

-- The gap remains one when the log moves into segments.
SELECT FROM lake.set_properties('t', '{"lakefdw.snapshot-limit": "1"}');
CALL add('t', 'fg');
CALL lake.maintain('t');
SELECT readings('t'), metadata('t') -> 'properties' ? 'lakefdw.history-index';

-- Format version 1 has no sequence numbers.
CALL new_table('v1', 1);
CALL add('v1', 'a');
SELECT FROM lake.create_tag('v1', 'old');
CALL add('v1', 'bc');
CALL expire('v1', 'b');
SELECT readings('v1');

-- Commits that were rolled back leave no dangling parent.
CALL new_table('r');
CALL add('r', 'abc');
SELECT FROM lake.rollback_to_snapshot('r', id('r', 'b'));
CALL mark('r', 'back');
CALL add('r', 'd');
CALL expire('r', 'c');
SELECT readings('r');
SELECT outcome($$SELECT count(*) FROM lake.cherrypick_snapshot('r', since => at('r', 'a'))$$);

-- The commit before one without inherited files is unknown after a gap.
CALL new_table('e');
CALL add('e', 'a');
SELECT FROM lake.create_tag('e', 'old');
TRUNCATE e;
CALL mark('e', 'b');
CALL add('e', 'c');
CALL expire('e', 'b');
CALL edit('e', '{snapshots, -1, summary, engine-name}', '"other"');
SELECT readings('e'), outcome($$SELECT rows_added FROM lake.revert_snapshot('e', id('e', 'c'))$$);

-- These are no gaps: a rollback to a snapshot whose parent has expired, a fast-forward, a change of
-- main's retention, and an expired commit of another branch.
CALL new_table('n');
CALL add('n', 'abc');
SELECT FROM lake.create_tag('n', 'before_rollback');
SELECT FROM lake.rollback_to_snapshot('n', id('n', 'b'));
CALL mark('n', 'back');
SELECT FROM lake.expire_snapshots('n', snapshot_ids => ARRAY[id('n', 'a')]);
SELECT FROM lake.replace_branch('n', 'main', ref => 'main', min_snapshots_to_keep => 9);
CALL mark('n', 'retention');
SELECT FROM lake.create_branch('n', 'work');
SET lakefdw.branch = work;
INSERT INTO n VALUES ('d');
INSERT INTO n VALUES ('e');
RESET lakefdw.branch;
SELECT FROM lake.fast_forward('n', 'main', 'work');
CALL mark('n', 'forward');
CALL add('n', 'f');
SET lakefdw.wap_id = abandoned;
INSERT INTO n VALUES ('x');
RESET lakefdw.wap_id;
SELECT FROM lake.expire_snapshots('n', snapshot_ids => ARRAY(
  SELECT snapshot_id FROM lake.snapshots('n') WHERE summary ? 'wap.id'));
SELECT FROM lake.rollback_to_snapshot('n', id('n', 'forward'));
SELECT readings('n');

-- Segments hide neither the time before the first load, nor a staged commit that was rolled back.
CALL new_table('s');
CALL mark('s', 'new');
SET lakefdw.wap_id = job;
INSERT INTO s VALUES ('a');
RESET lakefdw.wap_id;
CALL mark('s', 'staged');
SELECT FROM lake.publish_changes('s', 'job');
CALL mark('s', 'a');
SELECT FROM lake.rollback_to_snapshot('s', as_of => at('s', 'new'));
CALL add('s', 'bcd');
SELECT readings('s');
SELECT FROM lake.set_properties('s', '{"lakefdw.snapshot-limit": "1"}');
CALL lake.maintain('s');
SELECT readings('s'), metadata('s') -> 'properties' ? 'lakefdw.history-index';

CALL new_table('w');
SELECT FROM lake.set_properties('w', '{"lakefdw.snapshot-limit": "1"}');
CALL add('w', 'a');
SET lakefdw.wap_id = job;
INSERT INTO w VALUES ('b');
RESET lakefdw.wap_id;
SELECT FROM lake.publish_changes('w', 'job');
CALL add('w', 'cd');
CALL lake.maintain('w');
SELECT FROM lake.rollback_to_snapshot('w', id('w', 'a'));
SELECT rows_added FROM lake.publish_changes('w', 'job');
SELECT string_agg(v, '' ORDER BY v) FROM w;

DROP SCHEMA log_gaps CASCADE;
DROP SERVER log_gaps CASCADE;
