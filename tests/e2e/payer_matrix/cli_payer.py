"""`zef wallet` as a payer. Bob is the second member of a shared account, and the wallet "cold" signs for a cold one."""
import itertools
import os
import re
import subprocess

from support import patience, run, zef

from .payer import INSTANCES, Claim, Payer, Result

DRY_RUNS = ("transfer", "reference", "payouts", "everything", "close", "cheque")
ADVISED_COMMAND = r"'zef wallet ([^']* --[^']*)'"


def claims_in(report):
    if "sequence_number" not in report:
        return []
    amount = sum(int(it["amount"]) for it in report["payments"]) if "payments" in report else report.get("funding")
    claim = Claim(report["sequence_number"], report.get("fee"), report.get("request_hash"), amount)
    return [claim]


def result_of(outcome):
    assert outcome.out.strip(), f"the command printed no JSON: {outcome}"
    report = outcome.json
    if outcome.status:
        return Result(outcome.status, f"{report.get('message', '')}\n{outcome.err}".strip(), fields=report)
    return Result(0, outcome.err, claims_in(report), report.get("repeated", False), report)


class CliPayer(Payer):
    def __init__(self, case, name):
        super().__init__(case, name)
        self.by_order = case.row.account != "plain"
        self.numbers = itertools.count()
        self.files = []  # the orders that this wallet has written and that are not submitted yet

    def command(self, wallet, *words, kill_at=None):
        words = ("wallet", *words, *self.case.people.files(wallet), "--json")
        if not kill_at:
            return result_of(run(*words))
        with self.case.trap(kill_at) as is_due:
            pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE}
            with subprocess.Popen([zef, *map(str, words)], text=True, **pipes) as process:
                for _ in range(10 * patience):
                    if is_due() or process.poll() is not None:
                        break
                process.kill()
                assert is_due(), f"the command did not reach its {kill_at}: {process.stderr.read()}"
        return None

    def words(self, action):
        account, to, amount = self.case.account, action.address, action.amount
        if action.operation == "payouts":
            with open(self.case.people.path("payouts.csv"), "w", encoding="utf-8") as file:
                file.writelines(f"{to},{amount},,{reference}\n" for to, amount, reference in action.payouts)
            return ("transfer", account, "--file", file.name)
        if action.link:
            return ("transfer", account, action.link)
        if action.operation == "swap" and not action.instance:
            return ("swap", "propose", account, to)
        if action.operation == "settlement" and not action.instance:
            legs = ("--leg={}:{}:{}".format(*it) for it in action.legs(account))
            return ("settle", "propose", *legs, "--account", account)  # a watch-only one is no default
        return {
            "transfer": ("transfer", account, to, amount, *(("--memo", action.memo) if action.memo else ())),
            "reference": ("transfer", account, to, amount, "--reference", action.reference),
            "everything": ("transfer", account, to, "everything"),
            "open": ("open", account, "--funding", amount, "--owner", self.case.stage.keys["carol"]),
            "close": ("close", account, "--to", to),
            "cheque": ("cheque", "write", account, amount),
            "swap": ("swap", "accept", action.instance, "--account", account, "--yes"),
            "settlement": ("settle", "accept", action.instance, "--account", account, "--yes"),
        }[action.operation]

    def new_file(self):
        return self.case.people.path(f"order-{self.name}-{next(self.numbers)}.json")

    def out(self, action):
        has_flag = action.operation not in ("cheque", "swap")
        return ("--out", self.new_file()) if self.by_order and has_flag else ()

    def begin(self, action):
        if action.operation not in INSTANCES:
            return action
        if action.operation == "swap" and self.by_order:  # the proposal of a shared account is refused already
            return self.case.join(action) if self.case.row.account == "cold" else action
        proposed = self.run(action)
        return proposed if proposed.status else self.case.join(action, proposed.fields["instance"])

    def run(self, action, kill_at=None):
        if not self.out(action):
            return self.command(self.name, *self.words(action), kill_at=kill_at)
        proposed = self.propose(action)
        return self.complete(action, kill_at) if self.files else proposed

    def complete(self, action, kill_at=None):
        """Submits the orders. After a lock, the wallet that proposed it decides, which sends the first proof."""
        if not action.instance or kill_at in ("votes", "vote"):
            return self.submit(kill_at=kill_at)
        locked = self.submit()
        return locked if locked.status else self.command(self.name, *self.words(action), kill_at=kill_at and "proof")

    def lock(self, action):
        if not self.by_order:
            return self.without_out(action, "--no-wait")
        proposed = self.propose(action)
        return self.submit() if self.files else proposed

    def without_out(self, action, *flags):
        return self.command(self.name, *self.words(action), *flags)

    def propose(self, action):
        proposed = self.command(self.name, *self.words(action), *self.out(action))
        self.files = list(proposed.fields.get("files", []))
        for file in self.files if self.case.row.account == "cold" else ():
            signed = self.sign_offline(file)
            if signed.status:
                self.files = []
                return Result(signed.status, signed.err)
        return proposed

    def sign_offline(self, file):
        return run("wallet", "approve", "--offline", "--yes", file, *self.case.people.files("cold")[:4])

    def submit(self, *flags, kill_at=None):
        """Approves and submits the orders in turn, until one fails."""
        claims = []
        while True:
            submitter = "bob" if self.case.row.account == "shared" else self.name
            result = self.command(submitter, "approve", self.files[0], "--yes", *flags, kill_at=kill_at)
            if kill_at or result.status:
                return result
            state = result.fields["state"]
            assert state in ("done", "locked"), f"the last approval left the order {state}"
            result.claims = claims = claims + result.claims
            del self.files[0]
            if not self.files:
                return result

    def resume(self, action):
        return self.complete(action) if self.files else self.run(action)

    def dry_run(self, action):
        if action.operation not in DRY_RUNS:
            return None
        out = self.out(action)
        result = self.command(self.name, *self.words(action), *out, "--dry-run")
        assert not (out and os.path.exists(out[1])), "the dry run wrote an order file"
        return result

    def sync(self):
        return self.command(self.name, "sync", self.case.account)

    def copy(self):
        self.case.people.do(self.name, "backup", self.case.people.path("copy"))
        return CliPayer(self.case, "copy")

    def restore(self):
        self.case.restore_wallet(self.name)

    def has_order(self, action):
        return bool(self.files or self.case.people.show(self.name, self.case.account)["pending"])

    def follow_advice(self, action, refusal):
        values = {"key:KEY": f"key:{self.case.stage.keys['carol']}", "AMOUNT": action.amount, "FILE": self.new_file()}
        for command in sorted(set(re.findall(ADVISED_COMMAND, refusal.message))):
            yield command, self.command(self.name, *(values.get(it, it) for it in command.split()))
        flags = set(re.findall(r"--[a-z][a-z-]*", re.sub(ADVISED_COMMAND, "", refusal.message)))
        for flag in sorted(flags - {"--help", *self.words(action)}):
            yield flag, self.without_out(action, flag, *([self.new_file()] if flag == "--out" else []))
