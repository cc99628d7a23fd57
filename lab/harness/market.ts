/**
 * A market of real processes, for tests, benchmarks and fault injection: `up` in a process of its own, with a
 * directory of its own, on a free port. Faults reach its processes from outside, mostly as signals. Nothing remains
 * after `close`, nor after this process has ended in any way.
 */
import { type ChildProcess, spawn } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { systemCode } from "../../src/lib/failure.ts";
import { internalHost, PortBlocks } from "../../src/lib/net/port-blocks.ts";
import { readLoggedEvents } from "../../src/processes/supervisor/children/logged-events.ts";
import type { ControlReply, ControlRequest } from "../../src/processes/supervisor/control/control.ts";
import { askSupervisor } from "../../src/processes/supervisor/control/control-client.ts";
import type { ClusterStatus } from "../../src/protocol/process.ts";
import {
  bazaar,
  type CommandResult,
  commandLineIncludes,
  entry,
  hasExited,
  type Output,
  outputOf,
  ownEnvironment,
} from "./processes.ts";
import { Timeline, unexpectedExits } from "./timeline.ts";
import { eventually, poll } from "./wait.ts";

export type ProcessRow = ClusterStatus["processes"][number];

/** Omitted options have the defaults of `up`. */
export interface MarketOptions {
  /** Runs the market in one process, which starts at a third of the cost. */
  readonly standalone?: boolean;
  readonly orders?: number;
  readonly frontends?: number;
  readonly catalogs?: number;
  readonly cache?: number | "off";
  /** The value of `--log-keep`, in mebibytes. */
  readonly logKeep?: number;
  readonly logSegment?: number;
  /** The content of a market file, with which the market is created. */
  readonly definition?: object;
  /** The `bin/bazaar.mjs` of another checkout, whose `up` runs instead of this one's. */
  readonly entry?: string;
  /** Further flags for `up`. */
  readonly words?: readonly string[];
  /** Called before the first start, to fill the data directory. A promise is awaited. */
  readonly prepare?: (data: string) => unknown;
  /** Where the market's directory is created; default: the system's temporary directory. */
  readonly parent?: string;
  /** An existing directory for the market, which is not removed in the end. */
  readonly directory?: string;
  /** The maximum number of open files and connections of each process (`ulimit -n`). */
  readonly openFilesMax?: number;
  /** Variables to add to the environment of this process. */
  readonly environment?: Readonly<Record<string, string>>;
  /**
   * For a market that will never become ready: the start is complete when the output of `up` matches this. The market
   * then has no `url`.
   */
  readonly isReadyWhen?: RegExp;
  /**
   * How long `status` asks again while a local process that is not paused is too busy to answer. The supervisor shows
   * the previous status of such a process. Default: 0, because waiting would shift faults and measurements.
   */
  readonly freshStatusWithinMs?: number;
}

const startWithinMs = 120_000;
const stopWithinMs = 30_000;
const comparedWithinMs = 60_000;
/** A leader hands over after ten seconds, but never to a replica that answers slowly. So the wait needs a timeout. */
const transferWithinMs = 15_000;
const logLinesShown = 25;
/** This process reserves the public ports. A reservation by `up` would end with `stop`, and another market could take the port. */
const publicPorts = new PortBlocks(Math.random);

/**
 * Stops `up` (process $0, with $1 on its command line) and removes the directory $2 when standard input ends: when
 * the process that started the market has ended without closing it.
 */
const guardScript = `
cat > /dev/null
if tr "\\0" " " < "/proc/$0/cmdline" 2> /dev/null | grep -qF -- "$1"; then
  kill -TERM "$0"
  while kill -0 "$0" 2> /dev/null; do sleep 0.1; done
fi
if [ -n "$2" ]; then rm -rf -- "$2"; fi`;

export class Market {
  readonly directory: string;
  /** The data directory of the market. */
  readonly data: string;
  readonly #freshStatusWithinMs: number;
  #options: MarketOptions;
  #child: ChildProcess | undefined;
  #guard: ChildProcess | undefined;
  #exited: Promise<number | null> = Promise.resolve(null);
  #output: Output = { stdout: "", stderr: "" };
  #url = "";
  #timeline: Timeline | undefined;
  /** The ids of all processes that a status has shown. */
  readonly #seen = new Set<number>();
  /** The ids of processes that were ended without the supervisor. */
  readonly #ended = new Set<number>();
  /** The ids of processes that were paused without the supervisor. */
  readonly #paused = new Set<number | null>();

  private constructor(options: MarketOptions) {
    this.#options = options;
    this.#freshStatusWithinMs = options.freshStatusWithinMs ?? 0;
    const { directory, parent = tmpdir() } = options;
    this.directory =
      directory === undefined ? mkdtempSync(join(parent, "bazaar-market-")) : resolve(directory);
    this.data = join(this.directory, "data");
  }

