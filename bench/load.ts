/**
 * Generates closed-loop load by running `wrk`, and parses its results. `wrk` needs so little processor time that both
 * cores are left to the servers.
 */
import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { TemporaryDirectory } from "./temporary-directory.ts";
import type { BenchmarkRequest } from "./workload.ts";

const execFileAsync = promisify(execFile);

export interface Load {
  readonly url: string;
  readonly connections: number;
  readonly seconds: number;
  /**
   * A Lua script for `wrk`. It must define `request`, and may count completed operations in the global `operations`.
   */
  readonly script: string;
}

export interface LoadResult {
  readonly requestsPerSecond: number;
  /** The rate of the operations that the script has counted, or `null` if it counts none. */
  readonly operationsPerSecond: number | null;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The number of non-2xx answers and lost connections. */
  readonly errors: number;
}

/** Throws an error that says what to install if `wrk` is missing. */
export async function requireWrk(): Promise<void> {
  try {
    await execFileAsync("wrk", ["--version"]);
  } catch (error) {
    // `wrk --version` prints its version and exits with 1.
    if (error instanceof Error && "code" in error && error.code === "ENOENT") {
      throw new Error("The benchmarks need wrk: apt-get install wrk");
    }
  }
}

export async function runWrk({ url, connections, seconds, script }: Load): Promise<LoadResult> {
  const directory = new TemporaryDirectory("load");
  try {
    const file = join(directory.path, "load.lua");
    await writeFile(file, `${script}\n${luaReportScript}`);
    const load = ["-t1", `-c${connections}`, `-d${seconds}s`, "--latency", "-s", file, url];
    const { stdout } = await execFileAsync("wrk", load);
    const line = stdout.split("\n").find((text) => text.startsWith("measured "));
    if (line === undefined) throw new Error(`wrk printed no results:\n${stdout}`);
    return JSON.parse(line.slice("measured ".length)) as LoadResult;
  } finally {
    directory.remove();
  }
}

const luaReportScript = `
local loadThread
setup = function(thread) loadThread = thread end
done = function(summary, latency, requests)
  local errors, seconds, counted = summary.errors, summary.duration / 1000000, loadThread:get("operations")
  io.write(string.format(
    'measured {"requestsPerSecond":%.1f,"operationsPerSecond":%s,"p50Ms":%.3f,"p99Ms":%.3f,"errors":%d}\\n',
    summary.requests / seconds, counted and counted / seconds or "null",
    latency:percentile(50) / 1000, latency:percentile(99) / 1000,
    errors.connect + errors.read + errors.write + errors.status + errors.timeout))
end`;

/** Lua helpers shared by the scripts. Call `add` only from `init`: before that, wrk does not know the Host header. */
const luaPreamble = `
local requests, n = {}, 0
local function add(method, path, body)
  local headers = {["Content-Type"] = body and "application/json", Host = wrk.headers["Host"]}
  requests[#requests + 1] = wrk.format(method, path, headers, body)
end
request = function()
  n = n + 1
  return requests[n % #requests + 1]
end`;

/** Builds a `wrk` script that cycles through requests. `calls` is Lua that adds each one with `add(method, path, body)`. */
export const buildCyclingScript = (calls: string): string =>
  `${luaPreamble}\ninit = function(args)\n${calls}\nend`;

/** Builds a `wrk` script that cycles through these requests. */
export function wrkScript(requests: readonly BenchmarkRequest[]): string {
  const calls = requests.map(({ method, path, body }) => {
    const text = body === undefined ? "nil" : `[==[${body}]==]`;
    return `  add("${method}", "${path}", ${text})`;
  });
  return buildCyclingScript(calls.join("\n"));
}
