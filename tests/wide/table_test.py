"""The benchmark's rule marks what grows faster than its job, and nothing else."""
import unittest

from meters import Cost
from table import CONSTANT, LINEAR, too_fast


class Growth(unittest.TestCase):
    def test_a_cost_may_grow_with_its_job(self):
        self.assertEqual(too_fast(LINEAR, Cost(1, 1, 50), Cost(12, 12, 500)), [])
        self.assertEqual(too_fast(CONSTANT, Cost(1, 1, 50), Cost(1.5, 1.5, 60)), [])

    def test_each_part_that_grows_faster_is_marked(self):
        self.assertEqual(too_fast(LINEAR, Cost(1, 1, 50), Cost(100, 100, 50)), ["cpu", "wall"])
        self.assertEqual(too_fast(CONSTANT, Cost(1, 1, 50), Cost(1, 1, 150)), ["mib"])

    def test_noise_in_a_tiny_cost_is_not_marked(self):
        self.assertEqual(too_fast(CONSTANT, Cost(0.001, 0, 30), Cost(0.01, 0.1, 30)), [])
        self.assertEqual(too_fast(CONSTANT, Cost(0.01, 0, 30), Cost(0.1, 0.1, 30)), ["cpu"])


if __name__ == "__main__":
    unittest.main()
