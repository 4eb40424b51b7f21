"""The operators' tasks, with the commands of the manual. Each takes the deployment, an organisation and a generator."""
import time

import faults
from machine import wait_for
from support import zef

REFUSED = 4


def upgrade(deployment, organisation, _rng):
    """docs/operate/rollback-protection.md, then upgrading.md"""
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
    if all(it.program == zef for it in deployment.members):
        deployment.clients.upgrade(zef)


def draft(deployment, organisation, *changes):
    deployment.proposals += 1
    proposal = f"proposal-{deployment.proposals}.json"
    organisation.done("epoch", "draft", "--out", proposal, *changes)
    return proposal


def decide(deployment, proposal, rng, absent=None):
    voters = rng.sample([it for it in deployment.members if it is not absent], 2 * len(deployment.members) // 3 + 1)
    for words in (("approve", proposal, "--yes"), ("adopt", proposal)):
        for voter in voters:
            voter.done("epoch", *words, *voter.voting_flags)


def change_fees(deployment, organisation, rng):
    """docs/operate/reconfiguration.md. A worker crashes during the sweep, which may then have to be repeated."""
    decide(deployment, draft(deployment, organisation, f"--fees-by={rng.choice([-20, -10, 10, 25])}"), rng)

    def crash():
        time.sleep(rng.uniform(5, 20))
        faults.kill(deployment, rng.choice([it for it in deployment.members if it.having("worker")]), rng, 10, "worker")

    crashing = deployment.machine.thread(crash)
    swept = organisation.run("epoch", "sweep").status == 0
    crashing.join()
    if not swept:
        organisation.done("epoch", "sweep")


def admit(deployment, organisation, rng):
    """docs/operate/reconfiguration.md. Lower fees make up for the fifth share."""
    newcomer = deployment.applicant
    proposal = draft(deployment, organisation, "--add", f"{newcomer.name}/descriptor.json", "--fees-by=-20")
    newcomer.configure("table-copies = 2")
    newcomer.join("--proposal", proposal, "--network", f"{organisation.name}/network.json")
    newcomer.start()
    newcomer.done("validator", "catch-up", proposal, "--from", organisation.public.web_url)
    organisation.done("epoch", "ready", proposal)
    decide(deployment, proposal, rng)
    deployment.members.append(newcomer)
    deployment.observers.watch(deployment.members)
    organisation.done("epoch", "sweep")


def restore_and_recover(deployment, organisation, rng):
    """An operator restores a backup, which the validator must refuse. Then the validator is recovered."""
    backup = organisation.store.backup()
    time.sleep(20)
    organisation.kill()
    organisation.store.restore(backup)
    assert_refused(organisation)
    recover(deployment, organisation, rng)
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


def recover(deployment, organisation, rng):
    """docs/operate/runbooks/lost-store.md, for a stopped validator."""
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
    (deployment.machine.dir / "recovery.json").write_bytes(proposal.read_bytes())
    decide(deployment, "recovery.json", rng, absent=organisation)
    recovery.join()
    organisation.publish()
    organisation.start()
    organisation.done("epoch", "status")
