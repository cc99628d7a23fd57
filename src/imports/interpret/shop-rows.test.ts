import assert from "node:assert/strict";
import { test } from "node:test";
import { summarizeFile } from "./read-file.test-support.ts";
import type { ItemFileOptions } from "./table-header.ts";

interface ShopFileCase {
  readonly format: string;
  readonly file: readonly string[];
  readonly options?: Partial<ItemFileOptions>;
  readonly rows: readonly string[];
  readonly warnings?: readonly RegExp[];
}

const shopifyRows = [
  'boot,Boot,"<p>Warm &amp; <b>dry</b>,\n<br>always</p>",Shoes,Size,41,Color,Red,\'0041,3,59.90,a.jpg,active',
  "boot,,,,,42,,Red,B42,-2,64.90,,",
  "boot,,,,,,,,,,,b.jpg,",
  "lace,Lace,,,Title,Default Title,,,,9,1.50,,draft",
  "lace-1,Lace,,,Title,Default Title,,,B42,1,2.00,,active",
  "novel,1984,,,Title,Default Title,,,,1,8.00,,active",
];
const shopifyProducts = {
  format: "shopify-products",
  rows: [
    'Boot - 41 / Red [0041] 5990 3 of Boot (Size=41; Color=Red) "Warm & dry, always" in Shoes',
    'Boot - 42 / Red [B42] 6490 0 of Boot (Size=42; Color=Red) "Warm & dry, always" in Shoes',
    "Lace 150 9 retired",
    "Lace (lace-1) 200 1",
    "1984 800 1",
  ],
  warnings: [/^4: A negative/, /^5: .* only a picture/, /^7: The sku is also/, /^7: The name is also/],
};
const shopifyInventory = {
  format: "shopify-inventory",
  rows: ["Boot - 41 [B41] Dock:7 High St:2", "Lace High St:0"],
};
const inventoryHeadings = "Handle,Title,Option1 Name,Option1 Value,SKU,HS Code,COO";
const prestaShopList = [
  'Product ID;Image;Name;Reference;Category;"Price (tax excl.)";"Price (tax incl.)";Quantity',
  "1;;Mug;M;Home;10.000000;12.000000;4",
];

