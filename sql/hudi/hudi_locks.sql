-- The lock providers of Hudi tables
\getenv work LAKE_WORK
\set here :work '/hudi_locks'
\setenv HERE :here
\! cp -r "$LAKE_DIR/hudi/event_time" "$HERE" && chmod -R a+rwX "$HERE"
CREATE SERVER hudi_locks FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'hudi_locks');
CREATE FOREIGN TABLE hudi_locked () SERVER hudi_locks OPTIONS (format 'hudi', location :'here');
SELECT string_agg(quote_ident(attname), ', ') AS others FROM pg_attribute
WHERE attrelid = 'hudi_locked'::regclass AND attnum > 0 AND attname <> 'id' AND attname !~ '^_hoodie_(commit|record|partition|file)' \gset
\set VERBOSITY sqlstate
\set add 'INSERT INTO hudi_locked (id, ' :others ') SELECT greatest(id + 1, 100), ' :others ' FROM hudi_locked ORDER BY id DESC LIMIT 1'
:add;
ALTER FOREIGN TABLE hudi_locked OPTIONS (lock_provider 'filesystem', lock_path '/elsewhere');
:add;
ALTER FOREIGN TABLE hudi_locked OPTIONS (DROP lock_path);
SET lock_timeout = 200;

-- Another engine's lock has no lease, and is never taken over.
\! touch -d 2020-01-01 "$HERE/.hoodie/lock"
:add;

-- An expired lease is.
\! echo '{"expired":false,"validUntil":1,"owner":"x"}' >"$HERE/.hoodie/lock"; chmod a+rw "$HERE/.hoodie/lock"
:add;
\! test -e "$HERE/.hoodie/lock" || echo released

-- Foreign tables with other lock options share the table's versions.  The writer's options count.
CREATE FOREIGN TABLE hudi_unlocked () SERVER hudi_locks OPTIONS (format 'hudi', location :'here', lock_provider 'none');
BEGIN ISOLATION LEVEL SERIALIZABLE;
SELECT count(*) FROM hudi_unlocked;
UPDATE hudi_locked SET ts = ts + 1 WHERE id = 100;
COMMIT;
\! touch "$HERE/.hoodie/lock"
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT count(*) FROM hudi_unlocked;
:add;
COMMIT;
\! rm "$HERE/.hoodie/lock"

-- The storage-based lock remains, and is marked as expired.
ALTER FOREIGN TABLE hudi_locked OPTIONS (SET lock_provider 'storage');
:add;
\! cut -d, -f1 "$HERE/.hoodie/.locks/table_lock.json"
\! echo '{"expired":false,"validUntil":99999999999999,"owner":"x"}' >"$HERE/.hoodie/.locks/table_lock.json"
:add;
SELECT id FROM hudi_locked WHERE id >= 100 ORDER BY id;
\! find "$HERE/.hoodie/.temp" "$HERE/.hoodie/.heartbeat" -mindepth 1
SET client_min_messages = warning;
DROP SERVER hudi_locks CASCADE;
