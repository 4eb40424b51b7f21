"""The faults. Each takes the deployment, an organisation, a generator and a duration, and ends what it has begun."""
import functools
import re
import signal
import time

from machine import wait_for

UNAVAILABLE = 3


def victims(organisation, rng, role):
    """One process of the role, or all processes."""
    return [rng.choice(organisation.having(role))] if role else organisation.services


def kill(_deployment, organisation, rng, seconds, role=None):
    victim = rng.choice(organisation.having(role)) if role else organisation
    victim.kill()
    time.sleep(seconds)
    victim.start()


def kill_shop(deployment, _organisation, _rng, seconds):
    deployment.clients.shop.kill()
    time.sleep(seconds)
    deployment.clients.shop.start()


def freeze(_deployment, organisation, rng, seconds, role=None):
    processes = [it.process for it in victims(organisation, rng, role)]
    for process in processes:
        process.send_signal(signal.SIGSTOP)
    time.sleep(seconds)
    for process in processes:
        process.send_signal(signal.SIGCONT)


def cut_from_store(_deployment, organisation, rng, seconds, role=None):
    organisation.store.partition({it.name for it in victims(organisation, rng, role)}, seconds)


def partition(deployment, organisation, rng, seconds, others=0):
    isolated = [organisation, *rng.sample([it for it in deployment.members if it is not organisation], others)]
    for it in isolated:
        deployment.links.tell(f"cut {it.name}")
    end = time.monotonic() + seconds
    witness = next(it for it in deployment.members if it not in isolated) if others else organisation
    status = witness.run("status", "--once")
    assert status.status == UNAVAILABLE, f"{witness.name} does not report the partition: {status}"
    time.sleep(max(0, end - time.monotonic()))
    for it in isolated:
        deployment.links.tell(f"heal {it.name}")


def rot(deployment, organisation, rng):
    """The doctor has the workers repair the damage (docs/incidents/alerts.md#store-damaged).
    A crash then proves the repair."""
    for pattern in map(re.compile, ("tables/.*-0$", "checkpoints/", "workers/.*/log/")):
        key = wait_for(functools.partial(organisation.store.rot, pattern.match, rng), f"there is a {pattern.pattern}")
        deployment.history.say(f"  a bit flips in {key}")
    first = organisation.run("doctor")
    assert re.search("^FAILURE +store", first.out, re.M), f"the doctor found no damage: {first}"
    wait_for(lambda: organisation.run("doctor").status == 0, "the damage is repaired", 600)
    kill(deployment, organisation, rng, 0)
