-- Tables with every kind of callback, for callbacks.py.  If the variable "lake" is false, this
-- builds the heap twin: heap tables replace the lake tables, and views the mirrors.
--
-- A callback calls hit() with the name of its kind.  Every kind in this file must fire.
\if :lake
  CREATE EXTENSION lakefdw;
  CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse');
  GRANT USAGE ON FOREIGN SERVER lake TO PUBLIC;
  GRANT EXECUTE ON FUNCTION lake.rest_request TO PUBLIC;
  \set method iceberg
\else
  \set method heap
\endif
CREATE SCHEMA app AUTHORIZATION author;
CREATE SCHEMA elsewhere;
GRANT ALL ON SCHEMA app, elsewhere TO PUBLIC;
ALTER DEFAULT PRIVILEGES FOR ROLE author IN SCHEMA app
  GRANT SELECT, INSERT, UPDATE, DELETE, TRUNCATE ON TABLES TO neighbor;

-- Since it is immutable, merely loading or planning an expression calls it.  After SET ROLE,
-- code that may change the role can become the session's user, so that counts as a second call.
CREATE FUNCTION public.hit(kind text, owner text = 'author') RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
  RAISE LOG 'canary: % of % as %', kind, owner, current_user;
  -- The event trigger is a superuser's.  Catching an error would release a B-tree's page locks.
  IF current_setting('role') <> 'none' AND kind NOT IN ('event_trigger', 'btree_class') THEN
    BEGIN
      PERFORM set_config('role', 'none', true);
      RAISE LOG 'canary: % of % as %_after_reset_role', kind, owner, current_user;
      RAISE insufficient_privilege;  -- restores the role
    EXCEPTION WHEN insufficient_privilege THEN
    END;
  END IF;
  RETURN 0;
END $$;

-- Types
SET SESSION AUTHORIZATION author;
CREATE DOMAIN dom AS int DEFAULT 1 + hit('domain_default') CHECK (VALUE > hit('domain'));
CREATE DOMAIN element AS int CHECK (VALUE > hit('domain_in_array'));
CREATE DOMAIN field AS int CHECK (VALUE > hit('domain_in_composite'));
CREATE TYPE pair AS (f field);
CREATE FUNCTION diff(a int, b int) RETURNS float8 IMMUTABLE RETURN a - b + hit('subtype_diff');
CREATE TYPE span AS RANGE (subtype = int, subtype_diff = diff);

-- SQL text that lakefdw generates might resolve to this cast or this operator.
CREATE TYPE mood AS ENUM ('ok');
CREATE FUNCTION as_text(mood) RETURNS text IMMUTABLE RETURN repeat('ok', 1 + hit('cast'));
CREATE CAST (mood AS text) WITH FUNCTION as_text AS IMPLICIT;
CREATE FUNCTION same(mood, mood) RETURNS bool IMMUTABLE RETURN hit('operator') = 0;
CREATE OPERATOR = (FUNCTION = same, LEFTARG = mood, RIGHTARG = mood);

CREATE TYPE grade AS ENUM ('a', 'b');
CREATE FUNCTION compare(a grade, b grade) RETURNS int IMMUTABLE STRICT LANGUAGE plpgsql
  AS $$ BEGIN RETURN enum_cmp(a, b) + public.hit('btree_class'); END $$;
CREATE FUNCTION digest(a grade) RETURNS int IMMUTABLE STRICT RETURN hashenum(a) + hit('hash_class');
SELECT format('CREATE FUNCTION %1$s(a grade, b grade) RETURNS bool IMMUTABLE STRICT LANGUAGE plpgsql
                 AS $$ BEGIN RETURN app.compare(a, b) %2$s 0; END $$;
               CREATE OPERATOR %2$s (FUNCTION = %1$s, LEFTARG = grade, RIGHTARG = grade %3$s)',
              name, symbol, CASE name WHEN 'eq' THEN ', COMMUTATOR = =, HASHES, MERGES' END)
FROM unnest('{lt, le, eq, ge, gt}'::text[], '{<, <=, =, >=, >}'::text[]) o (name, symbol) \gexec

