/**
 * Keeps simulated buyers and faults out of a *real shop*: a market that requires keys, or that was not made from a
 * built-in definition. Published protocols and staging copies are not real shops. The commands call these checks
 * unless they have `--real-shop`.
 */
import { type CommandFailure, usageFailure } from "../../lib/command-line/command-failure.ts";
import { isBuiltinMarket } from "../../market/definition/builtin-markets.ts";
import type { ControlRequest } from "../../processes/supervisor/control/control.ts";
import { readAccessFile } from "../../processes/supervisor/data-directory/access-file.ts";
import { readClusterFile } from "../../processes/supervisor/data-directory/data-directory.ts";

const reasons = { keys: "requires keys", own: "is not a built-in market" } as const;
const harms = {
  buyers: "Simulated buyers would place real orders, and take its stock.",
  fault: "This fault could stop its orders.",
} as const;

/** `place` is a data directory or a URL. */
export const realShopFailure = (
  place: string,
  reason: keyof typeof reasons,
  harm: keyof typeof harms,
): CommandFailure =>
  usageFailure(
    `The market at ${place} ${reasons[reason]}, so it counts as a real shop. ${harms[harm]} Nothing was changed.`,
    "To go ahead, add --real-shop. To play a sale on a copy of the shop, use `rehearse`.",
  );

/** Throws `CommandFailure` if the data directory is a real shop's. It reads only files, so paused processes do not matter. */
export function refuseRealShopIn(directory: string, harm: keyof typeof harms): void {
  const cluster = readClusterFile(directory);
  const file = cluster?.kind === "valid" ? cluster.file : undefined;
  if (cluster === undefined || file?.engine === "course" || file?.isStaging) return;
  if (file === undefined || !isBuiltinMarket(file.market)) throw realShopFailure(directory, "own", harm);
  if ((readAccessFile(directory) ?? "open") !== "open") throw realShopFailure(directory, "keys", harm);
}

/** Whether the request causes a fault. `slow NAME 0` ends one. */
export const causesFault = (request: ControlRequest): boolean =>
  request.verb === "slow"
    ? request.delayMs > 0 || request.loss > 0
    : ["kill", "pause", "cut"].includes(request.verb);
