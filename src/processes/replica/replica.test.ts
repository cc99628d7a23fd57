import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setTimeout, setImmediate as turn } from "node:timers/promises";
import { stageImportCommand } from "../../../lab/features/imports/generator.test-support.ts";
import { goods, idempotencyKeyId, named, order, requestIdInSession } from "../../app/fixture.test-support.ts";
import type { Command, Reply } from "../../app/schema.ts";
import { decodeReply, emptyMarket, encodeBatch, encodeCommand, latestRules } from "../../app/schema.ts";
import { holdRules } from "../../features/holds/requests.ts";
import { EncodedOrders } from "../../features/orders/encoded-orders.ts";
import {
  frontendId,
  itemId,
  type LogIndex,
  logIndex,
  position,
  type ReplicaId,
  replicaId,
  term,
} from "../../lib/units.ts";
import { bootstrapCommand } from "../../market/core/bootstrap.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { itemsPerBootstrapCommand } from "../../market/definition/definition-head.ts";
import { isBootstrapped, marketState } from "../../market/state/market.ts";
import { serviceFrames } from "../../protocol/service.ts";
import { MemoryLogGroup } from "../../replication/log/memory-log.test-support.ts";
import type { CopiedState } from "../../storage/state-copy/copy-state.ts";
import { MemoryStore } from "../../storage/store/memory-store.ts";
import { CatalogLink } from "./catalog-link.ts";
import { ControlledLog } from "./controlled-log.test-support.ts";
import { FakeConnection } from "./fake-connection.test-support.ts";
import { FrontendLink } from "./frontend-link.ts";
import { Replica, type ReplicaOptions } from "./replica.ts";

interface StartOptions {
  readonly behind?: LogIndex;
  readonly copying?: boolean;
  readonly copyState?: ReplicaOptions["copyState"];
  readonly shipper?: ReplicaOptions["shipper"];
  readonly traceHost?: ReplicaOptions["traceHost"];
}

const openSessionCommand: Command = { kind: "open-session" };

/**
 * Creates a group of replicas that share one in-memory log; the test starts each with `start`. `performance.now` is
 * frozen until the test calls `pass`, so that no lease expires because the machine is busy.
 */
function createReplicaGroup(t: TestContext, definition: MarketDefinition = goods) {
  // With a fraction, rounding can make 1,000 ms that have passed measure as slightly less.
  let clockMs = Math.ceil(performance.now());
  const { mock: clock } = t.mock.method(performance, "now", () => clockMs);
  const pass = (ms: number): void => {
    clockMs += ms;
  };
  const logs = new MemoryLogGroup();
  const start = (
    id: ReplicaId,
    { behind, copying = false, copyState, shipper, traceHost }: StartOptions = {},
  ) => {
    const log = new ControlledLog(logs.join(id), behind);
    const store = new MemoryStore();
    const { promise: failed, reject } = Promise.withResolvers<never>();
    failed.catch(() => {});
    const replica = new Replica({
      log,
      store,
      market: emptyMarket(),
      applied: logIndex(0),
      copying,
      shipper,
      ...(traceHost && { traceHost }),
      copyState: copyState ?? (() => assert.fail("nothing is to be copied")),
      rulesKnownByPeers: () => assert.fail("a market that is bootstrapped anew has the latest rules"),
      bootstrapCommands: async (there) => bootstrapCommand(latestRules, definition, there),
      wallClock: () => 1_000,
      onFatal: reject,
      onApplied: () => {},
    });
    t.after(() => replica.close());
    return { id, log, store, replica, failed };
  };
  return { logs, start, pass, clock };
}

type Member = ReturnType<ReturnType<typeof createReplicaGroup>["start"]>;

