"""Stores PostGIS's types as the geometries and geographies of Iceberg and Parquet."""

import gzip
import json
import pathlib
import struct

import duckdb
import pyarrow.parquet as pq
from pyiceberg.table import StaticTable
from pyiceberg.types import GeographyType, GeometryType

from checks import check, check_equal

SHAPES = ["POINT(1 2)", "POINT Z(1 2 3)", "POINT M(1 2 4)", "POINT ZM(1 2 3 4)", "POINT EMPTY", "POINT Z EMPTY",
          "POLYGON EMPTY", "LINESTRING(0.1 0.2,1e-300 80)", "POLYGON((0 0,4 0,4 4,0 0),(2 1,3 1,3 2,2 1))",
          "MULTIPOINT M(1 2 3,4 5 6)", "MULTIPOLYGON Z(((0 0 1,1 0 1,1 1 1,0 0 1)))",
          "GEOMETRYCOLLECTION(POINT EMPTY,GEOMETRYCOLLECTION(POINT(1 2)))"]
CURVES = ["CIRCULARSTRING(0 0,1 1,2 0)", "CURVEPOLYGON(COMPOUNDCURVE(CIRCULARSTRING(0 0,1 1,2 0),(2 0,0 0)))",
          "TIN Z(((0 0 0,0 1 0,1 1 0,0 0 0)))", "POLYHEDRALSURFACE(((0 0,0 1,1 1,0 0)))"]
POINT = struct.pack("<BIdd", 1, 1, 1, 2)


def lake_types(db, table):
    data = pathlib.Path(db.metadata_location(table).removeprefix("file://")).read_bytes()
    metadata = json.loads(gzip.decompress(data) if data[:1] != b"{" else data)
    [schema] = [s for s in metadata["schemas"] if s["schema-id"] == metadata["current-schema-id"]]
    return [field["type"] for field in schema["fields"]]


def check_values(db):
    db.run("CREATE TABLE wanted (id serial, g geometry(Geometry, 3857))")
    db.run("CREATE TABLE shapes (id int, g geometry(Geometry, 3857)) USING iceberg WITH (format_version = 3)")
    db.run("ALTER TABLE wanted ALTER g TYPE geometry; CREATE SCHEMA imported")
    db.run("IMPORT FOREIGN SCHEMA public LIMIT TO (shapes) FROM SERVER lake INTO imported")
    check_equal("imported type", db.declarations("imported.shapes")[1], "geometry(Geometry,3857)")
    # Only a column without a modifier takes all dimensions.
    db.run("ALTER FOREIGN TABLE imported.shapes ALTER g TYPE geometry")
    db.cursor.executemany("INSERT INTO wanted (g) VALUES (ST_GeomFromText(%s, 3857))", [(s,) for s in SHAPES + CURVES])
    db.run("INSERT INTO wanted (g) VALUES (NULL), (ST_SetSRID(ST_MakeLine(ARRAY[ST_Point(1, 2)]), 3857))")
    db.run("INSERT INTO imported.shapes TABLE wanted")
    db.same("storing", "wanted", "imported.shapes")
    for value in "SRID=4326;POINT(1 2)", "POINT(1 2)":
        db.refuse(f"INSERT INTO imported.shapes VALUES (0, '{value}')", "22023", "ST_Transform")
    [path] = db.data_files("shapes")
    check_equal("ISO's WKB", [v and v.hex() for v in pq.read_table(path)["g"].to_pylist()],
                [row[0] for row in db.run("SELECT encode(ST_AsBinary(g), 'hex') FROM wanted ORDER BY id")])
    check_equal("annotation", json.loads(pq.read_metadata(path).schema.column(1).logical_type.to_json()),
                {"Type": "Geometry", "crs": "srid:3857"})

    db.run("ALTER FOREIGN TABLE imported.shapes DROP g; ALTER FOREIGN TABLE imported.shapes ADD g bytea")
    db.run("DELETE FROM imported.shapes; INSERT INTO imported.shapes VALUES (1, ST_AsBinary(ST_Point(1, 2), 'XDR'))")
    db.expect("SELECT ST_AsEWKT(g) FROM shapes", "SRID=3857;POINT(1 2)")
    db.refuse("INSERT INTO imported.shapes VALUES (2, ST_AsEWKB('SRID=3857;POINT(1 2)'::geometry))",
              "22P03", "ST_AsBinary")
    db.refuse(r"INSERT INTO imported.shapes VALUES (2, '\x0101')", "22P03")


