/**
 * Parses the bodies of replies to typed values. Throws `MalformedReply` if a body does not conform to the public API;
 * ignores unknown fields. Whatever a schema of the API describes is parsed by generated code (scripts/api-parsers.ts).
 */

import { isBazaarError } from "./bazaar-error.ts";
import {
  each,
  entryOf,
  type FieldParser,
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
  type Parser,
  text,
  textMap,
} from "./fields.ts";
import * as generated from "./parsers.generated.ts";
import type { LiveStock, SaleState } from "./sale-types.ts";
import type { Cluster, ClusterProcess, Hold, Item, Leader, Order, Placed, Refused } from "./types.ts";

/** Parses a reply's JSON body, which is `{"data": …}` or `{"error": …}`. */
export function parseBody(body: string): Fields {
  let value: unknown;
  try {
    value = JSON.parse(body);
  } catch {
    // The parser's own error quotes the body, which may contain a secret.
    throw new MalformedReply("the body is not JSON");
  }
  return fields(value, "the body");
}

/** Returns the `reason` of an error, or `undefined` for any other body, such as a proxy's error page. */
export function reasonIn(body: string): string | undefined {
  try {
    return text(fields(parseBody(body).error, `"error"`), "reason");
  } catch (error) {
    if (!(error instanceof MalformedReply)) throw error;
    return undefined;
  }
}

/** Whether a body is an error in Bazaar's format, for this status. */
export function hasBazaarError(body: string, status: number): boolean {
  return reasonIn(body) !== undefined && isBazaarError(parseBody(body).error, status);
}

export const parseItem: Parser<Item> = generated.parseItem;

export function parseItems(value: unknown): Item[] {
  return list(value, "the list of items").map(parseItem);
}

export const parseOrder: Parser<Order> = generated.parseOrder;

export function parseForgotten(value: unknown): {
  readonly orders: number;
  readonly unshipped?: readonly number[];
  readonly next: string | undefined;
} {
  const forgotten = fields(value, "the reply");
  return {
    orders: integer(forgotten, "orders"),
    ...optionalFields(forgotten, { unshipped: each(integer) }),
    next: optionalText(forgotten, "next"),
  };
}

export const parseHold: Parser<Hold> = generated.parseHold;

/**
 * Parsers for the optional fields of a refusal. They are applied whatever the reason, so that a newer service's unknown
 * refusals keep these fields too.
 */
const commonRefusalFieldParsers = {
  plainMessage: text,
  name: text,
  product: text,
  usedBy: text,
  held: integer,
  location: text,
  version: integer,
  totalMinor: integer,
  sale: text,
  why: text,
  cause: text,
};

export function parseRefusal(value: unknown, status: number): Refused {
  const error = fields(value, `"error"`);
  const reason = text(error, "reason");
  const details = entryOf<{ parsers: Record<string, FieldParser<unknown>> }>(
    generated.refusalDetails,
    reason,
  );
  return {
    kind: "refused",
    reason,
    message: optionalText(error, "message") ?? "",
    status: optionalInteger(error, "code") ?? status,
    available: optionalInteger(error, "available"),
    priceMinor: optionalInteger(error, "priceMinor"),
    order: optionalInteger(error, "order"),
    secondsLeft: optionalInteger(error, "secondsLeft"),
    ...optionalFields(error, commonRefusalFieldParsers),
    ...(details && optionalFields(error, details.parsers)),
  };
}

/** Parses the result of one order in a batch. */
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

export function parseSaleState(value: unknown): SaleState {
  const sale = fields(value, "a sale");
  return {
    ...generated.parseSale(sale),
    available: integer(sale, "available"),
    held: integer(sale, "held"),
    waiting: integer(sale, "waiting"),
  };
}

const parseLiveItems = listOf((item) => ({
  name: text(item, "name"),
  available: integer(item, "available"),
  held: integer(item, "held"),
  ...optionalFields(item, { options: textMap }),
}));

export function parseLiveStock(event: Fields): LiveStock {
  return { items: parseLiveItems(event, "items"), ...optionalFields(event, { stale: flag }) };
}
