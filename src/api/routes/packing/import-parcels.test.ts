import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { idempotencyKeyId } from "../../../app/fixture.test-support.ts";
import { decodeCommand, encodeCommand } from "../../../app/schema.ts";
import { shareWorkbookThread } from "../../../imports/read/xlsx/shared-thread.test-support.ts";
import { buildWorkbook, sheetXml } from "../../../imports/read/xlsx/workbook.test-support.ts";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";
import { TableReads, TableUnavailable } from "../../http/exports/table-reads.ts";

shareWorkbookThread();

/** A shop with the orders 0 to 3, each of two LPs and a download. */
async function shopWithOrders(t: TestContext) {
  const { ok, add, world } = await shopFor(t);
  await add("LP", { quantity: 50, requiresShipping: true });
  await add("Download", { quantity: 50 });
  for (const customer of ["ann", "bob", "cy", "di"])
    await ok("POST /orders", { ...bodyWithLines({ LP: 2, Download: 1 }), customer });
  const post = async (body: string | Uint8Array, query = "") =>
    JSON.parse(await (await fetch(`${world.url}/to-ship/import${query}`, { method: "POST", body })).text());
  return {
    ok,
    add,
    post,
    send: async (body: string | Uint8Array, query = "") => (await post(body, query)).data,
    error: async (body: string | Uint8Array, query = ""): Promise<string> =>
      (await post(body, query)).error?.message ?? "none",
    parcels: (): Promise<string[]> =>
      Promise.all(
        [0, 1, 2, 3].map(async (number) => {
          const { fulfillments = [] } = await ok(`GET /orders/${number}`);
          return fulfillments.map(({ tracking = "?" }) => tracking).join(" ");
        }),
      ),
  };
}

