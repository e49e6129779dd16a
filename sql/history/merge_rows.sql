-- Merges of branches and clones amid compaction and expiration, compared with heap tables
\getenv srcdir PG_ABS_SRCDIR
\set test merge_rows
\i :srcdir/sql/include/undo.psql
\i :srcdir/sql/include/row_twins.psql

-- A branch is merged twice.
SELECT count(*) FROM tables t, lake.create_branch(t.rel, 'b');
SELECT format($$CALL run_jobs(%L, 1, 2, 'b')$$, rel), format('CALL run_jobs(%L, 3, 9)', rel),
  format('CALL compact(%L)', rel) FROM tables \gexec
SELECT bool_and(is_maintained(rel)) FROM tables;
SELECT count(*) FROM tables t, lake.merge_branch(t.rel, 'b');
SELECT rel, differences(rel, 1, 2, 3, 4, 5, 6, 7, 8, 9) FROM tables;
SELECT format($$CALL run_jobs(%L, 10, 10, 'b')$$, rel), format('CALL run_jobs(%L, 11, 12)', rel),
  format('CALL compact(%L)', rel) FROM tables \gexec
SELECT count(*) FROM tables t, lake.merge_branch(t.rel, 'b');
SELECT rel, differences(rel, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12) FROM tables;

-- Both a clone and its source are compacted before their merge.
SELECT count(*) FROM tables t, lake.clone_table(t.rel, t.rel || '_clone');
SELECT format('CALL run_jobs(%L, 13, 15)', rel || '_clone'), format('CALL compact(%L)', rel || '_clone'),
  format('CALL run_jobs(%L, 16, 18)', rel), format('CALL compact(%L)', rel) FROM tables \gexec
SELECT count(*) FROM tables t, lake.merge_table((t.rel || '_clone')::regclass);
SELECT rel, differences(rel, VARIADIC jobs), differences((rel || '_clone')::regclass, VARIADIC jobs)
FROM tables, (SELECT array_agg(g) AS jobs FROM generate_series(1, 18) g) all_jobs;

DROP SCHEMA merge_rows CASCADE;
DROP SERVER merge_rows CASCADE;
