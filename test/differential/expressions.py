"""Generates typed SQL expressions over the columns of analytics.sql.

An expression cannot fail, unless it comes from Expressions.hazard().
"""
import collections
import re

# "kind" is a set of mutually comparable types.  An expression is "ambiguous" if
# equal values can print differently, like 0 and -0 or 1.0 and 1.00, so that it
# is unspecified which of them GROUP BY or min() returns.  "bound" limits the
# magnitude of an integer.
Expression = collections.namedtuple("Expression", "sql kind ambiguous bound", defaults=(False, 0))

COLUMNS = [Expression(name, "int", False, bound) for name, bound in (
    ("id", 10000), ("k", 10000), ("i2", 3), ("i4", 20), ("i8", 30), ("qty", 10), ("absent", 1),
    ("wide2", 2 ** 15), ("wide4", 2 ** 31), ("wide8", 2 ** 63))] + [
    Expression(name, kind, name in ("free", "f4", "f8", "ci")) for kind, names in {
        "numeric": "n5 n12 n15 cost wide18 wide38 whole38 free", "float": "f4 f8",
        "text": "s name v tag", "char": "ch", "icu": "icu", "ci": "ci", "date": "d",
        "timestamp": "ts", "timestamptz": "tz", "time": "tm", "bool": "b", "uuid": "u u7",
        "bytea": "bin", "jsonb": "j", "enum": "e",
        "document": "doc", "texts": "tags", "ints": "numbers"}.items() for name in names.split()]

WORDS = ["''", "'a'", "'A'", "'ab'", "'a '", "'b'", "'é'", "'abcdefgh'", "'name 3'"]
# kind -> SQL type, literals
KINDS = {
    "int": ("bigint", ["0", "1", "2", "3", "5", "10", "17", "(-1)", "(-3)", "2::smallint", "7::bigint"]),
    "numeric": ("numeric", ["0.0", "1.0", "1.00", "0.25", "(-2.5)", "0.125", "3.14159", "500.005",
                            "1e18", "9223372036854775808", "1e-12"]),
    "float": ("float8", [f"'{value}'::{name}" for name in ("real", "float8")
                         for value in ("0", "-0", "1", "-1.5", "0.25", "NaN", "Infinity")]),
    "text": ("text", WORDS), "char": ("bpchar", WORDS), "icu": ("text", WORDS), "ci": ("text", WORDS),
    "date": ("date", ["date '1970-01-01'", "date '1969-12-31'", "date '2000-01-01'"]),
    "timestamp": ("timestamp", ["timestamp '1970-01-01'", "timestamp '1969-12-31 12:00'"]),
    "timestamptz": ("timestamptz", ["timestamptz '2021-03-14 07:00+00'", "timestamptz '2021-03-15'"]),
    "time": ("time", ["time '00:00'", "time '12:00:02'", "time '24:00'"]),
    "bool": ("boolean", ["true", "false"]),
    "uuid": ("uuid", [f"md5('{number}')::uuid" for number in range(3)] +
             [f"ordered_uuid({number})" for number in (1, 19, 20, 45, 3000)]),
    "bytea": ("bytea", ["''::bytea", r"'\x00'::bytea", "'a'::bytea", r"'\xff'::bytea"]),
    "jsonb": ("jsonb", ["'1'::jsonb", "'null'::jsonb", """'{"k": 1}'::jsonb"""]),
    "enum": ("grade", ["'low'::grade", "'high'::grade"]),
    "document": ("text", ["""'{"k": "a"}'""", "'[1]'"]),
    "texts": ("text[]", ["'{}'::text[]", "'{a}'::text[]", "'{b, NULL}'::text[]"]),
    "ints": ("integer[]", ["'{}'::int[]", "'{1}'::int[]", "'{3, 2}'::int[]"]),
    # No column is of these kinds.
    "regex": ("text", [f"'{pattern}'" for pattern in (
        "^a.", "b$", "", "a|ab", "(a|ab)(c|bcd)?", "^(ab)+$", "[a-c]{2,}", "[^a]", r"(\w+) (\d+)", "é",
        "^.$", "(b*)", "a.*?b", r"\mname", "[[:upper:]]", r"(a)b\1", "^name [0-9]$", r"a\\b", "本.")]),
    "zone": ("text", ["'UTC'", "'Asia/Kolkata'", "'America/New_York'", "'Australia/Lord_Howe'", "'EST'"]),
}
COMMON_KINDS = ["int"] * 7 + ["numeric"] * 6 + ["text"] * 4 + ["float", "date"] * 2 + list(KINDS)
# Kinds that can be compared with another kind.
RELATED = {"int": ["numeric", "float"], "numeric": ["int"], "float": ["int"], "text": ["char"],
           "date": ["timestamp"], "timestamp": ["date", "timestamptz"], "timestamptz": ["date"]}
