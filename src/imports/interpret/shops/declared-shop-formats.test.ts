import assert from "node:assert/strict";
import { test } from "node:test";
import { summarizeFile } from "../read-file.test-support.ts";

const shopFileCases: readonly (readonly [
  format: string,
  lines: readonly string[],
  rows: readonly string[],
])[] = [
  [
    "etsy",
    [
      "TITLE,DESCRIPTION,PRICE,CURRENCY_CODE,QUANTITY,MATERIALS,IMAGE1,VARIATION 1 VALUES,SKU",
      'Ring,Thin,9.5,USD,4,,,"S,M","R1,R2"',
      "Pin,,2,USD,1,,,,P",
      "Clip,,2,USD,1,,,,P",
    ],
    ['Ring 950 4 "Thin"', "Pin [P] 200 1", "Clip 200 1"],
  ],
  [
    "wix",
    [
      "handleId,fieldType,name,price,surcharge,visible,inventory,productOptionName1,productOptionDescription1",
      "p1,Variant,,,-0.2,true,3,,#ff0000:red",
      "p1,Product,Cap,10.1,,true,InStock,Color,#ff0000:red;#0000ff:blue",
      "p1,Variant,,,2,false,OutOfStock,,#0000ff:blue",
      "p2,Product,Bag,5,,true,InStock,,",
    ],
    ["Cap - red 990 3 of Cap (Color=red)", "Cap - blue 1210 0 of Cap (Color=blue) retired", "Bag 500"],
  ],
  [
    "wix",
    [
      "handle,fieldType,name,price,inventory,productOptionName1,productOptionChoices1",
      "p,PRODUCT,Cap,,,Size,S;M",
      "p,VARIANT,,4,2,Size,S",
      "p,MEDIA,,,,,",
    ],
    ["Cap - S 400 2 of Cap (Size=S)"],
  ],
  [
    "squarespace",
    [
      "Product ID [Non Editable],Title,SKU,Option Name 1,Option Value 1,Price,Sale Price,Stock,Visible",
      "a1,Jar,J1,Size,S,4,0,2,No",
      ",,J2,Size,L,6,0,Unlimited,",
    ],
    ["Jar - S [J1] 400 2 of Jar (Size=S) retired", "Jar - L [J2] 600 of Jar (Size=L) retired"],
  ],
  [
    "bigcommerce",
    [
      "Item,ID,Name,SKU,Options,Inventory Tracking,Current Stock,Price",
      "Product,7,Rug,R,,product,5,20",
      "Image,8,,,,,,",
      "Variant,1,,R1,Type=Rectangle|Name=Size|Value=SType=Swatch|Name=Color|Value=Red[#ff0000],,0,",
    ],
    ["Rug [R] 0 5 retired", "Rug - S / Red [R1] 2000 of Rug (Size=S; Color=Red) uses Rug=1"],
  ],
  [
    "bigcommerce",
    [
      "Item Type,Product ID,Product Name,Product Code/SKU,Price,Track Inventory,Current Stock Level",
      "Product,7,Rug,R,20,by option,5",
      "  SKU,1,[RB]Size=S,R1,,,5",
      "  Rule,1,,R1,[ADD]2,,",
    ],
    ["Rug - S [R1] 2000 5 of Rug (Size=S)"],
  ],
  [
    "lightspeed",
    [
      "handle,sku,name,variant_option_one_name,variant_option_one_value,retail_price,active,track_inventory,inventory_Quay",
      "top,1,Top,Size,S,8,0,1,-2",
      "top,2,Top,Size,M,8,1,0,0",
    ],
    ["Top - S [1] 800 Quay:0 of Top (Size=S) retired", "Top - M [2] 800 of Top (Size=M)"],
  ],
  [
    "loyverse",
    [
      "Handle,SKU,Name,Sold by weight,Option 1 name,Option 1 value,Price [Quay],In stock [Quay]",
      "tea,1,Tea,N,Size,S,2.50,4.000",
      "Tea,2,,,,L,variable,",
      "nuts,3,Nuts,Y,,,9.00,0.350",
    ],
    ["Tea - S [1] 250 Quay:4 of Tea (Size=S)", "Tea - L [2] of Tea (Size=L)"],
  ],
  [
    "medusa",
    [
      "Product Id,Product Handle,Product Title,Product Status,Variant Title,Variant SKU,Variant Price EUR,Variant Price USD,Variant Option 1 Name,Variant Option 1 Value",
      "prod_1,hat,Hat,draft,S,H1,5,6,Size,S",
    ],
    ["Hat - S [H1] 600 of Hat (Size=S) retired"],
  ],
  ...[
    "ID,Typ,Artikelnummer,Name,Veröffentlicht,Bestand,Regulärer Preis,Übergeordnetes Produkt,Attribut 1 Name,Attribut 1 Wert(e)",
    "ID,Type,UGS,Nom,Publié,Stock,Tarif régulier,Parent,Nom de l'attribut 1,Valeur(s) de l’attribut 1",
    "ID,Tipo,SKU,Nombre,Publicado,Inventario,Precio normal,Superior,Nombre del atributo 1,Valor(es) del atributo 1",
  ].map(
    (headings) =>
      [
        "woocommerce",
        [headings, "1,variable,P,Polo,-1,,,,Format,S", '2,variation,P1,Polo - S,1,3,"9,50",P,Format,S'],
        ["Polo - S [P1] 950 3 of Polo (Format=S) retired"],
      ] as const,
  ),
];

