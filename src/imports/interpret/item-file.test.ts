import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { itemId, position } from "../../lib/units.ts";
import { neutralizeFormulas, restoreFormulas } from "../cells/formula-text.ts";
import { readPairs, writePairs } from "../cells/pair-list.ts";
import { Finding } from "../findings/finding.ts";
import { formatExportedCell } from "./columns/exported-item.ts";
import type { FileRow } from "./file-rows.ts";
import { openItemFile } from "./item-file.ts";
import { collectRows, countTurns, testJob } from "./read-file.test-support.ts";
import type { ItemFileOptions } from "./table-header.ts";

const dollarOptions = { currency: "USD", decimals: 2, job: testJob() } as const;

async function readFileRows(
  file: string | Uint8Array,
  options: Partial<ItemFileOptions> = {},
): Promise<readonly FileRow[]> {
  const bytes = typeof file === "string" ? Buffer.from(file) : file;
  const opened = await openItemFile(bytes, { ...dollarOptions, ...options });
  return Array.isArray(opened) ? opened : await collectRows(opened);
}

async function firstProblem(
  file: string | Uint8Array,
  options: Partial<ItemFileOptions> = {},
): Promise<string> {
  const [found] = (await readFileRows(file, options)).flatMap((row) => (row instanceof Finding ? [row] : []));
  return found === undefined ? "none" : `${found.details.line ?? "file"}: ${found.words.message}`;
}

const withoutLines = (rows: readonly FileRow[]): readonly object[] =>
  rows.map((row) => Object.fromEntries(Object.entries(row).filter(([field]) => field !== "line")));

const plainCsv = 'name,sku,price,quantity\r\nKäse,A-1,17.99,120\r\n"Crème, brûlée",A-2,1234.50,1500\r\n';
const expectedRows = [
  {
    name: "Käse",
    sku: "A-1",
    priceMinor: 1_799,
    stocks: [{ location: "default", quantity: 120, lacksLocation: true }],
  },
  {
    name: "Crème, brûlée",
    sku: "A-2",
    priceMinor: 123_450,
    stocks: [{ location: "default", quantity: 1_500, lacksLocation: true }],
  },
];
const utf16 = (text: string): Buffer => Buffer.from(text, "utf16le");

const sameItemsByFileFormat: Readonly<Record<string, string | Uint8Array>> = {
  "as it is": plainCsv,
  "byte order mark": `\ufeff${plainCsv}`,
  "UTF-16 with a mark": utf16(`\ufeff${plainCsv}`),
  "UTF-16, big-endian": utf16(`\ufeff${plainCsv}`).swap16(),
  "decomposed accents": plainCsv.normalize("NFD"),
  "old Mac line ends": plainCsv.replaceAll("\r\n", "\r"),
  "semicolons and decimal commas": plainCsv
    .replace(/"(.*?)"/, "Crème# brûlée")
    .replaceAll(",", ";")
    .replaceAll(".", ",")
    .replace("#", ","),
  "tabs, with thousands marked": "Name\tSKU\tPreis\tMenge\nKäse\tA-1\t17,99 \tca\n"
    .replace("ca", "120")
    .concat("Crème, brûlée\tA-2\t1.234,50\t1.500\n"),
  "a title, notes and empty rows": `Stock of May,,,\n,,,\n${plainCsv.replace("Käse", "\n,,,\r\nKäse")},,,\n`,
  "other names of columns": plainCsv.replace(
    "name,sku,price,quantity",
    "Article name, Barcode ,Unit price (USD),IN_STOCK",
  ),
  "names of columns without spaces": plainCsv.replace("name,sku,price", "PRODUCTNAME,ITEMCODE,UNITPRICE"),
  "a line for Excel": `sep=,\r\n${plainCsv}`,
  "a row of units": plainCsv.replace("Käse", ",,$,pcs\r\nKäse"),
  "codes written as formulas": plainCsv.replace("A-1", '"=""A-1"""'),
};

for (const [how, file] of Object.entries(sameItemsByFileFormat))
  test(`a file yields the same items however it was saved: ${how}`, async () => {
    assert.deepEqual(withoutLines(await readFileRows(file)), expectedRows);
  });

