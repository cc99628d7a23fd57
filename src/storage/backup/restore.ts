/** Restores a backup in two passes: the first checks the file, the second fills a store from it. */

import { latestRules, supportsRulesVersion } from "../../app/schema.ts";
import { DecodeError } from "../../lib/bytes.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { logIndex, term } from "../../lib/units.ts";
import type { MarketState } from "../../market/state/state.ts";
import type { Restoration } from "../../protocol/restoration.ts";
import type { Store } from "../store/port.ts";
import { snapshotState } from "../store/snapshot-state.ts";
import { BackupDamaged, type BackupFile, readChunks } from "./chunks.ts";
import {
  type BackupContents,
  decodeBackupContents,
  decodeMarketOrigin,
  type MarketOrigin,
} from "./metadata.ts";
import { restoredState } from "./restored-state.ts";

export interface CheckedBackup {
  readonly origin: MarketOrigin;
  readonly contents: BackupContents;
  /** The market's state as it was when the backup was taken. */
  readonly state: MarketState;
}

/**
 * Reads and verifies the whole file. Throws `BackupDamaged`, or `OperatingFailure("wrong-data")` for a backup that
 * this version cannot restore.
 */
export async function checkBackup(file: BackupFile): Promise<CheckedBackup> {
  let origin: MarketOrigin | undefined;
  const parts: Uint8Array[] = [];
  for await (const { kind, bytes } of readChunks(file)) {
    if (kind === "description") origin = decodeMarketOrigin(bytes);
    if (kind === "state") parts.push(bytes);
    if (kind !== "end") continue;
    const contents = decodeBackupContents(bytes);
    if (origin === undefined) break;
    if (!supportsRulesVersion(contents.rules)) {
      throw new OperatingFailure(
        "wrong-data",
        `The market uses rules version ${contents.rules}, but this version of Bazaar supports only rules versions 1 to ${latestRules}. Restore it with a newer version.`,
      );
    }
    return { origin, contents, state: decodeStateParts(parts) };
  }
  throw new BackupDamaged("The backup lacks the metadata that says which market it came from.");
}

/**
 * Fills an empty store from a verified backup. If `restoration` is given, the backed-up state is adapted to become the
 * start of the restored market. Otherwise it is installed unchanged. Throws `OperatingFailure("wrong-data")` if the
 * backup's rows do not match its state.
 */
export async function fillStore(
  file: BackupFile,
  { contents, state: original }: CheckedBackup,
  restoration: Restoration | undefined,
  store: Pick<Store, "beginCopy">,
): Promise<MarketState> {
  const copy = await store.beginCopy();
  for await (const { kind, bytes } of readChunks(file)) {
    if (kind !== "state" && kind !== "description" && kind !== "end") await copy.add(kind, bytes);
  }
  const state = restoration === undefined ? original : restoredState(original, restoration);
  await copy.install(logIndex(contents.index), term(contents.term), state);
  return state;
}

function decodeStateParts(parts: readonly Uint8Array[]): MarketState {
  try {
    return snapshotState({ stateParts: parts });
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new BackupDamaged(`The backup's state cannot be read: ${error.message}.`, error);
  }
}
