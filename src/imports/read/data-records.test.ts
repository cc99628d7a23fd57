import assert from "node:assert/strict";
import { test } from "node:test";
import { readRecords, type TableRecord } from "../cells/table-records.ts";
import { countTurns } from "../interpret/read-file.test-support.ts";
import { dataRecords } from "./data-records.ts";

const header = { separator: ",", line: 1, headings: ["name", "price"], isSheet: false };

for (const blank of ["\n", "\r", "\r\n", ",,,\n", " ,\t,\u00a0\r\n", '""," ",""\n'])
  test(`half a mebibyte of the blank line ${JSON.stringify(blank)} keeps line numbers and pauses`, async () => {
    const count = Math.ceil(2 ** 19 / blank.length);
    const text = `name,price\n${blank.repeat(count)}Tea,1\n`;
    const records: TableRecord[] = [];
    const turns = await countTurns(async () => {
      for await (const record of dataRecords({ bytes: Buffer.from(text), encoding: "utf-8", header }))
        records.push(record);
    });
    assert.deepEqual(records, [{ line: count + 2, cells: ["Tea", "1"] }]);
    assert.ok(turns > 6);
  });

test("a text has the same records, wherever it is cut into chunks", () => {
  const alphabet = [",", '"', " ", "\r", "\n", "a"];
  for (let n = 0; n < alphabet.length ** 5; n++) {
    const text = `${Array.from(n.toString(6).padStart(5, "0"), (digit) => alphabet[Number(digit)]).join("")}\na`;
    const pieces = [text.slice(0, n % 7), text.slice(n % 7)];
    assert.deepEqual([...readRecords(pieces, ",")], [...readRecords([text], ",")], JSON.stringify(text));
  }
});

for (const marks of ["\u0301\u0323", "\u0301\u200b"])
  test(`a run of the combining marks ${encodeURI(marks)} is cut, so that normalizing a cell stays fast`, async () => {
    const bytes = Buffer.from(`name,price\na${marks.repeat(10_000)}b,1\n`);
    const names: unknown[] = [];
    for await (const { cells } of dataRecords({ bytes, encoding: "utf-8", header })) names.push(cells[0]);
    assert.deepEqual(names, [`a${marks.repeat(64)}b`]);
  });
