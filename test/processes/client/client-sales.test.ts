/**
 * Tests the client library's methods for sales, waiting lists, payments and live stock, against a real `shop` market.
 */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { findItemsSafeToOrder } from "../../../lab/console/items-safe-to-order.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import {
  BazaarClient,
  type Change,
  type ClientOptions,
  type Hold,
  type Payment,
  type QueueReply,
  signBuyerToken,
} from "../../../src/client/index.ts";
import { registerCleanup, shareMarket } from "../market.test-support.ts";

const operatorToken = "the-operator's-token";
const market = shareMarket({
  orders: 1,
  catalogs: 0,
  frontends: 1,
  definition: {
    name: "shoes",
    resource: "shoes",
    currency: "EUR",
    items: [{ name: "Lace", price: 1, quantity: 9 }],
  },
  words: ["--access", "shop"],
  environment: { BAZAAR_TOKEN: operatorToken },
});

function createClient(t: TestContext, options: Partial<ClientOptions>): BazaarClient {
  const client = new BazaarClient({ url: market().url, ...options });
  registerCleanup(t, () => client.close());
  return client;
}

/**
 * Creates an API key called `name`, and returns clients for the operator, the shop's server and its buyers. `feed`
 * returns the changes made since then.
 */
async function createShopClients(t: TestContext, name: string) {
  const admin = createClient(t, { token: operatorToken });
  const added = await admin.addKey({ name, scopes: ["checkout"] });
  assert.ok(added.kind === "added");
  const { secret, apiKey } = added;
  return {
    admin,
    server: createClient(t, { token: secret }),
    buyer: (customer: string, options: Partial<ClientOptions> = {}) =>
      createClient(t, { token: () => signBuyerToken({ secret, customer }), ...options }),
    feed: async (kinds: RegExp): Promise<Change[]> =>
      (await admin.changes({ after: apiKey.id })).changes.filter(({ kind }) => kinds.test(kind)),
  };
}

const paymentForHold = ({ totalMinor, version = 1 }: Hold, reference: string): Payment => ({
  reference,
  totalMinor,
  version,
});

test("a buyer's waiting-room ticket and live stock stream still work after the front-end crashes and restarts", async (t) => {
  const { admin, server, buyer, feed } = await createShopClients(t, "sale");
  const options = { size: "42" };
  await admin.addItem({ name: "Boot 42", product: "Boot", options, priceMinor: 900, quantity: 3 });
  const name = "autumn drop";
  assert.partialDeepStrictEqual(await admin.addSale({ name, products: ["Boot"] }), {
    sale: { name, products: ["Boot"], items: [] },
  });
  assert.partialDeepStrictEqual(await admin.pauseSale(name), { sale: { status: "paused" } });
  assert.deepEqual(
    (await findItemsSafeToOrder({ url: market().url, token: operatorToken })).items.map((item) => item.name),
    ["Lace"],
  );
  const ada = buyer("ada", { deadlineMs: 1_500 });
  const boot = { name: "Boot 42", quantity: 1 };
  assert.partialDeepStrictEqual(await buyer("ada").hold(boot), {
    reason: "not-admitted",
    sale: name,
    why: "no-ticket",
  });
  const live = createClient(t, {}).liveStock({ product: "Boot" });
  assert.deepEqual((await live.next()).value.items, [{ name: "Boot 42", available: 3, held: 0, options }]);

  const first = await buyer("ada").queue(name);
  assert.ok(first.kind === "waiting");
  const replies: QueueReply[] = [];
  const interruptions: unknown[] = [];
  const waited = ada.waitInQueue(name, {
    ticket: first.ticket,
    onProgress: (reply) => void replies.push(reply),
    onInterruption: (failure) => void interruptions.push(failure),
  });
  await market().killAndKeepDown("frontend-1");
  await eventually("an interruption", () => interruptions.length > 0);
  await market().start("frontend-1");
  await admin.resumeSale(name);
  const turn = await waited;
  assert.partialDeepStrictEqual(turn, { kind: "admitted", ticket: first.ticket });
  assert.ok(replies.every(({ ticket }) => ticket === first.ticket));

  const { ticket } = first;
  assert.partialDeepStrictEqual(await buyer("bob").queue(name, { ticket }), { reason: "invalid-ticket" });
  const held = await buyer("ada").hold({ ...boot, ticket });
  assert.ok(held.kind === "held");
  assert.equal(
    (await buyer("ada").changeHold(held.hold.id, { lines: [{ ...boot, quantity: 2 }], ticket })).kind,
    "held",
  );
  const used = { reason: "not-admitted", why: "used" };
  assert.partialDeepStrictEqual(await server.order({ ...boot, customer: "ada", ticket }), used);
  assert.partialDeepStrictEqual(await server.batch([{ ...boot, customer: "ada", ticket }]), {
    results: [used],
  });
  for await (const { items } of live) if (items[0]?.held === 2) break;

  assert.partialDeepStrictEqual(await admin.sales(), [{ name, status: "open", buyers: 1 }]);
  assert.partialDeepStrictEqual(await admin.sale(name), { sale: { available: 1, held: 2 } });
  assert.equal((await admin.sale("none")).kind, "missing");
  assert.partialDeepStrictEqual(await server.waitInQueue("none", { customer: "ada" }), {
    reason: "sale-not-found",
  });
  assert.partialDeepStrictEqual(await admin.endSale(name), { sale: { status: "ended" } });
  assert.partialDeepStrictEqual((await feed(/^sale-/)).at(-1), { sale: { name, status: "ended" } });
});

