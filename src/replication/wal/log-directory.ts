/** Wraps the directory of a write-ahead log, on the real disk or on a simulated one (files.ts). */
import { basename, dirname, join } from "node:path";
import type { WalFile, WalFiles } from "./files.ts";
import { nodeFiles } from "./node-files.ts";

/** A log's directory. Its methods take file names relative to it. */
export class LogDirectory {
  readonly path: string;
  readonly files: WalFiles;

  constructor(path: string, files: WalFiles = nodeFiles) {
    this.path = path;
    this.files = files;
  }

  get name(): string {
    return basename(this.path);
  }

  get parent(): LogDirectory {
    return new LogDirectory(dirname(this.path), this.files);
  }

  list(): Promise<readonly string[]> {
    return this.files.list(this.path);
  }

  async has(name: string): Promise<boolean> {
    return (await this.list()).includes(name);
  }

  open(name: string, how: "existing" | "new" = "existing"): Promise<WalFile> {
    return this.files.open(join(this.path, name), how);
  }

  /** Opens the file, calls `use`, and closes the file even if `use` fails. */
  async withFile<T>(name: string, use: (file: WalFile) => Promise<T>): Promise<T> {
    const file = await this.open(name);
    try {
      return await use(file);
    } finally {
      await file.close();
    }
  }

  rename(from: string, to: string): Promise<void> {
    return this.files.rename(join(this.path, from), join(this.path, to));
  }

  remove(name: string): Promise<void> {
    return this.files.remove(join(this.path, name));
  }

  sync(): Promise<void> {
    return this.files.syncDirectory(this.path);
  }
}
