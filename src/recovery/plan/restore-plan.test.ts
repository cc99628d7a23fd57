/** Checks the plan of a restore against a table of surveyed facts. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { orderNumber, position } from "../../lib/units.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import { restoredAtMs } from "../../storage/backup/restored-state.ts";
import type { LaterChange } from "./later-history.ts";
import type { GivenUpHistory, RelatedMarket, RestoreFacts } from "./restore-facts.ts";
import { planRestore, type RestorePlan } from "./restore-plan.ts";

/** The plan reads only a change's kind, order, time and positions. Here, a change's time equals its origin. */
function change(kind: "fulfilled" | "cancelled", order: number, origin: number, at = origin): LaterChange {
  const made = { kind: `order-${kind}`, order: kind === "cancelled" ? { number: order } : order };
  return { origin, row: { position: at, at: origin }, change: made } as unknown as LaterChange;
}

const parcel = (order: number, origin: number, isCancelled = false) => ({
  order: orderNumber(order),
  origin: position(origin),
  atMs: origin,
  parts: [],
  isCancelled,
});
const payment = (order: number, origin: number) => ({
  order: orderNumber(order),
  origin: position(origin),
  digest: 1,
  firstOfPurchase: undefined,
});
const commands = (...kinds: string[]): AnyCommand[] => kinds.map((kind) => ({ kind }));
const restoration = { backupPosition: 100, backupOrders: 10, resumedAfter: 1_000 };

const history = (facts: Partial<GivenUpHistory>): GivenUpHistory => ({
  used: { nextOrder: 10, lastItem: 5 },
  commands: [],
  changes: [],
  parcels: [],
  refunds: [],
  payments: [],
  abandonedHolds: [],
  ranges: {},
  ...facts,
});

/** A market that was restored from position 100 of the source, and went on after position 1,000. */
const otherMarket = (facts: Partial<RelatedMarket>): RelatedMarket => ({
  ...history({}),
  id: "other",
  lastIndex: 7,
  restorations: [restoration],
  givenUpUntilMs: 0,
  ...facts,
});

const base: RestoreFacts = {
  source: { market: "shop", cluster: "source" },
  restorations: [],
  point: { atMs: 100, position: 100, nextOrder: 10 },
  items: { count: 5, max: 1_000 },
  untilMs: Number.POSITIVE_INFINITY,
  undo: new Set(),
  acceptedBefore: [],
  archivedEnds: { source: 3 },
  servedEarlier: [],
  related: [],
};

const summarize = ({ endsImport, carried, dropped, accepted, isComplete, warnings }: RestorePlan) => ({
  commands: carried.commands.map((command) => Object.values(command).join(" ")),
  changes: carried.changes.map(({ row, isUndone }) => `${row.position}${isUndone ? " undone" : ""}`),
  parcels: dropped.parcels.map(({ order }): number => order),
  payments: dropped.payments.map(({ order }): number => order),
  warnings: warnings.map(({ kind }) => kind),
  endsImport,
  accepted,
  isComplete,
});
type Summary = ReturnType<typeof summarize>;

const nothingCarried: Summary = {
  commands: [],
  changes: [],
  parcels: [],
  payments: [],
  warnings: [],
  endsImport: true,
  accepted: { source: 3 },
  isComplete: true,
};

const shipsAndCancels = history({
  changes: [change("fulfilled", 1, 101), change("cancelled", 2, 102)],
  parcels: [parcel(10, 103), parcel(11, 104), parcel(12, 105, true)],
});

