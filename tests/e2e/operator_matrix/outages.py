"""The events that break processes, keys or the committee. Each checks the fault, and then repairs it."""
import signal

from machine import Service, wait_for
from organisation import in_parallel

from .member import Member
from .stage import metric, page
from .truth import EITHER, Truth, event

SEPARATE = ("single", "resting")  # excluded by events that need separate processes
LEASE_SETTLES_SECONDS = 300 + 90  # the window of three takeovers, then the alert's own minute


def down(stage, *alerts):
    cause = "process_down" if stage.subject.is_single else "shards_unserved"
    alerts += ("ZefValidatorDown",)
    pays = len(stage.members) >= 4
    return Truth(False, pays, causes=(cause,), words="the validator is down", alerts=alerts, all_down=True)


def reveal(stage):
    """A resting process tests nothing until a client wakes it."""
    if stage.row.shape == "resting":
        stage.probe.attempt_payment()


@event()
def kill(stage, oracle):
    for voter in stage.subject.voters:
        voter.kill()
    oracle.past.add("ZefWorkerCrashed")
    oracle.check("while killed", down(stage))
    in_parallel(Service.start, stage.subject.voters)


@event(excluded=SEPARATE)
def vanish(stage, oracle):
    """The scrape targets go too, as with service discovery. A signer has its own machine, and stays."""
    gone = stage.subject.having("worker", "balancer", "controller")
    in_parallel(Service.kill, gone)
    stage.watch([])
    wait_for(lambda: not stage.prometheus.query("up"), "Prometheus has dropped the targets", 45)
    oracle.past.add("ZefWorkerCrashed")
    oracle.check("while gone", down(stage, "ZefNoController"))
    stage.watch(stage.subject.metrics)
    for service in gone:
        service.start()


@event(excluded=SEPARATE)
def failover(stage, oracle):
    """The other worker takes the shards over, so nobody is paged."""
    victim = stage.subject.voters[0]
    victim.kill()
    oracle.past.add("ZefWorkerCrashed")
    oracle.check("after the failover", Truth(alerts=("ZefProcessDown",), tolerated=("worker_silent",)))
    victim.start()


CANNOT_SIGN = Truth(
    False,
    False,
    causes=("signer_unavailable",),
    words="signer",
    alerts=("ZefCannotSign",),
    unready="signer",
    all_down=True,
)


@event(excluded=("inprocess",))
def frozen_signer(stage, oracle):
    (signer,) = stage.subject.having("signer")
    signer.process.send_signal(signal.SIGSTOP)
    reveal(stage)
    oracle.check("while the signer is frozen", CANNOT_SIGN.but(frozen=(signer,)))
    for controller in stage.subject.having("controller"):
        wait_for(lambda it=controller: "cannot sign" in page(it, "/")[1], "the controller's page shows the fault", 20)
    signer.process.send_signal(signal.SIGCONT)


@event(excluded=("inprocess", "resting"), settings=(("health-every-s", 0),))
def dead_signer(stage, oracle):
    """Without periodic tests, `zef status` must find the fault itself."""
    (signer,) = stage.subject.having("signer")
    signer.kill()
    oracle.check("as soon as the signer is dead", CANNOT_SIGN, [oracle.status])
    oracle.check("while the signer is dead", CANNOT_SIGN)
    signer.start()


RETIRED = Truth(False, causes=("key_retired",), alerts=("ZefKeyRetired",))
OUTGOING = Truth(False, warnings=("key_retired",))  # its successor votes


def create_successor(stage):
    if stage.row.epoch == "unswept":
        stage.sweep()  # or the draft is refused
    return Member(stage, "successor", stage.row, stage.needs)


def hand_over(stage, successor):
    stage.subject = stage.seats[0] = stage.members[0] = successor
    stage.others = []
    stage.watch(successor.metrics)


@event()
def retired_key(stage, oracle):
    """The seat moves to a successor at another address. The old validator still runs, as it must until the sweep."""
    old, successor = stage.subject, create_successor(stage)
    stage.replace(old, successor)
    stage.others = [successor]
    oracle.check_lasting("while the outgoing key runs", OUTGOING)
    stage.retire(old)
    hand_over(stage, successor)


@event(members=4)
def retired_offline(stage, oracle):
    """The key is replaced while its validator is stopped, which is then started again at the seat's address."""
    old, successor = stage.subject, create_successor(stage)
    old.stop()
    successor.address = old.address
    proposal = stage.propose(successor)
    stage.launch(successor, "--proposal", proposal, "--network", f"{old.name}/network.json")
    stage.decide(proposal, absent=old)
    successor.stop()
    old.start()
    stage.probe.attempt_payment()  # its store has missed the epoch
    oracle.check("while the retired key runs", RETIRED)
    old.stop()
    successor.start()
    hand_over(stage, successor)
    stage.sweep()


@event(members=2)
def lost_quorum(stage, oracle):
    (peer,) = stage.peers
    peer.stop()
    if stage.subject.is_single:  # which probes the committee only while it has clients
        stage.probe.attempt_payment()
    votes = EITHER if stage.row.epoch == "unswept" else True  # an account needs a quorum to migrate
    truth = Truth(votes, False, causes=("no_quorum",), words=peer.name, alerts=("ZefNoQuorum",))
    oracle.check_lasting("without a quorum", truth)
    peer.start()


def flap(stage, oracle):
    (controller,) = stage.subject.having("controller")

    def takeovers():
        return metric(controller, "zef_controller_lease_takeovers") or 0

    for count in (1, 2, 3):
        controller.kill()
        controller.start()
        wait_for(lambda count=count: takeovers() >= count, "the new controller takes the expired lease", 60)
    truth = Truth(causes=("lease_flapping",), words="lease is flapping", alerts=("ZefLeaseFlapping",), all_down=True)
    oracle.check("while the lease flaps", truth)


@event(excluded=SEPARATE)
def flapping_lease(stage, oracle):
    """The takeovers are reported for five more minutes, for which only `lease_settles` waits."""
    flap(stage, oracle)
    stage.healthy = stage.healthy.but(tolerated=("lease_flapping", "ZefLeaseFlapping"))


@event(excluded=SEPARATE)
def lease_settles(stage, oracle):
    flap(stage, oracle)
    oracle.check("five minutes later", observers=[oracle.alerts], seconds=LEASE_SETTLES_SECONDS)
