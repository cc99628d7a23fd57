/**
 * The market's access token, which callers must send to change items, or to cancel or list orders. It comes from the
 * environment variable BAZAAR_TOKEN. Its hash is stored, so that a later start without the variable does not leave the
 * market unprotected.
 *
 * Without the variable, a token is generated in two cases: the market had a token before, or other machines can reach
 * it. The generated token is written to a file, where the subcommands read it.
 */
import { hash, randomBytes } from "node:crypto";
import { readFileSync, rmSync } from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import { systemErrorCode } from "../../../lib/failure.ts";
import { writeDurably } from "../../../lib/files/durable-file.ts";

const hashFile = "token-hash";

/** A market's tokens. All fields are absent if the market is unprotected. */
export interface Tokens {
  readonly token?: string;
  /** The file that contains `token`, if the market generated it. */
  readonly tokenFile?: string;
  /** The hash of the BAZAAR_TOKEN used at an earlier start. That earlier token is still accepted. */
  readonly earlierTokenHash?: string;
}

export function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || (isIP(host) === 4 && host.startsWith("127."));
}

function tokenFromEnvironment(): string | undefined {
  return process.env.BAZAAR_TOKEN || undefined;
}

/** Returns the file's trimmed text, `undefined` if the file does not exist, or "" if it cannot be read. */
function readText(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8").trim();
  } catch (error) {
    if (systemErrorCode(error) === undefined) throw error;
    return systemErrorCode(error) === "ENOENT" || systemErrorCode(error) === "ENOTDIR" ? undefined : "";
  }
}

/**
 * Returns the stored hash of the last BAZAAR_TOKEN, or `undefined` if there was none. For a damaged file it returns a
 * hash that matches no token, so the market stays protected.
 */
export function storedTokenHash(directory: string): string | undefined {
  const text = readText(join(directory, hashFile));
  return text === undefined || /^[0-9a-f]{64}$/.test(text) ? text : "0".repeat(64);
}

/** Stores the token's hash, or deletes the stored hash if `tokenHash` is `undefined`. */
export function storeTokenHash(directory: string, tokenHash: string | undefined): void {
  if (tokenHash === storedTokenHash(directory)) return;
  if (tokenHash === undefined) rmSync(join(directory, hashFile));
  else writeDurably(join(directory, hashFile), `${tokenHash}\n`);
}

/**
 * Whether the market will require a token if it listens on `host`. `forgets` means `--no-token`, which discards the
 * stored token hash.
 */
export function requiresToken(directory: string, host: string, forgets: boolean): boolean {
  return (
    tokenFromEnvironment() !== undefined ||
    !isLoopback(host) ||
    (!forgets && storedTokenHash(directory) !== undefined)
  );
}

/**
 * Determines the market's access tokens for this start, and durably stores the token hash or the generated token for
 * later starts.
 */
export function resolveTokens(directory: string, host: string, forgets: boolean): Tokens {
  const given = tokenFromEnvironment();
  if (given !== undefined || forgets) storeTokenHash(directory, given && hash("sha256", given));
  if (given !== undefined) return { token: given };
  if (!requiresToken(directory, host, forgets)) return {};
  const tokenFile = join(directory, "token");
  let token = readText(tokenFile);
  if (!token) {
    token = randomBytes(24).toString("base64url");
    writeDurably(tokenFile, `${token}\n`);
  }
  const earlierTokenHash = storedTokenHash(directory);
  return { token, tokenFile, ...(earlierTokenHash !== undefined && { earlierTokenHash }) };
}
