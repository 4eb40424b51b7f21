import assert from "node:assert/strict";
import { test } from "node:test";
import { alarms, ChangeTracker, describeChange, economics, votesOn } from "../../web/operator/status.js";

/** Workers as "id" or "id:state", named by their id's first letter; `owners` has one id per shard. */
function report(workers, owners) {
  const ids = [...new Set(owners)];
  const listed = workers.map((it) => it.split(":"));
  return {
    status: { workers: listed.map(([worker, state = "serves"]) => ({ worker, name: worker[0], state, accounts: 1 })) },
    placement: { workers: ids, owners: owners.map((it) => ids.indexOf(it)), moving: [] },
  };
}
function eventsOf(...reports) {
  const tracker = new ChangeTracker();
  return reports.flatMap((it) => tracker.update(it)).map(describeChange);
}
const network = { quorum: true, validators: [] };
const both = report(["a", "b"], ["a", "a", "b"]);

test("shards that a live worker hands over are a move", () => {
  assert.deepEqual(eventsOf(both, both, report(["a", "b"], ["b", "b", "b"])), ["2 shards moved from a to b"]);
});

test("a worker that drains and exits is no failover", () => {
  const events = eventsOf(report(["a:drains", "b"], ["a", "b"]), report(["b"], ["b", "b"]));
  assert.deepEqual(events, ["1 shard moved from a to b", "a stopped"]);
});

test("shards of a worker that went silent and vanished are a failover", () => {
  const stuck = ["a", "a", "b"];
  assert.deepEqual(
    eventsOf(both, report(["a:silent", "b"], stuck), report(["b"], stuck), report(["b"], ["b", "b", "b"])),
    ["a is not responding", "a stopped", "Failover: b took 2 shards from a"],
  );
});

test("a restart is a failover to the same name", () => {
  assert.ok(
    eventsOf(both, report(["a2", "b"], ["a2", "a2", "b"])).includes("Failover: a restarted and recovered 2 shards"),
  );
});

test("a silent worker's shards are not served, even if its last report is still listed", () => {
  const workers = [
    { state: "serves", accounts: 1, shards: 1000 },
    { state: "silent", accounts: 1, shards: 24 },
  ];
  assert.deepEqual(alarms({ workers, network }), [{ tone: "bad", text: "No worker serves 24 of 1024 shards." }]);
});

test("each warning and each validator that does not vote is an alarm, but one that rests is not", () => {
  const validators = [
    { name: "a", answers: false },
    { name: "b", answers: true, trouble: "it cannot sign" },
    { name: "c", answers: null, trouble: "not queried" },
    { name: "d", answers: true },
  ];
  const findings = ["peer_down", "clock_skew"].map((cause) => ({
    result: "warning",
    cause,
    message: cause,
    fix: "Fix",
  }));
  assert.deepEqual(
    alarms({ network: { quorum: true, validators }, findings }).map((it) => `${it.tone}: ${it.text}`),
    ["warn: clock_skew. Fix.", "warn: a does not vote: no response.", "warn: b does not vote: it cannot sign."],
  );
});

test("a status without a survey of the validators is a warning", () => {
  assert.deepEqual(
    alarms({ mode: "single", state: "serves" }).map((it) => it.tone),
    ["warn"],
  );
});

test("a single process serves all shards or none", () => {
  assert.deepEqual(alarms({ mode: "single", state: "rests", workers: [], network }), []);
  assert.match(alarms({ mode: "single", state: "faulty", workers: [] })[0].text, /1024 of 1024/);
});

test("an idle validator has no per-million values", () => {
  for (const dollars_per_million of [null, 100_000]) {
    const { costPerMillion, breakEvenPrice } = economics(
      { dollars_an_hour: 0.1, dollars_per_million, fees_an_hour: 230 },
      null,
    );
    assert.deepEqual([costPerMillion, breakEvenPrice], [null, null]);
  }
});

test("the controller's unit price takes precedence over an assumed one", () => {
  const costs = { dollars_an_hour: 1, dollars_per_million: 2, fees_an_hour: 4e6, income_an_hour: null };
  assert.deepEqual(economics(costs, 0.5), {
    cost: 1,
    fees: 4e6,
    revenue: 2,
    margin: 1,
    costPerMillion: 2,
    breakEvenPrice: 0.25,
  });
  assert.equal(economics({ ...costs, income_an_hour: 3 }, 0.5).revenue, 3);
  assert.equal(economics(costs, null).margin, null);
});

test("a proposal names its voters, and only the locks that are no adoption", () => {
  const proposal = { approved: ["a", "b", "c"], adopted: ["a"], locks: ["a", "d"], quorum: true };
  assert.deepEqual(votesOn(proposal), ["Approved by a, b, c, which is a quorum.", "Adopted by a.", "Locked by d."]);
  assert.deepEqual(votesOn({ approved: [], adopted: [], locks: [], quorum: false }), []);
});
