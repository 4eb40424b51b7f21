"""The events that break a store, an anchor or the public buckets. Each checks the fault, and then repairs it."""
import time

import operations
from equivocator import group_of
from machine import wait_for
from support import remove

from .outages import down, reveal
from .stage import metric
from .truth import EITHER, HEALTHY, Truth, event

STORE_OUTAGE = Truth(False, False, causes=("store_refuses_writes",), alerts=("ZefStoreTrouble",), unready="store")
NO_WRITES = STORE_OUTAGE.but(words="no writes|Read-only file system|AccessDenied", all_down=True)
ANCHOR_OUTAGE = STORE_OUTAGE.but(causes=("anchor_unusable", "store_refuses_writes"), words="anchor")
DAMAGE = Truth(causes=("store_damaged",), alerts=("ZefStoreDamaged",))
UNPUBLISHED = Truth(
    publishes=False,
    warnings=("publication_failed",),
    doctor_causes=("publication_failed",),
    alerts=("ZefPublicationFails",),
)
COOLING = (("cool-after-s", 1), ("account-memory-mib", 1), ("table-cache-mib", 0))
REPAIR_SECONDS = 90  # docs/incidents/alerts.md#store-damaged: shards resume within a minute


@event(lockable="store")
def refused_writes(stage, oracle):
    stage.subject.store.refuse_writes(cause_write=stage.probe.vote)
    reveal(stage)
    oracle.check("while the store refuses writes", NO_WRITES)
    stage.subject.store.refuse_writes(False)


@event(excluded=("file",))
def unrouted_store(stage, oracle):
    """A proxy responds with a plain 404. No process may exit, and no operator may be told that the store is lost."""
    stage.subject.store.is_routed = False
    reveal(stage)
    causes = ("store_unreachable", "store_refuses_writes")
    oracle.check("while the proxy has no route", STORE_OUTAGE.but(causes=causes), seconds=75)
    stage.subject.store.is_routed = True


@event(excluded=("resting",), lockable="store", settings=(("health-every-s", 0),))
def untested_store(stage, oracle):
    """Without periodic tests, `zef status` must find the fault itself."""
    stage.subject.store.refuse_writes(cause_write=stage.probe.vote)
    oracle.check("as soon as the store refuses writes", NO_WRITES, [oracle.status, oracle.doctor])
    stage.subject.store.refuse_writes(False)


@event(excluded=("unanchored",), bucket="anchor")
def hung_anchor(stage, oracle):
    stage.subject.anchor.responsive.clear()
    reveal(stage)
    oracle.check("while the anchor hangs", ANCHOR_OUTAGE, seconds=75)
    stage.subject.anchor.responsive.set()


@event(excluded=("unanchored",), lockable="anchor")
def read_only_anchor(stage, oracle):
    stage.subject.anchor.refuse_writes()
    reveal(stage)
    oracle.check("while the anchor is read-only", ANCHOR_OUTAGE, seconds=75)
    stage.subject.anchor.refuse_writes(False)


@event(excluded=("unanchored", "s3", "resting"))
def lost_anchor(stage, oracle):
    """docs/operate/object-stores.md#the-anchor."""
    subject = stage.subject
    remove(subject.anchor.path / "anchor")
    stage.probe.attempt_payment()
    oracle.check("without the anchor", ANCHOR_OUTAGE, seconds=75)
    oracle.past.add("ZefWorkerCrashed")  # it cannot close its watermark
    subject.stop()
    subject.done("store", "anchor", subject.anchor.url, "--confirm-anchor-lost")
    subject.start()


def damage(store, prefix):
    """Flips bits throughout each object, whose parts have separate checksums, and returns the intact ones."""
    intact = {key: store.read(key) for key in store.keys(prefix)}
    assert intact, f"there is nothing in {prefix}"
    for key, content in intact.items():
        store.write(key, bytes(byte ^ (at % 64 == 63) for at, byte in enumerate(content)))
    return intact


@event()
def damaged_checkpoint(stage, oracle):
    """A running worker would repair the damage from its memory, so it happens while the validator is stopped."""
    subject, store = stage.subject, stage.subject.store
    subject.stop()
    # Only the payer's group, because a worker that can load none of its shards does not start.
    intact = damage(store, f"checkpoints/{group_of(int(stage.probe.payer)):02}/")
    subject.start()
    if subject.is_single:  # which starts at rest
        stage.probe.attempt_payment()
    stage.await_rest()
    oracle.check_lasting("while shards are blocked", DAMAGE.but(votes=EITHER, pays=False))
    for key, content in intact.items():
        store.write(key, content)
    oracle.check("after the objects are restored", HEALTHY, [oracle.doctor], REPAIR_SECONDS)