const cases: Record<string, [Partial<RestoreFacts>, Partial<Summary>]> = {
  "adds nothing if no history is given up": [{}, { endsImport: false }],
  "skips the highest numbers of any history": [
    {
      sourceTail: history({ used: { nextOrder: 12, lastItem: 600 } }),
      related: [otherMarket({ used: { nextOrder: 15, lastItem: 6 } })],
    },
    { commands: ["skip-orders 15", "skip-items 505", "skip-items 600"] },
  ],
  "leaves a tenth of the item limit free, and warns": [
    { items: { count: 5, max: 100 }, sourceTail: history({ used: { nextOrder: 10, lastItem: 95 } }) },
    { commands: ["skip-items 90"], warnings: ["item-ids-reused"] },
  ],
  "repeats later changes, and writes off the parcels that left": [
    { sourceTail: shipsAndCancels },
    { changes: ["101", "102"], parcels: [10, 11] },
  ],
  "undoes a group of changes": [
    { sourceTail: shipsAndCancels, undo: new Set(["fulfillments"]) },
    { changes: ["101 undone", "102"] },
  ],
  "undoes single orders": [
    { sourceTail: shipsAndCancels, undo: new Set(["2", "10"]) },
    { changes: ["101", "102 undone"], parcels: [11] },
  ],
  "takes the original of a change that an earlier restore copied": [
    {
      sourceTail: history({ changes: [change("fulfilled", 1, 101)], parcels: [parcel(10, 103)] }),
      related: [otherMarket({ changes: [change("fulfilled", 1, 101, 1_001)], parcels: [parcel(10, 103)] })],
    },
    { changes: ["101"], parcels: [10] },
  ],
  "cancels last an order that another copy shipped": [
    {
      sourceTail: history({ changes: [change("cancelled", 1, 101)] }),
      related: [otherMarket({ changes: [change("fulfilled", 1, 1_001)] })],
    },
    { changes: ["1001", "101"] },
  ],
  "leaves out a position that the source has": [
    { servedLast: history({ changes: [change("fulfilled", 1, 90)] }) },
    {},
  ],
  "repeats that position if it comes after a fork": [
    {
      servedLast: history({
        changes: [change("fulfilled", 1, 90)],
        fork: { position: 80, restorations: [] },
      }),
    },
    { changes: ["90"] },
  ],
  "leaves out what an undone market did itself, but not what it inherited": [
    {
      undo: new Set(["other"]),
      related: [
        otherMarket({
          changes: [change("fulfilled", 1, 101), change("fulfilled", 2, 1_001)],
          payments: [payment(10, 102), payment(11, 1_002)],
        }),
      ],
    },
    { changes: ["101"], payments: [10] },
  ],
  "leaves out what the operator gave up earlier": [
    { related: [otherMarket({ givenUpUntilMs: 1_001, parcels: [parcel(10, 1_001), parcel(11, 1_002)] })] },
    { parcels: [11] },
  ],
  "takes settings from the last history to serve, and revocations from all": [
    {
      sourceTail: history({ access: commands("set-access", "move-webhook", "change-key") }),
      servedLast: history({ hasChangedAccess: true }),
      servedEarlier: [{ access: commands("set-access", "change-key", "remove-webhook") }],
    },
    { commands: ["change-key", "remove-webhook"], warnings: ["webhooks-moved-back"] },
  ],
  "accepts the loss of a market that was restored after --until": [
    { untilMs: restoredAtMs(restoration) - 1, related: [otherMarket({})] },
    { accepted: { source: 3, other: 7 } },
  ],
  "does not accept the loss of a damaged market": [
    { untilMs: restoredAtMs(restoration) - 1, related: [otherMarket({ beyondDamage: [] })] },
    { isComplete: false },
  ],
  "is incomplete if a market is unreadable": [
    { related: [undefined] },
    { endsImport: false, isComplete: false },
  ],
};

for (const [name, [facts, expected]] of Object.entries(cases))
  test(`the plan of a restore ${name}`, () => {
    const plan = planRestore({ ...base, ...facts });
    assert.deepEqual(summarize(plan), { ...nothingCarried, ...expected });
    assert.deepEqual([plan.source, plan.point], [base.source, base.point]);
    // Cloning fails for a function, so this shows that the plan is plain data.
    assert.deepEqual(structuredClone(plan), plan);
  });
