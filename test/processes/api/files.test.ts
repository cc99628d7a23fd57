/** Tests importing and exporting item files on a real market, including imports during which processes are killed. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { root } from "../../../scripts/check.ts";
import { writeShop } from "../../../src/cli/new-shop/shop-files.ts";
import { BazaarClient } from "../../../src/client/client.ts";
import {
  buildWorkbook,
  numericCell,
  sheetXml,
} from "../../../src/imports/read/xlsx/workbook.test-support.ts";
import { quoteForShell } from "../../../src/lib/quote-for-shell.ts";
import { readSection } from "../../../src/ui/manual/read-section.test-support.ts";
import { isFullDepth, shareMarket, startMarket, temporaryDirectory } from "../market.test-support.ts";

const sharedMarket = shareMarket({ frontends: 2, catalogs: 1 });
/** The built-in items have no skus, so an import asks whether its added items are new. */
const areNew = ["--similar", "new"];

async function runSubcommand(subcommand: string, ...words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await sharedMarket().run(subcommand, ...words);
  assert.equal(code, 0, stdout + stderr);
  return stdout;
}

/** Adds the items of a CSV text, without the cost of a subcommand. */
async function addItems(text: string): Promise<void> {
  dataOf(await call(`${sharedMarket().url}/stocks/import?similar=new`, { text, type: "text/csv" }));
}

/** Writes a file into the market's temporary directory, and returns its path. */
function writeTestFile(name: string, text: string | Uint8Array): string {
  const path = sharedMarket().file(name);
  writeFileSync(path, text);
  return path;
}

test("an item export can be edited, saved as tab-separated UTF-16, and imported again", async () => {
  const first = writeTestFile(
    "first.csv",
    "Preisliste;;\n;;\nArtikel;Preis;Bestand\nKäse;3,50;12\nFishCo;18,99;1\n",
  );
  assert.match(
    await runSubcommand("import", first, "--dry-run", ...areNew),
    /line 4: added Käse: priceMinor 350, quantity 12\n/,
  );
  assert.match(await runSubcommand("import", first, ...areNew), /^1 added, 1 changed, 0 unchanged\n/);
  const exported = await runSubcommand("export", "items");
  const edited = exported.replace(/^Käse(.*?),3\.5,12,/m, "Bergkäse$1,4,15,").replaceAll(",", "\t");
  const utf16 = writeTestFile("edited.txt", "");
  writeFileSync(utf16, Buffer.from(edited, "utf16le"));
  assert.match(await runSubcommand("import", utf16), /^0 added, 1 changed, \d+ unchanged\n/);
  const [applied = ""] = /applied@\w+=yes/.exec((await sharedMarket().run("import", utf16)).stderr) ?? [];
  assert.match(await runSubcommand("import", utf16, "--answer", applied), /^0 added, 0 changed, /);
  assert.match(await runSubcommand("export", "items"), /^Bergkäse,.*,4,15,/m);
  assert.match(await runSubcommand("export", "movements"), /item-added,\d+,Bergkäse,,12,0,,,,0,local,,,\r\n/);
  assert.match(
    await runSubcommand("export", "movements", "--from", "2020-03-01 09:00:00+0100"),
    /item-added/,
  );
  assert.doesNotMatch(
    await runSubcommand("export", "movements", "--to", "2020-03-01t09:00:00z"),
    /item-added/,
  );
  const wrong = await sharedMarket().run("import", writeTestFile("wrong.csv", "name,price\nA,1\nB,x\n"));
  assert.equal(wrong.code, 1);
  assert.match(wrong.stderr, /Nothing was imported\.\n +line 3: The price "x" is not a number\./);
});

test("a count sheet from `export` comes back, and a dry run lists each value before and after", async () => {
  await addItems("name,sku,price,quantity\nWok,P-1,1,20\nPan,P-2,1,4\n");
  const sheet = await runSubcommand("export", "count-sheet");
  const filled = sheet.replace("P-1,Wok,default,", "$&19").replace("P-2,Pan,default,", "$&1");
  assert.match(
    await runSubcommand("count", writeTestFile("sheet.csv", filled), "--dry-run"),
    /^line \d+: changed Pan: onHand at default 4 -> 1\nline \d+: changed Wok: onHand at default 20 -> 19\n0 added, 2 changed/,
  );
});

