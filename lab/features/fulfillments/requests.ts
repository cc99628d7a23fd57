/**
 * Builds the HTTP request for each action (such as shipping, returning or refunding) of the simulated mail-order shop.
 */
import type { Clients } from "../../sim/market/clients.ts";
import { jsonRequest } from "../../sim/market/writes.ts";
import type { Request } from "../../sim/modules/http.ts";
import { type Action, badgeLine, type ParcelRow } from "./model-actions.ts";
import { basketGrandTotal } from "./model-cash.ts";

/** The lifetime of holds and waiting-list offers, in seconds. It is far longer than a simulated buyer takes to pay. */
const lifetimeSeconds = 1_800;

export function parcelImportRequest(rows: readonly ParcelRow[]): Request {
  const lines = rows.map(({ number, tracking, line }) => `${number},${tracking},${line},1`);
  const body = ["order,tracking,line,quantity", ...lines].join("\n");
  const answers = [...new Set(rows.map(({ number }) => `answer=parcel-${number}=further`))].join("&");
  return { method: "POST", url: `/to-ship/import?${answers}`, headers: { "content-type": "text/csv" }, body };
}

export function requestForAction(clients: Clients, action: Action): Request {
  const request = unconditionalRequest(clients, action);
  if (!("ifRevision" in action)) return request;
  return {
    ...request,
    body: JSON.stringify({ ...JSON.parse(request.body ?? "{}"), ifRevision: action.ifRevision }),
  };
}

function unconditionalRequest(clients: Clients, action: Action): Request {
  switch (action.kind) {
    case "order":
      return jsonRequest("POST", "/orders", action.basket);
    case "hold":
      return jsonRequest("POST", "/holds", {
        ...action.basket,
        adjustments: undefined,
        expiresIn: lifetimeSeconds,
      });
    case "pay":
      return jsonRequest("POST", `/holds/${action.hold}/confirm`, {
        adjustments: action.basket.adjustments,
        grandTotalMinor: basketGrandTotal(action.basket),
        ...(clients.schedule.chance(0.5) && { ifExpired: "retake", reference: `payment-${action.hold}` }),
      });
    case "wait":
      return jsonRequest("POST", "/waiting-list", {
        ...badgeLine,
        customer: action.customer,
        expiresIn: lifetimeSeconds,
      });
    case "deliver":
      return jsonRequest("PATCH", clients.itemPath(badgeLine.name), { location: "default", delta: 1 });
    case "count":
      return jsonRequest("PATCH", clients.itemPath(action.name), {
        location: action.location,
        onHand: action.onHand,
        expected: action.expected,
      });
    case "ship":
      return jsonRequest("POST", `/orders/${action.number}/fulfillments`, {
        lines: action.lines,
        location: action.location,
        tracking: action.tracking,
      });
    case "track":
      return jsonRequest("POST", `/orders/${action.number}/fulfillments/tracking`, {
        id: action.id,
        tracking: action.tracking,
      });
    case "undo":
      return jsonRequest("POST", `/orders/${action.number}/fulfillments/cancel`, { id: action.id });
    case "return":
      return jsonRequest("POST", `/orders/${action.number}/return`, { ...action.back, ...action.mark });
    case "exchange": {
      const { number, back, basket, offer } = action;
      return jsonRequest("POST", `/orders/${number}/exchange`, {
        ...back,
        return: back.lines,
        adjustments: [],
        ...basket,
        offer,
      });
    }
    case "refund":
      return jsonRequest("POST", `/orders/${action.number}/refunds`, {
        refundMinor: action.refundMinor,
        ...action.target,
        ...action.mark,
      });
    case "correct": {
      const { target, ...fields } = action.correction;
      const part = target && Object.keys(target).length === 0 ? { of: "order" } : target;
      return jsonRequest("POST", `/orders/${action.number}/refunds/correct`, {
        refundId: action.refundId,
        ...fields,
        ...part,
      });
    }
    case "cancel":
      return jsonRequest("POST", `/orders/${action.number}/cancel`, action.mark);
    case "edit":
      return jsonRequest("PATCH", `/orders/${action.number}`, { metadata: action.metadata });
  }
}
