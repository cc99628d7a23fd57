/**
 * Tests the history checkers on random histories: both accept every history that a correct market can produce, the
 * linearizability search agrees with brute force, and a single falsified answer is detected. `BAZAAR_TEST_DEPTH=full`
 * tries more histories.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { integerBetween, type Random, seededRandom } from "../../src/lib/random.ts";
import { isLinearizableByBruteForce } from "./brute-force.test-support.ts";
import { checkByPosition } from "./by-position.ts";
import type { HistoryHeader, Operation } from "./history.ts";
import { checkLinearizable } from "./linearizable.ts";
import {
  firstSeed,
  generateRandomHistory,
  type RandomHistoryPlan,
  withMoreUnits,
} from "./random-history.test-support.ts";
import type { CheckerRule } from "./verdict.ts";

const isFullTestDepth = process.env.BAZAAR_TEST_DEPTH === "full";

/**
 * Generates a few operations on one item. Their answers are sometimes slightly wrong, so that about half of the
 * histories are linearizable.
 */
function generateNearlyLegalHistory(
  random: Random,
  complete: boolean,
): { header: HistoryHeader; operations: Operation[] } {
  const between = (low: number, high: number): number => integerBetween(random, low, high);
  const initial = { item: "A", quantity: between(0, 4), volume: 0, priceMinor: 1 };
  const operations: Operation[] = [];
  const cancellable: Operation[] = [];
  let number = 0;
  let quantity = initial.quantity;
  let volume = 0;
  let priceMinor = 1;
  const size = between(2, 6);
  for (let i = 0; i < size; i++) {
    const instant = i * 4;
    const interval = {
      client: i,
      start: Math.max(0, instant - between(0, 9)),
      end: instant + between(0, 9),
      item: "A",
    };
    const dice = random();
    const asked = {
      op: "order",
      side: random() < 0.6 ? "buy" : "sell",
      quantity: between(1, 3),
      key: `k${i}`,
    } as const;
    const change = asked.side === "buy" ? -asked.quantity : asked.quantity;
    if (dice < 0.25) {
      const order = { ...interval, ...asked, status: 200, position: 1, number: number++ };
      operations.push(order);
      cancellable.push(order);
      quantity += change;
      volume += asked.quantity;
    } else if (dice < 0.45) {
      operations.push({ ...interval, ...asked, end: null, status: null });
      if (random() < 0.5) {
        quantity += change;
        volume += asked.quantity;
      }
    } else if (dice < 0.55) {
      const order = cancellable.pop();
      if (order === undefined) continue;
      operations.push({ ...order, ...interval, op: "cancel", key: `k${i}` });
      quantity += order.side === "buy" ? Number(order.quantity) : -Number(order.quantity);
    } else if (dice < 0.62) {
      const delta = between(-2, 2);
      priceMinor = between(1, 2);
      quantity += delta;
      const value = random() < 0.5 ? {} : { value: { quantity } };
      const change = { op: "change", delta, priceMinor, key: `k${i}`, status: 200, position: 1 } as const;
      operations.push({ ...interval, ...change, ...value });
    } else if (dice < 0.7) {
      const told = random() < 0.5 ? {} : { value: { quantity: quantity + between(0, 1) } };
      operations.push({
        ...interval,
        ...asked,
        side: "buy",
        status: 409,
        reason: "insufficient-stock",
        ...told,
      });
    } else if (dice < 0.75) {
      operations.push({ ...interval, op: "query", status: 404, number: Math.max(0, number - between(0, 1)) });
    } else {
      const near = random() < 0.8 ? 0 : between(-1, 1);
      const value = {
        ...(random() < 0.8 ? { quantity: quantity + near } : {}),
        ...(random() < 0.8 ? { volume: Math.max(0, volume + near) } : {}),
        ...(random() < 0.5 ? { priceMinor } : {}),
      };
      operations.push({ ...interval, op: "read", status: 200, position: 1, value });
    }
  }
  return { header: complete ? { complete, initial: [initial] } : { complete }, operations };
}

for (const complete of [true, false]) {
  test(`the linearizability search agrees with brute force on random ${complete ? "complete" : "incomplete"} histories`, () => {
    const seen = { explained: 0, impossible: 0 };
    for (let seed = 0; seed < 4_000; seed++) {
      const { header, operations } = generateNearlyLegalHistory(seededRandom(seed), complete);
      // Leave out look-ups of order numbers that nobody placed. They belong to no item, and this test checks one item's
      // history.
      const numbers = new Set(operations.flatMap(({ op, number }) => (op === "order" ? [number] : [])));
      const judged = operations.filter(({ op, number }) => op !== "query" || numbers.has(number));
      const expected = isLinearizableByBruteForce(header, judged);
      const verdict = checkLinearizable({ header, operations: judged });
      assert.equal(
        verdict.kind,
        expected ? "ok" : "illegal",
        `seed ${seed}: ${JSON.stringify(judged, null, 1)}`,
      );
      seen[expected ? "explained" : "impossible"]++;
    }
    assert(Math.min(seen.explained, seen.impossible) > 400, JSON.stringify(seen));
  });
}