/** Connects a fake front-end to the replica, and returns helpers that submit commands and wait for frames. */
function connectFrontend({ replica, failed }: Member) {
  const connection = new FakeConnection();
  const link = new FrontendLink("frontend-1", frontendId(1), connection.asConnection());
  replica.join(link);
  let correlationId = 0;
  const orFailure = <T>(awaited: Promise<T>): Promise<T> => Promise.race([awaited, failed]);
  return {
    connection,
    link,
    /** Resolves when the replica announces that it accepts commands. */
    leading: () => orFailure(connection.first(serviceFrames.leadership, (n) => n.leading)),
    /** Submits a command. Resolves to its reply or its failure. */
    submit: async (command: Command): Promise<Reply | string> => {
      const mine = ++correlationId;
      replica.submit(link, [{ correlationId: mine, command: encodeCommand(command) }]);
      const results = await orFailure(
        connection.first(serviceFrames.outcomes, (all) => all.some((one) => one.correlationId === mine)),
      );
      const result = results.find((one) => one.correlationId === mine);
      assert.ok(result);
      return result.kind === "reply" ? decodeReply(result.reply) : result.code;
    },
    /** Requests a lease, and resolves with the grant. */
    lease: async () => {
      replica.leases.request(link, { request: 1, session: 0 });
      return orFailure(connection.first(serviceFrames.leaseGrant));
    },
    invalidated: (at: number) =>
      orFailure(connection.first(serviceFrames.invalidation, (one) => one.position === at)),
    changed: (at: number) => orFailure(connection.first(serviceFrames.change, (one) => one.position === at)),
  };
}

const buyLampCommand = (word: number): Command => order(idempotencyKeyId(word), "buy", named("lamp", 1));

test("a leader bootstraps the market and then accepts commands", async (t) => {
  const { logs, start } = createReplicaGroup(t);
  const member = start(replicaId(1));
  const frontend = connectFrontend(member);
  assert.equal(await frontend.submit(openSessionCommand), "not-leader");
  logs.elect(member.id);
  await frontend.leading();
  const reply = await frontend.submit(openSessionCommand);
  assert.deepEqual(reply, { kind: "session-opened", position: 2, session: 2 });
});

/** Starts a leader that has accepted an import of one item per part, and applied none of it. */
async function startWithAcceptedImport(t: TestContext, parts: number, definition = goods) {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const { logs, start, pass } = createReplicaGroup(t, definition);
  const member = start(replicaId(1));
  logs.elect(member.id);
  const { leading, submit } = connectFrontend(member);
  await leading();
  for (let i = 0; i < parts; i++) {
    const item = { name: `New ${i}`, priceMinor: 5, quantity: 6 };
    await submit(stageImportCommand(idempotencyKeyId(i + 1), i, [{ kind: "add-item", item }]));
  }
  const accepted = await submit({
    kind: "commit-import",
    id: idempotencyKeyId(50),
    import: [1, 2, 3, 4],
    parts,
  });
  const tick = () => {
    pass(1_000);
    t.mock.timers.tick(1_000);
  };
  const countImported = () => member.replica.market.items.length - definition.items.length;
  return { ...member, submit, accepted, tick, countImported };
}

test("an order waits for one part of an import, although the leader and front-ends all submit parts", async (t) => {
  const { submit, tick, countImported } = await startWithAcceptedImport(t, 30);
  tick();
  const steps = Array.from({ length: 10 }, () => submit({ kind: "apply-import" }));
  for (let id = 51; id < 55; id++) {
    await steps[2 * (id - 51)];
    const before = countImported();
    const bought = await submit(buyLampCommand(id));
    assert.ok(typeof bought !== "string");
    assert.ok(countImported() - before <= 1, `${countImported() - before} parts were applied meanwhile`);
  }
  await Promise.all(steps);
});

test("a leader finishes an abandoned import one part at a time, so that an order waits for one part at most", async (t) => {
  const { submit, accepted, tick, countImported } = await startWithAcceptedImport(t, 30);
  tick();
  const bought = await submit(buyLampCommand(51));
  assert.ok(typeof accepted !== "string" && typeof bought !== "string");
  assert.equal(bought.position - accepted.position, 2, "only the tick precedes the order");
  // No further tick is needed.
  while (countImported() < 30) await turn();
});

