import assert from "node:assert/strict";
import { test } from "node:test";
import { countTurns } from "../interpret/read-file.test-support.ts";
import { dataRecords } from "./data-records.ts";
import { parseBlankRunOrRecord, readRecords, type TableRecord } from "./table-records.ts";

const header = { separator: ",", line: 1, headings: ["name", "price"], isSheet: false };

for (const blank of ["\n", "\r", "\r\n", ",,,\n", " ,\t,\u00a0\r\n", '""," ",""\n'])
  test(`half a mebibyte of the blank line ${JSON.stringify(blank)} makes few records, and keeps line numbers and pauses`, async () => {
    const count = Math.ceil(2 ** 19 / blank.length);
    const text = `name,price\n${blank.repeat(count)}Tea,1\n`;
    assert.ok([...readRecords([text], ",", parseBlankRunOrRecord)].length <= 3);
    const records: TableRecord[] = [];
    const turns = await countTurns(async () => {
      for await (const record of dataRecords({ bytes: Buffer.from(text), encoding: "utf-8", header }))
        records.push(record);
    });
    assert.deepEqual(records, [{ line: count + 2, cells: ["Tea", "1"] }]);
    assert.ok(turns > 6);
  });

test("joining blank lines changes no other record, wherever the text is cut into chunks", () => {
  const alphabet = [",", '"', " ", "\r", "\n", "a"];
  const filled = (records: Iterable<TableRecord>): string =>
    JSON.stringify(
      [...records].filter(({ cells, isUnclosed }) => isUnclosed || cells.join("").trim() !== ""),
    );
  for (let n = 0; n < alphabet.length ** 5; n++) {
    const text = `${Array.from(n.toString(6).padStart(5, "0"), (digit) => alphabet[Number(digit)]).join("")}\na`;
    const pieces = [text.slice(0, n % 7), text.slice(n % 7)];
    assert.equal(
      filled(readRecords(pieces, ",", parseBlankRunOrRecord)),
      filled(readRecords([text], ",")),
      JSON.stringify(text),
    );
  }
});

test("a run of combining marks is cut, so that normalizing a cell stays fast", async () => {
  const bytes = Buffer.from(`name,price\na${"\u0301\u0323".repeat(15_000)}b,1\n`);
  const names: unknown[] = [];
  for await (const { cells } of dataRecords({ bytes, encoding: "utf-8", header })) names.push(cells[0]);
  assert.deepEqual(names, [`a${"\u0301\u0323".repeat(64)}b`]);
});
