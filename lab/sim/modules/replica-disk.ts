/**
 * Replaces the production functions that use a replica's disk: the log's file system (replication/wal/node-files.ts),
 * the store's lock (storage/sqlite/file/directory-lock.ts) and the handling of damaged stores
 * (storage/sqlite/file/damage.ts).
 *
 * Production code passes only paths, and knows nothing of simulated machines. So this module maps each top-level
 * directory to a simulated disk. The map can be global because only one simulation runs at a time.
 */
import { present } from "../../../src/lib/assert.ts";
import { OperatingFailure } from "../../../src/lib/failure.ts";
import type { WalFiles } from "../../../src/replication/wal/files.ts";
import type { QuarantinedFile } from "../../../src/storage/sqlite/file/damage.ts";
import type { DirectoryLock } from "../../../src/storage/sqlite/file/directory-lock.ts";
import type { SimDisk } from "../machines/disk.ts";
import { StoreDamage } from "../machines/store-file.ts";

export { StoreDamage };

const disks = new Map<string, SimDisk>();

export function mount(disk: SimDisk): void {
  disks.set(disk.directory, disk);
}

/** Called when a simulated world ends. */
export function unmountAll(): void {
  disks.clear();
}

/** The disk that contains `path`. */
export function diskOf(path: string): SimDisk {
  const [directory = ""] = /^\/[^/]+/.exec(path) ?? [];
  return present(disks.get(directory), `a disk for ${path}`);
}

export const nodeFiles: WalFiles = {
  makeDirectory: (path) => diskOf(path).files.makeDirectory(path),
  list: (path) => diskOf(path).files.list(path),
  open: (path, how) => diskOf(path).files.open(path, how),
  rename: (from, to) => diskOf(from).files.rename(from, to),
  remove: (path) => diskOf(path).files.remove(path),
  syncDirectory: (path) => diskOf(path).files.syncDirectory(path),
  freeBytes: (path) => diskOf(path).files.freeBytes(),
};

export function lockDirectory(directory: string): Pick<DirectoryLock, "release"> {
  const { store } = diskOf(directory);
  if (store.isLocked) {
    const message = `${directory} is in use by another process. Stop that one first.`;
    throw new OperatingFailure("wrong-data", message);
  }
  store.isLocked = true;
  return {
    release: () => {
      store.isLocked = false;
    },
  };
}

export const storeFile = (directory: string): string => diskOf(directory).store.path;

export const damageFoundEarlier = (directory: string): string | undefined => diskOf(directory).store.damage;

export function markDamaged(directory: string, { message }: StoreDamage): void {
  diskOf(directory).store.damage ??= message;
}

export const quarantineFiles = (directory: string, { message }: StoreDamage): QuarantinedFile | undefined =>
  diskOf(directory).store.quarantine(message);

export const quarantineStore = (directory: string): QuarantinedFile | undefined =>
  quarantineFiles(directory, new StoreDamage("it was set aside by request"));

export const readRefillNote = (directory: string): QuarantinedFile | undefined =>
  diskOf(directory).store.refilling;

export function endRefilling(directory: string): void {
  diskOf(directory).store.refilling = undefined;
}

export const hasCopyMark = (directory: string): boolean => diskOf(directory).store.hasCopyMark;

export function writeCopyMark(directory: string): boolean {
  diskOf(directory).store.hasCopyMark = true;
  return true;
}

export function removeCopyMark(directory: string): void {
  diskOf(directory).store.hasCopyMark = false;
}
