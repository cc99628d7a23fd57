/** Refusals of new orders, holds, waiting lists and sales. */
import assert from "node:assert/strict";
import { addKey, buyerTokenHeaders } from "../../src/api/routes/access/access.test-support.ts";
import { stocks } from "../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { type Attempt, farFuture } from "./attempt.ts";
import { after, type Cases, corrected, repeat, type Steps, unblocked, wrongParameter } from "./case.ts";

const unknownId = "0".repeat(32);

export const askForFewer = (quantity: number, says: RegExp): Steps =>
  corrected(
    (a) => a.units(quantity),
    says,
    (a, allowed) => a.units(allowed),
  );

/** Opens a sale, and calls as a stranger, because an administrator needs no ticket. */
async function openSale(a: Attempt, fields?: object): Promise<void> {
  await a.addSale(fields);
  a.caller = {};
}

const admit = async (a: Attempt): Promise<string> =>
  (await a.ok(`POST /sales/${a.name}/admissions`, { customer: a.name })).ticket;

const endSale = (a: Attempt, name = a.name): Promise<unknown> => a.ok(`POST /sales/${name}/end`);

async function recreateSale(a: Attempt, fields?: object): Promise<void> {
  await endSale(a);
  await a.addSale(fields);
}

/** Returns the path of the hold that the request is about. For an exchange, it gets an offer from a waiting list. */
async function holdOf(a: Attempt): Promise<string> {
  if (!a.route.endsWith("exchange")) return `/holds/${a.parameter}`;
  await a.editItem({ delta: -10 });
  const { id } = await a.ok("POST /waiting-list", {
    name: a.name,
    quantity: 2,
    customer: a.name,
    expiresIn: 60,
  });
  await a.editItem({ delta: 10 });
  Object.assign(a.body, { offer: id });
  return `/holds/${id}`;
}

const holdAllUnits = (a: Attempt): Promise<unknown> =>
  a.ok("POST /holds", { name: a.route.endsWith("exchange") ? a.name : a.bought, quantity: 10 });

const payment = (reference: string) => ({ reference, ifExpired: "retake" });