def check_storage(db):
    columns = "a geometry(Point, 4326), b geography(PointZ), c geography(Point, 4269), d geometry, e geometry(Point)"
    row = "'POINT(1 2)', 'POINT Z(1 2 3)', 'SRID=4269;POINT(1 2)', 'SRID=3857;POINT(1 2)', 'POINT(1 2)'"
    db.run(f"CREATE TABLE kinds ({columns}); INSERT INTO kinds VALUES ({row})")
    for version in 2, 3:
        db.run(f"CREATE TABLE version{version} USING iceberg WITH (format_version = {version}) AS TABLE kinds")
    check_equal("version 2", lake_types(db, "version2"), ["string"] * 5)
    check_equal("version 3", lake_types(db, "version3"),
                ["geometry", "geography", "geography(srid:4269, spherical)", "string", "string"])

    # PyIceberg 0.12 parses no other CRS than the default, and cannot scan these types.
    db.run("CREATE TABLE default_crs USING iceberg WITH (format_version = 3) AS SELECT a, b FROM kinds")
    fields = StaticTable.from_metadata(db.metadata_location("default_crs")).schema().fields
    check_equal("PyIceberg", [field.field_type for field in fields], [GeometryType(), GeographyType()])
    path = db.directory / "kinds.parquet"
    db.run(f"COPY kinds TO 'file://{path}'")
    db.run(f"CREATE TABLE copied (LIKE kinds); COPY copied FROM 'file://{path}'")
    db.same("storing", "kinds", "version2", "version3", "copied")
    check_equal("DuckDB", duckdb.sql(f"SELECT ST_AsText(a), ST_AsText(b) FROM '{path}'").fetchall(),
                [("POINT (1 2)", "POINT Z (1 2 3)")])
    plain = {"encoding": "WKB", "geometry_types": []}
    check_equal("GeoParquet", json.loads(pq.read_metadata(path).metadata[b"geo"]), {
        "version": "1.1.0", "primary_column": "a",
        "columns": {"a": plain, "b": {**plain, "edges": "spherical"},
                    "c": {**plain, "crs": None, "edges": "spherical"}}})

    # A mirror's string column outlives an upgrade of the format.
    db.run("CREATE TABLE early (id int PRIMARY KEY, g geometry(Point, 4326))")
    db.run("INSERT INTO early VALUES (1, 'POINT(1 2)')")
    db.run("SELECT lake.mirror('early', 'lake')")
    db.run("CALL lake.refresh_mirrors()")
    db.run("ALTER TABLE early_lake OPTIONS (format_version '3')")
    db.run("ALTER TABLE early ADD h geometry(Point, 4326) DEFAULT 'POINT(3 4)'")
    db.run("CALL lake.refresh_mirrors()")
    db.same("an upgrade", "early", "early_lake")
    check_equal("mirror", lake_types(db, "early_lake"), ["int", "string", "geometry"])


def check_text_exports(db):
    db.run("""CREATE TYPE place AS (name text, g geometry);
        CREATE TABLE drawn AS SELECT id, g, ARRAY[g, g] AS list, ('a', g)::place AS place FROM wanted;
        INSERT INTO drawn (id, g) VALUES (0, ST_Point(1 / 3e5::float8, 0.1::float8 + 0.2))""")
    for extension in "json", "csv":
        url = f"file://{db.directory}/drawn.{extension}"
        db.run(f"COPY drawn TO '{url}'; CREATE TABLE from_{extension} (LIKE drawn); COPY from_{extension} FROM '{url}'")
    db.same("an export", "drawn", "from_json", "from_csv")
    export = f"COPY (SELECT {{}} FROM drawn) TO 'file://{db.directory}/rows.json'"
    for column in "row(id, g)", "ARRAY[row(row(g))]":
        db.refuse(export.format(column), "0A000", "anonymous row")
    db.run(export.format("row(id, g::text)"))


def check_geoparquet(db):
    def write(name, value=POINT, **column):
        geo = {"version": "1.1.0", "primary_column": "g", "columns": {"g": {"encoding": "WKB", **column}}}
        db.write(name, {"g": [value]}, {"geo": json.dumps(geo)})

    mercator = {"type": "ProjectedCRS", "id": {"authority": "EPSG", "code": 3857}}
    for srid, column in (4326, {}), (3857, {"crs": mercator}), (0, {"crs": None}):
        write(f"places/{srid}.parquet", **column)
        db.map("places", "g geometry", f"places/{srid}.parquet")
        db.expect("SELECT ST_SRID(g) FROM places", srid)
    db.map("places", "g geometry(Point, 4326)", "places/3857.parquet")
    db.refuse("TABLE places", "22023", "SRID")
    db.map("places", "g geometry", "places")
    db.refuse("TABLE places", "42804", "bytea")
    db.map("places", "g bytea", "places")
    db.expect("SELECT ST_AsText(ST_GeomFromWKB(g)) FROM places", *["POINT(1 2)"] * 3)
    db.run(f"CREATE TABLE mixed (g geometry); COPY mixed FROM 'file://{db.directory}/places/' (FORMAT parquet)")
    db.expect("SELECT ST_SRID(g) FROM mixed ORDER BY 1", 0, 3857, 4326)

    write("custom.parquet", crs={"type": "ProjectedCRS", "name": "a, b"})
    db.map("places", "g geometry", "custom.parquet")
    db.refuse("TABLE places", "0A000", "ST_GeomFromWKB")
    for value, kind, sqlstate in [(POINT[:-1], "geometry", "22P03"),
                                  (struct.pack("<BIIdd", 1, 0x20000001, 3857, 1, 2), "geometry", "22023"),
                                  (struct.pack("<BIdd", 1, 1, 500, 2), "geography", "22003")]:
        write("bad.parquet", value)
        db.map("places", f"g {kind}", "bad.parquet")
        db.refuse("TABLE places", sqlstate)


def check_all(db):
    db.run("CREATE EXTENSION postgis")
    check_values(db)
    check_storage(db)
    check_text_exports(db)
    check_geoparquet(db)
    db.check_key("point_key", "geometry(Point, 4326)", "ST_SetSRID(ST_Point(id, 5), 4326)", {"format_version": 3})
    retypes = ["geometry(Geometry, 4326)", "geography(Point)",
               "geometry(Point, 3857) USING ST_Transform(c::geometry, 3857)", "geometry"]
    db.check_life_cycle("point", "geometry(Point, 4326)", "ST_SetSRID(ST_Point(id / 3.0, 5), 4326)",
                        {"format_version": 3}, retypes)
    check("the added column", lake_types(db, "point_table")[-1] == "geometry", lake_types(db, "point_table"))
