/**
 * Simulates whole sales in virtual time and without a network. It runs the waiting rooms of two front-ends, the
 * leader's logic for when to admit buyers, and the market's commands.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { sales } from "../../../app/features.ts";
import { goods, named, openShop, requestIdInSession } from "../../../app/fixture.test-support.ts";
import { apply, commandsProposedWithTick, schema } from "../../../app/schema.ts";
import type { barrierRules } from "../../../features/waiting-room/barriers.ts";
import { admissionThresholdOf, findSale, salesTable } from "../../../features/waiting-room/tables.ts";
import { seededRandom } from "../../../lib/random.ts";
import { ticks } from "../../../lib/units.ts";
import { marketState } from "../../../market/state/market.ts";
import { StoredRowCache } from "../../../market/state/stored-rows.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { IdempotencyKeys } from "../../http/writes/idempotency-keys.ts";
import { WaitingRoom } from "./room.ts";
import { WaitingRooms } from "./rooms.ts";
import { deriveSaleSeed, drawLot, readTicket } from "./ticket.ts";

const keys = new IdempotencyKeys("ab".repeat(32));
const nonce = [1, 2, 3, 4] as const;
const seed = deriveSaleSeed(keys, nonce);
const startTimeMs = 1_700_000_000_000;
const opensAfterMs = 5_000;

interface SaleScenario {
  readonly buyers: number;
  readonly units: number;
  /**
   * `early` is the fraction of buyers who leave before the sale opens. `late` is the fraction who leave after they are
   * admitted.
   */
  readonly early?: number;
  readonly late?: number;
  /** The time from admission to order, during which the buyer does not poll. */
  readonly choosingMs?: number;
  /**
   * The time at which a host dies. The leader then loses its in-memory counts of queued buyers, and the first front-end
   * disappears.
   */
  readonly hostDiesMs?: number;
  /** Simulates overload: the delay of buyers' polls grows over time, up to this value. */
  readonly backlogMs?: number;
  /** The start and end of a period in which no front-end runs. */
  readonly outageMs?: readonly [number, number];
  /**
   * If set, all buyers arrive during the second that starts at this time. By default they arrive before the sale opens.
   */
  readonly burstMs?: number;
  /** The number of admitted buyers who decline to buy when only one unit is left. */
  readonly declining?: number;
  readonly rules?: Partial<typeof barrierRules.first>;
  /** If set, buyers poll again after at most this many seconds, even if they were told to wait longer. */
  readonly pauseMax?: number;
}

