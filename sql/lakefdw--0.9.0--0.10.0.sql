-- Changes from version 0.9.0 to version 0.10.0.  CREATE EXTENSION runs this script too.

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION lakefdw UPDATE TO '0.10.0'" to load this file. \quit

-- Names are never looked up in the extension's schema, which may have existed
-- before.  Always write "lake." in this script.
SET LOCAL search_path = pg_catalog, pg_temp;

-- ---- privileges ----

-- ---- cleanup ----

-- ---- dumps and restores ----

-- ---- mirrors ----
