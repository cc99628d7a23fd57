/** Single histories in which wrong advice would cost money. The teapot costs 6,400, and the vase 8,400. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { balanceSentence, transferCaution, unpaidOf } from "../../src/ui/office/money-needs.ts";
import { previewMovement } from "../../src/ui/office/record-money.ts";
import { money, ObedientStaff } from "./obedient-staff.ts";
import { openShop, TruePurchase, type Way } from "./true-books.ts";

async function teapotOrder(t: TestContext, way: Way, hasProgram = true) {
  const shop = await openShop(t);
  const truth = await new TruePurchase(shop).buy("teapot", way);
  const staff = new ObedientStaff(truth, hasProgram);
  /** The sentence, followed by the buttons in brackets. */
  const told = async (): Promise<string> => {
    const { advice } = await staff.page();
    return advice ? [advice.sentence, ...advice.remedies.map(({ label }) => `[${label}]`)].join(" ") : "";
  };
  const assertEven = async (): Promise<void> =>
    assert.deepEqual(
      [truth.owed, await told(), await truth.isListed(), staff.done.has("settle")],
      [0, "", false, false],
    );
  return { shop, truth, staff, told, assertEven };
}

test("cancelling an unpaid order leaves nothing to refund", async (t) => {
  const { truth, staff, told, assertEven } = await teapotOrder(t, "unpaid");
  assert.equal(await told(), "The buyer owes €6400. [Record money] [Cancel order]");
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
    "You owe the buyer €6400 after a failed transfer, unless a chargeback has paid it. [Record money] [Check again]",
  );
  await staff.followAdvice({ pays: "cash" });
  assert.match(await told(), /^Check at your provider that its payments less its refunds come to €6400\./);
  await truth.payOut();
  await assertEven();
});

test("staff leave a refund to a program that is late", async (t) => {
  const { truth, staff, assertEven } = await teapotOrder(t, "right");
  await truth.refund(1_000);
  await staff.readBalance();
  assert.equal(staff.refunded, 0);
  await truth.payOut();
  await assertEven();
});

test("staff who pay back cash are also told of the refunds that the provider must make", async (t) => {
  const { truth, staff, told, assertEven } = await teapotOrder(t, "right", false);
  await truth.exchange("vase", "cash");
  await truth.refund("return");
  assert.match(await told(), /^You owe the buyer €2000, which .* should total €6400\./);
  while (await staff.followAdvice({ pays: "cash" }));
  assert.equal(staff.refunded, 6_400);
  await assertEven();
});

test("a deposit and the rest can be paid in any two ways", async (t) => {
  for (const first of ["a part by card", "a part in cash"] as const)
    for (const second of ["card", "cash"] as const) {
      const { staff, assertEven } = await teapotOrder(t, "unpaid");
      for (const pays of [first, second]) await staff.followAdvice({ pays });
      await assertEven();
    }
});

test("a card payment of an erased customer is refused, with the advice to take cash", async (t) => {
  const { truth, staff } = await teapotOrder(t, "unpaid");
  await truth.erase();
  const body = { paid: "provider", reference: "pi_late" };
  await assert.rejects(
    staff.request("POST", `orders/${truth.number}/payment`, body),
    /Take the money in cash/,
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
  }
});

test("“Check again” finds that a failed transfer was refunded in the dashboard since", async (t) => {
  const { truth, staff, assertEven } = await teapotOrder(t, "right");
  await truth.refund(1_000);
  await truth.payOut("failed");
  truth.refundInDashboard(1_000);
  assert.match(transferCaution(await staff.purchase()) ?? "", /refunded since, use “Check again”/);
  await staff.press("check-again");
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
    await truth.payOut("refused");
    if (chargebackBeyond < 0) await staff.followAdvice({ pays: "cash" });
    await truth.payOut();
    await assertEven();
    assert.equal((await shop.ok(`GET /orders/${truth.number}`)).refundedMinor, 6_400 - truth.value);
  }
});

test("a payment that arrived only in part is not blamed on a refund alone", async (t) => {
  const { shop, truth, staff, told, assertEven } = await teapotOrder(t, "too little");
  await truth.payOut();
  assert.match(
    await told(),
    /^The buyer owes €3200, .* or never received\. \[Record money\] \[Record as refund\]$/,
  );
  await staff.followAdvice({ pays: "cash" });
  await truth.payOut();
  assert.match(await told(), /Enter the amount that the card really paid\. \[Edit payment\]$/);
  const [reference] = truth.payments;
  await shop.ok(`POST /orders/${truth.number}/payment`, { paid: "provider", reference, amountMinor: 3_200 });
  await truth.payOut();
  await assertEven();
});