function simulateSale({
  buyers,
  units,
  early = 0,
  late = 0,
  choosingMs = 0,
  hostDiesMs,
  outageMs = [0, 0],
  burstMs,
  declining = 0,
  backlogMs = 0,
  rules,
  pauseMax = Number.POSITIVE_INFINITY,
}: SaleScenario) {
  const { maxQuantity: _, restock: __, ...definition } = goods;
  const { market } = openShop({ ...definition, items: [{ name: "Rare", priceMinor: 1, quantity: units }] });
  market.rules = { ...market.rules, ...rules };
  const pauses: number[] = [];
  const [stored, random] = [new StoredRowCache(schema), seededRandom(7)];
  let [nowMs, sequence, declined] = [0, 0, 0];
  const run = (...commands: Parameters<typeof apply>[1]["commands"]) =>
    apply(market, { at: startTimeMs + nowMs, commands }, stored).replies;
  const sale = { name: "drop", items: ["Rare"], products: [], admissionSeconds: 120, nonce, seedHash: "" };
  run({
    kind: "create-sale",
    id: requestIdInSession(sequence++),
    ...sale,
    opensAt: startTimeMs + opensAfterMs,
  });
  const ask = (room?: WaitingRoom) => {
    const report = room && { sale: room.view.sale.id, frontend: room.id, census: room.takeCensus(nowMs) };
    const [view] = sales.queries[0].run(market, {
      kind: "sale",
      name: "drop",
      withCensus: true,
      ...(report && { report }),
    });
    return view ?? assert.fail("the sale is gone");
  };
  let rooms = [0, 1].map(() => new WaitingRoom(keys, ask(), 0));
  const crowd = Array.from({ length: buyers }, (_, i) => {
    const leaves = random() < early ? "early" : random() < late ? "late" : undefined;
    return {
      name: `b${i}`,
      leaves,
      dueMs: burstMs === undefined ? random() * opensAfterMs * 0.8 : burstMs + random() * 1_000,
      ticket: "",
      isAdmitted: false,
      rank: 0,
      place: 0,
    };
  });
  const [winners, losers] = [[], []] as [typeof crowd, typeof crowd];
  const act = (buyer: (typeof crowd)[number]): number => {
    const ticket = readTicket(keys, buyer.ticket);
    if (buyer.isAdmitted && ticket !== undefined) {
      if (winners.length === units - 1 && declined++ < declining) return Number.POSITIVE_INFINITY;
      const admission = { ...ticket, lot: drawLot(seed, buyer.name) };
      const order = {
        side: "buy",
        shape: "single",
        lines: [named("Rare", 1)],
        customer: buyer.name,
      } as const;
      const [reply] = run({ kind: "place", id: requestIdInSession(sequence++), ...order, admission });
      (reply?.kind === "placed" ? winners : losers).push(buyer);
      return Number.POSITIVE_INFINITY;
    }
    if (buyer.leaves === "early" && nowMs >= opensAfterMs) return Number.POSITIVE_INFINITY;
    if (rooms.length === 0) return nowMs + 10_000 * random();
    const room = rooms[Math.floor(random() * rooms.length)] as WaitingRoom;
    const { status, retryIn, rank = 0, place = 0, ...answer } = room.visit(buyer.name, ticket, nowMs);
    assert.notEqual(status, "missed");
    pauses.push(retryIn);
    Object.assign(buyer, {
      ticket: answer.ticket,
      rank,
      place: buyer.place || place,
      isAdmitted: status === "admitted",
    });
    if (buyer.isAdmitted) return buyer.leaves ? Number.POSITIVE_INFINITY : nowMs + choosingMs;
    return nowMs + 1_000 * Math.min(pauseMax, retryIn) + Math.min(backlogMs, 0.6 * (nowMs + 1_000 * retryIn));
  };
  let commands = 0;
  for (; winners.length < units || nowMs < opensAfterMs + choosingMs * 2; nowMs += 500) {
    assert.ok(nowMs < 900_000, `only ${winners.length} have bought`);
    for (const buyer of crowd) if (buyer.dueMs <= nowMs) buyer.dueMs = act(buyer);
    if (nowMs === hostDiesMs) {
      market.hints.clear();
      rooms = rooms.slice(1);
    }
    if (nowMs === outageMs[0] && nowMs > 0) rooms = [];
    if (nowMs === outageMs[1] && nowMs > 0) rooms = [new WaitingRoom(keys, ask(), nowMs)];
    for (const room of rooms) room.update(ask(room), nowMs, nowMs);
    if (nowMs % 1_000 === 0)
      commands = Math.max(commands, run({ kind: "tick" }, ...commandsProposedWithTick(market)).length - 1);
  }
  assert.equal(commands, 1, "the room adds one command to a tick at most");
  const worst = Math.max(...winners.map(({ rank }) => rank));
  const skipped = crowd.filter(
    (each) => !each.leaves && !each.isAdmitted && each.rank > 0 && each.rank < worst,
  );
  const view = ask().sale;
  const admitted = crowd.filter(({ rank }) => rank > 0 && rank < admissionThresholdOf(view)).length;
  return { crowd, winners, pauses, skipped, admitted, seconds: (nowMs - opensAfterMs) / 1_000 };
}

test("a sale admits exactly as many buyers as it has units, as long as nobody leaves the queue", () => {
  const { crowd, skipped, admitted, seconds } = simulateSale({ buyers: 8_000, units: 200 });
  assert.deepEqual([admitted, skipped.length], [200, 0]);
  assert.ok(seconds < 10, `${seconds} s`);
  const waiting = crowd.filter(({ place }) => place > 0).sort((a, b) => a.rank - b.rank);
  for (const [i, { place }] of waiting.entries())
    assert.ok(Math.abs(place - i) < 250 + i / 10, `${place} for ${i}`);
  assert.ok(waiting.length > 7_000);
});