const needsTerminal = { skip: process.platform !== "linux" && "needs Linux, for the program `script`" };

function receiveOnTerminal(data: string, words: readonly string[]) {
  const command = [process.execPath, join(root, "bin/bazaar.mjs"), "receive", ...words, "--data", data];
  return spawnSync("script", ["-qec", command.map(quoteForShell).join(" "), "/dev/null"], {
    encoding: "utf8",
  });
}

test("`receive` asks about an unknown unit on a terminal and in a script", needsTerminal, async () => {
  await addItems("name,sku,price,quantity\nEgg,E-1,1,0\n");
  const words = [writeTestFile("tray.csv", "SKU,Qty,Unit\nE-1,2,Tray\n"), "--delivery", "T1", "--dry-run"];
  const onTerminal = (...more: readonly string[]) =>
    receiveOnTerminal(sharedMarket().data, [...words, ...more]);
  assert.match((await sharedMarket().run("receive", ...words)).stderr, /--answer .unit=confirm/);
  const asked = onTerminal();
  const [, answer = ""] = /^ +--answer '?([^' ]+)/m.exec(asked.stdout) ?? [];
  assert.ok(asked.status !== 0 && answer !== "", asked.stdout);
  assert.equal(onTerminal("--answer", answer).status, 0);
});

