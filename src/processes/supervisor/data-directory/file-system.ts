/**
 * Detects file systems that are unsuitable for the data directory, on Linux only. The file system must be local,
 * because locks and syncs on network file systems are not reliable. It must also overwrite data in place: the log
 * preallocates its space, so that on a full disk the market refuses orders instead of crashing. A copy-on-write file
 * system defeats that, because every write needs new space.
 */
import { statfsSync } from "node:fs";

const networkProblem =
  "it is on a network file system, whose locks and syncs are not reliable: use a local file system";
const copyOnWriteProblem =
  "its file system does not write in place (copy-on-write): when the disk is full, replicas crash instead of refusing orders";
const inMemoryProblem = "it is in memory, and is lost when the machine restarts";

/**
 * The problem of each unsuitable file system, keyed by its type number in statfs(2). ZFS's number comes from the ZFS
 * source code.
 */
const problemsByType: ReadonlyMap<number, string> = new Map([
  [0x6969, networkProblem], // NFS
  [0x517b, networkProblem], // SMB, three versions
  [0xff534d42, networkProblem],
  [0xfe534d42, networkProblem],
  [0x00c36400, networkProblem], // Ceph
  [0x9123683e, copyOnWriteProblem], // btrfs
  [0x2fc12fc1, copyOnWriteProblem], // ZFS
  [0x01021994, inMemoryProblem], // tmpfs
]);

const fileSystemTypeOf = (directory: string): number => statfsSync(directory).type;

/** Explains why a directory's file system is unsuitable. Returns `undefined` if no problem is known. */
export function fileSystemProblem(directory: string, type = fileSystemTypeOf): string | undefined {
  return process.platform === "linux" ? problemsByType.get(type(directory)) : undefined;
}
