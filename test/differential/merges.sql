-- Heap twins of the versions of a lake table, and their three-way merge.

-- Version 0 is the empty table.  Statements change version -1 through a view.
CREATE TABLE twin (version int DEFAULT -1, k int, p int, v int, n int);
CREATE VIEW draft AS SELECT k, p, v, n FROM twin WHERE version = -1;

CREATE FUNCTION twin_rows(int) RETURNS TABLE (r jsonb) STABLE LANGUAGE sql
AS $$ SELECT to_jsonb(twin) - 'version' FROM twin WHERE version = $1 $$;

CREATE FUNCTION store(int, r jsonb) RETURNS void LANGUAGE sql AS $$
	INSERT INTO twin
	SELECT * FROM jsonb_populate_record(NULL::twin, r || jsonb_build_object('version', $1))
$$;

CREATE FUNCTION gained(old int, new int) RETURNS TABLE (r jsonb) STABLE LANGUAGE sql
AS $$ SELECT * FROM twin_rows(new) EXCEPT ALL SELECT * FROM twin_rows(old) $$;

-- These compare the base, current and incoming versions of a row or value.
CREATE FUNCTION choose_side(b jsonb, c jsonb, i jsonb, on_conflict text) RETURNS jsonb
RETURN CASE WHEN b IS NOT DISTINCT FROM i THEN c
	WHEN b IS NOT DISTINCT FROM c OR on_conflict = 'overwrite' THEN i ELSE c END;

CREATE FUNCTION is_conflict(b jsonb, c jsonb, i jsonb) RETURNS boolean
RETURN b IS DISTINCT FROM i AND c IS DISTINCT FROM b AND c IS DISTINCT FROM i;

-- These two return the rows of the result, and the conflicts as [base, current, incoming].
CREATE FUNCTION merge_by_key(base int, current int, incoming int, key text, on_conflict text)
RETURNS TABLE (result jsonb, conflict jsonb) STABLE LANGUAGE sql AS $$
	SELECT coalesce(merged, choose_side(b, c, i, on_conflict)),
		CASE WHEN coalesce(has_conflict, is_conflict(b, c, i)) THEN jsonb_build_array(b, c, i) END
	FROM (SELECT r -> key AS id, r AS b FROM twin_rows(base)) x
		FULL JOIN (SELECT r -> key AS id, r AS c FROM twin_rows(current)) y USING (id)
		FULL JOIN (SELECT r -> key AS id, r AS i FROM twin_rows(incoming)) z USING (id),
		-- The primary key merges by column, and row ids by row.
		LATERAL (SELECT
				jsonb_object_agg(f, choose_side(b -> f, c -> f, i -> f, on_conflict)) AS merged,
				bool_or(is_conflict(b -> f, c -> f, i -> f)) AS has_conflict
			FROM jsonb_object_keys(b || c || i) f WHERE key = 'k') by_column
$$;

CREATE FUNCTION merge_by_value(base int, current int, incoming int)
RETURNS TABLE (result jsonb, conflict jsonb) STABLE LANGUAGE sql AS $$
	WITH removed AS (SELECT * FROM gained(incoming, base)),
		present AS (SELECT * FROM twin_rows(current))
	SELECT r, NULL::jsonb FROM (TABLE present EXCEPT ALL TABLE removed) kept
	UNION ALL SELECT r, NULL FROM gained(base, incoming)
	UNION ALL SELECT NULL, jsonb_build_array(r, NULL, NULL)
		FROM (TABLE removed EXCEPT ALL TABLE present) missing
$$;

-- If both sides have removed some of several equal rows, these may or may not be the same ones.
CREATE FUNCTION is_ambiguous(base int, current int, incoming int) RETURNS boolean
STABLE LANGUAGE sql AS $$
	SELECT EXISTS (SELECT r FROM gained(incoming, base) INTERSECT SELECT r FROM twin_rows(incoming)
		INTERSECT SELECT r FROM gained(current, base) INTERSECT SELECT r FROM twin_rows(current))
$$;
