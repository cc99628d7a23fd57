import assert from "node:assert/strict";
import { test } from "node:test";
import { itemId, orderNumber, position } from "../../../../lib/units.ts";
import type { OrderRow } from "../../../../market/tables/rows.ts";
import { createOrderCsvFormatter, csvHeader } from "./orders-csv.ts";

const order: OrderRow = {
  number: orderNumber(7),
  position: position(12),
  side: "buy",
  shape: "lines",
  lines: [
    { id: itemId(1), name: "FishCo", quantity: 2, priceMinor: 1_799 },
    { id: itemId(3), name: 'Söhne, "Fuchs" 🦊', quantity: 1, priceMinor: 3_869 },
  ],
  totalMinor: 7_467,
  reference: " r",
  at: 1_765_000_000_000,
};

const cancellation = { order: order.number, position: position(13), at: 1_765_000_060_000 };

test("the orders CSV has one row for each order line, with the line's amount and the order's own fields", () => {
  assert.equal(
    csvHeader() + createOrderCsvFormatter("USD")({ order, cancellation }),
    [
      "order_number,line,position,at,type,status,cancelled_at,item_id,item,quantity,price,amount,currency,reference,customer",
      '7,1,12,2025-12-06T05:46:40.000Z,buy,cancelled,2025-12-06T05:47:40.000Z,1,FishCo,2,17.99,35.98,USD," r",',
      '7,2,12,2025-12-06T05:46:40.000Z,buy,cancelled,2025-12-06T05:47:40.000Z,3,"Söhne, ""Fuchs"" 🦊",1,38.69,38.69,USD," r",',
      "",
    ].join("\r\n"),
  );
});

test("the orders CSV can have a final `sku` column, which is empty for items without a sku", () => {
  const skus = new Map([[itemId(3), "0042"]]);
  const [header, first, second] = (
    csvHeader({ hasSkus: true }) + createOrderCsvFormatter("USD", { skus })({ order, cancellation })
  ).split("\r\n");
  assert.match(header ?? "", /,customer,sku$/);
  assert.match(first ?? "", /," r",,$/);
  assert.match(second ?? "", /," r",,0042$/);
});

test("the orders CSV can have a `returned` column with the number of units returned from each line", () => {
  const row = (units: number) => {
    const lines = [{ line: 1, id: itemId(3), quantity: units }];
    return { order: order.number, position: position(14), at: order.at, lines, restocked: true };
  };
  const state = { order, cancellation: undefined, returns: [row(1)] };
  const [header, first, second] = (
    csvHeader({ hasReturns: true }) + createOrderCsvFormatter("USD", { hasReturns: true })(state)
  ).split("\r\n");
  assert.match(header ?? "", /,customer,returned$/);
  assert.match(first ?? "", /," r",,0$/);
  assert.match(second ?? "", /," r",,1$/);
});

test("the orders CSV writes amounts in yen without decimals", () => {
  assert.match(
    createOrderCsvFormatter("JPY")({ order, cancellation: undefined }),
    /,filled,,1,FishCo,2,1799,3598,JPY,/,
  );
});

function csvCellForText(text: string, raw: boolean): string {
  const [line] = order.lines;
  assert.ok(line !== undefined);
  const strange = { ...order, lines: [{ ...line, name: text }], reference: text, customer: text };
  const row = createOrderCsvFormatter("USD", { raw })({ order: strange, cancellation: undefined });
  const parts = /^7,1,12,[^,]+,buy,filled,,1,(.*),2,17\.99,35\.98,USD,(.*)\r\n$/s.exec(row);
  assert.equal(parts?.[2], `${parts?.[1]},${parts?.[1]}`, row);
  return parts?.[1] ?? "";
}

for (const [text, cell] of [
  ["=1+1", "'=1+1"],
  ["+49 170 1", "'+49 170 1"],
  ["-1", "'-1"],
  ["@SUM(A1)", "'@SUM(A1)"],
  ["＝1+1", "'＝1+1"],
  [" =1+1", "' =1+1"],
  ['=HYPERLINK("http://a/?"&A1,"b")', `"'=HYPERLINK(""http://a/?""&A1,""b"")"`],
  ["a;=1+1", `"a;'=1+1"`],
  ['a"; @SUM(A1)', `"a"";' @SUM(A1)"`],
  ["a=b+c-d@e", "a=b+c-d@e"],
  ["'=1", "''=1"],
] as const) {
  test(`the orders CSV writes the text ${text} so that a spreadsheet cannot run it as a formula, but --raw leaves it unchanged`, () => {
    assert.equal(csvCellForText(text, false), cell);
    assert.equal(
      csvCellForText(text, true),
      /[",;]|^ /.test(text) ? `"${text.replaceAll('"', '""')}"` : text,
    );
  });
}

test("the orders CSV uses the number of decimals that the market was created with, not the currency's default", () => {
  const row = createOrderCsvFormatter("CLF", { decimals: 2 })({ order, cancellation: undefined });
  assert.match(row, /,FishCo,2,17\.99,35\.98,CLF,/);
});
