"""Files that spell the same rows in the ways that spreadsheets and people do.

The heap table gets the rows as values.  The lake table gets them from the file, whose spelling is
either named by options or shown by its last row.
"""
import datetime
import decimal
import json

SCRIPT_FILES = 12
COLUMNS = {"id": "int", "item": "text", "price": "numeric(12, 3)", "sold": "date", "took": "interval"}
ITEMS = ["rug", "größe", "a, b", 'a 5" pipe', "x;y", "two\nlines", "1,5"]
DECISIVE_ROW = (1, "last", decimal.Decimal("-1.05"), datetime.date(2024, 12, 25), None)

# the decimal mark, and the separator of thousands
NUMBER_STYLES = [(".", ""), (".", ","), (".", "'"), (",", ""), (",", "."), (",", " "), (",", "\u00a0")]
DATE_STYLES = [("DMY", "%d.%m.%Y"), ("DMY", "%d/%m/%y"), ("DMY", "%d %b %Y"), ("MDY", "%m/%d/%Y"),
               ("MDY", "%B %d, %Y"), ("YMD", "%Y-%m-%d"), ("YMD", "%y/%m/%d")]
# our name, and Python's
ENCODINGS = [("UTF8", "utf-8"), ("UTF8", "utf-8-sig"), ("UTF16", "utf-16"), ("UTF16LE", "utf-16-le"),
             ("UTF16BE", "utf-16-be"), ("WIN1252", "cp1252")]


def random_row(random):
    price = decimal.Decimal(random.randint(-99999, 9999999)).scaleb(-random.randint(0, 3))
    sold = datetime.date(random.randint(2001, 2030), random.randint(1, 12), random.randint(1, 28))
    took = datetime.timedelta(days=random.randint(0, 2), milliseconds=random.randrange(86_400_000))
    return (random.choice([3, 1200, 12500, 1234567]), random.choice(ITEMS),
            *(random.choice([value] * 5 + [None]) for value in (price, sold, took)))


def spell(random, value, number_style, date_pattern):
    if isinstance(value, datetime.timedelta):
        return random.choice([str(value), f"P{value.days}DT{value.seconds}.{value.microseconds:06}S"])
    if isinstance(value, datetime.date):
        return value.strftime(date_pattern)
    if isinstance(value, int | decimal.Decimal):
        mark, thousands = number_style
        return f"{value:,}".translate({ord("."): mark, ord(","): thousands})
    return value


def csv_text(random, rows, delimiter):
    def field(text):
        if text is None:
            return ""
        needs_quotes = any(character in text for character in delimiter + '"\n')
        return '"' + text.replace('"', '""') + '"' if needs_quotes or random.random() < 0.1 else text

    line_end = random.choice(["\n", "\r\n"])
    return "".join(delimiter.join(map(field, row)) + line_end for row in [COLUMNS, *rows])


def literal(value):
    return "NULL" if value is None else "E'" + str(value).replace("'", "''").replace("\n", "\\n") + "'"


def load(random):
    rows = [random_row(random) for _ in range(random.randint(1, 30))] + [DECISIVE_ROW]
    number_style, (order, date_pattern) = random.choice(NUMBER_STYLES), random.choice(DATE_STYLES)
    encoding, codec = random.choice(ENCODINGS)
    spelled = [[spell(random, value, number_style, date_pattern) for value in row] for row in rows]
    options = {"format": random.choice(["csv", "csv", "json"]), "encoding": encoding}
    if options["format"] == "csv":
        text = csv_text(random, spelled, random.choice(",;\t|"))
    else:
        text = "\n".join(json.dumps(dict(zip(COLUMNS, row, strict=True)), ensure_ascii=False) for row in spelled)
    if random.random() < 0.5:
        options["decimal_separator"] = number_style[0]
    if random.random() < 0.5:
        options["thousands_separator"] = number_style[1]
    # With a year of two digits, even the last row has two readings.
    if random.random() < 0.5 or "%y" in date_pattern:
        options["date_order"] = order
    values = ", ".join("(" + ", ".join(f"{literal(value)}::{type}"
                                       for value, type in zip(row, COLUMNS.values(), strict=True)) + ")"
                       for row in rows)
    way = random.choice(["copy", "load_from", "foreign table"])
    return (f"first: CALL load_saved_file('t', '{way}', '\\x{text.encode(codec).hex()}', "
            f"{literal(json.dumps(options, ensure_ascii=False))}, $$VALUES {values}$$)")


def script(random):
    columns = ", ".join(map(" ".join, COLUMNS.items()))
    lines = [f"first: CREATE TABLE local ({columns})",
             "first: CALL create_table_like('t', 'local', $$format_version '2'$$, 'hosted')"]
    for _ in range(SCRIPT_FILES):
        lines += [load(random), "first: DELETE FROM t RETURNING *"]
    return lines