  /** Resolves when the market is ready. */
  static async start(options: MarketOptions = {}): Promise<Market> {
    const market = new Market(options);
    try {
      if (options.definition !== undefined) {
        writeFileSync(market.file("market.json"), JSON.stringify(options.definition));
      }
      await options.prepare?.(market.data);
      await market.up();
    } catch (error) {
      await market.close();
      throw error;
    }
    return market;
  }

  /**
   * Start the market again after `stop`, with the same data and port. Returns the milliseconds until it was ready.
   */
  async up(options: MarketOptions = this.#options): Promise<number> {
    this.#options = options;
    this.#timeline = undefined;
    const started = performance.now();
    const port = this.#url === "" ? await publicPorts.choose(internalHost) : this.port;
    const words = [options.entry ?? entry, "up", "--data", this.data, "--port", `${port}`, ...this.#flags()];
    // The console's default port would lie in the block of another market.
    if (!words.includes("--console")) words.push("--console", `${await publicPorts.choose(internalHost)}`);
    const { openFilesMax, environment, directory } = options;
    // A shell sets the limit, and then runs the command with `exec`.
    const limited =
      openFilesMax === undefined ? [] : ["sh", "-c", `ulimit -n ${openFilesMax} && exec "$0" "$@"`];
    const [command = "", ...rest] = [...limited, process.execPath, ...words];
    const child = spawn(command, rest, {
      stdio: ["ignore", "pipe", "pipe"],
      env: { ...ownEnvironment(), ...environment },
      // Ctrl-C must reach only this process, which may still need the market.
      detached: true,
    });
    const { promise, resolve: exited } = Promise.withResolvers<number | null>();
    child.once("close", (code) => exited(code));
    this.#child = child;
    this.#exited = promise;
    this.#output = outputOf(child);
    this.#guard?.kill("SIGKILL");
    const removed = directory === undefined ? this.directory : "";
    this.#guard = spawn("sh", ["-c", guardScript, `${child.pid}`, this.data, removed], {
      stdio: ["pipe", "ignore", "ignore"],
      detached: true,
    });
    this.#url = await eventually(
      "the market to be ready",
      () => {
        if (hasExited(child)) throw new Error(`up exited with ${child.exitCode}:\n${this.said}`);
        if (options.isReadyWhen?.test(this.#output.stdout)) return "";
        return /^ready in .*: (https?:\S+)/m.exec(this.#output.stdout)?.[1];
      },
      startWithinMs,
    );
    const tookMs = performance.now() - started;
    await this.status();
    return tookMs;
  }

  #flags(): readonly string[] {
    const { orders, frontends, catalogs, cache, logKeep, logSegment, definition, words = [] } = this.#options;
    const market = definition && this.file("market.json");
    const named = {
      orders,
      frontends,
      catalogs,
      cache,
      "log-keep": logKeep,
      "log-segment": logSegment,
      market,
    };
    const given = Object.entries(named).flatMap(([flag, value]) =>
      value === undefined ? [] : [`--${flag}`, `${value}`],
    );
    return [...given, ...(this.#options.standalone ? ["--standalone"] : []), ...words];
  }

  get url(): string {
    return this.#url;
  }

  get port(): number {
    return Number(new URL(this.#url).port);
  }

  /** What `up` has written since it was last started. */
  get said(): string {
    return this.#output.stdout + this.#output.stderr;
  }

  /** The supervisor's process. */
  get supervisor(): ChildProcess {
    if (this.#child === undefined) throw new Error("the market was not started");
    return this.#child;
  }

  /** Resolves to the exit code of `up` when it has exited; `null` if a signal ended it. */
  get exited(): Promise<number | null> {
    return this.#exited;
  }

  /** A path in the market's directory. */
  file(name: string): string {
    return join(this.directory, name);
  }

  replicaDirectory(name: string): string {
    return join(this.data, name);
  }

  /** Move the files of a replica, which must not be running, to another file system. */
  moveReplica(name: string, folder: string): void {
    const directory = this.replicaDirectory(name);
    cpSync(directory, join(folder, name), { recursive: true });
    rmSync(directory, { recursive: true });
    symlinkSync(join(folder, name), directory);
  }

  /** The name that the market's processes put into their handshakes. */
  get cluster(): string {
    const file: unknown = JSON.parse(readFileSync(join(this.data, "cluster.json"), "utf8"));
    return (file as { cluster: string }).cluster;
  }

  /** Send a request to the supervisor. A refusal is thrown. */
  async ask(request: ControlRequest): Promise<Exclude<ControlReply, { kind: "refused" }>> {
    const reply = await askSupervisor(this.data, request);
    if (reply.kind === "refused") throw new Error(reply.message);
    return reply;
  }

  async status(): Promise<ClusterStatus> {
    const isStale = ({ silent, host, pid }: ProcessRow): boolean =>
      silent === true && host === undefined && !this.#paused.has(pid);
    const untilMs = performance.now() + this.#freshStatusWithinMs;
    let cluster = await this.#askStatus();
    while (cluster.processes.some(isStale) && performance.now() < untilMs) cluster = await this.#askStatus();
    return cluster;
  }

  async #askStatus(): Promise<ClusterStatus> {
    const reply = await this.ask({ verb: "status" });
    if (reply.kind !== "status") throw new Error(`not a status: ${JSON.stringify(reply)}`);
    for (const { pid } of reply.cluster.processes) if (pid !== null) this.#seen.add(pid);
    return reply.cluster;
  }

  async process(name: string): Promise<ProcessRow> {
    const row = (await this.status()).processes.find((process) => process.name === name);
    if (row === undefined) throw new Error(`no process ${name}`);
    return row;
  }

  async processes(role: ProcessRow["role"]): Promise<readonly ProcessRow[]> {
    return (await this.status()).processes.filter((row) => row.role === role);
  }

  /** The address of each front-end itself, without the public port. */
  async frontendUrls(): Promise<readonly string[]> {
    return (await this.processes("frontend")).map(({ address, port }) => `http://${address}:${port}`);
  }

  async leader(): Promise<string> {
    return await eventually("a leader", async () => (await this.status()).leader ?? undefined);
  }

  /** Wait until a replica other than `name` leads. Returns its name. */
  async leaderAfter(name: string): Promise<string> {
    return await eventually(`another leader than ${name}`, async () => {
      const { leader } = await this.#askStatus();
      return leader !== null && leader !== name ? leader : undefined;
    });
  }

  /** Whether the replica with the highest id leads. Any other leader hands over to it after a while. */
  async hasPreferredLeader(): Promise<boolean> {
    const { leader, processes } = await this.status();
    const [preferred] = processes.filter(({ role }) => role === "order").sort((a, b) => b.id - a.id);
    return preferred?.name === leader;
  }

  /** With the embedded log, wait for the preferred replica to lead. Continues regardless after `transferWithinMs`. */
  async awaitPreferredLeader(): Promise<void> {
    if ((await this.status()).engine === "embedded")
      await poll(() => this.hasPreferredLeader(), transferWithinMs);
  }

  /** Waits for a leader, and returns the names of the followers. */
  async followers(): Promise<string[]> {
    const leader = await this.leader();
    return (await this.processes("order")).map(({ name }) => name).filter((name) => name !== leader);
  }

  /**
   * Wait until all processes run, all replicas follow one leader, and all have applied everything that any of them had
   * applied at the call.
   */
  async untilHealthy(withinMs = 60_000): Promise<ClusterStatus> {
    let cluster = await this.status();
    const floor = Math.max(0, ...cluster.processes.map(({ position = 0 }) => position));
    const isReached = await poll(async () => {
      cluster = await this.status();
      return isHealthy(cluster, floor);
    }, withinMs);
    if (isReached) return cluster;
    const { leader, term, processes } = cluster;
    const rows = processes.map(({ name, life, state, position, recovering }) =>
      [name, life, state, position, recovering].filter((word) => word !== undefined).join(" "),
    );
    const what = `not healthy within ${withinMs / 1_000} s (leader ${leader ?? "none"}, term ${term})`;
    throw new Error(`${what}: ${rows.join("; ")}`);
  }

  /** Record the market's events, from the first call on, until it stops. */
  async watch(): Promise<Timeline> {
    if (this.#timeline !== undefined) return this.#timeline;
    const timeline = Timeline.watch(this.data);
    this.#timeline = timeline;
    // The supervisor handles requests in order: when it replies to this one, the recording has begun.
    for (const { name, pid } of (await this.status()).processes) {
      const event = { kind: "process-started", pid: pid ?? 0 } as const;
      if (pid !== null) timeline.add({ at: Date.now(), process: name, event });
    }
    return timeline;
  }

  /** Marks the exit of this process as expected. */
  expectExit(pid: number | null): void {
    if (pid !== null) this.#ended.add(pid);
  }

  /** Exits that nobody caused. Logs are limited: for long runs, pass the events of a timeline. */
  async unexpectedEnds(events = readLoggedEvents(join(this.data, "logs"))): Promise<readonly string[]> {
    return unexpectedExits(events, this.#ended);
  }

  /** Send a signal to these processes at the same time. */
  signal(signal: NodeJS.Signals, rows: readonly Pick<ProcessRow, "pid">[]): void {
    for (const { pid } of rows) {
      if (pid === null || !commandLineIncludes(pid, this.data)) continue;
      if (signal === "SIGKILL" || signal === "SIGTERM") this.expectExit(pid);
      if (signal === "SIGSTOP") this.#paused.add(pid);
      if (signal === "SIGCONT") this.#paused.delete(pid);
      try {
        process.kill(pid, signal);
      } catch (error) {
        if (systemCode(error) !== "ESRCH") throw error; // It has just exited.
      }
    }
  }

  async #signalNamed(signal: NodeJS.Signals, names: readonly string[]): Promise<void> {
    const { processes } = await this.#askStatus();
    this.signal(
      signal,
      processes.filter(({ name }) => names.includes(name)),
    );
  }

  /** Kill these processes. The supervisor starts them again. */
  async kill(...names: readonly string[]): Promise<void> {
    await this.#signalNamed("SIGKILL", names);
  }

  async pause(...names: readonly string[]): Promise<void> {
    await this.#signalNamed("SIGSTOP", names);
  }

  async resume(...names: readonly string[]): Promise<void> {
    await this.#signalNamed("SIGCONT", names);
    for (const { name, life } of (await this.status()).processes) {
      // A process that the supervisor paused must be resumed by the supervisor.
      if (names.includes(name) && life === "paused") await this.ask({ verb: "resume", name });
    }
  }

  /** Kill or pause the leader, even if leadership is just being transferred. Returns its name. */
  async strikeLeader(how: "kill" | "pause"): Promise<string> {
    const reply = await this.ask({ verb: how, name: "leader", stayDown: false });
    const struck = reply.kind === "done" ? /^order-\d+/.exec(reply.message)?.[0] : undefined;
    if (struck === undefined) throw new Error(`no process was struck: ${JSON.stringify(reply)}`);
    return struck;
  }

  /** Kill a process, which stays down until `start`. */
  async hold(name: string): Promise<void> {
    await this.ask({ verb: "kill", name, stayDown: true });
    await eventually(`${name} to be down`, async () => {
      const { life, pid } = await this.process(name);
      return life === "down" && pid === null;
    });
  }

  async start(name: string): Promise<void> {
    await this.ask({ verb: "start", name });
  }

  /** Run a subcommand of the command line on this market. */
  async run(subcommand: string, ...words: readonly string[]): Promise<CommandResult> {
    return await bazaar(subcommand, ...words, "--data", this.data);
  }

  /** Compare the replicas with `check`. Returns what it found, or an empty text. */
  async differences(...words: readonly string[]): Promise<string> {
    let said = "";
    const code = await poll(async () => {
      const checked = await this.run("check", ...words);
      said = `check ended with ${checked.code}: ${checked.stdout}${checked.stderr}`;
      // Exit code 4 means that not all replicas could be compared yet.
      return checked.code !== 4 && `${checked.code}`;
    }, comparedWithinMs);
    return code === "0" ? "" : said;
  }

  /** The last events and log lines of all processes. */
  describe(): string {
    const logs = join(this.data, "logs");
    const files = existsSync(logs) ? readdirSync(logs).sort() : [];
    const ends = files.map((name) => {
      const lines = readFileSync(join(logs, name), "utf8").trimEnd().split("\n");
      return [`${name}:`, ...lines.slice(-logLinesShown)].join("\n  ");
    });
    return [this.said, this.#timeline?.describe() ?? "", ...ends].join("\n");
  }

  /** Stop all processes gracefully, as Ctrl-C does. */
  async stop(): Promise<void> {
    const child = this.#child;
    if (child !== undefined && !hasExited(child)) {
      child.kill("SIGTERM");
      const timer = setTimeout(() => child.kill("SIGKILL"), stopWithinMs);
      await this.#exited;
      clearTimeout(timer);
    }
    this.#guard?.kill("SIGKILL");
  }

  /** Stop the market, and remove its directory unless that was given. */
  async close(): Promise<void> {
    await this.stop();
    for (const pid of this.#seen) if (commandLineIncludes(pid, this.data)) process.kill(pid, "SIGKILL");
    if (this.#options.directory !== undefined) return;
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 50 });
  }

  /** The ids of all processes that this market has had, as far as known. */
  get pidsSeen(): readonly number[] {
    return [...this.#seen];
  }
}

function isHealthy({ leader, term, processes }: ClusterStatus, floor: number): boolean {
  const id = processes.find(({ name }) => name === leader)?.id;
  return (
    leader !== null &&
    processes.every(({ up, life, role, state, position = 0, ...row }) => {
      if (!up || life !== "ready") return false;
      if (role === "frontend") return true;
      const follows =
        role === "catalog" || (state !== "recovering" && row.leader === id && row.term === term);
      return follows && position >= floor;
    })
  );
}
