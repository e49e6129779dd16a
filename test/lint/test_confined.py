"""Shows that each rule of confined.py fires, but not in its own module or in a comment."""

import unittest
from pathlib import Path

import confined

SOURCES = Path(__file__).resolve().parents[2] / "src/pg"


def lines(path, text):
    return [line for line, _ in confined.violations("src/pg/" + path, text)]


class Rules(unittest.TestCase):
    def test_rules(self):
        for rule in confined.RULES:
            with self.subTest(rule.pattern):
                self.assertEqual(lines("other.c", f'/*\n */ f("/*");\n{rule.example} /* */'), [3])
                self.assertEqual(lines("other.c", f"/* {rule.example} */"), [])
                for path in rule.allowed:
                    self.assertTrue((SOURCES / path).exists())
                    self.assertEqual(lines(path, rule.example), [])


if __name__ == "__main__":
    unittest.main()