const generationPlans: readonly (RandomHistoryPlan & { readonly what: string })[] = [
  { what: "all outcomes are known", operations: 200, unknown: 0, unrecorded: 0 },
  { what: "some orders have an unknown outcome", operations: 200, unknown: 0.1, unrecorded: 0 },
  { what: "most orders have an unknown outcome", operations: 300, unknown: 0.6, unrecorded: 0 },
  { what: "many operations overlap", operations: 200, unknown: 0.1, unrecorded: 0, spread: 2_000 },
  { what: "some operations are not recorded", operations: 200, unknown: 0.1, unrecorded: 0.4 },
];

for (const plan of generationPlans) {
  test(`both checkers accept randomly generated legal histories: ${plan.what}`, () => {
    const from = firstSeed();
    for (let seed = from; seed < from + (isFullTestDepth ? 300 : 20); seed++) {
      const history = generateRandomHistory(seededRandom(seed), plan);
      for (const verdict of [checkByPosition(history), checkLinearizable(history)])
        assert.equal(verdict.kind, "ok", `seed ${seed}: ${JSON.stringify(verdict, null, 1)}`);
    }
  });
}

/** Returns the operations with one answer falsified, or `undefined` if no operation is suitable. */
type Falsify = (operations: readonly Operation[], random: Random) => readonly Operation[] | undefined;

const pick = <T>(random: Random, from: readonly T[]): T | undefined =>
  from[integerBetween(random, 0, Math.max(0, from.length - 1))];

const randomSmallOffset = (random: Random): number =>
  (random() < 0.5 ? -1 : 1) * integerBetween(random, 1, 3);

const replaceOperation = (
  operations: readonly Operation[],
  one: Operation,
  by: Partial<Operation>,
): Operation[] => operations.map((other) => (other === one ? { ...one, ...by } : other));

/** Builds a `Falsify` that overwrites fields of one random operation for which `change` returns new values. */
const alterOneOperation =
  (change: (operation: Operation, random: Random) => Partial<Operation> | undefined): Falsify =>
  (operations, random) => {
    const changed = operations.map((operation) => [operation, change(operation, random)] as const);
    const [operation, by] =
      pick(
        random,
        changed.filter(([, to]) => to !== undefined),
      ) ?? [];
    return operation && by && replaceOperation(operations, operation, by);
  };

/**
 * Builds a `Falsify` that picks two operations, one of which ended before the other began, and changes the later one.
 */
const alterLaterOperation =
  (change: (earlier: Operation, later: Operation) => Partial<Operation> | undefined): Falsify =>
  (operations, random) => {
    const pairs = operations.flatMap((a) =>
      operations.flatMap((b) => {
        const by = a.end !== null && a.end < b.start ? change(a, b) : undefined;
        return by === undefined ? [] : [{ b, by }];
      }),
    );
    const pair = pick(random, pairs);
    return pair && replaceOperation(operations, pair.b, pair.by);
  };

/** Builds a `Falsify` that appends one operation, which `make` derives from a random existing one. */
const addDerivedOperation =
  (make: (operation: Operation) => Operation | undefined): Falsify =>
  (operations, random) => {
    const made = pick(
      random,
      operations.flatMap((operation) => make(operation) ?? []),
    );
    return made && [...operations, made];
  };

const isPlacedOrder = ({ op, status }: Operation): boolean => op === "order" && status === 200;
const isRead = ({ op }: Operation): boolean => op === "read";
const isSuccessfulQuery = ({ op, status }: Operation): boolean => op === "query" && status === 200;
const positionJustBefore = ({ position }: Operation): Partial<Operation> => ({
  position: Number(position) - 1,
});

const moveReadBeforeSeenChange: Falsify = (operations, random) => {
  const orders = operations.filter(isPlacedOrder);
  const lower = alterLaterOperation((a, b) => {
    const change = orders.find(
      ({ item, position }) => item === b.item && Number(position) <= Number(a.position),
    );
    return isRead(b) && a.status === 200 && a.op !== "query" && change
      ? positionJustBefore(change)
      : undefined;
  });
  return lower(operations, random);
};

