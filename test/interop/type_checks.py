"""Checks the types that other programs or extensions define; see types.sh.

    type_checks.py DIRECTORY PART ...
"""

import importlib
import sys

from checks import finish
from type_database import Database

for part in sys.argv[2:]:
    importlib.import_module("type_" + part).check_all(Database(part, sys.argv[1]))
finish()
