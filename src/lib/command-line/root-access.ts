/** Lets a subcommand that root runs as the market's user open the file that the operator named. */
import { lstatSync } from "node:fs";

/** The calls exist wherever a process can be root. */
export const posix = process as Required<NodeJS.Process>;

/** Returns the result of `act`, or `undefined` if it throws. */
export function attempt<T>(act: () => T): T | undefined {
  try {
    return act();
  } catch {
    return undefined;
  }
}

/**
 * Runs `act` on a file or directory that the operator named. If `actAsMarketUser` has switched users, `act` gets root's
 * rights, unless `path` is that user's or missing. The rights apply to the whole process, so run nothing else meanwhile.
 */
export async function withAccessTo<T>(path: string, act: () => Promise<T>): Promise<T> {
  const user = process.geteuid?.() ?? 0;
  const isUsers = attempt(() => lstatSync(path, { throwIfNoEntry: false })?.uid ?? user) === user;
  if (user === 0 || posix.getuid() !== 0 || isUsers) return await act();
  posix.seteuid(0);
  try {
    return await act();
  } finally {
    posix.seteuid(user);
  }
}
