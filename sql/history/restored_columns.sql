-- Commits from the time when a column was dropped say nothing about it once it is restored.
\getenv srcdir PG_ABS_SRCDIR
\set test restored_columns
\i :srcdir/sql/include/undo.psql
\set SHOW_CONTEXT never
CREATE FUNCTION undo(rel regclass, at timestamptz) RETURNS text
  RETURN (SELECT 'undone' FROM lake.set_current_snapshot(rel, as_of => at, definition => true));
CREATE FUNCTION rows(rel regclass) RETURNS text
  RETURN try(format('SELECT string_agg(t::text, '' '' ORDER BY t) FROM %s t', rel));
-- Returns the rows after a call of a function in the schema lake, and rolls that back.
CREATE FUNCTION after(rel regclass, call text, VARIADIC args text[] = '{}') RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  EXECUTE 'SELECT count(*) FROM lake.' || format(call, VARIADIC args);
  RAISE EXCEPTION USING DETAIL = rows(rel);
EXCEPTION WHEN raise_exception OR object_not_in_prerequisite_state THEN
  GET STACKED DIAGNOSTICS result = PG_EXCEPTION_DETAIL;
  RETURN regexp_replace(result, '\d{9,}', 'N', 'g');
END $$;

-- With a key, updated and compacted rows keep their values.
CREATE TABLE k (id int PRIMARY KEY, v int, note text) USING iceberg;
SELECT FROM lake.set_properties('k', '{"write.wap.enabled": "true"}');
INSERT INTO k VALUES (1, 1, 'a'), (2, 2, 'b');
INSERT INTO k VALUES (3, 3, 'c');
SELECT moment() AS before \gset
ALTER TABLE k DROP note;
SET lakefdw.wap_id = 'staged';
UPDATE k SET v = 30 WHERE id = 3;
RESET lakefdw.wap_id;
UPDATE k SET v = 10 WHERE id = 1;
SELECT head('k') AS updated \gset
SELECT FROM lake.rewrite_data_files('k', options => '{"rewrite-all": true}');
UPDATE k SET v = 20 WHERE id = 2;
SELECT head('k') AS compacted \gset
SELECT FROM lake.create_tag('k', 'dropped');
INSERT INTO k VALUES (4, 4);
SELECT head('k') AS inserted \gset
SELECT undo('k', :'before');
SELECT after('k', 'cherrypick_snapshot(''k'', %s)', :'updated');
SELECT after('k', 'cherrypick_snapshot(''k'', %s)', :'compacted');
SELECT after('k', 'cherrypick_snapshot(''k'', %s, through => %s)', :'updated', :'inserted');
SELECT after('k', 'publish_changes(''k'', ''staged'')');
SELECT after('k', 'fast_forward(''k'', ''main'', ''dropped'')');
SELECT after('k', 'set_current_snapshot(''k'', %s)', :'updated');
\set VERBOSITY terse
SELECT FROM lake.create_branch('k', 'b', ref => 'dropped');
SELECT after('k', 'merge_branch(''k'', ''b'', force => true)');

-- Newer values do not conflict, and survive "overwrite".
UPDATE k SET note = 'new' WHERE id = 1;
INSERT INTO k VALUES (4, 0, 'd');
SELECT after('k', 'merge_branch(''k'', ''b'', force => true)');
SELECT after('k', 'cherrypick_snapshot(''k'', %s, on_conflict => ''overwrite'')', :'inserted');

-- A commit that has the column again would pass the missing values on as nulls.
SET lakefdw.branch = 'b';
UPDATE k SET v = 21 WHERE id = 2;
RESET lakefdw.branch;
SELECT after('k', 'merge_branch(''k'', ''b'', force => true)');

-- Returning to such a commit works together with the definition of that time.
SELECT after('k', 'set_current_snapshot(''k'', %s, definition => true)', :'compacted');

-- Dropping the newest column returns to an earlier schema.  Its default must not replace values.
CREATE TABLE n (id int PRIMARY KEY, v int) USING iceberg;
INSERT INTO n VALUES (1, 1), (2, 2);
ALTER TABLE n ADD note text DEFAULT 'none';
UPDATE n SET note = 'a';
SELECT moment() AS before \gset
UPDATE n SET note = 'b' WHERE id = 2;
SELECT head('n') AS seen \gset
ALTER TABLE n DROP note;
UPDATE n SET v = 20 WHERE id = 2;
SELECT head('n') AS first \gset
UPDATE n SET v = 10 WHERE id = 1;
SELECT head('n') AS second \gset
SELECT undo('n', :'before');
SELECT after('n', 'cherrypick_snapshot(''n'', %s)', :'second');
SELECT after('n', 'cherrypick_snapshot(''n'', %s, through => %s)', :'seen', :'second');
SELECT FROM lake.cherrypick_snapshot('n', :seen);
SELECT after('n', 'cherrypick_snapshot(''n'', %s, through => %s)', :'first', :'second');

-- Without a key, rows can be added, compacted and deleted, but not updated.
CREATE TABLE u (id int, note text) USING iceberg;
INSERT INTO u VALUES (1, 'a'), (2, 'b');
SELECT moment() AS before \gset
ALTER TABLE u DROP note;
DELETE FROM u WHERE id = 2;
SELECT head('u') AS deleted \gset
INSERT INTO u VALUES (3);
SELECT head('u') AS first \gset
SELECT FROM lake.rewrite_data_files('u', options => '{"rewrite-all": true}');
INSERT INTO u VALUES (4);
SELECT head('u') AS second \gset
UPDATE u SET id = 10 WHERE id = 1;
SELECT head('u') AS updated \gset
SELECT undo('u', :'before');
SELECT after('u', 'cherrypick_snapshot(''u'', %s)', :'deleted');
SELECT after('u', 'cherrypick_snapshot(''u'', %s, through => %s)', :'first', :'second');
SELECT after('u', 'cherrypick_snapshot(''u'', %s, through => %s)', :'deleted', :'updated');

-- Clones from that time
CREATE TABLE s (id int PRIMARY KEY, v int, note text) USING iceberg;
INSERT INTO s VALUES (1, 1, 'a'), (2, 2, 'b'), (3, 3, 'c');
SELECT moment() AS before \gset
ALTER TABLE s DROP note;
SELECT FROM lake.clone_table('s', 'early');
DELETE FROM s WHERE id = 3;
SELECT FROM lake.clone_table('s', 'late');
SELECT FROM lake.clone_table('s', 'readded');
ALTER TABLE readded ADD note text;
UPDATE early SET v = 10 WHERE id = 1;
UPDATE late SET v = 20 WHERE id = 2;
UPDATE readded SET v = 20 WHERE id = 2;
SELECT FROM lake.rewrite_data_files('late', options => '{"rewrite-all": true}');
SELECT undo('s', :'before');
SELECT after('s', 'merge_table(''early'')');
SELECT after('s', 'merge_table(''late'')');
SELECT after('s', 'merge_table(''readded'')');
SELECT moment() AS before \gset
ALTER TABLE u DROP note;
SELECT FROM lake.clone_table('u', 'keyless');
UPDATE keyless SET id = 10 WHERE id = 1;
SELECT undo('u', :'before');
SELECT after('u', 'merge_table(''keyless'')');

SET client_min_messages = error;
DROP SCHEMA restored_columns CASCADE;
DROP SERVER restored_columns;
