{# Lets dbt-postgres build lakefdw tables.  Copy this file to your project's macros directory. #}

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
{% macro get_create_table_as_sql(temporary, relation, sql) %}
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
