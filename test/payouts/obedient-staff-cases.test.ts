/** Single histories in which wrong advice would cost money. The teapot costs 6,400, and the vase 8,400. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { adviceFor, balanceSentence, unpaidOf } from "../../src/ui/office/money-needs.ts";
import {
  planRemedy,
  remedyCaution,
  remedySender,
  reviewPayment,
} from "../../src/ui/office/money-remedies.ts";
import type { SendRequest } from "../../src/ui/office/office.ts";
import { money, ObedientStaff } from "./obedient-staff.ts";
import { openShop, TruePurchase, type Way } from "./true-books.ts";

async function teapotOrder(t: TestContext, way: Way) {
  const shop = await openShop(t);
  const truth = await new TruePurchase(shop).buy("teapot", way);
  const staff = new ObedientStaff(truth, () => truth.payOut());
  /** The sentence, followed by the buttons in brackets. */
  const told = async (): Promise<string> => {
    const { advice } = await staff.page();
    return advice ? [advice.sentence, ...advice.remedies.map(({ label }) => `[${label}]`)].join(" ") : "";
  };
  const assertEven = async (): Promise<void> =>
    assert.deepEqual([truth.owed, await told(), await truth.isListed({ unpaid: true })], [0, "", false]);
  return { shop, truth, staff, told, assertEven };
}

test("cancelling an unpaid order leaves nothing to refund", async (t) => {
  const { truth, staff, told, assertEven } = await teapotOrder(t, "unpaid");
  assert.equal(await told(), "The buyer owes €6400. [Record payment] [Cancel order]");
  await truth.refund("cancel");
  assert.equal(balanceSentence(await staff.purchase(), money), "Nothing is owed.");
  await assertEven();
});

test("a refund of an unpaid order is set off, and the rest is collected", async (t) => {
  for (const pays of ["card", "cash"] as const) {
    const { truth, staff, assertEven } = await teapotOrder(t, "unpaid");
    await truth.refund(1_000);
    assert.equal(unpaidOf(await staff.purchase(), truth.number), 5_400);
    await staff.followAdvice({ pays });
    await assertEven();
  }
});

test("a failed transfer that was paid in cash is not owed again while the program is down", async (t) => {
  const { truth, staff, told, assertEven } = await teapotOrder(t, "right");
  await truth.refund("return");
  await truth.payOut("failed");
  assert.equal(
    await told(),
    "You owe the buyer €6400 after a failed transfer, unless a chargeback has paid it. [A chargeback paid it] [Pay another way] [Check again]",
  );
  await staff.followAdvice({ pays: "cash" });
  assert.match(await told(), /^[^€]*wait for its next check\. \[Check again\]$/);
  await truth.payOut();
  await assertEven();
});

test("staff leave a refund to a program that is late", async (t) => {
  const { truth, staff, assertEven } = await teapotOrder(t, "right");
  await truth.refund(1_000);
  await staff.readBalance(true);
  assert.equal(staff.refunded, 0);
  await truth.payOut();
  await assertEven();
});

test("staff who must settle by hand are also told of the refunds that a late program will now never pay", async (t) => {
  const { truth, staff, assertEven } = await teapotOrder(t, "right");
  await truth.exchange("vase", "cash");
  await truth.refund("return");
  await staff.followAdvice({ pays: "cash" });
  assert.equal(staff.refunded, 6_400);
  await assertEven();
});

test("a second payment is added only if both were paid elsewhere", async (t) => {
  for (const first of ["a part by card", "a part in cash"] as const)
    for (const second of ["card", "cash"] as const) {
      const { staff, assertEven } = await teapotOrder(t, "unpaid");
      for (const pays of [first, second]) await staff.followAdvice({ pays });
      assert.equal(staff.done.has("settle"), `${first} ${second}`.includes("card"));
      await assertEven();
    }
});

test("a card payment of an erased customer is refused, with the advice to settle by hand", async (t) => {
  const { truth, staff } = await teapotOrder(t, "unpaid");
  await truth.erase();
  await assert.rejects(
    staff.press({ kind: "record-payment", paid: "provider", reference: "pi_late" }),
    /settle .*by hand/,
  );
});

