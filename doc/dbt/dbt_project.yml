# A dbt package that lets dbt-postgres build lake tables.  See ../clients.md.
name: lakefdw
config-version: 2
