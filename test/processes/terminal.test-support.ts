/**
 * Simulates a user's terminal, so that tests can run the documentation's commands exactly as written. Each terminal
 * works in a temporary folder, and so gets its own `data/`. The folder is either empty, or has a copy of `package.json`
 * and links to the directories that the npm scripts need.
 */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { collectOutput, commandLineIncludes, hasExited, type Output } from "../../lab/harness/processes.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { present } from "../../src/lib/assert.ts";
import { askSupervisor } from "../../src/processes/supervisor/control/control-client.ts";
import type { ClusterStatus } from "../../src/protocol/process.ts";

export const root = fileURLToPath(new URL("../../", import.meta.url));
const commandTimeoutMs = 60_000;
const readyTimeoutMs = 60_000;

export interface RunningCommand {
  readonly child: ChildProcess;
  /** The command's output so far. */
  readonly said: Output;
}

interface Reply {
  readonly data?: Readonly<Record<string, unknown>>;
  readonly error?: Readonly<Record<string, unknown>>;
}

export class Terminal {
  readonly directory = mkdtempSync(join(tmpdir(), "bazaar-terminal-"));
  readonly data: string;
  readonly #runningCommands = new Set<ChildProcess>();
  /** The ids of all processes that the market's status has shown. */
  readonly #seenPids = new Set<number>();
  readonly #closeOnSignal = (signal: NodeJS.Signals): void => {
    this.close();
    process.kill(process.pid, signal);
  };

  /**
   * With `folder` set to "project", Bazaar's npm scripts work in the terminal's folder. `data` is the relative path of
   * the market's data directory.
   */
  constructor(folder: "project" | "empty" = "project", data = "data") {
    this.data = join(this.directory, data);
    if (folder === "project") {
      copyFileSync(join(root, "package.json"), join(this.directory, "package.json"));
      for (const name of ["bin", "published", "scripts", "node_modules"])
        symlinkSync(join(root, name), join(this.directory, name));
    }
    // Also clean up on a signal. When a test file times out, the test runner kills it with a signal, and `after` hooks
    // do not run.
    process.once("SIGTERM", this.#closeOnSignal);
    process.once("SIGINT", this.#closeOnSignal);
  }

  /** Starts a shell command in its own process group, without waiting for it. */
  spawnCommand(line: string): RunningCommand {
    // The variables that npm sets for this test must not leak into the commands started here.
    const env = Object.entries(process.env).filter(([name]) => !/^(npm_|BAZAAR_|INIT_CWD$)/i.test(name));
    const child = spawn("/bin/sh", ["-c", line], {
      cwd: this.directory,
      env: Object.fromEntries(env),
      stdio: ["pipe", "pipe", "pipe"],
      detached: true,
    });
    this.#runningCommands.add(child);
    child.once("close", () => this.#runningCommands.delete(child));
    return { child, said: collectOutput(child) };
  }

  /** Runs a command that starts a market. Resolves, with the market's URL, once it has printed `ready`. */
  async startMarket(line: string): Promise<RunningCommand & { readonly url: string }> {
    const typed = this.spawnCommand(line);
    const url = await eventually(
      "`ready`",
      () => {
        assert.equal(typed.child.exitCode, null, typed.said.stderr);
        return /^ready in .*: (http:\S+)/m.exec(typed.said.stdout)?.[1];
      },
      readyTimeoutMs,
    );
    await this.status();
    return { ...typed, url };
  }

  /** Runs a command, asserts that it exits with code 0, and returns its standard output. */
  async run(line: string | undefined, withinMs = commandTimeoutMs): Promise<string> {
    const { child, said } = this.spawnCommand(present(line, "a command in the document"));
    const timer = setTimeout(() => signalProcessGroup(child, "SIGKILL"), withinMs);
    const [code] = (await once(child, "close")) as [number | null];
    clearTimeout(timer);
    assert.equal(code, 0, `${line} ended with ${code}: ${said.stdout}${said.stderr}`);
    return said.stdout;
  }

  /** Runs a `curl` command line, and parses its output as JSON. */
  async curl(line: string | undefined): Promise<Reply> {
    return JSON.parse(await this.run(line)) as Reply;
  }

  async status(): Promise<ClusterStatus> {
    const reply = await askSupervisor(this.data, { verb: "status" });
    assert.ok(reply.kind === "status");
    for (const { pid } of reply.cluster.processes) if (pid !== null) this.#seenPids.add(pid);
    return reply.cluster;
  }

  get pidsSeen(): readonly number[] {
    return [...this.#seenPids];
  }

  /** Kills everything that was started here, and removes the folder. */
  close(): void {
    process.off("SIGTERM", this.#closeOnSignal);
    process.off("SIGINT", this.#closeOnSignal);
    for (const child of this.#runningCommands) signalProcessGroup(child, "SIGKILL");
    for (const pid of this.#seenPids)
      if (commandLineIncludes(pid, this.directory)) process.kill(pid, "SIGKILL");
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 50 });
  }
}

export function signalProcessGroup(child: ChildProcess, signal: NodeJS.Signals): void {
  if (child.pid !== undefined && !hasExited(child)) process.kill(-child.pid, signal);
}
