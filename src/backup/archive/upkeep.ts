/** Keeps an archive restorable and bounded: takes a full copy when one is due, and deletes what is too old. */

import type { MarketObjects } from "../../archive/objects.ts";
import { keyBefore, segmentsFolder } from "../../archive/segment.ts";
import { dayMs } from "../../base/iso-time.ts";
import { type ArchiveSurvey, copyEveryMs } from "../../wire/archive.ts";
import type { BackupOutput } from "../backup-writer.ts";
import type { Contents, Origin } from "../metadata.ts";
import { CopyOutput, damageOfCopy, deleteCopy, hasAllParts, isAlive } from "./full-copy.ts";
import { type Inventory, surveyOf, takeInventory } from "./inventory.ts";

/** An unfinished copy is deleted when nothing was written to it for this long. */
const abandonedMs = 60 * 60_000;

/** The object with what may have changed since the newest full copy, and is not in the log. */
export const currentKey = "market.json";
export type Current = Pick<Origin, "market" | "tokenHash">;

export interface Upkeep {
  readonly objects: MarketObjects;
  readonly keepDays: number;
  readonly origin: Origin;
  /** The archive must include the entry with this index. */
  readonly through: number;
  /** Unix milliseconds. */
  now(): number;
  takeBackup(output: BackupOutput): Promise<Pick<Contents, "index">>;
  report(survey: ArchiveSurvey): void;
}

export async function keepUp(upkeep: Upkeep): Promise<void> {
  const { objects, keepDays, now } = upkeep;
  let inventory = await takeInventory(objects, true);
  try {
    // First, because a full archive needs the space.
    if (await prune(objects, inventory, keepDays, now())) inventory = await takeInventory(objects, true);
  } finally {
    // Also if nothing may be deleted.
    await renew(upkeep, inventory);
  }
}

async function renew(
  { objects, keepDays, origin, through, now, takeBackup, report }: Upkeep,
  inventory: Inventory,
): Promise<void> {
  const { market, tokenHash } = origin;
  await objects.put(currentKey, Buffer.from(JSON.stringify({ market, tokenHash })));
  const survey = surveyOf(inventory, through);
  report(survey);
  const isRecent = Math.abs(now() - (survey.fullCopyAtMs ?? 0)) < copyEveryMs(keepDays);
  if ((survey.isRestorable && isRecent) || inventory.unfinished.some((copy) => isAlive(copy, now()))) return;
  const output = new CopyOutput(objects);
  try {
    await output.finish((await takeBackup(output)).index);
  } catch (error) {
    await output.discard();
    throw error;
  }
  report(surveyOf(await takeInventory(objects, true), through));
}

/** Deletes everything before the newest copy from which the oldest kept moment can be restored. Returns whether there was a copy to delete. */
async function prune(
  objects: MarketObjects,
  { copies, unfinished, segments }: Inventory,
  keepDays: number,
  nowMs: number,
): Promise<boolean> {
  for (const copy of unfinished) if (nowMs - copy.atMs > abandonedMs) await deleteCopy(objects, copy);
  // Both this host's clock and the leader's must say so, because either may be wrong.
  const oldestMs = Math.min(nowMs, segments.at(-1)?.atMs ?? 0) - keepDays * dayMs;
  // On one machine they are the same clock. So the number of copies that these days bring stays in any case.
  const kept = Math.ceil((keepDays * dayMs) / copyEveryMs(keepDays));
  const base = copies
    .filter(hasAllParts)
    .slice(0, -kept)
    .findLast((copy) => copy.atMs <= oldestMs);
  if (base === undefined) return false;
  const older = copies.slice(0, copies.indexOf(base));
  if (older.length > 0 && (await damageOfCopy(objects, base)) !== undefined) {
    // The older copies and the log still restore its time.
    await deleteCopy(objects, base);
    return true;
  }
  for (const copy of older) await deleteCopy(objects, copy);
  // The newest segment stays, because shippers continue from it.
  const end = keyBefore(Math.min(base.index + 1, segments.at(-1)?.last ?? 0));
  for await (const key of objects.list(segmentsFolder)) {
    if (key >= end) break;
    await objects.delete(key);
  }
  return older.length > 0;
}
