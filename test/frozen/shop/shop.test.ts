/**
 * Replays one shop's history, of which each release since 0.4 recorded a part with its own code. A failure means that
 * a released market's orders would be decided or shown differently after an upgrade.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  apply,
  commandText,
  decodeBatch,
  emptyMarket,
  estimateCommandWork,
  replyText,
  requiredRules,
  schema,
} from "../../../src/app/schema.ts";
import { present } from "../../../src/lib/assert.ts";
import { fullTest, longTest } from "../../../src/lib/depth.test-support.ts";
import { isStranger } from "../../../src/market/changes/stranger.ts";
import { combinePendingEffects } from "../../../src/market/core/write-set.ts";
import { StoredRowCache } from "../../../src/market/state/stored-rows.ts";
import { linePartsOf } from "../../../src/market/tables/order-line.ts";
import { oldestServedRules } from "../../../src/market/versions.ts";
import { computeWriteSet } from "../../../src/processes/replica/affected-items.ts";
import {
  assertKeepsList,
  assertKeepsPurchase,
  hasRemovedFilter,
  type Listed,
  type NewNeeds,
  withoutRemovedFields,
} from "../listed-purchases.test-support.ts";
import { replay, withoutRemovedTables } from "../replay.test-support.ts";
import { kindsWithoutSuccess, listOutcomes, type Outcome, readViews } from "./observe.test-support.ts";
import { entriesOf, readRecordings } from "./recordings.test-support.ts";

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null;

/**
 * Asserts that `actual` equals `recorded`, apart from new fields. A field is new only if the recording never has it in
 * such a place: an `owedMinor` on an order that had none is a difference.
 */
function assertSameExceptNewFields(actual: unknown, recorded: unknown, name: string, rules: number): void {
  const fieldsByPlace = new Map<string, Set<string>>();
  const placeOf = (value: Readonly<Record<string, unknown>>, parent: string): string =>
    `${parent}/${value.kind ?? ""}`;
  const learn = (value: unknown, parent: string): void => {
    if (Array.isArray(value)) for (const member of value) learn(member, parent);
    else if (isObject(value)) {
      const place = placeOf(value, parent);
      const fields = fieldsByPlace.get(place) ?? new Set();
      fieldsByPlace.set(place, fields);
      for (const [field, inner] of Object.entries(value)) {
        fields.add(field);
        learn(inner, `${place}.${field}`);
      }
    }
  };
  const differences: string[] = [];
  const compare = (now: unknown, then: unknown, parent: string, path: string): void => {
    if (now === then) return;
    // Before 0.6, an erased reference was left out.
    if (rules < 11 && now === "(erased)" && !then) return;
    if (Array.isArray(now) && Array.isArray(then)) {
      for (let i = 0; i < Math.max(now.length, then.length); i++)
        compare(now[i], then[i], parent, `${path}[${i}]`);
    } else if (isObject(now) && isObject(then) && Array.isArray(now) === Array.isArray(then)) {
      const place = placeOf(then, parent);
      for (const field of fieldsByPlace.get(place) ?? [])
        compare(now[field], then[field], `${place}.${field}`, `${path}.${field}`);
    } else differences.push(`${path} was ${JSON.stringify(then)}, and is ${JSON.stringify(now)}`);
  };
  learn(recorded, "");
  compare(actual, recorded, "", name);
  assert.ok(
    differences.length === 0,
    [`${differences.length} differences`, ...differences.slice(0, 10)].join("\n"),
  );
}

/** Exports whose rows the following release changed, keyed by rules. That release's recording covers the same orders. */
const changedExports: Readonly<Record<number, readonly string[]>> = {
  // 0.5 sorts an order's returns and refunds by time.
  9: ["/orders?format=csv&payments=true"],
  // 0.6 also has rows for taxes of which nothing was refunded.
  10: ["/orders?format=csv&payments=true&breakdown=taxes"],
};

