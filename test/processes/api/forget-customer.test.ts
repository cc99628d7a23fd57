/** Tests erasing a customer's personal data from a real market while one replica is down. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { startMarket } from "../market.test-support.ts";

test("an erased customer is gone from every replica, even one that was down during the erasure", async (t) => {
  const market = await startMarket(t, { catalogs: 0 });
  const buy = async (customer: string): Promise<void> => {
    const order = { name: "FishCo", quantity: 1, type: "sell", customer, reference: `parcel of ${customer}` };
    const { status } = await call(`${market.url}/orders/batch`, { body: { orders: Array(400).fill(order) } });
    assert.equal(status, 200);
  };
  await buy("ann");
  await buy("bob");
  const [away = ""] = await market.followers();
  await market.killAndKeepDown(away);
  await buy("ann");
  assert.equal(
    (await market.run("forget-customer", "ann")).stdout,
    "ann is erased from 800 orders, and from their holds\n",
  );
  await market.start(away);
  await market.untilHealthy();
  assert.equal(await market.findReplicaDifferences("--deep"), "");
  for (const name of ["order-1", "order-2", "order-3"]) {
    const { stdout } = await market.run("export", name);
    assert.doesNotMatch(stdout, /ann/, name);
    assert.match(stdout, /parcel of bob/, name);
  }
  // A partly shipped order cannot be cancelled, so the advice names a return.
  await call(`${market.url}/stocks`, {
    body: { name: "Mug", priceMinor: 100, quantity: 2, requiresShipping: true },
  });
  await call(`${market.url}/orders`, { body: { name: "Mug", quantity: 2, type: "buy", customer: "cy" } });
  await call(`${market.url}/orders/1200/refunds`, { body: { refundMinor: 7 } });
  for (const flags of [[], ["--if-settled"]]) {
    const { code, stderr } = await market.run("forget-customer", "cy", ...flags);
    assert.equal(code, 1);
    assert.match(
      stderr,
      /#1200: no-payment, you owe the buyer 7 .*Not yet shipped: #1200\..*unpaid: #1200\..*--force/s,
    );
  }
  assert.match((await call(`${market.url}/orders/1200`)).body, /"customer":"cy"/);
  assert.match(
    (await market.run("forget-customer", "cy", "--force")).stderr,
    /#1200: no-payment.*\n.*\n.*#1200\..* return the unshipped units/,
  );

  const basket = { name: "FishCo", quantity: 1, reference: "basket", metadata: { address: "Elm Street" } };
  const hold = async (more: object) =>
    dataOf(await call(`${market.url}/holds`, { body: { ...basket, ...more } })).id;
  const pay = (id: unknown) =>
    call(`${market.url}/holds/${id}/confirm`, {
      body: { ifExpired: "retake", reference: `pay-${id}`, metadata: basket.metadata },
    });
  const ofDi = await hold({ customer: "di" });
  assert.equal(
    (await market.run("forget-customer", "di")).stderr,
    `The customer's hold ${ofDi} has ended. If its payment still arrives, Bazaar makes no order, and says that a refund is due.\n`,
  );
  assert.match((await pay(ofDi)).body, /"refund-due".*"customer-erased"/);
  assert.match((await market.run("forget-customer", "Di")).stderr, /^No order matches this name/);
  const ofGuest = await hold({});
  dataOf(await pay(ofGuest));
  assert.match((await market.run("forget-customer", "--hold", `${ofGuest}`)).stdout, /erased from 1 order/);
  assert.doesNotMatch((await call(`${market.url}/changes?after=1000&limit=1000`)).body, /Elm Street/);
  for (const form of [[], ["--json"]]) {
    const { stdout } = await market.run("log", "show", "order-1", "--limit", "100000", ...form);
    assert.match(stdout, /Mug/);
    assert.doesNotMatch(stdout, /Elm Street|parcel of|"(ann|bob|cy|di|basket)"/);
  }

  await call(`${market.url}/orders`, { body: { name: "FishCo", quantity: 1, type: "buy", customer: "ed" } });
  await call(`${market.url}/orders/1202/payment`, { body: { paid: "unpaid" } });
  writeFileSync(`${market.replicaDirectory("order-1")}/orders.sqlite.set-aside-1`, "ed");
  assert.equal((await market.run("forget-customer", "ed")).code, 1);
  const debtor = await market.run("forget-customer", "ed", "--force");
  assert.match(debtor.stderr, /#1202: shortfall, the buyer owes \d+/);
  for (const text of [debtor.stderr, (await market.run("doctor")).stdout])
    assert.match(text, /KiB: rm -r \S+order-1\/orders\.sqlite\.set-aside-1/);
  assert.match(debtor.stdout, /erased from 1 order/);
  assert.equal(await market.findReplicaDifferences("--deep"), "");
});
