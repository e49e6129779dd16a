"""Changes hosted tables behind lakefdw's back, as other engines and partial restores do."""
import gzip
import json
import pathlib
import uuid

TAG_PREFIX = "lakefdw-clone-"


def metadata_location(session, name):
    return session.query("SELECT metadata_location FROM lake.iceberg_tables "
                         f"WHERE table_name = '{name}'")[0][0]


def read_metadata(location):
    text = pathlib.Path(location).read_bytes()
    return json.loads(gzip.decompress(text) if ".gz." in location else text)


def set_pointer(session, name, location):
    session.execute(f"UPDATE lake.iceberg_tables SET metadata_location = '{location}' "
                    f"WHERE table_name = '{name}'", record=False)


def clone_tags(metadata):
    """Returns the UUIDs of the clones that have a tag in this version."""
    return {name.removeprefix(TAG_PREFIX) for name in metadata.get("refs", {})
            if name.startswith(TAG_PREFIX)}


def holders(session):
    """Returns the UUIDs of the clones that have a hold, even one that has ended."""
    return {row[0] for row in session.query("SELECT holder_uuid FROM lake_private.snapshot_holds")}


def remove_hold(session, clone):
    session.execute(f"DELETE FROM lake_private.snapshot_holds WHERE holder_uuid = '{clone}'",
                    record=False)


def remove_tag(session, name, clone):
    """Commits a version of the table without the tag of a clone."""
    location = metadata_location(session, name)
    metadata = read_metadata(location)
    del metadata["refs"][TAG_PREFIX + clone]
    metadata.setdefault("metadata-log", []).append(
        {"timestamp-ms": metadata["last-updated-ms"], "metadata-file": location})
    number = int(pathlib.Path(location).name.split("-")[0]) + 1
    path = pathlib.Path(location).with_name(f"{number:05}-{uuid.uuid4()}.metadata.json")
    path.write_text(json.dumps(metadata), "utf-8")
    set_pointer(session, name, path)
