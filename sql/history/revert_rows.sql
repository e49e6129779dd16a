-- Reverts amid compaction and expiration, compared with heap tables
\getenv srcdir PG_ABS_SRCDIR
\set test revert_rows
\i :srcdir/sql/include/undo.psql
\i :srcdir/sql/include/row_twins.psql

SELECT format('CALL run_jobs(%L, 1, 9)', rel), format('CALL compact(%L)', rel) FROM tables \gexec
SELECT bool_and(is_maintained(rel)) FROM tables;

-- One commit, a range of commits, and a period
SELECT count(*) FROM tables t, lake.revert_snapshot(t.rel, (commit_of(t.rel, 2)).id);
SELECT rel, differences(rel, 1, 3, 4, 5, 6, 7, 8, 9) FROM tables;
SELECT count(*) FROM tables t, lake.revert_snapshot(t.rel, (commit_of(t.rel, 3)).id,
  through => (commit_of(t.rel, 4)).id);
SELECT rel, differences(rel, 1, 5, 6, 7, 8, 9) FROM tables;
SELECT format('CALL run_jobs(%L, 10, 12)', rel), format('CALL compact(%L)', rel) FROM tables \gexec
SELECT count(*) FROM tables t, lake.revert_snapshot(t.rel, since => (commit_of(t.rel, 10)).began,
  until => (commit_of(t.rel, 11)).ended);
SELECT rel, differences(rel, 1, 5, 6, 7, 8, 9, 12) FROM tables;

-- A revert of the whole schema, and a rollback of that
SELECT moment() AS before \gset
SELECT format('CALL run_jobs(%L, 13, 15)', rel) FROM tables \gexec
SELECT moment() AS after \gset
SELECT count(*) FROM lake.revert_schema('revert_rows', :'before') WHERE rows_added > 0;
SELECT rel, differences(rel, 1, 5, 6, 7, 8, 9, 12) FROM tables;
SELECT format('CALL compact(%L)', rel) FROM tables \gexec
SELECT count(*) > 0 FROM lake.rollback_schema('revert_rows', :'after');
SELECT rel, differences(rel, 1, 5, 6, 7, 8, 9, 12, 13, 14, 15) FROM tables;

DROP SCHEMA revert_rows CASCADE;
DROP SERVER revert_rows CASCADE;
