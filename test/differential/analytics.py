"""Generates scripts of analytical queries whose results do not depend on the plan."""
import collections
import json
import re

import permitted
import plans
import shapes
import twins
from expressions import CANONICAL, COLUMNS, KINDS, RELATED, Expression, Expressions, canonical

SCRIPT_QUERIES = 750
# Enough for several batches, and for hash tables that exceed 64kB.
LARGE_ROWS = 5000
# Enough for a parallel aggregation to bypass its local table, and then to try it again.
PHASED_ROWS = 50000
PHASED_QUERIES = 30

# "local" and "large_local" are heap tables in both databases.  So is "source", whose mirror
# has queued changes.
SMALL_TABLES = ["plain", "changed", "split"] * 4 + [
    "parent", "parent", "filed", "filed", "local", "local", "empty", "barrier", "combined",
    "source", "source", "source_lake", "source_lake"]
LARGE_TABLES = ["large", "large", "large", "large_local"]
# Columns in which few rows have the same value, by kind.
SELECTIVE = {"int": ["id", "k"], "text": ["name"], "uuid": ["u", "u7"]}

# The columns of "loaded".  One with a domain would rule out parallel writes.
LOADED = """id k i2 i4 i8 wide2 wide4 wide8 n5 n12 n15 wide18 wide38 whole38 free f4 f8 s name v ch icu ci
    d ts tz tm b u u7 bin j e absent doc tags numbers""".split()

# The range type of each kind that has one
RANGES = {"int": "int8range", "numeric": "numrange", "date": "daterange", "timestamp": "tsrange",
          "timestamptz": "tstzrange"}
# Kinds without min and max
UNORDERED = ("bool", "uuid", "bytea", "jsonb")
# The kind of the elements of each kind of array
ELEMENTS = {"texts": "text", "ints": "int"}

# Frames that do not depend on the order of peers, and frames that do
PEER_FRAMES = ["", "", "", " RANGE BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING", " RANGE CURRENT ROW",
               " ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING"]
ROW_FRAMES = [" ROWS UNBOUNDED PRECEDING", " ROWS 2 PRECEDING", " ROWS BETWEEN 1 PRECEDING AND 3 FOLLOWING",
              " ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING", " ROWS BETWEEN 2 FOLLOWING AND 4 FOLLOWING",
              " ROWS BETWEEN 1 PRECEDING AND 2 PRECEDING", " ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING",
              " ROWS 1 PRECEDING EXCLUDE CURRENT ROW"]
DIRECTIONS = ["", "", " DESC", " NULLS FIRST", " DESC NULLS LAST"]

PLANNER_SETTINGS = [
    ["enable_hashagg = off"], ["enable_material = off"],
    ["enable_partitionwise_aggregate = on", "enable_partitionwise_join = on"],
    ["geqo_threshold = 2"], ["geqo_threshold = 2", "enable_partitionwise_join = on"],
    ["join_collapse_limit = 1"], ["TimeZone = 'America/New_York'"], ["TimeZone = 'Australia/Lord_Howe'"]]
USE_MIRRORS = ["lakefdw.use_mirrors = on", "seq_page_cost = 1e7", "random_page_cost = 1e7"]
LITTLE_MEMORY = ["work_mem = '64kB'", "hash_mem_multiplier = 1"]
PARALLEL_WRITE = [*plans.PARALLEL, "lakefdw.write_memory = '1MB'", plans.REPORT_WRITERS]
NESTED_LOOPS = ["enable_hashjoin = off", "enable_mergejoin = off", "enable_material = off",
                "enable_memoize = off"]

# "outputs" describes the columns, which are named c0, c1, ...
Query = collections.namedtuple("Query", "sql outputs ordered")


def qualified(alias, columns):
    return [column._replace(sql=f"{alias}.{column.sql}") for column in columns]


def output_columns(alias, query):
    return [output._replace(sql=f"{alias}.c{number}") for number, output in enumerate(query.outputs)]


def select_list(outputs):
    return ", ".join(f"{output.sql} AS c{number}" for number, output in enumerate(outputs))


def checksum(sql):
    return f'SELECT count(*), sum(hashtext(result::text COLLATE "C")) FROM ({sql}) result'


