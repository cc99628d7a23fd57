import assert from "node:assert/strict";
import { test } from "node:test";
import { emptyMarket } from "../../app/schema.ts";
import { frontendId, itemId, type LogIndex, logIndex, position, term } from "../../lib/units.ts";
import { combinePendingEffects } from "../../market/core/write-set.ts";
import type { InvalidationScope, LeaseGrant } from "../../protocol/lease.ts";
import { announcementLimits, everySession } from "../../protocol/lease.ts";
import { serviceFrames } from "../../protocol/service.ts";
import { computeWriteSet } from "./affected-items.ts";
import { FakeConnection } from "./fake-connection.test-support.ts";
import { FrontendLink } from "./frontend-link.ts";
import { LeaderTerm } from "./leader-term.ts";
import { penaltyLimits } from "./lease-penalties.ts";
import { LeaseTable } from "./lease-table.ts";

const leaseMs = 200;

/** A fake of the replicated log's lease interface. It grants leases and records the calls. */
class FakeLeases {
  readonly live = new Set<number>();
  readonly calls: string[] = [];
  granting = true;
  recall: () => void = () => {};
  awaited: readonly number[] = [];
  readonly surrenders = {
    enable: () => {},
    isAwaited: (frontend: number) => this.awaited.includes(frontend),
    record: (frontend: number, inTerm: number) => void this.calls.push(`${frontend} surrenders to ${inTerm}`),
  };

  grant(holder: number, fresh: boolean): number | undefined {
    if (!this.granting || (!fresh && !this.live.has(holder))) return undefined;
    this.live.add(holder);
    return leaseMs;
  }
  acknowledge(holder: number, through: LogIndex): void {
    this.calls.push(`${holder} acknowledges ${through}`);
  }
  end(holder: number): void {
    this.live.delete(holder);
    this.calls.push(`${holder} ends`);
  }
  onRecall(listener: () => void): void {
    this.recall = listener;
  }
}

function createTable() {
  const leases = new FakeLeases();
  const events: string[] = [];
  const state = { leaderTerm: new LeaderTerm(term(3), position(40)) as LeaderTerm | undefined, now: 1_000 };
  const table = new LeaseTable({
    leases,
    barrier: async () => {},
    leaderTerm: () => state.leaderTerm,
    now: () => state.now,
    onEvent: ({ kind, holder, session }) => events.push(`${kind} ${holder} ${session}`),
  });
  const frontend = (name: string, id = 1) => {
    const connection = new FakeConnection();
    const link = new FrontendLink(name, frontendId(id), connection.asConnection());
    let requests = 0;
    return {
      connection,
      link,
      ask: (session: number): LeaseGrant | undefined => {
        const before = connection.sent(serviceFrames.leaseGrant).length;
        table.request(link, { request: ++requests, session });
        return connection.sent(serviceFrames.leaseGrant)[before];
      },
      invalidations: () => connection.sent(serviceFrames.invalidation),
    };
  };
  return { leases, events, state, table, frontend };
}

const scope: InvalidationScope = { kind: "items", items: [itemId(5)] };

test("a cache lease starts at the leader's latest log position, and keeps that starting position when it is renewed", () => {
  const { state, events, frontend } = createTable();
  state.leaderTerm?.appended(
    logIndex(9),
    1,
    computeWriteSet(emptyMarket(), [], combinePendingEffects([]), () => undefined),
  );
  const one = frontend("frontend-1");
  assert.deepEqual(one.ask(0), { request: 1, term: 3, session: 1, remainingMs: leaseMs, start: 41 });
  state.leaderTerm?.appended(
    logIndex(10),
    1,
    computeWriteSet(emptyMarket(), [], combinePendingEffects([]), () => undefined),
  );
  assert.deepEqual(one.ask(1), { request: 2, term: 3, session: 1, remainingMs: leaseMs, start: 41 });
  assert.deepEqual(events, ["lease-granted frontend-1 1"]);
});

