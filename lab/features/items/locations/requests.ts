/**
 * Builds the simulated clients' requests about bundles, variants and locations. For each, it defines the HTTP request,
 * its record in the history, and how to parse the reply.
 */

import type { components } from "../../../../src/client/api.generated.ts";
import { assert } from "../../../../src/lib/assert.ts";
import type { Operation } from "../../../check/history.ts";
import type {
  Line,
  LinkedAnswer,
  LinkedRequest,
  ObservedLinkedItem,
  RequestOf,
} from "../../../check/linked-history.ts";
import type { Clients } from "../../../sim/market/clients.ts";
import { recordRead } from "../../../sim/market/reads.ts";
import { writeUntilAnswered } from "../../../sim/market/retried-write.ts";
import { jsonRequest, type Write } from "../../../sim/market/writes.ts";
import type { Request } from "../../../sim/modules/http.ts";
import { withoutPrices } from "../../holds/requests.ts";
import { sum } from "./model-stock.ts";

export type BundleOrLocationRead = RequestOf<"read" | "read-product" | "read-hold" | "read-holds">;
export type BundleOrLocationWrite = Exclude<LinkedRequest, BundleOrLocationRead>;

/**
 * Identifies the existing order or hold that a request refers to. For a return, `line` is the index of the returned
 * line.
 */
export interface RequestTarget {
  readonly number?: number | undefined;
  readonly lines?: readonly Line[];
  readonly line?: number;
}

type Api = components["schemas"];
type ItemWithFigures = Api["Item"] & { readonly unitsSold: number };

const namedLines = (lines: RequestOf<"order">["lines"]): readonly object[] =>
  lines.map(({ item: name, quantity }) => ({ name, quantity }));

function buildWriteRequest(
  clients: Clients,
  change: BundleOrLocationWrite,
  { number, line }: RequestTarget,
): Request {
  const { kind, ...fields } = change;
  switch (change.kind) {
    case "order":
    case "hold":
    case "transfer":
      return jsonRequest("POST", `/${kind}s`, { ...fields, lines: namedLines(change.lines) });
    case "change-hold":
      return jsonRequest("PATCH", `/holds/${change.hold}`, {
        lines: namedLines(change.lines),
        version: change.version,
      });
    case "confirm":
      return jsonRequest("POST", `/holds/${change.hold}/confirm`, { ...fields, hold: undefined });
    case "release":
      return jsonRequest("DELETE", `/holds/${change.hold}`, {});
    case "release-many":
      return jsonRequest("POST", "/holds/release", {
        customer: change.customer,
        name: change.item,
        ids: change.holds,
      });
    case "cancel":
      return jsonRequest("POST", `/orders/${number}/cancel`, {});
    case "return": {
      const { quantity, restock, location } = change;
      return jsonRequest("POST", `/orders/${number}/return`, {
        lines: [{ line, quantity }],
        restock,
        location,
      });
    }
    case "restock":
      return jsonRequest("PATCH", clients.itemPath(change.item), { ...fields, item: undefined });
    case "edit": {
      const uses = change.uses && Object.entries(change.uses).map(([name, units]) => ({ name, units }));
      const body = {
        ...fields,
        item: undefined,
        uses: uses?.length === 0 ? null : uses,
        force: uses && true,
      };
      return jsonRequest("PATCH", clients.itemPath(change.item), body);
    }
    case "limit":
      return jsonRequest("PATCH", `/product-groups/${change.product}`, { ...fields, product: undefined });
    case "add-location":
      return jsonRequest("POST", "/locations", { name: change.location, sells: change.sells });
  }
}

function buildReadUrl(clients: Clients, read: BundleOrLocationRead): string {
  switch (read.kind) {
    case "read":
      return clients.itemPath(read.item);
    case "read-product":
      return `${clients.itemPath("").slice(0, -1)}?product=${read.product}`;
    case "read-hold":
      return `/holds/${read.hold}`;
    case "read-holds":
      return read.item === undefined ? `/holds?customer=${read.customer}` : `/holds?name=${read.item}`;
  }
}

function parseLines({ lines, totalMinor }: Api["Hold"]): readonly Line[] {
  const total = sum(lines.map(({ quantity, priceMinor }) => quantity * priceMinor));
  assert(total === totalMinor, () => `lines that cost ${total} have a total of ${totalMinor}`);
  return lines.map(({ name: item, quantity, priceMinor, from, uses = [] }) => {
    const takes = [{ name: item, units: 1, from }, ...uses].flatMap(({ name, units, from: sources }) => {
      const all = sources ?? [{ location: "default", quantity: units * quantity }];
      const locations = all.flatMap((source) =>
        Array.from({ length: source.quantity }, () => source.location),
      );
      return locations.length === 0 ? [] : [[name, locations]];
    });
    return { item, quantity, priceMinor, takes: Object.fromEntries(takes) };
  });
}

