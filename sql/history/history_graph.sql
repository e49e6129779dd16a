-- lake.history_graph, lake.ancestors_of and lake.preview_rollback.
\getenv work LAKE_WORK
\getenv lake LAKE_DIR
SET timezone = 'UTC';
SET datestyle = 'ISO';
\echo == histories written by Spark
SELECT * FROM lake.history_graph('cases.refs');
SELECT * FROM lake.history_graph('shop.orders');
SELECT * FROM lake.history_graph('cases.eq_deletes');
SELECT * FROM lake.history_graph('cases.empty');

\echo == a history with a rollback, a cherry-pick and a published audit
CREATE TABLE snaps (id bigint, parent bigint, at time, operation text, rows text[], summary jsonb);
INSERT INTO snaps VALUES
  (4302691042197812242, NULL, '00:10', 'append', '{1204331}', '{"spark.app.id": "application_1796090570884_0042"}'),
  (1450095814156503519, 4302691042197812242, '01:00', 'replace', '{1204331,1204331}', '{"spark.app.id": "application_1796090570884_0042"}'),
  (6924649760422148227, 1450095814156503519, '09:02', 'append', '{48190233}', '{"spark.app.id": "application_1796090570884_0043"}'),
  (8706091126393111063, 6924649760422148227, '09:15', 'append', '{311}', '{"lakefdw.user": "shop", "lakefdw.application-name": "checkout"}'),
  (6179096895595911730, 8706091126393111063, '09:31', 'overwrite', '{2,2}', '{"lakefdw.user": "shop", "lakefdw.application-name": "checkout"}'),
  (8234143990478945170, 1450095814156503519, '10:05', 'append', '{311}', '{"lakefdw.user": "alice", "lakefdw.application-name": "psql", "source-snapshot-id": "8706091126393111063"}'),
  (143316047742772316, 8234143990478945170, '10:40', 'append', '{1201000}', '{"wap.id": "backfill-2", "spark.app.id": "application_1796090570884_0044"}'),
  (908650096998316601, 8234143990478945170, '10:50', 'append', '{87}', '{"trino_user": "bob", "trino_query_id": "20261203_105000_00017_wa2kj"}'),
  (5966084252707765236, 8234143990478945170, '11:00', 'delete', '{}', '{"added-delete-files": "1", "added-position-deletes": "120", "lakefdw.user": "alice"}'),
  (2545674240221460996, 908650096998316601, '11:20', 'append', '{1201000}', '{"source-snapshot-id": "143316047742772316", "published-wap-id": "backfill-2", "lakefdw.user": "alice", "lakefdw.application-name": "psql"}');
CREATE FUNCTION ms(at time) RETURNS bigint LANGUAGE sql AS
  $$ SELECT extract(epoch FROM '2026-12-03 00:00+00'::timestamptz + at)::bigint * 1000 $$;
-- Copies the metadata of cases.refs with the given history, and maps the copy.
CREATE FUNCTION write_history(file text, snapshots jsonb, refs jsonb, log jsonb, current bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('COPY (SELECT %L) TO %L (FORMAT csv, QUOTE %L, DELIMITER %L)', pg_read_file((SELECT s FROM source))::jsonb ||
    jsonb_build_object('snapshots', snapshots, 'refs', refs, 'snapshot-log', log, 'current-snapshot-id', current), file, chr(1), chr(2));
  EXECUTE format('CREATE FOREIGN TABLE %I (id bigint) SERVER lake OPTIONS (metadata_location %L)',
    substring(file FROM '([a-z_]+).metadata.json'), file);
END $$;
CREATE TABLE source AS SELECT :'lake' || '/cases/refs/metadata/v6.metadata.json' AS s;
SELECT :'work' || '/incident.metadata.json' AS incident, :'work' || '/long.metadata.json' AS long,
  :'work' || '/names.metadata.json' AS names, :'work' || '/bare.metadata.json' AS bare \gset
SELECT write_history(:'incident', (SELECT jsonb_agg(jsonb_strip_nulls(jsonb_build_object(
      'snapshot-id', id, 'parent-snapshot-id', parent, 'timestamp-ms', ms(at), 'manifest-list', 'gone',
      'summary', summary || jsonb_strip_nulls(jsonb_build_object('operation', operation, 'added-data-files', sign(rows[1]::int)::text,
        'added-records', rows[1], 'deleted-data-files', sign(rows[2]::int)::text, 'deleted-records', rows[2]))))) FROM snaps),
  '{"main": {"snapshot-id": 2545674240221460996, "type": "branch"},
    "audit": {"snapshot-id": 5966084252707765236, "type": "branch"},
    "end-of-month": {"snapshot-id": 4302691042197812242, "type": "tag"}}',
  (SELECT jsonb_agg(jsonb_build_object('timestamp-ms', ms(at), 'snapshot-id', id) ORDER BY at)
    FROM (SELECT at, id FROM snaps WHERE id NOT IN (143316047742772316, 5966084252707765236)
      UNION ALL VALUES (time '09:58', 1450095814156503519)) l),
  2545674240221460996);
