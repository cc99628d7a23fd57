/** Tests imports of files that list only some of a market's items, or that list them under corrected titles. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { startWorldForTest } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { allItems, importErrorMessage, importSuccessfully, setStockQuery } from "./import.test-support.ts";

const csvWithHeadings =
  (headings: string): ((...rows: readonly string[]) => string) =>
  (...rows) =>
    [headings, ...rows].join("\n");
const sizeFile = csvWithHeadings("name,size,price,quantity");
const colourFile = csvWithHeadings("name,sku,color,price,quantity");
const sizeAndColourFile = csvWithHeadings("name,size,color,price,quantity");
const wooCommerceFile = csvWithHeadings(
  "ID,Type,SKU,Name,Regular price,Stock,Parent,Attribute 1 name,Attribute 1 value(s)",
);
const squareFile = csvWithHeadings("Token,Item Name,Variation Name,Price,Quantity");
const wixFile = csvWithHeadings(
  "handleId,fieldType,name,sku,price,inventory,productOptionName1,productOptionDescription1",
);
const answered = `${setStockQuery}&answer=product-row=item&answer=ids=same`;
const poloFile = sizeFile("Polo,S,9,1", "Polo,M,9,2");
const bowlRows = ["Bowl,B1,,30,5", "Bowl,B2,red,32,3"] as const;

/**
 * In each case, the files are imported in turn. `outcome` is each item's final name, price and stock, or a pattern for
 * the error that refuses the last file.
 */
const cases: Readonly<Record<string, readonly [files: readonly string[], outcome: string | RegExp]>> = {
  "one size of several": [
    [poloFile, sizeFile("Polo,M,9,7"), "name,Größe,quantity\npolo,s,4"],
    "Polo - S 9 4; Polo - M 9 7",
  ],
  "a later size": [
    [sizeFile("Vest,S,9,1"), sizeFile("Vest,XL,12,2"), sizeFile("Vest,S,8,1")],
    "Vest 8 1; Vest - XL 12 2",
  ],
  "a later size beside the first": [
    [sizeFile("Vest,S,9,1"), sizeFile("Vest,XL,12,2", "Vest,S,9,3")],
    "Vest 9 3; Vest - XL 12 2",
  ],
  "an item beside a variant of its name": [
    [colourFile(...bowlRows), colourFile(bowlRows[0]), colourFile(bowlRows[1])],
    "Bowl 30 5; Bowl - red 32 3",
  ],
  "an item after a variant of its name": [
    [colourFile(bowlRows[1]), colourFile(bowlRows[0]), colourFile(...bowlRows)],
    "Bowl 32 3; Bowl (B1) 30 5",
  ],
  "a count that leaves a variant empty": [
    [colourFile(...bowlRows), "name,color,quantity\nBowl,,4\nBowl,red,"],
    "Bowl 30 4; Bowl - red 32 3",
  ],
  "a row with the total of its variants": [[`${poloFile}\nPolo,,9,3`], /"Polo" has no options/],
  "a product's row without its variants": [[poloFile, sizeFile("Polo,,9,3")], /does not say which/],
  "a no-break space": [
    [sizeFile("Polo\u00a0top,S,9,1", "Polo top,M,9,2", "POLO  top,L,9,3")],
    "Polo top - S 9 1; Polo top - M 9 2; Polo top - L 9 3",
  ],
  "a no-break space in Square's file": [
    [squareFile("A,Mint\u00a0tea,S,2,1", "B,Mint tea,L,3,1")],
    "Mint tea - S 2 1; Mint tea - L 3 1",
  ],
  "a variant with a name of its own": [
    ["name,product,options,price\nRed 42,Air,color=red; size=42,9", sizeAndColourFile("Air,42,red,8,3")],
    "Red 42 8 3",
  ],
  "a count with fewer options": [
    [sizeAndColourFile("Tee,S,red,9,1", "Tee,M,red,9,1"), "name,size,quantity\nTee,M,5"],
    /There is no item "Tee - M"/,
  ],
  "an added column of options": [
    [poloFile, sizeAndColourFile("Polo,S,red,9,1", "Polo,M,red,9,2")],
    /No skus tell them apart/,
  ],
  "one of several skus of a name": [
    [colourFile("Mug,A,,1,1", "Mug,B,,2,2"), colourFile("Mug,C,,3,3"), "name,sku,quantity\nMug,B,7"],
    "Mug (A) 1 1; Mug (B) 2 7; Mug 3 3",
  ],
  "a corrected title": [
    [wooCommerceFile("11,simple,,Kettel,9,5"), wooCommerceFile("11,simple,,Kettle,9,4")],
    "Kettel 9 4",
  ],
  "ids that a spreadsheet gave decimals": [
    [
      wooCommerceFile("10.0,variable,,Tea,,9", "11.0,variation,,Tea,5,,id:10,Size,S", "12.0,simple,,Pot,7,1"),
      wooCommerceFile("10,variable,,Tea,,8", "11,variation,,Tea,5,,id:10,Size,S", "12,simple,,Pot,7,2"),
    ],
    "Tea 0 8; Tea - S 5 8; Pot 7 2",
  ],
  "a parent's id that a spreadsheet gave decimals": [
    ["ID,name,Parent ID,size,price,quantity\n10,Tea,,,,\n11,,10.0,S,5,2"],
    "Tea - S 5 2",
  ],
  "an id with another title": [
    [wooCommerceFile("11,simple,,Kettle,9,5"), wooCommerceFile("11,simple,,Rug,9,4")],
    /has the id of "Kettle"/,
  ],
  "an id and a price with another word in the title": [
    [wooCommerceFile("11,simple,,Red T-Shirt,9,5"), wooCommerceFile("11,simple,,Blue T-Shirt,9,4")],
    /has the id of "Red T-Shirt"/,
  ],
  "a variation without its product": [
    [
      wooCommerceFile("1,variable,,Tea,,9", "2,variation,,Tea,5,,id:1,Size,S"),
      wooCommerceFile("2,variation,,Tea,6,,id:1,Size,S"),
    ],
    "Tea 0 9; Tea - S 6 9",
  ],
  "an id of another shop": [
    [wooCommerceFile("11,simple,K,Kettle,9,5"), wooCommerceFile("11,simple,R,Rug,9,4")],
    "Kettle 9 5; Rug 9 4",
  ],
  "a corrected title of a shared stock": [
    [
      wooCommerceFile("1,variable,,Cofee,,9", "2,variation,,Cofee,5,,id:1,Size,S"),
      wooCommerceFile(
        "3,variation,,Coffee,6,,id:1,Size,L",
        "2,variation,,Coffee,5,,id:1,Size,S",
        "1,variable,,Coffee,,8",
      ),
    ],
    "Cofee 0 8; Cofee - S 5 8; Coffee - L 6 8",
  ],
  "Square's regular variation, alone and beside another": [
    [
      squareFile("A,Tea,Regular,2,1", ",Bun,Regular,2,1"),
      squareFile("A,Tea,Regular,2,1", "B,Tea,Large,3,1", ",Bun,Regular,2,4", ",Bun,Large,3,1"),
      squareFile("A,Chai,Regular,2,5"),
    ],
    "Tea 2 5; Bun 2 4; Tea - Large 3 1; Bun - Large 3 1",
  ],
  "a shop's product without its variants": [
    [wixFile("p,Product,Cap,C,9,3,Size,S", "p,Variant,,C1,,3,,S"), wixFile("p,Product,Cap,C,9,3,Size,S")],
    /lacks its variant "Cap - S"/,
  ],
};

