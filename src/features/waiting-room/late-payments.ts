/** A late payment needs no ticket if its hold was made during the sale. An older hold must not pass the queue. */
import type { RetakeCheck } from "../holds/payments.ts";
import { holdRules } from "../holds/requests.ts";
import { countedAt } from "../holds/tables.ts";
import { salesTaken } from "./gate.ts";
import { isPaused } from "./tables.ts";

export const newerQueuesFirst: RetakeCheck = (market, lines, hold) => {
  if (!holdRules.of(market).retakesOnlyAsHeld) return undefined;
  const sales = lines.flatMap(({ item }) => salesTaken(market, item));
  const passesQueue = sales.some((sale) => sale.id > countedAt(hold) && (isPaused(sale) || sale.hasQueue));
  return passesQueue ? { reason: "not-admitted" } : undefined;
};
