"""Reads the lists of known differences.  README.md describes their format."""
import collections
import pathlib
import re


class KnownList:
    def __init__(self, name):
        self.name = name
        self.patterns = []
        self.uses = collections.Counter()
        for paragraph in pathlib.Path(__file__).with_name(name).read_text().split("\n\n"):
            if not paragraph.startswith("# "):
                raise ValueError(f"{name} gives no reason for {paragraph}")
            self.patterns += [(line, re.compile(".*".join(map(re.escape, line.split("...")))))
                              for line in paragraph.splitlines() if not line.startswith("#")]

    def explains(self, difference):
        for line, pattern in self.patterns:
            if pattern.fullmatch(difference):
                self.uses[line] += 1
                return True
        return False

    def report_unused(self):
        """This is no failure, because minor releases add and remove tests."""
        for line, _ in self.patterns:
            if not self.uses[line]:
                print(f"unused in {self.name}: {line}")
