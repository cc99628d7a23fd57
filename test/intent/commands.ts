/**
 * For each kind of command: a generator of random instances, or the reason why it needs none. A new kind of command
 * fails the type check until it is listed here.
 */
import { importPart } from "../../lab/features/imports/generator.test-support.ts";
import { underKey } from "../../src/app/fixture.test-support.ts";
import type { Command, CommandOf } from "../../src/app/schema.ts";
import { orderNumber, position } from "../../src/lib/units.ts";
import type { Draws } from "./draws.ts";
import { admissionSeconds, type Hold, ranksPerArrival } from "./model.ts";

/**
 * A command's relative frequency, and a function that generates its fields, or undefined if there is nothing to act on.
 * Unless the fields say otherwise, the operator sends the command.
 */
type CommandGenerator<Kind extends Command["kind"]> = readonly [
  weight: number,
  draw: (draws: Draws) => Omit<CommandOf<Kind>, "kind" | "id"> | undefined,
];

const holdLimits = { ticksMax: 1_000, unitsMax: 100 };
const importId = importPart(underKey(0), 0, []).import;

function basket(draw: Draws) {
  const customer = draw.customer();
  return { shape: "lines", lines: draw.lines(), customer, ...draw.ticket(customer) } as const;
}

const onHold = <Fields>(hold: Hold | undefined, fields: (hold: Hold) => Fields) =>
  hold && { hold: hold.row.hold, ...fields(hold) };

const payment = (draw: Draws, { row }: Hold) => ({
  by: draw.caller(),
  reference: draw.oneOf("first", "first", "second"),
  version: draw.chance(0.9) ? (row.revision?.version ?? 1) : 1,
  totalMinor: row.totalMinor + Number(draw.chance(0.15)),
});

/**
 * Generates the fields of an exchange that takes up an active waiting-list offer, usually in the name of the offer's
 * own customer.
 */
function forOffer(draw: Draws) {
  const offer = draw.pick([...draw.model.holds.values()].filter(({ row }) => row.marks?.isOffer && !row.end));
  if (offer?.customer === undefined) return undefined;
  const lines = offer.lines.map(({ id, quantity }) => ({ item: { kind: "id", id } as const, quantity }));
  return { offer: offer.row.hold, lines, ...(draw.chance(0.8) && { customer: offer.customer }) };
}

const writeOff = (draw: Draws) => (draw.chance(0.3) ? ({ writeOff: true } as const) : {});
const someOrder = (draw: Draws) => orderNumber(Math.max(0, draw.model.orders.length - draw.between(1, 5)));
const saleName = (draw: Draws): string => draw.oneOf("drop", "fair");

const setup = "It only sets up a market or a session.";
const restore = "Only a restore sends it.";
const unrelated = "It changes neither what can be bought nor who may buy it.";

export const commands: { readonly [Kind in Command["kind"]]: CommandGenerator<Kind> | string } = {
  place: [8, (draw) => ({ ...basket(draw), side: "buy", by: draw.caller() })],
  cancel: [4, (draw) => ({ order: someOrder(draw), ...writeOff(draw) })],
  "return-units": [
    2,
    (draw) => ({ order: someOrder(draw), lines: [{ line: 0, quantity: 1 }], restock: draw.chance(0.7) }),
  ],
  exchange: [
    4,
    (draw) => ({
      ...basket(draw),
      order: someOrder(draw),
      returned: { lines: [{ line: 0, quantity: 1 }], restock: draw.chance(0.8) },
      ...(draw.chance(0.5) && forOffer(draw)),
      by: draw.caller(),
    }),
  ],

  hold: [
    12,
    (draw) => {
      const request = basket(draw);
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
      onHold(draw.hold(), ({ row, customer }) => ({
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
      onHold(draw.hold(), ({ customer }) => ({
        ticks: draw.oneOf(5, 500),
        ticksMax: holdLimits.ticksMax,
        by: draw.caller(customer),
      })),
  ],
  "confirm-hold": [2, (draw) => onHold(draw.hold(), (hold) => payment(draw, hold))],
  "settle-hold": [
    6,
    (draw) =>
      onHold(draw.hold(0.2), (hold) => ({
        ...payment(draw, hold),
        searched: position(0),
        recorded: position(0),
      })),
  ],
  "release-hold": [3, (draw) => onHold(draw.hold(), () => writeOff(draw))],
  "release-holds": [
    1,
    (draw) => {
      const hold = draw.hold();
      return hold && draw.chance(0.5)
        ? { ids: [hold.row.hold], ...writeOff(draw) }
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
      return importPart(underKey(0), staged.length, rows);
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
        name: saleName(draw),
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
    (draw) => ({ name: saleName(draw), state: draw.oneOf("running", "running", "paused", "ended") }),
  ],
  "reschedule-sale": [1, (draw) => ({ name: saleName(draw), opensAt: draw.soon() })],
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

  found: setup,
  "found-items": setup,
  "adopt-rules": setup,
  "open-session": setup,
  acknowledge: setup,
  "start-access": setup,
  "skip-orders": restore,
  "skip-items": restore,
  "keep-refund": restore,
  "keep-shipped-hold": restore,
  "keep-shipped-key": restore,
  refund: unrelated,
  "reverse-refund": unrelated,
  fulfill: unrelated,
  "cancel-fulfillment": unrelated,
  "change-tracking": unrelated,
  "annotate-order": unrelated,
  "annotate-hold": unrelated,
  "set-item-defaults": unrelated,
  "pace-sale": "It changes how many buyers the leader admits, and these histories draw their own admissions.",
  "add-key": unrelated,
  "change-key": unrelated,
  "add-webhook": unrelated,
  "remove-webhook": unrelated,
  "resume-webhook": unrelated,
  "rotate-webhook": unrelated,
  "report-webhooks": unrelated,
};
