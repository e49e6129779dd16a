-- Changes from version 0.10.0 to version 0.11.0.  They need neither the lake nor a scan of a user's
-- table, since lake tables are unavailable until this script has run.

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION lakefdw UPDATE TO '0.11.0'" to load this file. \quit

-- Names are never looked up in the extension's schema, which may have existed
-- before.  Always write "lake." in this script.
SET LOCAL search_path = pg_catalog, pg_temp;
