/** How a hold's lines change, and how a hold ends. Part of the reference model of bundles, variants and locations. */
import type { Line, LinkedAnswer, RequestOf } from "../../../check/linked-history.ts";
import { allocate } from "./model-allocation.ts";
import {
  addCounts,
  type Decision,
  type ModelHold,
  recordSale,
  type StockState,
  sliceLine,
  sum,
  unitLocationsInLine,
  unitsTakenByLines,
} from "./model-stock.ts";

const expectedHoldAnswer = (id: string, { version, lines }: ModelHold): LinkedAnswer => {
  return { hold: id, state: "active", version, lines };
};

/**
 * Stores a hold in the reference model. The hold's lines are copied from the real market's answer, `told`, because the
 * model cannot predict them: there are several valid ways to group the same units into lines.
 */
export function storeHold(stock: StockState, id: string, hold: ModelHold, told: LinkedAnswer): Decision {
  const lines = (told.version === hold.version && told.lines) || hold.lines;
  const holds = new Map(stock.holds).set(id, { ...hold, lines });
  return { answers: [expectedHoldAnswer(id, hold)], stock: { ...stock, holds } };
}

/** Removes a hold from the model's state, and returns the units of the lines `freed` to the free stock. */
function withoutHold(stock: StockState, id: string, freed: readonly Line[]): StockState {
  const holds = new Map(stock.holds);
  holds.delete(id);
  return { ...stock, holds, free: addCounts(stock.free, unitsTakenByLines(freed)) };
}

export function endHold(
  stock: StockState,
  id: string,
  how: "confirmed" | "released" | "expired",
): StockState {
  const { customer = "", lines = [] } = stock.holds.get(id) ?? {};
  const ended = {
    ...withoutHold(stock, id, how === "confirmed" ? [] : lines),
    ended: new Map(stock.ended).set(id, how),
  };
  return how === "confirmed" ? recordSale(ended, customer, lines, 1) : ended;
}

export function matchingHolds(
  stock: StockState,
  { customer, item, holds }: Omit<RequestOf<"read-holds">, "kind">,
): readonly string[] {
  return [...stock.holds]
    .filter(([id, hold]) => (holds?.includes(id) ?? true) && (customer ?? hold.customer) === hold.customer)
    .filter(
      ([, { lines }]) =>
        item === undefined || lines.some((line) => unitLocationsInLine(line, item).length > 0),
    )
    .map(([id]) => id);
}

export function decideHoldRequest(
  stock: StockState,
  request: RequestOf<"change-hold" | "confirm" | "release" | "read-hold">,
  told: LinkedAnswer,
): Decision {
  const { hold: id } = request;
  const hold = stock.holds.get(id);
  if (hold === undefined) {
    const state = stock.ended.get(id) ?? "not-found";
    return { answers: [request.kind === "read-hold" ? { hold: id, state } : { reason: `hold-${state}` }] };
  }
  const changed = { answers: [{ reason: "hold-changed", version: hold.version }] };
  switch (request.kind) {
    case "read-hold":
      return { answers: [expectedHoldAnswer(id, hold)] };
    case "release":
      return { answers: [{ hold: id, state: "released" }], stock: endHold(stock, id, "released") };
    case "confirm": {
      const total = sum(hold.lines.map(({ quantity, priceMinor }) => quantity * priceMinor));
      const { version = 1, totalMinor = total } = request;
      if (version !== hold.version || totalMinor !== total) return changed;
      return { answers: [{ lines: hold.lines }], stock: endHold(stock, id, "confirmed") };
    }
    case "change-hold":
      return (request.version ?? hold.version) === hold.version
        ? changeLines(stock, request, hold, told)
        : changed;
  }
}

/**
 * Changes a hold's lines. Units that remain in the hold keep their locations. Added units are allocated as if the
 * removed ones were already back in stock.
 */
function changeLines(
  stock: StockState,
  request: RequestOf<"change-hold">,
  hold: ModelHold,
  told: LinkedAnswer,
): Decision {
  const dropped = hold.lines.flatMap((line) =>
    Array.from({ length: line.quantity }, (_, i) => sliceLine(line, i, i + 1)),
  );
  const kept: Line[] = [];
  const wanted = request.lines.flatMap(({ item, quantity }) => {
    const staying = dropped.filter((unit) => unit.item === item).slice(0, quantity);
    for (const unit of staying) kept.push(...dropped.splice(dropped.indexOf(unit), 1));
    return staying.length === quantity ? [] : [{ item, quantity: quantity - staying.length }];
  });
  if (wanted.length + dropped.length === 0) return { answers: [expectedHoldAnswer(request.hold, hold)] };
  const shelves = kept
    .flatMap(({ takes }) => Object.entries(takes))
    .filter(([item]) => stock.shelved.has(item));
  const [place] = hold.split === false ? shelves.flatMap(([, locations]) => locations) : [];
  const purchase = { ...hold, lines: wanted, ...(place !== undefined && { from: [place] }) };
  const added = allocate(withoutHold(stock, request.hold, dropped), purchase, kept);
  if ("refusals" in added) return { answers: added.refusals };
  const lines = [...kept, ...added.lines];
  return storeHold(added.stock, request.hold, { ...hold, lines, version: hold.version + 1 }, told);
}
