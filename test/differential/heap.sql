-- The procedures of lake.sql, for heap tables.

CREATE PROCEDURE create_table(name text, scale integer, server text, options text)
LANGUAGE sql AS $$
	SELECT run(format('CREATE TABLE %I %s', name, column_list(scale)))
$$;

CREATE PROCEDURE create_table_like(name text, model regclass, options text, server text)
LANGUAGE sql AS $$
	SELECT run(format('CREATE TABLE %I (LIKE %s)', name, model))
$$;

CREATE PROCEDURE create_document_table(name text, column_options text, server text, options text)
LANGUAGE sql AS $$
	SELECT run(format('CREATE TABLE %I (id integer, part integer, doc jsonb)', name))
$$;

CREATE PROCEDURE create_keyed_table(name text, columns text, key text, server text, options text,
	is_managed boolean)
LANGUAGE sql AS $$
	SELECT run(format('CREATE TABLE %I (%s, PRIMARY KEY (%s))', name, columns, key))
$$;

CREATE PROCEDURE create_hudi_table(name text, columns text, key text, properties text)
LANGUAGE sql AS $$
	CALL create_keyed_table(name, columns, key, NULL, NULL, false)
$$;

CREATE PROCEDURE drop_table(name text) LANGUAGE sql AS $$
	SELECT run(format('DROP TABLE %s CASCADE', name::regclass))
$$;

CREATE PROCEDURE create_mirror(name text) LANGUAGE sql AS $$
	SELECT run(format('CREATE VIEW %I AS TABLE %I', name || '_lake', name))
$$;

CREATE PROCEDURE create_alias(name text, server text) LANGUAGE sql AS $$
	SELECT run(format('CREATE VIEW %I AS TABLE %I', name || '_alias', name))
$$;

CREATE PROCEDURE create_raw_alias(name text, server text) LANGUAGE sql AS $$
	SELECT run(format('CREATE VIEW %I AS TABLE %I', name || '_raw', name))
$$;

CREATE PROCEDURE overwrite_rows(name text, query text, condition text) LANGUAGE sql AS $$
	SELECT run(format('DELETE FROM %I WHERE %s; INSERT INTO %1$I %3$s', name, condition, query))
$$;

CREATE PROCEDURE create_tag(name text) LANGUAGE sql AS $$
	SELECT run(format('CREATE TABLE %I AS TABLE %I', name || '_tag', name))
$$;

-- Fires no triggers.
CREATE PROCEDURE restore_tag(name text) LANGUAGE sql
SET session_replication_role = replica AS $$
	SELECT run(format('DELETE FROM %I; INSERT INTO %1$I TABLE %I', name, name || '_tag'))
$$;

CREATE PROCEDURE save_version(name text, label text) LANGUAGE sql AS $$
	SELECT run(format('CREATE TABLE %I AS TABLE %I', label, name))
$$;

CREATE PROCEDURE restore_version(name text, label text) LANGUAGE sql
SET session_replication_role = replica AS $$
	SELECT run(format('DELETE FROM %I; INSERT INTO %1$I TABLE %I', name, label))
$$;

CREATE FUNCTION changes_since(model anyelement, label text, OUT item text, OUT added bigint)
RETURNS SETOF record LANGUAGE plpgsql AS $$
BEGIN
	RETURN QUERY EXECUTE format('SELECT item, sum(n) FROM (SELECT x::text, 1 FROM %s x
		UNION ALL SELECT x::text, -1 FROM %I x) c (item, n) GROUP BY 1 HAVING sum(n) <> 0',
		pg_typeof(model), label);
END $$;

CREATE PROCEDURE keep_history(name text) LANGUAGE sql AS '';

CREATE PROCEDURE save_instant(name text, label text) LANGUAGE sql AS 'CALL save_version(name, label)';

CREATE PROCEDURE restore_instant(name text, label text) LANGUAGE sql AS 'CALL restore_version(name, label)';

CREATE FUNCTION changes_after(model anyelement, label text, OUT item text, OUT added bigint)
RETURNS SETOF record LANGUAGE sql AS 'SELECT * FROM changes_since(model, label)';

CREATE FUNCTION run_merge(command text, OUT total bigint) LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE command;
	GET DIAGNOSTICS total = ROW_COUNT;
END $$;