# Maps the equal values of an ambiguous expression to one of them.
CANONICAL = {"numeric": ("trim_scale({})", "numeric"), "float": ("({} + 0)", "float"),
             "char": ("({})::text", "text"), "ci": ('(lower({} COLLATE "en-x-icu") COLLATE "C")', "text")}

# In a template, <kind> stands for an expression, <kind?> for an expression or a
# literal, and <kind!> for a literal.  [a|b] is a choice.  A leading "~" means
# that the scale of a numeric result varies.  The second of two equal <kind=>
# repeats the first.  "T" is the kind of the result, and "X" is any one kind.
ANY_KIND = [
    "~CASE WHEN <bool> THEN <T> ELSE <T?> END", "~CASE WHEN <bool> THEN <T> END",
    "~CASE WHEN <bool> THEN <T?> WHEN <bool> THEN <T> ELSE <T?> END",
    "~CASE <int> WHEN <int!> THEN <T> WHEN <int?> THEN <T?> END",
    "~coalesce(<T>, <T?>)", "~[nullif|greatest|least](<T>, <T?>)"]
PATTERN = r"['a%'|'%b'|'%b%'|'a_'|'_'|'%'|''|'a\_b'|'a\%b'|'%a%b%'|'_本%'|'é%'|'name 1%'|'a\\b'|'ab']"
COMPARISONS = [
    "(<X> [=|<>|<|<=|>|>=] <X!>)", "(<X> [<>|<|<=|>|>=] <X!>)", "(<X> [=|<>|<|<=|>|>=] <related>)",
    "(<X> [IS|IS NOT|IS NOT] NULL)", "(<X> [IN|IN|NOT IN] (<X!>, <X!>, <X?>))"]
