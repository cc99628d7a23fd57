/**
 * Makes simulated shoppers return units of some orders, at most once per order. The shoppers never cancel those orders,
 * because checking such a cancellation would require recording how many units the order had left.
 */

import { parseOrder } from "../../../../src/client/parse.ts";
import { assert } from "../../../../src/lib/assert.ts";
import { writeWithNewKey } from "../../../sim/market/retried-write.ts";
import type { Simulation } from "../../../sim/market/simulated-feature.ts";
import { jsonRequest, type Write } from "../../../sim/market/writes.ts";
import type { Request } from "../../../sim/modules/http.ts";

/** The share of single-item purchases that are set aside for a later return. */
const returnableShare = 0.1;

export const simulation: Simulation<"units of an order were returned"> = {
  situations: ["units of an order were returned"],
  join({ clients, reached }) {
    const { schedule } = clients;
    const returnable: { readonly number: number; readonly item: string; readonly quantity: number }[] = [];
    const giveBack = (client: number): void => {
      const order = returnable.shift();
      if (order === undefined) return;
      const units = schedule.between(1, order.quantity);
      void writeWithNewKey(clients, client, returnUnitsWrite(order.item, order.number, units));
    };
    return {
      actions: [{ rank: 2, chance: 0.04, run: giveBack }],
      answered({ op, status }) {
        if (op === "return" && status === 200) reached("units of an order were returned");
      },
      takeOrder({ number, side, item, quantity }) {
        if (side !== "buy" || item === undefined || quantity === undefined) return false;
        const isTaken = schedule.chance(returnableShare);
        if (isTaken) returnable.push({ number, item, quantity });
        return isTaken;
      },
    };
  },
};

/** Builds the request that returns `quantity` units of the single-item order `number`. */
function returnUnitsWrite(item: string, number: number, quantity: number): Write {
  const request = (units: number): Request =>
    jsonRequest("POST", `/orders/${number}/return`, { lines: [{ line: 0, quantity: units }] });
  return {
    asked: { op: "return", item, quantity },
    request: request(quantity),
    others: [request(quantity + 1)],
    told: (data) => {
      const { returns } = parseOrder(data);
      const units = returns.flatMap(({ lines }) => lines.map((line) => line.quantity));
      assert(units.join() === `${quantity}`, () => `order ${number} has the returns ${units}`);
      return {};
    },
  };
}
