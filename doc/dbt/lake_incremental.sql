{# A dbt materialization for lakefdw tables.  Copy this file to your project's macros directory. #}

{# dbt-postgres does not list foreign tables, so ask the server.  Returns none if there is no relation. #}
{% macro lake_relkind(relation) %}
  {% set found = run_query("SELECT relkind::text FROM pg_class WHERE oid = to_regclass("
                           ~ lake_literal(relation) ~ ")") if execute else [] %}
  {{ return(found[0][0] if found else none) }}
{% endmacro %}

{% macro lake_literal(value) %}
  {{ return("'" ~ value | string | replace("'", "''") ~ "'") }}
{% endmacro %}

{# Use this in a model in place of is_incremental(). #}
{% macro is_lake_incremental() %}
  {{ return(lake_relkind(this) == 'f' and not should_full_refresh()) }}
{% endmacro %}

{# Returns the quoted names of the model's columns in the table's order, and fails if they differ. #}
{% macro lake_columns(query) %}
  {% set in_table = adapter.get_columns_in_relation(this) | map(attribute='name') | list %}
  {% if in_table | sort(case_sensitive=true) != get_columns_in_query(query) | sort(case_sensitive=true) %}
    {{ exceptions.raise_compiler_error("The model's columns differ from those of " ~ this
                                       ~ ". Change the table with ALTER FOREIGN TABLE.") }}
  {% endif %}
  {% set columns = [] %}
  {% for name in in_table %}{% do columns.append(adapter.quote(name)) %}{% endfor %}
  {{ return(columns) }}
{% endmacro %}

{% macro lake_merge(query, columns, keys) %}
  MERGE INTO {{ this }} t USING ({{ query }}) s
  ON {% for key in keys %}t.{{ key }} = s.{{ key }}{{ ' AND ' if not loop.last }}{% endfor %}
  WHEN MATCHED THEN UPDATE SET {% for c in columns %}{{ c }} = s.{{ c }}{{ ', ' if not loop.last }}{% endfor %}
  WHEN NOT MATCHED THEN INSERT VALUES (s.{{ columns | join(', s.') }})
{% endmacro %}

{% materialization lake_incremental, adapter='postgres' %}
  {% set target_relation = this.incorporate(type='table') %}
  {% set meta = config.get('meta', {}) %}
  {% set key = config.get('unique_key') %}
  {{ run_hooks(pre_hooks, inside_transaction=false) }}
  {{ run_hooks(pre_hooks, inside_transaction=true) }}

  {% call statement('main') %}
    {% if lake_relkind(this) != 'f' %}
      SELECT lake.create_table_as({{ lake_literal(this) }}, {{ lake_literal(meta.get('lake_server', 'lake')) }},
        {{ lake_literal(sql) }}, {{ lake_literal(tojson(meta.get('lake_options', {}))) }})
    {% else %}
      {% set columns = lake_columns(sql) %}
      {% set query = "SELECT " ~ columns | join(', ') ~ " FROM (" ~ sql ~ "\n) model" %}
      {% if should_full_refresh() %}
        SELECT lake.overwrite({{ lake_literal(this) }}, {{ lake_literal(query) }}, 'true')
      {% elif key %}
        SELECT lake.merge({{ lake_literal(lake_merge(query, columns, [key] if key is string else key)) }})
      {% else %}
        INSERT INTO {{ this }} {{ query }}
      {% endif %}
    {% endif %}
  {% endcall %}

  {% do apply_grants(target_relation, config.get('grants'), should_revoke=true) %}
  {{ run_hooks(post_hooks, inside_transaction=true) }}
  {% do adapter.commit() %}
  {{ run_hooks(post_hooks, inside_transaction=false) }}
  {{ return({'relations': [target_relation]}) }}
{% endmaterialization %}