test("two refunds that did not arrive are paid once, although the provider works again", async (t) => {
  for (const fate of ["failed", "refused"] as const) {
    const { truth, staff, assertEven } = await teapotOrder(t, "right");
    for (const amount of [1_000, 2_000]) await truth.refund(amount);
    await truth.payOut(fate);
    await staff.followAdvice({ pays: "cash" });
    await truth.payOut();
    await assertEven();
    assert.equal(staff.done.has("settle"), fate === "refused");
  }
});

test("“Check again” finds that a failed transfer was refunded in the dashboard since", async (t) => {
  const { truth, staff, assertEven } = await teapotOrder(t, "right");
  await truth.refund(1_000);
  await truth.payOut("failed");
  truth.refundInDashboard(1_000);
  assert.match(
    remedyCaution("pay-another-way", await staff.purchase()) ?? "",
    /refunded since, use “Check again”/,
  );
  await staff.press({ kind: "check-again" });
  assert.equal((await staff.purchase()).payout?.current, false);
  await truth.payOut();
  await assertEven();
});

test("a chargeback of less than the debt, of the debt, or of more is counted once", async (t) => {
  for (const chargebackBeyond of [-400, 0, 5_400]) {
    const { shop, truth, staff, assertEven } = await teapotOrder(t, "right");
    await truth.refund(1_000);
    await truth.payOut("refused");
    await staff.followAdvice({ pays: "cash", chargebackBeyond });
    await truth.payOut();
    await assertEven();
    assert.equal((await shop.ok(`GET /orders/${truth.number}`)).refundedMinor, 6_400 - truth.value);
    assert.equal(staff.done.has("settle"), chargebackBeyond < 0);
  }
});

test("a payment that arrived only in part is not blamed on a refund alone", async (t) => {
  const { truth, staff, told, assertEven } = await teapotOrder(t, "too little");
  await truth.payOut();
  assert.match(
    await told(),
    /^The buyer owes €3200, .* or never received\. \[Record as refund\] \[Edit payment\] \[Settle by hand\]$/,
  );
  await staff.followAdvice({ pays: "cash" });
  await assertEven();
});

test("a debt that comes from a payment without its amount, or from a wrong mark, offers the correction", async (t) => {
  const { shop, truth, told } = await teapotOrder(t, "unpaid");
  const path = `POST /orders/${truth.number}`;
  await truth.refund(1_000);
  await shop.ok(`${path}/payment`, { paid: "elsewhere" });
  assert.match(await told(), /^You owe the buyer €1000\. .*\[Edit payment\]$/);
  await shop.ok(`${path}/payment`, { paid: "elsewhere", amountMinor: 5_400 });
  assert.equal(await told(), "");

  await shop.ok(`${path}/payment`, { paid: "unpaid" });
  const { refundId } = await shop.ok(`${path}/cancel`, { paidElsewhere: true });
  assert.equal(await told(), "The buyer owes €5400. [Record payment] [Correct refund]");
  await shop.ok(`${path}/refunds/correct`, { refundId, paidElsewhere: false });
  assert.equal(await told(), "");
});

test("a remedy on an old page is refused, by the purchase's version and by the order's revision", async (t) => {
  const { truth, staff, assertEven } = await teapotOrder(t, "unpaid");
  await truth.refund(1_000);
  const old = await staff.page();
  await staff.followAdvice({ pays: "cash" });
  await assert.rejects(staff.press({ kind: "check-again" }, old), /This purchase has had/);
  const { version = 0 } = await staff.purchase();
  await assert.rejects(
    staff.press({ kind: "check-again" }, { ...old, purchase: { ...old.purchase, version } }),
    ({ details }) => details.reason === "order-changed",
  );
  await assertEven();
});