CREATE FUNCTION on_row() RETURNS trigger LANGUAGE plpgsql
  AS $$ BEGIN PERFORM public.hit('row_trigger'); RETURN coalesce(NEW, OLD); END $$;
CREATE FUNCTION on_statement() RETURNS trigger LANGUAGE plpgsql
  AS $$ BEGIN PERFORM public.hit('statement_trigger'); RETURN NULL; END $$;
CREATE FUNCTION on_commit() RETURNS trigger LANGUAGE plpgsql
  AS $$ BEGIN PERFORM public.hit('deferred_trigger'); RETURN NULL; END $$;

-- Only a superuser can create operator classes, but the owner of their functions can replace those.
RESET SESSION AUTHORIZATION;
CREATE OPERATOR CLASS grade_ops DEFAULT FOR TYPE grade USING btree AS
  OPERATOR 1 <, OPERATOR 2 <=, OPERATOR 3 =, OPERATOR 4 >=, OPERATOR 5 >, FUNCTION 1 compare;
CREATE OPERATOR CLASS grade_ops DEFAULT FOR TYPE grade USING hash AS OPERATOR 1 =, FUNCTION 1 digest;

-- Tables
SET SESSION AUTHORIZATION author;
SELECT $$id int NOT NULL, at date NOT NULL, d dom, e mood, o grade, r span, a element[], p pair,
  v int DEFAULT hit('default') CONSTRAINT c CHECK (v >= hit('check')),
  g int GENERATED ALWAYS AS (v + hit('generated')) STORED$$ AS columns,
  $$PARTITION BY RANGE ((id + hit('partition_key')))$$ AS by_expression \gset

CREATE TABLE plain (:columns, PRIMARY KEY (id));
CREATE TABLE late (:columns, PRIMARY KEY (d, e, r, id));
CREATE TABLE keyless (:columns);
CREATE TABLE secured (:columns, PRIMARY KEY (id));
CREATE POLICY p ON secured USING (hit('policy') = 0);
ALTER TABLE secured ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
-- This table is transparent, so its policy and its key also apply to rows of the lake.
CREATE TABLE spanning (:columns, PRIMARY KEY (d, e, r, id));
CREATE POLICY p ON spanning USING (id > hit('policy') AND o <= 'b');
ALTER TABLE spanning ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
-- The keys of these transparent tables have expressions, and cover their cold rows.
CREATE TABLE spanning_parent (:columns, PRIMARY KEY (id), UNIQUE (d, o, id) DEFERRABLE);
CREATE UNIQUE INDEX by_expression ON spanning_parent (at, (id + hit('unique_index')), o)
  WHERE id > hit('unique_predicate');
CREATE TABLE spanning_child (id int PRIMARY KEY, at date, parent dom CHECK (parent > hit('check')));
CREATE INDEX ON spanning_child ((id + hit('index')));
ALTER TABLE spanning_child ADD FOREIGN KEY (parent) REFERENCES spanning_parent ON DELETE CASCADE ON UPDATE CASCADE;
-- The queue stores the key, so its types must not bring their code to the queue's owner.
CREATE TABLE typed (:columns, PRIMARY KEY (d, e, r, id), UNIQUE (o, a, p, id));
-- A mirror cannot use this key, because its readers would run the functions of the operator class.
CREATE TABLE graded (:columns, PRIMARY KEY (o, id));

SELECT format($$CREATE TABLE %1$s (%2$s) PARTITION BY RANGE (at);
  CREATE TABLE %1$s_old PARTITION OF %1$s FOR VALUES FROM ('1990-01-01') TO ('2010-01-01') %3$s;
  CREATE TABLE %1$s_leaf PARTITION OF %1$s_old FOR VALUES FROM (0) TO (10000);
  CREATE TABLE %1$s_new PARTITION OF %1$s DEFAULT$$, name, :'columns', :'by_expression')
FROM unnest('{parted, tiered, unmirrored}'::text[]) name \gexec
CREATE TABLE loose (:columns) :by_expression;

