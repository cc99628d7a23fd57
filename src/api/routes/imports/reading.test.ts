/** Tests, with default settings, that an import reads what a file's author sees, and within its limits. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { unzipSync, zipSync } from "fflate";
import { shareWorkbookThread } from "../../../imports/read/xlsx/shared-thread.test-support.ts";
import { buildWorkbook, numericCell, sheetXml } from "../../../imports/read/xlsx/workbook.test-support.ts";
import {
  startWorldForTest,
  type World,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { allItems } from "./import.test-support.ts";

shareWorkbookThread();

interface Problem {
  readonly code: string;
  readonly line?: number;
  readonly problem: string;
  readonly remedies: readonly { readonly label: string; readonly value: string }[];
}

/** Imports a file, and returns its problems. The built-in items have no skus, so it says that added items are new. */
async function send(world: World, file: string | Uint8Array, query = ""): Promise<readonly Problem[]> {
  const response = await fetch(`${world.url}/stocks/import${query}${query ? "&" : "?"}similar=new`, {
    method: "POST",
    body: Buffer.from(file),
  });
  const { error } = (await response.json()) as { error?: { problems: readonly Problem[] } };
  return error === undefined ? [] : error.problems;
}

const itemsWithSku = async (world: World): Promise<string[]> =>
  (await allItems(world)).flatMap(({ sku, name, price, quantity }) =>
    sku ? `${sku} ${name} ${price} ${quantity}` : [],
  );

/** Replaces `from` in one XML file of a workbook. */
function edited(workbook: Uint8Array, path: string, from: string, to: string): Uint8Array {
  const parts = unzipSync(workbook);
  return zipSync({ ...parts, [path]: Buffer.from(new TextDecoder().decode(parts[path]).replace(from, to)) });
}

const merged = (sheet: string, ...ranges: string[]): Uint8Array =>
  buildWorkbook({
    Items: sheet.replace(
      "</sheetData>",
      `$&<mergeCells>${ranges.map((range) => `<mergeCell ref="${range}"/>`).join("")}</mergeCells>`,
    ),
  });

test("a file that is not UTF-8 gets a question, whose choices show its first bad line", async (t) => {
  const world = await startWorldForTest(t);
  const names = [
    ["Čaj černý", "\xc8aj \xe8ern\xfd", "windows-1250"],
    ["Çay bardağı", "\xc7ay barda\xf0\xfd", "windows-1254"],
    ["Crème €", "Cr\xe8me \x80", "windows-1252"],
    ["お茶", "\x82\xa8\x92\x83", "shift_jis"],
  ] as const;
  for (const [i, [name, bytes, encoding]] of names.entries()) {
    const blankLines = i * 40_000;
    const file = Buffer.from(`sku,name,price\r\n${"\r\n".repeat(blankLines)}S${i},${bytes},1\r\n`, "latin1");
    const [question, ...others] = await send(world, file);
    assert.deepEqual([question?.code, question?.line, others], ["unknown-encoding", blankLines + 2, []]);
    const choice = question?.remedies.find(({ label }) => label.endsWith(`: S${i},${name},1`));
    assert.equal(choice?.value, encoding);
    assert.equal((await itemsWithSku(world)).length, i);
    assert.deepEqual(await send(world, file, `?encoding=${encoding}`), []);
    assert.equal((await itemsWithSku(world)).at(-1), `S${i} ${name} 1 0`);
  }
  const [unmarked] = await send(world, Buffer.from("name,price\nA,1\n", "utf16le"));
  assert.equal(unmarked?.remedies[0]?.value, "utf-16le");
});

test("a merged cell counts in each of its rows, but its units are never counted twice", async (t) => {
  const world = await startWorldForTest(t);
  await send(world, "sku,name,price\nA,Ant,1\nB,Bee,1\nC,Cat,1\nD,Doe,1\n");
  const prices = [
    ["Prices"],
    ["sku", "price"],
    ["A", numericCell("2.5")],
    ["B", "99"],
    ["C"],
    ["D", "4"],
    [],
  ];
  assert.deepEqual(await send(world, merged(sheetXml(prices), "A1:B1", "B3:B5", "A6:A7", "B6:B7")), []);
  const expected = ["A Ant 2.5 0", "B Bee 2.5 0", "C Cat 2.5 0", "D Doe 4 0"];
  assert.deepEqual(await itemsWithSku(world), expected);

  const serials = sheetXml([
    ["sku", "quantity", "serial"],
    ["A", numericCell("2"), "x1"],
    ["", "", "x2"],
  ]);
  for (const query of ["?job=receive&delivery=1", "?job=count"]) {
    const [refusal] = await send(world, merged(serials, "A2:A3", "B2:B3"), query);
    assert.match(`${refusal?.line} ${refusal?.problem}`, /^3 .*"quantity" is merged/);
  }
  assert.deepEqual(await itemsWithSku(world), expected);
});