/** Leaves out the returns of the two exchanges whose new orders were dropped. Up to 0.6, exports took them for credits. */
const withoutDroppedExchanges = (path: string, view: unknown): unknown =>
  path.includes("payments=true") && Array.isArray(view)
    ? view.filter((row) => !(["94", "195"].includes(row.order_number) && row.kind.endsWith("return")))
    : view;

/**
 * Releases took an exchange's unstated difference for paid, and did not warn packers of every debt. So an order may have
 * a new warning if its purchase is listed today, with a buyer's debt or an unverified sum. No warning may go.
 */
function withNewWarnings(path: string, then: unknown, now: unknown, listed: readonly Listed[]): unknown {
  const warning = path.startsWith("/to-ship")
    ? { unpaidUnknown: true }
    : path.includes("shipping=true") && { unpaid: "unknown" };
  if (!warning || !Array.isArray(then) || !Array.isArray(now)) return then;
  const doubted = listed.flatMap(({ orders, balance }) =>
    balance.owedBy === "buyer" || balance.unverified ? orders : [],
  );
  return then.map((row, i) => {
    const isWarned = now[i]?.unpaidUnknown === true || now[i]?.unpaid === "unknown";
    const isNew = isWarned && !row.unpaid && doubted.includes(Number(row.number ?? row.order_number));
    return isNew && (path.startsWith("/to-ship") || "unpaid" in row) ? { ...row, ...warning } : row;
  });
}

/** Keyed by the rules of the release. The order is partly paid, and its erased payment now makes its sum unverified. */
const newlyUnverified: Readonly<Record<number, { readonly order: string; readonly period: number }>> = {
  14: { order: "379", period: 16 },
  16: { order: "703", period: 25 },
};

function withUnverifiedOrder(path: string, view: unknown, rules: number): unknown {
  const unverified = newlyUnverified[rules];
  if (unverified === undefined) return view;
  if (/(revenue|payments)=true/.test(path) && Array.isArray(view))
    return view.map((row) =>
      row.order_number === unverified.order && row.unpaid ? { ...row, unpaid: "" } : row,
    );
  if (!/^\/reports\/sales.*unpaid=true/.test(path)) return view;
  const report = structuredClone(view) as Record<"total", Counts> & Record<"periods", readonly Counts[]>;
  for (const counts of [report.total, present(report.periods[unverified.period], "a period")])
    counts.unpaidUnknown++;
  return report;
}
type Counts = { unpaidUnknown: number };

/** This row corrects a method to itself, which the recording sent past the API. It has only amounts of 0. */
const withoutEmptyRow = (path: string, view: unknown): unknown =>
  path.startsWith("/reports/cash-book") && Array.isArray(view)
    ? view.filter(({ position }) => Number(position) !== 7198)
    : view;

const unpaidSince14 = [460, 461, 465, 466, 467, 469, 471, 477, 479];

/**
 * Keyed by the rules of the release. It did not list a plain debt, a shared payment without a refund, or every unknown
 * balance, and listed a card refund only on request.
 */
const newNeeds: Readonly<Record<number, NewNeeds>> = {
  13: {
    shared: [29, 191, 291, 339, 360, 372, 383],
    shortfall: [356],
    unchecked: [338, 345, 364],
  },
  14: {
    shared: [29, 191, 291, 339, 360, 372, 383, 422, 441, 481],
    shortfall: unpaidSince14,
    unchecked: [79, 338, 345, 364],
  },
  15: {
    shared: [29, 191, 291, 339, 360, 372, 383, 441, 481, 544, 584, 589],
    shortfall: [4, ...unpaidSince14, 563, 564, 568, 569, 570, 572, 574, 580, 582],
    unchecked: [79, 338, 345, 364, 552, 556],
  },
  16: { unchecked: [345, 364, 552] },
};

const recordings = readRecordings();
const allEntries = entriesOf(recordings);
/** Each recording continues the one before it, so one replay gives the outcomes of all. */
let allOutcomes: readonly Outcome[] | undefined;
let entryCount = 0;

