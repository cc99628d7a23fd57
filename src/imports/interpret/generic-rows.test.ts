import assert from "node:assert/strict";
import { test } from "node:test";
import { summarizeFile } from "./read-file.test-support.ts";

const adjustedTableCases: Readonly<
  Record<string, readonly [file: string, rows: readonly string[], warning: RegExp]>
> = {
  "a long name": [`name\n${"a".repeat(140)}`, [`${"a".repeat(127)}…`], /name is too long/],
  "one name with several skus": [
    "name,sku\nMug,A\nCup,C\nMug,B",
    ["Mug (A) [A]", "Cup [C]", "Mug (B) [B]"],
    /sku is added/,
  ],
  "variants below their product": [
    "name,size,price,stock\nTop,,5,7\n,S,,3\n,M,6,4\nHat,L,2,1",
    ["Top - S 500 3 of Top (Size=S)", "Top - M 600 4 of Top (Size=M)", "Hat 200 1"],
    /read as a variant/,
  ],
  "variants that name their product": [
    "name,sku,parent sku,size,price\nSmall top,T1,T,S,5\nTop,T,,,",
    ["Small top [T1] 500 of Top (Size=S)"],
    /whose variants are the items/,
  ],
  "variants of one name": [
    "name,colour\nTop,red\nTop,blue",
    ["Top - red of Top (Colour=red)", "Top - blue of Top (Colour=blue)"],
    /read as a variant/,
  ],
  "a negative stock": ["name,stock\nMug,-2", ["Mug 0"], /negative quantity/],
  "an untracked stock": ["name,stock\nMug,Unlimited", ["Mug"], /does not count this stock/],
  HTML: [
    "name,description\nMug,<p>Tall &amp; blue</p>\nCup,size <M>",
    ['Mug "Tall & blue"', 'Cup "size <M>"'],
    /is HTML/,
  ],
};

for (const [what, [file, rows, warning]] of Object.entries(adjustedTableCases))
  test(`an import adjusts the affected rows and gives a warning if a spreadsheet contains ${what}`, async () => {
    const read = await summarizeFile(file);
    assert.deepEqual(read.rows, rows);
    assert.match(read.warnings.join("\n"), warning);
  });

test("a spreadsheet row is imported as a separate item, not as a variant, if the row named in its `parent` column has a price", async () => {
  const { rows, warnings } = await summarizeFile("name,sku,parent,size,price\nTop,T,,,5\nSmall top,T1,T,S,5");
  assert.deepEqual([rows, warnings], [["Top [T] 500", "Small top [T1] 500"], []]);
});

test("a priced row whose sku equals its name stays an item, although one of its namesakes names it as the parent", async () => {
  const file = [
    "ID,Name,SKU,Parent,Size,Price,Qty",
    "7,Top,TOP,,,5,7",
    "8,Top,T1,,S,5,4",
    "9,Top,T2,7,M,5,6",
  ];
  const { rows } = await summarizeFile(file.join("\n"));
  assert.deepEqual(rows, [
    "Top [TOP] 500 7",
    "Top - S [T1] 500 4 of Top (Size=S)",
    "Top - M [T2] 500 6 of Top (Size=M)",
  ]);
});

test("the variants of one product do not change how the other rows of a table are read", async () => {
  const others = ["Blouse,B1,S,5", "Blouse,B2,S,6", "Cap,C,L,2", "Pin,C,,1", "1984,N,,8"];
  const read = async (lines: string[]) =>
    (await summarizeFile(["name,sku,size,price", ...lines].join("\n"))).rows;
  const coats = ["Coat - S [C1] 900 of Coat (Size=S)", "Coat - M [C2] 900 of Coat (Size=M)"];
  assert.deepEqual(await read([...others, "Coat,C1,S,9", "Coat,C2,M,9"]), [
    ...(await read(others)),
    ...coats,
  ]);
});
