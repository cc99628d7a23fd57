import assert from "node:assert/strict";
import { test } from "node:test";
import { unzipSync, zipSync } from "fflate";
import { withoutValues } from "../../cells/sheet-cell.ts";
import { openItemFile } from "../../interpret/item-file.ts";
import { collectRows, summarizeFile, testJob } from "../../interpret/read-file.test-support.ts";
import { formatCode, parseCellFormat } from "./cell-format.ts";
import { buildWorkbook, numericCell, sheetXml } from "./workbook.test-support.ts";
import { workbookLimits } from "./workbook-limits.ts";
import { readSheetTexts } from "./workbook-sheets.ts";

const nothingHidden = {
  isHidden: false,
  hiddenLines: new Set(),
  hiddenColumns: new Set(),
  mergedColumns: new Map(),
};

test("reading a workbook keeps the digits of skus, removes floating-point noise from numbers, and reports errors by row", async () => {
  const items = sheetXml([
    ["name", "sku", "price", "quantity"],
    [
      "Two\nlines, &quot;ä&quot;",
      "00423",
      numericCell("17.989999999999998"),
      numericCell("2.9999999999999996"),
    ],
    [],
    ["Long", numericCell("4.006381333931E12"), "1,50", "1.500"],
    ["Padded", ['s="1"', "42"], numericCell("1E-2"), numericCell("0")],
    ["Lost", numericCell("1.23456789012345E+17"), numericCell("1")],
    ["Third", "", numericCell("1.234")],
    ["Broken", "", ['t="e"', "#REF!"]],
    ["Day", "", ['s="2"', "46000"]],
  ]);
  const read = await summarizeFile(buildWorkbook({ Help: sheetXml([["Fill in the price."]]), Items: items }));
  assert.deepEqual(read.rows.slice(0, 4), [
    'Two lines, "ä" [00423] 1799 3',
    "Long [4006381333931] 150 1500",
    "Padded [00042] 1 0",
    "Lost [1.23456789012345E+17] 100",
  ]);
  assert.match(
    read.rows.slice(4).join("\n"),
    /^7: .*"1.2340" has more than 2.*\n8: .*"#REF!".*\n9: .* like a date/,
  );
  assert.deepEqual([read.sheet, read.warnings[0]], ["Items", 'These sheets were not read: "Help".']);
});

test("a workbook with items in several sheets gives an error that asks for --sheet, and the named sheet is then read", async () => {
  const sheet = (name: string): string =>
    sheetXml([
      ["name", "price"],
      [name, numericCell("1")],
    ]);
  const file = buildWorkbook({ May: sheet("A"), June: sheet("B") });
  const [asked, chosen] = await Promise.all([summarizeFile(file), summarizeFile(file, { sheet: "june" })]);
  assert.match(asked.rows.join(), /Several sheets .*"May", "June".* --sheet "May"/);
  assert.deepEqual(chosen.rows, ["B 100"]);
});

test("an oversized workbook is refused, whatever size its zip directory claims", async (t) => {
  const limits: { unpackedBytes: number } = workbookLimits;
  t.mock.property(limits, "unpackedBytes", 2 ** 20);
  const file = Buffer.from(buildWorkbook({ Items: " ".repeat(2 ** 20) }));
  const lastEntry = file.lastIndexOf("PK\u0001\u0002");
  file.writeUInt32LE(10, lastEntry + 24);
  assert.match(JSON.stringify(await readSheetTexts(file)), /larger than 1 MiB when it is unpacked/);
});

test("a workbook is refused from its declared sizes", async () => {
  const declaring = async (path: string): Promise<string> => {
    const file = Buffer.from(buildWorkbook({ Items: sheetXml([["name"]]) }));
    // A directory entry has the unpacked size at offset 24, and the path at offset 46.
    file.writeUInt32LE(workbookLimits.unpackedBytes, file.lastIndexOf(path) - 22);
    return JSON.stringify(await readSheetTexts(file));
  };
  for (const path of ["xl/worksheets/1.xml", "xl/sharedStrings.xml", "xl/styles.xml", "xl/workbook.xml"])
    assert.match(await declaring(path), /larger than 128 MiB when it is unpacked/, path);
});

test("a workbook with a cell far outside its table is refused, and so is a zip file that is not a workbook", async () => {
  const far =
    '<worksheet><sheetData><row r="900000"><c r="XFD900000"><v>1</v></c></row></sheetData></worksheet>';
  assert.match(
    JSON.stringify(await readSheetTexts(buildWorkbook({ Items: far }))),
    /span more than 20000000 cells/,
  );
  const farRow = '<worksheet><sheetData><row><c r="A900000000"><v>1</v></c></row></sheetData></worksheet>';
  assert.match(JSON.stringify(await readSheetTexts(buildWorkbook({ Items: farRow }))), /span more than/);
  assert.match(
    JSON.stringify(await readSheetTexts(zipSync({ "content.xml": Buffer.from("<a/>") }))),
    /not an \.xlsx/,
  );
});

