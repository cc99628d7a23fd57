import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import type { FakeAnswer, Fault } from "./fake-http.test-support.ts";
import type { Payment } from "./sale-types.ts";
import { okAnswer, refusalAnswer, startScriptedClient } from "./scripted.test-support.ts";

const payment: Payment = { reference: "pay-1", totalMinor: 900, version: 2 };
const order = { number: 7, type: "buy", status: "filled", lines: [], totalMinor: 900, currency: "EUR" };

test("`settlePayment` sends the payment's amount and hold version, retries after a 503, and returns the order", async (t) => {
  const { client, requests, bodies } = await startScriptedClient(t, [
    refusalAnswer(503, "hold-unloaded"),
    okAnswer({ ...order, reference: "pay-1" }),
  ]);
  assert.partialDeepStrictEqual(await client.settlePayment("h", payment, "k"), {
    outcome: "ordered",
    order: { number: 7 },
  });
  assert.deepEqual(bodies.at(-1), { ifExpired: "retake", ...payment });
  assert.partialDeepStrictEqual(requests, Array(2).fill({ path: "/api/holds/h/confirm", key: "k" }));
});

test("`settlePayment` can be called with a hold's own fields without a type cast", async (t) => {
  const held = okAnswer({ ...order, id: "h", status: "active", version: 2, at: "", expiresAt: "" });
  const { client, bodies } = await startScriptedClient(t, [held, okAnswer({ ...order, reference: "pay-1" })]);
  const result = await client.hold({ name: "Tea", quantity: 1 });
  assert(result.kind === "held");
  const { hold } = result;
  await client.settlePayment(hold.id, { ...hold, reference: "pay-1" });
  await client.settlePayment(hold.id, { reference: "pay-1", totalMinor: 900, version: hold.version });
  assert.deepEqual(bodies.slice(1), Array(2).fill({ ifExpired: "retake", ...payment }));
  // @ts-expect-error: the version was forgotten
  await assert.rejects(client.settlePayment(hold.id, { reference: "pay-1", totalMinor: 900 }), TypeError);
});

test("a repeated `hold` whose hold has ended is a refusal, so that nobody is charged for it", async (t) => {
  const hold = { ...order, id: "h", version: 1, at: "", expiresAt: "" };
  const answers = [
    okAnswer({ ...hold, status: "expired" }),
    okAnswer({ ...hold, status: "confirmed", order: 7 }),
  ];
  const { client } = await startScriptedClient(t, answers);
  const reserve = () => client.hold({ name: "Tea", quantity: 1 }, "basket-1");
  assert.partialDeepStrictEqual(await reserve(), { kind: "refused", reason: "hold-expired" });
  assert.partialDeepStrictEqual(await reserve(), { kind: "refused", reason: "hold-confirmed", order: 7 });
});

test("`settlePayment` reports success even if the service has normalised the payment reference to Unicode NFC", async (t) => {
  const { client } = await startScriptedClient(t, [okAnswer({ ...order, reference: "caf\u00e9" })]);
  assert.equal((await client.settlePayment("h", { ...payment, reference: "cafe\u0301" })).outcome, "ordered");
});

test("`settlePayment` reports a refund when the service refuses with `hold-changed` or `refund-due`", async (t) => {
  const causes: Readonly<Record<string, FakeAnswer>> = {
    "hold-changed": refusalAnswer(409, "hold-changed", { version: 3 }),
    "insufficient-stock": refusalAnswer(409, "refund-due", { cause: "insufficient-stock" }),
  };
  const { client } = await startScriptedClient(t, Object.values(causes));
  for (const cause of Object.keys(causes))
    assert.deepEqual(await client.settlePayment("h", payment), { outcome: "refund", cause });
});

test("`settlePayment` reports `paid-twice` only if the service confirms that another payment settled the hold", async (t) => {
  const other = okAnswer({ ...order, reference: "pay-0" });
  const hold = { ...order, id: "h", status: "confirmed", version: 2, at: "", expiresAt: "" };
  const lookups = [
    okAnswer({ ...hold, settled: true }),
    okAnswer(hold),
    refusalAnswer(404, "hold-not-found"),
  ];
  const { client } = await startScriptedClient(
    t,
    lookups.flatMap((lookup) => [other, lookup]),
  );
  assert.deepEqual(await client.settlePayment("h", payment), { outcome: "refund", cause: "paid-twice" });
  for (const _ of lookups.slice(1))
    await assert.rejects(client.settlePayment("h", payment), { code: "undecided" });
});

test("`settlePayment` throws unless the reply says either that the payment created an order or that it must be refunded", async (t) => {
  const cases: readonly (readonly [FakeAnswer, string])[] = [
    [okAnswer(order), "undecided"],
    [refusalAnswer(404, "hold-not-found"), "undecided"],
    [refusalAnswer(409, "too-many-payments"), "undecided"],
    [refusalAnswer(409, "shipped-before-restore", { order: 7 }), "undecided"],
    [refusalAnswer(409, "hold-expired"), "undecided"],
    [refusalAnswer(400, "invalid-request"), "undecided"],
    [refusalAnswer(422, "idempotency-key-reused"), "undecided"],
    [refusalAnswer(422, "idempotency-key-expired"), "outcome-unknown"],
    [refusalAnswer(404, "not-found"), "bad-reply"],
    [refusalAnswer(403, "forbidden"), "not-authorised"],
    [refusalAnswer(500, "refund-due"), "bad-reply"],
    [{ status: 409, body: "<h1>refund-due</h1>" }, "bad-reply"],
  ];
  const { client } = await startScriptedClient(
    t,
    cases.map(([answer]) => answer),
  );
  for (const [answer, code] of cases)
    await assert.rejects(client.settlePayment("h", payment), { code }, JSON.stringify(answer));
});

test("`settlePayment` throws during an outage instead of reporting a refund", async (t) => {
  const outages: readonly (FakeAnswer | Fault)[] = [
    refusalAnswer(503, "unavailable"),
    refusalAnswer(504, "timeout"),
    { kind: "drop-after" },
  ];
  for (const outage of outages) {
    const { client } = await startScriptedClient(t, [outage], { deadlineMs: 20 });
    await assert.rejects(client.settlePayment("h", payment), { code: /^(unreachable|outcome-unknown)$/ });
  }
});

test("`settlePayment` throws a TypeError and sends nothing if the payment lacks its reference, amount or version", async (t) => {
  const { client, requests } = await startScriptedClient(t, [okAnswer(order)]);
  for (const name of Object.keys(payment))
    for (const value of [undefined, "", Number.NaN])
      await assert.rejects(client.settlePayment("h", { ...payment, [name]: value }), {
        name: "TypeError",
        message: new RegExp(`needs "${name}"`),
      });
  assert.equal(requests.length, 0);
});

test("a logged failure shows nothing of the order that is its `cause`", async (t) => {
  const { client } = await startScriptedClient(t, [okAnswer({ ...order, customer: "ada@example.com" })]);
  await assert.rejects(client.settlePayment("h", payment), (failure: Error) => {
    assert.doesNotMatch(inspect(failure, { depth: null }), /ada@/);
    return inspect(failure.cause).includes("ada@");
  });
});
