-- Cherry-picks amid compaction and expiration, compared with heap tables
\getenv srcdir PG_ABS_SRCDIR
\set test pick_rows
\i :srcdir/sql/include/undo.psql
\i :srcdir/sql/include/row_twins.psql

SELECT format('CALL run_jobs(%L, 1, 9)', rel), format('CALL compact(%L)', rel) FROM tables \gexec
SELECT bool_and(is_maintained(rel)) FROM tables;
SELECT count(*) FROM tables t, lake.rollback_to_snapshot(t.rel, (commit_of(t.rel, 2)).id);
SELECT format('CALL run_jobs(%L, 10, 12)', rel), format('CALL compact(%L)', rel) FROM tables \gexec
SELECT rel, differences(rel, 1, 2, 10, 11, 12) FROM tables;

-- One commit that was rolled back, a range of them, and a period
SELECT count(*) FROM tables t, lake.cherrypick_snapshot(t.rel, (commit_of(t.rel, 4)).id);
SELECT rel, differences(rel, 1, 2, 4, 10, 11, 12) FROM tables;
SELECT format('CALL compact(%L)', rel) FROM tables \gexec
SELECT count(*) FROM tables t, lake.cherrypick_snapshot(t.rel, (commit_of(t.rel, 6)).id,
  through => (commit_of(t.rel, 7)).id);
SELECT rel, differences(rel, 1, 2, 4, 6, 7, 10, 11, 12) FROM tables;
SELECT count(*) FROM tables t, lake.cherrypick_snapshot(t.rel, since => (commit_of(t.rel, 8)).began,
  until => (commit_of(t.rel, 9)).ended);
SELECT rel, differences(rel, 1, 2, 4, 6, 7, 8, 9, 10, 11, 12) FROM tables;

-- A commit of a branch
SELECT count(*) FROM tables t, lake.create_branch(t.rel, 'b');
SELECT format($$CALL run_jobs(%L, 13, 15, 'b')$$, rel), format('CALL compact(%L)', rel) FROM tables \gexec
SELECT count(*) FROM tables t, lake.cherrypick_snapshot(t.rel, (commit_of(t.rel, 14)).id);
SELECT rel, differences(rel, 1, 2, 4, 6, 7, 8, 9, 10, 11, 12, 14) FROM tables;

DROP SCHEMA pick_rows CASCADE;
DROP SERVER pick_rows CASCADE;
