"""Prepares PostgreSQL's tests, and a database in which they create lake tables."""
import os
import re
import sys
import uuid

import checks


def scheduled(path):
    """Returns the names in a schedule file."""
    return " ".join(re.findall(r"^test: (.*)", path.read_text(), re.M)).split()


def run(sql, *options):
    result = checks.psql(sql, *options)
    if result.status != 0:
        sys.exit(result.err)


def create_database(host, name, on_lake):
    """The host is the directory of a test cluster."""
    run(f"CREATE DATABASE {name}", "-h", host)
    if on_lake:
        warehouse = checks.literal(os.path.join(host, "work", uuid.uuid4().hex))
        run(f"""CREATE EXTENSION lakefdw;
            CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse {warehouse});
            GRANT USAGE ON FOREIGN SERVER lake TO PUBLIC;
            ALTER DATABASE {name} SET default_table_access_method = iceberg""", "-h", host, "-d", name)