const shopFileCases: Readonly<Record<string, ShopFileCase>> = {
  "Shopify's products, with the old headings": {
    ...shopifyProducts,
    file: [
      "Handle,Title,Body (HTML),Type,Option1 Name,Option1 Value,Option2 Name,Option2 Value,Variant SKU,Variant Inventory Qty,Variant Price,Image Src,Status",
      ...shopifyRows,
    ],
  },
  "Shopify's products, with the current headings": {
    ...shopifyProducts,
    file: [
      "URL handle,Title,Description,Type,Option1 name,Option1 value,Option2 name,Option2 value,SKU,Inventory quantity,Price,Product image URL,Status",
      ...shopifyRows,
    ],
  },
  "Shopify's variants of a product with a long name": {
    format: "shopify-products",
    file: [
      "Handle,Title,Option1 Name,Option1 Value,Variant Price",
      `a,${"x".repeat(200)},Size,S,1`,
      "a,,,M,1",
    ],
    rows: ["S", "M"].map((size) => `${"x".repeat(123)}… - ${size} 100 of ${"x".repeat(127)}… (Size=${size})`),
    warnings: [/^2: The name is too long.* line 3/],
  },
  "Shopify's inventory, with a column for each store": {
    ...shopifyInventory,
    file: [
      `${inventoryHeadings},Dock,High St`,
      "boot,Boot,Size,41,B41,,,7,2",
      "lace,Lace,Title,Default Title,,,,not stocked,0",
    ],
  },
  "Shopify's inventory, with a row for each store": {
    ...shopifyInventory,
    file: [
      `${inventoryHeadings},Location,Unavailable (not editable),Committed (not editable),Available (not editable),On hand (current),On hand (new)`,
      "boot,Boot,Size,41,B41,,,Dock,1,2,7,10,",
      "lace,Lace,Title,Default Title,,,,Dock,not stocked,not stocked,not stocked,not stocked,",
      "boot,Boot,Size,41,B41,,,High St,0,1,8,9,3.0",
      "lace,Lace,Title,Default Title,,,,High St,0,0,0,0,",
    ],
    warnings: [/^4: The column "Available" is ignored/],
  },
  WooCommerce: {
    format: "woocommerce",
    file: [
      "ID,Type,SKU,Name,Published,In stock?,Stock,Sale price,Regular price,Categories,Parent,Attribute 1 name,Attribute 1 value(s)",
      "2,variation,C-S,Cap - S,1,1,4,,12,,CAP,Size,S",
      '1,variable,CAP,Cap,1,1,,,,"Wear > Hats, Sale",,Size,"S, M"',
      '3,variable,,Tea,1,1,30,,,,,Pack,"0\\,5 kg"',
      '4,"variation, virtual",,Tea,1,1,parent,,5,,id:3,Pack,"0\\,5 kg"',
      "5,simple,P,Pin,'-1,1,'-3,1,2,,,Color,Red",
      "6,grouped,G,Set,1,1,,,,,,,",
    ],
    rows: [
      "Cap - S [C-S] 1200 4 of Cap (Size=S) in Hats",
      "Tea 0 30 retired",
      "Tea - 0,5 kg 500 of Tea (Pack=0,5 kg) uses Tea=1",
      "Pin [P] 200 0 retired",
    ],
    warnings: [
      /^3: .* it is a product/,
      /^4: .* its variants use/,
      /^6: "Sale price"/,
      /^6: A negative/,
      /^7: .* groups/,
    ],
  },
  "Magento's catalog": {
    format: "magento-catalog",
    file: [
      "sku,store_view_code,product_type,categories,name,product_online,price,special_price,qty,is_in_stock,configurable_variations",
      'R1,,simple,"Root/Gear/Ropes,Root/New",Rope short,1,14.000000,12.000000,5.0000,1,',
      "R1,fr,simple,,Corde,,,,,,",
      "R2,,simple,,Rope long,2,17.000000,,6.0000,0,",
      'R,,configurable,,Rope,1,,,0.0000,1,"sku=R1,length=1,5 m,color=red|sku=R2,length=3 m,color=red"',
      "K,,bundle,,Kit,1,9,,0,1,",
    ],
    rows: [
      "Rope short [R1] 1400 5 of Rope (length=1,5 m; color=red) in Ropes",
      "Rope long [R2] 1700 0 of Rope (length=3 m; color=red) retired",
    ],
    warnings: [
      /^2: "special_price"/,
      /^3: .* store view/,
      /^4: .* out of stock/,
      /^5: .* a product/,
      /^6: .* bundle/,
    ],
  },
  "Magento's stock sources": {
    format: "magento-stock-sources",
    file: [
      "source_code,sku,status,quantity",
      "default,A,1,3.0000",
      "eu,B,1,2.5000",
      "eu,A,1,4.0000",
      "us,A,0,9",
    ],
    rows: ['3: The quantity "2.5000" at "eu" is not an integer.', "[A] 3 eu:4 us:0"],
    warnings: [/^5: .* out of stock/],
  },
  Square: {
    format: "square",
    file: [
      "Token,Item Name,Variation Name,SKU,Reporting Category,Price,Archived,Option Name 1,Option Value 1,Enabled Warehouse,Current Quantity Warehouse,New Quantity Warehouse,Enabled Pier 9,Current Quantity Pier 9,Price Pier 9",
      "T1,Latte,Small,L1,Drinks,3.50,N,,,Y,5,,Y,6,3.90",
      "T2,Latte,Large,L2,Drinks,4.50,N,Cup,16 oz,Y,5,8,N,2,",
      "T3,Bun,Regular,,,2.00,Y,,,Y,,,Y,1,",
      "T4,Tip,,,,variable,N,,,Y,,,Y,,",
    ],
    rows: [
      "Latte - Small [L1] 350 Warehouse:5 Pier 9:6 of Latte (Variation=Small) in Drinks",
      "Latte - Large [L2] 450 Warehouse:8 of Latte (Cup=16 oz) in Drinks",
      "Bun 200 Pier 9:1 retired",
      "Tip",
    ],
    warnings: [/^2: "Price Pier 9" is not applied/, /^3: .* not enabled/],
  },
  "PrestaShop's template": {
    format: "prestashop",
    file: [
      "Product ID;Active (0/1);Name *;Categories (x,y,z...);Price tax excluded;Reference #;EAN13;Quantity;Unit price",
      "1;1.0;Mug;Home,Kitchen;8.325000;M;1111111111116;4;80",
      "2;0;Jug;;20;J;1111111111116;0;",
    ],
    rows: ["Mug [M] 833 4 in Home", "Jug [J] 2000 0 retired"],
    warnings: [/^2: The price is rounded/],
  },
  "PrestaShop's list, when the price is named": {
    format: "prestashop",
    file: prestaShopList,
    options: { userColumnMapping: new Map([["price", ["Price (tax incl.)"]]]) },
    rows: ["Mug [M] 1200 4 in Home"],
  },
  Vendure: {
    format: "vendure",
    file: [
      "name:en , name:de , slug , description , facets , optionGroups , optionValues , sku , price , stockOnHand",
      'Desk , Tisch , desk , "Oak, oiled" , brand:X|category:Office , width|legs:desk-legs , 120|4 , D1 , 299.00 , 3',
      " , , , , , , 160|6 , D2 , 349.00 , 0",
      "Lamp , Lampe , lamp , , , , , L , 19.00 , 7",
    ],
    rows: [
      'Desk - 120 / 4 [D1] 29900 3 of Desk (width=120; legs=4) "Oak, oiled" in Office',
      'Desk - 160 / 6 [D2] 34900 0 of Desk (width=160; legs=6) "Oak, oiled" in Office',
      "Lamp [L] 1900 7",
    ],
  },
};