test("a leader that is closed during an import proposes no further part, although its log still says that it leads", async (t) => {
  const { log, store, replica, tick } = await startWithAcceptedImport(t, 30);
  const written = Promise.withResolvers<void>();
  t.mock.method(store, "waitForCapacity", async (priority?: string) => priority && written.promise);
  tick();
  await turn();
  const { leadership } = log;
  t.mock.getter(log, "leadership", () => leadership);
  await replica.close();
  const { mock: append } = t.mock.method(log, "append", () => assert.fail("the log is closed"));
  written.resolve();
  await turn();
  assert.equal(append.callCount(), 0);
});

test("while the store is nearly full, an import waits and orders go on", async (t) => {
  const { store, submit, tick, countImported } = await startWithAcceptedImport(t, 30);
  const written = Promise.withResolvers<void>();
  t.mock.method(store, "waitForCapacity", async (priority?: string) => priority && written.promise);
  const step = submit({ kind: "apply-import" });
  tick();
  for (let id = 51; id < 55; id++) assert.equal(typeof (await submit(buyLampCommand(id))), "object");
  assert.equal(countImported(), 0);
  written.resolve();
  assert.equal(typeof (await step), "object");
  while (countImported() < 30) await turn();
});

test("while an import waits for the store, all expired holds end, and the import does not advance with them", async (t) => {
  const pins = { ...goods, maxQuantity: 100_000, items: [{ name: "Pin", priceMinor: 1, quantity: 100_000 }] };
  const { store, replica, submit, tick, countImported } = await startWithAcceptedImport(t, 30, pins);
  const holds = 3 * holdRules.of(replica.market).expiredLinesPerCommand;
  const [pin] = replica.market.items;
  const request = { shape: "single", lines: [named("Pin", 1)], ticks: 1, ticksMax: 1, unitsMax: 1 } as const;
  await Promise.all(
    Array.from({ length: holds }, (_, i) =>
      submit({ kind: "hold", id: idempotencyKeyId(100 + i), hold: [i, 0, 0, 1], ...request }),
    ),
  );
  assert.equal(pin?.held, holds);
  t.mock.method(store, "waitForCapacity", async (priority?: string) => priority && new Promise(() => {}));
  // The holds expire with the second tick. The third finds that some are left.
  for (let ticks = 0; ticks < 3; ticks++) {
    tick();
    for (let i = 0; i < 5; i++) await submit(openSessionCommand);
  }
  assert.equal(pin?.held, 0);
  assert.equal(countImported(), 0);
});

test("an idle market is woken by an order or a webhook delivery result, but not by a webhook report with nothing new", async (t) => {
  // Remove the restock rule, because a restock would keep the market from being idle.
  const { restock: _restock, ...definition } = goods;
  const { logs, start } = createReplicaGroup(t, definition);
  let isUrgent = false;
  const add = (_: LogIndex, hasCommands: boolean): void => {
    isUrgent ||= hasCommands;
  };
  const member = start(replicaId(1), { shipper: { add, compactable: (index) => index } });
  logs.elect(member.id);
  const { leading, submit, connection } = connectFrontend(member);
  await leading();
  const added = await submit({ kind: "add-webhook", id: idempotencyKeyId(1), url: "https://shop.example/" });
  assert.ok(typeof added !== "string");
  const renewal = {
    webhook: added.position,
    delivered: added.position,
    accepted: false,
    isFinal: false,
    releases: false,
  };
  const report = (news = {}): Command => ({
    kind: "report-webhooks",
    frontend: 1,
    reports: [{ ...renewal, ...news }],
  });
  const isIdle = (): boolean => connection.sent(serviceFrames.leadership).at(-1)?.isIdle === true;
  for (const change of [buyLampCommand(2), report({ accepted: true }), report({ error: "status 500" })]) {
    const { position: agreedPosition } = member.replica.market;
    const asksForComparison = (): boolean => member.replica.activePosition > agreedPosition;
    for (let i = 0; i < 3; i++) await member.replica.skipTicks(1);
    isUrgent = false;
    await submit(report());
    assert.deepEqual([isIdle(), isUrgent, asksForComparison()], [true, false, false]);
    await submit(change);
    assert.deepEqual([isIdle(), isUrgent, asksForComparison()], [false, true, true]);
  }
});