test("a debt that comes from a payment without its amount, or from a wrong mark, offers the correction", async (t) => {
  const { shop, truth, told } = await teapotOrder(t, "unpaid");
  const path = `POST /orders/${truth.number}`;
  await truth.refund(1_000);
  await shop.ok(`${path}/payment`, { paid: "elsewhere" });
  assert.match(await told(), /^You owe the buyer €1000\. \[Record money\]$/);
  await shop.ok(`${path}/payment`, { paid: "elsewhere", amountMinor: 5_400 });
  assert.equal(await told(), "");

  await shop.ok(`${path}/payment`, { paid: "unpaid" });
  const { refundId } = await shop.ok(`${path}/cancel`, { paidElsewhere: true });
  assert.equal(await told(), "The buyer owes €5400. [Record money] [Correct refund]");
  await shop.ok(`${path}/refunds/correct`, { refundId, paidElsewhere: false });
  assert.equal(await told(), "");
});

test("staff who correct an entry that the cash book lacks are sent to the cash book", async (t) => {
  const { staff } = await teapotOrder(t, "right");
  await assert.rejects(
    staff.recordMoney({ amountMinor: 6_400, method: "cash", formerMethod: "bank" }),
    /At most €0 can be corrected\. Check the entry's direction, amount and method/,
  );
});

test("a card payment in place of cash that was taken back leaves nothing to refund", async (t) => {
  // Positive amounts come in as cash, negative ones are taken back, and a text is the card's total so far.
  for (const steps of [
    [6_400, -6_400, "6400"],
    [6_400, -1_000, "1000"],
    ["1000", 5_400, -5_400, "6400"],
    [6_400, -6_400, "1000", 5_400, -5_400, "6400"],
  ]) {
    const { shop, truth, staff, told } = await teapotOrder(t, "unpaid", false);
    for (const step of steps) {
      const amountMinor = Number(step);
      const card = { paid: "provider", reference: "pi_1", amountMinor };
      if (typeof step === "string") await shop.ok(`POST /orders/${truth.number}/payment`, card);
      else await staff.recordMoney({ amountMinor, method: "cash", ...(step < 0 && { correction: true }) });
    }
    assert.deepEqual(
      [(await staff.purchase()).balance, await told()],
      [{ owedBy: "nobody" }, ""],
      `${steps}`,
    );
  }
});

test("a buyer who pays a lowered order in full is recorded under “Edit payment”", async (t) => {
  const { truth, staff } = await teapotOrder(t, "unpaid");
  await truth.refund(1_000);
  await assert.rejects(
    staff.recordMoney({ amountMinor: 6_400, method: "bank" }),
    /under “Edit payment” instead/,
  );
});