SELECT * FROM lake.history_graph('incident');
\echo == in another time zone
SET timezone = 'Asia/Kathmandu';
SELECT * FROM lake.history_graph('incident', max_rows => 1);
SET timezone = 'UTC';
\echo == Mermaid and DOT output
SELECT * FROM lake.history_graph('incident', 'mermaid', 4);
SELECT * FROM lake.history_graph('incident', 'dot', 2);

\echo == ancestors_of
SELECT * FROM lake.ancestors_of('incident');
SELECT count(*) FROM lake.ancestors_of('incident', 6179096895595911730);
SELECT * FROM lake.ancestors_of('incident', 4302691042197812242);
SELECT * FROM lake.ancestors_of('cases.empty');
SELECT * FROM lake.ancestors_of('incident', 1);
\echo :LAST_ERROR_SQLSTATE
SELECT * FROM lake.ancestors_of('cases.empty', 1);

\echo == preview_rollback
SELECT * FROM lake.preview_rollback('incident', 1450095814156503519);
SELECT * FROM lake.preview_rollback('incident', 2545674240221460996);
SELECT snapshot_id, operation, files_added, files_removed, rows_added, rows_removed
FROM lake.preview_rollback('shop.orders', 4302691042197812242);
SELECT operation, files_added, files_removed, rows_added, rows_removed FROM lake.preview_rollback('cases.eq_deletes',
  (SELECT snapshot_id FROM lake.snapshots('cases.eq_deletes') WHERE parent_id IS NULL));
SELECT * FROM lake.preview_rollback('incident', 6924649760422148227);
\echo :LAST_ERROR_SQLSTATE
SELECT * FROM lake.preview_rollback('incident', 6924649760422148228);
\echo :LAST_ERROR_SQLSTATE
SELECT * FROM lake.preview_rollback('cases.empty', 1);

\echo == 10,000 snapshots
SELECT write_history(:'long', (SELECT jsonb_agg(jsonb_build_object('snapshot-id', i, 'parent-snapshot-id', CASE WHEN i > 1 THEN i - 1 - (i % 100) / 99 END,
      'timestamp-ms', i * 1000, 'manifest-list', 'gone', 'summary', '{"operation": "append", "added-records": "1"}'::jsonb))
    FROM generate_series(1, 10000) i),
  '{"main": {"snapshot-id": 10000, "type": "branch"}, "first": {"snapshot-id": 1, "type": "tag"}}', '[]', 10000);
SELECT * FROM lake.history_graph('long', max_rows => 3);
SELECT count(*) FROM lake.history_graph('long');
SELECT count(*), max(length(g)) FROM lake.history_graph('long', max_rows => NULL) g;
SELECT * FROM lake.history_graph('long', max_rows => NULL) OFFSET 10095;
SELECT count(*) FROM lake.ancestors_of('long');
SELECT count(*), sum(rows_added) FROM lake.preview_rollback('long', 1);

\echo == names that need escaping, and snapshots without summaries
SELECT write_history(:'names', jsonb_build_array(jsonb_build_object('snapshot-id', 1, 'timestamp-ms', 1, 'manifest-list', 'gone',
    'summary', jsonb_build_object('operation', E'append\n*', 'lakefdw.user', chr(27) || '[31mroot' || chr(27) || '[0m', 'lakefdw.application-name', '(main)'))),
  jsonb_build_object('main', '{"snapshot-id": 1, "type": "branch"}'::jsonb,
    E'a"];\n* x', '{"snapshot-id": 1, "type": "tag"}'::jsonb), '[]', 1);
