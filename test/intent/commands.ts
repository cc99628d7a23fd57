/**
 * For each kind of command: a generator of random instances, or the reason why it needs none. A new kind of command
 * fails the type check until it is listed here.
 */
import { stageImportCommand } from "../../lab/features/imports/generator.test-support.ts";
import { idempotencyKeyId } from "../../src/app/fixture.test-support.ts";
import type { Command, CommandOf } from "../../src/app/schema.ts";
import { orderNumber, position } from "../../src/lib/units.ts";
import { admissionSeconds, type Hold, ranksPerArrival } from "./model.ts";
import type { RandomFields } from "./random-fields.ts";

/**
 * A command's relative frequency, and a function that generates its fields. The function returns undefined if the
 * command has nothing to act on. The command is sent as the operator, unless the fields name another caller.
 */
type CommandGenerator<Kind extends Command["kind"]> = readonly [
  weight: number,
  draw: (draws: RandomFields) => Omit<CommandOf<Kind>, "kind" | "id"> | undefined,
];

const holdLimits = { ticksMax: 1_000, unitsMax: 100 };
const importId = stageImportCommand(idempotencyKeyId(0), 0, []).import;

function randomBasket(draw: RandomFields) {
  const customer = draw.customer();
  return { shape: "lines", lines: draw.lines(), customer, ...draw.ticket(customer) } as const;
}

const fieldsForHold = <Fields>(hold: Hold | undefined, fields: (hold: Hold) => Fields) =>
  hold && { hold: hold.row.hold, ...fields(hold) };

const randomPayment = (draw: RandomFields, { row }: Hold) => ({
  by: draw.caller(),
  reference: draw.oneOf("first", "first", "second"),
  version: draw.chance(0.9) ? (row.revision?.version ?? 1) : 1,
  totalMinor: row.totalMinor + Number(draw.chance(0.15)),
});

/**
 * Generates the fields of an exchange that takes up an active waiting-list offer, usually in the name of the offer's
 * own customer.
 */
function exchangeFieldsForOffer(draw: RandomFields) {
  const offer = draw.pick([...draw.model.holds.values()].filter(({ row }) => row.marks?.isOffer && !row.end));
  if (offer?.customer === undefined) return undefined;
  const lines = offer.lines.map(({ id, quantity }) => ({ item: { kind: "id", id } as const, quantity }));
  return { offer: offer.row.hold, lines, ...(draw.chance(0.8) && { customer: offer.customer }) };
}

const maybeWriteOff = (draw: RandomFields) => (draw.chance(0.3) ? ({ writeOff: true } as const) : {});
const pickRecentOrder = (draw: RandomFields) =>
  orderNumber(Math.max(0, draw.model.orders.length - draw.between(1, 5)));
const randomSaleName = (draw: RandomFields): string => draw.oneOf("drop", "fair");

const setupSkipReason = "It only sets up a market or a session.";
const restoreOnlySkipReason = "Only a restore sends it.";
const unrelatedSkipReason = "It changes neither what can be bought nor who may buy it.";

