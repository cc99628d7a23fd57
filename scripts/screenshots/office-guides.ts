/** Screenshots for the staff's guides. Each scene follows its guide's steps, in the shop of docs/start/open-a-shop.md. */
import type { Browser, Locator, Page } from "playwright-core";
import { assert } from "../../src/lib/assert.ts";
import { startMarket, type TestMarket } from "../../src/test-market/index.ts";
import { clickButton, clickLink, newPage, type Scene, screenshotDownTo } from "./scene.ts";

const items = [
  { name: "Mug", sku: "MUG-1", priceMinor: 1_250, quantity: 20 },
  { name: "Cup", sku: "CUP-1", priceMinor: 800, quantity: 100 },
  { name: "Shirt", sku: "SHIRT-1", priceMinor: 2_000, quantity: 5 },
  { name: "Linen shirt", sku: "SHIRT-2", priceMinor: 2_500, quantity: 5 },
].map((item) => ({ ...item, requiresShipping: true }));

const startShop = (): Promise<TestMarket> =>
  startMarket({ items, market: { name: "My shop", currency: "EUR" } });

async function signIn(browser: Browser, shop: TestMarket, screen: string): Promise<Page> {
  const key = await shop.client.addKey({ name: "Marta", scopes: ["admin"] });
  assert(key.kind !== "refused", "the market must add a key");
  const page = await newPage(browser, { viewport: { width: 1_200, height: 1_600 } });
  await page.goto(`${shop.url}/office`);
  await page.getByLabel("Your key").fill(key.secret);
  await clickButton(page, "Sign in");
  await clickLink(page, screen);
  return page;
}

/** Places Ada's paid order, and opens its page. */
async function openOrder(browser: Browser, shop: TestMarket, name: string, quantity: number): Promise<Page> {
  const result = await shop.client.order({
    lines: [{ name, quantity }],
    customer: "ada",
    reference: "payment-1",
    adjustments: [{ kind: "shipping", amountMinor: 490 }],
  });
  assert(result.kind === "placed", "the market must take the order");
  const page = await signIn(browser, shop, "Orders");
  await clickLink(page, "#0");
  return page;
}

const field = (page: Page, label: string): Locator =>
  page.getByRole("dialog").getByLabel(label, { exact: true });

async function pickItem(page: Page, label: string, name: string, units: number): Promise<void> {
  await field(page, label).fill(name);
  await field(page, label).press("Enter");
  await field(page, `Units of ${name}`).fill(`${units}`);
  await field(page, `Tax on ${name}`).selectOption("No tax");
}

/** Presses "Review", and returns the button that saves, once it has appeared. */
async function review(page: Page, name: string): Promise<Locator> {
  await clickButton(page, "Review");
  const save = page.getByRole("dialog").getByRole("button", { name, exact: true });
  await save.waitFor();
  return save;
}

/** A dialog is narrower than the manual's pages, which would show a picture with more pixels enlarged. */
const screenshotDialog = (page: Page): Promise<Buffer> =>
  page.getByRole("dialog").screenshot({ scale: "css" });

export const officeUnpaid: Scene = async (browser, cleanup) => {
  const page = await signIn(browser, cleanup.use(await startShop()), "Orders");
  await clickButton(page, "Create order");
  await pickItem(page, "Items", "Mug", 2);
  await field(page, "Shipping amount").fill("4.90");
  await field(page, "Tax on the shipping").selectOption("No tax");
  await field(page, "Customer").fill("ben");
  await field(page, "Address").fill("2 Mill Lane, York");
  await field(page, "Paid").selectOption("not yet");
  await (await review(page, "Create order")).click();
  await page.getByRole("button", { name: "Record money" }).waitFor();
  return await screenshotDownTo(page.locator(".columns", { hasText: "Subtotal" }));
};

export const officeRefund: Scene = async (browser, cleanup) => {
  const page = await openOrder(browser, cleanup.use(await startShop()), "Mug", 2);
  await clickButton(page, "Refund");
  await field(page, "Refund amount").fill("4.90");
  await field(page, "Applies to").selectOption("the shipping");
  await review(page, "Refund");
  return await screenshotDialog(page);
};

export const officeExchange: Scene = async (browser, cleanup) => {
  const page = await openOrder(browser, cleanup.use(await startShop()), "Shirt", 1);
  await clickButton(page, "Exchange");
  await field(page, "Shirt").fill("1");
  await pickItem(page, "New items", "Linen shirt", 1);
  await field(page, "Difference paid").selectOption("in cash");
  await review(page, "Exchange");
  return await screenshotDialog(page);
};

export const officeDelivery: Scene = async (browser, cleanup) => {
  const page = await signIn(browser, cleanup.use(await startShop()), "Import");
  await page.getByRole("radio", { name: "Receive a delivery" }).check();
  const buffer = Buffer.from("SKU,Quantity,Ship Qty,Unit Price\nMUG-1,10,6,4.10\n");
  await page.locator("input[type=file]").setInputFiles({ name: "note.csv", mimeType: "text/csv", buffer });
  await page.getByLabel("Name of the delivery").fill("Acme 142");
  return await screenshotDownTo(page.getByRole("button", { name: /Ignore Ship Qty/ }));
};
