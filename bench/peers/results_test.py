"""When a race ends, and what its row says."""
import itertools
import random
import unittest

from results import ROUNDS_MAX, Race, median_interval


def race(ours, theirs=(100,), clock=lambda: 0):
    return Race("a", "b", 2).run(itertools.cycle(ours).__next__, itertools.cycle(theirs).__next__, clock)


class Races(unittest.TestCase):
    def test_the_interval_holds_the_median_nine_times_in_ten(self):
        dice = random.Random(1)
        for count in range(5, 26):
            intervals = [median_interval([dice.lognormvariate(0, 1) for _ in range(count)]) for _ in range(500)]
            self.assertGreater(sum(low <= 1 <= high for low, high in intervals), 430, count)
        self.assertEqual([median_interval(list(range(count))) for count in (4, 5, 8, 13)], [None, (0, 4), (1, 6), (3, 9)])

    def test_a_steady_race_ends_after_five_rounds(self):
        self.assertEqual(race([210, 190, 200, 205, 195]).row(), "| a | 200 | b | 100 | 2.00 (1.90 to 2.10) | 2 |")

    def test_an_outlier_costs_further_rounds(self):
        ended = race([50] + [150] * 30)
        self.assertEqual((len(ended.ours), ended.row()), (8, "| a | 150 | b | 100 | 1.50 (1.50 to 1.50) | 2, missed |"))

    def test_a_noisy_race_ends_at_its_limits_and_says_so(self):
        for clock, rounds in (lambda: 0, ROUNDS_MAX), (itertools.count(0, 100).__next__, 5):
            ended = race([100, 200, 300], clock=clock)
            self.assertEqual(len(ended.ours), rounds)
            self.assertIn("too noisy", ended.row())

    def test_the_figures_agree_with_the_ratio(self):
        dice = random.Random(2)
        for _ in range(200):
            cells = race(*([dice.uniform(100, 900) for _ in range(25)] for _ in range(2))).row().split("|")
            self.assertAlmostEqual(float(cells[2]) / float(cells[4]), float(cells[5].split()[0]), delta=0.03)


if __name__ == "__main__":
    unittest.main()