test("money is not recorded twice from an old page", async (t) => {
  const { staff } = await teapotOrder(t, "unpaid");
  const [old, deposit] = [await staff.page(), { amountMinor: 1_000, method: "cash" } as const];
  await staff.recordMoney(deposit, old);
  await assert.rejects(staff.recordMoney(deposit, old), /This purchase has had/);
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

test("one card payment for two orders is recorded in shares, although a program reports in between", async (t) => {
  const { shop, truth, assertEven } = await teapotOrder(t, "unpaid");
  await truth.exchange("vase", "unpaid");
  const reference = truth.payByCard(8_400);
  for (const order of truth.orders) {
    await shop.ok(`POST /orders/${order}/payment`, { paid: "provider", reference });
    await truth.payOut();
  }
  await truth.refund(1_000);
  await truth.payOut();
  await assertEven();
});

test("a program's note is shown until staff remove it", async (t) => {
  const { shop, truth, staff, told } = await teapotOrder(t, "right");
  await truth.refund(1_000);
  await shop.ok(`PATCH /orders/${truth.number}`, { metadata: { payout: "The transfer failed." } });
  assert.equal(await told(), "Your program noted: “The transfer failed.” [Remove note]");
  await staff.press("remove-note");
  assert.doesNotMatch(await told(), /noted/);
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
  await staff.readBalance();
  assert.equal(staff.refunded, 0);
  await runProgram();
  assert.deepEqual([staff.refunded, await told()], [1_000, ""]);
});

test("a refund that was paid and then corrected downwards is collected, or left to the buyer", async (t) => {
  for (const payer of ["program", "staff who mark it", "staff who do not"])
    for (const pays of ["nothing", "cash"] as const) {
      const { truth, staff, assertEven } = await teapotOrder(t, "right", payer === "program");
      const payOut = () => (payer === "program" ? truth.payOut() : staff.readBalance());
      await truth.refund(5_000);
      await payOut();
      if (payer === "staff who mark it") await staff.press("mark-refunded");
      await truth.correctRefund(5_000, 500);
      for (let remedies = 0; remedies < 3; remedies++) {
        await payOut();
        await staff.followAdvice({ pays });
      }
      await assertEven();
      assert.ok(staff.done.has(pays === "cash" ? "money in" : "record-refund"));
    }
});

test("an excess refund that was repaid in cash is handed back after a cancellation", async (t) => {
  for (const isErased of [false, true]) {
    const { truth, staff, told, assertEven } = await teapotOrder(t, "right", false);
    await truth.refund(1_000);
    truth.refundInDashboard(1_500);
    await staff.press("mark-refunded", 500);
    await staff.followAdvice({ pays: "cash" });
    await truth.refund("cancel");
    if (isErased) await truth.erase();
    assert.match(await told(), /^Check at your provider .* come to €0\. .*\[Mark as refunded\]/);
    await staff.followAdvice({ pays: "cash" });
    assert.equal(await told(), "You owe the buyer €500, which the provider cannot refund. [Record money]");
    for (let remedies = 0; remedies < 2; remedies++) await staff.followAdvice({ pays: "cash" });
    assert.equal(staff.refunded, 6_400);
    await assertEven();
  }
});

test("a marked refund is not asked for again, and a further one names the rest and the total", async (t) => {
  const { truth, staff, told, assertEven } = await teapotOrder(t, "right", false);
  await truth.refund(1_000);
  assert.equal(
    await told(),
    "Refunds at your provider should total €1000. Check that at your provider. [Mark as refunded] [Check again]",
  );
  await staff.followAdvice({ pays: "cash" });
  await truth.exchange("vase", "right");
  await assertEven();
  assert.equal(balanceSentence(await staff.purchase(), money), "Nothing is owed.");
  await truth.refund(500);
  assert.match(
    await told(),
    /^€500 is due; with the €1000 already made, refunds at your provider should total €1500\./,
  );
});

test("an erased customer's failed transfer is paid once, without a wait for the program", async (t) => {
  const { truth, staff, told, assertEven } = await teapotOrder(t, "right");
  await truth.refund(2_000);
  await truth.payOut("failed");
  await truth.erase();
  await staff.followAdvice({ pays: "cash" });
  assert.match(await told(), /^Check at your provider .* €6400\. \[Mark as refunded\]$/);
  await staff.followAdvice({ pays: "cash" });
  await assertEven();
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

test("one transfer for two invoices is split between them, and nothing is given back", async (t) => {
  const { shop, truth, staff } = await teapotOrder(t, "unpaid");
  const transfer = () => staff.recordMoney({ amountMinor: 8_200, method: "bank" });
  await assert.rejects(
    transfer(),
    /Enter €6400 here, .* None is known, so check the amount.* transfer that back, and record it neither in nor out/,
  );
  const other = { name: "cup", quantity: 1, paid: "unpaid" };
  await shop.ok("POST /orders", { ...other, customer: "somebody else" });
  const { number } = await shop.ok("POST /orders", { ...other, customer: truth.customer });
  await assert.rejects(transfer(), {
    message: `The buyer owes only €6400 here. Enter €6400 here, and the rest on the buyer's other open orders: #${number} (€1800). If any of it pays no order, transfer that back, and record it neither in nor out. Your bank account then agrees with the cash book.`,
  });
});

test("a refund that is left to the provider is not paid out as money", async (t) => {
  const { truth, staff } = await teapotOrder(t, "right");
  await truth.refund(1_000);
  await assert.rejects(
    staff.recordMoney({ amountMinor: -1_000, method: "cash" }),
    /press “Correct” beside that refund/,
  );
});

test("staff who may pay only a part of a refund are given two alternatives, not two steps", async (t) => {
  const { shop, truth, staff } = await teapotOrder(t, "cash");
  await truth.exchange("vase", "right");
  await truth.refund(3_000);
  await assert.rejects(
    staff.recordMoney({ amountMinor: -3_000, method: "cash" }),
    /Either enter at most €1000 here, .* or enter nothing here, .* of which nobody has paid any part, press “Correct”/,
  );
  assert.equal((await shop.ok("GET /reports/cash-book")).length, 1, "only the teapot's payment is booked");
});

test("the instruction to pay names the order", async (t) => {
  const { truth, staff } = await teapotOrder(t, "cash");
  await truth.refund(2_000);
  const message = await staff.recordMoney({ amountMinor: -2_000, method: "cash" });
  assert.match(message, new RegExp(`Now pay €2000 for order #${truth.number} `));
  await truth.exchange("cup", "right");
  const afterExchange = await staff.recordMoney({ amountMinor: -2_600, method: "cash" });
  assert.match(afterExchange, new RegExp(`for order #${truth.orders.join(", #")} `));
});

test("whole refunds are recorded one at a time, and a part of one is a movement", async (t) => {
  const { shop, truth, staff, assertEven } = await teapotOrder(t, "cash");
  const pay = (minor: number) => staff.recordMoney({ amountMinor: -minor, method: "cash" });
  for (const minor of [2_000, 500, 700]) await truth.refund(minor);
  await assert.rejects(pay(3_200), /Enter €700 first, and then the other €2500\./);
  for (const minor of [2_000, 700, 200, 300]) await pay(minor);
  const { paidElsewhereMinor } = await shop.ok(`GET /orders/${truth.number}`);
  assert.deepEqual([paidElsewhereMinor, (await staff.purchase()).movedMinor], [2_700, -500]);
  await assertEven();
});

test("paying what the provider cannot keeps the record of what it has refunded", async (t) => {
  const { shop, truth, staff, told, assertEven } = await teapotOrder(t, "cash", false);
  await truth.exchange("vase", "right");
  await truth.refund(2_000);
  await staff.followAdvice({ pays: "cash" });
  await truth.refund(300);
  await truth.correctRefund(300, 3_000);
  await staff.recordMoney({ amountMinor: -3_000, method: "cash" });
  assert.equal((await shop.ok(`GET /orders/${truth.number}`)).paidElsewhereMinor, 3_000);
  assert.deepEqual([await told(), (await staff.purchase()).providerRefundedMinor], ["", 2_000]);
  await assertEven();
});

test("money does not mark the confirmed card refund of its amount, and marking that by hand puts the confirmation in doubt", async (t) => {
  const { truth, staff } = await teapotOrder(t, "cash", false);
  await truth.exchange("vase", "right");
  await truth.refund(2_000);
  await staff.followAdvice({ pays: "cash" });
  await truth.refund(5_000);
  await staff.recordMoney({ amountMinor: -2_000, method: "cash" });
  assert.partialDeepStrictEqual(await staff.purchase(), { movedMinor: -2_000, providerRefundedMinor: 2_000 });
  await truth.unmarked[0]?.mark();
  assert.equal((await staff.purchase()).providerRefundedMinor, undefined);
});

test("of two entries for one debt on different orders, only the first is saved", async (t) => {
  for (const credit of ["refund", "difference"])
    for (const amounts of [
      [100, 4_600],
      [4_600, 100],
    ]) {
      const { shop, truth, staff } = await teapotOrder(t, "cash");
      await truth.exchange(credit === "refund" ? "teapot" : "cup");
      if (credit === "refund") await truth.refund(4_600);
      const [page, first] = [await staff.page(), await shop.ok(`GET /orders/${truth.orders[0]}`)];
      const saves = [];
      for (const minor of amounts) {
        const entry = { amountMinor: -minor, method: "cash" } as const;
        const { path, body } = await previewMovement({ request: staff.request, money }, page, first, entry);
        assert.equal(path.endsWith("movements"), minor === 100);
        saves.push(() => shop.send(`POST /${path}`, body));
      }
      const reasons = [];
      for (const save of saves) reasons.push((await save()).error?.reason);
      assert.deepEqual(reasons, [undefined, "purchase-changed"], `${credit} ${amounts}`);
    }
});

test("a buyer can pay their debt although no program can find their erased payment", async (t) => {
  const { truth, staff, told, assertEven } = await teapotOrder(t, "right");
  await truth.exchange("vase", "unpaid");
  await truth.erase();
  assert.equal((await truth.payOut()).reason, "no-payment");
  assert.match(await told(), /come to €8400\. \[Mark as refunded\]$/);
  await staff.followAdvice({ pays: "cash" });
  assert.match(await told(), /^The buyer owes €2000\. \[Record money\]/);
  await staff.followAdvice({ pays: "cash" });
  await truth.payOut();
  await staff.followAdvice({ pays: "cash" });
  await assertEven();
});

test("staff say how a difference was paid before they compare an erased payment", async (t) => {
  const { truth, told } = await teapotOrder(t, "right");
  await truth.exchange("cup");
  await truth.erase();
  await truth.exchange("teapot", "unmarked cash");
  await truth.refund(100, true);
  await truth.payOut();
  assert.match(
    await told(),
    /^If #\d+ was not paid through your provider, say so first\. .* \[Edit payment\] \[Mark as refunded\]$/,
  );
});

test("staff compare an erased payment with the provider if only that can tell what is unpaid", async (t) => {
  const { truth, staff, told, assertEven } = await teapotOrder(t, "right");
  await truth.refund(100);
  await truth.exchange("teapot", "unpaid");
  await truth.payOut();
  await truth.erase();
  await truth.refund(100, true);
  await truth.payOut();
  assert.match(await told(), /come to €6400\. \[Mark as refunded\]$/);
  await staff.followAdvice({ pays: "cash" });
  await assertEven();
});

test("a failed transfer that staff pay after an erasure needs no settlement by hand", async (t) => {
  const { truth, staff, assertEven } = await teapotOrder(t, "right");
  await truth.refund("return");
  await truth.payOut("failed");
  await truth.erase();
  await staff.followAdvice({ pays: "cash" });
  await truth.payOut();
  await staff.followAdvice({ pays: "cash" });
  await assertEven();
});

test("an erasure keeps the doubt about a former payment, and about a withdrawn refund", async (t) => {
  for (const doubt of ["former payment", "withdrawn refund"]) {
    const { shop, truth } = await teapotOrder(t, "right");
    await truth.refund(1_000);
    await truth.payOut();
    if (doubt === "former payment")
      await shop.ok(`POST /orders/${truth.number}/payment`, {
        paid: "provider",
        reference: truth.payByCard(6_400),
      });
    else await truth.refund(500).then(() => truth.correctRefund(500, 0));
    await truth.erase();
    assert.ok(await truth.isListed(), doubt);
  }
});

test("a reviewed entry for a whole refund is refused once a program has paid it", async (t) => {
  const { shop, truth, staff } = await teapotOrder(t, "cash");
  await truth.refund(2_000);
  await truth.exchange("teapot", "cash");
  const [page, first] = [await staff.page(), await shop.ok(`GET /orders/${truth.orders[0]}`)];
  const entry = { amountMinor: -2_000, method: "cash" } as const;
  const { path, body } = await previewMovement({ request: staff.request, money }, page, first, entry);
  await truth.exchange("vase", "right");
  await truth.payOut();
  await assert.rejects(staff.request("POST", path, body), /This purchase has had/);
  assert.equal((await shop.ok(`GET /orders/${first.number}`)).paidElsewhereMinor, undefined);
});

test("the difference of an order that has movements is paid as a movement", async (t) => {
  const { shop, truth, staff, assertEven } = await teapotOrder(t, "cash");
  await truth.exchange("cup", "right");
  await shop.ok(`POST /orders/${truth.number}/movements`, { amountMinor: -100, method: "cash" });
  await shop.ok(`POST /orders/${truth.orders[0]}/movements`, {
    amountMinor: 100,
    method: "cash",
    correction: true,
  });
  await staff.recordMoney({ amountMinor: -4_600, method: "cash" });
  assert.equal((await staff.purchase()).movedMinor, -4_600);
  await assertEven();
});

test("staff are not told to refund what is missing of nothing", () => {
  const balance = { owedBy: "unknown", providerRefundsMinor: 0 } as const;
  const sentence = balanceSentence({ balance, cardRefunds: "staff" }, money);
  assert.match(sentence, /should total €0\./);
  assert.doesNotMatch(sentence, /missing/);
});
