"""Measures statements on a transparent table of 100,000 hot and 2 million cold rows.

The yardsticks are a tiered twin that is not transparent, and a lake table of the cold rows.
"""

from analytics import STOCK_SETTINGS, ParallelServer
from measure import Server, equal, medians, show
from primary_keys import create_server

HOT, COLD, DAYS, CALLS = 100_000, 2_000_000, 210, 500
KEYS = {"bigint": "g", "uuid": "md5(g::text)::uuid"}
COLUMNS = """id {} PRIMARY KEY, tenant smallint, code varchar(255), state state, amount numeric(12, 2),
    at timestamp(3) NOT NULL"""
RECENT = "localtimestamp - interval '1 day'"


def load(server, key):
    """Creates the tables KEY_transparent, KEY_plain and KEY_cold."""
    total = HOT + COLD
    for name in f"{key}_transparent", f"{key}_plain":
        server.run(f"""CREATE TABLE {name} ({COLUMNS.format(key)});
            INSERT INTO {name} SELECT {KEYS[key]}, g % 100, 'code ' || g, (enum_range(NULL::state))[1 + g % 3],
                g % 10000, current_date - ({total} - g) * interval '{DAYS * 86400 / total} s'
            FROM generate_series(1, {total}) g;
            CREATE INDEX ON {name} (at);
            SELECT lake.mirror('{name}', 'transparent');
            SELECT lake.set_tiering('{name}', 'at', now() - current_date + '{DAYS * HOT // total} days',
                transparent => {name.endswith('transparent')})""")
        server.run(f"CALL lake.refresh_mirrors('{name}')")
        server.run(f"VACUUM (FULL, ANALYZE) {name}")
    server.run(f"""CREATE TABLE {key}_cold ({COLUMNS.format(key)}) USING iceberg
            WITH (server = transparent, partition_by = 'month(at)');
        INSERT INTO {key}_cold SELECT * FROM {key}_plain_lake WHERE at < (SELECT min(at) FROM {key}_plain)""")


def timer(session, template, table, values, is_prepared):
    """Returns a function that runs a statement for each value, and returns their mean CPU time."""
    statement = template.format(table=table, value="$1" if is_prepared else "%s")

    def run():
        session.run("BEGIN")
        if is_prepared:
            session.run(f"DEALLOCATE ALL; PREPARE measured AS {statement}")
        before = session.cpu()
        for value in values:
            session.cursor.execute("EXECUTE measured (%s)" if is_prepared else statement, (value,))
        took = session.cpu() - before
        session.run("ROLLBACK")
        if not statement.startswith("SELECT"):
            session.run(f"VACUUM {table}, lake_private.{table}_queue")
        return took * 1000 / len(values)
    return run


def requests(session):
    return session.run("SELECT sum(requests) FROM lake.stat_io")[1][0][0]


def measure_statements(session, key):
    """Prints the time of a thousand statements."""
    def values(first, step=1):
        return [row[0] for row in session.run(f"""SELECT ({KEYS[key]})::text
            FROM generate_series({first}, {first + (CALLS - 1) * step}, {step}) g""")[1]]

    hot = values(COLD + HOT // 10, HOT * 8 // 10 // CALLS)
    newest, new = values(HOT + COLD - CALLS), values(HOT + COLD + 1)
    lookup = "SELECT * FROM {table} WHERE id = {value}"
    update = "UPDATE {table} SET amount = amount + 1 WHERE id = {value}"
    recent = f" AND at > {RECENT}"
    for name, template, arguments in (
            ("INSERT", "INSERT INTO {table} (id, at) VALUES ({value}, now())", new),
            ("recent SELECT", lookup + recent, newest), ("recent UPDATE", update + recent, newest)):
        before = requests(session)
        ours, plain = medians(*[timer(session, template, f"{key}_{kind}", arguments, True)
                                for kind in ("transparent", "plain")])
        equal([[requests(session)]], [[before]])
        show(f"{name}, {key}", ours, "plain", plain, "<= 2x")
    # The mirror has a copy of each hot row.  One in a file of cold rows is found, and then discarded.
    for age, keys in ("newest", newest), ("any hot", hot):
        for name, template in ("SELECT", lookup), ("UPDATE", update):
            for style, is_prepared in ("", False), (", prepared", True):
                ours, plain, cold = medians(timer(session, template, f"{key}_transparent", keys, is_prepared),
                                            timer(session, template, f"{key}_plain", keys, is_prepared),
                                            timer(session, lookup, f"{key}_cold", keys, is_prepared))
                show(f"{name} {age} {key}{style}", ours, "both", plain + cold, "<= 1.3x")


def measure_aggregates(session):
    for name, query in (("sum", "SELECT count(*), sum(amount) FROM {}"),
                        ("groups", "SELECT tenant, state, sum(amount) FROM {} GROUP BY 1, 2 ORDER BY 1, 2")):
        table, mirror = query.format("bigint_transparent"), query.format("bigint_transparent_lake")
        equal(session.run(table)[1], session.run(mirror)[1])
        ours, theirs = medians(*[lambda sql=sql: session.run(f"{sql};" * 10)[0] / 10 for sql in (table, mirror)])
        show(f"aggregate, {name}", ours, "mirror", theirs, "<= 1.2x")


def measure_other_table(server):
    """Compares two databases, of which only one has transparent tables."""
    server.run("CREATE DATABASE untiered")
    sessions = server, Server("untiered")
    for session in sessions:
        session.run("CREATE TABLE other (id int PRIMARY KEY, n int); INSERT INTO other SELECT generate_series(1, 1000)")
    ours, theirs = medians(*[timer(session, "SELECT n FROM {table} WHERE id = {value}", "other", range(5000), False)
                             for session in sessions])
    show("another table", ours, "no tiering", theirs, "1.0x")


def measure(server):
    create_server(server, "transparent")
    server.run("CREATE TYPE state AS ENUM ('new', 'paid', 'sent')")
    for key in KEYS:
        load(server, key)
    sessions = Server(), ParallelServer()
    for session in sessions:
        for setting in STOCK_SETTINGS:
            session.run(f"SET {setting}")
    for key in KEYS:
        measure_statements(sessions[0], key)
    measure_aggregates(sessions[1])
    measure_other_table(server)
