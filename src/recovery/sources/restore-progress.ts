/** Reports every few seconds what a long restore or check is reading, so that it does not seem to hang. */

import { isoTime } from "../../lib/iso-time.ts";
import type { ArchivedMarket } from "../../storage/archive/reading/replay.ts";
import type { BackupFile } from "../../storage/backup/chunks.ts";

const reportIntervalSeconds = 5;

export type Say = (line: string) => void;

export class RestoreProgressReporter {
  readonly #timer: NodeJS.Timeout;
  #activity = (): string => "listing the archive";

  constructor(say: Say) {
    let seconds = 0;
    this.#timer = setInterval(() => {
      seconds += reportIntervalSeconds;
      say(`after ${seconds} s: ${this.#activity()}`);
    }, reportIntervalSeconds * 1_000).unref();
  }

  begin(activity: string): void {
    this.#activity = () => activity;
  }

  /** Wraps a backup file so that its reads are reported as progress. */
  trackFile(file: BackupFile, action: string): BackupFile {
    let size = 1;
    return {
      stat: async () => {
        ({ size } = await file.stat());
        return { size };
      },
      read: (into, offset, length, position) => {
        this.begin(`${action} the backup, ${Math.floor((100 * position) / size)} %`);
        return file.read(into, offset, length, position);
      },
    };
  }

  /** Wraps an archived market so that its reads are reported as progress. */
  trackArchive<Archive extends ArchivedMarket>(archive: Archive): Archive {
    const get = (key: string): Promise<Uint8Array> => {
      this.#activity = () => `reading ${describeObject(archive, key)}`;
      return archive.objects.get(key);
    };
    return { ...archive, objects: { ...archive.objects, get } };
  }

  close(): void {
    clearInterval(this.#timer);
  }
}

function describeObject({ inventory: { copies, segments } }: ArchivedMarket, key: string): string {
  const segment = segments.find((each) => each.key === key);
  if (segment !== undefined)
    return `the log of ${isoTime(segment.atMs)}, segment ${segments.indexOf(segment) + 1} of ${segments.length}`;
  const copy = copies.find(({ keys }) => keys.includes(key));
  if (copy === undefined) return key;
  const parts = copy.keys.filter((each) => each.includes("/part-"));
  return `the full copy of ${isoTime(copy.atMs)}, part ${parts.indexOf(key) + 1} of ${parts.length}`;
}

/** Runs `restore`, and reports its progress until it ends. Without `print`, its results go to `say` too. */
export function withProgress<Result>(
  say: Say,
  restore: (output: RestoreOutput) => Promise<Result>,
  print = (text: string): void => say(text.trimEnd()),
): Promise<Result> {
  const progress = new RestoreProgressReporter(say);
  return restore({ say, print, progress }).finally(() => progress.close());
}

export interface RestoreOutput {
  /** Prints a result. The text ends with a newline. */
  print(text: string): void;
  /** Prints a warning or advice. The line has no trailing newline. */
  say(line: string): void;
  readonly progress: RestoreProgressReporter;
}

export const createFullDiskNotifier =
  (directory: string) =>
  (full: boolean): void => {
    if (full) process.stderr.write(`The disk of ${directory} is full: waiting for space.\n`);
  };
