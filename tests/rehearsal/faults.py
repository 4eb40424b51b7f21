"""The faults. Each takes the deployment, an organisation, a generator and a duration, and ends what it has begun."""
import re
import signal
import time

from machine import wait_for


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
    organisation.store.cut_off = {it.name for it in victims(organisation, rng, role)}
    time.sleep(seconds)
    organisation.store.cut_off = set()


def partition(deployment, organisation, rng, seconds, others=0):
    isolated = [organisation, *rng.sample([it for it in deployment.members if it is not organisation], others)]
    for it in isolated:
        deployment.links.tell(f"cut {it.name}")
    time.sleep(seconds)
    for it in isolated:
        deployment.links.tell(f"heal {it.name}")


def rot(deployment, organisation, rng, seconds):
    """The doctor has the workers repair the damage (runbooks/store-damaged.md). A crash then proves the repair."""
    for pattern in ("checkpoints/", "workers/.*/log/", "tables/.*-0$"):
        if key := organisation.store.rot(re.compile(pattern).match, rng):
            deployment.history.say(f"  a bit flips in {key}")
    time.sleep(seconds)
    wait_for(lambda: organisation.run("doctor").status == 0, "the damage is repaired", 600)
    kill(deployment, organisation, rng, 0)
