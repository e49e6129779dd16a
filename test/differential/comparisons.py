"""Generates values of the types that applications declare, and conditions at their boundaries.

A wrong range shows only in the rows next to one of its ends.  So the times of a script gather
around one change of a zone's clocks, and most literals are what the operand makes of such a value.
No condition can fail for a row.
"""
import collections
import datetime
import hashlib

# zone, the instant at which its clocks change, and the time that they show until then
CLOCK_CHANGES = [
    ("America/New_York", "2021-03-14 07:00", "2021-03-14 02:00"),
    ("America/St_Johns", "2009-11-01 02:31", "2009-11-01 00:01"),       # back to October 31
    ("Europe/London", "2024-03-31 01:00", "2024-03-31 01:00"),          # at the end of a long month
    ("Europe/Berlin", "2021-10-31 01:00", "2021-10-31 03:00"),
    ("Pacific/Apia", "2011-12-30 10:00", "2011-12-30 00:00"),           # skips a day
    ("Pacific/Kwajalein", "1969-09-30 13:00", "1969-10-01 00:00"),      # repeats 23 hours
    ("America/Sao_Paulo", "2017-10-15 03:00", "2017-10-15 00:00"),      # skips midnight
    ("America/Havana", "2021-11-07 05:00", "2021-11-07 01:00"),         # repeats midnight
    ("Australia/Lord_Howe", "2021-04-03 15:00", "2021-04-04 02:00")]    # by half an hour

TIME_TRANSFORMS = ["{}", "year({})", "month({})", "day({})", "bucket(3, {})"]
TEXT_TRANSFORMS = ["{}", "truncate(1, {})", "truncate(2, {})", "bucket(3, {})"]
NUMBER_TRANSFORMS = ["{}", "truncate(10, {})", "bucket(3, {})"]

# A "kind" is a key of STEPS.  The values of dates and timestamps depend on the script.
Type = collections.namedtuple("Type", "sql kind transforms values", defaults=[None])

WORDS = ["", " ", "a", "a ", "a  ", " a", r"a\t", r"a\tb", "a b", "a!", "ab", "ab ", "abcd", "b", "é", "é "]
LABELS = ["low", "medium", "high"]
DECIMALS = "-2.5 -0.01 0 0.01 0.1 1 2.5 9.99 10 9999999.99".split()
FLOATS = "0 0.1 0.3 -1.5 1 1.0000001 2.5 16777216 1e-10 1e30 NaN Infinity -Infinity".split()
TIMES_OF_DAY = ["00:00", "00:00:00.001", "11:59:59.999", "12:00", "23:59:59.999"]
UUIDS = [hashlib.md5(bytes([number])).hexdigest() for number in range(6)] + ["0" * 32, "f" * 32]

INSTANTS = [Type(name, "timestamptz", [*TIME_TRANSFORMS, "hour({})"])
            for name in ("timestamptz", "timestamptz(3)", "timestamptz(0)", "moment")]
LOCAL_TIMES = [Type(name, "timestamp", [*TIME_TRANSFORMS, "hour({})"])
               for name in ("timestamp", "timestamp(3)", "timestamp(0)")]
DATES = [Type(name, "date", TIME_TRANSFORMS) for name in ("date", "due_date")]
PADDED = [Type(name, "string", TEXT_TRANSFORMS, WORDS) for name in ("char(4)", "code")]
STRINGS = [Type(name, "string", TEXT_TRANSFORMS, WORDS) for name in ("varchar(4)", "label")]
ENUMS = [Type(name, "enum", TEXT_TRANSFORMS, LABELS) for name in ("grade", "rating")]
EXACT_NUMBERS = [
    Type("smallint", "number", NUMBER_TRANSFORMS, "-32768 -10 -1 0 1 2 3 9 10 32767".split()),
    Type("quantity", "number", NUMBER_TRANSFORMS, "0 1 2 3 9 10 16777216 16777217".split()),
    Type("numeric(9, 2)", "number", NUMBER_TRANSFORMS, DECIMALS),
    Type("price", "number", NUMBER_TRANSFORMS, DECIMALS)]