for (const [name, { format, file, options, rows, warnings = [] }] of Object.entries(shopFileCases))
  test(`a shop platform's export is recognised, and gives the expected items and warnings: ${name}`, async () => {
    const read = await summarizeFile(file.join("\r\n"), options);
    assert.deepEqual([read.format, read.rows], [format, rows]);
    assert.equal(read.warnings.length, warnings.length, read.warnings.join("\n"));
    for (const [i, warning] of warnings.entries()) assert.match(read.warnings[i] ?? "", warning);
  });

test("a PrestaShop file with prices both with and without tax gives an error that asks the user to choose one", async () => {
  const { rows } = await summarizeFile(prestaShopList.join("\n"));
  assert.match(rows.join(), /--column price="Price \(tax excl.\)".* --column price="Price \(tax incl.\)"/);
});

test("a file is read as a generic table if it only resembles a shop platform's export, or if the user picks another name column", async () => {
  const books = await summarizeFile("Name,Type,Regular price,Published\nEmma,novel,9,1815\n");
  assert.deepEqual([books.format, books.rows], [undefined, ["Emma 900"]]);
  const drill = await summarizeFile("SKU,Name,Type,Regular price,Parent\nD,Drill,variable speed,9,Tools\n");
  assert.deepEqual(drill.rows, ["Drill [D] 900"]);
  const tees = "Handle,Title,Option1 Value,Variant SKU\nt,Tee,S,T-S\nt,,M,T-M\n";
  const namedBy = (heading: string) =>
    summarizeFile(tees, { userColumnMapping: new Map([["name", [heading]]]) });
  assert.deepEqual((await namedBy("Variant SKU")).rows, ['T-S "Tee"', "T-M"]);
  assert.equal((await namedBy("title")).format, "shopify-products");
});
