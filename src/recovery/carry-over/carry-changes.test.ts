import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { generators, someCommand } from "../../../lab/features/commands.test-support.ts";
import { carriedKinds, isCarried } from "../../app/carried-changes.ts";
import { at, goods, idempotencyKeyId, named, order } from "../../app/fixture.test-support.ts";
import { type Command, emptyMarket, latestRules, schema } from "../../app/schema.ts";
import { customers } from "../../features/customers/feature.ts";
import { isImporting } from "../../features/imports/tables.ts";
import { byDepth } from "../../lib/depth.test-support.ts";
import { logIndex, orderNumber, position, term } from "../../lib/units.ts";
import { erasedReference } from "../../market/changes/shown-order.ts";
import type { OrderEvent } from "../../market/tables/order-events.ts";
import { appendEntry, type ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import { MemoryStore } from "../../storage/store/memory-store.ts";
import { planChanges } from "../plan/planned-changes.ts";
import { applyAllOrFail } from "./apply-to-restored.ts";
import { carryOverChanges, summarizeCarryOver } from "./carry-changes.ts";
import { findLaterChanges } from "./later-changes.ts";

const orderChangeArbitrary = fc.oneof(
  ...schema.commands
    .filter(({ changes }) => changes.some(({ name }) => carriedKinds.includes(name)))
    .flatMap(({ name }) => generators[name]?.arbitrary ?? []),
);
/** Like a front-end's erasure, an ownerless one here is authorized, and lists every row of its orders. */
const positions = Array.from({ length: 60 }, (_, i) => position(i + 1));
const anyCommand = someCommand.map((command) =>
  "ownerless" in command
    ? { ...command, changes: positions, ownerless: positions, by: { key: { id: 0, name: "operator" } } }
    : command,
);
const commandsArbitrary = (maxLength: number) =>
  fc.array(fc.oneof(anyCommand, orderChangeArbitrary), { maxLength, size: "max" });

/**
 * Creates a market with three orders that require shipping, and then applies the randomly generated commands in
 * `drawn`. Each command gets its own idempotency key.
 */
async function marketAfter(drawn: readonly Command[]): Promise<ReplayedMarket> {
  const id = idempotencyKeyId(0);
  const purchase = order(id, "buy", named("Rope", 4), named("Lamp", 2));
  const all: readonly Command[] = [
    { kind: "found", rules: latestRules, definition: goods },
    { kind: "edit-item", id, item: { kind: "name", name: "Rope" }, terms: { requiresShipping: true } },
    ...[purchase, purchase, purchase, ...drawn],
  ];
  const last = { index: logIndex(0), term: term(1) };
  const replayed = { market: emptyMarket(), store: new MemoryStore(), last, atMs: at };
  for (const [i, command] of all.entries())
    await appendEntry(replayed, {
      at: at + i,
      commands: ["id" in command ? { ...command, id: idempotencyKeyId(i) } : command],
    });
  return replayed;
}

/** An erasure leaves empty texts, which a copy may lack. Only in a refund do they mean something: paid elsewhere. */
function withoutEmptyTexts(event: OrderEvent): object {
  const isEmpty =
    "texts" in event && Object.values(event.texts).filter((text) => text !== erasedReference).length === 1;
  return isEmpty && event.kind !== "order-refunded" ? { ...event, texts: undefined } : event;
}

/** A restore does not repeat that staff have looked at a stopped purchase. */
const isMoreThanLook = (event: OrderEvent): boolean =>
  event.kind !== "book-changed" || Object.keys(event.book).some((name) => name !== "resumed");

/**
 * Returns the first three orders with their histories, for comparing two markets. It omits log positions and metadata
 * edits, which a restore does not reproduce. The copy of an erased refund stores the text that the original only shows.
 */
async function orderHistories({ store }: ReplayedMarket): Promise<unknown> {
  const states = await store.ordersNumbered([0, 1, 2].map(orderNumber));
  const shown = states.map((state) => ({
    ...state,
    events: state?.events?.filter(isCarried).filter(isMoreThanLook).map(withoutEmptyTexts) ?? [],
  }));
  return JSON.parse(
    JSON.stringify(shown, (key, value) =>
      key === "position" || key === "resumed" || value === erasedReference ? undefined : value,
    ),
  );
}

const lines = [{ line: 0, quantity: 1 }];
const oneOfEachKind = [
  { kind: "fulfill", lines },
  { kind: "change-tracking", fulfillment: 1, tracking: "DHL 1" },
  { kind: "cancel-fulfillment", fulfillment: 1 },
  { kind: "refund", refundMinor: 2 },
  { kind: "correct-refund", refundId: 1, refundMinor: 1, freedPaidElsewhere: false, reallocate: true },
  { kind: "reverse-refund", refundId: 2 },
  { kind: "return-units", lines, restock: true },
  { kind: "cancel" },
  { kind: "set-payment", paid: "provider", reference: "pi-1", purchase: [], sharers: [] },
  { kind: "settle-by-hand", purchase: [] },
  { kind: "move-money", amountMinor: -1, purchase: [], sharers: [], blockedPayments: [] },
].map((fields) => ({ ...fields, id: idempotencyKeyId(0), order: 0 }) as unknown as Command);

const context = { orders: [0], isShared: false };
const eachOfTheBook = [
  { kind: "state-payment", paid: "provider", reference: "pi-1" },
  { kind: "refund", refundMinor: 2 },
  {
    kind: "copy-provider",
    purchaseVersion: 7,
    payments: [{ id: "pi-1", receivedMinor: 1, refunds: [{ id: "re-1", amountMinor: 1, state: "pending" }] }],
  },
  { kind: "record-movement", amountMinor: 1, method: "provider", reference: "pi-2", overpaid: true },
  { kind: "record-movement", amountMinor: 1, method: "cash", takesBack: "m9.0", overpaid: true },
  { kind: "record-movement", amountMinor: -1, method: "provider", reference: "pi-1", overpaid: true },
  { kind: "resume-purchase" },
  { kind: "write-off-debt" },
].map((fields) => ({ context, ...fields, id: idempotencyKeyId(0), order: 0 }) as unknown as Command);

const ownerlessErasure: Command = {
  kind: "forget-customer",
  customer: "",
  orders: [orderNumber(0)],
  changes: positions,
  ownerless: positions,
};

test("restoring to an earlier time keeps the shipments, refunds and returns that were later recorded for the restored orders", async () => {
  const seen = new Set<string>();
  const property = fc.property(commandsArbitrary(10), commandsArbitrary(40), async (before, drawn) => {
    // Every erasure insists, so none is refused. `refused-erasures.ts` keeps a restore from repeating a refused one.
    const after = drawn.map((command) => ({ ...command, ifFinished: undefined }) as unknown as Command);
    const [moment, newest] = [await marketAfter(before), await marketAfter([...before, ...after])];
    const changes = await findLaterChanges({
      atRestorePoint: moment,
      newest,
      forkPosition: moment.market.position,
    });
    // Skip generated cases in which the restore would add a stock location while an import is unfinished. The market
    // forbids that, and a real restore avoids it by ending the import first.
    fc.pre(!isImporting(moment.market) || changes.every(({ location }) => location === undefined));
    // A restore continues at unused positions, and repeats erasures before it carries changes.
    const erasures = after.flatMap((command) => customers.rewind.repeat(moment.market, command) ?? []);
    if (erasures.length > 0) moment.market.position = newest.market.position;
    await applyAllOrFail(moment, erasures);
    const { uncarried } = summarizeCarryOver(await carryOverChanges(moment, planChanges(changes, new Set())));
    assert.deepEqual(
      uncarried.filter(({ order }) => order < 3),
      [],
    );
    assert.deepEqual(await orderHistories(moment), await orderHistories(newest));
    assert.deepEqual((await moment.store.digest()).problems, []);
    for (const { change } of changes) seen.add(change.kind);
  });
  await fc.assert(property, {
    numRuns: byDepth(40, 100, 3_000),
    examples: [
      [[], oneOfEachKind],
      [[], eachOfTheBook],
      [[], [...eachOfTheBook, ownerlessErasure]],
      [[], [...oneOfEachKind, ownerlessErasure]],
    ],
  });
  assert.deepEqual(seen, new Set(carriedKinds));
});

test("a carried payment and settlement reach the exchanges that the restore keeps", async () => {
  const commands = [
    {
      kind: "exchange",
      order: 0,
      returned: { lines, restock: true },
      shape: "single",
      lines: [named("Rope", 1)],
    },
    {
      kind: "set-payment",
      order: 0,
      paid: "provider",
      reference: "pi-1",
      purchase: [0, 1, 2, 3],
      sharers: [],
    },
    { kind: "settle-by-hand", order: 0, purchase: [0, 1, 2, 3] },
  ].map((fields) => ({ ...fields, id: idempotencyKeyId(0) }) as unknown as Command);
  const [moment, newest] = [await marketAfter(commands.slice(0, 1)), await marketAfter(commands)];
  const changes = await findLaterChanges({
    atRestorePoint: moment,
    newest,
    forkPosition: moment.market.position,
  });
  await carryOverChanges(moment, planChanges(changes, new Set()));
  const [heir] = await moment.store.ordersNumbered([orderNumber(moment.market.nextOrder - 1)]);
  assert.partialDeepStrictEqual(heir, {
    order: { details: { exchange: { of: 0 } } },
    events: [{ texts: { reference: "pi-1" } }, { kind: "purchase-settled" }],
  });
});