test("a format's fixed text belongs to a code, and not to an amount", async (t) => {
  const world = await startWorldForTest(t);
  const styled = (value: string) => ['s="6"', value] as const;
  const Items = sheetXml([
    ["sku", "name", "price", "quantity"],
    [styled("7"), "Ant", styled("3"), styled("5")],
  ]);
  const withPrefix = (prefix: string): Uint8Array =>
    edited(buildWorkbook({ Items }), "xl/styles.xml", "&quot;A-&quot;000", `&quot;${prefix}&quot;0`);
  assert.deepEqual(await send(world, withPrefix("SKU")), []);
  assert.deepEqual(await itemsWithSku(world), ["SKU7 Ant 3 5"]);
  assert.match((await send(world, withPrefix("R")))[0]?.problem ?? "", /"3 R" is not in USD/);
});

test("a date without a zone is refused alike in a text and in a date cell", async (t) => {
  const world = await startWorldForTest(t);
  const withDate = (date: string | readonly [string, string]): Uint8Array =>
    buildWorkbook({
      Items: sheetXml([
        ["name", "price", "available from"],
        ["Ant", "1", date],
      ]),
    });
  const problems = await send(world, withDate(['s="2"', "46447"]));
  assert.match(problems[0]?.problem ?? "", /with its offset from UTC/);
  assert.deepEqual(await send(world, withDate("2027-03-01")), problems);
});

test("a workbook's main part is where _rels/.rels says", async (t) => {
  const world = await startWorldForTest(t);
  const Items = sheetXml([
    ["sku", "name", "price"],
    ["A", "Ant", "1"],
  ]);
  const moved = Object.entries(unzipSync(buildWorkbook({ Items }))).map(([path, bytes]) => [
    path.replace("xl/", "book/").replace("workbook.xml", "main.xml"),
    bytes,
  ]);
  const relations =
    '<Relationships><Relationship Type="x/officeDocument" Target="book/main.xml"/></Relationships>';
  const file = zipSync({ ...Object.fromEntries(moved), "_rels/.rels": Buffer.from(relations) });
  assert.deepEqual(await send(world, file), []);
  assert.deepEqual(await itemsWithSku(world), ["A Ant 1 0"]);
});

test("a file beyond a limit is refused for that reason, and a huge cell makes no huge reply", async (t) => {
  const world = await startWorldForTest(t);
  const headings = (length: number, name = "c"): string => Array.from({ length }, (_, i) => name + i).join();
  for (const [file, reason] of [
    [`name,price,${headings(16_000)}\nA,1\n`, /at most 2000 columns/],
    [`${headings(16_000)},name,price\nA,1\n`, /at most 2000 columns/],
    [`name,price,${headings(1_000, "c".repeat(70))}\nA,1\n`, /first 64 KiB/],
    [`name,price,note\nA,1,${"x".repeat(5 * 2 ** 20)}\n`, /longer than 4 MiB/],
  ] as const)
    assert.match((await send(world, file))[0]?.problem ?? "", reason);
  const rows = Array.from({ length: 5 }, (_, i) => [`Item ${i}`, ['t="s"', "0"]] as const);
  const strings = `<si><t>${"x".repeat(2 ** 20)}</t></si>`;
  const problems = await send(
    world,
    buildWorkbook({ Items: sheetXml([["name", "price"], ...rows]) }, "", strings),
  );
  assert.equal(problems.length, 5);
  assert.ok(JSON.stringify(problems).length < 5_000);
});

test("whichever column has a huge text in every row, the reply stays small", async (t) => {
  const world = await startWorldForTest(t);
  await send(world, "name,sku,price,quantity\nAnt,A,1,1");
  const strings = `<si><t>${"9x".repeat(2 ** 16)}</t></si>`;
  const itemHeadings = "name,sku,price,quantity,unit,location,size,product,uses,options,currency,title,topic";
  for (const [path, row, headings] of [
    [
      "stocks/import?job=edit",
      { name: "Bee", price: "1" },
      `${itemHeadings},max per order,retired,available from`,
    ],
    [
      "stocks/import?job=count&skipUnknown=true",
      { sku: "A", quantity: "1" },
      "name,sku,quantity,unit,location,bin",
    ],
    ["to-ship/import?", { order: "0", tracking: "T" }, "order,tracking,location,line,quantity,status"],
  ] as const)
    for (const heading of headings.split(",")) {
      const cells = { ...row, [heading]: ['t="s"', "0"] as const };
      const Table = sheetXml([Object.keys(cells), Object.values(cells), Object.values(cells)]);
      const body = Buffer.from(buildWorkbook({ Table }, "", strings));
      const response = await fetch(`${world.url}/${path}&dryRun=true`, { method: "POST", body });
      const { length } = await response.text();
      assert.ok([200, 422].includes(response.status) && length < 20_000, `${path}, ${heading}: ${length}`);
    }
});
