"""The part of update.py for publications of all tables, whose two sides are updated in turn."""

import os

from checks import check, check_equal
from harness import Session, wait_for

# The side of each pair of databases that is updated first
FIRST = "publisher", "subscriber"
IS_ENABLED = "SELECT subenabled FROM pg_subscription WHERE subname = current_database()"


def sessions(first):
    return [Session(dbname=f"{first}_first_{side}") for side in ("source", "target")]


def check_replicates(name, publisher, subscriber):
    last = publisher.value("INSERT INTO heap DEFAULT VALUES RETURNING id")
    wait_for(lambda: not subscriber.value(IS_ENABLED) or subscriber.value(f"""
        SELECT bool_and(srsubstate = 'r') AND {last} IN (TABLE heap) FROM pg_subscription_rel"""))
    check(f"{name}: the subscription goes on", subscriber.value(IS_ENABLED))
    check_equal(f"{name}: the catalog",
                *(sorted(db.run("TABLE lake.iceberg_tables")) for db in (subscriber, publisher)))


def use_lake(db, name):
    """Writes most of the extension's tables."""
    db.run(f"CREATE TABLE {name} USING iceberg AS SELECT 1 AS id")
    db.run(f"SELECT lake.clone_table('{name}', 'clone'), lake.create_tag('{name}', 'tag')")
    db.run(f"DROP TABLE clone; TRUNCATE {name}")
    db.run("CALL lake.maintain()")


def create():
    """Runs with the old library."""
    for first in FIRST:
        for side in "source", "target":
            Session().run(f"CREATE DATABASE {first}_first_{side}")
        publisher, subscriber = sessions(first)
        for db in publisher, subscriber:
            db.run("CREATE EXTENSION lakefdw; CREATE TABLE heap (id serial PRIMARY KEY)")
        publisher.run(f"""CREATE PUBLICATION everything FOR ALL TABLES;
            CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
                OPTIONS (warehouse '{os.environ["LAKE_WORK"]}/{first}')""")
        use_lake(publisher, "a")
        publisher.run(f"SELECT pg_create_logical_replication_slot('{first}_first_target', 'pgoutput')")
        subscriber.run(f"""CREATE SUBSCRIPTION {first}_first_target
            CONNECTION 'host={os.environ["PGHOST"]} user=postgres dbname={first}_first_source'
            PUBLICATION everything WITH (create_slot = false, disable_on_error = true)""")
        check_replicates(f"{first} first, with 0.8.0", publisher, subscriber)

    # The updated subscriber will get these changes of the old library.
    publisher, subscriber = sessions("subscriber")
    subscriber.run("ALTER SUBSCRIPTION subscriber_first_target DISABLE")
    use_lake(publisher, "b")
    publisher.run("SET lakefdw.deletion_delay = 0; SELECT lake.claim_catalog()")
    publisher.run("SELECT lake.process_deletions()")


def update():
    """Runs with the new library."""
    for first in FIRST:
        publisher, subscriber = sessions(first)
        alter = f"ALTER SUBSCRIPTION {first}_first_target"
        if first == "publisher":
            publisher.run("ALTER EXTENSION lakefdw UPDATE")
            use_lake(publisher, "b")
        else:
            subscriber.run(f"ALTER EXTENSION lakefdw UPDATE; {alter} ENABLE")
        check_replicates(f"{first} first, in between", publisher, subscriber)
        check("a refresh needs both updates", "does not exist" in str(subscriber.error(f"{alter} REFRESH PUBLICATION")))

        if first == "publisher":
            # The old subscriber lacks a column of lake.catalog_identity.
            publisher.run("SELECT lake.claim_catalog()")
            wait_for(lambda: not subscriber.value(IS_ENABLED))
            subscriber.run(f"ALTER EXTENSION lakefdw UPDATE; {alter} ENABLE")
        else:
            publisher.run("ALTER EXTENSION lakefdw UPDATE; SELECT lake.claim_catalog()")
        use_lake(publisher, "c")
        check_replicates(f"{first} first, afterwards", publisher, subscriber)
        subscriber.run(f"{alter} REFRESH PUBLICATION")
        use_lake(publisher, "d")
        check_replicates(f"{first} first, after a refresh", publisher, subscriber)
        check("the subscriber is still a copy",
              "might be a copy" in str(subscriber.error("SELECT lake.process_deletions()")))
        subscriber.run(f"DROP SUBSCRIPTION {first}_first_target")
