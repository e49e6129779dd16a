# Prometheus alerting rules for the metrics of sql_exporter.yml.  See ../operating.md.
groups:
  - name: lakefdw
    rules:
      - alert: LakeTableUnreadable
        expr: sql_lakefdw_table{col="unreadable"} > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.table }} cannot be read. See error in lake.table_list."

      - alert: LakeCommitUnresolved
        expr: sql_lakefdw_database{col="unresolved_commits"} > 0
        labels: {severity: critical}
        annotations:
          summary: The outcome of a commit is unknown. Call lake.resolve_commits().

      - alert: LakeMirrorBehind
        expr: sql_lakefdw_mirror{col="broken"} > 0 or sql_lakefdw_mirror{col="lag_seconds"} > 600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.table }} or its subscription is behind. See lake.mirrors."

      # A failing worker restarts, and can look healthy until it fails again.
      - alert: LakeSubscriptionFailing
        expr: increase(sql_lakefdw_database{col="subscription_errors"}[10m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A subscription keeps failing, so its publisher retains WAL. See the server log.

      - alert: LakeMaintenanceBlocked
        expr: sql_lakefdw_health{col="blocked"} > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.table }} is not maintained. See lake.table_health()."

      - alert: LakeMaintenanceFailing
        expr: sql_lakefdw_database{col="failures"} > 0
        for: 90m
        labels: {severity: warning}
        annotations:
          summary: Maintenance keeps failing. See lake.maintenance_log.

      - alert: LakeHistoryLong
        expr: >
          sql_lakefdw_health{col="snapshots"} > 5000
          and ignoring (col) sql_lakefdw_health{col="maintained"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >
            {{ $labels.table }} has so many snapshots that its commits are expensive.
            Check its retention, its branches and long transactions.

      - alert: LakeTableBusy
        expr: sql_lakefdw_health{col="needs_mirror"} > 0
        for: 90m
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.table }} has frequent commits. Batch them, or use a mirror."

      - alert: LakeMetricsStale
        expr: time() - sql_lakefdw_health{col="check_time"} > 600 or absent(sql_lakefdw_health)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Lake tables are not being checked. See the exporter's log and its privileges.