test("the leader applies an order only after front-ends confirm that they have dropped the ordered item from their caches", async (t) => {
  const { logs, start } = createReplicaGroup(t);
  const member = start(replicaId(1));
  logs.elect(member.id);
  const frontend = connectFrontend(member);
  await frontend.leading();
  const grant = await frontend.lease();
  assert.deepEqual([grant.session, grant.term, grant.start], [1, 1, 1]);
  const replied = frontend.submit(buyLampCommand(7));
  const { index, scope } = await frontend.invalidated(2);
  assert.deepEqual(scope, { kind: "items", items: [1] });
  assert.equal(member.replica.market.position, 1);
  const { leases } = member.replica;
  leases.acknowledge(frontend.link, { session: 1, index });
  const reply = await replied;
  assert.ok(typeof reply !== "string" && reply.kind === "placed");
  const change = await frontend.changed(2);
  assert.equal(change.index, index);
});

test("a new leader accepts commands only after applying its predecessor's entries, and continues from their position", async (t) => {
  const { logs, start, pass } = createReplicaGroup(t);
  const [one, two] = [start(replicaId(1)), start(replicaId(2))];
  logs.elect(one.id);
  const former = connectFrontend(one);
  await former.leading();
  await former.lease();
  // The front-end holds a cache lease and never acknowledges invalidations, so this order's log entry stays
  // uncommitted.
  const unknown = former.submit(buyLampCommand(1));
  await former.invalidated(2);
  logs.elect(two.id);
  pass(10_000);
  assert.equal(await unknown, "outcome-unknown");
  const frontend = connectFrontend(two);
  assert.equal(await frontend.submit(openSessionCommand), "not-leader");
  await frontend.leading();
  assert.equal(two.replica.market.position, 2);
  assert.equal((await frontend.lease()).start, 2);
  const replied = frontend.submit(buyLampCommand(2));
  const { index } = await frontend.invalidated(3);
  two.replica.leases.acknowledge(frontend.link, { session: 1, index });
  const reply = await replied;
  assert.ok(typeof reply !== "string" && reply.kind === "placed");
  assert.equal(reply.order.number, 1);
});

test("a leader reports its restock although it was deposed before the entry was committed", async (t) => {
  const { logs, start, pass } = createReplicaGroup(t, {
    ...goods,
    restock: { everyTicks: 1, when: 0, to: 20 },
  });
  const events: string[] = [];
  const traceHost = { tracesRequests: true, emit: ({ kind }: { kind: string }) => void events.push(kind) };
  const [one, two] = [start(replicaId(1), { traceHost }), start(replicaId(2))];
  logs.elect(one.id);
  const frontend = connectFrontend(one);
  await frontend.leading();
  pass(2_000);
  // The front-end never acknowledges the invalidation, so the first tick stays uncommitted.
  await frontend.lease();
  await frontend.invalidated(2);
  logs.elect(two.id);
  pass(10_000);
  while (one.replica.market.position < 2) await setTimeout(5);
  assert.deepEqual(events, ["items-restocked"]);
});

/**
 * Builds the orders of one batch with one idempotency key. Each order has 100 lines, so that about fifty fill a log
 * entry.
 */
function longBatch(count: number, quantity = 1): readonly Command[] {
  const line = { item: { kind: "id", id: itemId(1) }, quantity } as const;
  const order = { side: "buy", shape: "lines", lines: new Array(100).fill(line) } as const;
  const encoded = new EncodedOrders();
  for (let i = 0; i < count; i++) encoded.add(order);
  const content = encoded.contentHash();
  return Array.from({ length: count }, (_, place): Command => {
    const id = { kind: "client", key: [7, 1, 2, 3], batch: { place, content }, earlier: [] } as const;
    return { kind: "place", id, ...order };
  });
}

