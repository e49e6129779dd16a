"""Lets a test's shell command work on the files of a warehouse that is on S3.

    shell_files.py pull|push DIRECTORY PREFIX

"pull" makes the directory a copy of the prefix, and "push" uploads what has changed since.
"""
import os
import sys
from pathlib import Path

import s3_client

UNCHANGED = 1  # a modification time


def main(action, directory, prefix):
    files = [path for path in Path(directory).rglob("*") if path.is_file()]
    if action == "push":
        for path in files:
            if path.stat().st_mtime != UNCHANGED:
                s3_client.request("PUT", f"{prefix}/{path.relative_to(directory)}",
                                  path.read_bytes())
        return
    for path in files:
        path.unlink()
    for key in s3_client.list_keys(prefix + "/"):
        path = Path(directory, key.removeprefix(prefix + "/"))
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(s3_client.request("GET", key))
        os.utime(path, (UNCHANGED, UNCHANGED))


if __name__ == "__main__":
    main(*sys.argv[1:])
