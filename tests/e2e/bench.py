"""`zef bench` and the benchmarks of `zef_measure`: their counts and the completeness of the profile, and the plot."""
import json
import os
import subprocess
import unittest
from xml.etree import ElementTree

from support import measure, remove, temporary_folder, zef

plot_scale = os.path.join(os.environ["ZEF_SOURCE"], "scripts", "plot-scale")


def plot(text):
    return subprocess.run([plot_scale], input=text, text=True, capture_output=True, timeout=60, check=False)


class Bench(unittest.TestCase):
    def bench(self, arguments, status=0, program=measure):
        directory = temporary_folder()
        self.addCleanup(remove, directory)
        process = subprocess.run(
            [program, "bench", *arguments.split()],
            env={**os.environ, "TMPDIR": directory},
            stdin=subprocess.DEVNULL,
            text=True,
            capture_output=True,
            timeout=500,
            check=False,
        )
        self.assertEqual(process.returncode, status, process.stdout + process.stderr)
        self.assertEqual(os.listdir(directory), [])
        return process

    def test_the_profile_attributes_nine_tenths_of_a_worker(self):
        result = json.loads(
            self.bench("--validators 1 --accounts 200 --seconds 12 --warm-up 0 --json", program=zef).stdout
        )
        stages = result["worker_stages_us"]
        for name in "decode verify execute log sign send sockets tls poll background store".split():
            self.assertGreater(stages[name], 0, name)
        self.assertLess(stages["rest"], 0.1 * result["worker_cpu_us"])
        self.assertGreaterEqual(result["signatures_verified_per_transfer_and_validator"], 1)
        self.assertGreater(result["ticks_per_transfer_and_validator"], 0)
        self.assertGreater(result["peer_messages_per_transfer_and_validator"], 0)

    def test_wallets_pay_over_https_with_real_and_with_prepared_votes(self):
        for flags in ("--rate 40", "--alone"):
            result = json.loads(self.bench(f"wallets --wallets 40 --seconds 2 --json {flags}").stdout)
            self.assertGreater(result["payments_per_second"], 0)
            self.assertGreater(result["cpu_us_per_payment_and_validator"], result["gateway_cpu_us"])

    def test_scale_counts_the_work_of_a_transfer_and_is_plotted(self):
        output = self.bench("scale --workers 1,2 --in-flight 256 --validators 4,7 --rounds 8 --json").stdout
        report = json.loads(output)
        one, two = report["by_workers"]
        self.assertEqual((one["workers"], one["ratio"], one["peer_messages"]), (1, 1, 0))
        self.assertEqual(two["workers"], 2)
        self.assertGreater(two["peer_messages"], 0)
        self.assertEqual([row["validators"] for row in report["by_committee"]], [4, 7])
        for row in report["by_workers"] + report["by_committee"]:
            self.assertAlmostEqual(row["client_messages"], 3, delta=0.3)  # attempt, release, certificate
            self.assertGreater(row["signatures_verified"], 0.8)
            self.assertLess(row["ticks"], 0.5)
            self.assertAlmostEqual(row["cpu_us"], row["worker_cpu_us"] + row["store_cpu_us"], delta=0.2)
        image = ElementTree.fromstring(plot(output).stdout)
        self.assertEqual(len(image.findall("{http://www.w3.org/2000/svg}circle")), 2)

    def test_a_wake_reads_a_small_part_of_a_large_state(self):
        result = json.loads(self.bench("accounts --accounts 400000 --parts wake throughput --seconds 1 --json").stdout)
        self.assertLess(result["wake_read_mb"], result["tables_mb"] / 10)
        self.assertGreater(result["small_cache_gets_per_payment"], 3 * result["full_cache_gets_per_payment"])

    def test_bad_input_is_refused(self):
        self.assertIn("--workers", self.bench("scale --workers 1,17", status=2).stderr)
        for text in ["", "[]", '{"by_workers": []}']:
            refused = plot(text)
            self.assertEqual((refused.returncode, refused.stdout), (2, ""))
            self.assertIn("bench scale --json", refused.stderr)


if __name__ == "__main__":
    unittest.main()