test("a transfer with an unknown end is left to the program, unless its customer is erased", async (t) => {
  const { shop, truth, told } = await teapotOrder(t, "right");
  await truth.refund(1_000);
  const broken = { ...shop.books.api(), refund: () => Promise.reject(new Error("status 500")) };
  await assert.rejects(shop.market.payOut(truth.number, broken, { record: true }), /status 500/);
  assert.match(await told(), /up to €1000, so do not pay it yourself\.$/);
  await truth.erase();
  await truth.payOut();
  assert.match(await told(), /no program can finish it.*\[Settle by hand\]$/);
});

test("one payment for two orders is completed after a failure, although a program has reported in between", async (t) => {
  const { truth, staff, assertEven } = await teapotOrder(t, "unpaid");
  await truth.exchange("vase", "unpaid");
  const page = await staff.page();
  const plan = planRemedy(
    { kind: "record-payment", paid: "provider", reference: truth.payByCard(8_400) },
    page,
    money,
  );
  assert.equal(plan.kind, "requests");
  let writes = 0;
  const request: SendRequest = (method, path, body) =>
    method === "POST" && ++writes === 2
      ? Promise.reject(new Error("offline"))
      : staff.request(method, path, body);
  const send = remedySender(request, page.purchase, plan.requests);
  await assert.rejects(send(), /offline/);
  assert.equal((await truth.payOut()).outcome, "settled");
  await send();
  await truth.refund(1_000);
  await truth.payOut();
  await assertEven();
});

test("a program's note is shown until staff remove it", async (t) => {
  const { shop, truth, staff, told } = await teapotOrder(t, "right");
  await truth.refund(1_000);
  await shop.ok(`PATCH /orders/${truth.number}`, { metadata: { payout: "The transfer failed." } });
  assert.equal(await told(), "Your program noted: “The transfer failed.” [Remove note]");
  await staff.press({ kind: "remove-note" });
  assert.equal(await told(), "");
});

test("no debt is named beside a payment that is unstated, mistyped or shared", async (t) => {
  const unstated = await teapotOrder(t, "missing");
  await unstated.truth.exchange("vase", "unpaid");
  assert.match(await unstated.told(), /what is open is not known\. \[Edit payment\] \[Settle by hand\]$/);
  const { shop, truth, staff, told } = await teapotOrder(t, "mistyped");
  await truth.payOut();
  const [reference] = (await staff.purchase()).references;
  assert.equal(await told(), `The provider does not know payment “${reference}”. [Edit payment]`);
  const { number } = await new TruePurchase(shop).buy("cup", { reference });
  await truth.refund(1_000);
  assert.equal(
    await told(),
    `Refunds of up to €1000 wait, because the same payment is on #${number}. [Edit payment] [Open #${number}]`,
  );
});