@event(publishes=False)
def damaged_book(stage, oracle):
    """No payment reads the object, so only the doctor finds the damage. No public copy can repair it."""
    subject, store = stage.subject, stage.subject.store
    subject.stop()  # which writes the books
    intact = damage(store, "books/")
    stage.probe.change_accounts()
    subject.start()
    stage.probe.must_pay()
    subject.run("doctor")
    if stage.row.shape == "resting":  # payments keep it awake until it has read the doctor's request
        fault = 'zef_fault{cause="damage"} == 1'
        wait_for(lambda: stage.probe.must_pay() or stage.prometheus.query(fault) or time.sleep(1), "the scrub ends", 45)
    # Another run of the doctor would leave a request to scrub for the restarted process.
    oracle.check_lasting("while a book is damaged", DAMAGE.but(publishes=False), [oracle.alerts, oracle.status])
    for key, content in intact.items():
        store.write(key, content)
    oracle.check("after the objects are restored", stage.healthy, [oracle.doctor], REPAIR_SECONDS)


@event(excluded=("file",), settings=COOLING)
def archived_tables(stage, oracle):
    """A lifecycle rule has moved the tables to a storage class whose objects cannot be read."""
    subject = stage.subject
    wait_for(
        lambda: not any(metric(it, "zef_worker_working_rows") for it in subject.voters), "accounts have cooled", 90
    )
    subject.stop()
    subject.store.archived = "tables/"
    subject.start()
    stage.probe.attempt_payment()
    truth = STORE_OUTAGE.but(
        causes=("store_refuses_object",), doctor_words="storage class", unready=""
    )  # as with damage
    oracle.check_lasting("while tables cannot be read", truth)
    subject.store.archived = None


@event(members=4)
def old_store(stage, oracle):
    """With an anchor, the validator refuses the copy. Without one, a certificate shows it a vote that it has lost."""
    subject, absent = stage.subject, stage.peers[-1]
    subject.stop()
    backup = subject.store.backup()
    subject.start()
    absent.stop()  # so that payments need the subject's vote
    stage.probe.must_pay()
    subject.stop()
    subject.store.restore(backup)
    if subject.anchor:
        operations.assert_refused(subject)
        truth = down(stage)
        truth = truth.but(causes=(*truth.causes, "store_damaged", "store_foreign"), words="")
    else:
        subject.start()
        stage.probe.attempt_payment()
        oracle.past.add("ZefLostVotes")
        lost = {"causes": ("lost_votes",), "words": "lost votes", "alerts": ("ZefLostVotes",), "unready": "lost_votes"}
        truth = Truth(False, all_down=True, **lost)
    absent.start()
    oracle.check("on the old copy", truth)
    if not subject.anchor:
        subject.stop()
    stage.recover()


def check_unpublished(stage, oracle):
    stage.probe.must_pay()
    stage.await_rest()
    oracle.check("while publications fail", UNPUBLISHED)
    stage.await_rest()
    oracle.check_lasting("after more failures", UNPUBLISHED, [oracle.alerts, oracle.status])
    stage.subject.public.refuse_writes(False)
    stage.healthy = HEALTHY
    stage.probe.must_pay()  # docs/incidents/alerts.md#publication-fails: the check follows the next payment


@event(lockable="public")
def refused_publication(stage, oracle):
    stage.subject.public.refuse_writes()
    check_unpublished(stage, oracle)


@event(lockable="public", publishes=False)
def never_published(stage, oracle):
    """The workers never could write to the buckets, although the operator's command could."""
    stage.subject.stop()
    stage.subject.publish()
    stage.subject.public.refuse_writes()
    stage.subject.start()
    check_unpublished(stage, oracle)


@event()
def emptied_publication(stage, oracle):
    """The public buckets lose their objects under running workers, and still accept writes."""
    subject, public = stage.subject, stage.subject.public
    lost = {key: public.read(key) for key in public.keys("") if "~" not in key}
    for key in lost:
        public.write(key, None)
    stage.probe.must_pay()
    stage.await_rest()
    oracle.check_lasting("while the buckets are empty", UNPUBLISHED)
    for key, content in lost.items():
        if public.read(key) is None:
            public.write(key, content)
    subject.stop()
    subject.start()
    stage.probe.must_pay()


@event(bucket="public")
def hung_publication(stage, oracle):
    """Writes are retried forever, so no publication ends with an error."""
    stage.subject.public.responsive.clear()
    stage.probe.must_pay()
    stage.await_rest()
    oracle.check("while the public bucket hangs", UNPUBLISHED, [oracle.readiness, oracle.alerts, oracle.status])
    stage.subject.public.responsive.set()
    stage.probe.must_pay()


@event(excluded=("file",))
def refused_deletions(stage, oracle):
    """Payments continue, but garbage stays and the next start would fail."""
    stage.subject.store.deletes = False
    reveal(stage)
    causes = ("store_refuses_object", "store_refuses_writes")
    oracle.check("while deletions are refused", Truth(causes=causes, alerts=("ZefStoreTrouble",)))
    stage.subject.store.deletes = True
