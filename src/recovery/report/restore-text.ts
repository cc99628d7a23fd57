/** Reports the result of a restore: what the restored state has, what was lost, and what that means for clients. */

import { accessTable, apiKeysTable, defaultAccess } from "../../features/access/tables.ts";
import { salesTable } from "../../features/waiting-room/tables.ts";
import type { MarketState } from "../../market/state/state.ts";
import { countOrdersInState } from "../../market/state/state-checks.ts";
import { rowsIn } from "../../market/tables/table.ts";
import type { Restoration } from "../../protocol/restoration.ts";
import type { MarketOrigin } from "../../storage/backup/metadata.ts";

function describeAccessMode(state: MarketState): string {
  const [{ kind } = defaultAccess] = rowsIn(state, accessTable);
  const keys = rowsIn(state, apiKeysTable).filter(({ status }) => status !== "revoked").length;
  if (keys === 0) return kind;
  const counted = keys === 1 ? "1 key waits" : `${keys} keys wait`;
  return `${kind}; after a restore, ${counted} for \`key resume ID\``;
}

/**
 * Returns a warning if the restored market is open and has no BAZAAR_TOKEN. This can surprise the operator: a restore
 * loses any token or access mode that was set after the backup.
 */
export function protectionWarning({ tokenHash }: MarketOrigin, state: MarketState): string | undefined {
  const [{ kind } = defaultAccess] = rowsIn(state, accessTable);
  if (kind !== "open" || tokenHash !== undefined) return undefined;
  return "The restored market has no protection: its access is open, and it has no BAZAAR_TOKEN. Unless you start it with that variable or with --access shop, anybody who reaches it through a proxy or from this machine can change items and cancel orders.";
}

function pausedSalesLine(state: MarketState): string {
  const names = rowsIn(state, salesTable).flatMap((sale) => (sale.state === "ended" ? [] : [sale.name]));
  if (names.length === 0) return "";
  return `sales       ${names.join(", ")}; after a restore, paused until \`sale resume NAME\`\n`;
}

/** Summarises a restored state. `time` is a preformatted line about the time of that state. */
export function describeState(
  origin: MarketOrigin,
  state: MarketState,
  time: string,
  cancellations?: number,
): string {
  const { position, rules } = state.counters;
  const cancelled = cancellations === undefined ? "" : `, ${cancellations} cancelled`;
  return (
    `market      ${origin.market}: ${state.items.length} items, ${countOrdersInState(state)} orders${cancelled}\n` +
    `access      ${describeAccessMode(state)}\n` +
    pausedSalesLine(state) +
    time +
    `position    ${position}, rules ${rules}\n` +
    `cluster     ${origin.cluster}\n`
  );
}

/**
 * Returns a summary line that counts, by kind, the commands kept from after the restore point. `kinds` has one element
 * per command.
 */
export function preservedCommandsLine(kinds: readonly string[]): string {
  const counted = Array.from(
    // Leave out "skip-orders" commands: `printLosses` explains the skipped order numbers.
    Map.groupBy(
      kinds.filter((kind) => kind !== "skip-orders"),
      (kind) => kind,
    ),
    ([kind, { length }]) => `${length} × ${kind}`,
  );
  return counted.length === 0 ? "" : `kept        from later times: ${counted.join(", ")}\n`;
}

/** Print what was lost since the backup, and what that means for clients. */
export function printLosses(
  { backupOrders, backupPosition, resumedAfter, nextOrder }: Restoration,
  isForked: boolean,
  say: (line: string) => void,
): void {
  say(
    isForked
      ? `This history's changes above position ${backupPosition} are lost, and so are the orders that only other histories have. Restored orders may have their numbers.`
      : `If the original market kept running after the backup, its later changes are lost: orders with number ${backupOrders} or higher, and positions above ${backupPosition}.`,
  );
  const numbers =
    nextOrder === undefined || isForked
      ? `${nextOrder ?? backupOrders} on, which lost orders may have had`
      : `${nextOrder} on. Only a lost order that never reached the archive may have had such a number`;
  say(
    `New orders get numbers from ${numbers}. Positions continue after ${resumedAfter}; this jump keeps them apart from lost ones.`,
  );
  const lostItems = nextOrder === undefined ? "after the backup" : "without a readable trace in the archive";
  say(`If items were added ${lostItems}, new items may get their ids.`);
  say(
    "Idempotency-Keys that clients chose after the backup are unknown. If a client repeats such a request, the order or refund is made again. The exceptions are changes that this restore carried over, and shipped orders that it wrote off.",
  );
}