const swapTwoOrders: Falsify = (operations, random) => {
  const placed = operations.filter(isPlacedOrder);
  const a = pick(random, placed);
  const b = pick(
    random,
    placed.filter(({ start }) => start > Number(a?.end)),
  );
  if (a === undefined || b === undefined) return undefined;
  const place = ({ position = null, number = 0 }: Operation) => ({ position, number });
  return operations.map((one) =>
    one === a ? { ...a, ...place(b) } : one === b ? { ...b, ...place(a) } : one,
  );
};

const showUnrequestedCancellation: Falsify = (operations, random) => {
  const asked = new Set(operations.filter(({ op }) => op === "cancel").map(({ number }) => number));
  return alterOneOperation((query) =>
    isSuccessfulQuery(query) && !asked.has(query.number) ? { cancelled: true } : undefined,
  )(operations, random);
};

const falsifyListRow = (fact: "quantity" | "volume"): Falsify =>
  alterOneOperation(({ rows }, random) => {
    const [first, ...rest] = rows ?? [];
    return (
      first && { rows: [{ ...first, [fact]: Number(first[fact]) + randomSmallOffset(random) }, ...rest] }
    );
  });

const falsifyReportedValue = (op: Operation["op"], fact: "quantity" | "volume"): Falsify =>
  alterOneOperation(({ op: kind, value, reason }, random) => {
    const isTold =
      kind === op && value?.[fact] !== undefined && (op === "read" || reason === "insufficient-stock");
    return isTold
      ? { value: { ...value, [fact]: Number(value[fact]) + randomSmallOffset(random) } }
      : undefined;
  });

const wrongValueRules: readonly CheckerRule[] = ["value", "value-changed", "negative-stock"];
const staleReadRules: readonly CheckerRule[] = ["real-time-read", "backward-read"];

/**
 * Ways to make a valid history invalid. For each one:
 * - `rules`: the checker that uses log positions must report one of these.
 * - `bySearch`: the minimum fraction of the altered histories that the linearizability search must reject. It may be
 *   below 1, because a concurrent change can make an altered answer valid.
 */
const falsifications: Record<
  string,
  { readonly falsify: Falsify; readonly rules?: readonly CheckerRule[]; readonly bySearch?: number }
