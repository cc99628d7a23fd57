/** Keeps `up` from creating a market whose units an earlier one in its archive has sold, as after the loss of a volume. */

import { stat } from "node:fs/promises";
import { dirname } from "node:path";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { systemCode } from "../../lib/failure.ts";
import { shellWord } from "../../lib/shell-word.ts";
import { within } from "../../lib/waiting.ts";
import { isUrl, openArchive } from "../../storage/archive/objects/location.ts";
import { ArchiveFailure, type Objects } from "../../storage/archive/objects/objects.ts";
import { mayHaveSold, noteCreation, summaryIfNamed } from "../../storage/archive/restore/earlier-markets.ts";
import {
  lastWrittenFirst,
  type MarketFolder,
  type MarketSummary,
  marketFolders,
  marketLines,
} from "../../storage/archive/restore/market-summary.ts";
import { forgetNotes, notesIn } from "../../storage/archive/shipping/local-notes.ts";

/** A server or a mount that is silent for this long counts as unreadable. */
const answerMs = 10_000;
/** A brief failure of S3 must not let a market be created unchecked. */
const retries = { forMs: 4_000, attempts: 1 } as const;

/** A data directory without a market. */
export interface EmptyStart {
  /** Locked. */
  readonly data: string;
  /** Of the archive. */
  readonly location: string;
  /** Of the market that would be created. */
  readonly name: string;
  /** `--ignore-archived`. */
  readonly ignored: readonly string[];
}

async function inTime<Result>(request: Promise<Result>): Promise<Result> {
  const result = await within(answerMs, request);
  if (result === "late") throw new ArchiveFailure(`no answer within ${answerMs / 1_000} s`);
  return result;
}

function withTimeouts(storage: Objects): Objects {
  return {
    put: (key, bytes) => inTime(storage.put(key, bytes)),
    get: (key) => inTime(storage.get(key)),
    delete: (key) => inTime(storage.delete(key)),
    folders: () => inTime(storage.folders()),
    list: (folder, after) => {
      const keys = storage.list(folder, after)[Symbol.asyncIterator]();
      return { [Symbol.asyncIterator]: () => ({ next: () => inTime(keys.next()) }) };
    },
  };
}

const isMissing = (path: string): Promise<boolean> =>
  inTime(
    stat(path).then(
      () => false,
      (error: unknown) => systemCode(error) === "ENOENT",
    ),
  );

async function foldersIn(location: string): Promise<readonly MarketFolder[]> {
  // The first start creates the archive's directory, but not its parent.
  if (!isUrl(location) && (await isMissing(location)) && !(await isMissing(dirname(location)))) return [];
  return await marketFolders(withTimeouts(openArchive(location, process.env, retries)), location);
}

/** Throws `CommandFailure` if no market may be created. Only warns if the archive cannot be read. */
export async function guardCreation(
  { data, location, name, ignored }: EmptyStart,
  warn: (message: string) => void,
): Promise<void> {
  const checked = [...ignored];
  const earlier: MarketSummary[] = [];
  let problem: string | undefined;
  const unreadable = (error: unknown): undefined => {
    if (!(error instanceof ArchiveFailure)) throw error;
    problem = error.message.replace(/\.$/, "");
  };
  for (const folder of (await foldersIn(location).catch(unreadable)) ?? []) {
    if (ignored.includes(folder.id)) continue;
    await summaryIfNamed(folder, name).then((market) => {
      if (market !== undefined && mayHaveSold(market)) earlier.push(market);
      checked.push(folder.id);
    }, unreadable);
  }
  const [last] = earlier.sort(lastWrittenFirst);
  if (last !== undefined) {
    throw usageFailure(
      `${data} has no market, but the archive has the market ${JSON.stringify(name)}. A new one would sell its units again, so none was created.\n${marketLines(earlier)}`,
      "If its data is elsewhere, mount that volume or correct --data.",
      `If the data is lost, run \`bazaar restore ${shellWord(earlier.length === 1 ? last.location : "FOLDER")} --data ${shellWord(data)}\`, or start with --auto-restore.`,
      `To create a new market anyway, add ${earlier.map(({ id }) => `--ignore-archived ${id}`).join(" ")}.`,
    );
  }
  await forgetNotes(data);
  await noteCreation(notesIn(data), { atMs: Date.now(), checked });
  if (problem !== undefined)
    warn(
      `Warning: the archive ${location} cannot be read: ${problem}. If it has an earlier market ${JSON.stringify(name)}, this new one sells its units again. That is checked once the archive can be read.`,
    );
}
