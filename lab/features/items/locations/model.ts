/**
 * A sequential reference model of linked items: bundles, variants and locations (lab/check/linked-history.ts). Both
 * history checkers use it. It decides each request by the documented rules, and compares the whole answer: which units
 * a line took, which item a refusal names, and the stock that a read shows.
 *
 * If several refusals apply, the model accepts any of them. It cannot continue past a write whose outcome stays
 * unknown, so the simulated clients repeat each request until it is answered.
 */
import { isDeepStrictEqual } from "node:util";
import type { FeatureModel } from "../../../check/feature-model.ts";
import {
  type LinkedAnswer,
  type LinkedRequest,
  type RequestOf,
  showsLaterHold,
} from "../../../check/linked-history.ts";
import type { SequentialObject } from "../../../check/sequential-object.ts";
import { shortestSecondNs } from "../../holds/model.ts";
import { allocate } from "./model-allocation.ts";
import { decideHoldRequest, endHold, matchingHolds, storeHold } from "./model-baskets.ts";
import {
  addCounts,
  type Decision,
  expectedItemView,
  freeUnitsAt,
  heldUnitLocations,
  initialStock,
  pairKey,
  recordSale,
  type StockState,
  sellableUnits,
  sellingLocations,
  sliceLine,
  sum,
  unitsTakenByLines,
  withShelvedItems,
} from "./model-stock.ts";

interface DecisionContext {
  /** When the request was first sent. */
  readonly start: number;
  readonly told: LinkedAnswer;
  readonly maxQuantity: number;
}

export const model: FeatureModel = ({ header: { linked, rules } }) => {
  if (linked === undefined) return {};
  const { maxQuantity = Number.POSITIVE_INFINITY } = rules ?? {};
  const object: SequentialObject<StockState> = {
    name: "linked items",
    initial: initialStock(linked),
    has: (operation) => operation.linked !== undefined,
    step(stock, { operation, start }) {
      const { request, answer: told = {} } = operation.linked ?? {};
      if (request === undefined) return { state: stock };
      const { answers, stock: state = stock } = decide(stock, request, { start, told, maxQuantity });
      const matches = (answer: LinkedAnswer): boolean =>
        isDeepStrictEqual(normalizeAnswer(answer), normalizeAnswer(told)) || showsLaterHold(told, answer);
      if (answers.some(matches)) return { state: withShelvedItems(state) };
      return {
        get fault() {
          return `${request.kind} must be answered ${answers.map((each) => JSON.stringify(each)).join(" or ")}`;
        },
      };
    },
    unrequested: (stock, time) =>
      [...stock.holds].filter(([, { until }]) => until <= time).map(([id]) => endHold(stock, id, "expired")),
    keyOf: (stock) =>
      JSON.stringify(
        Object.values(stock).map((part) =>
          part instanceof Map ? [...part.keys()].sort().map((key) => [key, part.get(key)]) : part,
        ),
      ),
  };
  return { objects: [object] };
};

/**
 * Normalizes an answer for comparison. Two answers become equal if they have the same units at each price, however
 * these are grouped into lines.
 */
function normalizeAnswer({ lines = [], replayed: _, ...answer }: LinkedAnswer): object {
  const units = lines.flatMap((line) =>
    [["", line.quantity] as const, ...unitsTakenByLines([line])].map(
      ([taken, count]) => [pairKey(`${line.item} at ${line.priceMinor}`, taken), count] as const,
    ),
  );
  return { ...answer, lines: addCounts(new Map(), units) };
}

const successDecision = (stock: StockState, answer: LinkedAnswer = {}): Decision => ({
  answers: [answer],
  stock,
});