for (const [what, [files, outcome]] of Object.entries(cases))
  test(`a later import matches its rows to the existing items, or is refused if ambiguous: ${what}`, async (t) => {
    const world = await startWorldForTest(t);
    const others = (await allItems(world)).length;
    for (const text of files.slice(0, -1)) await importSuccessfully(world, text, answered);
    const query = outcome instanceof RegExp ? `${setStockQuery}&similar=ask` : answered;
    const answer = await importErrorMessage(world, files.at(-1) ?? "", query);
    if (outcome instanceof RegExp) return assert.match(answer, outcome);
    const items = (await allItems(world))
      .slice(others)
      .map(({ name, price, quantity }) => `${name} ${price} ${quantity}`);
    return assert.deepEqual([answer, items.join("; ")], ["none", outcome]);
  });

test("importing another size of a product adds a variant and leaves the existing sizes unchanged, whatever the size column is called", async (t) => {
  const world = await startWorldForTest(t);
  for (const [heading, query] of [["Talla"], ["options"], ["Cut", "?column=options=Cut"]]) {
    const vests = csvWithHeadings(`Product,${heading},price`);
    for (const row of ["S,9", "XL,12"])
      assert.partialDeepStrictEqual(await importSuccessfully(world, vests(`Vest ${heading},${row}`), query), {
        added: 1,
        changed: 0,
      });
  }
});

test("importing a file first without and then with its size column adds no duplicates and changes no items", async (t) => {
  const world = await startWorldForTest(t);
  const vests = "name,Talla,sku,price\nVest,S,A,9\nVest,M,B,9\nCap,L,,5";
  await importSuccessfully(world, vests, "?column=options=");
  assert.partialDeepStrictEqual(await importSuccessfully(world, vests, "?answer=options=same"), {
    added: 0,
    changed: 0,
  });
});
