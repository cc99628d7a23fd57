/** A hall never has more visitors than seats, whenever a ticket is linked to it, unless its owner insists wrongly. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { fetchAnswer } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

const seats = 10;
const usingHall = { uses: [{ name: "Hall" }] };

test("in drawn histories, a ticket is linked to its hall without a question only if nobody has one", async (t) => {
  const { ok, add, send } = await shopFor(t);
  const [random, outcomes] = [seededRandom(128), new Set<string | undefined>()];
  for (let i = 0; i < byDepth(8, 20, 200); i++) {
    const [hall, name] = [`Hall${i}`, `Ticket${i}`];
    await add(hall, { quantity: seats });
    await add(name, { quantity: 100 });
    let visitors = 0;
    for (let orders = integerBetween(random, 0, 2); orders > 0; orders--) {
      const quantity = integerBetween(random, 1, 3);
      const { number } = await ok("POST /orders", { name, quantity });
      if (random() < 0.4) await ok(`POST /orders/${number}/cancel`);
      else visitors += quantity;
    }
    const link = { uses: [{ name: hall }] };
    const { error } = await send(`PATCH /stocks/${name}`, link);
    outcomes.add(error?.why);
    assert.equal(error?.by, visitors > 0 ? hall : undefined);
    if (error !== undefined) {
      await ok(`PATCH /stocks/${hall}`, { delta: -visitors });
      await ok(`PATCH /stocks/${name}`, { ...link, force: true });
    }
    // The same link again is no new one.
    assert.equal(visitors + (await ok(`PATCH /stocks/${name}`, link)).quantity, seats);
  }
  assert.deepEqual(outcomes, new Set([undefined, "sold"]));
});

test("an import is refused too, and the rules of 1.0 ask nothing", async (t) => {
  const { ok, add, upgrade, world } = await shopFor(t, { replayedRules: 15 });
  for (const name of ["Hall", "Early", "Late"]) await add(name, { quantity: seats });
  for (const name of ["Early", "Late"]) await ok("POST /orders", { name, quantity: 1 });
  await ok("PATCH /stocks/Early", usingHall);
  await upgrade();
  const importLink = async (name: string) =>
    (await fetchAnswer(`${world.url}/stocks/import`, { method: "POST", body: `name,uses\n${name},Hall=1\n` }))
      .body.error;
  assert.equal(await importLink("Early"), undefined);
  assert.partialDeepStrictEqual(await importLink("Late"), { why: "sold", name: "Late", by: "Hall" });
});

test("only unshipped sales can need a component that lies on a shelf", async (t) => {
  const { ok, add, refused } = await shopFor(t);
  for (const name of ["Blank", "Print"]) await add(name, { quantity: 5, requiresShipping: true });
  const { number } = await ok("POST /orders", { name: "Print", quantity: 1 });
  await refused("item-protected", "PATCH /stocks/Print", { uses: [{ name: "Blank" }] });
  await ok(`POST /orders/${number}/fulfillments`, {});
  await ok("PATCH /stocks/Print", { uses: [{ name: "Blank" }] });
});
