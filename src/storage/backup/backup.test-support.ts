/** Test helpers that take backups from snapshot servers on real sockets, and write them into real files. */
import { mkdtemp, open, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { logIndex } from "../../lib/units.ts";
import { copierHello, type TestSource } from "../state-copy/copy.test-support.ts";
import type { BackupOutput } from "./backup-writer.ts";
import type { BackupContents, MarketOrigin } from "./metadata.ts";
import { type CheckedBackup, checkBackup } from "./restore.ts";
import { type TakeBackupOptions, takeBackup } from "./take-backup.ts";

export const sampleOrigin: MarketOrigin = {
  begun: "2026-12-19T12:00:00.000Z",
  market: "made up",
  cluster: copierHello.cluster,
  replicas: 3,
  secret: "ab".repeat(32),
  restorations: [],
};

/** Collects a backup in memory. */
export class MemoryOutput implements BackupOutput {
  #parts: Uint8Array[] = [];
  restarts = 0;

  get bytes(): Buffer {
    return Buffer.concat(this.#parts);
  }

  write(bytes: Uint8Array): Promise<void> {
    this.#parts.push(bytes);
    return Promise.resolve();
  }

  restart(): Promise<void> {
    this.#parts = [];
    this.restarts++;
    return Promise.resolve();
  }
}

/** Takes a backup from these snapshot servers. The last one acts as the leader, and the others as followers. */
export async function backUp(
  output: BackupOutput,
  sources: readonly TestSource[],
  options: Partial<TakeBackupOptions> = {},
): Promise<BackupContents> {
  const addresses = sources.map(({ address }) => address);
  return await takeBackup({
    origin: sampleOrigin,
    output,
    sources: () =>
      Promise.resolve({ atLeast: logIndex(1), followers: addresses.slice(0, -1), leader: addresses.at(-1) }),
    onEvent: () => {},
    signal: new AbortController().signal,
    random: () => 0,
    ...options,
  });
}

export interface TempBackupFile {
  readonly path: string;
  change(bytes: Uint8Array): Promise<void>;
  check(): Promise<CheckedBackup>;
}

export async function writeTempBackup(t: TestContext, bytes: Uint8Array): Promise<TempBackupFile> {
  const directory = await mkdtemp(join(tmpdir(), "bazaar-backup-"));
  t.after(() => rm(directory, { recursive: true }));
  const path = join(directory, "file");
  await writeFile(path, bytes);
  return {
    path,
    change: (changed) => writeFile(path, changed),
    check: async () => {
      const file = await open(path);
      try {
        return await checkBackup(file);
      } finally {
        await file.close();
      }
    },
  };
}