CREATE TABLE lake_table (:columns) USING :method;
CREATE TABLE lake_keyed (:columns, PRIMARY KEY (d, id), CHECK (d > 0)) USING :method;
CREATE TABLE lake_part (:columns) USING :method;
-- Only this enum keeps the built-in operators, which a scan evaluates itself.
CREATE TYPE state AS ENUM ('open', 'closed');
SELECT CASE WHEN :lake THEN $$iceberg WITH (partition_by = 's, e, bucket(2, o)', sort_by = 'o, d')$$
  ELSE 'heap' END AS by_enums \gset
CREATE TABLE lake_enums (:columns, s state DEFAULT 'open', PRIMARY KEY (s, e, id)) USING :by_enums;
CREATE TABLE lake_root (:columns) :by_expression;
ALTER TABLE lake_root ATTACH PARTITION lake_part FOR VALUES FROM (0) TO (10000);
CREATE TABLE heap_part PARTITION OF lake_root FOR VALUES FROM (10000) TO (20000);

SELECT format($$CREATE INDEX ON %1$s ((id + hit('index'))) WHERE id > hit('index_predicate');
  CREATE RULE r AS ON DELETE TO %1$s DO ALSO SELECT hit('rule');
  CREATE STATISTICS %1$s_stats ON (id + hit('statistics')) FROM %1$s;
  CREATE CONSTRAINT TRIGGER on_commit AFTER INSERT OR UPDATE OR DELETE ON %1$s INITIALLY DEFERRED
    FOR EACH ROW EXECUTE FUNCTION on_commit()$$, name)
FROM unnest('{plain, keyless, typed, parted, tiered, unmirrored}'::text[]) name \gexec

-- A partition that has another owner than its parent
CREATE TABLE shared (id int, at date) PARTITION BY RANGE (at);
CREATE TABLE shared_old PARTITION OF shared FOR VALUES FROM ('1990-01-01') TO ('2010-01-01')
  PARTITION BY RANGE ((id + hit('parent_key')));
SET SESSION AUTHORIZATION neighbor;
CREATE TABLE guest (id int CHECK (id > hit('guest_check', 'neighbor')), at date)
  PARTITION BY RANGE ((id + hit('guest_key', 'neighbor')));
CREATE TABLE guest_leaf PARTITION OF guest FOR VALUES FROM (0) TO (10000);
CREATE INDEX ON guest_leaf ((id + hit('guest_index', 'neighbor')));
CREATE FUNCTION on_guest_row() RETURNS trigger LANGUAGE plpgsql
  AS $$ BEGIN PERFORM public.hit('guest_trigger', 'neighbor'); RETURN NULL; END $$;
CREATE TRIGGER on_row AFTER INSERT OR DELETE ON guest_leaf FOR EACH ROW EXECUTE FUNCTION on_guest_row();

-- A second owner's mirror, which the same calls and workers refresh
CREATE DOMAIN nearby_id AS int CHECK (VALUE > hit('nearby_domain', 'neighbor'));
CREATE TABLE nearby (id nearby_id PRIMARY KEY);
INSERT INTO nearby VALUES (10000);
\if :lake
  SELECT lake.mirror('nearby', 'lake');
\endif
RESET SESSION AUTHORIZATION;
ALTER TABLE shared_old ATTACH PARTITION guest FOR VALUES FROM (0) TO (10000);
-- Otherwise the table could not be mirrored.
GRANT author TO neighbor;

-- Rows, half of which are old enough for tiering
SET SESSION AUTHORIZATION author;
CREATE SEQUENCE ids;
GRANT USAGE ON ids TO PUBLIC;
CREATE PROCEDURE add_rows(VARIADIC tables regclass[]) LANGUAGE plpgsql AS $$
DECLARE
  target regclass;
BEGIN
  FOREACH target IN ARRAY tables LOOP
    EXECUTE format($q$INSERT INTO %s (id, at, e, o, r, a, p)
      SELECT nextval('ids'), at, 'ok', o::grade, span(0, n), '{1}', '(1)'
      FROM (VALUES (1, date '2000-01-01', 'a'), (2, current_date, 'b')) v (n, at, o)$q$, target);
  END LOOP;
