/**
 * Makes simulated shoppers cancel orders and send batches of orders. Single orders are not defined here: every
 * simulated run has them (lab/sim/market).
 */

import { parseOrder } from "../../../src/client/parse.ts";
import { assert } from "../../../src/lib/assert.ts";
import type { Operation } from "../../check/history.ts";
import type { Clients } from "../../sim/market/clients.ts";
import { drawOrderRequest } from "../../sim/market/order-requests.ts";
import { readOrder } from "../../sim/market/reads.ts";
import { writeWithNewKey } from "../../sim/market/retried-write.ts";
import type { Simulation } from "../../sim/market/simulated-feature.ts";
import { jsonRequest, linePrice, verifiedLines, type Write } from "../../sim/market/writes.ts";
import type { Request } from "../../sim/modules/http.ts";
import { batchSituations, sendBatchUntilDecided } from "./retried-batch.ts";

const situationsToCover = [
  ...batchSituations,
  "an order had two lines of one item",
  "an order was refused for its price",
  "an order was refused for want of room, or for its size",
  "an order was cancelled",
  "an order with two lines of one item was cancelled",
  "a cancellation came too late",
  "the units of a sale that was to be cancelled were gone",
] as const;
type Situation = (typeof situationsToCover)[number];

/** How many of the newest orders are candidates when a simulated shopper cancels one. */
const rememberedOrdersMax = 100;
/**
 * Upper bounds for the number of orders in a batch. A large batch takes several log entries, so the leader may change
 * in the middle of it.
 */
const batchSizeLimits = [6, 30] as const;

/** An acknowledged order, in the form in which the simulation's history records it. */
type PlacedOrder = Pick<Operation, "item" | "side" | "quantity" | "lines"> & {
  readonly number: number;
};

export const simulation: Simulation<Situation> = {
  situations: situationsToCover,
  join(scene) {
    const { clients, reached } = scene;
    const { schedule } = clients;
    const placed: PlacedOrder[] = [];
    const cancel = (client: number): void => {
      if (placed.length === 0) return;
      const order = schedule.pick(placed);
      // Sometimes two clients cancel the same order at the same time, and one of them must be refused.
      for (let i = schedule.chance(0.2) ? 2 : 1; i > 0; i--) void cancelAndRead(clients, client, order);
    };
    const sendBatch = (client: number): void => {
      const length = schedule.between(2, schedule.pick(batchSizeLimits));
      const orderRequests = Array.from({ length }, () => drawOrderRequest(schedule, clients.items));
      void sendBatchUntilDecided(scene, client, orderRequests, clients.newIdempotencyKey());
    };
    return {
      actions: [
        { rank: 1, chance: 0.12, run: cancel },
        { rank: 5, chance: 0.03, run: sendBatch },
      ],
      answered(operation) {
        const situation = situationReachedBy(operation);
        if (situation !== undefined) reached(situation);
      },
      takeOrder({ number, side = "buy", item, quantity, lines }) {
        placed.push({
          side,
          number,
          ...(lines === undefined ? { item, quantity } : { lines }),
        } as PlacedOrder);
        if (placed.length > rememberedOrdersMax) placed.shift();
        return true;
      },
    };
  },
};

/** Reads the order at every front-end as soon as it is cancelled, while some replicas may still lack the cancellation. */
async function cancelAndRead(clients: Clients, client: number, order: PlacedOrder): Promise<void> {
  const answer = await writeWithNewKey(clients, client, cancelOrderWrite(order));
  if (answer?.status !== 200 || clients.isStopped) return;
  for (const port of clients.ports) void readOrder(clients, client, port, order.number);
}

function cancelOrderWrite(placed: PlacedOrder): Write {
  const request = (number: number): Request => jsonRequest("POST", `/orders/${number}/cancel`, {});
  return {
    asked: { op: "cancel", ...placed },
    request: request(placed.number),
    others: [request(placed.number + 1)],
    told: (data) => {
      const cancelled = parseOrder(data);
      const { number, status } = cancelled;
      assert(number === placed.number && status === "cancelled", () => `order ${number} is ${status}`);
      const lines = verifiedLines(cancelled);
      return placed.lines === undefined ? { value: linePrice(lines[0]) } : { lines };
    },
  };
}

function situationReachedBy({ op, status, reason, lines = [] }: Operation): Situation | undefined {
  const isDoubled = new Set(lines.map(({ item }) => item)).size < lines.length;
  if (op === "cancel") {
    if (status === 200)
      return isDoubled ? "an order with two lines of one item was cancelled" : "an order was cancelled";
    if (reason === "already-cancelled") return "a cancellation came too late";
    return reason === "insufficient-stock"
      ? "the units of a sale that was to be cancelled were gone"
      : undefined;
  }
  if (op !== "order") return undefined;
  if (reason === "price-changed") return "an order was refused for its price";
  if (reason === "max-quantity-exceeded") return "an order was refused for want of room, or for its size";
  return status === 200 && isDoubled ? "an order had two lines of one item" : undefined;
}
