/**
 * Parses the bodies of replies to typed values. Throws `MalformedReply` if a body does not conform to the public API;
 * ignores unknown fields.
 */
import {
  type Fields,
  fields,
  flag,
  integer,
  list,
  listOf,
  MalformedReply,
  optionalFields,
  optionalInteger,
  optionalText,
  text,
  textMap,
} from "./fields.ts";
import { orderDetailFields } from "./parse-order-details.ts";
import { itemStockFields, lineStockFields, parseLocation } from "./parse-stock.ts";
import type {
  Cluster,
  ClusterProcess,
  Hold,
  Imported,
  Item,
  Leader,
  Order,
  OrderLine,
  Placed,
  Refused,
  Webhook,
} from "./types.ts";

/** The envelope: `{"data": …}` or `{"error": …}`. */
export function parseBody(body: string): Fields {
  let value: unknown;
  try {
    value = JSON.parse(body);
  } catch (cause) {
    throw new MalformedReply(`not JSON: ${body.slice(0, 200)}`, { cause });
  }
  return fields(value, "the body");
}

/** The `reason` of an error. `undefined`: the body is something else, such as the page of a proxy. */
export function reasonIn(body: string): string | undefined {
  try {
    return text(fields(parseBody(body).error, `"error"`), "reason");
  } catch (error) {
    if (!(error instanceof MalformedReply)) throw error;
    return undefined;
  }
}

export function parseItem(value: unknown): Item {
  const item = fields(value, "an item");
  return {
    id: integer(item, "id"),
    name: text(item, "name"),
    title: optionalText(item, "title"),
    topic: optionalText(item, "topic"),
    sku: optionalText(item, "sku"),
    priceMinor: integer(item, "priceMinor"),
    currency: text(item, "currency"),
    quantity: integer(item, "quantity"),
    // Older services have no holds.
    held: optionalInteger(item, "held") ?? 0,
    volume: optionalInteger(item, "volume") ?? 0,
    retired: item.retired === true,
    maxPerOrder: optionalInteger(item, "maxPerOrder"),
    maxPerCustomer: optionalInteger(item, "maxPerCustomer"),
    availableFrom: optionalText(item, "availableFrom"),
    availableUntil: optionalText(item, "availableUntil"),
    unit: optionalText(item, "unit"),
    ...optionalFields(item, itemStockFields),
  };
}

export function parseItems(value: unknown): Item[] {
  return list(value, "the list of items").map(parseItem);
}

function parseLine(value: unknown): OrderLine {
  const line = fields(value, "a line");
  return {
    id: integer(line, "id"),
    name: text(line, "name"),
    quantity: integer(line, "quantity"),
    priceMinor: integer(line, "priceMinor"),
    ...optionalFields(line, lineStockFields),
  };
}

/** An order has its number as `order_number` when it is placed, and as `number` when it is read. */
export function parseOrder(value: unknown): Order {
  const order = fields(value, "an order");
  const side = order.type;
  if (side !== "buy" && side !== "sell") throw new MalformedReply(`"type" is neither buy nor sell`);
  return {
    number: "number" in order ? integer(order, "number") : integer(order, "order_number"),
    side,
    status: text(order, "status"),
    lines: list(order.lines, `"lines"`).map(parseLine),
    totalMinor: integer(order, "totalMinor"),
    currency: text(order, "currency"),
    reference: optionalText(order, "reference"),
    customer: optionalText(order, "customer"),
    at: String(order.at),
    cancelledAt: optionalText(order, "cancelledAt"),
    secret: optionalText(order, "secret"),
    returns: [],
    grandTotalMinor: integer(order, "totalMinor"),
    refundedMinor: 0,
    ...optionalFields(order, orderDetailFields),
  };
}

export function parseWebhook(value: unknown): Webhook {
  const webhook = fields(value, "a webhook");
  const overlapEndsAt = optionalText(webhook, "overlapEndsAt");
  return {
    id: integer(webhook, "id"),
    url: text(webhook, "url"),
    status: text(webhook, "status"),
    delivered: integer(webhook, "delivered"),
    error: optionalText(webhook, "error"),
    secret: optionalText(webhook, "secret"),
    ...(overlapEndsAt !== undefined && { overlapEndsAt }),
  };
}

export function parseWebhooks(value: unknown): Webhook[] {
  return list(value, "the list of webhooks").map(parseWebhook);
}