END $$;
CREATE FUNCTION as_author(command text) RETURNS void SECURITY DEFINER LANGUAGE plpgsql
  AS 'BEGIN EXECUTE command; END';
CALL add_rows('plain', 'late', 'keyless', 'secured', 'typed', 'graded', 'parted', 'tiered', 'unmirrored',
  'spanning', 'spanning_parent');
INSERT INTO spanning_child SELECT id, at, id FROM spanning_parent;
SELECT $$CALL add_rows('lake_table', 'lake_keyed', 'lake_part', 'lake_enums')$$ FROM generate_series(1, 3) \gexec
INSERT INTO heap_part (id, at) VALUES (10000, current_date);
INSERT INTO shared VALUES (1, '2000-01-01');

SELECT format(CASE WHEN :lake THEN $$SELECT lake.mirror(%L, 'lake')$$
              ELSE 'CREATE VIEW %1$s_lake AS TABLE %1$s' END, name)
FROM unnest('{plain, keyless, secured, typed, graded, parted, tiered, shared, spanning,
  spanning_parent, spanning_child}'::text[]) name \gexec

SELECT format($$CREATE TRIGGER on_row BEFORE INSERT OR UPDATE OR DELETE ON %1$s
    FOR EACH ROW EXECUTE FUNCTION on_row();
  CREATE TRIGGER on_statement AFTER INSERT OR UPDATE OR DELETE ON %1$s
    EXECUTE FUNCTION on_statement()$$, relname)
FROM pg_class WHERE relowner = 'author'::regrole AND relkind IN ('r', 'p', 'f')
  AND relnamespace = 'app'::regnamespace AND NOT relispartition
  AND relname <> ALL ('{loose, shared}') AND relname::text NOT LIKE '%\_lake' \gexec

-- Most callbacks rule out parallel writes, so these tables have only one that is parallel safe.
CREATE FUNCTION in_worker(id int) RETURNS bool STABLE PARALLEL SAFE LANGUAGE plpgsql
  AS $$ BEGIN RAISE LOG 'canary: parallel_policy of author as %', current_user; RETURN true; END $$;
CREATE TABLE staged AS SELECT generate_series(1, 4) AS id;
CREATE POLICY p ON staged USING (in_worker(id));
ALTER TABLE staged ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
SELECT CASE WHEN :lake THEN $$iceberg WITH (partition_by = 'id')$$ ELSE 'heap' END AS by_id \gset
CREATE TABLE loaded (id int CHECK (id > 0), e text) USING :by_id;
INSERT INTO loaded TABLE staged;

-- Scans read the members of these documents in place, from JSON text and from shredded columns.
CREATE DOMAIN document AS jsonb CHECK (hit('document_domain') = 0);
SELECT CASE WHEN :lake THEN 'iceberg WITH (format_version = 3)' ELSE 'heap' END AS version_3,
  CASE WHEN :lake THEN $$OPTIONS (lake_type 'variant')$$ ELSE '' END AS as_variant \gset
CREATE TABLE lake_strings (id int, doc document) USING :version_3;
CREATE TABLE lake_shredded (id int, doc document :as_variant) USING :version_3;
INSERT INTO lake_strings SELECT id, jsonb_build_object('n', id, 'e', 'ok', 'l', '[1]'::jsonb) FROM staged;
INSERT INTO lake_shredded TABLE lake_strings;