export const commandGenerators: { readonly [Kind in Command["kind"]]: CommandGenerator<Kind> | string } = {
  place: [8, (draw) => ({ ...randomBasket(draw), side: "buy", by: draw.caller() })],
  cancel: [4, (draw) => ({ order: pickRecentOrder(draw), ...maybeWriteOff(draw) })],
  "return-units": [
    2,
    (draw) => ({
      order: pickRecentOrder(draw),
      lines: [{ line: 0, quantity: 1 }],
      restock: draw.chance(0.7),
    }),
  ],
  exchange: [
    4,
    (draw) => ({
      ...randomBasket(draw),
      order: pickRecentOrder(draw),
      returned: { lines: [{ line: 0, quantity: 1 }], restock: draw.chance(0.8) },
      ...(draw.chance(0.5) && exchangeFieldsForOffer(draw)),
      by: draw.caller(),
    }),
  ],

  hold: [
    12,
    (draw) => {
      const request = randomBasket(draw);
      return {
        ...request,
        ...holdLimits,
        hold: draw.unique(),
        ticks: draw.between(1, 6),
        by: draw.caller(request.customer),
      };
    },
  ],
  "change-hold": [
    4,
    (draw) =>
      fieldsForHold(draw.hold(), ({ row, customer }) => ({
        lines: draw.chance(0.5)
          ? draw.lines()
          : row.lines.map(({ id }) => ({ item: { kind: "id", id } as const, quantity: draw.between(1, 3) })),
        unitsMax: holdLimits.unitsMax,
        by: draw.caller(customer),
        ...draw.ticket(customer),
      })),
  ],
  "extend-hold": [
    2,
    (draw) =>
      fieldsForHold(draw.hold(), ({ customer }) => ({
        ticks: draw.oneOf(5, 500),
        ticksMax: holdLimits.ticksMax,
        by: draw.caller(customer),
      })),
  ],
  "confirm-hold": [2, (draw) => fieldsForHold(draw.hold(), (hold) => randomPayment(draw, hold))],
  "settle-hold": [
    6,
    (draw) =>
      fieldsForHold(draw.hold(0.2), (hold) => ({
        ...randomPayment(draw, hold),
        searched: position(0),
        recorded: position(0),
      })),
  ],
  "release-hold": [3, (draw) => fieldsForHold(draw.hold(), () => maybeWriteOff(draw))],
  "release-holds": [
    1,
    (draw) => {
      const hold = draw.hold();
      return hold && draw.chance(0.5)
        ? { ids: [hold.row.hold], ...maybeWriteOff(draw) }
        : { name: draw.item().name };
    },
  ],
  "expire-holds": [0.2, () => ({})],

  "add-item": [0.5, (draw) => ({ item: draw.newItem() })],
  "edit-item": [
    10,
    (draw) => {
      const [item, location] = [
        draw.oneOf(...(draw.model.former ?? draw.model.catalog)),
        draw.oneOf("default", "default", "north"),
      ];
      const { quantity, held } = draw.stock(item, location);
      const count = { onHand: draw.between(0, 5), expected: quantity + held };
      return { item: draw.reference(item), location, ...(draw.chance(0.1) ? { count } : draw.edit()) };
    },
  ],
  "change-item": [
    3,
    (draw) => ({ item: draw.reference(), priceMinor: draw.between(1, 99), delta: draw.between(1, 3) }),
  ],
  "edit-product": [
    5,
    (draw) => ({
      product: draw.item().product?.name ?? draw.productName(),
      ...(draw.chance(0.25) ? { name: draw.productName(), terms: {} } : { terms: draw.terms() }),
    }),
  ],
  "add-location": [0.2, (draw) => ({ name: `Store ${draw.unique()[0]}`, sells: true })],
  transfer: [1, (draw) => ({ from: "default", to: "north", lines: draw.lines() })],
  "stage-import": [
    3,
    (draw) => {
      const { staged, former } = draw.model;
      if (former) return undefined;
      const rows = [draw.importRow(staged.flat())];
      if (draw.chance(0.3)) rows.push(draw.importRow([...staged.flat(), ...rows]));
      return stageImportCommand(idempotencyKeyId(0), staged.length, rows);
    },
  ],
  "commit-import": [
    3,
    ({ model: { staged }, chance }) =>
      staged.length === 0
        ? undefined
        : { import: importId, parts: staged.length, ...(chance(0.1) && { isDryRun: true }) },
  ],
  "apply-import": [20, ({ model }) => model.former && {}],

  "join-waiting-list": [
    8,
    (draw) => {
      const customer = draw.customer();
      return {
        item: draw.reference(),
        quantity: draw.oneOf(1, 1, 2),
        customer,
        hold: draw.unique(),
        ticks: draw.between(2, 6),
        by: draw.caller(customer),
      };
    },
  ],
  "leave-waiting-list": [0.5, (draw) => ({ hold: draw.pick(draw.model.entries)?.id ?? draw.unique() })],
  "make-offers": [4, ({ model }) => ({ items: model.catalog.map(({ id }) => id) })],
  "set-offers": [1, (draw) => ({ isPaused: draw.chance(0.3) })],
  "remove-entries": [0.3, (draw) => ({ customer: draw.customer() })],

  "create-sale": [
    2,
    (draw) => {
      const { name, product } = draw.item();
      return {
        name: randomSaleName(draw),
        opensAt: draw.soon(),
        admissionSeconds,
        nonce: draw.unique(),
        seedHash: "00",
        ...(draw.chance(0.4) && { presale: true }),
        ...(product && draw.chance(0.7)
          ? { items: [], products: [product.name] }
          : { items: [name], products: [] }),
      };
    },
  ],
  "change-sale": [
    2,
    (draw) => ({ name: randomSaleName(draw), state: draw.oneOf("running", "running", "paused", "ended") }),
  ],
  "reschedule-sale": [1, (draw) => ({ name: randomSaleName(draw), opensAt: draw.soon() })],
  "issue-admission": [
    2,
    (draw) => {
      const [name, sale] = draw.pick([...draw.model.sales]) ?? [""];
      return sale && { name, nonce: sale.nonce, lot: draw.lotOf(draw.customer()), by: draw.caller() };
    },
  ],
  admit: [
    5,
    ({ model, pick, chance }) => {
      const sale = pick([...model.sales.values()]);
      if (sale === undefined) return undefined;
      const below = (sale.admittedUntil.length + 1) * ranksPerArrival;
      const hasQueue = model.time < sale.opensAt || chance(0.6);
      return { steps: [{ sale: position(sale.id), below, count: 1, hasQueue, frontends: [] }] };
    },
  ],

  "forget-customer": [
    1,
    ({ model, customer }) => ({
      customer: customer(),
      orders: model.orders.map((_, number) => orderNumber(number)),
      changes: [],
    }),
  ],
  "set-access": [
    0.3,
    (draw) => ({ changes: { kind: draw.oneOf("shop", "private"), secondsPerItem: draw.oneOf(20, 60) } }),
  ],
  tick: [8, () => ({})],

  found: setupSkipReason,
  "found-items": setupSkipReason,
  "adopt-rules": setupSkipReason,
  "open-session": setupSkipReason,
  acknowledge: setupSkipReason,
  "start-access": setupSkipReason,
  "skip-orders": restoreOnlySkipReason,
  "skip-items": restoreOnlySkipReason,
  "keep-refund": restoreOnlySkipReason,
  "keep-shipped-hold": restoreOnlySkipReason,
  "keep-shipped-key": restoreOnlySkipReason,
  "carry-book": restoreOnlySkipReason,
  refund: unrelatedSkipReason,
  "correct-refund": unrelatedSkipReason,
  "set-payment": unrelatedSkipReason,
  "settle-by-hand": unrelatedSkipReason,
  "record-payout": unrelatedSkipReason,
  "move-money": unrelatedSkipReason,
  "record-movement": unrelatedSkipReason,
  "state-payment": unrelatedSkipReason,
  "write-off-debt": unrelatedSkipReason,
  "resume-purchase": unrelatedSkipReason,
  "copy-provider": unrelatedSkipReason,
  "refuse-claim": unrelatedSkipReason,
  "reverse-refund": unrelatedSkipReason,
  fulfill: unrelatedSkipReason,
  "cancel-fulfillment": unrelatedSkipReason,
  "change-tracking": unrelatedSkipReason,
  "annotate-order": unrelatedSkipReason,
  "annotate-hold": unrelatedSkipReason,
  "set-item-defaults": unrelatedSkipReason,
  "pace-sale": "It changes how many buyers the leader admits, and these histories draw their own admissions.",
  "add-key": unrelatedSkipReason,
  "change-key": unrelatedSkipReason,
  "add-webhook": unrelatedSkipReason,
  "remove-webhook": unrelatedSkipReason,
  "resume-webhook": unrelatedSkipReason,
  "move-webhook": unrelatedSkipReason,
  "resolve-delivery": unrelatedSkipReason,
  "rotate-webhook": unrelatedSkipReason,
  "report-webhooks": unrelatedSkipReason,
};