test("a front-end whose cache lease cannot be renewed gets a new one, without affecting another front-end's lease", () => {
  const { leases, events, frontend } = createTable();
  const [one, two] = [frontend("a"), frontend("b")];
  assert.deepEqual([one.ask(0)?.session, two.ask(0)?.session], [1, 2]);
  leases.live.delete(1);
  assert.equal(one.ask(1)?.session, 3);
  // The other front-end's session is unaffected, and can still be renewed.
  assert.equal(two.ask(2)?.session, 2);
  assert.deepEqual(events, [
    "lease-granted a 1",
    "lease-granted b 2",
    "lease-ended a 1",
    "lease-granted a 3",
  ]);
});

test("a replica that is not the leader ignores a front-end's request for a cache lease", () => {
  const { state, table, frontend } = createTable();
  state.leaderTerm = undefined;
  assert.equal(frontend("a").ask(0), undefined);
  assert.equal(table.held, false);
});

test("a front-end that repeats its request for a cache lease before the answer arrives is not granted a second lease", () => {
  const { state, frontend } = createTable();
  const one = frontend("a");
  assert.equal(one.ask(0)?.session, 1);
  assert.equal(one.ask(0), undefined);
  assert.equal(one.ask(1)?.session, 1);
  // `ask(0)` asks for a new lease session. After renewing session 1, that request means that the front-end has lost
  // session 1, so the leader grants session 2.
  assert.equal(one.ask(0)?.session, 2);
  // Session 2 expires without ever being used, so the front-end is penalized and must wait for its next lease.
  state.now += 2 * leaseMs;
  assert.equal(one.ask(0), undefined);
  state.now += penaltyLimits.penaltyMs;
  assert.ok(one.ask(0) !== undefined);
});

test("a front-end that is slow to acknowledge a cache invalidation is temporarily denied a cache lease", () => {
  const { state, table, frontend } = createTable();
  const one = frontend("a");
  one.ask(0);
  one.ask(1);
  table.invalidate(logIndex(7), position(41), scope);
  state.now += penaltyLimits.slowMs + 1;
  assert.equal(one.ask(1), undefined, "it has not acknowledged yet");
  table.acknowledge(one.link, { session: 1, index: logIndex(7) });
  assert.equal(one.ask(1), undefined, "nor is it forgiven when it does");
  state.now += penaltyLimits.penaltyMs;
  assert.equal(one.ask(0)?.session, 2);
});

test("a front-end cannot renew its cache lease after it fails to acknowledge the second of two invalidations in time", () => {
  const { state, table, frontend } = createTable();
  const one = frontend("a");
  one.ask(0);
  one.ask(1);
  table.invalidate(logIndex(7), position(41), scope);
  table.invalidate(logIndex(8), position(42), scope);
  table.acknowledge(one.link, { session: 1, index: logIndex(7) });
  state.now += penaltyLimits.slowMs + 1;
  assert.equal(one.ask(1), undefined);
});

test("a lease holder that acknowledges each invalidation in time keeps its lease", () => {
  const { state, table, frontend } = createTable();
  const one = frontend("a");
  one.ask(0);
  for (let i = 0; i < 100; i++) {
    table.invalidate(logIndex(7 + i), position(41 + i), scope);
    state.now += penaltyLimits.slowMs / 4;
    table.acknowledge(one.link, { session: 1, index: logIndex(7 + i) });
    assert.equal(one.ask(1)?.session, 1);
  }
});

test("the leader sends cache invalidations only to front-ends that hold a cache lease", () => {
  const { table, frontend } = createTable();
  const [one, two, three] = [frontend("a"), frontend("b"), frontend("c")];
  one.ask(0);
  two.ask(0);
  table.invalidate(logIndex(7), position(41), scope);
  const expected = [{ index: 7, position: 41, scope }];
  assert.deepEqual(
    [one.invalidations(), two.invalidations(), three.invalidations()],
    [expected, expected, []],
  );
});

