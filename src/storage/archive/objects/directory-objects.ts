/**
 * An archive in a directory, which may be on a network file system. Each method makes one system call at a time, so a
 * hung mount blocks only one thread of Node's I/O pool, which the replica also needs for writing its log.
 */
import { randomBytes } from "node:crypto";
import {
  access,
  constants,
  type FileHandle,
  mkdir,
  open,
  readdir,
  readFile,
  rename,
  rm,
  rmdir,
  stat,
} from "node:fs/promises";
import { dirname, join } from "node:path";
import { systemErrorCode } from "../../../lib/failure.ts";
import { ArchiveFailure, type FailureReason, type ObjectStorage } from "./objects.ts";

/** Only the owner gets access, because an archive contains customer data and the market's secret. */
const permissionModes = { file: 0o600, directory: 0o700 } as const;

const reasonsByErrorCode: Readonly<Record<string, FailureReason>> = {
  ENOENT: "missing",
  EACCES: "forbidden",
  EPERM: "forbidden",
  EROFS: "forbidden",
};

function throwArchiveFailure(error: unknown): never {
  const code = systemErrorCode(error);
  if (error instanceof ArchiveFailure || code === undefined) throw error;
  throw new ArchiveFailure((error as Error).message, error, reasonsByErrorCode[code]);
}

async function syncDirectory(path: string): Promise<void> {
  await using handle = await open(path, "r");
  try {
    await handle.sync();
  } catch (error) {
    // Some network file systems cannot sync a directory.
    if (systemErrorCode(error) !== "EINVAL") throw error;
  }
}

async function writeAndClose(opened: FileHandle, bytes: Uint8Array): Promise<void> {
  await using handle = opened;
  await handle.writeFile(bytes);
  await handle.datasync();
}

export class DirectoryObjects implements ObjectStorage {
  readonly #root: string;

  /** This class never creates the directory `root`: if it is missing, its volume is probably not mounted. */
  constructor(root: string) {
    this.#root = root;
  }

  put(key: string, bytes: Uint8Array): Promise<void> {
    return this.#put(key, bytes).catch(throwArchiveFailure);
  }

  get(key: string): Promise<Uint8Array> {
    return readFile(join(this.#root, key)).catch(throwArchiveFailure);
  }

  async delete(key: string): Promise<void> {
    await rm(join(this.#root, key), { force: true }).catch(throwArchiveFailure);
    try {
      for (let folder = dirname(key); folder !== "."; folder = dirname(folder))
        await rmdir(join(this.#root, folder));
    } catch {
      // The folder is not empty.
    }
  }

  /**
   * Lists the object keys in `folder` that sort after `after`. This includes the `.part` files left by interrupted
   * writes, so that pruning deletes those too.
   */
  async *list(folder: string, after = ""): AsyncGenerator<string> {
    for (const name of await this.#listNames(folder)) {
      const key = folder + name;
      if (!name.endsWith("/")) {
        if (key > after) yield key;
      } else if (key > after || after.startsWith(key)) yield* this.list(key, after);
    }
  }

  async folders(): Promise<readonly string[]> {
    return (await this.#listNames("")).filter((name) => name.endsWith("/")).map((name) => name.slice(0, -1));
  }

  /** The names in a folder, in ascending order. Names of subfolders end with `/`. */
  async #listNames(folder: string): Promise<readonly string[]> {
    try {
      const entries = await readdir(join(this.#root, folder), { withFileTypes: true });
      return entries.map((entry) => (entry.isDirectory() ? `${entry.name}/` : entry.name)).sort();
    } catch (error) {
      if (systemErrorCode(error) !== "ENOENT") throwArchiveFailure(error);
      await this.#requireRoot();
      return [];
    }
  }

  /** Throws an error with advice for the operator if the root directory is missing. */
  async #requireRoot(): Promise<void> {
    try {
      await stat(this.#root);
    } catch (error) {
      if (systemErrorCode(error) !== "ENOENT") throwArchiveFailure(error);
      const parent = dirname(this.#root);
      const code = await access(parent, constants.W_OK).catch(systemErrorCode);
      if (code !== "EROFS" && code !== "EACCES") {
        const message = `${this.#root} does not exist: mount its volume, or create the directory if the volume is new`;
        throw new ArchiveFailure(message, error, "missing");
      }
      const advice =
        code === "EROFS"
          ? "mount it writable; under systemd, add it to ReadWritePaths"
          : "mount it, or create it for this user";
      const message = `${this.#root} does not exist, and ${parent} is read-only (${code}): ${advice}`;
      throw new ArchiveFailure(message, error, "missing");
    }
  }

  async #put(key: string, bytes: Uint8Array): Promise<void> {
    const path = join(this.#root, key);
    const temporary = `${path}.${randomBytes(4).toString("hex")}.part`;
    const handle = await open(temporary, "wx", permissionModes.file).catch(async (error: unknown) => {
      if (systemErrorCode(error) !== "ENOENT") throw error;
      await this.#requireRoot();
      await this.#makeFolders(dirname(key));
      return open(temporary, "wx", permissionModes.file);
    });
    try {
      await writeAndClose(handle, bytes);
      await rename(temporary, path);
    } catch (error) {
      await rm(temporary, { force: true });
      throw error;
    }
    await syncDirectory(dirname(path));
  }

  async #makeFolders(folder: string): Promise<void> {
    let parent = this.#root;
    for (const name of folder.split("/")) {
      try {
        await mkdir(join(parent, name), permissionModes.directory);
        await syncDirectory(parent);
      } catch (error) {
        if (systemErrorCode(error) !== "EEXIST") throw error;
      }
      parent = join(parent, name);
    }
  }
}
