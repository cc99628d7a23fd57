/** Where PostgreSQL's programs are installed, and which user can run them. */
import { spawnSync } from "node:child_process";
import { globSync } from "node:fs";
import { delimiter, join } from "node:path";

/**
 * Returns the directory of `initdb` and `postgres`, or `undefined` if PostgreSQL is not installed. Debian keeps them
 * outside the PATH.
 */
export function findPostgresPrograms(): string | undefined {
  const inPath = (process.env.PATH ?? "").split(delimiter).filter((directory) => directory !== "");
  // Reverse the sorted list, so that the highest version is tried first.
  const debian = globSync("/usr/lib/postgresql/*/bin").sort().reverse();
  return [...inPath, ...debian].find((directory) => globSync(join(directory, "initdb")).length > 0);
}

/** If this process is root, returns another user to run PostgreSQL as, because PostgreSQL refuses to run as root. */
export function userForPostgres(): { readonly uid: number; readonly gid: number } | undefined {
  if (process.getuid?.() !== 0) return undefined;
  const idOf = (flag: string, user: string): number => {
    const { status, stdout } = spawnSync("id", [flag, user], { encoding: "utf8" });
    return status === 0 ? Number(stdout) : Number.NaN;
  };
  const user = Number.isNaN(idOf("-u", "postgres")) ? "nobody" : "postgres";
  return { uid: idOf("-u", user), gid: idOf("-g", user) };
}