function decide(
  stock: StockState,
  request: LinkedRequest,
  { start, told, maxQuantity }: DecisionContext,
): Decision {
  switch (request.kind) {
    case "order":
    case "hold": {
      const taken = allocate(stock, request);
      if ("refusals" in taken) return { answers: taken.refusals };
      const { lines } = taken;
      if (request.kind === "order")
        return successDecision(recordSale(taken.stock, request.customer, lines, 1), { lines });
      const until = start + request.expiresIn * shortestSecondNs;
      return storeHold(taken.stock, told.hold ?? "", { ...request, lines, version: 1, until }, told);
    }
    case "change-hold":
    case "confirm":
    case "release":
    case "read-hold":
      return decideHoldRequest(stock, request, told);
    case "release-many": {
      const holds = matchingHolds(stock, request);
      const released = holds.reduce((before, id) => endHold(before, id, "released"), stock);
      return successDecision(released, { holds: holds.length });
    }
    case "read-holds":
      return successDecision(stock, { holds: matchingHolds(stock, request).length });
    case "cancel": {
      const free = addCounts(stock.free, unitsTakenByLines(request.lines));
      return successDecision({ ...recordSale(stock, request.customer, request.lines, -1), free });
    }
    case "return": {
      const { customer, line, quantity, restock, location } = request;
      const last = [sliceLine(line, line.quantity - quantity, line.quantity)];
      const isAside = stock.locations.some((each) => each.location === location && !each.sells);
      const target = (item: string) => (isAside || stock.shelved.has(item) ? location : undefined);
      const free = addCounts(stock.free, restock ? unitsTakenByLines(last, target) : []);
      return successDecision({ ...recordSale(stock, customer, last, -1), free });
    }
    case "restock": {
      const { item, location, delta } = request;
      const { answers, stock: after } = adjustStock(stock, [[item, 1]], [[location, delta]], maxQuantity);
      return after === undefined
        ? { answers: answers.map((refusal) => withHeldUnits(stock, request, refusal)) }
        : successDecision(after, { items: expectedItemView(after, item) });
    }
    case "transfer": {
      const lines = request.lines.map(({ item, quantity }) => [item, quantity] as const);
      const ends = [[request.from, -1] as const, [request.to, 1] as const];
      return adjustStock(stock, [...addCounts(new Map(), lines)], ends, maxQuantity);
    }
    case "edit":
      return editItem(stock, request);
    case "limit":
      return successDecision({ ...stock, limits: new Map(stock.limits).set(request.product, request) });
    case "add-location":
      return successDecision({ ...stock, locations: [...stock.locations, request] });
    case "read":
      return successDecision(stock, { items: expectedItemView(stock, request.item) });
    case "read-product": {
      const variants = [...stock.items.values()].filter(({ product }) => product === request.product);
      return successDecision(stock, { items: variants.flatMap(({ item }) => expectedItemView(stock, item)) });
    }
  }
}

type FactorsByName = readonly (readonly [name: string, factor: number])[];

/**
 * Changes the stock of each of `items` at each of `locations`. Both lists pair a name with a number, and the change is
 * the product of the two numbers. In a transfer, an item's number is the quantity, and a location's is -1 (source) or
 * +1 (destination). Either all changes apply or none.
 */
function adjustStock(
  stock: StockState,
  items: FactorsByName,
  locations: FactorsByName,
  maxQuantity: number,
): Decision {
  const selling = sum(locations.map(([at, factor]) => (sellingLocations(stock).includes(at) ? factor : 0)));
  const refusals = items.flatMap(([name, units]): LinkedAnswer[] => {
    if (stock.items.get(name)?.hasStock === false) return [{ reason: "no-own-stock", name }];
    const room = Math.max(
      0,
      maxQuantity - sellableUnits(stock, name) - heldUnitLocations(stock, name).length,
    );
    const lacking = locations.filter(([at, factor]) => freeUnitsAt(stock, name, at) + units * factor < 0);
    return [
      ...lacking.map(([at]) => ({
        reason: "insufficient-stock",
        name,
        available: freeUnitsAt(stock, name, at),
      })),
      ...(units * selling > room ? [{ reason: "max-quantity-exceeded", name, available: room }] : []),
    ];
  });
  if (refusals.length > 0) return { answers: refusals };
  const changes = items.flatMap(([name, units]) =>
    locations.map(([at, factor]) => [pairKey(name, at), units * factor] as const),
  );
  return successDecision({ ...stock, free: addCounts(stock.free, changes) });
}

/** A refused reduction names the location's held units, if the missing units can be among them. */
function withHeldUnits(
  stock: StockState,
  { item, location, delta }: RequestOf<"restock">,
  refusal: LinkedAnswer,
): LinkedAnswer {
  if (refusal.reason !== "insufficient-stock") return refusal;
  const held = heldUnitLocations(stock, item).filter((at) => at === location).length;
  return freeUnitsAt(stock, item, location) + held + delta >= 0 ? { ...refusal, held } : refusal;
}

/** Applies an edit of an item to the model. A bundle whose components are all removed gets a stock of its own. */
function editItem(stock: StockState, { kind: _, ...change }: RequestOf<"edit">): Decision {
  const before = stock.items.get(change.item);
  if (before === undefined) return { answers: [{ reason: "item-not-found" }] };
  const usesMore = Object.entries(change.uses ?? {}).some(
    ([pool, units]) => units > (before.uses[pool] ?? 0),
  );
  if (usesMore && heldUnitLocations(stock, change.item).length > 0)
    return { answers: [{ reason: "item-protected", name: change.item }] };
  const { product, hasStock, ...facts } = { ...before, ...change };
  const item = {
    ...facts,
    ...(product && { product }),
    hasStock: hasStock || Object.keys(facts.uses).length === 0,
  };
  const after = { ...stock, items: new Map(stock.items).set(change.item, item) };
  return successDecision(after, { items: expectedItemView(after, change.item) });
}
