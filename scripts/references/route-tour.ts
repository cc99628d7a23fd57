/** Calls every route of a new shop. The first call of each route becomes its example in the manual. */
import { eventually } from "../../lab/harness/wait.ts";

/** The fields of replies that later requests need. */
interface ReplyData {
  readonly id: string | number;
  readonly number: number;
  readonly version: number;
  readonly references: readonly string[];
  readonly chargeMinor: number;
  readonly claim: { readonly id: string; readonly attempt: number };
  readonly failing?: readonly { readonly change: string }[];
  readonly [index: number]: ReplyData;
}

/**
 * Sends a request such as `GET /items`, and returns the reply's `data`. A string body is a CSV file. The example hides
 * the values of the fields in `hidden`, because they differ from run to run or are too long.
 */
type Call = (request: string, body?: object | string, hidden?: readonly string[]) => Promise<ReplyData>;

const mugs = { name: "Mug", quantity: 2 };
const lines = [{ line: 0, quantity: 1 }];

async function tourItems(call: Call): Promise<void> {
  await call("POST /items", { name: "Mug", sku: "MUG-1", priceMinor: 1250, quantity: 20 });
  await call("GET /changes?name=Mug", undefined, ["id"]);
  await call("POST /items/import?job=edit", "name,sku,price,quantity\nCup,CUP-1,8.00,100\n");
  await call("POST /items", { name: "Shirt", priceMinor: 2000, quantity: 5, product: "Shirts" });
  await call("GET /items?q=mug");
  await call("GET /items/Mug");
  await call("GET /live?name=Mug");
  await call("PATCH /items/Mug", { delta: 5, note: "Delivery" });
  await call("PATCH /product-groups/Shirts", { maxPerOrder: 3 });
  await call("GET /product-groups/Shirts");
  await call("GET /item-defaults");
  await call("PATCH /item-defaults", { saleUnitsPerBuyer: 4 });
  await call("POST /locations", { name: "north" });
  await call("GET /locations");
  await call("POST /transfers", { from: "default", to: "north", lines: [{ name: "Cup", quantity: 10 }] });
}

/** Each topic gets a new order, so that a reply shows little besides the effect of its request. */
async function tourOrders(call: Call): Promise<void> {
  let payments = 0;
  const place = async (): Promise<number> =>
    (await call("POST /orders", { ...mugs, customer: "ada", reference: `payment-${++payments}` })).number;

  const first = await place();
  await call("GET /orders?customer=ada");
  await call(`GET /orders/${first}`);
  await call(`GET /orders/${first}/history`, undefined, ["id"]);
  // The report covers yesterday too, in case the order was placed just before midnight.
  const yesterday = new Date(Date.now() - 86_400_000).toISOString().slice(0, 10);
  await call(`GET /reports/sales?from=${yesterday}`, undefined, ["periods"]);
  await call(`PATCH /orders/${first}`, { metadata: { address: "1 High Street" } });
  await call("GET /to-ship");
  await call(`GET /to-ship/${first}`);
  for (const path of [`/to-ship/${first}`, `/orders/${await place()}`]) {
    await call(`POST ${path}/fulfillments`, { tracking: "DHL 0034" });
    await call(`POST ${path}/fulfillments/tracking`, { id: 1, tracking: "DHL 0043" });
    await call(`POST ${path}/fulfillments/cancel`, { id: 1 });
  }
  await call("POST /to-ship/import", `order,tracking\n${first},DHL 0051\n`);
  await call(`POST /orders/${await place()}/cancel`);
  await call(`POST /orders/${await place()}/return`, { lines });
  await call(`POST /orders/${await place()}/exchange`, {
    return: lines,
    lines: [{ name: "Shirt", quantity: 1 }],
    reference: `payment-${++payments}`,
  });
  await call(`POST /orders/${await place()}/payment`, {
    paid: "provider",
    reference: `payment-${++payments}`,
  });

  const order = `/orders/${await place()}`;
  await call(`POST ${order}/refunds`, { refundMinor: 500 });
  await call(`POST ${order}/refunds/correct`, { refundId: 1, refundMinor: 700 });
  // A purchase's version is a log position.
  const onPurchase: Call = (request, body) => call(request, body, ["version", "id", "claim", "of"]);
  const readVersion = async (): Promise<number> => (await onPurchase(`GET ${order}/purchase`)).version;
  const { references, chargeMinor } = await onPurchase(`GET ${order}/purchase`);
  const received = [{ id: references[0], receivedMinor: chargeMinor + 700, refunds: [] }];
  const { claim } = await call(
    `POST ${order}/purchase/copy`,
    { version: await readVersion(), payments: received },
    ["version", "id"],
  );
  await onPurchase(`POST ${order}/purchase/refusal`, { claim: claim.id, attempt: claim.attempt });
  await onPurchase("GET /purchases");
  await onPurchase(`POST ${order}/purchase/resume`, { version: await readVersion() });
  await onPurchase(`POST ${order}/purchase/settle`, { version: await readVersion() });
  await call(`POST /orders/${await place()}/payment`, { paid: "elsewhere" });
  const reserved = await call("POST /orders", { ...mugs, paid: "unpaid" });
  await call(`POST /orders/${reserved.number}/movements`, {
    amountMinor: 500,
    method: "bank",
    reference: "RF-2041",
  });
  await call("GET /reports/cash-book", undefined, ["position"]);
  // This is no example, but its replies have fields that the others lack.
  const adjustments = [{ kind: "tax", amountMinor: 475, label: "VAT", line: 0 }];
  const taxed = await call("POST /orders", { ...mugs, adjustments });
  await call(`POST /orders/${taxed.number}/return`, { lines });
  await call(`GET /reports/sales?from=${yesterday}`);
  await call("POST /orders/batch", { orders: [mugs, { name: "Cup", quantity: 500 }] });
}