test("a table of parcels with an error value, shifted cells or rival columns is refused, and ships nothing", async (t) => {
  const { error, parcels } = await shopWithOrders(t);
  const sheet = (attributes: string, value: string): Uint8Array =>
    buildWorkbook({
      Labels: sheetXml([
        ["order", "tracking"],
        ["3", [attributes, value]],
      ]),
    });
  for (const [file, expected] of [
    ["order,tracking\n2,A1\n3,#N/A", /Line 3: The tracking "#N\/A" is a spreadsheet's error/],
    ...["#n/a", "DHL #N/A", "#SAKNAS!"].map(
      (cell) => [`order,tracking\n3,${cell}`, /spreadsheet's error/] as const,
    ),
    ["order,tracking\n3,#REF!", /spreadsheet's error/],
    ["order,tracking,status\n3,A1,#NV", /spreadsheet's error/],
    [sheet('t="e"', "#N/A"), /spreadsheet's error/],
    [sheet('t="e"', "#PYTHON!"), /spreadsheet's error/],
    [sheet('s="2"', "46000"), /number or date "2025-12-09"/],
    ["order,tracking\n3,DHL 1,234", /more cells/],
    ["order,tracking\n3.000,A1", /not an order number/],
    ["order,tracking\n1.2E+05,A1", /not an order number/],
    ["Order number,order,tracking\n1,2,A1", /"Order number", is one of several.*"order", is one/],
    ["order,tracking,tracking\n1,A1,B1", /--column tracking=2.*--column tracking=3/],
  ] as const)
    assert.match(await error(file), expected);
  assert.deepEqual(await parcels(), ["", "", "", ""]);
});

test("a table that times out leaves its outcome open only if it may have recorded a parcel", async (t) => {
  const { error } = await shopWithOrders(t);
  const file = "order,tracking\n3,A1";
  const timeOut = (): Promise<never> => Promise.reject(new TableUnavailable());
  t.mock.method(TableReads.prototype, "order", timeOut);
  assert.match(await error(file), /may not have been recorded/);
  assert.match(await error(file, "?dryRun=true"), /Nothing was imported/);
  t.mock.method(TableReads.prototype, "locations", timeOut);
  assert.match(await error(file), /Nothing was imported/);
});

test("two tables that ship parts of one order at the same time end as they would one after the other", async (t) => {
  const { ok, add, world } = await shopFor(t);
  await add("LP", { quantity: 2, requiresShipping: true });
  await ok("POST /locations", { name: "north" });
  await ok("PATCH /stocks/LP", { delta: 2, location: "north" });
  await ok("POST /orders", bodyWithLines({ LP: 4 }));
  await ok("PATCH /stocks/LP", { delta: 10, location: "default" });
  const send = async (location: string) => {
    const body = `order,line,quantity,tracking,location\n0,0,2,B2,${location}`;
    return (await world.get("/to-ship/import", { method: "POST", body })).body;
  };
  // Another front-end records the same units, as its table says, just before this table's command arrives.
  const submit = world.market.submit.bind(world.market);
  const { mock } = t.mock.method(world.market, "submit", (commands: readonly Uint8Array[]) => {
    for (const command of commands.map(decodeCommand)) {
      if (command.kind !== "fulfill") continue;
      mock.restore();
      submit([encodeCommand({ ...command, id: idempotencyKeyId(1), tracking: "A1" })]);
    }
    return submit(commands);
  });
  assert.partialDeepStrictEqual(await send(""), {
    data: { shipped: 0, problems: [{ code: "parcel-conflict" }] },
  });
  assert.partialDeepStrictEqual(await send("north"), { data: { shipped: 1 } });
  assert.equal((await ok("GET /orders/0")).fulfillments.length, 2);
  const { locations } = await ok("GET /stocks/LP");
  assert.deepEqual(
    locations.map(({ name, quantity, onHand = quantity }: Record<string, unknown>) => `${name} ${onHand}`),
    ["default 10", "north 0"],
  );
});

test("a label program's table is read, and the reply says how", async (t) => {
  const { post, send, parcels } = await shopWithOrders(t);
  const file = [
    "Order ID,Order - Number,Line 1,Quantity,Tracking,Shipment - Tracking Number,Status,Insured",
    "70001,0.0,1 High St,2,https://x.example/A1,A1,Shipped,yes",
    "70002,1,2 High St,3,https://x.example/B1,B1,On hold,no",
    "70003,2,3 High St,1,https://x.example/C1,C1,Shipped,no",
    "70004,3,4 High St,2,https://x.example/D1,D1,Printed,no",
    "70004,3,4 High St,2,https://x.example/D1,D1,Void,no",
    "70004,3,4 High St,2,https://x.example/D2,D2,Cancelled,no",
    "Total,,,12,,,,",
  ].join("\n");
  const query = "?column=order=2&column=tracking=6";
  const [question] = (await post(file, query)).error.problems;
  assert.match(question.problem, /order 1, "Status" is "On hold", which is not understood/);
  assert.deepEqual(await parcels(), ["", "", "", ""]);
  const { warnings, problems, ...summary } = await send(
    file,
    `${query}&answer=${question.choices[1].answer}`,
  );
  assert.deepEqual(await parcels(), ["A1", "", "", ""]);
  assert.partialDeepStrictEqual(summary, {
    shipped: 1,
    skipped: 5,
    columns: {
      order: "Order - Number",
      tracking: "Shipment - Tracking Number",
      quantity: "Quantity",
      status: "Status",
    },
    ignoredColumns: ["Order ID", "Line 1", "Tracking", "Insured"],
  });
  assert.match(
    JSON.stringify(problems),
    /^\[\{"line":4,"problem":"The quantity is not[^\]]*\],"order":2\}\]$/,
  );
  assert.match(JSON.stringify(warnings), /skipped.*On hold.*skipped.*Void.*skipped.*Cancelled/);
});

test("a flag or a date of voiding, or no under Shipped, keeps a parcel from shipping", async (t) => {
  const { send, parcels } = await shopWithOrders(t);
  await send(
    "order,tracking,Void Flag,Void Date,Shipped\n0,A1,True,,\n1,B1,,3/1/2027,\n2,C1,,,no\n3,D1,False,,yes",
  );
  assert.deepEqual(await parcels(), ["", "", "", "D1"]);
});

test("under Shipped, a text that is no yes, no date and no known status is a question", async (t) => {
  const { error, send, parcels } = await shopWithOrders(t);
  for (const cell of ["On hold", "not yet", "Cancelled"])
    assert.match(await error(`order,tracking,Shipped\n0,A1,${cell}`), /which is not understood/);
  await send("order,tracking,Shipped\n1,B1,3/1/2027\n2,C1,Shipped\n3,D1,x");
  assert.deepEqual(await parcels(), ["", "B1", "C1", "D1"]);
});

test("each parcel can have its own answer, also if the first has only one choice", async (t) => {
  const { ok, add, send } = await shopWithOrders(t);
  await add("Cup", { quantity: 50, requiresShipping: true });
  for (const _ of [4, 5]) await ok("POST /orders", bodyWithLines({ LP: 2, Cup: 1 }));
  const file = "order,item,tracking\n4,Goods,A1\n5,Cup,B1";
  assert.partialDeepStrictEqual((await send(file)).problems, [{ choices: [{ answer: "items=each" }] }]);
  const answered = await send(file, "?answer=items=each&answer=items-2=whole&answer=items-3=named");
  assert.deepEqual([answered.shipped, answered.partial], [2, [5]]);
});

test("rows that name only some of an order's items are asked about, under any heading", async (t) => {
  const { ok, add, send } = await shopWithOrders(t);
  await add("Cup", { quantity: 50, requiresShipping: true, sku: "C-1" });
  const linesOf = async (order: number) =>
    ((await ok(`GET /orders/${order}`)).fulfillments ?? []).map(
      ({ lines }: { lines: object[] }) => lines.length,
    );
  assert.equal((await send("order,SKU,tracking\n0,LP,A1")).shipped, 1, "a download needs no row");
  for (const [heading, cells, answer, expected] of [
    ["SKU", ["C-1"], "named", [1]],
    ["Ware", ["cup"], "named", [1]],
    ["SKU", ["a supplier's code"], "whole", [2]],
    ["SKU", ["C-1", "LP"], "named", [1, 1]],
  ] as const) {
    const { number } = await ok("POST /orders", bodyWithLines({ LP: 2, Cup: 1 }));
    const file = [`order,${heading},tracking`, ...cells.map((cell, i) => `${number},${cell},T${i}`)].join(
      "\n",
    );
    assert.partialDeepStrictEqual(await send(file), {
      shipped: 0,
      problems: [{ code: "unnamed-items", order: number }],
    });
    assert.deepEqual(await linesOf(number), []);
    for (const query of [`?answer=items=${answer}`, ""]) {
      assert.deepEqual((await send(file, query)).problems, []);
      assert.deepEqual(await linesOf(number), expected);
    }
  }
  const { number } = await ok("POST /orders", bodyWithLines({ LP: 2, Cup: 1 }));
  assert.equal((await send(`order,SKU,tracking\n${number},LP,T1\n${number},C-1,T1`)).shipped, 1);
});

test("a label that is listed again as void is replaced by the next, under any heading", async (t) => {
  const { post, send, parcels } = await shopWithOrders(t);
  await send("order,tracking,Void Indicator\n0,A1,N\n0,A1,Y\n0,A2,N");
  const file = "order,tracking,Iptal\n1,B1,\n1,B1,E\n1,B2,";
  assert.partialDeepStrictEqual((await post(file)).error.problems, [
    { code: "which-columns", facts: { columns: [{ heading: "Iptal", mayBe: "status" }] } },
  ]);
  const [{ choices }] = (await post(file, "?column=status=Iptal")).error.problems;
  await send(file, `?column=status=Iptal&answer=${choices[1].answer}`);
  assert.deepEqual(await parcels(), ["A2", "B2", "", ""]);
});

test("of a workbook with several sheets of parcels, only the chosen one is read", async (t) => {
  const { send, error, parcels } = await shopWithOrders(t);
  const day = (order: string): string =>
    sheetXml([
      ["order", "tracking"],
      [order, "A1", "a note"],
    ]);
  const file = buildWorkbook({ Mon: day("0"), Tue: day("1") });
  assert.match(await error(file), /Several sheets .*"Mon", "Tue"/);
  assert.equal((await send(file, "?sheet=Tue")).sheet, "Tue");
  assert.deepEqual(await parcels(), ["", "A1", "", ""]);
});

test("a parcel that was recorded without a tracking text gets it, if there is no doubt which parcel is meant", async (t) => {
  const { ok, send, parcels } = await shopWithOrders(t);
  await ok("POST /orders/0/fulfillments", {});
  for (const number of [1, 1, 2])
    await ok(`POST /orders/${number}/fulfillments`, { lines: [{ line: 0, quantity: 1 }] });
  const file = "order,tracking\n0,A1\n0,A2\n1,B1\n2,C1";
  assert.partialDeepStrictEqual(await send(file, "?dryRun=true"), {
    shipped: 0,
    problems: [{ line: 5, code: "further-parcel" }],
  });
  for (const query of ["&dryRun=true", ""])
    assert.partialDeepStrictEqual(await send(file, `?answer=parcel-2=further${query}`), {
      tracked: 1,
      shipped: 1,
      problems: [{ line: 3 }, { line: 4 }],
    });
  assert.partialDeepStrictEqual(await send(file), { tracked: 0, shipped: 0, unchanged: 2 });
  assert.deepEqual(await parcels(), ["A1", "? ?", "? C1", ""]);
  await ok("POST /customers/forget", { customer: "ann" });
  await ok("POST /customers/forget", { customer: "cy" });
  assert.partialDeepStrictEqual(await send(file), { tracked: 0, shipped: 0 });
  assert.deepEqual(await parcels(), ["?", "? ?", "? ?", ""]);
});

for (const [heading, cell, ships] of [
  ["Status", "Not shipped", false],
  ["Status", "Buyer cancelled", false],
  ["Financial status", "partially_refunded", true],
  ["Refund status", "refunded", false],
  ["Refund status", "rejected", true],
  ["Delivery status", "Failed attempt", true],
  ["Tracking 2", "B2", true],
] as const) {
  test(`a parcel with "${cell}" under "${heading}" is ${ships ? "shipped" : "skipped"}`, async (t) => {
    const { send, parcels } = await shopWithOrders(t);
    await send(`order,tracking,${heading}\n0,A1,${cell}`);
    assert.equal((await parcels())[0], ships ? "A1" : "");
  });
}

test("a parcel's own quantity wins over the ordered one", async (t) => {
  const { send, ok } = await shopWithOrders(t);
  await send("Order 12,Tracking 2026,line,Item quantity,quantity\n0,A1,0,2,1");
  assert.equal((await ok("GET /orders/0")).fulfillments[0].lines[0].quantity, 1);
});

test("a table that is older than the undoing and replacing of its parcel does not ship it again", async (t) => {
  const { send, ok, parcels } = await shopWithOrders(t);
  const table = (tracking: string): string => `order,tracking,line,quantity\n0,${tracking},0,1`;
  await send(table("T1"));
  await ok("POST /orders/0/fulfillments/cancel", { id: 1 });
  assert.equal((await send(table("T1"))).shipped, 1, "nothing has replaced it yet");
  await ok("POST /orders/0/fulfillments/cancel", { id: 2 });
  await send(table("T1b"));
  const before = await parcels();
  const { shipped, problems } = await send(table("T1"));
  assert.deepEqual([shipped, await parcels()], [0, before]);
  assert.match(problems[0].problem, /was undone/);
});

/** A shop whose order 0 has one tea at Montréal and one at south. Montréal has two more. */
async function shopWithSplitOrder(t: TestContext) {
  const { ok, add, world } = await shopFor(t);
  const locations = ["Montréal", "south"].map((name) => ({ name, quantity: 1 }));
  for (const { name } of locations) await ok("POST /locations", { name });
  await add("Tea", { requiresShipping: true, locations });
  await ok("POST /orders", { name: "Tea", quantity: 2 });
  await ok("PATCH /stocks/Tea", { location: "Montréal", delta: 2 });
  return async (rows: string, query = "") => {
    const body = `order,tracking,location,line,quantity,status,parts\n${rows}`;
    const response = await fetch(`${world.url}/to-ship/import${query}`, { method: "POST", body });
    return JSON.parse(await response.text());
  };
}

test("a reprinted label does not ship the share of another location", async (t) => {
  const send = await shopWithSplitOrder(t);
  const first = "0,T1,Montréal";
  const reprints = [
    "0,T2,Montréal",
    "0,T2,Montréal,0,1",
    "0,T2,,0,1",
    "0,T2",
    "0,T2,,0,1,,1 x Tea (Montréal)",
  ];
  const refuses = async (rows: string, shipped: number, query = ""): Promise<void> => {
    const { data } = await send(rows, query);
    assert.deepEqual([data.shipped, data.problems.length], [shipped, 1], rows);
    assert.match(data.problems[0].problem, /Edit tracking.*column "location"/);
  };
  for (const row of reprints) await refuses(`${first}\n${row}`, 1, "?dryRun=true");
  await send(first);
  for (const row of reprints) await refuses(`${row}\n${first}`, 0);
  await refuses(`${first},,,Void\n0,T2`, 0);
  await refuses("0,T2,,0,1", 0);
  assert.partialDeepStrictEqual((await send(`${first}\n0,T2,south`)).data, { shipped: 1, unchanged: 1 });
});

test("refusals advise a packer in the words of the table and the back office", async (t) => {
  const send = await shopWithSplitOrder(t);
  for (const [row, advice] of [
    ["0,T1,south,0,2", /only 1 on hand\. Write the location .* “Count”/],
    ["0,T1,,0,3", /Check the columns "order", "line" and "quantity"/],
    ["0,T1,,0,1,,1 x Tea (west)", /Empty that cell/],
    ["0,T1,Montreal", /Choose one of .*"Montréal"/],
    ["0,T1,moon", /Choose one of "default"/],
    ["0,T1\n0,T2", /nothing to ship.*“Edit tracking”/],
  ] as const) {
    const { data, error } = await send(row);
    const [{ problem }] = (data ?? error).problems;
    assert.match(problem, advice);
    assert.doesNotMatch(problem, /GET|POST|request/);
  }
});

test("an order that is refunded while it waits behind a large one is not shipped", async (t) => {
  const { world, ok, add } = await shopFor(t);
  const uses = Array.from({ length: 20 }, (_, i) => ({ name: `Part${i}` }));
  const lines = Array.from({ length: 20 }, (_, i) => ({ name: `Kit${i}`, quantity: 90 }));
  for (const { name } of uses) await add(name, { quantity: 5_000, requiresShipping: true });
  for (const { name } of lines) await add(name, { uses });
  await ok("POST /orders", { lines });
  for (let i = 0; i < 2; i++) await ok("POST /orders", { name: "Part0", quantity: 1 });
  const rows = Array.from({ length: 90 }, (_, i) => `0,DHL ${i},0,1`);
  // The first order is read alone, and the other two together.
  const body = ["order,tracking,line,quantity", "2,EARLY,0,1", ...rows, "1,LATE,0,1"].join("\n");
  const imported = world.get("/to-ship/import", { method: "POST", body });
  while ((await ok("GET /orders/0")).fulfillments === undefined);
  await ok("POST /orders/1/refunds", { refundMinor: 100 });
  assert.match(JSON.stringify((await imported).body), /The order is fully refunded/);
  assert.equal((await ok("GET /orders/1")).fulfillments, undefined);
});

test("a row whose item or sku belongs to another line than its `line` ships nothing", async (t) => {
  const { ok, add, world } = await shopFor(t);
  const names = ["Coffee", "Pot", "Cup"];
  for (const name of names) await add(name, { quantity: 99, requiresShipping: true, sku: `S-${name}` });
  const send = async (body: string) =>
    JSON.parse(await (await fetch(`${world.url}/to-ship/import`, { method: "POST", body })).text()).data;
  for (const [heading, prefix] of [
    ["item", ""],
    ["SKU", "s-"],
    ["Product Name", ""],
  ])
    for (const [named, name] of names.entries())
      for (const line of names.keys()) {
        const { number } = await ok("POST /orders", bodyWithLines({ Coffee: 1, Pot: 1, Cup: 1 }));
        const { problems, columns } = await send(
          `order,line,${heading},quantity,tracking\n${number},${line},${prefix}${name},1,A1`,
        );
        const { fulfillments = [] } = await ok(`GET /orders/${number}`);
        assert.deepEqual([columns.item, fulfillments.length], [heading, named === line ? 1 : 0]);
        if (named !== line)
          assert.match(problems[0].problem, new RegExp(`is the order's line ${named}, not ${line}`));
      }
  const { number } = await ok("POST /orders", bodyWithLines({ Coffee: 1, Pot: 1 }));
  assert.equal(
    (await send(`order,line,item,sku,quantity,tracking\n${number},0,Coffee,S-Pot,1,A1`)).shipped,
    0,
  );
  assert.equal((await send(`order,line,item,quantity,tracking\n${number},1,A teapot,1,A1`)).shipped, 1);
});

test("a parcel whose tracking number has lost its leading zeros is not shipped again", async (t) => {
  const { send, parcels } = await shopWithOrders(t);
  await send("order,line,quantity,tracking\n0,0,1,00123");
  assert.match((await send("order,line,quantity,tracking\n0,0,1,123")).problems[0].problem, /leading zeros/);
  assert.deepEqual(await parcels(), ["00123", "", "", ""]);
});

test("an order number that a workbook shows with a prefix is read, and a tracking number is read as shown", async (t) => {
  const { send, error, parcels } = await shopWithOrders(t);
  const code = (stored: string) => ['s="6"', stored] as const;
  await send(
    buildWorkbook({
      Labels: sheetXml([
        ["order", "tracking"],
        [code("2"), code("81")],
      ]),
    }),
  );
  assert.match(await error("order,tracking\nA-003,B1"), /is not an order number/);
  assert.deepEqual(await parcels(), ["", "", "A-081", ""]);
});

test("a label that may be a reprint ships no more of a partly shipped order, until the user says so", async (t) => {
  const { send, parcels } = await shopWithOrders(t);
  const table = (rows: string): string => `order,tracking,line,quantity,status\n${rows}`;
  await send(table("0,A1,0,1\n1,B1,0,1"));
  for (const rows of ["0,A2", "0,A2,,1", "0,A2,0,1", "0,A1\n0,A2", "0,A1,0,1,Void\n0,A2,0,1"])
    assert.partialDeepStrictEqual(
      await send(table(rows)),
      { shipped: 0, problems: [{ order: 0, choices: [{ answer: "parcel-0=further" }] }] },
      rows,
    );
  const { problems } = await send(table("0,A2\n1,B2\n2,C1"), "?answer=parcel-0=skip&answer=parcel-1=further");
  assert.match(problems[0].problem, /left this row out.*Edit tracking/);
  assert.deepEqual(await parcels(), ["A1", "B1 B2", "C1", ""]);
  await send(table("0,A1,0,1\n0,A2,0,1"));
  assert.equal((await parcels())[0], "A1 A2");
});

test("under a heading about voiding or refunding a label, only a no lets the parcel leave unasked", async (t) => {
  const { post, parcels } = await shopWithOrders(t);
  for (const heading of ["refund_status", "Void Status", "Refund Requested", "Is Return", "Cancellation"])
    for (const cell of ["submitted", "pending", "Approved", "success", "Completed", "yes", "true"]) {
      const { data, error } = await post(`order,tracking,${heading}\n0,A1,${cell}`);
      assert.ok(data?.skipped === 1 || error?.problems[0].code === "unknown-status", `${heading}: ${cell}`);
    }
  await post("order,tracking,Void Status,Refunded Amount,Return Address\n1,B1,no,1.00,1 High St");
  assert.deepEqual(await parcels(), ["", "B1", "", ""]);
});
