/**
 * Builds the simulated clients' requests about holds. For each, it defines the HTTP request, its record in the history,
 * and how to parse the reply.
 */

import { parseHold } from "../../../src/client/parse.ts";
import type { HoldState, Operation, OrderedLine } from "../../check/history.ts";
import type { Clients } from "../../sim/market/clients.ts";
import type { OrderRequest } from "../../sim/market/order-requests.ts";
import { recordRead } from "../../sim/market/reads.ts";
import {
  jsonRequest,
  linesToHistoryFields,
  orderRequestBody,
  placedOrderFields,
  pricedLines,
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
      return { hold: made.id, ...pricedLines(made, lines) };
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
    told: (data) => pricedLines(parseHold(data), withoutPrices(held.lines)),
  };
}

export function releaseHoldWrite(held: PlacedHold): Write {
  const url = `/holds/${held.hold}`;
  return {
    asked: { op: "release-hold", ...historyFieldsFromHold(held) },
    request: jsonRequest("DELETE", url, {}),
    others: [jsonRequest("POST", `${url}/confirm`, {})],
    told: (data) => pricedLines(parseHold(data), withoutPrices(held.lines)),
  };
}

/** Builds the request that confirms a hold. `reference` replaces the hold's reference. */
export function confirmHoldWrite(held: PlacedHold, reference: string | undefined): Write {
  const url = `/holds/${held.hold}/confirm`;
  return {
    asked: { op: "confirm-hold", ...historyFieldsFromHold(held) },
    request: jsonRequest("POST", url, reference === undefined ? {} : { reference }),
    others: [jsonRequest("POST", url, { reference: "another" })],
    told: (data) => placedOrderFields(data, withoutPrices(held.lines), reference ?? held.reference),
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
    return { state: found.status as HoldState, ...pricedLines(found, withoutPrices(held.lines)) };
  });
  return read?.state;
}