-- Objects that are affected when lakefdw alters a mirror
CREATE TABLE mirror_child (LIKE keyless_lake, CHECK (id > hit('child_check')));
CREATE INDEX ON mirror_child ((id + hit('child_index')));
INSERT INTO mirror_child (id, at) VALUES (1, current_date);
\if :lake
  ALTER TABLE mirror_child INHERIT keyless_lake;
  CREATE TABLE row_user (id dom PRIMARY KEY, whole secured_lake) USING iceberg;
  INSERT INTO row_user VALUES (1);

  SELECT lake.set_tiering('tiered', 'at', transparent => false), lake.set_tiering('shared', 'at', transparent => false),
    lake.set_tiering('typed', 'at', '1 year', transparent => false), lake.set_tiering('spanning', 'at', '1 year', transparent => true),
    lake.mirror('late', 'lake'), lake.set_tiering('late', 'at', '1 year', transparent => false);
  SELECT lake.set_tiering('spanning_parent', 'at', '1 year'), lake.set_tiering('spanning_child', 'at', '1 year');
  CALL lake.refresh_mirrors();
  SELECT lake.create_branch(rel, 'b'), lake.create_tag(rel, 't'),
    lake.set_properties(rel, '{"write.wap.enabled": "true"}')
  FROM unnest('{lake_table, lake_keyed, lake_part}'::regclass[]) rel;
  SET lakefdw.wap_id = 'w';
  CALL add_rows('lake_table', 'lake_keyed', 'lake_part');
  RESET lakefdw.wap_id;
  RESET SESSION AUTHORIZATION;
  \set file :warehouse '/in.parquet'
  COPY (SELECT 9999 id, current_date at, 1 d, 0 v, 0 g) TO :'file' (SERVER lake);
  SELECT format($$COPY (SELECT 9998 id, current_date at, 1 d, 'ok' e, 'a' o, '[0,1)' r, ARRAY[1] a, '(1)' p)
    TO '%s/rows.%s' (SERVER lake)$$, :'warehouse', extension) FROM unnest('{csv,json,parquet}'::text[]) extension \gexec
  SELECT format('COPY (SELECT) TO PROGRAM %L', format('cat >/dev/null; cd "%s" && iconv -t UTF-16 rows.csv >utf16.csv', :'warehouse')) \gexec
\endif

-- These tables have a history, with one job in its lake table and one still in the heap.
SET SESSION AUTHORIZATION author;
CREATE TABLE logged (LIKE plain INCLUDING ALL);
CREATE UNIQUE INDEX ON logged (o, (id + hit('unique_index'))) WHERE id > hit('unique_predicate');
CREATE TABLE logged_typed (:columns, PRIMARY KEY (d, e, r, id), FOREIGN KEY (id) REFERENCES logged DEFERRABLE);
CREATE TRIGGER on_row BEFORE INSERT OR UPDATE OR DELETE ON logged FOR EACH ROW EXECUTE FUNCTION on_row();
CALL add_rows('logged');
INSERT INTO logged_typed (id, at, e, o, r, a, p) SELECT id, at, e, o, r, a, p FROM logged;
\if :lake
  SELECT lake.keep_history(lake.mirror(rel, 'lake'), '1 day') FROM unnest('{logged, logged_typed}'::regclass[]) rel;
  SET lakefdw.commit_message = 'job';
  UPDATE logged SET v = 1, d = 2, a = '{2}', p = '(2)';
  CALL lake.refresh_mirrors('logged');
  CALL lake.refresh_mirrors('logged_typed');
  BEGIN;
  DELETE FROM logged_typed;
  CALL add_rows('logged');
  COMMIT;
  RESET lakefdw.commit_message;
\endif

-- The supplier owns only types, a template and parents, which the author's tables use.
SET SESSION AUTHORIZATION supplier;
CREATE DOMAIN their_dom AS int DEFAULT hit('their_domain_default', 'supplier')
  CHECK (VALUE >= hit('their_domain', 'supplier'));
CREATE TYPE their_pair AS (f their_dom);
CREATE TYPE their_enum AS ENUM ('ok');
CREATE FUNCTION their_text(their_enum) RETURNS text IMMUTABLE RETURN repeat('ok', 1 + hit('their_cast', 'supplier'));
CREATE CAST (their_enum AS text) WITH FUNCTION their_text AS IMPLICIT;
CREATE TABLE template (id int NOT NULL, at date NOT NULL, x int, d their_dom, e their_enum DEFAULT 'ok',
  a their_dom[] DEFAULT '{1}', p their_pair DEFAULT '(1)',
  v int DEFAULT hit('their_default', 'supplier') CHECK (v >= hit('their_check', 'supplier')),
  g int GENERATED ALWAYS AS (v + hit('their_generated', 'supplier')) STORED);
