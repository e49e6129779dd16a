-- Maintenance compacts and analyzes Delta tables, and deletes none of their files.
\set name delta_maintenance
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/delta.psql
\set path :here '/m'
CREATE FOREIGN TABLE m (id int) SERVER :name OPTIONS (format 'delta', location :'path', create_if_missing 'true');
DO $$BEGIN FOR i IN 1..12 LOOP INSERT INTO m SELECT generate_series(1, 10); COMMIT; END LOOP; END$$;
SELECT data_files, metadata_bytes > 0, history_bytes, deletion_blocked_by FROM lake.table_health('m');
CALL lake.maintain('m');
SELECT data_files FROM lake.table_health('m');
SELECT count(*), sum(id) FROM m;
SELECT count(*), sum(id) FROM lake.at(NULL::m, 12);

-- VACUUM does the same.  The worker needs a property.
DO $$BEGIN FOR i IN 1..6 LOOP INSERT INTO m VALUES (0); COMMIT; END LOOP; END$$;
VACUUM m;
SELECT count(*) FROM lake.files('m');
SELECT FROM lake.set_properties('m', '{"lakefdw.maintenance.enabled": "maybe"}');
SELECT FROM lake.set_properties('m', '{"lakefdw.maintenance.enabled": "true"}');
SELECT h.* FROM lake.table_health('m') t, jsonb_each(to_jsonb(t)) h WHERE key ~ 'enabled';
SELECT count(*), sum(id) FROM m;
DROP FOREIGN TABLE m;