test("a front-end whose lease has expired receives no more invalidations", () => {
  const { state, table, events, frontend } = createTable();
  const one = frontend("a");
  one.ask(0);
  state.now += leaseMs;
  table.invalidate(logIndex(7), position(41), scope);
  assert.equal(one.invalidations().length, 1);
  state.now += leaseMs;
  table.invalidate(logIndex(8), position(42), scope);
  assert.equal(one.invalidations().length, 1);
  assert.deepEqual([table.held, events.at(-1)], [false, "lease-ended a 1"]);
});

test("the leader ignores a front-end's acknowledgement or lease release unless it names that front-end's current cache lease", () => {
  const { leases, table, frontend } = createTable();
  const one = frontend("a");
  one.ask(0);
  table.acknowledge(one.link, { session: 1, index: logIndex(7) });
  table.acknowledge(one.link, { session: 9, index: logIndex(8) });
  table.acknowledge(frontend("b").link, { session: 1, index: logIndex(9) });
  table.end(one.link, { session: 9 });
  table.end(one.link, { session: 1 });
  table.end(one.link, { session: 1 });
  assert.deepEqual(leases.calls, ["1 acknowledges 7", "1 ends"]);
  assert.equal(table.held, false);
});

test("a stopping front-end leaves no lease behind, whether its request was granted or still waits", async () => {
  const { leases, table, frontend } = createTable();
  const [granted, staying, waiting] = [frontend("a"), frontend("b"), frontend("c")];
  granted.ask(0);
  staying.ask(0);
  leases.granting = false;
  waiting.ask(0);
  for (const { link } of [granted, waiting]) table.end(link, { session: everySession });
  leases.granting = true;
  await Promise.resolve();
  assert.deepEqual([[...leases.live], table.holders], [[2], 1]);
});

test("the leader does not end a front-end's cache lease early just because the connection has closed", () => {
  const { leases, table, frontend } = createTable();
  const one = frontend("a");
  one.ask(0);
  table.leave(one.link);
  assert.deepEqual([leases.calls, [...leases.live], table.held], [[], [1], false]);
});

test("after asking a front-end to give up its cache lease, the leader keeps sending cache invalidations until the front-end does so", () => {
  const { leases, table, frontend } = createTable();
  const one = frontend("a");
  one.ask(0);
  leases.granting = false;
  leases.recall();
  assert.deepEqual(one.connection.sent(serviceFrames.leaseRecall), [{ session: 1 }]);
  assert.equal(one.ask(1), undefined);
  table.invalidate(logIndex(7), position(41), scope);
  assert.equal(one.invalidations().length, 1);
  table.end(one.link, { session: 1 });
  assert.deepEqual(leases.calls, ["1 ends"]);
});

test("lease session numbers are never reused, not even in a later term", () => {
  const { state, table, frontend } = createTable();
  const one = frontend("a");
  assert.equal(one.ask(0)?.session, 1);
  table.dropAll();
  state.leaderTerm = new LeaderTerm(term(5), position(50));
  assert.deepEqual(one.ask(1), { request: 2, term: 5, session: 2, remainingMs: leaseMs, start: 50 });
});

/**
 * Creates a lease table in which one front-end has announced item 5 by name. An announcement acknowledges the item's cache
 * invalidation in advance. The returned `append` simulates a log entry that changes the given items.
 */
function tableWithAnnouncement() {
  const made = createTable();
  const { table, frontend } = made;
  const one = frontend("a");
  one.ask(0);
  table.addAnnouncement(one.link, { session: 1, number: 1, keys: ["item5"] });
  const append = (index: number, ...ids: readonly number[]): void => {
    const items = ids.map((id) => ({ id: itemId(id), name: `Item${id}` }));
    const changed = { kind: "items", items: ids.map(itemId) } as const;
    table.invalidate(logIndex(index), position(40 + index), changed, items);
  };
  return { ...made, one, append };
}