async function tourHolds(call: Call): Promise<void> {
  const hold = async (): Promise<string> =>
    `/holds/${(await call("POST /holds", { ...mugs, customer: "ben" })).id}`;
  const basket = await hold();
  await call("GET /holds?customer=ben");
  await call(`GET ${basket}`);
  await call(`PATCH ${basket}`, { lines: [{ name: "Mug", quantity: 3 }], version: 1 });
  await call(`POST ${basket}/confirm`, {
    reference: "payment-20",
    version: 2,
    grandTotalMinor: 3750,
    ifExpired: "retake",
  });
  await call(`DELETE ${await hold()}`);
  await hold();
  await call("POST /holds/release", { customer: "ben" });
}

async function tourWaitingList(call: Call): Promise<void> {
  await call("POST /items", { name: "Teapot", priceMinor: 3000, quantity: 0 });
  const { id } = await call("POST /waiting-list", { name: "Teapot", quantity: 1, customer: "ada" });
  await call("GET /waiting-list?name=Teapot");
  await call(`GET /waiting-list/${id}`);
  await call(`DELETE /waiting-list/${id}`);
  await call("POST /waiting-list", { name: "Teapot", quantity: 1, customer: "ben" });
  await call("POST /waiting-list/remove", { name: "Teapot" });
  await call("GET /waiting-list/offers");
  await call("PATCH /waiting-list/offers", { paused: true });
}

async function tourSales(call: Call): Promise<void> {
  // These are estimates, which a front-end updates in the background.
  const onSale: Call = (request, body) => call(request, body, ["waiting", "place"]);
  await onSale("POST /sales", {
    name: "drop",
    items: ["Cup"],
    unitsPerBuyer: 2,
    presale: true,
    opensAt: "2099-01-01T10:00:00Z",
  });
  await onSale("GET /sales");
  await onSale("GET /sales/drop");
  await onSale("GET /sale-warnings");
  await onSale("POST /sales/drop/queue", { customer: "ben" });
  await onSale("PATCH /sales/drop", { opensAt: "2099-01-02T10:00:00Z" });
  await onSale("POST /sales/drop/admissions", { customer: "ada" });
  for (const action of ["pause", "resume", "end"]) await onSale(`POST /sales/drop/${action}`);
}

async function tourAccess(call: Call): Promise<void> {
  const { id } = await call("POST /keys", { name: "web", scopes: ["checkout"] });
  await call("GET /keys");
  await call(`POST /keys/${id}/resume`);
  await call(`DELETE /keys/${id}`);
  await call("GET /access");
  await call("PATCH /access", { unitsPerBuyer: 4 });
  await call("GET /caller");
  await call(`POST /orders/${(await call("GET /orders?customer=ben"))[0]?.number}/fulfillments`, {});
  await call("POST /customers/forget", { customer: "ben" });
}

async function tourWebhooks(call: Call, receiverUrl: string): Promise<void> {
  const settings = { url: `${receiverUrl}/hooks`, types: ["location.added"], concurrency: 4 };
  const add = async (): Promise<string> => `/webhooks/${(await call("POST /webhooks", settings)).id}`;
  const idle = await add();
  await call("GET /webhooks");
  await call(`PATCH ${idle}`, { url: `${receiverUrl}/bazaar` });
  await call(`POST ${idle}/resume`);
  await call(`POST ${idle}/rotate`, { overlapSeconds: 3600 });
  await call(`DELETE ${idle}`);

  const failing = await add();
  await call("POST /locations", { name: "south" });
  const change = await eventually(
    "a failing change",
    async () => (await call("GET /webhooks"))[0]?.failing?.[0]?.change,
  );
  for (const action of ["retry", "skip"]) await call(`POST ${failing}/${action}`, { change });
}

/** The server at `receiverUrl` must answer every request with an error, so that a webhook fails. */
export async function tourRoutes(call: Call, receiverUrl: string): Promise<void> {
  for (const tour of [tourItems, tourOrders, tourHolds, tourWaitingList, tourSales]) await tour(call);
  // The ids of keys and webhooks are log positions.
  const withoutIds: Call = (request, body) => call(request, body, ["id"]);
  await tourAccess(withoutIds);
  await tourWebhooks(withoutIds, receiverUrl);
  // This checks every kind of change that the tour has caused against its description.
  await call("GET /changes?limit=1000");
  for (const path of ["leader", "livez", "readyz", "readyz/rollout", "metrics", "openapi.html", "office"])
    await call(`GET /${path}`);
  await call("GET /cluster", undefined, ["leader", "processes"]);
  await call("GET /openapi.json", undefined, ["info", "paths", "webhooks", "components"]);
}