export function parseImport(value: unknown): Imported {
  const imported = fields(value, "an import");
  return {
    added: integer(imported, "added"),
    changed: integer(imported, "changed"),
    unchanged: integer(imported, "unchanged"),
    problems: list(imported.problems, `"problems"`).map((problem) => {
      const row = fields(problem, "a problem");
      return { line: optionalInteger(row, "line"), problem: text(row, "problem") };
    }),
    // An older service sends none.
    warnings: list(imported.warnings ?? [], `"warnings"`).map((warning) => {
      const row = fields(warning, "a warning");
      return { line: optionalInteger(row, "line"), warning: text(row, "warning") };
    }),
    ignoredColumns: list(imported.ignoredColumns, `"ignoredColumns"`).map(String),
    ...optionalFields(imported, {
      format: text,
      sheet: text,
      skipped: integer,
      addedLocations: listOf(parseLocation),
    }),
  };
}

export function parseForgotten(value: unknown): {
  readonly orders: number;
  readonly next: string | undefined;
} {
  const forgotten = fields(value, "the reply");
  return { orders: integer(forgotten, "orders"), next: optionalText(forgotten, "next") };
}

export function parseOrders(value: unknown): Order[] {
  return list(value, "the list of orders").map(parseOrder);
}

export function parseHold(value: unknown): Hold {
  const hold = fields(value, "a hold");
  return {
    id: text(hold, "id"),
    status: text(hold, "status"),
    lines: list(hold.lines, `"lines"`).map(parseLine),
    totalMinor: integer(hold, "totalMinor"),
    currency: text(hold, "currency"),
    reference: optionalText(hold, "reference"),
    customer: optionalText(hold, "customer"),
    at: text(hold, "at"),
    expiresAt: text(hold, "expiresAt"),
    endedAt: optionalText(hold, "endedAt"),
    order: optionalInteger(hold, "order"),
    ...optionalFields(hold, {
      version: integer,
      offer: flag,
      settled: flag,
      refundDue: flag,
      metadata: textMap,
    }),
  };
}

export function parseHolds(value: unknown): Hold[] {
  return list(value, "the list of holds").map(parseHold);
}

export function parseReleased(value: unknown): { readonly released: number; readonly remaining: number } {
  const counts = fields(value, "the reply");
  return { released: integer(counts, "released"), remaining: integer(counts, "remaining") };
}

const refusalFacts = {
  name: text,
  product: text,
  usedBy: text,
  held: integer,
  location: text,
  version: integer,
  totalMinor: integer,
  grandTotalMinor: integer,
  differenceMinor: integer,
  sale: text,
  why: text,
  cause: text,
};

const lineReasons: ReadonlySet<unknown> = new Set([
  "fulfillment-too-large",
  "order-fulfilled",
  "return-ambiguous",
]);

export function parseRefusal(value: unknown, status: number): Refused {
  const error = fields(value, `"error"`);
  return {
    kind: "refused",
    reason: text(error, "reason"),
    message: optionalText(error, "message") ?? "",
    status: optionalInteger(error, "code") ?? status,
    available: optionalInteger(error, "available"),
    priceMinor: optionalInteger(error, "priceMinor"),
    order: optionalInteger(error, "order"),
    secondsLeft: optionalInteger(error, "secondsLeft"),
    ...optionalFields(error, refusalFacts),
    ...(lineReasons.has(error.reason) &&
      optionalFields(error, { line: integer, fulfilled: integer, unfulfilled: integer })),
    ...(error.reason === "buyer-limit" && { limit: text(error, "limit") }),
  };
}

/** The result of one order in a batch. */
function parseBatchEntry(value: unknown): Placed | Refused {
  const entry = fields(value, "an answer of the batch");
  if ("error" in entry) return parseRefusal(entry.error, 400);
  return { kind: "placed", order: parseOrder(entry.data) };
}

export function parseBatch(value: unknown): (Placed | Refused)[] {
  return list(value, "the batch's answer").map(parseBatchEntry);
}

export function parseLeader(value: unknown): Leader {
  const leader = fields(value, "the leader");
  return {
    leader: text(leader, "leader"),
    id: integer(leader, "id"),
    port: optionalInteger(leader, "port"),
    term: optionalInteger(leader, "term"),
  };
}

function parseProcess(value: unknown): ClusterProcess {
  const facts = fields(value, "a process");
  return { ...facts, name: text(facts, "name"), role: text(facts, "role"), up: facts.up === true };
}

export function parseCluster(value: unknown): Cluster {
  const cluster = fields(value, "the cluster");
  return {
    ...cluster,
    market: text(cluster, "market"),
    leader: optionalText(cluster, "leader"),
    processes: list(cluster.processes, `"processes"`).map(parseProcess),
  };
}
