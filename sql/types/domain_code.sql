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

\echo == members of a struct, and the old values of an upsert
CREATE TYPE raw_contact AS (a text);
CREATE TYPE contact AS (a address);
CREATE FOREIGN TABLE card_engine (id int NOT NULL, c raw_contact, a text) SERVER lake OPTIONS (create_if_missing 'true');
INSERT INTO card_engine VALUES (1, ROW('nobody'), 'nobody');
CREATE FOREIGN TABLE cards (id int NOT NULL, c contact, a address) SERVER lake OPTIONS ("table" 'card_engine', primary_key 'id');
INSERT INTO heap (a) SELECT (c).a FROM cards;
INSERT INTO cards (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET c = NULL RETURNING a;

\echo == any reader checks the constraints that call only built-in functions
CREATE TYPE mood AS ENUM ('sad', 'ok');
CREATE TYPE span AS (low int, high int);
CREATE DOMAIN past AS date CHECK (VALUE <= now() AND VALUE::text <> '' AND VALUE < current_date + 1);
CREATE DOMAIN cheerful AS mood CHECK (VALUE IN ('ok') AND coalesce(VALUE, 'ok')::text <> 'sad');
CREATE DOMAIN ordered AS span CHECK ((VALUE).low <= (VALUE).high);
CREATE DOMAIN sneaky AS date CHECK (set_config('application_name', 'taken', false) <> '');
CREATE FUNCTION mood_json(mood) RETURNS json LANGUAGE plpgsql AS $$ BEGIN RAISE 'ran as %', current_user; END $$;
CREATE CAST (mood AS json) WITH FUNCTION mood_json;
CREATE DOMAIN indirect AS mood CHECK (to_json(VALUE) IS NOT NULL);
SELECT format('ALTER TYPE %s OWNER TO regress_author', name)
FROM unnest('{mood, span, past, cheerful, ordered, sneaky, indirect}'::text[]) name \gexec
CREATE FOREIGN TABLE event_engine (id int, at date, m mood, s span) SERVER lake OPTIONS (create_if_missing 'true');
INSERT INTO event_engine VALUES (1, '2000-01-01', 'ok', (1, 2)), (2, '3000-01-01', 'sad', (2, 1));
CREATE FOREIGN TABLE events (id int, at past, m cheerful, s ordered) SERVER lake OPTIONS ("table" 'event_engine');
CREATE FOREIGN TABLE traps (at sneaky, m indirect) SERVER lake OPTIONS ("table" 'event_engine');
GRANT SELECT ON events, traps TO PUBLIC;
SET ROLE regress_reader;
SELECT id, at = '2000-01-01', m, s FROM events WHERE id = 1;
SELECT at FROM events;
SELECT at, count(*) FROM events GROUP BY 1;
SELECT m FROM events;
SELECT s FROM events;
SELECT at FROM traps;
SELECT m FROM traps;
RESET ROLE;

\echo == the code of another role does not use the search path of its reader
CREATE FUNCTION has_safe_path() RETURNS boolean LANGUAGE sql RETURN current_setting('search_path') = 'pg_catalog, pg_temp';
CREATE DOMAIN guarded AS int CHECK (has_safe_path());
CREATE FOREIGN TABLE paths (id guarded) SERVER lake OPTIONS ("table" 'engine');
GRANT SELECT ON paths TO PUBLIC;
SET ROLE regress_reader;
TABLE paths;
RESET ROLE;
ALTER DOMAIN guarded OWNER TO regress_author;
TABLE paths;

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
