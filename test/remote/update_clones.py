"""The part of update.py for clones and dropped tables."""

import os

from checks import check, check_equal
from harness import Session
from update_mirrors import warnings_of


def create():
    """Runs with the old library."""
    Session().run("CREATE DATABASE clones")
    Session().run("ALTER DATABASE clones SET lakefdw.deletion_delay = '3d'")
    db = Session(dbname="clones")
    db.run(f"""CREATE EXTENSION lakefdw;
        CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
            OPTIONS (warehouse '{os.environ["LAKE_WORK"]}/clones');
        CREATE ROLE tenant;
        CREATE ROLE grantee;
        GRANT USAGE ON FOREIGN SERVER lake TO tenant;
        GRANT CREATE ON SCHEMA public TO tenant;
        SET ROLE tenant;
        CREATE TABLE source (id int PRIMARY KEY, v int) USING iceberg;
        INSERT INTO source VALUES (1, 0), (2, 0);
        CREATE TABLE dropped (s serial, i int GENERATED ALWAYS AS IDENTITY (START 10),
            v int CONSTRAINT positive CHECK (v > 0)) USING iceberg;
        CREATE FUNCTION double_v() RETURNS trigger LANGUAGE plpgsql
            AS 'BEGIN NEW.v = 2 * NEW.v; RETURN NEW; END';
        CREATE TRIGGER double_v BEFORE INSERT ON dropped FOR EACH ROW EXECUTE FUNCTION double_v();
        COMMENT ON FOREIGN TABLE dropped IS 'table';
        COMMENT ON COLUMN dropped.v IS 'column';
        GRANT SELECT ON dropped TO grantee;
        INSERT INTO dropped (v) VALUES (1)""")
    db.run("DROP TABLE dropped")
    db.run("SELECT lake.clone_table('source', 'own_clone')")
    db.run("UPDATE own_clone SET v = 1 WHERE id = 1; UPDATE source SET v = 2 WHERE id = 2")
    db.run("RESET ROLE; SELECT lake.clone_table('source', 'admin_clone')")


def update():
    """Runs with the new library."""
    db = Session(dbname="clones")
    db.run("ALTER EXTENSION lakefdw UPDATE")
    warnings = warnings_of(db)
    check("the update warns of the clone with another owner",
          len(warnings) == 1 and "admin_clone" in warnings[0], warnings)
    db.run("SET ROLE tenant; SELECT lake.merge_table('own_clone')")
    check_equal("merged rows", db.run("TABLE source ORDER BY id"), [(1, 1), (2, 2)])

    db.run("SELECT lake.undrop_table('dropped')")
    db.run("INSERT INTO dropped (v) VALUES (2)")
    check_equal("undropped rows, sequences and trigger", db.run("TABLE dropped ORDER BY v"),
                [(1, 10, 2), (2, 11, 4)])
    check("undropped constraint", "positive" in str(db.error("INSERT INTO dropped (v) VALUES (0)")))
    check_equal("undropped comments", db.run("""SELECT description FROM pg_description
        WHERE objoid = 'dropped'::regclass ORDER BY objsubid"""), [("table",), ("column",)])
    check("the grant is not restored",
          not db.value("SELECT has_table_privilege('grantee', 'dropped', 'SELECT')"))
