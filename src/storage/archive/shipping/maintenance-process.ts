/**
 * Runs the archive's maintenance (storage/archive/maintenance/maintain-archive.ts) in a separate process, because
 * taking a full copy needs much processor time, and decodes the market's whole state.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { programFolder } from "../../../lib/module-url.ts";
import type { ArchiveConfig, ArchiveSurvey } from "../../../protocol/archive.ts";
import { ArchiveFailure } from "../objects/objects.ts";
import type { MaintenanceRun } from "./maintenance-schedule.ts";

/** By default V8 lets garbage grow to several times the decoded state, while the replicas need that memory. */
const nodeFlags = ["--no-warnings", "--max-semi-space-size=16", "--heap-growing-percent=50"];

/**
 * Runs maintenance in a child process. The child exits when its standard input closes: when `stopped` is aborted, or
 * this process is killed.
 */
export async function runMaintenanceProcess(
  { location, keepDays, data }: ArchiveConfig,
  { through, lastSegment, surveyor, report }: MaintenanceRun,
  stopped: AbortSignal,
): Promise<void> {
  const entry = fileURLToPath(new URL("bin/bazaar.mjs", programFolder));
  const flags = { archive: location, "archive-keep": keepDays, through, surveyor, data };
  const words = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, `${value}`]);
  const env = { ...process.env, ARCHIVE_LAST_SEGMENT: lastSegment?.key ?? "" };
  const child = spawn(process.execPath, [...nodeFlags, entry, "archive-upkeep", ...words], { env });
  const stop = (): unknown => child.stdin?.end();
  const reported = (line: string): void => {
    try {
      report(JSON.parse(line) as ArchiveSurvey);
    } catch {
      // The process was killed while it wrote the line.
    }
  };
  let errors = "";
  child.stdin?.on("error", () => {});
  child.stderr?.on("data", (chunk: Buffer) => {
    errors = `${errors}${chunk}`.slice(0, 400);
  });
  if (child.stdout) createInterface(child.stdout).on("line", reported);
  stopped.addEventListener("abort", stop);
  const [code, signal] = await once(child, "close").finally(() => stopped.removeEventListener("abort", stop));
  if (code !== 0)
    throw new ArchiveFailure(
      errors
        .replace(/^bazaar: /, "")
        .trim()
        .replaceAll(/\s+/g, " ") ||
        `the archive's maintenance process failed without an error message (exit status: ${signal ?? code})`,
    );
}
