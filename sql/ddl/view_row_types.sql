-- CREATE OR REPLACE VIEW can add attributes to a row type, which lake tables and mirrors follow.
\getenv work LAKE_WORK
CREATE SERVER view_row_types FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA view_row_types;
SET search_path = view_row_types;
CREATE VIEW report AS SELECT 1 AS total;
CREATE TABLE archive USING iceberg WITH (server = 'view_row_types') AS SELECT r AS entry, ARRAY[r] AS entries FROM report r;
CREATE TABLE source (id int PRIMARY KEY, entry report);
INSERT INTO source SELECT 1, r FROM report r;
SELECT lake.mirror('source', 'view_row_types', name => 'mirrored');

CREATE OR REPLACE VIEW report AS SELECT 10 AS total, 2 AS tax;
INSERT INTO archive SELECT r, ARRAY[r] FROM report r;
SELECT * FROM archive ORDER BY 1;
INSERT INTO source SELECT 2, r FROM report r;
SELECT * FROM mirrored ORDER BY 1;
CALL lake.refresh_mirrors('mirrored');
SELECT * FROM mirrored ORDER BY 1;

-- A view whose columns stay the same leaves the table alone.
SELECT count(DISTINCT schema_id) FROM lake.schemas('archive');
CREATE OR REPLACE VIEW report AS SELECT 20 AS total, 4 AS tax;
SELECT count(DISTINCT schema_id) FROM lake.schemas('archive');

SET client_min_messages = warning;
DROP SCHEMA view_row_types CASCADE;
DROP SERVER view_row_types;