test("a restocked unit is offered to the first customer who is still on the waiting list", async (t) => {
  const { admin, buyer, feed } = await createShopClients(t, "list");
  const name = "Clog";
  await admin.addItem({ name, priceMinor: 500, quantity: 0 });
  const [ada, bob] = [buyer("ada"), buyer("bob")];
  const [first, second] = [await ada.joinWaitingList({ name }), await bob.joinWaitingList({ name })];
  assert.ok(first.kind === "joined" && second.kind === "joined");
  assert.partialDeepStrictEqual(await ada.joinWaitingList({ name }), { reason: "already-waiting" });
  const customers: unknown[] = [];
  for await (const { customer } of admin.eachWaitingListEntry({ name, limit: 1 })) customers.push(customer);
  assert.deepEqual(customers, ["ada", "bob"]);
  assert.partialDeepStrictEqual(await ada.leaveWaitingList(first.entry.id), { entry: { status: "left" } });
  assert.equal((await ada.waitingListEntry(first.entry.id)).kind, "missing");
  const { id } = second.entry;
  assert.partialDeepStrictEqual(await bob.waitingListEntry(id), { kind: "waiting", entry: { place: 1 } });
  await admin.changeItem(name, { delta: 1 });
  assert.partialDeepStrictEqual(await bob.waitingListEntry(id), {
    kind: "offered",
    hold: { id, offer: true },
  });
  assert.partialDeepStrictEqual(await feed(/^waiting-list-|^hold-offered/), [
    { kind: "waiting-list-joined", entry: { name, customer: "ada" } },
    { kind: "waiting-list-joined", entry: { id } },
    { kind: "waiting-list-left", entry: { id: first.entry.id } },
    { kind: "hold-offered", hold: { id, customer: "bob" } },
  ]);
});

test("settling a payment yields exactly one order or one refund, even when it is repeated with different idempotency keys", async (t) => {
  const { admin, server, feed } = await createShopClients(t, "pay");
  await admin.addItem({ name: "Sandal", priceMinor: 700, quantity: 1 });
  const endedHold = async (customer: string): Promise<Hold> => {
    const held = await server.hold({ name: "Sandal", quantity: 1, customer });
    assert.ok(held.kind === "held");
    await server.releaseHold(held.hold.id);
    return held.hold;
  };
  const settles = async (hold: Hold, payment: Payment, expected: object): Promise<void> => {
    for (const key of [`key-${payment.reference}`, `key-${payment.reference}`, undefined])
      assert.partialDeepStrictEqual(await server.settlePayment(hold.id, payment, key), expected);
  };
  const refund = (cause: string): object => ({ outcome: "refund", cause });
  const [eve, joe] = [await endedHold("eve"), await endedHold("joe")];
  await settles(eve, { ...paymentForHold(eve, "short"), totalMinor: 699 }, refund("hold-changed"));
  await settles(eve, paymentForHold(eve, "first"), {
    outcome: "ordered",
    order: { reference: "first", totalMinor: 700 },
  });
  await settles(eve, paymentForHold(eve, "second"), refund("paid-twice"));
  await settles(joe, paymentForHold(joe, "late"), refund("insufficient-stock"));
  await admin.changeItem("Sandal", { delta: 1 });
  await settles(joe, paymentForHold(joe, "late"), refund("insufficient-stock"));
  assert.partialDeepStrictEqual(await server.holdById(joe.id), { hold: { refundDue: true } });
  const [retaken, due, ...others] = await feed(/^hold-retaken|^refund-due/);
  assert.partialDeepStrictEqual(retaken, { kind: "hold-retaken", hold: { id: eve.id } });
  assert.partialDeepStrictEqual(due, {
    kind: "refund-due",
    hold: { id: joe.id },
    cause: "insufficient-stock",
  });
  assert.deepEqual(others, []);

  assert.partialDeepStrictEqual(await feed(/^payment-refused/), [
    { reference: "short", cause: "hold-changed" },
    { reference: "second", cause: "paid-twice" },
  ]);
  const repeated = await server.settlePayment(eve.id, { ...paymentForHold(eve, "first"), totalMinor: 1 });
  assert.ok(repeated.outcome === "ordered");
  await server.cancelOrder(repeated.order.number);
  await settles(eve, paymentForHold(eve, "first"), { outcome: "ordered", order: { status: "cancelled" } });

  const undecided = { code: "undecided" };
  await assert.rejects(server.settlePayment("0".repeat(32), paymentForHold(eve, "first")), {
    ...undecided,
    status: 404,
  });
  const basket = await server.hold({ name: "Sandal", quantity: 1, reference: "basket" });
  assert.ok(basket.kind === "held");
  await server.confirmHold(basket.hold.id);
  await assert.rejects(server.settlePayment(basket.hold.id, paymentForHold(basket.hold, "only")), undecided);
  await admin.forgetCustomer("eve", { force: true });
  for (const key of ["key-first", undefined])
    await assert.rejects(server.settlePayment(eve.id, paymentForHold(eve, "first"), key), undecided);
});
