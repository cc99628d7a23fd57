/**
 * Explains why SQLite's native library cannot be loaded. The check loads the library instead of comparing versions, so a
 * library that the user has compiled passes on any system. The system is examined only after a failure.
 */
import { createRequire } from "node:module";
import { dirname } from "node:path";
import Database from "better-sqlite3";
import { commandFailure } from "../../lib/command-line/command-failure.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";

/** The newest symbol versions that the prebuilt libraries of better-sqlite3 for glibc use. */
export const prebuiltNeeds = { glibc: "2.34", glibcxx: "3.4.29" } as const;

/** Returns undefined on a system without glibc. */
function glibcVersion(): string | undefined {
  const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };
  return header.glibcVersionRuntime;
}

function causeAndRemedy(glibc: string | undefined): readonly string[] {
  const reinstall =
    "Install Bazaar again on this machine, in case the library is damaged or was compiled elsewhere.";
  if (glibc === undefined) return [reinstall];
  if (glibc.localeCompare(prebuiltNeeds.glibc, "en", { numeric: true }) < 0)
    return [
      `This system has glibc ${glibc}, but the prebuilt library needs ${prebuiltNeeds.glibc} or newer.`,
      "Use a newer system, such as Debian 12, Ubuntu 22.04 or RHEL 9, or a container (docs/operate/containers.md).",
    ];
  return [
    `This system's glibc ${glibc} is new enough. Check that its libstdc++ has GLIBCXX_${prebuiltNeeds.glibcxx}, which the prebuilt library needs too.`,
    reinstall,
  ];
}

/** Throws `CommandFailure` unless SQLite works in this process. Later databases reuse the loaded library. */
export function requireSqliteLibrary(): void {
  try {
    new Database(":memory:").close();
  } catch (error) {
    const directory = dirname(createRequire(import.meta.url).resolve("better-sqlite3/package.json"));
    const reported = error instanceof Error ? error.message : String(error);
    throw commandFailure(
      `SQLite's library, which Bazaar needs for its data, cannot be loaded: ${reported}`,
      ...causeAndRemedy(glibcVersion()),
      `Or compile the library, with Python, make and a C++20 compiler: \`npm run build-release --prefix ${quoteForShell(directory)}\`.`,
    );
  }
}
