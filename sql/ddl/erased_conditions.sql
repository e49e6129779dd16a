-- No metadata file has the strings by which a statement has selected its rows.
\getenv srcdir PG_ABS_SRCDIR
\set name erased_conditions
\i :srcdir/sql/include/delta.psql
CALL make('ice', 'id int, email text, token bytea', properties => '{"write.metadata.compression-codec": "none"}');
\set location :here /erased
CREATE FOREIGN TABLE erased (id int, email text, token bytea) SERVER erased_conditions
  OPTIONS (format 'delta', location :'location', create_if_missing 'true');
CREATE PROCEDURE erase(rel regclass) LANGUAGE plpgsql AS $$
DECLARE
  condition text;
BEGIN
  FOREACH condition IN ARRAY ARRAY['email = %L', 'email IN (%L, ''ann'')', 'email >= %L', 'email <= %L',
    'email <> %L AND id = 1', 'token = %L']
  LOOP
    EXECUTE format('INSERT INTO %s VALUES (1, ''ann'', ''x''), (2, ''zoe'', ''bob@example.com'')', rel);
    EXECUTE format('INSERT INTO %s VALUES (3, ''bob@example.com'', ''x'')', rel);
    COMMIT;
    EXECUTE format('DELETE FROM %s WHERE ' || replace(condition, 'email', 'email COLLATE "C"'), rel, 'bob@example.com');
    COMMIT;
  END LOOP;
END $$;
CALL erase('ice');
CALL erase('erased');
SELECT s #>> '{summary, lakefdw.conflict-filters}' FROM jsonb_array_elements(metadata('ice') -> 'snapshots') s
WHERE s -> 'summary' ? 'lakefdw.conflict-filters';
\! cd "$HERE" && grep -rl 626f6240 n erased | sed 's/.*\././' | sort -u; grep -rl 626f624065 n erased

-- Nor do they have long numbers.  The bounds are 4155000000 and 4155999999, and end with the type's range.
CALL make('numbers', 'small int, phone bigint, code numeric(12)');
INSERT INTO numbers VALUES (2147483000, 4155550123, 4155550123), (1, 1, 1);
UPDATE numbers SET small = small WHERE phone = 4155550123;
UPDATE numbers SET small = small WHERE code = 4155550123;
UPDATE numbers SET phone = phone WHERE small = 2147483000;
SELECT s #>> '{summary, lakefdw.conflict-filters}' FROM jsonb_array_elements(metadata('numbers') -> 'snapshots') s
WHERE s -> 'summary' ? 'lakefdw.conflict-filters';

-- The widened condition still finds a conflict, and tells most other values apart.
CALL make('items', 'name text, amount int');
INSERT INTO items VALUES ('first item', 1);
SELECT FROM lake.create_branch('items', 'b');
SET lakefdw.branch = 'b';
SELECT FROM lake.merge($$MERGE INTO items USING (VALUES ('second item')) v(n) ON name = 'second item'
  WHEN NOT MATCHED THEN INSERT VALUES (n, 2)$$);
RESET lakefdw.branch;
INSERT INTO items VALUES ('third item', 3);
SELECT try($$SELECT lake.merge_branch('items', 'b')$$);
INSERT INTO items VALUES ('second item', 4);
SELECT left(try($$SELECT lake.merge_branch('items', 'b')$$), 5);
