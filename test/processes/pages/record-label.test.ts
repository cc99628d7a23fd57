/**
 * An end-to-end scenario in a real browser: a record label sells a limited release, from `bazaar init` to last month's
 * tax report. Only the storefront's requests use the API directly. The market's clock starts on the 15th of last month.
 * Prices include VAT: 7 % on the book, and 19 % on everything else.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { WallClock, whyCannotSetClock } from "../../../lab/torture/wall-clock.ts";
import { launchChromium, skipWithoutChromium } from "../browser.test-support.ts";
import { signalProcessGroup, Terminal } from "../terminal.test-support.ts";

type FieldValuesByLabel = Readonly<Record<string, string>>;

const findApiKeySecret = (text: string): string => /bzk_[\w-]+/.exec(text)?.[0] ?? assert.fail(text);
const includedVat = (rate: number, amountMinor: number, line?: number) => ({
  ...{ kind: "tax", label: `VAT ${rate}%`, included: true, amountMinor },
  ...(line === undefined ? { of: "shipping" } : { line }),
});

test("a music shop sells a limited edition through the back office, from adding items to the monthly tax report", {
  skip: skipWithoutChromium || whyCannotSetClock,
}, async (t) => {
  const terminal = new Terminal("project", "label/data");
  t.after(() => terminal.close());
  const browser = await launchChromium();
  t.after(() => browser.close());
  const page = await browser.newPage({ timezoneId: "Europe/Berlin", locale: "en-GB" });
  const clock = new WallClock(join(terminal.directory, "clock"));
  const today = new Date();
  const printed = await terminal.run(
    "npm run bazaar -- init label --name Label --currency EUR --shipping yes",
  );
  const start = async (monthsAgo: number) => {
    const time = Date.UTC(today.getUTCFullYear(), today.getUTCMonth() - monthsAgo, 15, 12);
    clock.set(Math.round((time - Date.now()) / 1_000));
    await page.clock.setSystemTime(time);
    const variables = Object.entries(clock.environment).map(([name, value]) => `${name}='${value}'`);
    return await terminal.startMarket(`${variables.join(" ")} ${printed.trim().split("\n").at(-1)} --port 0`);
  };
  const market = await start(1);
  const keys = { owner: findApiKeySecret(market.said.stdout), checkout: "", fulfill: "" };

  const dialog = page.getByRole("dialog");
  const click = (name: string, within = page.locator("body")) =>
    within.getByRole("button", { name, exact: true }).click();
  const row = (name: string | RegExp) => page.getByRole("row", { name }).waitFor();
  const sees = (text: string | RegExp) => page.getByText(text).waitFor();
  const show = async (screen: string, link?: string): Promise<void> => {
    await page.getByRole("navigation").getByRole("link", { name: screen, exact: true }).click();
    await page.getByRole("heading", { name: screen, level: 1 }).waitFor();
    if (link) await page.getByRole("link", { name: link, exact: true }).first().click();
  };
  /** Presses a button, and fills in the fields that appear. */
  const enter = async (button: string, fields: FieldValuesByLabel = {}): Promise<void> => {
    await click(button);
    for (const [label, text] of Object.entries(fields)) {
      const field = dialog.getByLabel(label, { exact: true });
      if (!["Uses other items", "Items", "New items"].includes(label)) await field.fill(text);
      else
        for (const name of text.split("\n")) {
          await field.pressSequentially(`${name}\n`);
          await dialog.getByLabel(`Units of ${name}`).waitFor();
        }
    }
  };
  const save = async (button: string): Promise<void> => {
    await click(button, dialog);
    await dialog.waitFor({ state: "hidden" });
  };
  const signIn = async (secret: string): Promise<void> => {
    await page.getByLabel("Your key").fill(secret);
    await click("Sign in");
  };
  const download = async (button: string): Promise<string> => {
    const [file] = await Promise.all([page.waitForEvent("download"), click(button)]);
    return readFileSync(await file.path(), "utf8");
  };
  await page.goto(`${market.url}/office`);
  await signIn(keys.owner);

  await t.test(
    "the owner adds items, bundles and API keys in the back office, and opens a sale",
    async () => {
      const stock = { "Units in stock": "8" };
      const items: readonly FieldValuesByLabel[] = [
        { Name: "LP", Price: "29.90", ...stock, "Most units for one customer": "2" },
        { Name: "Book", Price: "14.90", ...stock },
        ...["M", "L"].flatMap((size): FieldValuesByLabel[] => [
          {
            Name: `Shirt ${size}`,
            Price: "24.90",
            ...stock,
            "Variant of the product": "Shirt",
            Options: `size: ${size}`,
          },
          { Name: `Bundle ${size}`, Price: "59", "Uses other items": `LP\nBook\nShirt ${size}` },
        ]),
      ];
      for (const item of items) {
        await show("Items");
        await enter("Add an item", item);
        await save("Add it");
      }
      await show("Keys");
      for (const scope of ["checkout", "fulfill"] as const) {
        await enter("Add a key", { Name: scope });
        await dialog.getByLabel(`${scope}:`).check();
        await save("Add it");
        keys[scope] = findApiKeySecret(
          await page.getByRole("region", { name: "New secret" }).filter({ hasText: scope }).ariaSnapshot(),
        );
      }
      await show("Items", "LP");
      await enter("Open a sale", { "Name of the sale": "drop" });
      await save("Create the sale");
    },
  );

  await t.test(
    "buyers order through the sale's queue, and an LP inside a bundle counts towards the per-customer limit",
    async () => {
      const post = async (path: string, body: object) =>
        dataOf(await call(market.url + path, { token: keys.checkout, method: "POST", body }));
      const buy = async (
        customer: string,
        names: readonly string[],
        taxes: readonly object[],
      ): Promise<void> => {
        let ticket: unknown;
        await eventually("an admission", async () => {
          const place = await post("/sales/drop/queue", { customer, ticket });
          ticket = place.ticket;
          return place.status === "admitted" || undefined;
        });
        const { id } = await post("/holds", {
          customer,
          ticket,
          lines: names.map((name) => ({ name, quantity: 1 })),
        });
        await post(`/holds/${id}/confirm`, {
          adjustments: [{ kind: "shipping", amountMinor: 490 }, includedVat(19, 78), ...taxes],
          metadata: { address: "Mühlweg 1" },
        });
      };
      await buy(
        "ann",
        ["LP", "Bundle M"],
        [includedVat(19, 477, 0), includedVat(19, 741, 1), includedVat(7, 82, 1)],
      );
      await buy("ben", ["LP"], [includedVat(19, 477, 0)]);
      await show("Orders");
      await enter("Create order", { Items: "Bundle L", Customer: "ann" });
      await dialog.getByLabel("Tax on Bundle L").selectOption("No tax");
      await dialog.getByLabel("Paid").selectOption("bank");
      await click("Review");
      await dialog.getByLabel("Sell ahead of the sale's queue").check();
      await click("Review");
      await sees('can have 0 more of "LP"');
      await click("Close");
    },
  );

  await t.test("a manual order can have two tax rates", async () => {
    await enter("Create order", {
      Items: "Book\nShirt M",
      "Units of Book": "2",
      "Discount amount": "10%",
    });
    await dialog.getByLabel("Tax on Book").selectOption("VAT 7%, included");
    await dialog.getByLabel("Tax on Shirt M").selectOption("VAT 19%, included");
    await dialog.getByLabel("Paid").selectOption("bank");
    await click("Review");
    await save("Create order");
    await row(/^Shirt M.*VAT 19%, included €3\.58/);
    await row(/^Book.*VAT 7%, included €1\.75/);
  });

  await t.test(
    "a warehouse worker can export orders for shipping labels, and mark them as shipped by importing tracking numbers",
    async () => {
      await click("Sign out");
      await signIn(keys.fulfill);
      await show("To ship");
      const labels = await download("Export for labels");
      assert.match(labels, /^\ufefforder_number.*Mühlweg 1/s);
      const track = (rows: RegExp) => {
        const buffer = Buffer.from(labels.replace(rows, "$&DHL $1"));
        return page
          .getByLabel("Import tracking")
          .setInputFiles({ name: "labels.csv", mimeType: "text/csv", buffer });
      };
      await track(/^(0),.*\),,/m);
      await sees("leaves units to ship in 1 order: #0.");
      await track(/^([02]),.*\)"?,,/gm);
      await sees("2 parcels to fulfill");
      assert.doesNotMatch(await page.getByRole("main").ariaSnapshot(), /leaves units|€/);
      await click("Import tracking");
      await sees("Pick list for 1 order");
      await click("Sign out");
      await signIn(keys.owner);
    },
  );

  await t.test(
    "exchanging a shirt for another size costs nothing, even if it was discounted or part of a bundle",
    async () => {
      for (const [order, goods] of Object.entries({ "#2": "Shirt", "#0": "Bundle" })) {
        await show("Orders", order);
        await enter("Exchange", { [`${goods} M`]: "1", "New items": `${goods} L` });
        if (goods === "Bundle") {
          // The bundles are separate products, and the shop has two taxes, so the office asks instead of guessing.
          await dialog
            .getByLabel("Tax on Bundle L")
            .and(page.locator("select:invalid"))
            .selectOption("VAT 19% (rate unknown), included + VAT 7% (rate unknown), included");
          const amounts = dialog.getByLabel("Taxes of Bundle L").getByLabel("or amount");
          for (const [i, amount] of ["7.41", "0.82"].entries()) await amounts.nth(i).fill(amount);
        }
        await dialog.locator("select:invalid").waitFor({ state: "detached" });
        await click("Review");
        await row("Difference €0.00");
        await save("Exchange");
      }
      await sees("1 × LP; 1 × Book; 1 × Shirt L");
    },
  );

  await t.test("the owner corrects a mistyped refund, and takes back a returned book", async () => {
    await show("Orders", "#0");
    await enter("Refund", { "Refund amount": "25" });
    await dialog.getByLabel("Applies to").selectOption({ label: "LP" });
    await click("Review");
    await save("Refund");
    await enter("Correct", { "Right amount": "2.50" });
    await click("Review");
    await save("Correct");
    await row(/€25\.00 replaced by/);
    await row("VAT 19%, included €0.40");
    await show("Orders", "#2");
    await enter("Return units", { Book: "1" });
    await click("Review");
    await save("Return them");
    await sees(/^You owe the buyer €13\.41\.$/);
  });

  await t.test(
    "counting seven LPs on the shelf leaves five available, because two are sold but not yet shipped",
    async () => {
      await show("Items", "LP");
      // Seven of the eight LPs are on the shelf: two were shipped, and one came back in an exchanged bundle.
      await enter("Count", { "Units counted": "7" });
      await save("Save");
      await sees("LP has 5 available units now");
    },
  );

  await t.test(
    "last month's tax report is exact to the cent, and is not changed by a cancellation made this month",
    async () => {
      signalProcessGroup(market.child, "SIGINT");
      await once(market.child, "close");
      await click("Sign out");
      await page.goto(`${(await start(0)).url}/office`);
      await signIn(keys.owner);
      await show("Orders", "#1");
      await click("Cancel the order");
      await click("Review");
      await save("Cancel the order");
      await show("Overview");
      await row("VAT 19%, included €0.00 €5.55 -€5.55");
      await show("Overview", "Last month");
      // The net tax is 12.96 + 5.55 + 3.58 - 0.40 at 19 %, and 0.82 + 1.75 - 0.88 at 7 %. The exchanges cancel out.
      await row("VAT 19%, included €33.08 €11.39 €21.69");
      await row("VAT 7%, included €3.39 €1.70 €1.69");
      const [headings = [], ...rows] = (await download("Export taxes"))
        .trim()
        .split("\r\n")
        .map((line) => line.split(","));
      const netMinor = (label: string, column = "net"): number =>
        rows
          .filter((cells) => cells.includes(label))
          .reduce((sum, cells) => sum + Math.round(100 * Number(cells[headings.indexOf(column)])), 0);
      assert.deepEqual([netMinor("VAT 19%"), netMinor("VAT 7%")], [2_169, 169]);
      await row(`€21.69 €${(netMinor("VAT 19%", "taxable_net") / 100).toFixed(2)}`);
      for (const cells of rows) assert.match(`${cells[1]}`, /\+0[12]:00$/);
    },
  );
});