test("a price such as 1,234 gives an error that asks for the decimal mark, and is parsed once the user names it", async () => {
  const file = "name;price\nA;1,234\nB;2\n";
  assert.match(
    await firstProblem(file),
    /^2: "1,234" may be 1234 or 1\.234, .* --decimal comma or --decimal point\.$/,
  );
  assert.deepEqual(withoutLines(await readFileRows(file, { decimalMark: "." }))[0], {
    name: "A",
    priceMinor: 123_400,
  });
  const kuwait = { currency: "KWD", decimals: 3, decimalMark: "," } as const;
  assert.deepEqual(withoutLines(await readFileRows(file, kuwait))[0], { name: "A", priceMinor: 1_234 });
  // One unambiguous number decides the decimal mark for the whole file.
  assert.deepEqual(withoutLines(await readFileRows(`${file}C;3,5\n`, kuwait))[0], {
    name: "A",
    priceMinor: 1_234,
  });
});

test("re-importing an export resolves ambiguous prices such as 1.250 by comparing them with the exported prices", async () => {
  const dinars = { currency: "KWD", decimals: 3 } as const;
  const item = { id: itemId(1), name: "A", quantity: 1, volume: 0, supplied: 1, changed: position(1) };
  const before = (priceMinor: number): string => formatExportedCell({ ...item, priceMinor }, "here");
  const rows = `A,1.250,${before(1_250)}\nB,12.500,${before(12_500)}\nC,"2,5",${before(2_000)}\n`;
  assert.deepEqual(
    (await readFileRows(`name,price,as exported\n${rows}`, dinars)).map(
      (row) => "priceMinor" in row && row.priceMinor,
    ),
    [1_250, 12_500, 2_500],
  );
  assert.match(await firstProblem('name,price\nA,1.250\nB,12.500\nC,"2,5"\n', dinars), /^2: "1.250" may be/);
});

const unclearHeading = /^1: .* may mean cents, another currency or several units/;