TEMPLATES = {
    "int": ["(<int> % [2|7|-3|1000])", "(<int> / [2|-7])", "(<int> & [1|6])", "length(<text>)",
            "CASE WHEN <int=> > 0 THEN <int?> [/|%] <int=> END", "(<int> / nullif(abs(<int> % 5), 0))",
            "(<bool>)::int", "strpos(<text>, <text!>)", "octet_length(<bytea>)",
            "extract([month|day|dow] FROM <date>)::int", "immutable_mix(<int>, <text?>)",
            "volatile_identity(<int>)", "cardinality([<texts>|<ints>])", "(<ints>)\\[1\\]",
            "position(<text?> IN <text>)", "char_length([<char>|<icu>])", "ascii(<text>)",
            "extract([hour|doy|quarter|week|isodow] FROM [<timestamp>|<timestamptz>])::int"],
    "numeric": ["(<numeric> [+|-|*] <numeric?>)"] * 5 + [
        "(<numeric> [+|-|*] <int?>)", "(<numeric> * (1 - <numeric>))", "(- <numeric>)", "(<int>)::numeric",
        "(<int>)::numeric(25, 3)", "[abs|floor|sign](<numeric>)", "round(<numeric>, [0|1|-1|6])",
        "~(<numeric> / [3|0.7])", "~(<numeric> / nullif([<numeric>|<int>], 0))",
        "[trunc|round](<numeric>[|, 2])", "(<numeric> % [2|0.7])",
        "[floor|ceil|round](<numeric> / [25|-0.3|nullif(<numeric>, 0)])", "[round|trunc](<numeric> / 7 [|* 100], 2)",
        "~CASE WHEN <numeric=> = 0 THEN 0 ELSE <numeric?> / <numeric=> END",
        "~coalesce(<numeric> / nullif(<int>, 0)[| * 100], <numeric?>)", "~(<numeric> / 1.19 [+|-|*|/] [7|0.03])",
        "(floor(extract(epoch FROM [<timestamp>|<timestamptz>]) / [300|7200]) * 300)",
        "(floor((<int> - 100.0) / 2.5) * 2.5 + 100.0)", "(<numeric=> - <numeric=> % 50)",
        "~extract([year|epoch|hour] FROM [<timestamp>|<timestamptz>])"],
    "float": ["(<float> [+|-|*] <float?>)"] * 3 + [
        "(- <float>)", "(<float> / 3)", "[abs|floor](<float>)", "sqrt(abs(<float>))", "(<int>)::float8",
        "(<float>)::float8", "(<float> * <int>)", "(<numeric>)::float8", "[round|ceil](<float>)",
        "(<numeric> / [3|nullif(<int>, 0)])::float8",
        "ln(abs(<float>) + 1)", "power(<float>, 2)", "date_part(['hour'|'month'|'epoch'], <timestamptz>)"],
    "text": ["[lower|upper|md5|reverse|btrim](<text>)", "(<text> || <text?>)", "left(<text>, [1|2|-1])",
             "substring(<text> FROM [1|2|-1] FOR 3)", "concat(<text>, <int>)", "(<text>)::varchar(2)",
             "concat_ws(<text?>, <int>, [<numeric>|<bool>|<date>|<char>], <text>)",
             "([<int>|<numeric>|<float>|<char>|<date>|<enum>|<timestamptz>])::text",
             '([<icu>|<ci>|<text>] COLLATE "C")', "(<jsonb> ->> 'k')", "stable_label(<numeric>)",
             "to_char(<timestamptz>, ['DD HH24'|'YYYY-MM'])", "right(<text>, [1|3|-1|0])",
             "substr(<text>, [0|2|-1|(<int> % 4)::int][|, 2])", "split_part(<text>, <text?>, [1|2|-1])",
             "replace(<text>, <text?>, <text!>)", "[ltrim|rtrim|btrim](<text>, <text!>)",
             r"regexp_replace(<text>, <regex!>, ['-'|'\1'|'(\&)'][|, 'g'|, 'i'])",
             "(regexp_split_to_array(<text>, <regex!>))\\[2\\]",
             "substring(<text> FROM <regex!>::text)", "(regexp_match(<text>, <regex!>))\\[1\\]",
             "((<document>)::[json|jsonb] [->> 'k'|->> 1|-> 'n' ->> 'k'|#>> '{n, k}'|#>> '{1, k}'])",
             "((<document>)::[json|jsonb] -> 'k')::text", "(<texts>)\\[2\\]"],
    "char": ["(<text>)::char(3)"],
    "icu": ["[lower|upper](<icu>)", '(<text> COLLATE "en-x-icu")'],
    "ci": ["(<text> COLLATE ignore_case)"],
    "date": ["(<date> [+|-] (<int> % 100)::int)", "([<timestamp>|<timestamptz>])::date"],
    "timestamp": ["date_trunc(['hour'|'day'|'week'|'month'|'quarter'|'year'], <timestamp>)",
                  "(<date>)::timestamp", "([<timestamp>|<date>] + interval ['1 month'|'-90 minutes'])",
                  "(<timestamptz> AT TIME ZONE <zone!>)",
                  "(<timestamptz> AT TIME ZONE CASE WHEN <bool> THEN <zone!> ELSE <zone!> END)"],
    "timestamptz": ["date_trunc(['minute'|'hour'|'day'|'week'|'month'], [<timestamptz>|<date>])",
                    "date_trunc(['hour'|'day'], <timestamptz>, <zone!>)", "(<timestamp> AT TIME ZONE <zone!>)",
                    "date_bin(['5 minutes'|'6 hours'], <timestamptz>, <timestamptz!>)",
                    "to_timestamp(floor(extract(epoch FROM <timestamptz>) / 3600) * 3600)",
                    "(<timestamptz> + interval '1 day')", "(<timestamp>)::timestamptz"],
    "time": ["(<timestamp>)::time"],
    "bool": COMPARISONS * 3 + [
        "(<bool> AND <bool>)", "(<bool> OR <bool>)", "(<bool> OR <bool> [AND|OR] <bool>)", "(NOT <bool>)",
        "(<bool> IS [TRUE|NOT TRUE|FALSE|NOT FALSE|UNKNOWN])", "(<X> [|NOT ]BETWEEN <X!> AND <X?>)",
        "(<X> IS [|NOT ]DISTINCT FROM <X?>)", "(<X> [IN|NOT IN] (<X!>, NULL))",
        "(<int> [IN|NOT IN] (1, 2, 3, 5, 8, 13, 21, 34, 55, -1, 4294967297))",
        "(<int> [= ANY|<> ALL|< ANY|>= ALL] (['{}'|'{1, 4}'|'{2, NULL}'|NULL]::int\\[\\]))",
        "(<numeric> [<|>|<>] ['NaN'|'Infinity'])", "(<date> [<|>] ['infinity'|'-infinity'])",
        f"(<text> [LIKE|NOT LIKE] {PATTERN})", f"([<text>|<icu>|<char>] [LIKE|NOT LIKE|ILIKE] {PATTERN})",
        "([<text>|<text>|<icu>] [~|~|~*|!~] <regex!>)", "(<text> = ANY (<texts>))",
        "(<int> [= ANY|<> ALL] (<ints>))", "(<texts> [@>|&&] <texts!>)",
        "(<timestamp> - <timestamp> [<|>=] interval ['6 hours'|'1 day'|'0'])",
        f"(lower([<text>|<icu>]) [LIKE|NOT LIKE] {PATTERN})", "(<numeric> / [3|-0.5] [<|<=|>|>=] <numeric!>)",
        "((<X>, <int>) [<|<=|>|>=] (<X!>, <int!>))",
        "starts_with(<text>, <text?>)", "(<jsonb> ? 'k')",
        "((<int=> <> 0 AND 100 / <int=> > 9) IS TRUE)", "((<int=> = 0 OR 100 % <int=> = 0) IS NOT FALSE)"],
    "uuid": ["md5(<text>)::uuid"],
    "bytea": ["(<bytea> || <bytea?>)", "convert_to(<text>, 'UTF8')"],
    "jsonb": ["(<jsonb> -> 'k')", "to_jsonb(<int>)"],
    "enum": [], "document": [], "texts": [], "ints": [],
}
# Each of these fails for some values, always with the same SQLSTATE.
HAZARDS = [
    ("int", "(<int> [+|-|*] <int>)"), ("int", "(<int> * [20000::smallint|1000000000|4000000000000000000])"),
    ("int", "[abs|-](<int>)"), ("int", "(<int> / -1)"), ("int", "(100 [/|%] <int>)"),
    ("int", "(<int>)::[smallint|integer]"), ("int", "(<int> % 100)::quantity"),
    ("int", "width_bucket(<numeric>, [0|-2.5], [600|-9], [12|(<int> % 4)::int])"),
    ("int", "reject_three(<int>)"), ("int", "(<text>)::integer"),
    ("int", "length((<text>)::jsonb ->> 'k')"), ("int", "(<float>)::integer"),
    ("numeric", "~(<numeric> / <numeric>)"), ("numeric", "(<numeric>)::numeric([3, 2|18, 4|38, 12])"),
    ("numeric", "~(<float> / [1|3|7e5]::float8)::[float4|float8]::numeric[|(3, 2)|(18, 4)]"),
    ("float", "(<float> * 1e308::float8)"), ("float", "(1 / <float>)")]


