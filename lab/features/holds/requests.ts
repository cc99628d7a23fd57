/**
 * Builds the simulated clients' requests about holds. For each, it defines the HTTP request, its record in the history,
 * and how to parse the reply.
 */

import { parseHold, parseOrder } from "../../../src/client/parse.ts";
import type { Hold, Order } from "../../../src/client/types.ts";
import { assert } from "../../../src/lib/assert.ts";
import type { HoldState, Operation, OrderedLine } from "../../check/history.ts";
import type { Clients } from "../../sim/market/clients.ts";
import type { OrderRequest } from "../../sim/market/order-requests.ts";
import { recordRead } from "../../sim/market/reads.ts";
import {
  jsonRequest,
  linesToHistoryFields,
  orderRequestBody,
  verifiedLines,
  type Write,
} from "../../sim/market/writes.ts";
import type { Request } from "../../sim/modules/http.ts";

/** A hold that a simulated client made, with what is needed to confirm or release it. */
export interface PlacedHold {
  readonly hold: string;
  readonly lines: readonly OrderedLine[];
  readonly reference: string | undefined;
}

export const withoutPrices = (lines: readonly OrderedLine[] = []): OrderedLine[] =>
  lines.map(({ item, quantity }) => ({ item, quantity }));

/**
 * Returns the items, quantities and prices in a reply, for the history. Asserts that the items and quantities are those
 * that were requested.
 */
function historyFieldsFromReply(
  answer: Order | Hold,
  asked: readonly OrderedLine[],
): ReturnType<typeof linesToHistoryFields> {
  const shown = verifiedLines(answer);
  const isSame = JSON.stringify(withoutPrices(shown)) === JSON.stringify(withoutPrices(asked));
  assert(isSame, () => `a hold of ${JSON.stringify(asked)} is shown with ${JSON.stringify(shown)}`);
  return linesToHistoryFields(asked.map((line, i) => ({ ...line, ...shown[i] })));
}

export function placeHoldWrite(order: OrderRequest, expiresIn: number): Write {
  const request = (seconds: number): Request =>
    jsonRequest("POST", "/holds", { ...orderRequestBody(order), expiresIn: seconds });
  const lines = order.lines.map(({ by: _, ...line }) => line);
  return {
    asked: { op: "hold", ...linesToHistoryFields(lines), expiresIn },
    request: request(expiresIn),
    others: [request(expiresIn + 1), jsonRequest("POST", "/orders", orderRequestBody(order))],
    told: (data) => {
      const made = parseHold(data);
      return { hold: made.id, ...historyFieldsFromReply(made, lines) };
    },
  };
}

const historyFieldsFromHold = ({
  hold: id,
  lines,
}: PlacedHold): Pick<Operation, "hold" | "item" | "quantity" | "lines"> => ({
  hold: id,
  ...linesToHistoryFields(withoutPrices(lines)),
});

export function extendHoldWrite(held: PlacedHold, expiresIn: number): Write {
  const url = `/holds/${held.hold}`;
  return {
    asked: { op: "extend-hold", ...historyFieldsFromHold(held), expiresIn },
    request: jsonRequest("PATCH", url, { expiresIn }),
    others: [jsonRequest("PATCH", url, { expiresIn: expiresIn + 1 }), jsonRequest("DELETE", url, {})],
    told: (data) => historyFieldsFromReply(parseHold(data), withoutPrices(held.lines)),
  };
}

export function releaseHoldWrite(held: PlacedHold): Write {
  const url = `/holds/${held.hold}`;
  return {
    asked: { op: "release-hold", ...historyFieldsFromHold(held) },
    request: jsonRequest("DELETE", url, {}),
    others: [jsonRequest("POST", `${url}/confirm`, {})],
    told: (data) => historyFieldsFromReply(parseHold(data), withoutPrices(held.lines)),
  };
}

/** Builds the request that confirms a hold. `reference` replaces the hold's reference. */
export function confirmHoldWrite(held: PlacedHold, reference: string | undefined): Write {
  const url = `/holds/${held.hold}/confirm`;
  return {
    asked: { op: "confirm-hold", ...historyFieldsFromHold(held) },
    request: jsonRequest("POST", url, reference === undefined ? {} : { reference }),
    others: [jsonRequest("POST", url, { reference: "another" })],
    told: (data) => {
      const order = parseOrder(data);
      const expected = reference ?? held.reference;
      assert(
        order.reference === expected,
        () => `order ${order.number} has the reference ${order.reference}`,
      );
      return { number: order.number, ...historyFieldsFromReply(order, withoutPrices(held.lines)) };
    },
  };
}

/**
 * Reads a hold, and records the read in the history. Resolves to the hold's state, or to `undefined` if there was no
 * answer.
 */
export async function queryHold(
  clients: Clients,
  client: number,
  held: PlacedHold,
): Promise<HoldState | undefined> {
  const [port, asked] = [
    clients.schedule.pick(clients.ports),
    { client, op: "query-hold", hold: held.hold } as const,
  ];
  const read = await recordRead(clients, port, `/holds/${held.hold}`, asked, (data) => {
    const found = parseHold(data);
    return { state: found.status as HoldState, ...historyFieldsFromReply(found, withoutPrices(held.lines)) };
  });
  return read?.state;
}
