/** Tests that open pages of the back office sign out by themselves when their key is revoked, and only then. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { startMarket } from "../../../src/test-market/index.ts";
import { launchChromium, skipWithoutChromium } from "../browser.test-support.ts";
import { registerCleanup } from "../market.test-support.ts";

const street = "Mühlweg 1";
const signOutMsMax = 10_000;

test("a revoked key's open pages sign out, and neither show nor print an address", {
  skip: skipWithoutChromium,
}, async (t) => {
  const market = await startMarket({ market: { currency: "EUR" } });
  registerCleanup(t, () => market.stop());
  const browser = await launchChromium();
  registerCleanup(t, () => browser.close());
  const api = async (method: string, path: string, body?: object) => {
    const headers = { authorization: `Bearer ${market.adminKey}`, "content-type": "application/json" };
    const reply = await fetch(`${market.url}/${path}`, { method, headers, body: JSON.stringify(body) });
    assert.equal(reply.status, 200, await reply.clone().text());
    return JSON.parse(await reply.text()).data;
  };
  await api("POST", "items", { name: "Mug", priceMinor: 900, quantity: 5, requiresShipping: true });
  const metadata = { address_1: street, city: "Köln" };
  const { number } = await api("POST", "orders", { name: "Mug", quantity: 1, customer: "jo", metadata });

  const signIn = async (name: string, scope: string, place: string) => {
    const key = await api("POST", "keys", { name, scopes: [scope] });
    const page = await browser.newPage();
    page.setDefaultTimeout(25_000);
    await page.goto(`${market.url}/office#${place}`);
    await page.getByLabel("Your key").fill(key.secret);
    await page.getByRole("button", { name: "Sign in" }).click();
    await page.getByText(street).first().waitFor();
    return { page, id: key.id };
  };
  const list = await signIn("packer", "fulfill", "/ship");
  const parcel = await signIn("second packer", "fulfill", `/ship?order=${number}`);
  const order = await signIn("clerk", "admin", `/orders/${number}`);
  await parcel.page.getByRole("button", { name: "Mark as fulfilled" }).click();
  await parcel.page.getByRole("dialog").waitFor();

  // The clerk's key stays valid for now, and their page sees an outage.
  await order.page.route("**/caller", (route) => route.abort(), { times: 1 });
  await order.page.waitForEvent("requestfailed");
  await order.page.waitForResponse("**/caller");

  for (const { page, id } of [list, parcel, order]) {
    await page.emulateMedia({ media: "print" });
    assert.ok(await page.getByText(street).first().isVisible());
    await api("DELETE", `keys/${id}`);
    await page.getByLabel("Your key").waitFor({ timeout: signOutMsMax });
    assert.match(`${await page.getByRole("alert").textContent()}`, /revoked/);
    assert.ok(!(await page.content()).includes(street));
    assert.equal(await page.evaluate("sessionStorage.length"), 0);
  }
});