class Expressions:
    """A scope is a list of the Expressions that an expression may refer to."""

    def __init__(self, random):
        self.random = random
        self.parameters = None      # kinds of $1, $2, ... in a prepared statement

    def pick(self, *choices):
        return self.random.choice(choices)

    def chance(self, probability):
        return self.random.random() < probability

    def kind(self, scope):
        available = {column.kind for column in scope}
        return self.pick(*(kind for kind in COMMON_KINDS if kind in available))

    def literal(self, kind):
        if self.parameters is not None and self.chance(0.5):
            self.parameters.append(kind)
            return Expression(f"${len(self.parameters)}", kind, True, 20)
        return Expression(self.pick(*KINDS[kind][1]), kind, False, 20)

    def leaf(self, scope, kind):
        if columns := [column for column in scope if column.kind == kind]:
            return self.pick(*columns)
        return Expression(f"({self.pick(*KINDS[kind][1])})::{KINDS[kind][0]}", kind, False, 20)

    def expression(self, scope, kind=None, depth=2):
        kind = kind or self.kind(scope)
        if depth <= 0 or self.chance(0.1 if kind == "bool" else 0.4):
            if kind == "bool" and depth >= 0 and self.chance(0.85):
                return self.expand(self.pick(*COMPARISONS), scope, kind, -1)
            return self.leaf(scope, kind)
        if kind == "int" and self.chance(0.4):
            return self.arithmetic(scope, depth - 1)
        generic = not TEMPLATES[kind] or self.chance(0.08 if kind == "bool" else 0.25)
        return self.expand(self.pick(*(ANY_KIND if generic else TEMPLATES[kind])), scope, kind, depth - 1)

    def operand(self, scope, kind, depth):
        return self.literal(kind) if self.chance(0.5) else self.expression(scope, kind, depth)

    def arithmetic(self, scope, depth):
        """Casts to a type in which the result cannot overflow."""
        left, right = self.expression(scope, "int", depth), self.operand(scope, "int", depth)
        operator = self.pick("+", "-", "*")
        bound = left.bound * right.bound if operator == "*" else left.bound + right.bound
        for bits, cast in (15, ""), (31, "::integer"), (63, "::bigint"):
            if bound < 2 ** bits:
                return Expression(f"(({left.sql}){cast} {operator} {right.sql})", "int", False, bound)
        return left

    def expand(self, template, scope, kind, depth):
        template = re.sub(r"(?<!\\)\[(.*?)\]", lambda match: self.pick(*match[1].split("|")), template)
        template = template.replace("\\[", "[").replace("\\]", "]")
        other = self.kind(scope)
        aliases = {"T": kind, "X": other, "related": self.pick(other, *RELATED.get(other, []))}
        arguments, repeated = [], {}

        def argument(match):
            wanted = aliases.get(match[1], match[1])
            if match[2] == "!":
                result = self.literal(wanted)
            elif match[2] == "?":
                result = self.operand(scope, wanted, depth)
            else:
                result = self.expression(scope, wanted, depth)
            if match[2] == "=":
                result = repeated.setdefault(wanted, result)
            arguments.append(result)
            return result.sql

        sql = re.sub(r"<(\w+)([?!=]?)>", argument, template.lstrip("~"))
        varies = template[0] == "~" or any(item.ambiguous for item in arguments)
        return Expression(sql, kind, kind in ("float", "ci") or (kind in CANONICAL and varies),
                          max(2000, *(item.bound for item in arguments)))

    def hazard(self, scope):
        """Returns an expression that may fail, perhaps only in a branch not taken."""
        kind, template = self.pick(*HAZARDS)
        result = self.expand(template, scope, kind, 0)._replace(bound=2 ** 63)
        guard = self.expression(scope, "bool", 0).sql
        return self.pick(
            result, result, result._replace(sql=f"CASE WHEN {guard} THEN {result.sql} END"),
            result._replace(sql=f"coalesce({self.leaf(scope, kind).sql}, {result.sql})",
                            ambiguous=kind != "int"),
            Expression(f"({guard} {self.pick('AND', 'OR')} {result.sql} > 1)", "bool"))


def canonical(expression):
    """Returns an expression whose text is the same for all equal values."""
    if not expression.ambiguous or expression.kind not in CANONICAL:
        return expression
    template, kind = CANONICAL[expression.kind]
    return Expression(template.format(expression.sql), kind, kind == "float")