export const purchaseCases: Cases = {
  "item-retired": unblocked(
    (a) => a.editItem({ retired: true }),
    /no longer sold/,
    (a) => a.editItem({ retired: null }),
  ),
  "not-on-sale": unblocked(
    (a) => a.editItem({ availableFrom: new Date(a.world.market.wallClock + 2_000) }),
    /Its sale is from (\S+Z)/,
    ({ world: { market } }, from) => market.tick((Date.parse(from) - market.wallClock) / 1_000),
  ),
  "customer-limit": after((a) => a.editItem({ maxPerCustomer: 1 }), askForFewer(2, /can have (\d+) more/)),
  "customer-required on waiting-list": "An entry without a customer is malformed.",
  "customer-required on PATCH": async (a) => {
    a.parameter = (await a.ok("POST /holds", { name: a.bought, quantity: 1 })).id;
    await a.editItem({ maxPerCustomer: 2 });
    await a.refused(/make a new hold for this item/);
    await a.ok("POST /holds", { ...a.units(2), customer: a.name });
  },
  "customer-required": async (a) => {
    a.parameter = (await a.ok("POST /orders", a.units(1))).number;
    await a.editItem({ maxPerCustomer: 2 });
    await a.refused(/Add the customer field/, { customer: undefined });
    await a.retry({ customer: a.name });
  },
  "price-changed": corrected(
    (a) => a.units(1, { maxPriceMinor: 99 }),
    /costs (\S+) USD/,
    (a, price) => a.units(1, { maxPriceMinor: 100 * Number(price) }),
  ),
  "invalid-adjustments": corrected(
    () => ({ adjustments: [{ kind: "tax", amountMinor: 1, line: 1 }] }),
    /Lines count from 0.*correct the adjustments/,
    () => ({ adjustments: [{ kind: "tax", amountMinor: 1, line: 0 }] }),
  ),
  "side-not-allowed on holds|exchange":
    "These requests always buy, so none can succeed in a market that refuses that.",
  "side-not-allowed": {
    market: { definition: { ...stocks, sides: ["buy"] } },
    async steps(a) {
      await a.refused(/no orders of type sell/, { type: "sell" });
      await a.ok(a.route, a.validBody());
    },
  },
  "shipped-before-restore on orders$|exchange|confirm": "Needs a restore, and advises reading its files.",

  "hold-not-found on exchange": corrected(
    () => ({ offer: unknownId }),
    /no such hold/,
    () => ({ offer: undefined }),
  ),
  "hold-not-found on forget": async (a) => {
    await a.refused(/no such hold/, { customer: undefined, hold: unknownId });
    await a.retry({ hold: (await a.ok("POST /holds", a.units(1))).id });
  },
  "hold-not-found on ^POST /holds$":
    "Needs a repeated request for a hold that ended under rules before version 8.",
  "hold-not-found": wrongParameter(unknownId, /no such hold/),
  "hold-expired": async (a) => {
    await holdOf(a);
    a.world.market.tick(602);
    await a.refused(/back in stock.*If the buyer still wants them, make a new hold/);
    await holdAllUnits(a);
  },
  "hold-released": async (a) => {
    await a.ok(`DELETE ${await holdOf(a)}`);
    await a.refused(/back in stock or written off/);
    await holdAllUnits(a);
  },
  "hold-confirmed": async (a) => {
    const { number } = await a.ok(`POST ${await holdOf(a)}/confirm`);
    assert.equal(await a.refused(/as order (\d+)/), `${number}`);
  },
  "hold-changed": async (a) => {
    const isRelease = a.route.endsWith("/release");
    const { id, version } = await (isRelease ? a.ok("POST /holds", a.units(2)) : a.ok("GET /holds/:id"));
    const selection = isRelease && { ids: [id] };
    await a.refused(/read the hold, and send its version/, { ...selection, version: 9 });
    await a.retry({ ...selection, version });
  },
  "hold-too-long": corrected(
    (a) => ({ expiresIn: 7_200, ...(a.route.startsWith("PATCH") && { lines: undefined }) }),
    /for (\d+) seconds from now/,
    (_, seconds) => ({ expiresIn: Number(seconds) }),
  ),
  "hold-too-large": { market: { unitsPerHold: 5 }, steps: askForFewer(6, /can have (\d+) units/) },
  "hold-cannot-grow": {
    market: { token: "the-shop-s-token" },
    async steps(a) {
      await a.ok(a.route, { expiresIn: 3_600 });
      a.caller = {};
      await a.refused(/Put the additional units into a new hold/);
      await a.ok("POST /holds", a.units(2), a.caller);
    },
  },
  "too-many-holds": {
    market: {},
    async steps(a) {
      a.world.market.overrideRules({ activeHoldLinesMax: 1 });
      await a.refused(/order without a hold/, {
        lines: [a.name, "FishCo"].map((name) => ({ name, quantity: 1 })),
      });
      await a.ok("POST /orders", a.body);
    },
  },
  "hold-unloaded on confirm": "A race between a command and the store, which the fake replica does not have.",
  "buyer-limit": {
    market: { config: { access: "shop", run: 1 } },
    async steps(a) {
      a.caller = await buyerTokenHeaders(await addKey(a.world, "checkout"), a.name);
      if (a.route.includes("holds")) await a.editItem({ delta: 90 });
      if (a.route.startsWith("PATCH")) {
        await a.ok("DELETE /holds/:id");
        a.parameter = (await a.ok("POST /holds", a.units(1), a.caller)).id;
      }
      await askForFewer(100, /(\d+) units at once.*Ask for fewer/)(a);
    },
  },
  "refund-due": async (a) => {
    const hold = await holdOf(a);
    if (a.route.endsWith("exchange"))
      await a.send(`POST ${hold}/confirm`, { ...payment("late"), totalMinor: 1 });
    else {
      await a.ok(`DELETE ${hold}`);
      await holdAllUnits(a);
      a.body = payment("late");
    }
    const orders = a.world.market.orders.length;
    await a.refused(/This is final, so refund/, { reference: "late" });
    await a.ok(`PATCH /stocks/${a.bought}`, { delta: 4 });
    await a.send(`POST ${hold}/confirm`, payment("late"));
    assert.equal(a.world.market.orders.length, orders, "a refunded payment became an order");
  },
  "payment-in-doubt": async (a) => {
    await a.ok(a.route, { reference: "basket" });
    a.body = payment("only");
    await a.ok(await a.refused(/id to (POST \S+),/), { paid: "provider", reference: "only" });
    await a.retry();
  },
  "too-many-payments": async (a) => {
    await repeat(17, (i) => a.send(a.route, payment(`${i}`)));
    await a.refused(/Nothing was decided/, payment("last"));
    assert.equal((await a.ok("GET /orders", { customer: a.name })).length, 1);
  },
  "offer-mismatch": async (a) => {
    const offer = await holdOf(a);
    await a.refused(/Compare the offer's customer, items, quantities/, a.units(1));
    await a.retry(a.units((await a.ok(`GET ${offer}`)).lines[0].quantity));
  },

  "item-available": async (a) => {
    await a.editItem({ delta: 4 });
    await a.refused(/Order it, or make a hold/);
    for (const request of ["POST /orders", "POST /holds"]) await a.ok(request, a.body);
  },
  "already-waiting": async (a) => {
    await a.ok(a.route, a.body);
    assert.equal((await a.ok(await a.refused(/(GET \S+) and/), { customer: a.name })).length, 1);
  },
  "waiting-list-full": {
    isLong: true,
    steps: unblocked(
      (a) =>
        repeat(50, async (i) => {
          const { name } = await a.addItem(a.unused + i, { quantity: 0 });
          a.parameter = (await a.ok(a.route, { name, customer: a.name })).id;
        }),
      /Leave another list first, with (DELETE \S+)\./,
      (a, request) => a.ok(request),
    ),
  },
  "entry-not-found on DELETE": async (a) => {
    await a.editItem({ delta: 1 });
    await a.refused(/release the hold with the same id/);
    await a.ok("DELETE /holds/:id");
  },
  "entry-not-found": wrongParameter(unknownId, /no such waiting-list entry/),

  "not-admitted": async (a) => {
    await openSale(a);
    await a.refused(/send the ticket with this request/);
    await a.retry({ ticket: await admit(a) });
  },
  "invalid-ticket on queue": corrected(
    () => ({ ticket: "cut" }),
    /join the queue without one/,
    () => ({ ticket: undefined }),
  ),
  "invalid-ticket": async (a) => {
    await openSale(a);
    const issued = await admit(a);
    const sent = (ticket: string) =>
      a.route.endsWith("batch") ? { orders: [{ ...a.units(1), customer: a.name, ticket }] } : { ticket };
    await a.refused(/Send it exactly as it came/, sent(issued.slice(0, -4)));
    await a.retry(sent(issued));
  },
  "admission-limit": async (a) => {
    await openSale(a, { unitsPerBuyer: 1 });
    await a.retry(
      a.units(await a.refused(/at most (\d+).*fewer with the same ticket/, { ticket: await admit(a) })),
    );
  },
  "no-units-per-buyer on POST": corrected(
    () => ({ pacing: "scarcest" }),
    /create the sale with unitsPerBuyer/,
    () => ({ unitsPerBuyer: 1 }),
  ),
  "no-units-per-buyer": async (a) => {
    await a.refused(/with unitsPerBuyer; if it is running, end it first/, {
      pacing: "scarcest",
      opensAt: undefined,
    });
    await recreateSale(a, { unitsPerBuyer: 1 });
    await a.retry();
  },
  "opening-passed": corrected(
    () => ({ opensAt: "2020-01-01T00:00:00Z" }),
    /leave it out to open the sale now/,
    () => ({ opensAt: undefined }),
  ),
  "sale-exists": unblocked((a) => a.addSale(), /sale "(.+)" already.*end it/, endSale),
  "sale-overlaps": unblocked((a) => a.addSale({ name: a.unused }), /the sale "(.+)". End that sale/, endSale),
  "too-many-sales": {
    market: {},
    isLong: true,
    steps: unblocked(
      (a) =>
        repeat(100, async (i) =>
          a.addSale({ name: `sale${i}`, items: [(await a.addItem(`item${i}`)).name] }),
        ),
      /End one first/,
      (a) => endSale(a, "sale1"),
    ),
  },
  "sale-not-found": wrongParameter("nothing", /(GET \S+) and/, "name"),
  "sale-opened": async (a) => {
    await recreateSale(a);
    await a.refused(/Pause it/);
    await a.ok("POST /sales/:name/pause");
  },
  "sale-paused": unblocked(
    (a) => a.ok("POST /sales/:name/pause"),
    /Resume it/,
    (a) => a.ok("POST /sales/:name/resume"),
  ),
  "no-presale": unblocked(
    (a) => recreateSale(a, { presale: false }),
    /end the sale and create it again with "presale": true/,
    (a) => recreateSale(a),
  ),
  "sale-ended on end$": "Ending a sale again succeeds.",
  "sale-ended": unblocked(endSale, /Create a new one; it may have the same name/, (a) =>
    a.addSale({ opensAt: farFuture }),
  ),
  "too-many-admissions on admissions": "Takes 250,000 admissions.",
};