> = {
  "a read before an order that was acknowledged": {
    rules: staleReadRules,
    falsify: alterLaterOperation((a, b) =>
      isPlacedOrder(a) && isRead(b) && a.item === b.item ? positionJustBefore(a) : undefined,
    ),
  },
  "a read before a read that had ended": {
    rules: staleReadRules,
    falsify: alterLaterOperation((a, b) =>
      isRead(a) && isRead(b) && a.item === b.item ? positionJustBefore(a) : undefined,
    ),
  },
  "a read before a change below a state that was seen": {
    rules: ["older-state", ...staleReadRules],
    falsify: moveReadBeforeSeenChange,
  },
  "a list before an order that was acknowledged": {
    rules: ["older-list"],
    falsify: alterLaterOperation((a, b) =>
      isPlacedOrder(a) && b.op === "list" ? positionJustBefore(a) : undefined,
    ),
  },
  "a read's quantity": {
    rules: wrongValueRules,
    bySearch: 0.9,
    falsify: falsifyReportedValue("read", "quantity"),
  },
  "a read's volume": { rules: wrongValueRules, bySearch: 1, falsify: falsifyReportedValue("read", "volume") },
  "a read's price": {
    bySearch: 1,
    falsify: alterOneOperation((one) =>
      isRead(one) ? { value: { ...one.value, priceMinor: 999 } } : undefined,
    ),
  },
  "a row's quantity": { rules: wrongValueRules, falsify: falsifyListRow("quantity") },
  "a row's volume": { bySearch: 0.95, falsify: falsifyListRow("volume") },
  "the number available": { bySearch: 0.9, falsify: falsifyReportedValue("order", "quantity") },
  "an order's number": {
    bySearch: 0.9,
    falsify: alterOneOperation((order, random) => {
      const number = Number(order.number) + randomSmallOffset(random);
      return isPlacedOrder(order) && number >= 0 ? { number } : undefined;
    }),
  },
  "one number for two orders": {
    rules: ["duplicate-number"],
    falsify: alterLaterOperation((a, b) =>
      isPlacedOrder(a) && isPlacedOrder(b) ? { number: Number(a.number) } : undefined,
    ),
  },
  "one position for two orders": {
    rules: ["duplicate-position"],
    falsify: alterLaterOperation((a, b) =>
      isPlacedOrder(a) && isPlacedOrder(b) ? { position: Number(a.position) } : undefined,
    ),
  },
  "two orders in each other's place": { rules: ["real-time-order"], falsify: swapTwoOrders },
  "an order's quantity, which a later read shows": {
    rules: [...wrongValueRules, "query-mismatch", "quantity-limit"],
    falsify: (operations, random) => {
      const isShown = ({ item, end }: Operation): boolean =>
        operations.some((read) => isRead(read) && read.item === item && read.start > Number(end));
      const order = alterOneOperation((one) =>
        isPlacedOrder(one) && isShown(one) ? withMoreUnits(one, 1) : undefined,
      );
      return order(operations, random);
    },
  },
  "a query's quantity": {
    rules: ["query-mismatch"],
    bySearch: 1,
    falsify: alterOneOperation((one) => (isSuccessfulQuery(one) ? withMoreUnits(one, 1) : undefined)),
  },
  "an acknowledged order not found": {
    rules: ["lost-order"],
    falsify: addDerivedOperation((one) => {
      const start = Number(one.end) + 1;
      const number = Number(one.number);
      return isPlacedOrder(one)
        ? { client: 1, op: "query", start, end: start + 1, status: 404, number }
        : undefined;
    }),
  },
  "a second order for one key": {
    rules: ["key-two-numbers"],
    falsify: addDerivedOperation((one) =>
      isPlacedOrder(one) ? { ...one, number: Number(one.number) + 1_000_000 } : undefined,
    ),
  },
  "a second cancellation": {
    rules: ["cancelled-twice"],
    falsify: addDerivedOperation((one) =>
      one.op === "cancel" && one.status === 200 ? { ...one, key: "another", position: 1_000_000 } : undefined,
    ),
  },
  "a cancellation that nobody asked for": {
    rules: ["phantom-cancellation"],
    falsify: showUnrequestedCancellation,
  },
  "an order not cancelled after it was": {
    rules: ["older-status", "query-mismatch"],
    falsify: alterLaterOperation((a, b) => {
      const isSame = a.op === "cancel" && a.status === 200 && isSuccessfulQuery(b) && b.number === a.number;
      return isSame ? { cancelled: false } : undefined;
    }),
  },
  "whether an order is cancelled": {
    bySearch: 0.3,
    falsify: alterOneOperation(({ cancelled }) =>
      cancelled === undefined ? undefined : { cancelled: !cancelled },
    ),
  },
  "the quantity of a cancelled order": {
    bySearch: 1,
    falsify: alterOneOperation((one) =>
      one.op === "cancel" && one.status === 200 ? withMoreUnits(one, 2) : undefined,
    ),
  },
  "what a change brought": {
    bySearch: 1,
    falsify: alterOneOperation(({ delta, status }, random) =>
      delta === undefined || status !== 200 ? undefined : { delta: delta + randomSmallOffset(random) },
    ),
  },
  "a new price": {
    bySearch: 1,
    falsify: alterOneOperation(({ op, priceMinor, status }) =>
      op === "change" && priceMinor !== undefined && status === 200 ? { priceMinor: 999 } : undefined,
    ),
  },
};

for (const [what, { falsify, rules, bySearch = 0 }] of Object.entries(falsifications)) {
  test(`the checkers reject a random history with one falsified detail: ${what}`, () => {
    const noticed = { search: 0, all: 0 };
    const seeds = isFullTestDepth ? 150 : 20;
    for (let seed = 0; seed < seeds; seed++) {
      const random = seededRandom(seed);
      const { header, operations: all } = generateRandomHistory(random, {
        operations: 150,
        unknown: 0,
        unrecorded: 0,
      });
      // Orders with unknown outcome are removed, because they could make a falsified answer valid.
      const known = all.filter(({ status }) => status !== null);
      const operations = falsify(known, random);
      if (operations === undefined) continue;
      noticed.all++;
      const positions = checkByPosition({ header, operations });
      const found = positions.kind === "ok" ? [] : positions.violations.map(({ rule }) => rule);
      if (rules !== undefined)
        assert(
          rules.some((rule) => found.includes(rule)),
          `seed ${seed}: ${found.join() || "accepted"}`,
        );
      if (bySearch === 0) continue;
      const isNoticed = checkLinearizable({ header, operations }).kind === "illegal";
      assert(isNoticed || found.length > 0, `seed ${seed}: nobody noticed`);
      if (isNoticed) noticed.search++;
    }
    assert(noticed.all > seeds / 3, `only ${noticed.all} histories offered an opportunity`);
    assert(noticed.search >= noticed.all * bySearch, JSON.stringify(noticed));
  });
}
