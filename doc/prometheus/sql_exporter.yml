# Metrics of lakefdw, for prometheus-sql-exporter.  See ../operating.md.
# A query becomes the metric sql_<name>, and each of its values has the label col="<value>".
jobs:
  - name: lakefdw
    interval: 1m
    connections:                    # one for each database with the extension
      - postgres://monitor@/shop?sslmode=disable
    startup_sql:
      - SET statement_timeout = '50s'
    queries:
      - name: lakefdw_table
        help: The current version of each lake table
        labels: [table]
        values: [unreadable, rows, bytes, last_commit_time]
        allow_zero_rows: true
        query: |
          SELECT format('%I.%I', schema_name, table_name) AS table,
            (error IS NOT NULL)::int AS unreadable,
            coalesce(rows::float8, 'NaN') AS rows, coalesce(size::float8, 'NaN') AS bytes,
            coalesce(date_part('epoch', last_commit), 'NaN') AS last_commit_time
          FROM lake.table_list

      # If a query fails, the exporter repeats its last result.  check_time reveals that.
      - name: lakefdw_health
        help: The files, history and maintenance of each Iceberg or Delta table
        labels: [table]
        values: [data_files, small_files, delete_files, snapshots, history_seconds, maintained,
                 blocked, needs_mirror, check_time]
        allow_zero_rows: true
        query: |
          WITH readable AS MATERIALIZED (
            SELECT rel, schema_name, table_name FROM lake.table_list
            WHERE error IS NULL AND format IN ('iceberg', 'delta')
              AND has_table_privilege(rel, 'SELECT'))
          SELECT format('%I.%I', schema_name, table_name) AS table,
            data_files, small_files, delete_files, snapshots,
            coalesce(date_part('epoch', now() - history_since), 0) AS history_seconds,
            maintenance_enabled::int AS maintained,
            (maintenance_enabled AND maintenance_blocked_by IS NOT NULL)::int AS blocked,
            ('use_mirror' = ANY (recommended_actions))::int AS needs_mirror,
            date_part('epoch', now()) AS check_time
          FROM readable, lake.table_health(rel)

      - name: lakefdw_mirror
        help: The state of each mirror, including the subscription of its source
        labels: [table]
        values: [broken, lag_seconds, queued_rows]
        allow_zero_rows: true
        query: |
          SELECT mirror::text AS table, (state NOT IN ('active', 'copying'))::int AS broken,
            coalesce(date_part('epoch', lag), 0) AS lag_seconds,
            coalesce(queued_rows, 0) AS queued_rows
          FROM lake.mirrors

      - name: lakefdw_database
        help: Maintenance failures in the last hour, unknown commit outcomes, and replication errors
        values: [failures, unresolved_commits, subscription_errors]
        query: |
          SELECT
            (SELECT count(*) FROM lake.maintenance_log
             WHERE status = 'failed' AND started_at > now() - interval '1 hour') AS failures,
            (SELECT count(*) FROM lake.external_commits
             WHERE started_at < now() - interval '5 minutes') AS unresolved_commits,
            (SELECT coalesce(sum(value::bigint), 0)::float8
             FROM pg_stat_subscription_stats t JOIN pg_subscription s ON s.oid = subid
               JOIN jsonb_each_text(to_jsonb(t)) ON key LIKE '%error_count'
               JOIN pg_database d ON d.oid = subdbid
             WHERE datname = current_database()) AS subscription_errors