test("if a leader fails partway through a batch, a retry at the next leader completes it, and each order exists once", async (t) => {
  const lamps = { ...goods, maxQuantity: 1_000_000, maxPerOrder: 1_000 };
  const items = [{ name: "Lamp", priceMinor: 500, quantity: 100_000 }];
  const { logs, start, pass } = createReplicaGroup(t, { ...lamps, items });
  const [one, two] = [start(replicaId(1)), start(replicaId(2))];
  logs.elect(one.id);
  const former = connectFrontend(one);
  await former.leading();
  // Take a cache lease and never acknowledge its invalidations, which blocks all commits. Two log entries are then
  // appended but uncommitted, and the remaining orders wait in the leader's queue.
  await former.lease();
  const batch = longBatch(150);
  const cut = Promise.all(batch.map(former.submit));
  await turn();
  logs.elect(two.id);
  pass(10_000);
  const fates = await cut;
  const appended = fates.lastIndexOf("outcome-unknown") + 1;
  assert.ok(appended > 0 && appended < batch.length, `${appended} orders were appended`);
  assert.ok(fates.slice(appended).every((fate) => fate === "not-leader"));

  const next = connectFrontend(two);
  await next.leading();
  const kinds = async (commands: readonly Command[]): Promise<readonly string[]> => {
    const replies = await Promise.all(commands.map(next.submit));
    return replies.map((reply) => (typeof reply === "string" ? reply : reply.kind));
  };
  assert.deepEqual(new Set(await kinds(longBatch(150, 2))), new Set(["key-reused"]));
  assert.deepEqual(
    await kinds(batch),
    batch.map((_, place) => (place < appended ? "replayed" : "placed")),
  );
  assert.deepEqual(new Set(await kinds(batch)), new Set(["replayed"]));
  assert.equal(two.replica.market.nextOrder, batch.length);
  assert.equal(two.replica.market.items[0]?.quantity, 100_000 - 100 * batch.length);
});

test("a replica yields to the event loop while it applies the initial items of a large market", async (t) => {
  const count = 30_000;
  const items = Array.from({ length: count }, (_, i) => ({ name: `item ${i}.`, priceMinor: 1, quantity: 1 }));
  const large = { ...goods, items };
  const { logs, start } = createReplicaGroup(t, large);
  const bootstrapper = logs.join(replicaId(2));
  logs.elect(bootstrapper.id);
  for (let there: number | undefined; (there ?? 0) < count; there = (there ?? 0) + itemsPerBootstrapCommand)
    bootstrapper.append(
      encodeBatch(1_000, [encodeCommand(bootstrapCommand(latestRules, large, there))]),
      bootstrapper.leadership.term,
      0,
    );
  const { replica, failed } = start(replicaId(1));
  let turns = 0;
  while (!isBootstrapped(replica.market)) {
    await Promise.race([turn(), failed]);
    turns++;
  }
  assert.ok(turns > count / itemsPerBootstrapCommand, `${turns} turns`);
});

test("after a failed leadership transfer, the leader resumes in the same term and still commits its earlier entries", async (t) => {
  const { logs, start } = createReplicaGroup(t);
  const member = start(replicaId(1));
  logs.elect(member.id);
  const frontend = connectFrontend(member);
  await frontend.leading();
  await frontend.lease();
  const before = frontend.submit(buyLampCommand(1));
  const { index } = await frontend.invalidated(2);
  member.log.handOver(true);
  assert.equal(await before, "outcome-unknown");
  assert.equal(await frontend.submit(openSessionCommand), "not-leader");
  member.replica.leases.request(frontend.link, { request: 2, session: 1 });
  assert.equal(frontend.connection.sent(serviceFrames.leaseGrant).length, 1);
  member.log.handOver(false);
  const after = frontend.submit(buyLampCommand(2));
  const next = await frontend.invalidated(3);
  assert.ok(next.index > index);
  member.replica.leases.acknowledge(frontend.link, { session: 1, index: next.index });
  const reply = await after;
  assert.ok(typeof reply !== "string" && reply.kind === "placed" && reply.order.number === 1);
});

/**
 * Opens `sessions` sessions at the replica to give it some state. Returns a snapshot of that state, as another replica
 * would receive it.
 */
async function createStateCopy(member: Member, sessions: number): Promise<CopiedState> {
  const frontend = connectFrontend(member);
  await frontend.leading();
  for (let i = 0; i < sessions; i++) await frontend.submit(openSessionCommand);
  return {
    index: member.replica.appliedIndex,
    term: term(1),
    state: marketState(member.replica.market),
  };
}

/**
 * Installs a state that was copied from another replica into the store. The fake `copyState` of a test must do this
 * before it resolves, as the real one does.
 */
