import assert from "node:assert/strict";
import { describe, test } from "node:test";
import * as fc from "fast-check";
import { cacheLimits } from "../../../api/http/request/limits.ts";
import { position, term } from "../../../lib/units.ts";
import type { LeaseGrant } from "../../../protocol/lease.ts";
import { leaseTimes } from "../../../replication/raft/lease-times.ts";
import { step } from "../test-support/steps.test-support.ts";
import { Lease } from "./lease.ts";

const { renewEveryMs, leaseMs } = leaseTimes;
const link = 7;

function createGrant(
  request: number,
  session: number,
  remainingMs: number = leaseMs,
  inTerm = 1,
): LeaseGrant {
  return { request, session, remainingMs, term: term(inTerm), start: position(5) };
}

/** Creates a lease with a known leader, and sends the given number of lease requests, the first at time 0. */
function createRequestedLease(requests = 1): Lease {
  const lease = new Lease();
  lease.leaderChanged({ link, term: 1 });
  for (let i = 0; i < requests; i++) assert.ok(lease.request(i * cacheLimits.newSessionEveryMs));
  return lease;
}

/** Creates a lease that was requested at time 0 and granted at once, as session 3. */
function createHeldLease(): Lease {
  const lease = createRequestedLease();
  assert.deepEqual(lease.granted(0, link, createGrant(1, 3)), [{ kind: "began", session: 3, start: 5 }]);
  return lease;
}

const sessionEndedChanges = (notifyLeader: boolean) => [{ kind: "ended", session: 3, link, notifyLeader }];

describe("a lease", () => {
  test("a front-end can request a cache lease only when there is a leader, and cannot use the lease until it is granted", () => {
    assert.equal(new Lease().request(0), undefined);
    const lease = createRequestedLease();
    assert.deepEqual([lease.holds(0), lease.session], [false, undefined]);
  });

  test("a lease's duration counts from when it was requested, not from when the grant arrived", () => {
    const lease = createRequestedLease(2);
    const sentMs = cacheLimits.newSessionEveryMs;
    lease.granted(sentMs + 90, link, createGrant(2, 3, 200));
    assert.deepEqual([lease.holds(sentMs + 199.999), lease.holds(sentMs + 200)], [true, false]);
    const late = createRequestedLease();
    assert.deepEqual(late.granted(leaseMs, link, createGrant(1, 3)), []);
    assert.equal(late.session, undefined);
  });

  test("a lease is renewed at regular intervals, and a renewal can extend it but never shorten it", () => {
    const lease = createHeldLease();
    assert.equal(lease.request(renewEveryMs - 1), undefined);
    assert.deepEqual(lease.request(renewEveryMs), { link, request: { request: 2, session: 3 } });
    assert.equal(lease.request(renewEveryMs + 1), undefined);
    assert.deepEqual(lease.granted(renewEveryMs + 5, link, createGrant(2, 3)), []);
    lease.request(2 * renewEveryMs);
    lease.granted(2 * renewEveryMs, link, createGrant(3, 3, 1));
    assert.equal(lease.holds(renewEveryMs + leaseMs - 1), true);
  });

  test("a lease reports its expiry exactly once, and is not revived by a renewal that arrives too late", () => {
    const lease = createHeldLease();
    lease.request(200);
    assert.deepEqual(lease.expire(leaseMs - 1), []);
    assert.deepEqual(lease.granted(leaseMs, link, createGrant(2, 3)), sessionEndedChanges(true));
    assert.deepEqual(lease.expire(leaseMs), []);
    assert.equal(lease.holds(leaseMs), false);
    assert.deepEqual(lease.request(leaseMs)?.request, { request: 3, session: 0 });
  });

  test("a front-end ignores outdated or unsolicited replies that grant it a cache lease", () => {
    const lease = createHeldLease();
    for (const atMs of [50, 100]) lease.request(atMs);
    lease.granted(110, link, createGrant(3, 3, 10));
    for (const request of [2, 8]) assert.deepEqual(lease.granted(111, link, createGrant(request, 9)), []);
    lease.request(150);
    assert.deepEqual(lease.granted(160, link + 1, createGrant(4, 9)), []);
    assert.deepEqual(lease.granted(160, link, createGrant(4, 9, leaseMs, 0)), []);
    assert.equal(lease.session, 3);
    const forgetful = createRequestedLease(cacheLimits.requestsRemembered + 1);
    assert.deepEqual(forgetful.granted(0, link, createGrant(1, 3, 1e6)), []);
  });

  test("a front-end gives up its current cache lease when it is granted one with a different session number or Raft term", () => {
    for (const [grant, began] of [
      [createGrant(2, 4), [{ kind: "began", session: 4, start: 5 }]],
      [createGrant(2, 3, leaseMs, 2), []],
    ] as const) {
      const lease = createHeldLease();
      lease.request(50);
      assert.deepEqual(lease.granted(60, link, grant), [...sessionEndedChanges(false), ...began]);
    }
  });

  test("a front-end's cache lease ends when the leader or term changes, but not when the same leader announces itself again", () => {
    for (const leader of [{ link: 8, term: 1 }, { link, term: 2 }, undefined]) {
      const lease = createHeldLease();
      assert.deepEqual(lease.leaderChanged({ link, term: 1 }), []);
      assert.equal(lease.holds(0), true);
      assert.deepEqual(lease.leaderChanged(leader), sessionEndedChanges(true));
      assert.equal(lease.holds(0), false);
      assert.equal(lease.request(0)?.link, leader?.link);
    }
  });

  test("after the leader revokes a front-end's cache lease, the front-end waits one lease duration before requesting another", () => {
    const lease = createHeldLease();
    lease.request(50);
    assert.deepEqual(lease.recalled(60, link, 3), sessionEndedChanges(false));
    assert.deepEqual(lease.granted(61, link, createGrant(2, 4)), []);
    assert.equal(lease.request(60 + leaseMs - 1), undefined);
    assert.ok(lease.request(60 + leaseMs));
    const stopped = createHeldLease();
    assert.deepEqual(stopped.stop(), sessionEndedChanges(true));
    assert.equal(stopped.request(1_000), undefined);
    assert.deepEqual(stopped.stop(), []);
  });
});