test("the sale does not stall when most of the queue has left, before or after being admitted", () => {
  assert.ok(simulateSale({ buyers: 2_000, units: 100, early: 0.9 }).seconds < 120);
  const { seconds, admitted } = simulateSale({ buyers: 600, units: 100, late: 0.7 });
  assert.ok(seconds < 420 && admitted < 450, `${seconds} s, ${admitted} admitted`);
});

test("no extra buyers are admitted while admitted buyers are still deciding whether to order", () => {
  assert.equal(simulateSale({ buyers: 300, units: 100, choosingMs: 50_000 }).admitted, 100);
});

test("when the leader and a front-end die together, the new leader does not skip the buyers who were queueing at that front-end", () => {
  const { admitted, seconds } = simulateSale({ buyers: 600, units: 100, hostDiesMs: 4_500 });
  assert.equal(admitted, 100);
  assert.ok(seconds > 30 && seconds < 45, `${seconds} s`);
});

test("queued buyers are not treated as having left when overload delays all of their polls", () => {
  const { admitted } = simulateSale({ buyers: 1_500, units: 100, late: 0.3, backlogMs: 20_000 });
  assert.ok(admitted < 180, `${admitted} admitted`);
});

test("an overloaded front-end keeps a buyer in the queue for up to ten minutes after a missed poll", () => {
  const shop = openShop();
  const { market } = shop;
  const sale = { name: "drop", items: ["Äpfel"], products: [], admissionSeconds: 120, nonce, seedHash: "" };
  shop.run([{ kind: "create-sale", id: requestIdInSession(0), ...sale }]);
  const countedAt = (nowMs: number, backlogSinceMs = nowMs): number | undefined => {
    const context: Partial<RouteContext> = {
      idempotencyKeys: keys,
      now: () => 0,
      backlogSinceMs: () => backlogSinceMs,
    };
    const rooms = new WaitingRooms(context as RouteContext);
    let counted: number | undefined;
    rooms.saleReads.ask = (query, then) => {
      assert.ok(query.kind === "sale");
      counted = query.report?.census.near.length;
      then({ views: sales.queries[0].run(market, query), more: false, position: market.position });
    };
    rooms.find("drop", (room) => (room as WaitingRoom).visit("ann", undefined, 0));
    rooms.tick(nowMs);
    return counted;
  };
  assert.equal(countedAt(300_000), 0);
  assert.equal(countedAt(300_000, 500), 1);
  assert.equal(countedAt(300_000, 200_000), 0, "she had left before the backlog began");
  assert.equal(countedAt(700_000, 500), 0);
});

test("after an outage of all front-ends, queued buyers keep their turn even if buyers behind them poll again first", () => {
  assert.equal(simulateSale({ buyers: 600, units: 100, outageMs: [4_500, 50_000] }).admitted, 100);
});

test("when 600 buyers arrive at once in an open sale of 100 units, exactly 100 are admitted", () => {
  for (const burstMs of [6_000, 6_400, 6_800])
    assert.equal(simulateSale({ buyers: 600, units: 100, burstMs }).admitted, 100);
});

test("admissions speed up when admitted buyers keep declining the last unit", () => {
  const { seconds } = simulateSale({ buyers: 300, units: 100, declining: 100 });
  assert.ok(seconds < 660, `${seconds} s`);
});

/**
 * Settings that make a few hundred buyers poll as rarely as a large crowd would. The leader sets barriers (promises not
 * to admit certain buyers before a given time) regardless of the stock, as if the units had been added later.
 */
const crowdedRules = { barrierTicksMax: 300, farPollsPerTick: 0.5, unbarredPerUnit: 0, unbarredPerTick: 0.5 };