async function installStateCopy({ store }: Pick<Member, "store">, copied: CopiedState): Promise<CopiedState> {
  const copy = await store.beginCopy();
  await copy.install(copied.index, copied.term, copied.state);
  return copied;
}

test("a replica that needs log entries that were already compacted catches up by copying another replica's state", async (t) => {
  const { logs, start } = createReplicaGroup(t);
  const leader = start(replicaId(1));
  logs.elect(leader.id);
  const copied = await createStateCopy(leader, 3);
  const asked: number[] = [];
  const permitted = Promise.withResolvers<void>();
  const late = start(replicaId(2), {
    behind: logIndex(2),
    copyState: async (atLeast) => {
      asked.push(atLeast);
      await permitted.promise;
      return installStateCopy(late, copied);
    },
  });
  const catalog = new FakeConnection();
  late.replica.feed.follow(new CatalogLink(catalog));
  const frontend = connectFrontend(late);
  const query = { kind: "item", item: "Lamp" } as const;
  const freshness = { kind: "at-least", position: position(4) } as const;
  late.replica.read(frontend.link, [{ correlationId: 5, freshness, query }]);
  permitted.resolve();
  const [answer] = await frontend.connection.first(serviceFrames.readReplies);
  assert.ok(answer?.kind === "rows" && answer.position >= 4);
  assert.deepEqual(asked, [2]);
  // The replica sends the catalog its items only now, because it had no market state until the copy was installed.
  const items = await catalog.first(serviceFrames.feedItems);
  assert.deepEqual([items.index, items.last], [copied.index, true]);
  const others = connectFrontend(leader);
  await others.submit(openSessionCommand);
  late.replica.read(frontend.link, [
    { correlationId: 6, freshness: { kind: "at-least", position: position(5) }, query },
  ]);
  await frontend.connection.first(serviceFrames.readReplies, ([one]) => one?.correlationId === 6);
  assert.deepEqual(late.log.restored, [[copied.index, 1]]);
  assert.deepEqual(late.replica.hashes(), leader.replica.hashes());
});

test("a state copy that was interrupted by a restart is completed before any entry is applied", async (t) => {
  const { logs, start } = createReplicaGroup(t);
  const leader = start(replicaId(1));
  logs.elect(leader.id);
  const copied = await createStateCopy(leader, 2);
  const permitted = Promise.withResolvers<CopiedState>();
  const late = start(replicaId(2), { copying: true, copyState: () => permitted.promise });
  const frontend = connectFrontend(late);
  late.replica.read(frontend.link, [
    { correlationId: 1, freshness: { kind: "at-least", position: position(3) }, query: { kind: "position" } },
  ]);
  assert.equal(late.replica.appliedIndex, 0);
  permitted.resolve(installStateCopy(late, copied));
  await frontend.connection.first(serviceFrames.readReplies);
  assert.equal(late.replica.market.position, 3);
  assert.equal((await late.store.load()).index, copied.index);
});

test("a replica stops with an error if the log contains a command from a newer version of Bazaar", async (t) => {
  const { logs, start } = createReplicaGroup(t);
  const newer = logs.join(replicaId(2));
  logs.elect(newer.id);
  const unknownCommand = new Uint8Array([254]);
  newer.append(encodeBatch(1_000, [unknownCommand]), newer.leadership.term, 0);
  const { failed } = start(replicaId(1));
  await assert.rejects(
    failed,
    /^OperatingFailure: Entry 1 of the log was written by a newer version .*254 is unknown/,
  );
});

test("closing a replica aborts a running state copy", async (t) => {
  const { start } = createReplicaGroup(t);
  const copyState = (_: LogIndex, signal: AbortSignal): Promise<CopiedState> =>
    new Promise((_resolve, reject) => {
      signal.addEventListener("abort", () => reject(signal.reason));
    });
  const member = start(replicaId(1), { copying: true, copyState });
  await member.replica.close();
  assert.equal(await Promise.race([member.failed, Promise.resolve("closed")]), "closed");
});

