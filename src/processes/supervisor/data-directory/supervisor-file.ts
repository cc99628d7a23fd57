/**
 * `supervisor.json`: how to reach the supervisor of a data directory. It exists while a supervisor runs, and is left
 * behind if the supervisor is killed.
 */

import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import type { EffectiveSetting } from "../../../lib/command-line/setting.ts";
import { writeDurably } from "../../../lib/files/durable-file.ts";
import { readTextFile } from "../../../lib/files/text-file.ts";
import { parseJsonObject } from "../../../lib/json-object.ts";

export interface SupervisorFile {
  readonly pid: number;
  /** The random id of this start, which appears on the command line of every process that the supervisor runs. */
  readonly run: string;
  /** The path of the control socket. */
  readonly socket: string;
  /** Where the subcommands reach the market's API: its public address or, if that uses TLS, its plain port on loopback. */
  readonly url: string;
  /** The public address, if it uses TLS. */
  readonly publicUrl?: string;
  /** The token that gives subcommands on this machine every permission. */
  readonly localToken?: string;
  /** The settings that the market was started with. */
  readonly settings: readonly EffectiveSetting[];
}

export const supervisorFileName = "supervisor.json";
/** A Unix socket's path is at most 107 bytes on Linux and 103 on macOS. */
const socketPathBytesMax = 100;
const socketName = "control.sock";
const socketDirectoryPrefix = "bazaar-";

export function readSupervisorFile(directory: string): SupervisorFile | undefined {
  const { pid, run, socket, url, publicUrl, localToken, settings } =
    parseJsonObject(readTextFile(join(directory, supervisorFileName)) ?? "") ?? {};
  const valid = typeof pid === "number" && typeof run === "string" && typeof url === "string";
  return valid && typeof socket === "string"
    ? {
        pid,
        run,
        socket: resolve(directory, socket),
        url,
        ...(typeof publicUrl === "string" && { publicUrl }),
        ...(typeof localToken === "string" && { localToken }),
        settings: Array.isArray(settings) ? settings : [],
      }
    : undefined;
}

/** Writes `supervisor.json` durably. */
export function writeSupervisorFile(directory: string, { socket, ...others }: SupervisorFile): void {
  // If the socket is in the data directory, store a relative path. Otherwise a subcommand run on a copy of the
  // directory would reach the original's supervisor.
  const file = { ...others, socket: dirname(socket) === directory ? socketName : socket };
  writeDurably(join(directory, supervisorFileName), `${JSON.stringify(file)}\n`);
}

/**
 * Deletes `supervisor.json`, and the control socket's temporary directory if there is one. Call it after closing the
 * socket.
 */
export function removeSupervisorFile(directory: string, socket: string): void {
  rmSync(join(directory, supervisorFileName), { force: true });
  if (dirname(socket) !== directory) removeSocketDirectory(socket);
}

/**
 * The path of the control socket: in the data directory or, if that path is too long for a socket, in a private
 * temporary directory.
 */
export function chooseSocketPath(directory: string): string {
  const inside = join(directory, socketName);
  if (Buffer.byteLength(inside) <= socketPathBytesMax) return inside;
  return join(mkdtempSync(join(tmpdir(), socketDirectoryPrefix)), socketName);
}

/**
 * Deletes a control socket's directory, but only if it is a temporary one that was created for that socket. The check
 * matters because the path may come from a copied data directory, and point into the original data directory.
 */
export function removeSocketDirectory(socket: string): void {
  const directory = dirname(socket);
  if (!basename(directory).startsWith(socketDirectoryPrefix)) return;
  try {
    if (readdirSync(directory).some((name) => name !== socketName)) return;
  } catch {
    return; // The directory is already gone.
  }
  rmSync(directory, { recursive: true, force: true });
}