async function sheetToCsv(sheet: string): Promise<string> {
  const sheets = await readSheetTexts(buildWorkbook({ Items: sheet }));
  return "problem" in sheets ? sheets.problem : withoutValues(new TextDecoder().decode(sheets[0]?.bytes));
}

test("a workbook cell in scientific format keeps its exponent, so that an import can recognise a corrupted sku", async () => {
  const text = await sheetToCsv(
    sheetXml([[['s="4"', "12000"], ['s="4"', "4006381333930"], numericCell("12000")]]),
  );
  assert.match(text, /^1\.2E\+4,4006381333930,12000\n$/);
});

test("a formula without a saved value becomes #FORMULA!, but a formula whose value is an empty string becomes an empty cell", async () => {
  const cells = [
    '<c r="A1"><f>2+3</f><v>5</v></c><c r="B1"><f>2+3</f><v></v></c><c r="C1" t="str"><f>""</f><v/></c>',
    '<c r="D1" t="n"><f t="shared" si="0"/></c>',
  ];
  const sheet = `<worksheet><sheetData><row r="1">${cells.join("")}</row></sheetData></worksheet>`;
  assert.equal(await sheetToCsv(sheet), "5,#FORMULA!,,#FORMULA!\n");
});

test("an import reports a spreadsheet formula that was never calculated, unless its column is not imported", async () => {
  const rows = [
    ["name", "price", "margin"],
    ["A", numericCell("0")],
    ["B", numericCell("2"), numericCell("0")],
  ];
  const Items = sheetXml(rows).replaceAll("<v>", "<f>X1</f><v>");
  const lazy = await summarizeFile(buildWorkbook({ Items }, '<calcPr fullCalcOnLoad="1"/>'));
  assert.match(lazy.rows.join("\n"), /^2: .* not computed.*\nB 200$/);
  assert.equal(await sheetToCsv(Items), "name,price,margin\nA,0\nB,2,0\n");
});

test("a price cell whose format shows another currency than the market's is refused", async () => {
  const file = buildWorkbook({
    Items: sheetXml([
      ["name", "price"],
      ["A", ['s="3"', "1200"]],
    ]),
  });
  assert.match((await summarizeFile(file)).rows.join(), /^2: The price "1200 ¥" is not in USD/);
  assert.deepEqual((await summarizeFile(file, { currency: "CNY" })).rows, ["A 120000"]);
  const signs = { '"R$" 0.00': "R$", '#,##0"円"': "円", "0\\ [$CHF]": "CHF", "\\£0;[Red]0": "£" };
  for (const [code, currency] of Object.entries(signs))
    assert.equal(parseCellFormat(164, code).currency, currency);
  for (const code of ["[$-411]0", "0.00\\ _€", '0 "PCS"', "General"])
    assert.deepEqual(parseCellFormat(164, code), {});
  assert.deepEqual(parseCellFormat(164, "[$-407]d/\\ mmm\\ yy;@"), { isDate: true });
});

test("a date cell is read as a text without a zone, in both of Excel's date systems", async () => {
  for (const [day, settings] of [
    [46_447, ""],
    [44_985, '<workbookPr date1904="1"/>'],
  ] as const) {
    const Items = sheetXml([
      ["name", "available from", "available until"],
      ["A", ['s="2"', `${day}.4166666666`], ['s="2"', `${day}`]],
    ]);
    const file = await openItemFile(buildWorkbook({ Items }, settings), {
      currency: "USD",
      decimals: 2,
      job: testJob(),
    });
    assert.ok(!Array.isArray(file));
    const terms = { availableFrom: "2027-03-01 10:00:00", availableUntil: "2027-03-01" };
    assert.deepEqual(await collectRows(file), [{ line: 2, name: "A", terms }]);
  }
});

test("a string that several cells of a workbook share counts towards the text size limit once for each cell", async (t) => {
  const limits: { textBytes: number } = workbookLimits;
  t.mock.property(limits, "textBytes", 100);
  const strings =
    "<si><r><t>Tea</t></r><r><t> </t></r><r><t>&#127861;_x0021_</t></r><rPh><t>cha</t></rPh></si>";
  const read = (length: number): ReturnType<typeof readSheetTexts> =>
    readSheetTexts(
      buildWorkbook({ Items: sheetXml(Array.from({ length }, () => [['t="s"', "0"]])) }, "", strings),
    );
  assert.deepEqual(await read(10), [
    { name: "Items", ...nothingHidden, bytes: Buffer.from("Tea 🍵!\n".repeat(10)) },
  ]);
  assert.match(JSON.stringify(await read(11)), /MiB of text/);
});

