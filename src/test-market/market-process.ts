/**
 * Starts and controls a test market's process (main.ts) from within the test. This module sets no timers, because the
 * test may have mocked them.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../lib/module-url.ts";

/**
 * Matches the environment variables that a test market must not inherit: the settings of the shop's real market, such
 * as its archive, and the test runner's hooks.
 */
const withheldVariables = /^(OTEL_|BAZAAR_|NODE_OPTIONS$|NODE_TEST_CONTEXT$)/;
const errorCharactersMax = 8_000;

interface OutputRecord {
  readonly event?: string;
  readonly level?: string;
  readonly url?: string;
}

function parseRecord(line: string): OutputRecord {
  try {
    return JSON.parse(line);
  } catch {
    return {};
  }
}

export class MarketProcess {
  /** Resolves to the market's URL once the market takes orders. */
  readonly url: Promise<string>;
  readonly #child: ChildProcessWithoutNullStreams;
  /** Resolves to the exit code or the signal when the market's process has ended. */
  readonly #exitStatus: Promise<number | string | null>;
  readonly #answerResolvers: ((record: OutputRecord) => void)[] = [];
  #errorOutput = "";

  constructor(marketJson: string, token: string, flags: readonly string[]) {
    const directory = mkdtempSync(join(tmpdir(), "bazaar-"));
    const file = join(directory, "market.json");
    writeFileSync(file, marketJson);
    const env = {
      ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !withheldVariables.test(name))),
      BAZAAR_TOKEN: token,
      BAZAAR_PORT: "0",
      BAZAAR_MIN_ACCESS: "open",
      TEST_MARKET_DIRECTORY: directory,
    };
    const main = fileURLToPath(moduleUrl("./main.ts", import.meta.url));
    const paths = ["--data", join(directory, "data"), "--market", file];
    const output = ["--print", "json", "--log-level", "info"];
    const child = spawn(process.execPath, [main, "up", ...flags, "--standalone", ...paths, ...output], {
      env,
    });
    this.#child = child;
    child.on("error", ({ message }) => this.#recordErrorLine(message));
    // Ignore write errors: a write fails only after the process has ended, which `#nextAnswer` reports.
    child.stdin.on("error", () => {});
    createInterface({ input: child.stderr }).on("line", (line) => this.#recordErrorLine(line));
    createInterface({ input: child.stdout }).on("line", (line) => {
      const record = parseRecord(line);
      if (record.event === "ready" || record.event === "advanced") this.#answerResolvers.shift()?.(record);
      // Skip the `failed` event, because a failed start is already reported on standard error.
      else if (record.level === "error" && record.event !== "failed") this.#recordErrorLine(line);
    });
    this.#exitStatus = new Promise<number | string | null>((resolve) => {
      child.on("close", (code, signal) => resolve(code ?? signal));
      // A killed process cannot remove its directory.
    }).finally(() => rmSync(directory, { recursive: true, force: true }));
    this.url = this.#nextAnswer().then(({ url }) => String(url));
  }

  async advance(seconds: number): Promise<void> {
    this.#child.stdin.write(`${seconds}\n`);
    await this.#nextAnswer();
  }

  async close(): Promise<void> {
    this.#child.stdin.end();
    const status = await this.#exitStatus;
    // If the market has crashed, report it now. So far, the test may have seen only timeouts.
    if (status !== 0) throw this.#exitError(status);
  }

  #exitError(status: number | string | null): Error {
    const how = status === 0 ? "was stopped" : `exited with ${status}`;
    return new Error(`The test market ${how}.${this.#errorOutput}`);
  }

  #recordErrorLine(line: string): void {
    this.#errorOutput = `${this.#errorOutput}\n${line}`.slice(-errorCharactersMax);
  }

  #nextAnswer(): Promise<OutputRecord> {
    return new Promise((resolve, reject) => {
      this.#answerResolvers.push(resolve);
      this.#exitStatus.then((status) => reject(this.#exitError(status)), reject);
    });
  }
}
