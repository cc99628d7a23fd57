/** Reports the result of a restore: what the restored state has, what was lost, and what that means for clients. */

import { accessSettingsIn, apiKeysTable } from "../../features/access/tables.ts";
import { salesTable } from "../../features/waiting-room/tables.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { position } from "../../lib/units.ts";
import type { MarketState } from "../../market/state/state.ts";
import { countOrdersInState } from "../../market/state/state-checks.ts";
import { rowsIn } from "../../market/tables/table.ts";
import type { Restoration } from "../../protocol/restoration.ts";
import type { MarketOrigin } from "../../storage/backup/metadata.ts";
import type { RestorePlan } from "../plan/restore-plan.ts";
import { isSampleMarket } from "../plan/skipped-numbers.ts";
import type { RestoreOutcome } from "./carry-over-report.ts";

function describeAccessMode(state: MarketState): string {
  const { kind } = accessSettingsIn(state);
  const keys = rowsIn(state, apiKeysTable).filter(({ status }) => status !== "revoked").length;
  if (keys === 0) return kind;
  // After a restore, every key that is not revoked waits to be resumed, because it may have been revoked since.
  const counted = keys === 1 ? "1 key waits" : `${keys} keys wait`;
  return `${kind}; after a restore, ${counted} for \`key resume ID\``;
}

/**
 * Returns a warning if the restored market is open and has no BAZAAR_TOKEN. This can surprise the operator: a restore
 * loses any token or access mode that was set after the backup.
 */
export function openAccessWarning({ tokenHash }: MarketOrigin, state: MarketState): string | undefined {
  const { kind } = accessSettingsIn(state);
  if (kind !== "open" || tokenHash !== undefined) return undefined;
  return "The restored market has no protection: its access is open, and it has no BAZAAR_TOKEN. Unless you start it with that variable or with --access shop, anybody who reaches it can order without paying, and any program on this machine can change items and cancel orders.";
}

export const withoutArchiveWarning = ({ begun }: MarketOrigin): string =>
  `Warning: Without its archive, the market has again whatever was erased, revoked or written off after ${begun}. If that archive exists, restore with it (--archive). Otherwise repeat those changes.`;

function pausedSalesLine(state: MarketState): string {
  const names = rowsIn(state, salesTable).flatMap((sale) => (sale.state === "ended" ? [] : [sale.name]));
  if (names.length === 0) return "";
  return `sales       ${names.join(", ")}; after a restore, paused until \`sale resume NAME\`\n`;
}

/** Summarizes a restored state. `timeLine` is a line about its time. `rules` is a version, and `cluster` the market's id. */
export function describeState(
  source: RestorePlan["source"],
  state: MarketState,
  timeLine: string,
  cancellations?: number,
): string {
  const { position, rules } = state.counters;
  const cancelled = cancellations === undefined ? "" : `, ${cancellations} cancelled`;
  return (
    `market      ${source.market}: ${state.items.length} items, ${countOrdersInState(state)} orders${cancelled}\n` +
    `access      ${describeAccessMode(state)}\n` +
    pausedSalesLine(state) +
    timeLine +
    `position    ${position}, rules ${rules}\n` +
    `cluster     ${source.cluster}\n`
  );
}

/** Summarizes the source and the restore point of a plan, for `restore --check` and for the restore itself. */
export function describePlan({ source, point }: RestorePlan, state: MarketState): string {
  // A restored state has skipped to a new position, so the restore point's position is shown instead.
  const counters = { ...state.counters, position: position(point.position) };
  return describeState(source, { ...state, counters }, `as of       ${isoTime(point.atMs)}\n`);
}

/** What each command that a restore repeats is for. `printLosses` explains the skipped order numbers. */
const repeatedCommandNouns: Readonly<Record<string, readonly [one: string, several: string]>> = {
  "skip-items": ["range of used item ids", "ranges of used item ids"],
  "set-access": ["change of access", "changes of access"],
  "change-key": ["revoked key", "revoked keys"],
  "remove-webhook": ["removed webhook", "removed webhooks"],
  "move-webhook": ["webhook's new address", "webhooks' new addresses"],
  "rotate-webhook": ["retired webhook secret", "retired webhook secrets"],
  "forget-customer": ["erasure", "erasures"],
  "keep-refund": ["refused payment", "refused payments"],
};

/** Counts by kind the commands from after the restore point that the restore has repeated, such as erasures. */
export function keptCommandsLine({ carried }: RestorePlan, { erasureCommands }: RestoreOutcome): string {
  const commands = [...carried.commands, ...erasureCommands].filter(({ kind }) => kind !== "skip-orders");
  const byNouns = Map.groupBy(commands, ({ kind }) => repeatedCommandNouns[kind]);
  const counted = Array.from(
    byNouns,
    ([[one, several] = ["other change", "other changes"], { length }]) =>
      `${length} ${length === 1 ? one : several}`,
  );
  return counted.length === 0 ? "" : `kept        from later times: ${counted.join(", ")}\n`;
}

/** How to repeat a finished `restore` with `--undo`. It needs an empty directory, and the old one may be wanted again. */
export function restoreAgainAdvice(directory: string, undo: string): string {
  const move = `mv ${quoteForShell(directory)} "$(mktemp -d ${quoteForShell(`${directory}.XXXXXX`)})"`;
  return `run \`${move}\` before you start the market, and repeat this command with --undo ${undo}`;
}

/**
 * Tells the operator what was lost. "The backup" is the restored state, whether from a file or an archive. `mayReuseNumbers`
 * says that a copy of the market (another *history*) ran too, so a lost and a restored order may have the same number.
 */
export function printLosses(
  { backupOrders: firstLostOrder, backupPosition, resumedAfter: newPosition, nextOrder }: Restoration,
  state: MarketState,
  mayReuseNumbers: boolean,
  say: (line: string) => void,
): void {
  say(
    mayReuseNumbers
      ? `This history's changes above position ${backupPosition} are lost, and so are the orders that only other histories have. Restored orders may have their numbers.`
      : `If the original market kept running after the backup, its later changes are lost: orders with number ${firstLostOrder} or higher, and positions above ${backupPosition}.`,
  );
  const reuseCaveat = isSampleMarket(state)
    ? ", which lost orders may have had: an open built-in market skips only the numbers that the restore has read"
    : "";
  say(
    `New orders get numbers from ${nextOrder ?? firstLostOrder} on${reuseCaveat}. Positions continue after ${newPosition}; this jump keeps them apart from lost ones.`,
  );
  say("If items were added that the restore could not read, new items may get their ids.");
  say(
    "Idempotency-Keys that clients chose after the backup are unknown. If a client repeats such a request, the order or refund is made again. The exceptions are changes that this restore carried over, and shipped orders that it wrote off.",
  );
}
