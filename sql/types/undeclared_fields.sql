-- UPDATE keeps the struct fields that a composite type does not declare.
\getenv work LAKE_WORK
\set here :work '/undeclared_fields'
CREATE SERVER undeclared_fields FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here');
CREATE SCHEMA undeclared_fields;
SET search_path = undeclared_fields;
\set VERBOSITY sqlstate
\pset format unaligned
\pset tuples_only on
CREATE TYPE leaf AS (hidden text, a int);
CREATE TYPE tree AS (n int, secret text, one leaf, many leaf[]);
CREATE TYPE some_leaf AS (a int);
CREATE TYPE some_tree AS (many some_leaf[], one some_leaf, n int);
CREATE FOREIGN TABLE wide (id int, x tree) SERVER undeclared_fields
  OPTIONS (namespace 'undeclared_fields', "table" 't', create_if_missing 'true',
    properties '{"write.delete.mode": "copy-on-write", "write.update.mode": "copy-on-write"}');
CREATE FOREIGN TABLE t (id int, x some_tree) SERVER undeclared_fields OPTIONS (namespace 'undeclared_fields', "table" 't');
CREATE FOREIGN TABLE stored (id int, x jsonb) SERVER undeclared_fields OPTIONS (namespace 'undeclared_fields', "table" 't');
INSERT INTO wide VALUES (1, (1, 's', ('h', 1), ARRAY[('e1', 1), NULL, ('e2', 2)]::leaf[])), (2, NULL);
-- Rows in a file and in memory, and a struct that was NULL.
BEGIN;
INSERT INTO wide VALUES (3, (3, 's3', NULL, ARRAY[(NULL, 3)]::leaf[]));
UPDATE t SET x.n = 10;
UPDATE t SET x.one.a = 20;
SAVEPOINT s;
-- The elements of a changed list cannot be matched with the old ones.
UPDATE t SET x.many = (x).many[3:] WHERE id = 1;
ROLLBACK TO s;
UPDATE t SET x.many[1].a = 2 WHERE id = 1;
ROLLBACK TO s;
-- These lists have no values in undeclared fields.
UPDATE t SET x.many = (x).many || ROW(30)::some_leaf WHERE id > 1;
COMMIT;
TABLE stored ORDER BY id;
-- An assignment by a trigger.
CREATE FUNCTION bump() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.x.n = 11; RETURN NEW; END $$;
CREATE TRIGGER bump BEFORE UPDATE OF id ON t FOR EACH ROW EXECUTE FUNCTION bump();
UPDATE t SET id = 1 WHERE id = 1;
SELECT x FROM stored WHERE id = 1;
-- NULL and an empty list replace everything inside them.
UPDATE t SET x = ROW('{}', NULL, 12) WHERE id = 1;
UPDATE t SET x = NULL WHERE id > 1;
TABLE stored ORDER BY id;
