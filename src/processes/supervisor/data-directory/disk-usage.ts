/**
 * Measures the size of a host's data and the free space on its disk. Nothing here blocks, because the supervisor must keep
 * answering while a disk hangs.
 */
import type { Stats, StatsFs } from "node:fs";
import { lstat, readdir, stat, statfs } from "node:fs/promises";
import { join } from "node:path";
import { within } from "../../../lib/waiting.ts";
import type { Sample } from "../../../protocol/metrics.ts";
import type { DiskUsage } from "../../../protocol/process.ts";
import { warmUpFolder } from "./data-directory.ts";

/** The thresholds for low disk space. They match the alerts DiskLow, InodesLow and DiskFillsUp in docs/alerts.yml. */
const diskLimits = {
  freeBytesMin: 1024 ** 3,
  freeInodesMin: 1_000,
  fullInSecondsMin: 4 * 24 * 3_600,
} as const;

/** `stat` counts blocks of this size on every file system. */
const statBlockBytes = 512;
const measurementTimeoutMs = 100;
/** A measurement is reused for this long. */
const measurementCacheMs = 1_000;
/**
 * Free space is sampled every `everyMs`. The disk's fill rate is estimated from a window of samples between `minMs` and
 * `maxMs` long.
 */
const fillRateWindow = { everyMs: 5 * 60_000, minMs: 3_600_000, maxMs: 6 * 3_600_000 } as const;

export type FreeSpace = Pick<DiskUsage, "freeBytes" | "freeInodes">;

/** A file system that allocates inodes on demand, such as Btrfs, reports a total of 0. */
export const freeSpaceOf = ({ bavail, bsize, files, ffree }: StatsFs): FreeSpace => ({
  freeBytes: bavail * bsize,
  ...(files > 0 && { freeInodes: ffree }),
});

export const areInodesLow = ({ freeInodes = Number.POSITIVE_INFINITY }: FreeSpace): boolean =>
  freeInodes < diskLimits.freeInodesMin;

/** Whether disk space is so low, or shrinking so fast, that the operator should free some. */
export function isDiskSpaceLow(disk: FreeSpace & Pick<DiskUsage, "fullInSeconds">): boolean {
  const { freeBytes, fullInSeconds = Number.POSITIVE_INFINITY } = disk;
  return (
    freeBytes < diskLimits.freeBytesMin || areInodesLow(disk) || fullInSeconds < diskLimits.fullInSecondsMin
  );
}

/**
 * Returns the disk space used by a file or a directory tree, in bytes. A file that is deleted during the scan counts as
 * empty.
 */
export async function measureBytesOnDisk(
  path: string,
  statOf: (path: string) => Promise<Stats> = lstat,
): Promise<number> {
  const found = await statOf(path).catch(() => undefined);
  let bytes = (found?.blocks ?? 0) * statBlockBytes;
  if (found?.isDirectory())
    for (const name of await readdir(path).catch(() => []))
      bytes += await measureBytesOnDisk(join(path, name));
  return bytes;
}

/**
 * Measures a data directory's size and free space. A replica's directory may be mounted from, or linked to, another
 * disk. Its files are then counted too, and the least free space and the fewest free inodes are reported.
 * Rejects if the directory cannot be read.
 */
export async function measureDisk(directory: string): Promise<DiskUsage> {
  const disks = [await statfs(directory)];
  let dataBytes = 0;
  for (const name of await readdir(directory)) {
    if (name === warmUpFolder) continue;
    const path = join(directory, name);
    const isReplica = /^order-\d+$/.test(name);
    dataBytes += await measureBytesOnDisk(path, isReplica ? stat : lstat);
    const disk = isReplica ? await statfs(path).catch(() => undefined) : undefined;
    if (disk !== undefined) disks.push(disk);
  }
  const { bavail, blocks, bsize } = disks.reduce((a, b) => (b.bavail * b.bsize < a.bavail * a.bsize ? b : a));
  const inodes = disks.flatMap((disk) => freeSpaceOf(disk).freeInodes ?? []);
  return {
    dataBytes,
    freeBytes: bavail * bsize,
    totalBytes: blocks * bsize,
    ...(inodes.length > 0 && { freeInodes: Math.min(...inodes) }),
  };
}

export function diskSamples({ dataBytes, freeBytes, freeInodes, totalBytes }: DiskUsage): readonly Sample[] {
  const inodes: Sample[] =
    freeInodes === undefined ? [] : [{ name: "bazaar_disk_free_inodes", value: freeInodes }];
  return [
    { name: "bazaar_data_size_bytes", value: dataBytes },
    { name: "bazaar_disk_free_bytes", value: freeBytes },
    ...inodes,
    { name: "bazaar_disk_size_bytes", value: totalBytes },
  ];
}

/** Measures disk usage on demand, and also every few minutes to estimate the fill rate. */
export class DiskMonitor {
  readonly #measure: () => Promise<DiskUsage>;
  readonly #now: () => number;
  readonly #timer = setInterval(() => void this.usage(), fillRateWindow.everyMs).unref();
  #history: { readonly atMs: number; readonly freeBytes: number }[] = [];
  #latest: DiskUsage | undefined;
  #pendingMeasurement: Promise<unknown> | undefined;
  #staleAtMs = 0;

  /** `now` returns monotonic milliseconds. */
  constructor(measure: () => Promise<DiskUsage>, now: () => number) {
    this.#measure = measure;
    this.#now = now;
  }

  /** Measures the disk usage. If the disk is slow to respond, returns the previous measurement, or `undefined` without one. */
  async usage(): Promise<DiskUsage | undefined> {
    if (this.#now() >= this.#staleAtMs)
      this.#pendingMeasurement = within(measurementTimeoutMs, this.#refresh());
    await this.#pendingMeasurement;
    return this.#latest;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  async #refresh(): Promise<void> {
    // Allow only one measurement at a time, because on a hung disk each one would block a thread of Node's pool.
    this.#staleAtMs = Number.POSITIVE_INFINITY;
    const usage = await this.#measure().catch(() => undefined);
    this.#latest = usage && { ...usage, ...this.#estimateTimeUntilFull(usage) };
    this.#staleAtMs = this.#now() + measurementCacheMs;
  }

  #estimateTimeUntilFull({ freeBytes }: DiskUsage): Pick<DiskUsage, "fullInSeconds"> {
    const nowMs = this.#now();
    this.#history = this.#history.filter(({ atMs }) => nowMs - atMs <= fillRateWindow.maxMs);
    const last = this.#history.at(-1);
    if (last === undefined || nowMs - last.atMs >= fillRateWindow.everyMs)
      this.#history.push({ atMs: nowMs, freeBytes });
    const [first] = this.#history;
    if (first === undefined || nowMs - first.atMs < fillRateWindow.minMs || first.freeBytes <= freeBytes)
      return {};
    const bytesPerSecond = (first.freeBytes - freeBytes) / ((nowMs - first.atMs) / 1_000);
    return { fullInSeconds: Math.round(freeBytes / bytesPerSecond) };
  }
}
