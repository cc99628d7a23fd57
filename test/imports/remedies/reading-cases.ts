/** The remedies about a file's encoding, sheets, hidden parts and numbers. */
import { buildWorkbook, sheetXml } from "../../../src/imports/read/xlsx/workbook.test-support.ts";
import type { Cases } from "./case.ts";

export const sheetOf = (csv: string): string => sheetXml(csv.split("\n").map((line) => line.split(",")));

const prices = "sku,price\nM-1,6";
const titled = (title: string) => ({ Mug: { title } });
/** Its title has the bytes D0 DE, which each offered encoding reads differently. */
const regionalFile = Buffer.from("sku,title\nM-1,\xd0\xde", "latin1");
const twoLists = buildWorkbook({ "In $US": sheetOf(prices), "Bob's": sheetOf("sku,price\nM-1,7") });

export const readingCases: Cases = {
  "a regional code page": {
    code: "unknown-encoding",
    job: "edit",
    file: regionalFile,
    outcomes: {
      "encoding=windows-1252": titled("ÐÞ"),
      "encoding=windows-1250": titled("ĐŢ"),
      "encoding=windows-1254": titled("ĞŞ"),
      "encoding=windows-1251": titled("РЮ"),
      "encoding=macintosh": titled("–ﬁ"),
      "encoding=shift_jis": titled("ﾐﾞ"),
      "encoding=gbk": titled("修"),
      "encoding=koi8-r": titled("пч"),
    },
  },
  "UTF-16 without a byte order mark": {
    code: "unknown-encoding",
    job: "edit",
    file: Buffer.from(prices, "utf16le"),
    outcomes: { "encoding=utf-16le": { Mug: { price: 6 } }, "encoding=utf-16be": "stops" },
  },
  "big-endian UTF-16 without a byte order mark": {
    code: "unknown-encoding",
    job: "edit",
    file: Buffer.from(prices, "utf16le").swap16(),
    outcomes: { "encoding=utf-16be": { Mug: { price: 6 } }, "encoding=utf-16le": "stops" },
  },
  "a misspelled encoding": {
    code: "unknown-encoding",
    job: "edit",
    parameters: ["encoding=cyrilic"],
    file: regionalFile,
    outcomes: { "encoding=windows-1251": titled("РЮ") },
  },
  "a sheet of a text file": {
    code: "which-sheet",
    job: "edit",
    parameters: ["sheet=Prices"],
    file: prices,
    outcomes: { "without sheet": { Mug: { price: 6 } } },
  },
  "two sheets with a table": {
    code: "which-sheet",
    job: "edit",
    file: twoLists,
    outcomes: { "sheet=In $US": { Mug: { price: 6 } }, "sheet=Bob's": { Mug: { price: 7 } } },
  },
  "a sheet that the workbook lacks": {
    code: "which-sheet",
    job: "edit",
    parameters: ["sheet=Prices"],
    file: twoLists,
    outcomes: { "sheet=In $US": { Mug: { price: 6 } }, "sheet=Bob's": { Mug: { price: 7 } } },
  },
  "a hidden row": {
    code: "hidden-rows",
    job: "receive",
    file: buildWorkbook({ A: sheetOf("sku,quantity\nM-1,2\nB-1,3").replace('<row r="3"', '$& hidden="1"') }),
    outcomes: {
      "answer=hidden=skip": { Mug: { stock: 12 } },
      "answer=hidden=read": { Mug: { stock: 12 }, Bowl: { stock: 23 } },
    },
  },
  "a hidden column": {
    code: "hidden-columns",
    job: "edit",
    file: buildWorkbook({
      A: sheetOf("sku,topic,price\nM-1,Cups,6").replace(
        "<sheetData>",
        '<cols><col min="3" max="3" hidden="1"/></cols>$&',
      ),
    }),
    outcomes: {
      "answer=hidden-columns=skip": { Mug: { topic: "Cups" } },
      "answer=hidden-columns=read": { Mug: { topic: "Cups", price: 6 } },
    },
  },
  "a hidden sheet beside a visible one": {
    code: "hidden-sheet",
    job: "edit",
    file: buildWorkbook({ Old: sheetOf(prices), New: sheetOf("Ours,price\nB-1,9") }, "", "", {
      Old: "hidden",
    }),
    outcomes: {
      "answer=hidden-sheet=read": { Mug: { price: 6 } },
      "answer=hidden-sheet=skip then column=sku=Ours": { Bowl: { price: 9 } },
      "answer=hidden-sheet=skip then column=ignore=Ours": "stops",
    },
  },
  "a number with two readings": {
    code: "decimal-mark",
    job: "edit",
    file: "sku;price\nM-1;1,250",
    outcomes: { "decimal=comma": { Mug: { price: 1.25 } }, "decimal=point": { Mug: { price: 1250 } } },
  },
};