test("the leader treats a cache invalidation as acknowledged by a front-end that had already stopped serving the affected items", () => {
  const { leases, table, frontend, one, append } = tableWithAnnouncement();
  const other = frontend("b");
  other.ask(0);
  append(1, 5);
  table.endAnnouncements();
  assert.deepEqual([leases.calls, one.connection.frames.length], [["1 acknowledges 1"], 1]);
  one.ask(1);
  other.ask(2);
  const { leaseGrant, invalidation, coveredInvalidation, announcementsEnd } = serviceFrames;
  assert.deepEqual(
    [one, other].map(({ connection }) => connection.frames.map(({ kind }) => kind)),
    [
      [leaseGrant.kind, coveredInvalidation.kind, announcementsEnd.kind, leaseGrant.kind],
      [leaseGrant.kind, invalidation.kind, leaseGrant.kind],
    ],
  );
});

test("the leader sends a front-end a cache invalidation unless the front-end has already invalidated all affected items", () => {
  const cases: readonly ((made: ReturnType<typeof tableWithAnnouncement>) => void)[] = [
    ({ append }) => append(1, 5, 6),
    ({ table }) => table.invalidate(logIndex(1), position(41), scope),
    ({ table, append }) => {
      table.endAnnouncements();
      append(1);
    },
    ({ one, append }) => {
      one.ask(1);
      append(1, 5);
    },
    ({ table, one, append }) => {
      table.addAnnouncement(one.link, { session: 2, number: 2, keys: [itemId(6)] });
      append(1, 6);
    },
    ({ table, one, append }) => {
      const keys = Array.from({ length: announcementLimits.itemsPerSession }, (_, i) => itemId(i + 1));
      table.addAnnouncement(one.link, { session: 1, number: 2, keys });
      append(1, 5);
    },
  ];
  for (const run of cases) {
    const made = tableWithAnnouncement();
    run(made);
    assert.deepEqual([made.leases.calls, made.one.invalidations().length], [[], 1]);
  }
});

test("the leader counts a front-end's early acknowledgement of a cache invalidation only once the previous invalidation is acknowledged", () => {
  const { leases, state, table, one, append } = tableWithAnnouncement();
  append(1, 6);
  append(2, 5);
  assert.deepEqual(leases.calls, []);
  table.acknowledge(one.link, { session: 1, index: logIndex(1) });
  assert.deepEqual(leases.calls, ["1 acknowledges 2"]);
  state.now += penaltyLimits.slowMs + 1;
  assert.equal(one.ask(1)?.session, 1);
});

test("a leader that can grant cache leases again answers the waiting lease requests, and skips outdated ones", async () => {
  const { leases, state, table, frontend } = createTable();
  const [late, waiting, gone, repeated] = [frontend("a"), frontend("b"), frontend("c"), frontend("d")];
  leases.granting = false;
  late.ask(0);
  state.now += 60;
  for (const each of [waiting, gone, repeated]) each.ask(0);
  table.leave(gone.link);
  leases.granting = true;
  repeated.ask(0);
  await Promise.resolve();
  const granted = [late, waiting, gone, repeated].map(({ connection }) =>
    connection.sent(serviceFrames.leaseGrant).map(({ request }) => request),
  );
  assert.deepEqual(granted, [[], [1], [], [2]]);
});

test("a new leader asks only those front-ends to surrender that it waits for", () => {
  const { leases, table, frontend } = createTable();
  const [awaited, other] = [frontend("a", 1), frontend("c", 3)];
  leases.awaited = [1, 2];
  const asked = [awaited, other].map(({ link, connection }) => {
    table.requestSurrender(link, term(3));
    return connection.sent(serviceFrames.surrenderRequest);
  });
  assert.deepEqual(asked, [[{ term: 3 }], []]);
  table.surrendered(awaited.link, term(3));
  assert.deepEqual(leases.calls, ["1 surrenders to 3"]);
});