test("a sheet whose XML is larger than the reading thread's heap limit can still be read", async (t) => {
  const limits: { heapMiB: number } = workbookLimits;
  t.mock.property(limits, "heapMiB", 24);
  const Items = sheetXml([["name"], ["A"]]).replace(
    "</sheetData>",
    `$&${`<x>${" ".repeat(2 ** 15)}</x>`.repeat(1_000)}`,
  );
  assert.deepEqual((await summarizeFile(buildWorkbook({ Items }))).rows, ["A"]);
});

test("the XLSX reader does not mistake a blank cell or a formula that was never calculated for the number zero", async () => {
  const sheet = sheetXml([[numericCell(" "), ['t="s"', "\n"], numericCell("0.0")]]).replace(
    "<v>0",
    "<f>X1</f>$&",
  );
  const file = buildWorkbook({ "&#127861;": sheet }, '<calcPr fullCalcOnLoad="1"/>');
  assert.deepEqual(await readSheetTexts(file), [
    { name: "🍵", ...nothingHidden, bytes: Buffer.from(",,#FORMULA!\n") },
  ]);
});

test("a code is read as its format shows it, however the writer spells the number", async () => {
  const padded = ["424", "424.0", "4.24E2", "1.234567E6"].map((stored) => ['s="1"', stored] as const);
  assert.equal(await sheetToCsv(sheetXml([padded])), "00424,00424,00424,1234567\n");
  const others = sheetXml([
    [
      ['s="4"', "12000.0"],
      ['s="5"', "101.1"],
      ['s="5"', "1.234"],
      ['s="5"', "7.0"],
    ],
  ]);
  assert.equal(await sheetToCsv(others), "1.2E+4,101.10,1.234,7\n");
  const shown = (code: string): string => formatCode("424", parseCellFormat(164, code).codeTexts ?? ["", ""]);
  const codes = {
    "00000;@": "00424",
    "[$-409]0000_)": "0424",
    "00\\-000": "00-424",
    '"A0-"0': "A0-424",
    '"PEN-"000': "PEN-424",
    '0000"/B"': "0424/B",
    '"SKU"0': "SKU424",
    '"TOP"#': "TOP424",
    "\\XGeneral": "X424",
    '0"XL"': "424XL",
    '"A-"@': "A-424",
  };
  for (const [code, text] of Object.entries(codes)) assert.equal(shown(code), text, code);
  for (const amount of ['0000" pcs"', "#,##0", "0.000", "[$€-407]0", "@", "[<99]0000;0", "General"])
    assert.equal(shown(amount), "424", amount);
});

test("the reader reports hidden sheets, and the hidden rows and columns that have content", async () => {
  const columns =
    '<col min="1" max="1" hidden="false" width="9"/><col min="2" max="2" width="0"/><col min="4" max="16384" hidden="1"/>';
  const Items = sheetXml([["a", "b", "c", "d", "e"], ["f"], ["g"], ["h"], [""]])
    .replace("<sheetData>", `<cols>${columns}</cols>$&`)
    .replace(/<row r="[25]"/g, '$& hidden="true"')
    .replace('<row r="3"', '$& ht="0" customHeight="1"');
  const states = { Items: "visible", Old: "hidden", Lists: "veryHidden" };
  const sheets = await readSheetTexts(
    buildWorkbook({ Items, Old: sheetXml([]), Lists: sheetXml([]) }, "", "", states),
  );
  assert.ok(!("problem" in sheets));
  assert.deepEqual(
    sheets.map(({ isHidden }) => isHidden),
    [false, true, true],
  );
  assert.deepEqual([sheets[0]?.hiddenLines, sheets[0]?.hiddenColumns], [new Set([2, 3]), new Set([1, 3, 4])]);
});

test("a part of a workbook is found whatever the case of its name", async () => {
  const parts = unzipSync(buildWorkbook({ Items: sheetXml([[['t="s"', "0"]]]) }, "", "<si><t>Tea</t></si>"));
  const renamed = Object.entries(parts).map(([name, bytes]) => [name.replace("shared", "Shared"), bytes]);
  assert.deepEqual(await readSheetTexts(zipSync(Object.fromEntries(renamed))), [
    { name: "Items", ...nothingHidden, bytes: Buffer.from("Tea\n") },
  ]);
});