# Some casts or sums round the values of these.
ROUNDED_NUMBERS = [
    Type("bigint", "number", NUMBER_TRANSFORMS, [str(sign * (2 ** 53 + n)) for sign in (1, -1) for n in range(-1, 4)]),
    Type("numeric(30, 20)", "number", ["{}", "bucket(3, {})"], DECIMALS + ["0.10000000000000000001", "1e-20"]),
    Type("real", "number", ["{}"], FLOATS), Type("real", "number", ["{}"], FLOATS),
    Type("float8", "number", ["{}"], FLOATS + ["0.30000000000000004"])]
# Delta Lake has none of these.
ICEBERG_TYPES = [Type("time(3)", "time", ["{}", "bucket(3, {})"], TIMES_OF_DAY),
                 Type("uuid", "uuid", ["{}", "bucket(3, {})"], UUIDS)]
# A table has a column from each group.
TYPE_GROUPS = [INSTANTS, LOCAL_TIMES, DATES, PADDED, STRINGS, ENUMS, EXACT_NUMBERS, ROUNDED_NUMBERS]

# kind -> the expressions that a scan can undo, and the kinds of their results
SHIFTS = ["{} + {interval}", "{} - {interval}"] * 2
STEPS = {
    "timestamptz": [*((sql, "timestamptz") for sql in SHIFTS), ("{}::date", "date"), ("{}::timestamp", "timestamp"),
                    ("date_trunc({unit}, {})", "timestamptz"), ("date_trunc({unit}, {}, {zone})", "timestamptz"),
                    ("{} AT TIME ZONE {zone}", "timestamp"), ("extract(year FROM {})", "year")],
    "timestamp": [*((sql, "timestamp") for sql in SHIFTS), ("{}::date", "date"), ("{}::timestamptz", "timestamptz"),
                  ("date_trunc({unit}, {})", "timestamp"), ("{} AT TIME ZONE {zone}", "timestamptz"),
                  ("date_part('year', {})", "year")],
    "date": [("{} + {days}", "date"), ("{} - {days}", "date"), ("{} + {interval}", "timestamp"),
             ("{}::timestamp", "timestamp"), ("{}::timestamptz", "timestamptz")],
    "number": [(sql, "number") for sql in ("{} + {number}", "{} - {number}", "{number} - {}", "{number} + {}",
                                           "{}::real", "{}::float8", "{}::numeric")],
    "string": [(sql, "string") for sql in ("{}::text", "{}::varchar", "{}::bpchar")],
    "enum": [("{}::text", "string"), ("{}::grade", "enum")],
    "time": [], "uuid": [("{}::text", "string")], "year": [], "duration": []}
# These fail for infinities before PostgreSQL 17.
DIFFERENCES = [("{} - {same}", "duration"), ("{same} - {}", "duration")]
ARGUMENTS = {
    "interval": [f"interval '{text}'" for text in (
        "1 day", "1 day", "1 day", "1 month", "1 month", "24 hours", "90 minutes", "1 month -1 day",
        "1 day -1 microsecond", "1 year 2 months")],
    "unit": ["'minute'", "'hour'", "'day'", "'day'", "'week'", "'month'", "'year'"],
    "days": ["1", "2", "30"],
    "number": ["1", "7", "3000000000", "0.1", "0.005", "0.1::real", "1e8::real", "0.2::float8", "1e17::float8"]}

# kind -> the types that it can be compared with
TIME_TYPES = ["timestamptz", "timestamp", "date"]
COMPARABLE = {
    **dict.fromkeys(TIME_TYPES, TIME_TYPES), "number": ["numeric", "float8", "real"],
    "string": ["text", "varchar", "bpchar", "char(4)"], "enum": ["grade"], "time": ["time", "time(0)"],
    "uuid": ["uuid"]}
# kind -> literals that no column, or only one with infinities, can hold
EXTREME_TIMES = [f"{name} '{value}'" for name in TIME_TYPES
                 for value in ("infinity", "-infinity", "4000-01-01 BC", "70000-01-01", "294000-01-01")]
EXTREMES = {
    **dict.fromkeys(TIME_TYPES, EXTREME_TIMES),
    "number": ["32768", "(-2147483649)", "9223372036854775807", "1e37", "(-1e37)", "0.004", "numeric 'NaN'",
               "float8 'NaN'", "float8 '-Infinity'", "numeric 'Infinity'"],
    "string": ["text 'abcde'", "bpchar 'a     '", "name 'a'"], "time": ["time '24:00'", "time '12:00:00.0004'"],
    "year": ["2021.5", "70000", "1e9"]}
