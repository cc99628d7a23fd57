/**
 * The read requests of simulated clients. Each function sends a read, checks the reply, and records it in the history.
 */

import { parseBody, parseItem, parseItems, parseOrder } from "../../../src/client/parse.ts";
import { assert } from "../../../src/lib/assert.ts";
import type { Operation } from "../../check/history.ts";
import type { Reply } from "../world/http-client.ts";
import type { Clients } from "./clients.ts";
import type { KnownItem } from "./order-requests.ts";
import { replyPosition } from "./retried-write.ts";
import { okBody } from "./until-answered.ts";
import { linesToHistoryFields, mutableItemFields, verifiedLines } from "./writes.ts";

/** The share of item reads that ask for a minimum log position with `?atLeast=`. */
const minimumPositionChance = 0.1;
const byIdChance = 0.2;
/** Share of lists that filter by the SKU. */
const bySkuChance = 0.2;
const searchChance = 0.5;

/** Sends a GET request. Resolves to `undefined` if there was no answer; such reads are not recorded. */
export async function sendGet(clients: Clients, port: number, url: string): Promise<Reply | undefined> {
  const outcome = await clients.request(port, { method: "GET", url });
  if (outcome.kind !== "reply") clients.coverage.reached("a read was not answered");
  return outcome.kind !== "reply" || outcome.status === 503 ? undefined : outcome;
}

/**
 * Sends a read, and records it with the facts that `factsOf` finds in the reply's data. Only a query of an order may get
 * a 404. Resolves to the operation, or to `undefined` if there was no answer.
 */
export async function recordRead(
  clients: Clients,
  port: number,
  url: string,
  asked: Pick<Operation, "client" | "op" | "item" | "number" | "hold">,
  factsOf: (data: unknown, reply: Reply) => Partial<Operation>,
): Promise<(Operation & { readonly position: number }) | undefined> {
  const start = clients.http.nowNs;
  const reply = await sendGet(clients, port, url);
  if (reply === undefined) return undefined;
  const { status, body } = reply;
  if (status !== 404 || asked.op !== "query") okBody(reply, url);
  const facts = status === 200 ? factsOf(parseBody(body).data, reply) : {};
  const operation = {
    ...facts,
    ...asked,
    start,
    end: clients.http.nowNs,
    status,
    position: replyPosition(reply),
  };
  clients.record(operation);
  return operation;
}

/**
 * Reads an item, and records the read. Resolves to the log position in the reply, or to `undefined` if there was no
 * answer.
 */
export async function readItem(
  clients: Clients,
  client: number,
  port: number,
  item: string,
): Promise<number | undefined> {
  const { schedule, coverage } = clients;
  const known = schedule.chance(minimumPositionChance) ? clients.lastChangePosition(item) : undefined;
  const { id } = clients.items.byName(item);
  const path = clients.itemPath(schedule.chance(byIdChance) ? String(id) : item);
  const url = `${path}${known === undefined ? "" : `?atLeast=${known}`}`;
  const read = await recordRead(clients, port, url, { client, op: "read", item }, (data, { headers }) => {
    const cache = headers.get("x-cache");
    if (cache === "hit") coverage.reached("a read was a hit");
    else coverage.reached(cache === "miss" ? "a read was a miss" : "a read went past the cache");
    if (known !== undefined) coverage.reached("a reader asked for at least what was known");
    const found = parseItem(data);
    assert(found.name === item && found.id === id, () => `GET ${url} shows ${found.name}`);
    return { value: mutableItemFields(found) };
  });
  return read?.position;
}

/**
 * Reads an item with `consistency=stale` and `atLeast`, and asserts that the reply is at least that new. The read is
 * not recorded, because a history contains only linearizable reads.
 */
export async function readStaleItem(clients: Clients, port: number, item: string): Promise<void> {
  const known = clients.lastChangePosition(item);
  if (known === undefined) return;
  const reply = await sendGet(clients, port, `${clients.itemPath(item)}?consistency=stale&atLeast=${known}`);
  if (reply === undefined) return;
  clients.coverage.reached("a last known value was shown");
  okBody(reply, `the last known ${item}`);
  assert(replyPosition(reply) >= known, () => `${item} as at ${replyPosition(reply)}, not at least ${known}`);
}

/** List all items, search by a part of a name, or filter by a SKU. */
export async function readList(clients: Clients, client: number, port: number): Promise<void> {
  const { schedule, items } = clients;
  const one = schedule.pick(items.all);
  if (one.sku !== undefined && schedule.chance(bySkuChance))
    await listItems(clients, client, port, `?sku=${encodeURIComponent(one.sku)}`, [one]);
  else if (schedule.chance(searchChance)) await searchItems(clients, client, port, one.name);
  else await listItems(clients, client, port, "", [...items.all]);
}

/**
 * Searches for a random substring of an item's name, and checks the results. Resolves to true, or to `undefined` if
 * there was no answer.
 */
export async function searchItems(
  clients: Clients,
  client: number,
  port: number,
  name: string,
): Promise<true | undefined> {
  const { schedule, coverage, items } = clients;
  const start = schedule.between(0, name.length - 1);
  const part = name.slice(start, start + schedule.between(1, name.length)).toLowerCase();
  const hasPart = (item: string): boolean => item.toLowerCase().includes(part);
  const known = items.all.filter((item) => hasPart(item.name));
  const found = await listItems(clients, client, port, `?q=${part}`, known);
  if (found === undefined) return undefined;
  coverage.reached("items were searched");
  for (const item of found) assert(hasPart(item), () => `a search for ${part} finds ${item}`);
  return true;
}

/**
 * Lists items with `query`, records the read, and resolves to the listed names. Asserts that the list contains all
 * `known` items.
 */
async function listItems(
  clients: Clients,
  client: number,
  port: number,
  query: string,
  known: readonly KnownItem[],
): Promise<readonly string[] | undefined> {
  const url = clients.itemPath("").slice(0, -1) + query;
  const read = await recordRead(clients, port, url, { client, op: "list" }, (data) => ({
    rows: parseItems(data).map((item) => ({ item: item.name, ...mutableItemFields(item) })),
  }));
  const names = read?.rows?.map(({ item }) => item);
  for (const { name } of known) assert(names?.includes(name) ?? true, () => `a list lacks ${name}`);
  return names;
}

/** Read an order. Resolves with whether it exists; `undefined` if there was no answer. */
export async function readOrder(
  clients: Clients,
  client: number,
  port: number,
  number: number,
): Promise<boolean | undefined> {
  const read = await recordRead(
    clients,
    port,
    `/orders/${number}`,
    { client, op: "query", number },
    (data) => {
      const order = parseOrder(data);
      const cancelled = order.status === "cancelled";
      if (cancelled) clients.coverage.reached("an order was shown as cancelled");
      return { side: order.side, ...linesToHistoryFields(verifiedLines(order)), cancelled };
    },
  );
  return read && read.status === 200;
}
