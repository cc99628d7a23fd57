/** A late payment needs no ticket if the sale has admitted its hold. Any other hold must not pass the queue. */
import type { RetakeCheck } from "../holds/payments.ts";
import { holdRules } from "../holds/requests.ts";
import { salesTaken } from "./gate.ts";
import { isPaused } from "./tables.ts";

export const newerQueuesFirst: RetakeCheck = (market, lines, hold) => {
  if (!holdRules.of(market).retakesOnlyAsHeld) return undefined;
  const sales = lines.flatMap(({ item }) => salesTaken(market, item));
  const passesQueue = sales.some(
    (sale) => !hold.marks?.sales?.includes(sale.id) && (isPaused(sale) || sale.hasQueue),
  );
  return passesQueue ? { reason: "not-admitted" } : undefined;
};