class Generator(Expressions):
    def __init__(self, random):
        super().__init__(random)
        self.aliases = 0
        self.large = False      # whether the query reads large tables
        self.ctes = []          # (name, Query)

    def alias(self):
        self.aliases += 1
        return f"r{self.aliases}"

    def some(self, generate, *counts):
        return [generate() for _ in range(self.pick(*counts))]

    def table(self):
        alias = self.alias()
        name = self.pick(*(LARGE_TABLES if self.large and self.chance(0.85) else SMALL_TABLES))
        return f"{name} {alias}", qualified(alias, COLUMNS)

    def relation(self, depth, outer):
        """Returns an item of FROM and its columns.  It may refer to "outer"."""
        if self.ctes and self.chance(0.6):
            alias, (name, query) = self.alias(), self.pick(*self.ctes)
            return f"{name} {alias}", output_columns(alias, query)
        if depth <= 0 or self.large or self.chance(0.8):
            return self.table()
        alias = self.alias()
        lateral = outer if self.chance(0.4) else []
        arrays = [column for column in lateral if column.kind in ELEMENTS]
        if arrays and self.chance(0.3):
            array, numbered = self.pick(*arrays), self.chance(0.3)
            columns = [Expression("c0", ELEMENTS[array.kind], False, 20)] + [Expression("c1", "int", False, 9)] * numbered
            call = f"unnest({array.sql})"
            if array.kind == "texts" and self.chance(0.3):
                call = f"{self.pick('string_to_table', 'regexp_split_to_table')}(({array.sql})::text, ',')"
            return (f"{call}{' WITH ORDINALITY' * numbered} {alias}({', '.join(c.sql for c in columns)})",
                    qualified(alias, columns))
        query = self.special(lateral) if self.chance(0.3) else self.query(depth - 1, lateral)
        return f"{'LATERAL ' if lateral else ''}({query.sql}) {alias}", output_columns(alias, query)

    def equality(self, left, right, selective):
        """Returns a join key.  A selective one keeps the result small."""
        if selective:
            kind = self.pick("int", "int", *SELECTIVE)
            sides = [[column for column in scope if column.sql.split(".")[-1] in SELECTIVE[kind]]
                     for scope in (left, right)]
            if all(sides):
                cast = self.pick("", "", "", "::numeric", "::float8", " + 1") if kind == "int" else ""
                return f"{self.pick(*sides[0]).sql}{cast} = {self.pick(*sides[1]).sql}"
        common = [column for column in right if column.kind in {other.kind for other in left}]
        kind = self.kind(common or right)
        other = self.pick(kind, kind, kind, *RELATED.get(kind, []))
        if kind == "bool":
            return f"{self.leaf(left, kind).sql} = {self.leaf(right, kind).sql}"
        return (f"{self.expression(left, other, self.pick(0, 0, 0, 1)).sql} = "
                f"{self.expression(right, kind, self.pick(0, 0, 0, 1)).sql}")

    def inequality(self, left, right):
        left, right = self.pick((left, right), (right, left))
        kind = self.kind([column for column in right if column.kind in {other.kind for other in left}] or right)
        one, two = (self.leaf(left, kind).sql for _ in range(2))
        low, high = (self.leaf(right, self.pick(kind, kind, kind, *RELATED.get(kind, []))).sql for _ in range(2))
        if kind in RANGES and self.chance(0.4):
            low, high = (self.leaf(right, kind).sql for _ in range(2))
            # A discrete range adds one to an inclusive end, which can overflow.
            ends = "[)" if kind in ("int", "date") else "[]"
            left_range, right_range = (f"{RANGES[kind]}(least({a}, {b}), nullif(greatest({a}, {b}), {a}), '{ends}')"
                                       for a, b in ((one, two), (low, high)))
            return self.pick(f"{right_range} @> ({one})::{KINDS[kind][0]}", f"{left_range} && {right_range}")
        return self.pick(f"{one} {self.pick('<', '<=', '>', '>=', '<>')} {low}",
                         f"{one} BETWEEN {low} AND {high}", f"{one} >= {low} AND {one} < {high}",
                         f"{one} < {high} AND {two} > {low}")

    def join_condition(self, left, right, selective, hashable=False):
        selective = selective or self.large
        if not selective and not hashable and self.chance(0.15):
            return self.inequality(left, right)
        conditions = [self.equality(left, right, selective or self.chance(0.3))]
        if not hashable and not self.large and self.chance(0.1):
            conditions = [f"({conditions[0]} OR {self.equality(left, right, selective)})"]
        if self.chance(0.06):
            conditions.append(self.inequality(left, right))
        if self.chance(0.12):
            conditions.append(self.equality(left, right, False))
        if self.chance(0.3):
            conditions.append(self.expression(self.pick(left + right, left + right, left, right), "bool", 1).sql)
        return " AND ".join(conditions)

    def from_clause(self, depth, count):
        sql, scope = self.relation(depth, [])
        for number in range(1, count):
            join = self.pick("JOIN", "JOIN", "JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN")
            item, columns = self.relation(depth, scope if join in ("JOIN", "LEFT JOIN") else [])
            condition = self.join_condition(scope, columns, number > 1, join == "FULL JOIN")
            sql, scope = f"{sql} {join} {item} ON {condition}", scope + columns
        return sql, scope

    def subquery_tables(self):
        """A join in a correlated subquery is rescanned."""
        return self.from_clause(0, 1 if self.large else self.pick(1, 1, 2))

    def subquery_condition(self, scope):
        """Returns a semi-join, an anti-join or a condition with a subplan."""
        table, columns = self.subquery_tables()
        correlation = self.join_condition(scope, columns, False)
        form = self.pick("EXISTS", "EXISTS", "NOT EXISTS", "NOT EXISTS", "IN", "NOT IN", "NOT IN",
                         "scalar", "scalar")
        if form.endswith("EXISTS") or self.large:
            return f"{'NOT ' * form.startswith('NOT')}EXISTS (SELECT FROM {table} WHERE {correlation})"
        if form == "scalar":
            value = self.aggregate(columns)
            return (f"{self.leaf(scope, value.kind).sql} {self.pick('<', '>=', '<>', '=')} "
                    f"(SELECT {value.sql} FROM {table} WHERE {correlation})")
        kinds = self.some(lambda: self.kind(scope), 1, 1, 1, 2)
        where = self.pick(correlation, "true", self.expression(columns, "bool", 1).sql)
        left, right = (", ".join(self.expression(side, kind, 1).sql for kind in kinds) for side in (scope, columns))
        return f"({left}) {form} (SELECT {right} FROM {table} WHERE {where})"

    def scalar_subquery(self, scope, may_fail=False):
        """One that may fail must do so only for a group that an outer row asks for."""
        if not may_fail and self.chance(0.25):
            return Expression(f"({self.subquery_condition(scope)})", "bool")
        table, columns = self.subquery_tables()
        value = self.aggregate(columns)
        if may_fail:
            number = self.leaf(columns, "int").sql
            value = Expression(self.pick(f"max(100 / {number})", f"100 / max({number})",
                                         f"100 / (count({number}) % 3)"), "int", False, 100)
        elif self.chance(0.3):
            value = self.expression([value], value.kind, 1)
        return value._replace(
            sql=f"(SELECT {value.sql} FROM {table} WHERE {self.join_condition(scope, columns, False)})")

    def summand(self, scope):
        """Returns an expression whose sum does not depend on the order of addition."""
        floats = [column for column in scope if column.sql.endswith((".f4", ".f8"))]
        if floats and self.chance(0.2):
            one, other = self.pick(*floats).sql, self.pick(*floats).sql
            return Expression(self.pick(one, one, f"({one}::float8 * {other})", f"({one} + 1.5::float8)"),
                              "float", True)
        return self.expression(scope, self.pick("int", "numeric"))

    def aggregate(self, scope, argument=None):
        """Returns an aggregate call.  Its argument refers to the scope, so that
        it does not belong to an outer query.
        """
        name = self.pick("count(*)", "count", "sum", "sum", "sum", "avg", "min", "max", "other", "other")
        floats = [column for column in scope if column.sql.endswith((".f4", ".f8"))]
        if floats and self.chance(0.04):
            name = "variance"
        if argument:
            name = "count" if argument.kind in ("bool", "float") else self.pick("count", "sum", "max")
        distinct = "DISTINCT " if self.chance(0.4 if name == "count" else 0.08) else ""
        condition = f" FILTER (WHERE {self.expression(scope, 'bool', 1).sql})" if self.chance(0.15) else ""
        if name == "count(*)":
            return Expression(name + condition, "int", False, 10 ** 7)
        if name == "other":
            call, kind = self.pick(
                ("[bool_and|bool_or](<bool>)", "bool"), ("[bit_or|bit_and](<int>)", "int"),
                ("~[var_samp|stddev_pop](<int>)", "numeric"),
                ("string_agg([|DISTINCT ]<text=>, ',' ORDER BY <text=>[| DESC])", "text"),
                ("array_agg([|DISTINCT ]<int=> ORDER BY <int=>[| NULLS FIRST])", "ints"),
                ("percentile_cont([0|0.5|0.75|1]) WITHIN GROUP (ORDER BY <int>[| DESC])", "float"),
                ("[mode()|percentile_disc(0.3)] WITHIN GROUP (ORDER BY <text>[| DESC])", "text"),
                ("[mode()|percentile_disc(0.5)] WITHIN GROUP (ORDER BY <date>)", "date"))
            result = self.expand(call, scope, kind, 1)
            if kind == "ints":
                return Expression(f"({result.sql}{condition})::text", "text")
            return result._replace(sql=result.sql + condition, bound=2 ** 63)
        if name == "variance":
            # The last digits depend on the order of the rows.
            call = self.pick("var_samp({})", "stddev_pop({})", "stddev({})", "corr({0}, abs({0}))")
            return Expression(f"round(({call.format(self.pick(*floats).sql)}{condition})::numeric + 1e-9, 5)",
                              "numeric")
        argument = argument or (self.summand(scope) if name in ("sum", "avg") else self.expression(scope))
        if distinct and name in ("sum", "avg"):
            argument = canonical(argument)
        if name in ("min", "max") and argument.kind in UNORDERED:
            name = "count"
        sql = f"{name}({distinct}{argument.sql}){condition}"
        if name == "count":
            return Expression(sql, "int", False, 10 ** 7)
        if name in ("min", "max"):
            return canonical(argument._replace(sql=sql))
        # The sum of integers is a bigint or a numeric, depending on their type.
        if argument.kind == "int":
            return Expression(f"({sql})::numeric", "numeric", name == "avg")
        return Expression(sql, argument.kind, name == "avg" or argument.ambiguous)

    def grouping(self, scope, hazard):
        """Returns the select list and the clauses of a query with aggregates."""
        keys = self.some(lambda: self.expression(scope, None, self.pick(0, 0, 1, 2)), 0, 0, 1, 1, 1, 2, 3)
        if self.large and self.chance(0.7):
            keys.append(self.pick(*(column for column in scope
                                    if column.sql.endswith((".id", ".k", ".name", ".u", ".cost")))))
        # PostgreSQL would not recognize a constant as a key in the select list.
        keys = [key for key in keys if re.search(r"\br\d+\.", key.sql)]
        values = self.some(lambda: self.aggregate(scope), 1, 1, 2, 3, 4)
        if hazard:
            values.append(self.aggregate(scope, hazard))
        clauses = ""
        if keys:
            clauses = ", ".join(key.sql for key in keys)
            if self.chance(0.2) and not any(key.ambiguous for key in keys):
                if self.chance(0.5):
                    values.append(Expression(f"grouping({clauses})", "int", False, 16))
                some = ", ".join(f"({', '.join(key.sql for key in keys if self.chance(0.5))})" for _ in range(3))
                clauses = self.pick(f"ROLLUP ({clauses})", f"ROLLUP ({clauses})", f"CUBE ({clauses})",
                                    f"{keys[0].sql}, ROLLUP ({clauses})", f"GROUPING SETS ({clauses}, {some})")
            clauses = f" GROUP BY {clauses}"
        results = [canonical(key) for key in keys] + values
        if not hazard and self.chance(0.2):
            clauses += f" HAVING {self.expression(results + [self.aggregate(scope)], 'bool', 0).sql}"
        outputs = [result for result in results[:-1] if self.chance(0.9)] + results[-1:]
        if not hazard and self.chance(0.2):
            outputs.append(self.expression(results, None, 1))
        return outputs, clauses

    def where_clause(self, scope, depth, outer):
        conditions = self.some(lambda: self.expression(scope, "bool", self.pick(0, 1, 2)).sql, 0, 0, 0, 1, 1, 2)
        if outer:
            conditions.append(self.join_condition(outer, scope, False))
        if depth > 0 and self.chance(0.25):
            condition = self.subquery_condition(scope)
            if not self.large and self.chance(0.15):
                condition = f"({condition} OR {self.expression(scope, 'bool', 0).sql})"
            conditions.append(condition)
        divisors = [column.sql for column in scope if column.sql.endswith((".i2", ".n5"))]
        if divisors and self.chance(0.03):
            divisor = self.pick(*divisors)
            conditions.append(self.pick(f"{divisor} <> 0 AND 6 / {divisor} > 1",
                                        f"({divisor} = 0 OR 6 / {divisor} > 1)"))
        return conditions

    def order_by(self, outputs, distinct):
        """Returns a clause under which only rows that print alike are peers."""
        numbers = self.random.sample(range(len(outputs)), len(outputs))
        keys = [f"{number + 1}{self.pick(*DIRECTIONS)}" for number in numbers]
        if not distinct:
            keys += [f'concat({output.sql}) COLLATE "C"' for output in outputs if output.ambiguous]
        limit = self.pick("", " LIMIT 1", " LIMIT 5", " LIMIT 5", " LIMIT 20", " LIMIT 4 OFFSET 3", "")
        return f" ORDER BY {', '.join(keys)}{limit or self.pick(' LIMIT 1500', ' OFFSET 3000') * self.large}"

    def query(self, depth, outer=(), top=False):
        """Only the top level has hazards, since all of its outputs are evaluated."""
        count = self.pick(1, 1, 1, 1, 2, 2, 2, 3, 4) if top else self.pick(1, 1, 1, 2)
        tables, scope = self.from_clause(depth, min(count, 3) if self.large else count)
        conditions = self.where_clause(scope, depth, list(outer))
        hazard = self.hazard(scope) if top and self.chance(0.1) else None
        if hazard and self.chance(0.15):
            conditions.append(f"{hazard.sql} IS NOT NULL {permitted.UNGUARDED}")
            hazard = None
        clauses = f" FROM {tables}" + (f" WHERE {' AND '.join(conditions)}" if conditions else "")
        distinct = False
        if self.chance(0.6):
            outputs, grouping = self.grouping(scope, hazard)
            clauses += grouping
        else:
            distinct = self.chance(0.25)
            outputs = self.some(lambda: self.expression(scope, None, self.pick(0, 1, 2, 3)), 1, 2, 3, 4)
            if depth > 0 and not self.large and self.chance(0.2):
                if top and not hazard and self.chance(0.2):
                    hazard = self.scalar_subquery(scope, may_fail=True)
                else:
                    outputs.append(self.scalar_subquery(scope))
            arrays = [column for column in scope if column.kind in ELEMENTS]
            if arrays and not hazard and self.chance(0.05):
                array = self.pick(*arrays)
                outputs.append(Expression(f"unnest({array.sql})", ELEMENTS[array.kind], False, 20))
            outputs += [hazard] if hazard else []
        sql = f"SELECT {'DISTINCT ' * distinct}{select_list(outputs)}{clauses}"
        if distinct and any(output.ambiguous for output in outputs):
            alias = self.alias()
            outputs = [canonical(column) for column in output_columns(alias, Query(sql, outputs, False))]
            sql, distinct = f"SELECT {select_list(outputs)} FROM ({sql}) {alias}", False
        ordered = not hazard and self.chance(0.25)
        return Query(sql + (self.order_by(outputs, distinct) if ordered else ""), outputs, ordered)

    def rows(self, outer, outputs=None):
        """Returns a query without aggregates.  Its columns are of the kinds in "outputs"."""
        tables, scope = self.from_clause(0, self.pick(1, 1, 1, 2))
        conditions = self.where_clause(scope, 0, list(outer))
        if outputs:
            outputs = [self.expression(scope, output.kind, self.pick(0, 0, 1)) for output in outputs]
        else:
            outputs = [self.summand(scope)] + self.some(lambda: self.expression(scope, None, self.pick(0, 0, 1)), 1, 2, 3)
        return Query(f"SELECT {select_list(outputs)} FROM {tables}" +
                     (f" WHERE {' AND '.join(conditions)}" if conditions else ""), outputs, False)

    def sort_keys(self, columns, total):
        """Under a total order, only rows that print alike are peers."""
        chosen = self.random.sample(columns, len(columns) if total else self.pick(1, min(2, len(columns))))
        keys = [column.sql + self.pick(*DIRECTIONS) for column in chosen]
        return keys + [f'concat({column.sql}) COLLATE "C"' for column in columns if total and column.ambiguous]

    def window_call(self, columns, window, total):
        """The first column can be summed.  Only a total order permits every function."""
        value, number = self.pick(*columns), columns[0]
        frame = self.pick(*PEER_FRAMES, *ROW_FRAMES * total)
        condition = f" FILTER (WHERE {self.expression(columns, 'bool', 0).sql})" * self.chance(0.1)
        choices = [Expression(f"{self.pick('rank', 'dense_rank')}()", "int", False, 10 ** 7),
                   Expression(f"{self.pick('percent_rank', 'cume_dist')}()", "float", True),
                   Expression(f"count({self.pick('*', value.sql)}){condition}", "int", False, 10 ** 7),
                   *(Expression(f"{name}({number.sql}){condition}", number.kind.replace("int", "numeric"), True)
                     for name in ("sum", "sum", "avg"))]
        if value.kind not in UNORDERED:
            choices.append(value._replace(sql=f"{self.pick('min', 'max')}({value.sql}){condition}"))
        if total:
            choices += [Expression(self.pick("row_number()", "row_number()", "ntile(3)"), "int", False, 10 ** 7)] * 3
            nulls = self.pick("", " IGNORE NULLS", " RESPECT NULLS") if twins.major_version() >= 19 else ""
            choices += [value._replace(sql=call.format(value.sql) + nulls) for call in (
                "lag({})", "lead({}, 2)", "lag({0}, -1, {0})", "first_value({})", "last_value({})", "nth_value({}, 2)")]
        call = self.pick(*choices)
        result = call._replace(sql=f"{call.sql} OVER ({window}{frame})")
        if call.sql.startswith(("sum", "avg")) and number.kind == "int":
            return result._replace(sql=f"({result.sql})::numeric")
        return canonical(result) if call.sql.startswith(("min", "max")) else result

    def window_query(self, outer):
        """Equal rows could be numbered differently by two total orders, so there is at most one."""
        rows, alias = self.rows(outer), self.alias()
        columns, calls = output_columns(alias, rows), []
        for total in self.pick([True], [True], [False], [True, False], [False, False]):
            keys = self.random.sample(columns, self.pick(0, 1, 1, 1, 2))
            window = f"PARTITION BY {', '.join(key.sql for key in keys)}" if keys else ""
            if total or self.chance(0.6):
                window += f" ORDER BY {', '.join(self.sort_keys(columns, total))}"
            calls += self.some(lambda: self.window_call(columns, window, total), 1, 1, 2, 3)
            if self.chance(0.3):
                calls.append(Expression(f"{'row_number' if total else 'rank'}() OVER ({window})", "int", False, 10 ** 7))
        query = Query(f"SELECT {select_list(columns + calls)} FROM ({rows.sql}) {alias}", columns + calls, False)
        if calls[-1].kind != "int" or self.chance(0.3):
            return query
        alias = self.alias()
        outputs = output_columns(alias, query)
        condition = f"{outputs[-1].sql} {self.pick('= 1', '<= 2', '< 4', '= 2', '> 1', '<= 0')}"
        outputs = [output for output in outputs if self.chance(0.7)] or outputs
        return Query(f"SELECT {select_list(outputs)} FROM ({query.sql}) {alias} WHERE {condition}", outputs, False)

    def distinct_on_query(self, outer):
        rows, alias = self.rows(outer), self.alias()
        columns = output_columns(alias, rows)
        keys = [key.sql for key in self.random.sample(columns, self.pick(1, 1, 2))]
        order = [key + self.pick(*DIRECTIONS) for key in keys] + self.sort_keys(columns, True)
        return Query(f"SELECT DISTINCT ON ({', '.join(keys)}) {select_list(columns)} FROM ({rows.sql}) {alias} "
                     f"ORDER BY {', '.join(order)}", columns, False)

    def set_operation(self, outer):
        arms = [self.rows(outer)]
        arms += self.some(lambda: self.rows(outer, arms[0].outputs), 1, 1, 2)
        sql = f"({arms[0].sql})"
        for arm in arms[1:]:
            sql += f" {self.pick('UNION', 'UNION', 'EXCEPT', 'INTERSECT')}{' ALL' * self.chance(0.3)} ({arm.sql})"
        # The arms can differ in their scale, length and range.
        outputs = [output._replace(ambiguous=output.kind in CANONICAL, bound=2 ** 63) for output in arms[0].outputs]
        alias = self.alias()
        outputs = [canonical(column) for column in output_columns(alias, Query(sql, outputs, False))]
        return Query(f"SELECT {select_list(outputs)} FROM ({sql}) {alias}", outputs, False)

    def special(self, outer=()):
        return self.pick(self.window_query, self.window_query, self.window_query, self.distinct_on_query,
                         self.set_operation, self.set_operation)(outer)

    def top_query(self):
        self.aliases, self.ctes, prefix = 0, [], ""
        if not self.large and self.chance(0.15):
            return Query(shapes.query(self.random, shapes.TEMPLATES, SMALL_TABLES), [], False)
        if not self.large and self.chance(0.15):
            for name in self.pick(["shared"], ["shared"], ["shared", "other"]):
                query = self.special() if self.chance(0.2) else self.query(0)
                prefix += f"{', ' if prefix else 'WITH '}{name} AS {self.pick('', '', 'MATERIALIZED ')}({query.sql}) "
                self.ctes.append((name, query))
        if self.chance(0.4 if self.large else 0.2):
            query = self.special()
            if self.chance(0.3):
                alias = self.alias()
                outputs = output_columns(alias, query)
                query = Query(f"SELECT {select_list(outputs)} FROM ({query.sql}) {alias}" + self.order_by(outputs, False),
                              outputs, True)
        else:
            query = self.query(1, top=True)
        if self.large and not query.ordered:
            return query._replace(sql=checksum(query.sql))
        return query._replace(sql=prefix + query.sql + f" {twins.ORDERED}" * query.ordered)

    def settings(self, parallel):
        settings = list(self.pick(*PLANNER_SETTINGS)) if self.chance(0.25) else []
        if self.chance(0.9):
            settings += plans.EXPENSIVE_ROWS
        if not self.large and self.chance(0.05):
            settings += NESTED_LOOPS
            # Each rescan of a Gather would start new workers.
            parallel = False
        elif self.chance(0.75):
            settings += plans.HASH_ONLY
        elif self.large:
            settings.append("enable_nestloop = off")
        if self.chance(0.6) and "enable_sort = off" in settings:
            settings.remove("enable_sort = off")
        if self.chance(0.7 if self.large else 0.1):
            settings += LITTLE_MEMORY
        if parallel and self.chance(0.45 if self.large else 0.02):
            settings += plans.PARALLEL + [f"parallel_leader_participation = {self.pick('on', 'off')}"]
        if not self.large and self.chance(0.4):
            settings += USE_MIRRORS
        if self.chance(0.1):
            settings.append(plans.VERBOSE)
        return [f"SET LOCAL {setting}" for setting in settings]

    def execute(self):
        values = [self.pick("NULL", *KINDS[kind][1] * 3) for kind in self.parameters]
        return f"EXECUTE q({', '.join(values)})" if values else "EXECUTE q"

    def line(self, large, parallel):
        self.large = large
        self.parameters = [] if self.chance(0.07) else None
        query = self.top_query()
        statements = [query.sql]
        if self.parameters is not None:
            types = ", ".join(KINDS[kind][0] for kind in self.parameters)
            statements = ["SET LOCAL plan_cache_mode = force_generic_plan",
                          f"PREPARE q{f'({types})' if types else ''} AS {query.sql}",
                          self.execute(), self.execute()]
        elif self.chance(0.05):
            scroll = query.ordered and self.chance(0.5)
            statements = [f"DECLARE c {'SCROLL ' * scroll}CURSOR FOR {query.sql}", "FETCH 3 FROM c",
                          *["FETCH BACKWARD 2 FROM c"] * scroll, "FETCH ALL FROM c", "CLOSE c"]
        return "query: " + "; ".join(self.settings(parallel) + statements)

    def create(self, name, page_rows, extra="", server="hosted"):
        properties = {"write.parquet.page-row-limit": str(page_rows),
                      "write.parquet.dict-size-bytes": self.pick("0", "200", "2097152", "2097152"),
                      "write.parquet.compression-codec": "snappy"}
        return (f"CALL create_table_like('{name}', 'fact', $$format_version '{self.pick(2, 3)}', "
                f"properties '{json.dumps(properties)}'{extra}$$, '{server}')")

    def insert(self, name, low, high):
        return f"INSERT INTO {name} SELECT * FROM facts({low}, {high}, {self.random.randrange(1000)})"

    def schema(self):
        layout = self.pick("partition_by 'b'", "partition_by 'bucket(3, k)'", "sort_by 'k'", "sort_by 's DESC'")
        statements = [
            self.create("plain", 20000), self.insert("plain", 0, self.pick(1, 20, 30, 70)),
            self.create("changed", 8), self.insert("changed", 0, 15), self.insert("changed", 10, 30),
            "DELETE FROM changed WHERE id % 5 = 1", "UPDATE changed SET i4 = i8, s = v WHERE id % 9 = 2",
            self.create("split", 20000, f", {layout}"), self.insert("split", 0, 25),
            self.create("filed", 20000, server="file"), self.insert("filed", 0, 10), self.insert("filed", 5, 20),
            self.create("empty", 20000), self.create("loaded", 20000, self.pick("", f", {layout}")),
            "ALTER TABLE loaded DROP qty, DROP cost, DROP tag",
            "CREATE TABLE local (LIKE fact, PRIMARY KEY (id))", self.insert("local", 0, 20),
            "CREATE TABLE source (LIKE fact, PRIMARY KEY (id))", self.insert("source", 0, 20),
            "CALL create_mirror('source')", self.insert("source", 21, 24), "DELETE FROM source WHERE id % 7 = 1",
            "UPDATE source SET i4 = i8, s = v, id = id + 30 * (id % 2) WHERE id % 5 = 2",
            "CREATE VIEW barrier WITH (security_barrier) AS SELECT * FROM plain WHERE i2 <> 0",
            "CREATE VIEW combined AS TABLE changed UNION ALL SELECT * FROM local WHERE id < 8",
            "CREATE TABLE parent (LIKE fact) PARTITION BY RANGE (id)",
            self.create("low", 20000), "ALTER TABLE parent ATTACH PARTITION low FOR VALUES FROM (0) TO (10)",
            self.create("high", 20000), "ALTER TABLE parent ATTACH PARTITION high FOR VALUES FROM (15) TO (99)",
            "CREATE TABLE middle PARTITION OF parent DEFAULT", self.insert("parent", 0, 25),
            "CREATE TABLE large_local (LIKE fact, PRIMARY KEY (id))", self.insert("large_local", 0, LARGE_ROWS),
            self.create("large", self.pick(700, 20000)),
            "INSERT INTO large SELECT * FROM large_local WHERE id < 3500",
            "INSERT INTO large SELECT * FROM large_local WHERE id >= 3400"]
        if self.chance(0.5):
            statements.append("DELETE FROM large WHERE id % 11 = 0")
        statements += [f"ANALYZE {name}" for name in ("plain", "changed", "split", "local", "parent")
                       if self.chance(0.5)]
        return [f"first: {sql}" for sql in statements]

    def pending_writes(self):
        statements = ["BEGIN"]
        for name in self.random.sample(["plain", "changed", "split", "parent", "large"], 3):
            statements += [self.insert(name, 5, 12), f"DELETE FROM {name} WHERE id % 13 = 7",
                           f"UPDATE {name} SET n12 = n5, name = s WHERE id IN (3, 8, 4000)"]
        return [f"first: {sql}" for sql in statements]

    def load(self):
        """Stores the result of a join, in batches or in parallel, and reads it back."""
        self.large, self.parameters = self.chance(0.3), None
        sql, _ = self.table()
        alias = sql.split()[1]
        columns = ", ".join(f"{alias}.{name}" for name in LOADED)
        settings = PARALLEL_WRITE * self.chance(0.8) + [
            f"parallel_leader_participation = {self.pick('on', 'off')}"]
        join = self.pick("", f"JOIN plain other ON other.id = {alias}.id", "LEFT JOIN local other USING (id)")
        return [f"first: {line}" for line in (
            "BEGIN", *(f"SET LOCAL {setting}" for setting in settings), *["TRUNCATE loaded"] * self.chance(0.7),
            f"INSERT INTO loaded SELECT {columns} FROM {sql} {join} WHERE {alias}.id % {self.pick(2, 3, 50)} <> 1",
            *self.split_export() * (not self.large),
            self.pick("COMMIT", "COMMIT", "ROLLBACK"), "TABLE loaded")]

    def split_export(self):
        """Reloads some rows, from directories.  There must be a row, or else there is no file."""
        column = self.pick(*"i2 wide8 n12 s ch d ts tz b u e absent".split())
        return ["DELETE FROM loaded WHERE id > 200", "INSERT INTO loaded (id) VALUES (0)",
                f"CALL copy_split_rows('loaded', '{self.pick('parquet', 'csv, HEADER')}', '{column}')"]

    def large_loads(self):
        """An INSERT and a COPY that use workers whatever the seed."""
        return [f"first: {line}" for line in (
            "BEGIN", *(f"SET LOCAL {setting}" for setting in PARALLEL_WRITE), "TRUNCATE loaded",
            f"INSERT INTO loaded SELECT {', '.join(LOADED)} FROM large_local",
            f"CALL copy_rows('loaded', '{self.pick('csv', 'text')}')",
            f"CALL copy_rows('loaded', '{self.pick('csv.gz', 'binary.zst', 'parquet')}')", "COMMIT", checksum("TABLE loaded"))]

    def phased_table(self):
        """The column k changes between few values, runs of equal ones, and a new one in each row."""
        length = self.pick(1500, 6000, 20000)
        phases = self.random.sample(["g % 7", "g / 5", "g", "-g", "g % 3000", "NULL"], 6)
        key = f"(ARRAY[{', '.join(phases)}])[g / {length} % 6 + 1]"
        computed = {"id": "g", "k": key, "name": f"'name ' || {key}"}
        names = [column.sql for column in COLUMNS if column.sql.isidentifier()]
        return [f"first: {sql}" for sql in (
            self.create("phased", 20000),
            *(f"INSERT INTO phased ({', '.join(names)}) SELECT {', '.join(computed.get(name, name) for name in names)} "
              f"FROM generate_series({first}, {first + PHASED_ROWS // 2 - 1}) g JOIN large_local ON id = g % 997 ORDER BY g"
              for first in (0, PHASED_ROWS // 2)))]

    def phased_line(self):
        """Aggregates in workers, while the number of groups changes."""
        self.large, self.parameters = True, None
        scope = qualified("r", COLUMNS)
        keys = self.pick(["r.k"], ["r.k"], ["r.name"], ["r.k", "r.b"], ["r.k::numeric"], ["r.i2"], [])
        aggregates = [aggregate.sql for aggregate in self.some(lambda: self.aggregate(scope), 0, 1, 2, 3, 5)]
        if not keys or self.chance(0.2):
            aggregates.append(f"count(DISTINCT r.{self.pick('k', 'name')})")
        query = f"SELECT {', '.join(keys + aggregates)} FROM phased r" + f" GROUP BY {', '.join(keys)}" * bool(keys)
        settings = plans.EXPENSIVE_ROWS + plans.PARALLEL + LITTLE_MEMORY * self.chance(0.7) + [
            self.pick("parallel_leader_participation = on", "parallel_leader_participation = off",
                      "max_parallel_workers = 0")]
        return "query: " + "".join(f"SET LOCAL {setting}; " for setting in settings) + checksum(query)

    def spilling_line(self):
        settings = plans.EXPENSIVE_ROWS + plans.HASH_ONLY + LITTLE_MEMORY
        query = checksum(shapes.query(self.random, shapes.SPILLING, SMALL_TABLES))
        return "query: " + "".join(f"SET LOCAL {setting}; " for setting in settings) + query

    def queries(self, count, parallel):
        return [self.spilling_line() if self.chance(0.01) else self.line(self.chance(0.04), parallel)
                for _ in range(count)]


def script(random):
    """Queries committed rows, and then pending ones, which rule out parallel plans."""
    generator = Generator(random)
    pending = SCRIPT_QUERIES // 4
    return (generator.schema() + generator.queries(SCRIPT_QUERIES - pending - PHASED_QUERIES, True) +
            generator.phased_table() + [generator.phased_line() for _ in range(PHASED_QUERIES)] +
            [line for _ in range(3) for line in generator.load()] + generator.large_loads() +
            generator.pending_writes() + generator.queries(pending, False))
