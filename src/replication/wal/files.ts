/**
 * The interface to the file operations that the write-ahead log needs. Production uses `node-files.ts`. Tests and the
 * simulator use `crash-files.ts`, which loses unsynced data.
 *
 * The log relies on these guarantees. A sector of 512 bytes is written completely or not at all. After a successful
 * `fdatasync`, everything written to the file before it survives a crash; without it, any subset of the sectors may
 * survive. A file name that was created, renamed or removed is durable only after `syncDirectory`.
 */

export interface WalFile {
  /** Write all bytes at `position`. */
  pwrite(bytes: Uint8Array, position: number): Promise<void>;
  /**
   * Write all bytes at `position`, within the length of the file, and make them durable. Earlier writes do not
   * necessarily become durable.
   */
  writeThrough(bytes: Uint8Array, position: number): Promise<void>;
  fdatasync(): Promise<void>;
  /**
   * Reads into the buffer `into`, and returns the number of bytes read. The buffer is filled completely, unless the
   * file ends first.
   */
  pread(into: Uint8Array, position: number): Promise<number>;
  size(): Promise<number>;
  /** Sync a new file: its data, its length and all metadata needed to read it. */
  fsync(): Promise<void>;
  close(): Promise<void>;
}

export interface WalFiles {
  /** Creates a directory and its parents. Succeeds if the directory exists. */
  makeDirectory(path: string): Promise<void>;
  /** The names of the files and directories in a directory; none if the directory does not exist. */
  list(path: string): Promise<readonly string[]>;
  /** Opens for reading and writing. `new` fails if the file exists, `existing` if it does not. */
  open(path: string, how: "existing" | "new"): Promise<WalFile>;
  /** Renames a file or a directory. */
  rename(from: string, to: string): Promise<void>;
  /** Removes a file. It is no error if the file does not exist. */
  remove(path: string): Promise<void>;
  syncDirectory(path: string): Promise<void>;
  /** How many bytes this process can still write to the disk that contains `path`; infinite if unknown. */
  freeBytes(path: string): Promise<number>;
}