test("a replica compacts its log each time 64 more entries are durable in its store", async (t) => {
  const { logs, start } = createReplicaGroup(t);
  const member = start(replicaId(1));
  logs.elect(member.id);
  const frontend = connectFrontend(member);
  await frontend.leading();
  for (let i = 0; i < 150; i++) await frontend.submit(openSessionCommand);
  const { compacted } = member.log;
  assert.equal(compacted.length, 2);
  assert.ok((compacted[0] ?? 0) >= 64 && (compacted[1] ?? 0) >= (compacted[0] ?? 0) + 64);
});

test("a new leader waits a full second before it appends its first clock tick to the log", async (t) => {
  const { logs, start, clock } = createReplicaGroup(t);
  clock.restore();
  const member = start(replicaId(1));
  // Start the replica's one-second tick timer well before the election. A leader that simply followed that timer would
  // then tick too early.
  await setTimeout(600);
  logs.elect(member.id);
  await connectFrontend(member).leading();
  const began = performance.now();
  while (member.replica.market.ticks === 0) await setTimeout(5);
  const passed = performance.now() - began;
  assert.ok(passed > 950, `the first tick came after ${passed} ms`);
});

test("a front-end can keep placing orders after a change of leader without opening a new session", async (t) => {
  const { logs, start } = createReplicaGroup(t);
  const [one, two] = [start(replicaId(1)), start(replicaId(2))];
  logs.elect(one.id);
  const first = connectFrontend(one);
  await first.leading();
  await first.submit(openSessionCommand);
  logs.elect(two.id);
  const second = connectFrontend(two);
  await second.leading();
  const reply = await second.submit(order(requestIdInSession(1), "buy", named("rope", 2)));
  assert.ok(typeof reply !== "string" && reply.kind === "placed");
  assert.equal(reply.position, 3);
});

/**
 * Creates a leader and a follower. A follower pauses between applying entries, and the timers are mocked so that these
 * pauses never end by themselves. The returned `order` places an order, and resolves to how many log positions the
 * follower then lags behind.
 */
async function startLeaderAndFollower(t: TestContext) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { logs, start } = createReplicaGroup(t);
  const [leader, follower] = [start(replicaId(1)), start(replicaId(2))];
  logs.elect(leader.id);
  const frontend = connectFrontend(leader);
  await frontend.leading();
  const settle = async (): Promise<number> => {
    for (let i = 0; i < 10; i++) await turn();
    return leader.replica.market.position - follower.replica.market.position;
  };
  let keys = 0;
  const order = async (): Promise<number> => {
    await frontend.submit(buyLampCommand(++keys));
    return settle();
  };
  await settle();
  t.mock.timers.tick(20);
  await settle();
  await order();
  return { leader, follower, order, settle };
}

test("a follower delays entries to apply them in bulk, but applies them at once if a read waits for them", async (t) => {
  const { leader, follower, order, settle } = await startLeaderAndFollower(t);
  const behind = await order();
  assert.ok(behind > 0);
  assert.equal(await order(), behind + 1);
  t.mock.timers.tick(20);
  assert.equal(await settle(), 0);
  assert.equal(await order(), 1);
  const freshness = { kind: "at-least", position: leader.replica.market.position } as const;
  follower.replica.read(connectFrontend(follower).link, [
    { correlationId: 1, freshness, query: { kind: "position" } },
  ]);
  assert.equal(await settle(), 0);
});

test("a follower applies log entries without delay while a catalog is waiting for them", async (t) => {
  const { leader, follower, order } = await startLeaderAndFollower(t);
  const catalog = new CatalogLink(new FakeConnection());
  follower.replica.feed.follow(catalog);
  catalog.waitFor(position(leader.replica.market.position + 2));
  t.mock.timers.tick(20);
  assert.deepEqual([await order(), await order(), await order()], [0, 0, 1]);
});

test("a follower that is behind applies its pending log entries without pausing, even if it reads them one at a time", async (t) => {
  const { follower, order, settle } = await startLeaderAndFollower(t);
  follower.log.entriesPerBatch = 1;
  await order();
  await order();
  assert.ok((await order()) >= 3);
  t.mock.timers.tick(20);
  assert.equal(await settle(), 0);
});