RANGES = {"timestamptz": "tstzrange", "timestamp": "tsrange", "date": "daterange"}
PATTERNS = ["a%", "a", "a ", "a   ", "a___", "a %", "% ", "ab%", "%b%", "é%", "l%", "A%"]
OPERATORS = ["=", "<", "<=", ">", ">=", "=", "<", "<=", ">", ">=", "<>"]
# A scan translates lists of more elements than 100 in another way.
LONG_LIST_COPIES = 40

# "template" computes the operand from a value of the column's type.  So does "constant_template",
# but without parameters.
Operand = collections.namedtuple("Operand", "column template constant_template kind")


class Comparisons:
    """A mixin for a generator.  "columns" maps the names of its table's columns to their Types."""

    def choose_columns(self, clock_change, is_iceberg):
        self.zone, self.instant, self.local_time = clock_change
        self.has_infinities = is_iceberg and self.chance(0.6)
        groups = TYPE_GROUPS + [ICEBERG_TYPES] * is_iceberg
        self.columns = {f"c{number}": self.pick(*group) for number, group in enumerate(groups)}
        self.parameters = None      # (type, value) for $1, $2, ... of a prepared statement

    def column(self):
        """Times have the most rules, so they are chosen most often."""
        return self.pick("c0", "c0", "c0", "c1", "c1", *self.columns)

    def time(self, kind):
        if self.has_infinities and self.chance(0.06):
            return self.pick("infinity", "-infinity")
        start = datetime.datetime.fromisoformat(self.instant if kind == "timestamptz" else self.local_time)
        days = self.random.randint(-3, 3) if kind == "date" else self.pick(0, 0, 0, 0, 0, -1, -1, 1)
        time = start + datetime.timedelta(
            days=days + (self.pick(-31, -30, 30, 365) if self.chance(0.08) else 0),
            minutes=15 * self.random.randint(-5, 5), microseconds=self.pick(0, 0, 0, 0, -1, 1, -1000, 1000))
        return f"{time}{'+00' if kind == 'timestamptz' else ''}"

    def text(self, column_type):
        return self.pick(*column_type.values) if column_type.values else self.time(column_type.kind)

    def value(self, column_type):
        return f"E'{self.text(column_type)}'::{column_type.sql}"

    def operand(self, column):
        column_type = self.columns[column]
        kind = column_type.kind
        # The operators of enums do not accept a domain.
        template = constant_template = "{}::grade" if column_type.sql == "rating" else "{}"
        for _ in range(self.pick(0, 1, 1, 1, 2, 3)):
            steps = STEPS[kind] + DIFFERENCES * (kind in TIME_TYPES and not self.has_infinities)
            if steps:
                arguments = {name: self.pick(*choices) for name, choices in ARGUMENTS.items()}
                arguments["zone"] = f"'{self.pick(self.zone, self.zone, self.zone, 'UTC', 'Asia/Kolkata')}'"
                arguments["same"] = f"{kind} '{self.time(kind)}'"
                step, kind = self.pick(*steps)
                constant_template = f"({step.format(constant_template, **arguments)})"
                for name in "unit", "zone":
                    if f"{{{name}}}" in step:
                        arguments[name] = self.supplied(arguments[name], "text")
                template = f"({step.format(template, **arguments)})"
        return Operand(column, template, constant_template, kind)

    def join_operands(self):
        """Returns an operand of x, its kind, and a column of y that it can be compared with."""
        while True:
            operand = self.operand(self.column())
            kinds = TIME_TYPES if operand.kind in TIME_TYPES else [operand.kind]
            if others := [name for name, column_type in self.columns.items() if column_type.kind in kinds]:
                other = f"y.{self.pick(*others)}{'::grade' if operand.kind == 'enum' else ''}"
                return operand.template.format(f"x.{operand.column}"), operand.kind, other

    def constant(self, operand, type_name=None):
        if operand.kind in EXTREMES and self.chance(0.06):
            sql = self.pick(*EXTREMES[operand.kind])
        elif type_name in TIME_TYPES and self.chance(0.6):
            sql = f"'{self.time(type_name)}'"
        else:
            sql = operand.constant_template.format(f"({self.value(self.columns[operand.column])})")
        return f"({sql})::{type_name}" if type_name else sql

    def literal_type(self, operand):
        """Returns None for the operand's own type."""
        return self.pick(*COMPARABLE[operand.kind]) if operand.kind in COMPARABLE and self.chance(0.5) else None

    def supplied(self, sql, type_name):
        """Sometimes keeps a constant from the planner."""
        if self.parameters is not None and type_name:
            self.parameters.append((type_name, sql))
            return f"${len(self.parameters)}"
        return f"(SELECT {sql})::{type_name}" if type_name and self.chance(0.15) else sql

    def literal(self, operand):
        type_name = self.literal_type(operand)
        return self.supplied(self.constant(operand, type_name), type_name)

    def null(self, operand):
        """The parser would turn a comparison with a bare NULL into a null test."""
        type_name = self.literal_type(operand)
        return self.supplied(f"NULL::{type_name}", type_name) if type_name else "NULL"

    def array(self, operand):
        type_name = self.literal_type(operand)
        elements = [self.constant(operand, type_name) for _ in range(3)]
        if operand.kind in TIME_TYPES and self.chance(0.6):
            # Successive local times, which can begin among those that the clocks skip
            type_name, start = "timestamp", self.random.randint(-2, 3)
            elements = [f"timestamp '{self.local_time}' + interval '{15 * (start + n)} min'" for n in range(5)]
        elements += ["NULL"] * self.chance(0.1)
        sql = f"ARRAY[{', '.join(elements)}]"
        if self.chance(0.5):
            sql = f"repeat_array({sql}, {LONG_LIST_COPIES})"
        return self.supplied(sql, type_name and f"{type_name}[]")

    def range_test(self, sql, operand):
        """Tests for containment or overlap, in ranges whose ends are in order or missing."""
        one, two = (self.constant(operand, operand.kind) for _ in range(2))
        low, high = (self.pick(*[f"{end}({one}, {two})"] * 4, "NULL") for end in ("least", "greatest"))
        name, ends = RANGES[operand.kind], self.pick("[)", "[]", "(]", "()")
        literal = self.supplied(f"{name}({low}, {high}, '{ends}')", name)
        since = self.pick(f"{name}({sql}, NULL, '{ends}')", f"{name}(NULL, {sql}, '{ends}')")
        return self.pick(f"{sql} <@ {literal}", f"{literal} @> {sql}", f"{since} @> {one}", f"{since} && {literal}",
                         f"(({sql}, {sql}) OVERLAPS ({one}, {two}))")

    def comparison(self, alias, column=None):
        operand = self.operand(column or self.column())
        sql = operand.template.format(alias + operand.column)
        if operand.kind == "string":
            sql = f'({sql} COLLATE "C")' if self.chance(0.8) else sql
            if self.chance(0.25):
                return f"{sql} {self.pick('LIKE', 'LIKE', 'NOT LIKE', 'ILIKE')} '{self.pick(*PATTERNS)}'"
        operator = self.pick(*OPERATORS)
        distinct = self.pick("IS DISTINCT FROM", "IS NOT DISTINCT FROM")
        return self.pick(
            *[lambda: f"{sql} {operator} {self.literal(operand)}"] * 6,
            *[lambda: f"{self.literal(operand)} {operator} {sql}"] * 2,
            lambda: f"({sql} {distinct} {self.literal(operand)})",
            lambda: f"({self.literal(operand)} {distinct} {sql})",
            lambda: f"({sql} {distinct} {self.null(operand)})",
            *[lambda: f"{sql} {self.pick('= ANY', '= ANY', '= ANY', '<> ALL', '< ANY', '>= ALL')} "
                      f"({self.array(operand)})"] * 3,
            lambda: f"{sql} {self.pick('', 'NOT ')}BETWEEN {self.literal(operand)} AND {self.literal(operand)}",
            lambda: f"{sql} {self.pick('', 'NOT ')}IN ({self.literal(operand)}, {self.literal(operand)})",
            lambda: f"coalesce({sql}, {self.constant(operand)}) {operator} {self.literal(operand)}",
            *[lambda: self.range_test(sql, operand)] * 2 * (operand.kind in RANGES),
            lambda: self.pick(f"({sql}, {alias}id) > ({self.constant(operand)}, 40)", f"{sql} IS NULL"))()

    def condition(self, alias=""):
        if self.chance(0.7):
            return self.comparison(alias)
        other = self.condition(alias) if self.chance(0.8) else f"{alias}id % 3 = 0"
        return f"{self.pick('', 'NOT ')}({self.condition(alias)} {self.pick('AND', 'OR')} {other})"