function parseItemWithLinks(data: ItemWithFigures): ObservedLinkedItem {
  const { name: item, priceMinor, product, uses, quantity, held, unitsSold } = data;
  const own = uses === undefined ? quantity : (data.ownQuantity ?? 0);
  const { locations = [{ name: "default", quantity: own, held }] } = data;
  const counts = (field: "quantity" | "held") =>
    Object.fromEntries(
      locations.flatMap((place) => (place[field] === 0 ? [] : [[place.name, place[field]]])),
    );
  return {
    ...{ item, priceMinor, quantity, unitsSold, free: counts("quantity"), held: counts("held") },
    ...(product !== undefined && { product }),
    uses: Object.fromEntries((uses ?? []).map(({ name, units }) => [name, units])),
  };
}

function parseAnswer({ kind }: LinkedRequest, body: unknown): LinkedAnswer {
  // An order has the lines and the total of a hold.
  const data = body as Api["Hold"];
  switch (kind) {
    case "order":
    case "confirm":
      return { lines: parseLines(data) };
    case "hold":
    case "change-hold":
    case "release":
    case "read-hold": {
      const { id: hold, status: state, version } = data;
      return { hold, state, ...(state === "active" && { version, lines: parseLines(data) }) };
    }
    case "release-many":
      return { holds: (body as { readonly released: number }).released };
    case "read-holds":
      return { holds: (body as readonly unknown[]).length };
    case "restock":
    case "edit":
    case "read":
    case "read-product":
      return { items: ([body].flat() as readonly ItemWithFigures[]).map(parseItemWithLinks) };
    default:
      return {};
  }
}

function parseRefusal(error: unknown): LinkedAnswer {
  const { product, ...others } = error as { readonly product?: string };
  const facts = Object.entries({ ...others, ...(product !== undefined && { name: product }) });
  return Object.fromEntries(
    facts.filter(([fact]) => ["reason", "name", "available", "held", "version"].includes(fact)),
  );
}

/**
 * Returns the fields with which a write to bundles or locations is recorded in the history. Orders, confirmations and
 * cancellations are recorded as for ordinary items, so that the history checkers verify their order numbers.
 */
function historyFields(change: BundleOrLocationWrite, { number = -1, lines }: RequestTarget): Write["asked"] {
  if (change.kind === "order") return { op: "order", side: "buy", lines: change.lines };
  if (change.kind === "confirm")
    return { op: "confirm-hold", hold: change.hold, lines: withoutPrices(lines) };
  if (change.kind === "cancel") return { op: "cancel", side: "buy", number, lines: withoutPrices(lines) };
  return { op: "change-linked" };
}

/**
 * Sends a write, and repeats it until it is answered, because the reference model cannot continue past an unknown
 * outcome.
 */
export async function sendWriteUntilAnswered(
  clients: Clients,
  client: number,
  request: BundleOrLocationWrite,
  subject: RequestTarget = {},
): Promise<Operation> {
  const write: Write = {
    asked: { ...historyFields(request, subject), linked: { request } },
    request: buildWriteRequest(clients, request, subject),
    others: [jsonRequest("POST", "/orders", { name: "Hall", quantity: 1 })],
    told(data, replayed) {
      const answer = { ...parseAnswer(request, data), ...(replayed && { replayed }) };
      const isOrder = request.kind === "order" || request.kind === "confirm";
      const order = isOrder && { number: (data as Api["Order"]).number, lines: withoutPrices(answer.lines) };
      return { ...order, linked: { request, answer } };
    },
    refused: (error) => ({ linked: { request, answer: parseRefusal(error) } }),
  };
  const options = { client, write, key: clients.newIdempotencyKey(), isRequired: true };
  for (;;) {
    const answer = await writeUntilAnswered(clients, options);
    if (answer !== undefined) return answer;
  }
}

/** Sends a read. Resolves to `undefined` if there was no answer. */
export async function sendRead(
  clients: Clients,
  client: number,
  port: number,
  request: BundleOrLocationRead,
): Promise<(LinkedAnswer & { readonly position: number; readonly isHit: boolean }) | undefined> {
  let isHit = false;
  const read = await recordRead(
    clients,
    port,
    buildReadUrl(clients, request),
    { client, op: "read-linked" },
    (data, { headers }) => {
      isHit = headers.get("x-cache") === "hit";
      return { linked: { request, answer: parseAnswer(request, data) } };
    },
  );
  return read && { ...read.linked?.answer, position: read.position, isHit };
}
