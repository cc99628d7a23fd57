/**
 * Checks that reads of the simulation's low-stock items are linearizable. A read must show the stock at the log
 * position in its reply. If any client had seen a later position before the read began, the read must also match the
 * stock at that later position.
 */
import { scarceItems } from "./model-goods.ts";
import type { LowStockItemsModel, ReplayChecker } from "./model-market.ts";
import { assertRule, callsOfKind, type Recording } from "./model-recording.ts";

export function createReadChecker(market: LowStockItemsModel, { calls }: Recording): ReplayChecker {
  /** For each item, the positions at which its available quantity changed, with the new quantity. */
  const pasts = new Map(
    Object.keys(scarceItems).map((name) => [name, [{ position: 0, units: market.availableUnits(name) }]]),
  );
  return {
    after({ position, changes }) {
      for (const [name, past] of changes.length === 0 ? [] : pasts) {
        const units = market.availableUnits(name);
        if (units !== past.at(-1)?.units) past.push({ position, units });
      }
    },
    end() {
      // `calls` is sorted by end time, so a running maximum gives the newest position seen at each time.
      let newest = 0;
      const seen = calls.map(({ end, position = 0 }) => {
        newest = Math.max(newest, position);
        return { end, position: newest };
      });
      for (const read of callsOfKind(calls, "read")) {
        const { asked, data, start, position = 0 } = read;
        const floor = seen.findLast(({ end }) => end <= start)?.position ?? 0;
        for (const at of [position, Math.max(position, floor)]) {
          const { units } = pasts.get(asked.name)?.findLast((state) => state.position <= at) ?? {};
          assertRule(
            data?.quantity === units,
            `a read of ${asked.name} lacks the ${units} units of position ${at}`,
            read,
          );
        }
      }
    },
  };
}