test("telling queued buyers to poll less often does not change who gets the units, even if processes die or buyers poll early", () => {
  // The buyers arrive just before the leader next sets barriers (promises not to admit certain buyers before a given
  // time). So nobody is admitted before the barriers exist.
  const sale = { buyers: 300, units: 240, burstMs: 8_000 };
  const namesOf = ({ winners }: ReturnType<typeof simulateSale>) => winners.map(({ name }) => name).sort();
  const expected = namesOf(simulateSale(sale));
  const events: Partial<SaleScenario>[] = [
    {},
    { hostDiesMs: 30_000 },
    { hostDiesMs: 30_000, outageMs: [30_000, 32_000] },
    { pauseMax: 60 },
  ];
  for (const event of events) {
    const played = simulateSale({ ...sale, rules: crowdedRules, ...event });
    assert.ok(
      played.pauses.some((pause) => pause > 150),
      "some pauses are longer than an admission",
    );
    assert.deepEqual([namesOf(played), played.admitted], [expected, 240], JSON.stringify(event));
  }
});

test("a sale skips no queued buyer after a host fails, even if buyers were told to wait minutes between polls", () => {
  const rules = { barrierEveryTicks: 2, earlyPollsPerTick: 0.5 };
  const { pauses, admitted, skipped, seconds } = simulateSale({
    buyers: 300,
    units: 100,
    rules,
    hostDiesMs: 9_000,
  });
  assert.ok(pauses.some((pause) => pause > 150) && seconds < 620, `${seconds} s`);
  assert.deepEqual([admitted, skipped.length], [100, 0]);
});

test("a sale never admits a buyer before the earliest admission time announced for their place in the queue", () => {
  const shop = openShop();
  const { market } = shop;
  const sale = { name: "drop", items: ["Äpfel"], products: [], admissionSeconds: 120, nonce, seedHash: "" };
  shop.run([{ kind: "create-sale", id: requestIdInSession(0), ...sale }]);
  const beforeTheCrowd = findSale(market, "drop");
  const step = { sale: market.position, count: 1, frontends: [], hasQueue: true };
  const admit = (below: number, rank: number) => {
    shop.run([
      { kind: "admit", steps: [{ ...step, below, barriers: [{ rank, until: ticks(market.ticks + 1) }] }] },
    ]);
    return admissionThresholdOf(findSale(market, "drop") ?? assert.fail());
  };
  assert.deepEqual([admit(1, 5), admit(6, 9), admit(6, 9), admit(5, 9)], [1, 1, 1, 5]);
  shop.run([{ kind: "tick" }]);
  assert.equal(admit(20, 30), 20);
  // A backup may be older than the crowd and its promises.
  for (const saved of [beforeTheCrowd, findSale(market, "drop")]) {
    const restored = salesTable.restored?.(saved ?? assert.fail(), marketState(market).counters, startTimeMs);
    assert.deepEqual(restored?.barriers, [{ rank: 0, until: market.ticks + 600 }]);
  }
  // A restore under older rules must give the same state as it did in its release.
  const olderCounters = { ...marketState(market).counters, rules: 15 };
  assert.deepEqual(
    [beforeTheCrowd, findSale(market, "drop")].map(
      (saved) => salesTable.restored?.(saved ?? assert.fail(), olderCounters, startTimeMs).barriers,
    ),
    [undefined, [{ rank: 0, until: market.ticks + 600 }]],
  );
});

test("once a sale is sold out, the leader marks it as having no queue, without waiting for reports from the front-ends", () => {
  const { market } = openShop();
  const run = (...commands: Parameters<typeof apply>[1]["commands"]) =>
    apply(market, { at: startTimeMs, commands }, new StoredRowCache(schema));
  const sale = { name: "drop", items: ["Äpfel"], products: [], admissionSeconds: 120, nonce, seedHash: "" };
  run({ kind: "create-sale", id: requestIdInSession(0), ...sale });
  const step = { sale: market.position, below: 0, count: 0, frontends: [7] };
  run({ kind: "admit", steps: [{ ...step, hasQueue: true }] });
  assert.deepEqual(commandsProposedWithTick(market), [
    { kind: "admit", steps: [{ ...step, hasQueue: false }] },
  ]);
});
