-- The values of other engines are checked against all constraints of a domain, or are not returned.
\pset format unaligned
\pset tuples_only on
\set VERBOSITY terse
SET client_min_messages = warning;
CREATE SCHEMA domain_code;
SET search_path = domain_code;
CREATE ROLE regress_author;
CREATE ROLE regress_reader;
GRANT USAGE ON SCHEMA domain_code TO PUBLIC;

-- This stands for the function of an extension.
CREATE FUNCTION size(text) RETURNS int IMMUTABLE STRICT LANGUAGE internal AS 'textlen';
CREATE FUNCTION is_address(text) RETURNS boolean IMMUTABLE STRICT LANGUAGE plpgsql AS $$
BEGIN
  ASSERT current_user = 'regress_author';
  RETURN $1 ~ '@';
END $$;
CREATE DOMAIN short AS text CHECK (size(VALUE) < 4);
CREATE DOMAIN address AS text CHECK (is_address(VALUE));
CREATE DOMAIN recent AS text CHECK (VALUE <> current_setting('application_name'));
ALTER DOMAIN address OWNER TO regress_author;
CREATE FOREIGN TABLE engine (id int, s text, a text, list text[]) SERVER lake OPTIONS (create_if_missing 'true');
INSERT INTO engine VALUES (1, 'ok', 'a@b', '{a@b}'), (2, 'too long', 'nobody', '{a@b,nobody}');
CREATE FOREIGN TABLE t (id int, s short, a address, list address[]) SERVER lake OPTIONS ("table" 'engine');
CREATE TABLE heap (LIKE t);
GRANT SELECT ON t TO PUBLIC;
SELECT * FROM t WHERE id = 1;
INSERT INTO heap (s) SELECT s FROM t;
SELECT a FROM t;
SELECT a, count(*) FROM t GROUP BY 1;
SELECT list FROM t;

CREATE DOMAIN trusted AS text CHECK (length(VALUE) < 4 AND VALUE <> current_user);
CREATE FOREIGN TABLE of_superuser (s trusted) SERVER lake OPTIONS ("table" 'engine');
TABLE of_superuser;

\echo == another role runs no code of the author
SET ROLE regress_reader;
SELECT s FROM t;
SELECT id, s FROM t WHERE id = 1;
SELECT a FROM t WHERE id = 1;
RESET ROLE;
CREATE FOREIGN TABLE base (id int, a text) SERVER lake OPTIONS ("table" 'engine');
GRANT SELECT ON base TO PUBLIC;
SET ROLE regress_reader;
SELECT a FROM base WHERE id = 1;
RESET ROLE;

\echo == a table that PostgreSQL writes stays readable
CREATE FOREIGN TABLE own (a address, r recent) SERVER lake OPTIONS (create_if_missing 'true');
CREATE FOREIGN TABLE own_engine (a text, r text) SERVER lake OPTIONS ("table" 'own');
GRANT SELECT ON own TO PUBLIC;
INSERT INTO own_engine VALUES ('a@b', 'later');
SET application_name = later;
SET ROLE regress_reader;
TABLE own;
RESET ROLE;
TABLE own;
DROP SCHEMA domain_code CASCADE;
DROP ROLE regress_author, regress_reader;