for (const [format, lines, rows] of shopFileCases)
  test(`a shop platform's export is recognised by its headings, and gives the expected items: ${format}, ${lines[0]?.slice(0, 20)}`, async () => {
    const read = await summarizeFile(lines.join("\n"));
    assert.deepEqual([read.format, read.rows], [format, rows]);
  });

test("importing a shop's export drops a sku that is too long, and adds a number to an option name that occurs twice", async () => {
  const headings = "Handle,SKU,Name,Sold by weight,Option 1 name,Option 1 value,Option 2 name,Option 2 value";
  const { rows, warnings } = await summarizeFile(`${headings}\nrug,${"x".repeat(65)},Rug,N,Size,2,Size,3`);
  assert.deepEqual(rows, ["Rug - 2 / 3 of Rug (Size=2; Size 2=3)"]);
  assert.match(warnings.join(), /sku is too long/);
});

test("an imported variant finds its product by the Handle column in any Unicode normal form, and gets a warning if no product matches", async () => {
  const read = (handle: string) =>
    summarizeFile(
      [
        "Handle,SKU,Name,Sold by weight,Option 1 name,Option 1 value,Track stock,Price [Quay],In stock [Quay]",
        "thé,A1,Tea,N,Size,S,Y,2.50,4",
        `${handle},A2,,,,L,Y,3.50,2`,
      ].join("\n"),
    );
  assert.deepEqual((await read("thé".normalize("NFD"))).rows, (await read("thé")).rows);
  for (const handle of ["thé.", "ｔｈé"])
    assert.match((await read(handle)).warnings.join(), /product is not in the file/);
});

test("a Wix variant costs its product's price plus its surcharge, and both amounts must be in the market's currency", async () => {
  const priced = async (price: string, surcharge: string): Promise<string> => {
    const headings = "handleId,fieldType,name,price,surcharge,productOptionName1,productOptionDescription1";
    return (
      await summarizeFile(`${headings}\np,Product,Cap,${price},,Size,S\np,Variant,,,${surcharge},,S`)
    ).rows.join();
  };
  for (const surcharge of ["2", "$2.00", "+$2"])
    assert.match(await priced("$10.50", surcharge), /^Cap - S 1250/);
  for (const surcharge of ["-$2", "$-2"]) assert.match(await priced("10.50", surcharge), /^Cap - S 850/);
  assert.match(await priced("€10.50", "2"), /is not in USD/);
  assert.match(await priced("$10.50", "€2"), /"\$10.50 plus €2"/);
});
