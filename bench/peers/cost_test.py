"""The verdict of counts.py."""
import unittest

from cost import Cost


class Verdict(unittest.TestCase):
    def test_a_tenth_more_fails(self):
        self.assertEqual(Cost(1099, 1099).excesses(Cost(1000, 1000)), [])
        self.assertEqual(Cost(1100, 500).excesses(Cost(1000, 1000)), ["instructions"])
        self.assertEqual(Cost(500, 1100).excesses(Cost(1000, 1000)), ["statements"])

    def test_the_few_statements_of_timers_pass(self):
        self.assertEqual([Cost(1, count).excesses(Cost(1, 0)) for count in (0, 10, 11)], [[], [], ["statements"]])


if __name__ == "__main__":
    unittest.main()