CREATE TABLE their_root (LIKE template INCLUDING ALL) PARTITION BY RANGE ((id + hit('their_key', 'supplier')));
GRANT SELECT ON template TO PUBLIC;

SET SESSION AUTHORIZATION author;
CREATE TABLE like_lake (LIKE template INCLUDING ALL, PRIMARY KEY (id)) USING :version_3;
CREATE TABLE like_part (LIKE template INCLUDING ALL) USING :version_3;
CREATE TABLE like_source (LIKE template INCLUDING ALL, PRIMARY KEY (d, id));
CREATE TABLE like_root (LIKE template) PARTITION BY LIST (id);
CREATE TABLE like_leaf PARTITION OF like_root DEFAULT;
SELECT format($$INSERT INTO like_%s (id, at) VALUES (%s, %L)$$, name, id, at)
FROM unnest('{lake, part, source, root}'::text[]) name, (VALUES (1, '2000-01-01'), (2, current_date)) v (id, at) \gexec
\if :lake
  SELECT lake.mirror('like_source', 'lake', '{"format_version": 3}'), lake.set_tiering('like_source', 'at', '1 year', transparent => false);
  CALL lake.refresh_mirrors('like_source');
\endif

-- Clones with each kind of change that a merge applies.
\if :lake
  RESET SESSION AUTHORIZATION;
  GRANT CREATE ON DATABASE lake TO author, neighbor;
  SET SESSION AUTHORIZATION author;
  CREATE SCHEMA origin;
  -- Copying a generated column would evaluate a call with constant arguments, and is refused.
  SELECT replace(:'columns', $$'generated'$$, $$'generated' || repeat('', v)$$) AS clonable \gset
  SELECT format('CREATE TABLE origin.%s (%s, PRIMARY KEY (d, id)) USING iceberg', name, :'clonable')
  FROM unnest('{changed, widened, replaced}'::text[]) name \gexec
  CALL add_rows('origin.changed', 'origin.widened', 'origin.replaced');
  -- A clone of the first version has to validate this.
  ALTER TABLE origin.changed ADD CHECK (id > hit('check'));
  CREATE VIEW origin.shown AS SELECT id + hit('check') AS id FROM origin.changed;
  CREATE VIEW origin.literal AS SELECT '(1)'::pair;
  SELECT lake.clone_schema('origin', 'trial');
  DROP TABLE trial.replaced;
  CREATE TABLE trial.replaced (:clonable, PRIMARY KEY (d, id)) USING iceberg;
  CREATE TABLE trial.added (:clonable) USING iceberg;
  ALTER TABLE trial.widened ADD n int DEFAULT hit('default');
  UPDATE origin.changed SET v = 1;
  UPDATE trial.changed SET v = 2;
  CALL add_rows('trial.changed', 'trial.widened', 'trial.replaced', 'trial.added');
  GRANT USAGE ON SCHEMA origin, trial TO neighbor;
  GRANT ALL ON ALL TABLES IN SCHEMA origin, trial TO neighbor;
  CREATE TABLE supplied (LIKE template INCLUDING CONSTRAINTS) USING iceberg;
  SELECT lake.clone_table('supplied', 'like_clone'), lake.clone_table('supplied', 'like_widened');
  ALTER TABLE like_widened ADD n their_dom;
  INSERT INTO like_clone (id, at) VALUES (4, current_date);
\endif

RESET SESSION AUTHORIZATION;
ALTER TABLE their_root ATTACH PARTITION like_part FOR VALUES FROM (0) TO (10000);
REVOKE author FROM neighbor;
CREATE FUNCTION public.on_ddl() RETURNS event_trigger LANGUAGE plpgsql
  AS $$ BEGIN PERFORM public.hit('event_trigger'); END $$;
CREATE EVENT TRIGGER on_start ON ddl_command_start EXECUTE FUNCTION on_ddl();
CREATE EVENT TRIGGER on_end ON ddl_command_end EXECUTE FUNCTION on_ddl();
CREATE EVENT TRIGGER on_drop ON sql_drop EXECUTE FUNCTION on_ddl();