SELECT * FROM lake.history_graph('names');
SELECT * FROM lake.history_graph('names', 'mermaid');
SELECT * FROM lake.history_graph('names', 'dot');
SELECT write_history(:'bare', '[{"snapshot-id": 1, "timestamp-ms": 9223372036854775807, "manifest-list": "gone"},
    {"snapshot-id": 2, "parent-snapshot-id": 1, "timestamp-ms": -62135596800001, "manifest-list": "gone"}]', '{}', '[]', 2);
SELECT * FROM lake.history_graph('bare');
SELECT * FROM lake.preview_rollback('bare', 1);
SELECT * FROM lake.ancestors_of('bare');

\echo == reverts: of a range, of a revert, and one that was rolled back; and a summary key
\set reverts :work '/reverts.metadata.json'
SELECT write_history(:'reverts', (SELECT jsonb_agg(jsonb_build_object('snapshot-id', id, 'parent-snapshot-id', parent,
      'timestamp-ms', id * 1007, 'manifest-list', 'gone', 'summary', jsonb_strip_nulls(jsonb_build_object('operation', 'append',
        'lakefdw.reverted-snapshot-id', first::text, 'lakefdw.reverted-through-snapshot-id', last::text, 'run', run))))
    FROM (VALUES (1, NULL, NULL, NULL, 'scheduled__2026-12-03T10:00:00.123456+00:00'), (2, 1, NULL, NULL, E'"] (main)\n' || chr(27)),
      (3, 2, NULL, NULL, repeat('x', 999)), (4, 3, NULL, NULL, NULL), (5, 4, 2, 3, ''), (6, 5, 4, NULL, NULL), (7, 6, 6, NULL, NULL),
      (8, 7, 1, NULL, NULL)) v (id, parent, first, last, run)),
  '{"main": {"snapshot-id": 7, "type": "branch"}}', '[{"timestamp-ms": 8056, "snapshot-id": 8}, {"timestamp-ms": 9000, "snapshot-id": 7}]', 7);
SELECT * FROM lake.history_graph('reverts');
SELECT * FROM lake.history_graph('reverts', summary_key => 'run') OFFSET 4;
SELECT * FROM unnest('{mermaid, dot}'::text[]) f, lake.history_graph('reverts', f, summary_key => 'run') l WHERE l ~ ' s[36]\M.*run';

\echo == arguments
SELECT count(*) FROM lake.history_graph(NULL);
SELECT * FROM lake.history_graph('cases.refs', 'svg');
SELECT * FROM lake.history_graph('cases.refs', max_rows => -1);
SELECT * FROM lake.history_graph('cases.refs', 'DOT', 0);
SELECT lake.history_graph('cases.refs', NULL, 1);
SELECT * FROM lake.preview_rollback('cases.refs', NULL);
SELECT * FROM lake.ancestors_of(NULL);
SELECT * FROM lake.history_graph('pg_class');

\echo == SELECT on one column is sufficient, even in a read-only transaction
CREATE ROLE regress_historian;
GRANT USAGE ON SCHEMA cases TO regress_historian;
SET ROLE regress_historian;
SELECT * FROM lake.history_graph('cases.refs');
SELECT * FROM lake.ancestors_of('cases.refs');
SELECT * FROM lake.preview_rollback('cases.refs', 1);
RESET ROLE;
GRANT SELECT (id) ON cases.refs TO regress_historian;
SET ROLE regress_historian;
BEGIN READ ONLY;
SELECT (SELECT count(*) FROM lake.history_graph('cases.refs')) AS graph,
  (SELECT count(*) FROM lake.ancestors_of('cases.refs')) AS ancestors,
  (SELECT count(*) FROM lake.preview_rollback('cases.refs', 3582641896243530359)) AS preview;
COMMIT;
RESET ROLE;
DROP OWNED BY regress_historian;
DROP ROLE regress_historian;
DROP FOREIGN TABLE incident, reverts, long, names, bare;
DROP TABLE snaps, source;
DROP FUNCTION write_history, ms;