test("whatever events occur, a front-end's permission to answer from its cache never lasts longer than the leader allowed", async () => {
  const terms = fc.integer({ min: 1, max: 2 });
  const sessions = fc.integer({ min: 1, max: 3 });
  const leaders = fc.record({ link: fc.constantFrom(1, 2), term: terms });
  const happening = fc.oneof(
    step("wait", { ms: fc.nat(120) }),
    step("request"),
    step("grant", { back: fc.nat(4), session: sessions, term: terms, remainingMs: fc.nat(leaseMs) }),
    step("leader", { leader: fc.option(leaders, { nil: undefined }) }),
    step("recall", { session: sessions }),
  );
  await fc.assert(
    fc.property(fc.array(happening, { maxLength: 60 }), (course) => {
      const lease = new Lease();
      const sentMs = new Map<number, number>();
      let nowMs = 0;
      let last = 0;
      let leader: { readonly link: number; readonly term: number } | undefined;
      let held: number | undefined;
      /** The expected expiry time of the current lease session. */
      let validMs = 0;
      const note = (changes: ReturnType<Lease["expire"]>, untilMs = 0): void => {
        for (const change of changes) {
          assert.equal(held, change.kind === "began" ? undefined : change.session);
          held = change.kind === "began" ? change.session : undefined;
          if (change.kind === "began") validMs = untilMs;
        }
      };
      for (const now of course) {
        switch (now.kind) {
          case "wait":
            nowMs += now.ms;
            break;
          case "request": {
            note(lease.expire(nowMs));
            const request = lease.request(nowMs)?.request;
            if (request === undefined) break;
            assert.equal(request.session, held ?? 0);
            last = request.request;
            sentMs.set(last, nowMs);
            break;
          }
          case "grant": {
            if (leader === undefined) break;
            const request = last - now.back;
            const untilMs = (sentMs.get(request) ?? 0) + now.remainingMs;
            const before = held;
            const grant = createGrant(request, now.session, now.remainingMs, now.term);
            note(lease.granted(nowMs, leader.link, grant), untilMs);
            if (held === now.session && before === held) validMs = Math.max(validMs, untilMs);
            break;
          }
          case "leader":
            leader = now.leader;
            note(lease.leaderChanged(leader));
            break;
          case "recall":
            note(lease.recalled(nowMs, leader?.link ?? 0, now.session));
            break;
        }
        assert.equal(lease.session, held);
        if (lease.holds(nowMs)) assert.ok(held !== undefined && nowMs < validMs);
      }
    }),
    { numRuns: 1_000 },
  );
});

describe("a surrender", () => {
  test("a surrender ends a lease of an earlier term, and keeps one of the same term", () => {
    const lease = createHeldLease();
    assert.deepEqual([lease.surrender(0, 1), lease.holds(1)], [[], true]);
    assert.deepEqual([lease.surrender(0, 2), lease.holds(1)], [sessionEndedChanges(true), false]);
  });

  test("after a surrender, the former leader's grants are refused, whether in flight or requested later", () => {
    const lease = createRequestedLease();
    lease.surrender(0, 3);
    lease.surrender(0, 1);
    assert.deepEqual(lease.granted(1, link, createGrant(1, 3)), []);
    assert.ok(lease.request(1_000));
    assert.deepEqual(lease.granted(1_000, link, createGrant(2, 4, leaseMs, 2)), []);
    assert.ok(lease.request(2_000));
    lease.granted(2_000, link, createGrant(3, 5, leaseMs, 3));
    assert.equal(lease.session, 5);
  });

  test("a surrender ends, so that a leader can grant leases after the engine has forgotten a higher term", () => {
    const lease = createRequestedLease();
    lease.surrender(0, 900);
    assert.ok(lease.request(6_000));
    lease.granted(6_000, link, createGrant(2, 4, leaseMs, 2));
    assert.equal(lease.session, 4);
  });
});
