"""Writes src/parquet/read/legacy_zones.h, from the time zone offsets that Spark uses.

Run this with the Python that engines.sh installs.
"""

import collections
import glob
import json
import os
import zipfile

import pyspark

TARGET = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "src", "parquet", "read", "legacy_zones.h")
SECOND_OF_1900 = -2208988800
# Spark 3.5.6 converts times before year 1 differently in these zones, with the rules of OpenJDK 17.0.15.
REVISED = """Africa/Blantyre Africa/Bujumbura Africa/Gaborone Africa/Harare Africa/Kigali Africa/Lubumbashi Africa/Lusaka
    Africa/Maputo Africa/Windhoek America/Asuncion America/Chihuahua America/Godthab America/Matamoros America/Nipigon
    America/Nuuk America/Ojinaga America/Rainy_River America/Scoresbysund America/Thunder_Bay America/Yellowknife
    Antarctica/Casey Antarctica/Vostok Asia/Almaty Asia/Amman Asia/Choibalsan Asia/Damascus Asia/Manila Asia/Qostanay
    CET CST6CDT EET EST5EDT Europe/Uzhgorod Europe/Zaporozhye MET MST7MDT PST8PDT WET""".split()
HEADER = """/*
 * How time zones differed before 1900 from what Spark's legacy calendar assumes.
 *
 * test/interop/write_legacy_zones.py generates this file.  An entry has names between
 * bars, "=", the offset from UTC that the legacy calendar assumes, and then for each
 * period the correction to add and the stored time at which it ends.  An end in 1900
 * is omitted.  All numbers are seconds.  A "?" after the "=" means that the zone's rules
 * have since been revised.
 */
#ifndef LAKE_LEGACY_ZONES_H
#define LAKE_LEGACY_ZONES_H

#define LEGACY_MAX_PERIODS %d

static const char legacy_zones[] =
"""

jar, = glob.glob(os.path.dirname(pyspark.__file__) + "/jars/spark-sql-api*.jar")
zones = {z["tz"]: z for z in json.loads(zipfile.ZipFile(jar).read("julian-gregorian-rebase-micros.json"))}
utc = zones["Z"] = zones["+00:00"] = zones["UTC"]
last = len(utc["switches"]) - 1
names = collections.defaultdict(list)
for name, zone in sorted(zones.items()):
    # Until 1582, a zone must differ from UTC only by two constants.
    offset = utc["switches"][0] - zone["switches"][0]
    assert zone["switches"][:last + 1] == [s - offset for s in utc["switches"]]
    assert zone["diffs"][:last + 1] == [d + zone["diffs"][last] for d in utc["diffs"]]
    # LEGACY_FIRST_SAFE_MICROSECOND depends on this.
    assert zone["switches"][-1] <= SECOND_OF_1900 and max(zone["diffs"][last:]) < 2 * 86400
    periods = [n for period in zip(zone["diffs"][last:], zone["switches"][last + 1:]) for n in period] or [0]
    names["?" * (name in REVISED) + str(offset), *(periods[:-1] if periods[-1] == SECOND_OF_1900 else periods)].append(name)

lines = [""]
for numbers, group in names.items():
    for token in ["|" + name for name in group] + ["|=" + " ".join(map(str, numbers))]:
        if len(lines[-1] + token) > 97:
            lines.append("")
        lines[-1] += token
with open(TARGET, "w") as out:
    out.write(HEADER % max(len(numbers) // 2 for numbers in names))
    out.write("\n".join(f'"{line}"' for line in lines) + ";\n\n#endif\t\t\t\t\t\t\t/* LAKE_LEGACY_ZONES_H */\n")
