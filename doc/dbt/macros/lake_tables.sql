{# Lets dbt-postgres build lakefdw tables. #}

{# dbt-postgres does not list foreign tables, and so would create a model's table again on every run. #}
{% macro postgres__list_relations_without_caching(schema_relation) %}
  {% call statement('list_relations_without_caching', fetch_result=True) %}
    SELECT current_database() AS database, relname AS name, nspname AS schema,
      CASE relkind WHEN 'v' THEN 'view' WHEN 'm' THEN 'materialized_view' ELSE 'table' END AS type
    FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
    WHERE nspname ILIKE {{ dbt.string_literal(schema_relation.schema) }}
      AND (relkind IN ('r', 'p', 'v', 'm') OR pg_class.oid IN (
        SELECT ftrelid FROM pg_foreign_table WHERE 'managed=true' = ANY (ftoptions)))
  {% endcall %}
  {{ return(load_result('list_relations_without_caching').table) }}
{% endmacro %}

{# Creates a lake table if the model's meta has the key "iceberg". #}
{% macro postgres__get_create_table_as_sql(temporary, relation, sql) %}
  {% set parameters = config.get('meta', {}).get('iceberg') %}
  {% if temporary or parameters is none %}
    {{ create_table_as(temporary, relation, sql) }}
  {% elif config.get('contract').enforced %}
    {{ exceptions.raise_compiler_error("For a model with a contract, set default_table_access_method instead of meta.iceberg.") }}
  {% else %}
    {{ config.get('sql_header') or '' }}
    CREATE TABLE {{ relation }} USING iceberg
    {% for name, value in parameters.items() %}
      {{ 'WITH (' if loop.first else ',' }} {{ adapter.quote(name) }} = '{{ value | string | replace("'", "''") }}' {{ ')' if loop.last }}
    {% endfor %}
    AS (
      {{ sql }}
    );
  {% endif %}
{% endmacro %}

{# PostgreSQL rejects MERGE on a foreign table.  The strategies merge and microbatch use this. #}
{% macro postgres__get_merge_sql(target, source, unique_key, dest_columns, incremental_predicates=none) %}
  {% set merge = dbt.default__get_merge_sql(target, source, unique_key, dest_columns, incremental_predicates) %}
  {% set header = config.get('sql_header') or '' %}
  {% set lookup %}
    SELECT 1 FROM pg_foreign_table WHERE ftrelid = to_regclass($lakefdw${{ target }}$lakefdw$)
  {% endset %}
  {% if execute and run_query(lookup).rows | length > 0 %}
    {{ header }}
    SELECT lake.merge($lakefdw${{ merge | replace(header, '', 1) }}$lakefdw$);
  {% else %}
    {{ merge }}
  {% endif %}
{% endmacro %}
