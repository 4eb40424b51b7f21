"""Which steps a seed gives, in which order and when. One step runs at a time."""
import dataclasses
import functools
import itertools
import random
import time

import faults
import operations
from deployment import FOUNDERS
from history import ADMISSION, CRASH, FEES, RECOVERY, REPLACEMENT

LONG = 110  # seconds: enough for every alert
PAUSE = 10  # at least, between two steps
FAULT_SHARE = 0.4  # of the run


@dataclasses.dataclass
class Step:
    name: str
    action: object
    seconds: float  # planned
    among: tuple = ()  # the organisations that it can affect; by default, any member
    alert: str = ""  # that it must cause


def fault(name, action, seconds, among=(), alert="", **options):
    return Step(name, functools.partial(action, seconds=seconds, **options), seconds + PAUSE, among, alert)


SEPARATE = ("alpha", "beta")
WORKER_CRASH = fault(CRASH, faults.kill, 10, SEPARATE, role="worker")
FAULTS = [
    *[WORKER_CRASH] * 4,
    fault("kill a balancer", faults.kill, 3, SEPARATE, role="balancer"),
    fault("kill a controller", faults.kill, 10, SEPARATE, role="controller"),
    fault("kill a gateway", faults.kill, 3, SEPARATE, role="gateway"),
    fault("kill a single process", faults.kill, 1, ("gamma", "delta")),
    fault("kill the shop", faults.kill_shop, 1),
    fault("kill a validator", faults.kill, LONG, alert="ZefValidatorDown"),
    fault("freeze a worker", faults.freeze, 25, SEPARATE, role="worker"),
    fault("freeze the signer", faults.freeze, LONG, ("beta",), alert="ZefCannotSign", role="signer"),
    fault("freeze a validator", faults.freeze, LONG, alert="ZefValidatorDown"),
    fault("cut a worker from its store", faults.cut_from_store, 40, SEPARATE, role="worker"),
    fault("cut a validator from its store", faults.cut_from_store, LONG, alert="ZefStoreTrouble"),
    fault("partition a validator", faults.partition, LONG, alert="ZefValidatorSilent"),
    fault("partition two validators", faults.partition, LONG, alert="ZefNoQuorum", others=1),
    Step("rot objects", faults.rot, 150),
]


def plan(seed, minutes):
    """Every run has all the operators' tasks and a worker crash. An hour has room for every fault."""
    rng, seconds = random.Random(seed), 60 * minutes
    steps = [WORKER_CRASH]
    for step in itertools.chain(*(rng.sample(FAULTS, len(FAULTS)) for _ in range(1 + minutes // 30))):
        if sum(it.seconds for it in steps) + step.seconds <= FAULT_SHARE * seconds:
            steps.append(step)
    steps.append(Step(FEES, operations.change_fees, seconds / 30))
    steps.append(Step(ADMISSION, operations.admit, seconds / 7))
    steps.append(Step(RECOVERY, operations.restore_and_recover, seconds / 6, tuple(FOUNDERS)))
    upgrades = [Step("upgrade", operations.upgrade, seconds / 50, (it,)) for it in FOUNDERS]
    # Last, because the JavaScript clients keep the old gateway, and so tolerate no further fault.
    replacement = Step(REPLACEMENT, operations.replace, seconds / 9, ("gamma", "delta"))
    return [*rng.sample(upgrades, len(upgrades)), *rng.sample(steps, len(steps)), replacement]


def perform(deployment):
    """A step that overruns delays the later ones, so a slow machine takes longer and omits nothing."""
    settings, history = deployment.settings, deployment.history
    due = time.time()
    end = due + 60 * settings.minutes
    for number, step in enumerate(plan(settings.seed, settings.minutes)):
        time.sleep(max(PAUSE, due - time.time()))
        due += step.seconds
        rng = random.Random(f"{settings.seed} {number}")
        organisation = rng.choice([it for it in deployment.members if it.name in step.among or not step.among])
        history.say(f"{step.name}: {organisation.name}")
        began = time.time()
        try:
            step.action(deployment, organisation, rng)
            if organisation in deployment.members:
                organisation.await_health()
        finally:
            affected = {"validator": organisation.name, "members": [it.name for it in deployment.members]}
            history.add("step", name=step.name, began=began, alert=step.alert, **affected)
    time.sleep(max(PAUSE, end - time.time()))
