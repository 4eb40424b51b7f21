"""The events that are an operator's tasks. Nothing may be reported afterwards."""
import time

from machine import wait_for

from .truth import HEALTHY, event

SCRAPE_SECONDS = 3  # until Prometheus has seen a process that has started
PROBE_SECONDS = 12  # a controller's period for probing the committee, and a scrape


@event()
def idle(stage, oracle):
    """Nothing is broken, so no alert may fire, even if it clears within the oracle's bound."""
    time.sleep(PROBE_SECONDS)
    oracle.check("while idle", stage.healthy, [oracle.alerts])
    seconds = int(time.monotonic() - stage.started) - SCRAPE_SECONDS
    fired = stage.prometheus.query(f'max_over_time(ALERTS{{alertstate="firing"}}[{seconds}s])')
    assert not fired, f"these alerts have fired without a fault: {sorted({it['metric']['alertname'] for it in fired})}"


@event()
def restart(stage, _oracle):
    stage.subject.stop()
    stage.subject.start()


@event(members=4)
def catch_up(stage, _oracle):
    """docs/incidents/alerts.md#validator-lags, with the name that the alert gives."""
    probe, subject, source = stage.probe, stage.subject, stage.peers[0]
    executed = probe.executed()
    subject.stop()
    probe.must_pay()
    source.stop()  # which publishes the payment
    source.start()
    (healer,) = subject.having("controller", "validator")
    healer.command.append("--no-healing")  # or it could catch up before the command
    subject.start()
    assert probe.executed() == executed, "the validator does not lag"
    subject.done("validator", "catch-up", "--to", "alpha", "--from", source.public.path)
    wait_for(lambda: probe.executed() == executed + 1, "the validator has caught up", 10)
    healer.stop()
    healer.command.pop()
    healer.start()


@event(members=4)
def recover(stage, _oracle):
    stage.subject.stop()
    stage.recover()


@event(members=2, publishes=False)
def publish(stage, oracle):
    """The operator first names a peer's buckets by mistake."""
    subject, peer = stage.subject, stage.peers[0]
    wait_for(lambda: stage.probe.head(peer), "the peer has published", 30)
    mistake = subject.run("store", "publish", peer.public.url)
    if mistake.status == 0:
        oracle.reports.append("`zef store publish` accepts buckets that hold another validator's books")
    subject.publish()
    stage.healthy = HEALTHY


@event(excluded=("inprocess",), approver=False)
def no_approver(_stage, _oracle):
    pass
