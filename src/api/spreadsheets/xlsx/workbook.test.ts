import assert from "node:assert/strict";
import { test } from "node:test";
import { zipSync } from "fflate";
import { readFile } from "../read-file.test-support.ts";
import { number, sheetXml, workbook } from "./workbook.test-support.ts";
import { checkedWorkbook } from "./workbook-archive.ts";
import { workbookLimits } from "./workbook-limits.ts";
import { readSheetTexts } from "./workbook-sheets.ts";

test("a workbook's codes stay texts, its numbers have 15 digits, and problems name its rows", async () => {
  const items = sheetXml([
    ["name", "sku", "price", "quantity"],
    ["Two\nlines, &quot;ä&quot;", "00423", number("17.989999999999998"), number("2.9999999999999996")],
    [],
    ["Long", number("4.006381333931E12"), "1,50", "1.500"],
    ["Padded", ['s="1"', "42"], number("1E-2"), number("0")],
    ["Lost", number("1.23456789012345E+17"), number("1")],
    ["Third", "", number("1.234")],
    ["Broken", "", ['t="e"', "#REF!"]],
    ["Day", "", ['s="2"', "46000"]],
  ]);
  const read = await readFile(workbook({ Help: sheetXml([["Fill in the price."]]), Items: items }));
  assert.deepEqual(read.rows.slice(0, 4), [
    'Two lines, "ä" [00423] 1799 3',
    "Long [4006381333931] 150 1500",
    "Padded [00042] 1 0",
    "Lost [1.23456789012345E+17] 100",
  ]);
  assert.match(
    read.rows.slice(4).join("\n"),
    /^7: .*"1.234" has more than 2.*\n8: .*"#REF!".*\n9: .* like a date/,
  );
  assert.deepEqual([read.sheet, read.warnings[0]], ["Items", 'These sheets were not read: "Help".']);
});

test("between sheets of items the user is asked, and the answer is followed", async () => {
  const sheet = (name: string): string =>
    sheetXml([
      ["name", "price"],
      [name, number("1")],
    ]);
  const file = workbook({ May: sheet("A"), June: sheet("B") });
  const [asked, chosen] = await Promise.all([readFile(file), readFile(file, { sheet: "june" })]);
  assert.match(asked.rows.join(), /Several sheets .*"May", "June".* --sheet "May"/);
  assert.deepEqual(chosen.rows, ["B 100"]);
});

test("a workbook is refused while it is unpacked, whatever size its directory states", async (t) => {
  const limits: { unpackedBytes: number } = workbookLimits;
  t.mock.property(limits, "unpackedBytes", 2 ** 20);
  const file = Buffer.from(workbook({ Items: " ".repeat(2 ** 20) }));
  const lastEntry = file.lastIndexOf("PK\u0001\u0002");
  file.writeUInt32LE(10, lastEntry + 24);
  assert.match(String(await checkedWorkbook(file)), /larger than 1 MiB when it is unpacked/);
});

test("a value far from the table, and another kind of archive, are refused before they are parsed", async () => {
  const far =
    '<worksheet><sheetData><row r="900000"><c r="XFD900000"><v>1</v></c></row></sheetData></worksheet>';
  assert.match(String(await checkedWorkbook(workbook({ Items: far }))), /span more than 20000000 cells/);
  const farRow = '<worksheet><sheetData><row><c r="A900000000"/></row></sheetData></worksheet>';
  assert.match(String(await checkedWorkbook(workbook({ Items: farRow }))), /span more than/);
  assert.match(String(await checkedWorkbook(zipSync({ "content.xml": Buffer.from("<a/>") }))), /not \.xlsx/);
});

async function textOf(sheet: string): Promise<string> {
  const sheets = await readSheetTexts(workbook({ Items: sheet }));
  return "problem" in sheets ? sheets.problem : new TextDecoder().decode(sheets[0]?.bytes);
}

test("a sheet is read to its end, however slow the machine is", async (t) => {
  let nowMs = Date.now();
  t.mock.method(Date, "now", () => (nowMs += 100));
  const rows = Array.from({ length: 200 }, () => ["x".repeat(1_000)]);
  assert.equal(await textOf(sheetXml(rows)), `${rows.join("\n")}\n`);
  assert.notEqual(Date.now(), 0);
});

test("a formula without a saved value is an error, but one whose value is an empty text is not", async () => {
  const cells = [
    '<c r="A1"><f>2+3</f><v>5</v></c><c r="B1"><f>2+3</f><v></v></c><c r="C1" t="str"><f>""</f><v/></c>',
    '<c r="D1" t="n"><f t="shared" si="0"/></c>',
  ];
  const sheet = `<worksheet><sheetData><row r="1">${cells.join("")}</row></sheetData></worksheet>`;
  assert.equal(await textOf(sheet), "5,#N/A,,#N/A\n");
});
