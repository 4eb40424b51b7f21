"""The operators' tasks, with the commands of the manual. Each takes the deployment, an organisation and a generator."""
import json
import time

import faults
from machine import wait_for
from support import zef

REFUSED = 4


def upgrade(deployment, organisation, _rng):
    """docs/operate/object-stores.md#the-anchor, then upgrading.md"""
    organisation.stop()
    organisation.done("store", "anchor", organisation.anchor.url)
    organisation.edit("accept-rollback-risk = true", f'anchor = "{organisation.anchor.url}"\ntable-copies = 2')
    organisation.start()
    organisation.await_health()
    organisation.program = zef
    organisation.done("config", "check", organisation.config)
    for service in organisation.services:
        service.stop()
        service.command[0] = zef
        service.start()
        organisation.await_health()
    organisation.done("store", "upgrade")
    if all(it.program == zef for it in deployment.members):
        deployment.clients.upgrade(zef)


def draft(deployment, organisation, *changes):
    deployment.proposals += 1
    proposal = f"proposal-{deployment.proposals}.json"
    organisation.done("epoch", "draft", "--out", proposal, *changes)
    return proposal


def quorum_of(deployment, rng, without=()):
    voters = [it for it in deployment.members if it not in without]
    return rng.sample(voters, 2 * len(deployment.members) // 3 + 1)


def decide(deployment, proposal, rng, absent=None):
    """By a file, so that the caller determines when the epoch begins."""
    voters = quorum_of(deployment, rng, [absent])
    for words in (("approve", proposal, "--yes"), ("adopt", proposal)):
        for voter in voters:
            voter.done("epoch", *words, *voter.voting_flags)


def propose(organisation, *changes):
    return organisation.done("epoch", "propose", *changes, "--yes", "--json", *organisation.voting_flags).json


def approve(deployment, proposer, proposal, rng, absent=None):
    """Has just enough other operators consent, and returns once the epoch has begun."""
    others = [it for it in quorum_of(deployment, rng, [absent]) if it is not proposer]
    for voter in others[: 2 * len(deployment.members) // 3]:
        voter.done("epoch", "approve", proposal["id"], "--yes", *voter.voting_flags)
    await_status(deployment, proposer, "the epoch begins", lambda it: it.get("epoch") == proposal["epoch"])


def await_status(deployment, organisation, what, holds):
    def look():
        return holds(organisation.run("status", "--once", "--json").json) or time.sleep(2)

    wait_for(look, f"{organisation.name}: {what}", deployment.machine.command_seconds_max)


def await_sweep(deployment):
    for member in deployment.members:
        await_status(deployment, member, "it has swept", lambda it: it.get("swept") == it.get("epoch", -1))


def seat_of(newcomer):
    """KEY@ADDRESS, which its operator tells the proposer."""
    descriptor = json.loads(newcomer.config.with_name("descriptor.json").read_text())
    return f"{descriptor['public_key']}@{descriptor['address']}"


def start_newcomer(newcomer, member, *settings):
    for line in ("table-copies = 2", *settings):
        newcomer.configure(line)
    newcomer.join("--network", f"{member.name}/network.json")
    newcomer.start()


def change_fees(deployment, organisation, rng):
    """docs/operate/reconfiguration.md. A worker crashes while the validators decide and sweep."""

    def crash():
        time.sleep(rng.uniform(0, 20))
        faults.kill(deployment, rng.choice([it for it in deployment.members if it.having("worker")]), rng, 10, "worker")

    proposal = propose(organisation, f"--fees-by={rng.choice([-20, -10, 10, 25])}")
    crashing = deployment.machine.thread(crash)
    approve(deployment, organisation, proposal, rng)
    crashing.join()
    await_sweep(deployment)


def admit(deployment, organisation, rng):
    """docs/operate/reconfiguration.md, with history from a bucket. Lower fees make up for the fifth share."""
    newcomer = deployment.applicant
    proposal = propose(organisation, "--add", f"{newcomer.name}/descriptor.json", "--fees-by=-20")
    start_newcomer(newcomer, organisation, f'history-from = ["{organisation.public.web_url}"]')
    approve(deployment, organisation, proposal, rng)
    deployment.members.append(newcomer)
    deployment.observers.watch(deployment.members)
    await_sweep(deployment)


def replace(deployment, outgoing, rng):
    """docs/operate/reconfiguration.md, with history from the peers. No file passes between the operators."""
    successor, seat = deployment.successor, outgoing.name
    proposer = rng.choice([it for it in deployment.members if it is not outgoing])
    changes = (f"--replace={seat}={seat_of(successor)}", f"--rename={seat}={successor.name}", f"--reward={seat}=0")
    proposal = propose(proposer, *changes)
    start_newcomer(successor, proposer)
    approve(deployment, proposer, proposal, rng)
    deployment.members[deployment.members.index(outgoing)] = successor
    deployment.observers.forget(outgoing)
    deployment.observers.watch(deployment.members)
    await_status(deployment, outgoing, "it may stop", lambda it: it.get("may_stop"))
    outgoing.stop()
    successor.await_health()


def restore_and_recover(deployment, organisation, rng):
    """An operator restores a backup, which the validator must refuse. Then the validator is recovered."""
    backup = organisation.store.backup()
    time.sleep(20)
    organisation.kill()
    organisation.store.restore(backup)
    assert_refused(organisation)
    recover(deployment, organisation, rng, vote=consent_to_recovery)
    deployment.observers.watch(deployment.members)


def assert_refused(organisation):
    """A stopped validator must not start on its store."""
    signers = organisation.having("signer")
    for signer in signers:
        signer.start()
    refusal = organisation.run(*organisation.having("worker", "validator")[0].command[1:])
    assert refusal.status == REFUSED, f"the restored store was not refused: {refusal}"
    for signer in signers:
        signer.stop()


def vote_on_recovery_file(deployment, organisation, proposal, rng):
    (deployment.machine.dir / "recovery.json").write_bytes(proposal.read_bytes())
    decide(deployment, "recovery.json", rng, absent=organisation)


def consent_to_recovery(deployment, organisation, proposal, rng):
    """Another operator runs the command that the recovery prints, whose values its file has too."""
    name = organisation.name
    seat = next(it for it in json.loads(proposal.read_text())["next"]["seats"] if it["validator"]["name"] == name)
    key, account = seat["validator"]["public_key"], seat["validator"]["reward_account"]
    proposer = rng.choice([it for it in deployment.members if it is not organisation])
    proposed = propose(proposer, f"--replace={name}={key}@{seat['address']}", f"--reward={name}={account}")
    approve(deployment, proposer, proposed, rng, absent=organisation)


def recover(deployment, organisation, rng, vote=vote_on_recovery_file):
    """docs/incidents/lost-store.md, for a stopped validator."""
    organisation.create_buckets()
    places = (
        "--store",
        organisation.store.url,
        *(("--anchor", organisation.anchor.url) if organisation.anchor else ()),
    )
    recovery = deployment.machine.thread(organisation.done, "validator", "recover", organisation.name, *places)
    proposal = organisation.config.with_name("recovery-1") / "proposal.json"
    limit = deployment.machine.command_seconds_max
    wait_for(lambda: proposal.exists() or not recovery.is_alive(), "the recovery has a proposal", limit)
    vote(deployment, organisation, proposal, rng)
    recovery.join()
    organisation.publish()
    organisation.start()
    organisation.done("epoch", "status")