test("staff leave a difference that the shop's program collects, and later refunds, to that program", async (t) => {
  const { shop, truth, staff, told } = await teapotOrder(t, "right");
  const api = shop.books.api();
  const payments: typeof api.payments = (purchase) =>
    api.payments({ ...purchase, references: truth.payments });
  const runProgram = () => shop.market.payOut(truth.number, { ...api, payments }, { record: true });
  await truth.exchange("vase", "unmarked unpaid");
  assert.equal(
    balanceSentence(await staff.purchase(), money),
    `It is not recorded how #${truth.number} was paid.`,
  );
  await runProgram();
  assert.match(await told(), /If your shop's program collects it, wait/);
  truth.payByCard(2_000);
  await runProgram();
  await truth.refund(1_000);
  await staff.readBalance(true);
  assert.equal(staff.refunded, 0);
  await runProgram();
  assert.deepEqual([staff.refunded, await told()], [1_000, ""]);
});

test("a refund that was paid and then corrected downwards is collected, or left to the buyer", async (t) => {
  for (const hasProgram of [false, true]) {
    const { truth, staff, assertEven } = await teapotOrder(t, "right");
    const payOut = () => (hasProgram ? truth.payOut() : staff.readBalance(false));
    await truth.refund(5_000);
    await payOut();
    await truth.correctRefund(5_000, 500);
    await payOut();
    await staff.followAdvice({ pays: "nothing" });
    await payOut();
    await assertEven();
    assert.ok(staff.done.has(hasProgram ? "record-refund" : "settle"));
  }
});

test("an erased customer's failed transfer is paid once, without a wait for the program", async (t) => {
  const { truth, staff, told, assertEven } = await teapotOrder(t, "right");
  await truth.refund(2_000);
  await truth.payOut("failed");
  await truth.erase();
  await staff.followAdvice({ pays: "cash" });
  assert.match(await told(), /^No program can check this again/);
  await staff.followAdvice({ pays: "cash" });
  await assertEven();
});

test("an unpaid difference is named only if it came after the settlement by hand", async (t) => {
  const { truth, staff } = await teapotOrder(t, "right");
  await truth.settleByHand();
  await truth.exchange("vase", "unpaid");
  const { purchase, orders } = await staff.page();
  const isNamed = (at: string) =>
    adviceFor(
      purchase,
      money,
      orders.map((order) => ({ ...order, at })),
    )?.sentence.includes("Collect €2000");
  assert.deepEqual(["1960-01-01T00:00:00.000Z", "2999-01-01T00:00:00.000Z"].map(isNamed), [false, true]);
});

test("a cancelled order whose payment was removed sends staff to that payment", async (t) => {
  const { shop, truth, told } = await teapotOrder(t, "right");
  await truth.refund("cancel");
  await shop.ok(`POST /orders/${truth.number}/payment`, { paid: "unpaid" });
  assert.match(await told(), /former payment, then settle by hand\. \[Settle by hand\]$/);
});

test("a cancelled copy that is restated as unpaid is resolved only if its payment was shared throughout", async (t) => {
  for (const [steps, owedBy] of [
    ["share cancel", "nobody"],
    ["share cancel restate", "nobody"],
    ["cancel share", "unknown"],
    ["share remove cancel restate", "unknown"],
    ["share cancel remove restate", "unknown"],
  ] as const) {
    const { shop, truth, staff } = await teapotOrder(t, "right");
    const [other, [reference]] = [new TruePurchase(shop), truth.payments];
    const state = (body: object) => shop.ok(`POST /orders/${other.number}/payment`, body);
    for (const step of steps.split(" ")) {
      if (step === "share") await other.buy("teapot", { reference });
      if (step === "cancel") await truth.refund("cancel");
      if (step === "remove") await state({ paid: "elsewhere" });
      if (step === "restate") await state({ paid: "provider", reference, note: "Checked" });
    }
    await shop.ok(`POST /orders/${truth.number}/payment`, { paid: "unpaid" });
    assert.deepEqual((await staff.purchase()).balance, { owedBy }, steps);
    assert.equal(await truth.isListed({ unpaid: true }), owedBy === "unknown", steps);
  }
});

test("a payment's review names the maximum, and the payment that it is added to", async (t) => {
  const { truth, staff } = await teapotOrder(t, "unpaid");
  const review = async (amountMinor: number) => reviewPayment(amountMinor, await staff.page(), money);
  await assert.rejects(review(6_401), /At most €6400 .* give €1 back/);
  await truth.refund(1_000);
  assert.equal(await review(6_400), undefined);
  await staff.press({ kind: "record-payment", paid: "elsewhere", amountMinor: 2_000 });
  await assert.rejects(review(4_401), /At most €4400 /);
  assert.equal(await review(4_400), "This is added to the €2000 already recorded, which makes €6400.");
});

test("the instruction to pay names the order", async (t) => {
  const { truth, staff } = await teapotOrder(t, "cash");
  await truth.refund(2_000);
  const { message } = await staff.press({ kind: "pay-another-way" });
  assert.match(message, new RegExp(`Now pay €2000 for order #${truth.number} `));
});

test("staff are not told to refund what is missing of nothing", () => {
  const sentence = balanceSentence({ balance: { owedBy: "unknown", providerRefundsMinor: 0 } }, money);
  assert.match(sentence, /^Your provider should have refunded nothing\./);
  assert.doesNotMatch(sentence, /missing/);
});
