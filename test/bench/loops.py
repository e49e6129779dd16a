"""Measures the statements of a PL/pgSQL loop on a small lake table, against a heap table."""

from measure import Server, equal, medians
from primary_keys import create_server

ROWS, ITERATIONS = 50, 20_000
COLUMNS = "id integer, name text, rate numeric(10,2)"
LOOKUP = "SELECT rate INTO result FROM {table} WHERE id = wanted"
# name -> a statement, and the lake table that it reads
STATEMENTS = {
    "lookup": (LOOKUP, "one_file"),
    "lookup of a whole row": ("SELECT * INTO whole FROM {table} WHERE id = wanted; result := whole.rate", "one_file"),
    "lookup by text": ("SELECT rate INTO result FROM {table} WHERE name = 'rate ' || wanted", "one_file"),
    "EXISTS": ("result := (EXISTS (SELECT FROM {table} WHERE id = 2 * wanted))::integer", "one_file"),
    "sum of a range": ("SELECT sum(rate) INTO result FROM {table} WHERE id <= wanted", "one_file"),
    "count(*)": ("SELECT count(*) INTO result FROM {table}", "one_file"),
    "top row": ("SELECT rate INTO result FROM {table} WHERE id <= wanted ORDER BY rate DESC LIMIT 1", "one_file"),
    "lookup in five partitions": (LOOKUP, "five_files"),
    "lookup after an UPDATE": (LOOKUP, "updated")}


def create_tables(session):
    session.run(f"""CREATE TABLE heap ({COLUMNS});
        INSERT INTO heap SELECT g, 'rate ' || g, g * 0.25 FROM generate_series(1, {ROWS}) g""")
    for table, options in ("one_file", ""), ("five_files", ", partition_by = 'bucket(5, id)'"), ("updated", ""):
        session.run(f"CREATE TABLE {table} ({COLUMNS}) USING iceberg WITH (server = loops{options})")
        session.run(f"INSERT INTO {table} TABLE heap")
    session.run("UPDATE updated SET rate = rate WHERE id = 7")


def create_loop(session, function, statement):
    session.run(f"""CREATE OR REPLACE FUNCTION {function}() RETURNS numeric LANGUAGE plpgsql AS $$
        DECLARE
          wanted integer;
          whole record;
          result numeric;
          total numeric := 0;
        BEGIN
          FOR i IN 1..{ITERATIONS} LOOP
            wanted := 1 + i % {ROWS};
            {statement};
            total := total + result;
          END LOOP;
          RETURN total;
        END $$""")


def measure_statement(session, name):
    statement, table = STATEMENTS[name]
    create_loop(session, "on_lake", statement.format(table=table))
    create_loop(session, "on_heap", statement.format(table="heap"))
    equal(session.run("SELECT on_lake()")[1], session.run("SELECT on_heap()")[1])
    ours, heap = medians(lambda: session.run("SELECT on_lake()")[0] * 1000 / ITERATIONS,
                         lambda: session.run("SELECT on_heap()")[0] * 1000 / ITERATIONS)
    print(f"{name:34} {ours:9.1f} us  heap    {heap:9.1f} us  {ours / heap:6.2f}x  goal <= 8x", flush=True)


def measure(server):
    create_server(server, "loops")
    session = Server()
    session.run("CREATE SCHEMA loops; SET search_path = loops")
    create_tables(session)
    for name in STATEMENTS:
        measure_statement(session, name)