for (const recording of recordings) {
  const { rules } = recording;
  const first = entryCount;
  entryCount += recording.entries.length;
  const entries = allEntries.slice(0, entryCount);

  test(`under rules ${rules}, every kind of command succeeds, and each command leaves its order as in the release`, () => {
    allOutcomes ??= listOutcomes(allEntries, 0);
    const outcomes = allOutcomes.slice(first, entries.length);
    assertSameExceptNewFields(outcomes, withoutRemovedFields(recording.outcomes), "outcomes", rules);
    assert.deepEqual(kindsWithoutSuccess(recording.kinds, outcomes), []);
  });

  // Later recordings repeat these releases' state hashes, and have the same tables and paths.
  const testHashes = rules >= 13 && rules < oldestServedRules ? fullTest : longTest;

  // The newest recording's views include the entries of the earlier ones.
  const testViews = recording === recordings.at(-1) ? test : testHashes;

  testHashes(
    `the shop's history up to rules ${rules} gives the release's state hashes, replies, changes and tables`,
    async () => {
      const { stateHashes, digests } = await replay(entries);
      assert.deepEqual(stateHashes, recording.stateHashes);
      assert.partialDeepStrictEqual(digests, withoutRemovedTables(recording.digests));
    },
  );

  testViews(
    `the shop's history up to rules ${rules} gives the release's orders, feed, reports and exports`,
    async () => {
      const paths = Object.keys(recording.views).filter(
        (path) => !changedExports[rules]?.includes(path) && !hasRemovedFilter(path),
      );
      const views = await readViews(entries, paths);
      const listed = (views["/purchases?limit=100"] ?? []) as readonly Listed[];
      for (const path of paths) {
        const [now, then] = [views, recording.views].map((all) => withoutDroppedExchanges(path, all[path]));
        if (path.endsWith("/purchase")) assertKeepsPurchase(now as Listed, then as Listed, rules);
        else if (now === listed) assertKeepsList(listed, then as Listed[], rules, newNeeds[rules]);
        else {
          const kept = withUnverifiedOrder(path, withoutEmptyRow(path, withoutRemovedFields(then)), rules);
          assertSameExceptNewFields(now, withNewWarnings(path, kept, now, listed), path, rules);
        }
      }
    },
  );
}

longTest(
  "a replica admits each recorded command under its rules, loads its rows, foresees its items, and can print it",
  () => {
    const [market, stored] = [emptyMarket(), new StoredRowCache(schema)];
    for (const batch of allEntries.map(decodeBatch)) {
      const command = present(batch.commands[0], "a command");
      const text = commandText(command);
      // An old recording has an empty actor, which marks a stranger only under newer rules.
      const { by, ...withoutActor } = command;
      const admitted = isStranger(by) && !market.rules.marksStrangers ? withoutActor : command;
      assert.ok(requiredRules(admitted) <= market.rules.version, `${text} needs newer rules`);
      assert.ok(estimateCommandWork(command, market) >= 0, text);
      const { orders = [], journal = [] } = schema.kindOf(command).loads(command);
      const lines = orders.flatMap((number) => stored.order(number)?.order.lines ?? []);
      const foreseen = computeWriteSet(market, [command], combinePendingEffects([]), () =>
        linePartsOf(lines).map(({ id }) => id),
      );
      const itemCount = market.items.length;
      const { replies, rows, items } = apply(market, batch, {
        answer: (key) => stored.answer(key),
        order: (number) =>
          orders.includes(number) ? stored.order(number) : assert.fail(`${text} lacks order ${number}`),
        journalRow: (at) =>
          journal.includes(at) ? stored.journalRow(at) : assert.fail(`${text} lacks change ${at}`),
      });
      stored.remember(rows);
      for (const { id } of items)
        assert.ok(foreseen.all || foreseen.items.has(id) || id > itemCount, `${text} changes item ${id}`);
      assert.doesNotMatch(`${text}: ${replies.map(replyText)}`, /undefined|NaN|\[object/);
    }
  },
);
