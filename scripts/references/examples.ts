/**
 * The example requests and replies in docs/reference/requests.md. examples.test.ts sends the requests to a new market,
 * and compares the replies.
 */

/** A placeholder in an example reply for a string that differs from run to run, such as a random id. */
export const anyText = "…";

export interface Example {
  /** The method and URL. `$HOLD` stands for the id of the latest hold. */
  readonly request: string;
  readonly body?: object;
  /** The reply's main fields. */
  readonly reply: object;
}

const createHoldExample: Example = {
  request: "POST /holds",
  body: { name: "Hoodie", quantity: 2, customer: "bob", expiresIn: 300 },
  reply: { data: { id: anyText, status: "active", version: 1, totalMinor: 9800, expiresAt: anyText } },
};

/**
 * The examples run in this sequence, and each depends on the earlier ones. The reference shows each route's first
 * example.
 */
export const examples: readonly Example[] = [
  {
    request: "POST /stocks",
    body: { name: "Hoodie", priceMinor: 4900, quantity: 10, requiresShipping: true },
    reply: { data: { name: "Hoodie", price: 49, currency: "USD", quantity: 10 } },
  },
  {
    request: "GET /stocks?q=hood",
    reply: { data: [{ name: "Hoodie", priceMinor: 4900, quantity: 10 }] },
  },
  {
    request: "PATCH /stocks/Hoodie",
    body: { delta: 5, note: "Delivery" },
    reply: { data: { name: "Hoodie", quantity: 15 } },
  },
  {
    request: "POST /orders",
    body: { name: "Hoodie", quantity: 3, customer: "ann" },
    reply: { data: { number: 0, status: "filled", totalMinor: 14700, fulfillment: "unfulfilled" } },
  },
  createHoldExample,
  {
    request: "GET /stocks/Hoodie",
    reply: { data: { name: "Hoodie", quantity: 10, held: 2, committed: 3, onHand: 15 } },
  },
  { request: "DELETE /holds/$HOLD", reply: { data: { status: "released", name: "Hoodie", quantity: 2 } } },
  createHoldExample,
  {
    request: "POST /holds/$HOLD/confirm",
    body: { reference: "payment-17", version: 1, grandTotalMinor: 9800, ifExpired: "retake" },
    reply: { data: { number: 1, status: "filled", totalMinor: 9800, reference: "payment-17" } },
  },
  {
    request: "POST /orders/1/cancel",
    reply: { data: { number: 1, status: "cancelled", refundMinor: 9800 } },
  },
  {
    request: "POST /orders/0/fulfillments",
    body: { tracking: "DHL 0034" },
    reply: { data: { number: 0, fulfillment: "fulfilled", fulfillments: [{ id: 1, tracking: "DHL 0034" }] } },
  },
  {
    request: "POST /orders/0/return",
    body: { lines: [{ line: 0, quantity: 1 }] },
    reply: { data: { number: 0, status: "filled", returns: [{ restocked: true, refundMinor: 4900 }] } },
  },
  {
    request: "POST /orders/0/refunds",
    body: { refundMinor: 500 },
    reply: { data: { number: 0, refunds: [{ refundId: 2, refundMinor: 500 }] } },
  },
  {
    request: "GET /changes?after=0&limit=1",
    reply: {
      data: [{ kind: "item-added", item: { name: "Hoodie" }, stock: [{ quantity: 10 }] }],
      next: anyText,
    },
  },
  {
    request: "POST /sales",
    body: { name: "drop", items: ["Hoodie"], unitsPerBuyer: 2 },
    reply: { data: { name: "drop", status: "open", admissionSeconds: 120 } },
  },
  {
    request: "POST /sales/drop/queue",
    body: { customer: "ann" },
    reply: { data: { ticket: anyText, status: "waiting", sale: "open", available: 13 } },
  },
];

/** Formats JSON on one line, with a space after each colon and comma. */
const formatJson = (value: object): string =>
  JSON.stringify(value, undefined, 1).replace(/,\n */g, ", ").replace(/\n */g, "");

/**
 * Returns the Markdown code block with the example of a route such as `GET /stocks/{name}`, or "" if the route has
 * none.
 */
export function exampleBlock(route: string): string {
  const pattern = new RegExp(`^${route.replace(/\{\w+\}/, "[^/]+")}(\\?|$)`);
  const example = examples.find(({ request }) => pattern.test(request));
  if (example === undefined) return "";
  const { request, body, reply } = example;
  return [
    "```text",
    request,
    ...(body ? [formatJson(body)] : []),
    "",
    "200 OK",
    formatJson(reply),
    "```",
  ].join("\n");
}
