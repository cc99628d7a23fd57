/**
 * Small checksummed metadata files, called records: one line of JSON, and one line with its checksum. A record is
 * replaced atomically: it is written under a temporary name, synced and renamed, and then the directory is synced.
 */
import { crc32 } from "node:zlib";
import { WalDamaged } from "./damage.ts";
import type { LogDirectory } from "./log-directory.ts";

const recordBytesMax = 64 * 1024;

function checksum(line: string): string {
  return crc32(line).toString(16).padStart(8, "0");
}

/** Replaces the record atomically, and resolves when it is durable. */
export async function writeRecord(directory: LogDirectory, name: string, value: object): Promise<void> {
  const line = JSON.stringify(value);
  const temporary = `${name}.tmp`;
  await directory.remove(temporary);
  const file = await directory.open(temporary, "new");
  try {
    await file.pwrite(new TextEncoder().encode(`${line}\n${checksum(line)}\n`), 0);
    await file.fsync();
  } finally {
    await file.close();
  }
  await directory.rename(temporary, name);
  await directory.sync();
}

/** Reads a record; `undefined` if there is none. Throws `WalDamaged` if its checksum does not match. */
export async function readRecord(directory: LogDirectory, name: string): Promise<unknown> {
  if (!(await directory.has(name))) return undefined;
  const text = await directory.withFile(name, async (file) => {
    const bytes = new Uint8Array(Math.min(await file.size(), recordBytesMax));
    return new TextDecoder().decode(bytes.subarray(0, await file.pread(bytes, 0)));
  });
  const [line = "", check] = text.split("\n");
  if (check !== checksum(line)) throw new WalDamaged(name, 0, "its checksum does not match");
  return JSON.parse(line);
}

/** Removes the record, and resolves when the removal is durable. */
export async function removeRecord(directory: LogDirectory, name: string): Promise<void> {
  await directory.remove(name);
  await directory.sync();
}