const invalidFileCases: readonly (readonly [file: string | Uint8Array, cause: RegExp])[] = [
  ["", /^file: The file is empty/],
  ["PK\u0003\u0004…", /workbook.*CSV UTF-8/],
  ["Käse,17.99\n", /No column is known to name the items/],
  ["price,quantity\n1,2\n", /^1: .* No column is known to name the items/],
  ["EAN,Barcode,price\n1,2,3\n", /Column 1, "EAN", is one of several .* Column 2, "Barcode"/],
  ["name,price (EUR)\nA,1\n", unclearHeading],
  ["name,price\nA,17,99\n", /^2: The row has more cells/],
  ["name,Price (EUR cents)\nA,1799\n", unclearHeading],
  ["name,Prix (centimes)\nA,1799\n", unclearHeading],
  ["name,Price ¢\nA,1799\n", unclearHeading],
  ["name,Preis (pro 100 Stück)\nA,1799\n", unclearHeading],
  ["name,Price (per 1000)\nA,1799\n", unclearHeading],
  ["name,Stock (USD)\nA,170\n", unclearHeading],
  ["name,Quantity (dozens)\nA,1\n", unclearHeading],
  ["name,price\nA,99¢\n", /^2: The price "99¢" is in cents; write it in USD/],
  ["name,price\nA,¢99\n", /^2: The price "¢99" is in cents/],
  ["name,price\nA,17⁹⁹\n", /^2: .* is not a number/],
  ["name,price\nA,10¹\n", /^2: .* is not a number/],
  [`name\n${"A".repeat(68_000)}\n`, /^2: The name "A+"… has 68000 characters, which is too long/],
  [`name,sku\nA,${"1".repeat(1_001)}\n`, /^2: The sku .* too long/],
  ["name,price\nA,€5\n", /^2: The price "€5" is not in USD/],
  ["name,price\nA,1.999\nB,1.5\n", /^2: The price "1.999" has more than 2 decimals/],
  ["name,price\nA,12.5\nB,12. Mai\n", /^3: .*looks like a date/],
  ["name,price\nA,12.5\nB,Dec 50\n", /^3: .*looks like a date/],
  ["name,quantity\nA,12\nB,about 50\n", /^3: .*is not a number/],
  ["name,price\nA,#REF!\n", /spreadsheet's error/],
  ['name,price\nA,1.5\nB,"3,5"\nC,"1,234"\n', /^4: "1,234" may be 1234 or 1.234/],
  ["name,quantity,quantity @ Default\nA,1,2\n", /^2: The row has two quantities for "Default"/],
  ["name,location,quantity\nA,x,1\nA,X,2\n", /^3: Line 2 .* at the same location/],
  ["name,location,price\nA,x,1\nA,y,2\n", /^3: Line 2 .* differs in the price/],
  ["name,sku,location\nA,1,x\nA,1,y\nB,1,z\n", /^4: Line 2 .* differs in the name/],
  ["name,price\n", /There are no rows/],
  ["name,quantity\nA,2.5\n", /is not an integer/],
  ["name,quantity,as exported\nA,-5,\n", /is negative/],
  ["name,price\n,5\n", /^2: The row has neither a name nor a sku/],
  ["name,quantity\nA,2\nB,3\nTotal,5\n", /^4: "Total" is the sum/],
  ['name,price\n"A,5\nB,6\n', /^2: A quotation mark/],
  ["name,currency\nA,EUR\n", /The currency "EUR" is not USD/],
  ["name\nKÃ¤se\n", /damaged .* wrong encoding/],
];

for (const [file, cause] of invalidFileCases)
  test(`an invalid item file is refused with a message that names the cause: ${cause.source.slice(0, 50)}`, async () => {
    assert.match(await firstProblem(file, { hasLocations: true }), cause);
  });

test('a price heading with "(in cents)" is read as cents, and a harmless remark such as "(USD)" is ignored', async () => {
  for (const heading of ["Price (in cents)", "Preis (in Cent)", "price [cents]"])
    assert.deepEqual(withoutLines(await readFileRows(`name,${heading}\nA,1799\n`)), [
      { name: "A", priceMinor: 1_799 },
    ]);
  for (const heading of [
    "Price (USD)",
    "Preis (netto, ohne 19 % MwSt.)",
    "Price ($, per unit)",
    "Price [usd]",
  ])
    assert.deepEqual(withoutLines(await readFileRows(`name,"${heading}"\nA,17.99\n`)), [
      { name: "A", priceMinor: 1_799 },
    ]);
});

test("a dollar sign is only accepted for currencies that are written with it", async () => {
  const file = "name,price\nA,$17.99\n";
  assert.match(await firstProblem(file, { currency: "EUR" }), /^2: The price "\$17.99" is not in EUR/);
  assert.equal(await firstProblem(file, { currency: "CAD" }), "none");
});

test("floating-point error in the last digits of a calculated price is ignored", async () => {
  const rows = await readFileRows(
    "name,price\nA,2.6100000000000003\nB,4.029999999999999\nC,1204.0700000000002\n",
  );
  assert.deepEqual(
    rows.map((row) => "priceMinor" in row && row.priceMinor),
    [261, 403, 120_407],
  );
  // A price with many integer digits and only zeros as decimals must be read exactly.
  const [long] = await readFileRows("name,price\nA,12345678901234.0000000000\n");
  assert.ok(long !== undefined && "priceMinor" in long && long.priceMinor === 1_234_567_890_123_400);
});

test("reading an item file never throws, whatever random bytes the file contains", async () => {
  const part = fc.constantFrom(
    ...[..."\u0000\"';,\t\r\n 1,.-E+#=€é"],
    "name",
    "price",
    "sku",
    "quantity",
    "as exported",
    "v1:",
  );
  const file = fc.oneof(
    fc.array(part, { maxLength: 60 }).map((parts) => Buffer.from(`name,price,quantity\n${parts.join("")}`)),
    fc.uint8Array({ maxLength: 200 }),
  );
  await fc.assert(fc.property(file, async (bytes) => void (await readFileRows(bytes))));
});

test("a file in another encoding is read if the user names the encoding", async () => {
  const file = Buffer.from("name\n\xcf\xf0\xe8\xe2\xe5\xf2\n", "latin1");
  assert.deepEqual(withoutLines(await readFileRows(file, { encoding: "windows-1251" })), [
    { name: "Привет" },
  ]);
  assert.match(await firstProblem(file, { encoding: "klingon" }), /no encoding "klingon"/);
});

test("rows that span chunk boundaries in a large file are read completely", async () => {
  const rows = Array.from({ length: 9_000 }, (_, i) => `"Ä ""${i}""\nsecond",${i}.25\r\n`);
  const read1 = withoutLines(await readFileRows(`name,price\r\n${rows.join("")}`));
  assert.equal(read1.length, rows.length);
  assert.ok(read1.every((row, i) => "name" in row && row.name === `Ä "${i}" second`));
});

test("exported text that looks like a formula gets an apostrophe, and an import restores the original text", async () => {
  assert.equal(neutralizeFormulas("=1+1;-2", ","), "'=1+1;'-2");
  const characters = fc.constantFrom(...`'=+-@;,"\t\n ab`);
  await fc.assert(
    fc.property(fc.string({ unit: characters }), fc.constantFrom(",", ";"), (text, separator) => {
      const written = neutralizeFormulas(text, separator);
      assert.equal(restoreFormulas(written), text);
      assert.ok(!/(^|[;\t\n])\s*[=+\-@]/.test(written), written);
    }),
  );
});

test("long descriptions are shortened and line breaks removed, with a warning", async () => {
  const file = `name,description\n"Tea\r\npot","${'a ""b"" '.repeat(100_000)}"\nCup,"two\nlines"\nMug,${"😀".repeat(129)}\n`;
  const opened = await openItemFile(Buffer.from(file), dollarOptions);
  assert.ok(!Array.isArray(opened));
  assert.deepEqual(withoutLines(await collectRows(opened)), [
    { name: "Tea pot", description: `${'a "b" '.repeat(21)}a…` },
    { name: "Cup", description: "two lines" },
    { name: "Mug", description: `${"😀".repeat(127)}…` },
  ]);
  assert.deepEqual(
    opened.rowWarnings
      .warnings()
      .map(({ details, words }) => ({ line: details.line, warning: words.message })),
    [
      { line: 2, warning: "Line breaks and tabs in the name are read as spaces." },
      { line: 2, warning: "The title is too long, and is shortened. Also in line 6." },
      { line: 4, warning: "Line breaks and tabs in the title are read as spaces." },
    ],
  );
  assert.match(await firstProblem(`name\n"${"a".repeat(5_000_000)}"\n`), /^2: The row is longer than 4 MiB/);
});

test("a `product` column is read as the item's name, unless the file also has a column of names or variant options", async () => {
  const first = async (file: string): Promise<unknown> => withoutLines(await readFileRows(file))[0];
  const options = [{ name: "size", value: "42" }];
  assert.deepEqual(await first("Product\nAir\n"), { name: "Air" });
  assert.deepEqual(await first("product,name,options\nAir,Big,\n"), { name: "Big", product: "Air" });
  assert.match(await firstProblem("product,name\nAir,Big\n"), /"product", may name the products/);
  assert.deepEqual(await first("product,name,Size\nAir,Big,42\n"), {
    name: "Big",
    product: "Air",
    options: [{ name: "Size", value: "42" }],
  });
  assert.deepEqual(await first("product,options\nAir,size=42\n"), {
    name: "Air - 42",
    product: "Air",
    options,
  });
  assert.match(await firstProblem("Name,Uses\nSoap,washing\n"), /"Uses", has cells that do not fit/);
});

test("the rows of one item at several locations are merged", async () => {
  const file = "name,price,location,quantity\nA,1,north,2\nB,1,,3\n";
  assert.deepEqual(
    withoutLines(await readFileRows(`${file}a,,Default,4\nA,1,south,0\n`, { hasLocations: true }))[0],
    {
      ...{ name: "A", priceMinor: 100 },
      stocks: [
        { location: "default", quantity: 4 },
        { location: "north", quantity: 2 },
        { location: "south", quantity: 0 },
      ],
    },
  );
  const located = await readFileRows(file, { hasLocations: true, location: "east" });
  assert.deepEqual(
    located.map((row) => "stocks" in row && row.stocks),
    [[{ location: "north", quantity: 2 }], [{ location: "east", quantity: 3 }]],
  );
});

test("name=value pairs survive a round trip, whatever characters they contain", async () => {
  const text = fc
    .string({ unit: fc.constantFrom(..."a;=\\ "), minLength: 1 })
    .filter((one) => one === one.trim());
  await fc.assert(
    fc.property(fc.array(fc.record({ name: text, value: text }, { noNullPrototype: true })), (pairs) => {
      assert.deepEqual(readPairs(writePairs(pairs)), pairs);
    }),
  );
});

test("the reader yields to the event loop between long rows, and within long runs of empty rows", async () => {
  // It pauses after the row that completes 8 KiB of characters: after each long row, and 8 times in 64 KiB of empty ones.
  for (const [filler, turns] of [
    [`B,${"x".repeat(40_000)}\n`, 4],
    ["\n".repeat(2 ** 16), 32],
  ] as const) {
    const file = Buffer.from(`name,description\n${filler.repeat(4)}A,a\n`);
    const opened = await openItemFile(file, dollarOptions);
    assert.ok(!Array.isArray(opened));
    assert.equal(await countTurns(() => collectRows(opened)), turns);
  }
});
