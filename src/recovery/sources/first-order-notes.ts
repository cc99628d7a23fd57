/**
 * Remembers with which order number each restored market began, beside the backups or in the archive. Without that, a
 * second restore would give out the numbers of the first restored market, unless it could read that market's archive.
 * Each note is an empty object, `.bazaar-restores/FAMILY/NUMBER`. A market and all that are restored from it are a *family*.
 */
import { hash } from "node:crypto";
import { dirname, resolve } from "node:path";
import { withAccessTo } from "../../lib/command-line/root-access.ts";
import { isUrl, openArchive, restoreRetries } from "../../storage/archive/objects/location.ts";
import { ArchiveFailure, listKeys } from "../../storage/archive/objects/objects.ts";
import { parseTimelineLocation } from "../../storage/archive/reading/find-market.ts";
import type { MarketOrigin } from "../../storage/backup/metadata.ts";
import { isArchiveLocation } from "./backup-file.ts";

/** A storage that fails only causes a warning, because a market must be restorable from a read-only medium. */
export interface FirstOrderNotes {
  /** Resolves to 0 if there is no note. */
  readHighest(): Promise<number>;
  add(firstOrder: number): Promise<void>;
}

/** The place for the notes of the source at `path`: the folder of a backup file, or the root of an archive. */
export function notesLocationOf(path: string, { cluster }: MarketOrigin): string {
  if (!isArchiveLocation(path)) return dirname(resolve(path));
  const given = isUrl(path) ? path.replace(/\/+$/, "") : resolve(path);
  const folder = [given, parseTimelineLocation(given).folder].find((each) => each.endsWith(`/${cluster}`));
  return folder === undefined ? given : dirname(folder);
}

export function openFirstOrderNotes(
  location: string,
  { market, secret }: MarketOrigin,
  say: (line: string) => void,
): FirstOrderNotes {
  const storage = openArchive(location, process.env, restoreRetries);
  // A restore changes the market's id, but keeps its name and its secret.
  const folder = `.bazaar-restores/${hash("sha256", JSON.stringify([market, secret])).slice(0, 8)}/`;
  const attempt = <T>(act: () => Promise<T>, consequence: string): Promise<T | undefined> =>
    withAccessTo(location, act).catch((error: unknown) => {
      if (!(error instanceof ArchiveFailure)) throw error;
      say(`Warning: ${consequence}: ${error.message}`);
      return undefined;
    });
  return {
    async readHighest() {
      const keys = await attempt(
        () => listKeys(storage, folder),
        `If this market was restored before, new orders may get the numbers of that restore's orders, because the notes in ${location} cannot be read`,
      );
      return Math.max(0, ...(keys ?? []).map((key) => Number(/\/(\d{1,10})$/.exec(key)?.[1] ?? 0)));
    },
    add: (firstOrder) =>
      attempt(
        () => storage.put(`${folder}${firstOrder}`, new Uint8Array()),
        `Restore from a newer backup next time. Another restore from this one would give out the same order numbers, because no note can be left in ${location}`,
      ),
  };
}