test("`export` writes orders, payments and taxes in a time zone, with decimal commas, and texts as typed", async (t) => {
  const client = new BazaarClient({ url: sharedMarket().url });
  t.after(() => client.close());
  await addItems("name,price,quantity\nTaxed tea,11.90,1\n");
  const adjustments = [{ kind: "tax", label: "VAT", amountMinor: 190, included: true }] as const;
  const placed = await client.order({
    name: "Taxed tea",
    quantity: 1,
    customer: "+49 170",
    adjustments,
  });
  assert.equal(placed.kind, "placed");
  const style = ["--time-zone", "Asia/Kathmandu", "--decimal", "comma"];
  for (const [words, row] of [
    [["taxes", "--from", "2020-01-01"], /\+05:45;payment;VAT;true;1,9;0;1,9;USD;;;'\+49 170;10;0;10;\r\n/],
    [["payments", "--raw"], /\+05:45;payment;11,9;.*;\+49 170;;0\r\n/],
    [["orders"], /\+05:45;buy;.*;11,9;11,9;/],
    [["movements"], /\+05:45;order-placed;/],
    [["leader"], /^order_number;.*\+05:45;buy;.*;11,9;11,9;/s],
  ] as const)
    assert.match(await runSubcommand("export", ...words, ...style), row);
});

test("both `bazaar import --column` and the client library can map a file's column titles to item fields", async (t) => {
  const text = "Ware,Offer,unit,available from\nTea,4.50,kg,2027-03-01 09:00:00+0100\n";
  const named = ["--column", "name=Ware", "--column", "price=Offer"];
  assert.deepEqual(
    (await runSubcommand("import", writeTestFile("named.csv", text), "--dry-run", ...named, ...areNew))
      .replace(/[\da-f]{17,}\n$/, "ID\n")
      .split("\n"),
    [
      "line 2: added Tea: priceMinor 450, quantity 0, availableFrom 2027-03-01T08:00:00.000Z, unit kg",
      "1 added, 0 changed, 0 unchanged: a dry run, nothing was imported",
      'columns read as name="Ware", price="Offer"',
      "warning: 1 new item starts with a stock of 0, because no column of quantities was found in the file.",
      "to import exactly these changes, replace --dry-run with --preview ID",
      "",
    ],
  );
  assert.equal(
    (await sharedMarket().run("import", writeTestFile("named.csv", text), "--column", "Offer")).code,
    2,
  );
  const client = new BazaarClient({ url: sharedMarket().url });
  t.after(() => client.close());
  const result = await client.importItems(text, {
    similar: "new",
    columns: { name: "Ware", price: "Offer", unit: "" },
  });
  assert.ok(result.kind === "imported");
  assert.deepEqual([result.added, result.ignoredColumns], [1, ["unit"]]);
  assert.match(result.warnings[0]?.warning ?? "", /^1 new item starts with a stock of 0/);
});

test("an import is applied completely or not at all, even if the leader or a front-end is killed during it", async () => {
  const market = sharedMarket();
  const rows = isFullDepth ? 8_000 : 3_000;
  const victims = ["leader", "frontend-1", ...(isFullDepth ? ["leader"] : [])];
  const count = async (): Promise<number> =>
    (await runSubcommand("export", "items", "--format", "jsonl")).split("\n").length;
  let before = await count();
  for (const [round, victim] of victims.entries()) {
    const items = Array.from({ length: rows }, (_, i) => `Round ${round} item ${i},1.5,${i % 1_000}\n`);
    const file = writeTestFile(`many-${round}.csv`, `name,price,quantity\n${items.join("")}`);
    const importing = market.run("import", file, ...areNew);
    await sleep(300 * (round + 1));
    await market.kill(victim === "leader" ? await market.leader() : victim);
    const { code } = await importing;
    await market.untilHealthy();
    // Wait until the import no longer blocks item changes. Any leader completes an accepted import, and drops an
    // incomplete one after a timeout.
    const after = await eventually(
      "the import to end",
      async () => {
        const { status } = await call(`${market.url}/stocks/FishCo`, { method: "PATCH", body: { delta: 1 } });
        return status === 200 && (await count());
      },
      40_000,
    );
    assert.ok(after === before + rows || (after === before && code !== 0), `${after} items after ${before}`);
    assert.match(
      await runSubcommand("import", file, ...areNew),
      new RegExp(after === before ? `^${rows} added` : `^0 added, 0 changed, ${rows} unchanged`),
    );
    before += rows;
  }
  assert.match(await runSubcommand("check", "--deep"), /equal at position/);
});

test("an Excel export from Square is recognised on import, and its stores become stock locations", async () => {
  const sheet = sheetXml([
    ["Token", "Item Name", "Variation Name", "SKU", "Price", "Current Quantity Pier"],
    ["1", "Latte", "Small", "007", numericCell("3.5"), numericCell("6")],
    ["2", "Latte", "Large", "008", "variable", numericCell("2")],
  ]);
  const lines = (
    await runSubcommand("import", writeTestFile("shop.xlsx", buildWorkbook({ Items: sheet })), ...areNew)
  ).split("\n");
  assert.deepEqual(lines.slice(0, 4), [
    "1 added, 0 changed, 0 unchanged, 1 skipped",
    "recognised as square",
    'read from the sheet "Items"',
    'new locations: "Pier"',
  ]);
  await runSubcommand(
    "import",
    writeTestFile("count.csv", "sku,quantity\n007,9\n"),
    "--set-stock",
    "--location",
    "pier",
  );
  assert.match(
    await runSubcommand("export", "items"),
    /\r\nLatte - Small,007,,,3.5,0,9,.*,Latte,Variation=Small,/,
  );
});

test("a shop from `init` refuses the count of a renamed store until the command line or the client answers", async (t) => {
  const folder = temporaryDirectory(t);
  writeShop(folder, { name: "shop", currency: "EUR", ships: true });
  const market = await startMarket(t, { standalone: true, words: ["--config", join(folder, "bazaar.json")] });
  const importFile = (text: string, ...words: readonly string[]) => {
    writeFileSync(market.file("items.csv"), text);
    return market.run("import", market.file("items.csv"), "--set-stock", ...words);
  };
  await importFile("name,sku,price,quantity @ Shop location\nBag,B1,5,23");
  const count = "Handle,Title,SKU,Location,On hand\nbag,Bag,B1,Mall,23\nhat,Hat,H1,Mall,1";
  assert.match(
    (await importFile(count, "--skip-unknown")).stderr,
    /Nothing was imported.*no location "Mall"/s,
  );
  const same = await importFile(count, "--skip-unknown", "--same-location", "Mall=Shop location");
  assert.match(same.stdout, /^unknown item: line 3: "H1"\n0 added, 0 changed, 1 unchanged, 1 skipped/);
  const { secret } = JSON.parse((await market.run("key", "add", "a", "--scope", "admin", "--json")).stdout);
  const client = new BazaarClient({ url: market.url, token: secret });
  t.after(() => client.close());
  const options = { setStock: true, skipUnknown: true, dryRun: true };
  for (const [answer, expected] of [
    [{}, { doubtfulLocations: ["Mall"], unknownItems: [{ line: 3, sku: "H1" }] }],
    [{ sameLocations: { Mall: "Shop location" } }, { unchanged: 1 }],
    [{ newLocations: ["Mall"], dryRun: false }, { changed: 1 }],
  ] as const)
    assert.partialDeepStrictEqual(await client.importItems(count, { ...options, ...answer }), expected);
  const added = await importFile("sku,on hand @ Pier\nB1,1", "--new-location", "Pier");
  assert.match(added.stdout, /new locations: "Pier"/);
});

test("a delivery that the command line and several clients send at once is added once, and serves the waiting list", async (t) => {
  const { url } = sharedMarket();
  await addItems("name,sku,price,quantity\nJug,JUG-1,5,0\n");
  const clients = [new BazaarClient({ url }), new BazaarClient({ url })] as const;
  for (const client of clients) t.after(() => client.close());
  await clients[0].joinWaitingList({ name: "Jug", quantity: 2, customer: "ann" });
  const text = "SKU,Qty Received\nJUG-1,12\n";
  const words = [writeTestFile("delivery.csv", text), "--delivery", "DN 1"];
  await Promise.all([
    sharedMarket().run("import", ...words),
    ...clients.map((client) => client.importItems(text, { delivery: "DN 1" })),
  ]);
  assert.match(await runSubcommand("import", ...words), /the delivery "DN 1" already added 12 units at 2/);
  assert.partialDeepStrictEqual(await clients[0].importItems(text, { delivery: "DN 1" }), {
    changed: 0,
    delivery: { units: 12 },
  });
  assert.partialDeepStrictEqual(await (await fetch(`${url}/stocks/Jug`)).json(), {
    data: { quantity: 10, held: 2 },
  });
});

test("the guide's examples of `import`, `receive` and `count` print what the guide shows, and change what it says", async () => {
  const guides = readSection("docs/office/import-files.md");
  for (const [, name = "", text = ""] of guides.matchAll(/`(\w+\.csv)`:\n\n```csv\n(.*?)```/gs))
    writeTestFile(name, text);
  // The guide's shop starts empty. This one has items without skus, which are in doubt until some item has one.
  await addItems("name,sku,price\nLid,LID-1,1\n");
  const codes = [];
  for (const [, line = "", shown] of guides.matchAll(
    /^\$ npx --no-install bazaar (.*?)\n(.*?)(?=^\$|^```)/gms,
  )) {
    const [subcommand = "", name = "", ...words] = Array.from(
      line.matchAll(/'(.*?)'|\S+/g),
      ([word, quoted]) => quoted ?? word,
    );
    const { code, stdout, stderr } = await sharedMarket().run(
      subcommand,
      sharedMarket().file(name),
      ...words,
    );
    // A preview's id depends on the items' ids.
    const withoutId = (text = ""): string => text.replace(/--preview [\da-f]{17,}/, "--preview");
    assert.equal(withoutId(stdout + stderr), withoutId(shown), line);
    codes.push(code);
  }
  assert.deepEqual(codes, [0, 0, 0, 1, 0, 0]);
  for (const [name, data] of Object.entries({
    Mug: { quantity: 25, priceMinor: 1_290 },
    Cup: { quantity: 100 },
  }))
    assert.partialDeepStrictEqual(await (await fetch(`${sharedMarket().url}/stocks/${name}`)).json(), {
      data,
    });
  assert.equal((await sharedMarket().run("receive", sharedMarket().file("note.csv"))).code, 2);
});

test("the client gets the question about columns, and answers it for a count and for a delivery", async (t) => {
  const client = new BazaarClient({ url: sharedMarket().url });
  t.after(() => client.close());
  await client.importItems("name,sku,price,quantity\nPot,POT-1,9,100\n", { similar: "new" });
  const sheet = "SKU,On Hand,Count\nPOT-1,100,93\n";
  const problems = [{ code: "which-columns", facts: { missing: ["quantity"] } }];
  assert.partialDeepStrictEqual(await client.countStock(sheet), { kind: "refused", problems });
  await client.countStock(sheet, { columns: { quantity: 3 } });
  const note = "SKU,Ordered,Qty Received,Unit Price\nPOT-1,10,6,4.10\n";
  assert.equal((await client.importItems(note)).kind, "refused");
  await client.receiveDelivery("DN 2", note, { columns: { quantity: "Qty Received" } });
  assert.partialDeepStrictEqual(await client.item("Pot"), { item: { quantity: 99, priceMinor: 900 } });
});
