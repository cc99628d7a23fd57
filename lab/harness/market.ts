/**
 * Runs a market of real processes for tests, benchmarks and fault injection: `bazaar up` as a child process, with its
 * own directory, on a free port. Faults are injected from outside, mostly as signals. The processes and the directory
 * are cleaned up by `close`, or when the calling process ends in any way.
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
import { systemErrorCode } from "../../src/lib/failure.ts";
import { internalHost, PortAllocator } from "../../src/lib/net/port-blocks.ts";
import { readLoggedEvents } from "../../src/processes/supervisor/children/logged-events.ts";
import type { ControlReply, ControlRequest } from "../../src/processes/supervisor/control/control.ts";
import { askSupervisor } from "../../src/processes/supervisor/control/control-client.ts";
import { followSuccessors } from "../../src/processes/supervisor/data-directory/successor.ts";
import type { ClusterStatus } from "../../src/protocol/process.ts";
import {
  bazaar,
  bazaarScriptPath,
  type CommandResult,
  collectOutput,
  commandLineIncludes,
  environmentWithoutBazaarSettings,
  hasExited,
  hasProcFiles,
  type Output,
  terminate,
} from "./processes.ts";
import { Timeline, unexpectedExits } from "./timeline.ts";
import { eventually, poll } from "./wait.ts";

export type ProcessRow = ClusterStatus["processes"][number];

/** How to start a test market. An omitted option has the default of `bazaar up`. */
export interface MarketOptions {
  /** The public port, if an address file fixes it. By default, a free one is chosen. */
  readonly port?: number;
  /** Runs the whole market in one process, whose startup costs about a third as much as a cluster's. */
  readonly standalone?: boolean;
  readonly orders?: number;
  readonly frontends?: number;
  readonly catalogs?: number;
  readonly cache?: number | "off";
  /** The value of `--log-keep`, in mebibytes. */
  readonly logKeep?: number;
  readonly logSegment?: number;
  /** The content of a market file, with which the market is created. It is open unless `words` say otherwise. */
  readonly definition?: object;
  /** Runs the market from another checkout, such as an older release: the path of that checkout's `bin/bazaar.mjs`. */
  readonly entry?: string;
  /** Further flags for `up`. */
  readonly words?: readonly string[];
  /** Called before the market's first start, to put files into its data directory. It may be async. */
  readonly prepare?: (data: string) => unknown;
  /** Where the market's directory is created; default: the system's temporary directory. */
  readonly parent?: string;
  /** An existing directory to use instead of a temporary one. `close` does not remove it. */
  readonly directory?: string;
  /** The maximum number of open files and connections of each process (`ulimit -n`). */
  readonly openFilesMax?: number;
  /** Additional environment variables for the market's processes. */
  readonly environment?: Readonly<Record<string, string>>;
  /**
   * For a market that will never become ready: stop waiting for its start when the output of `bazaar up` matches this
   * pattern. The market then has no `url`.
   */
  readonly isReadyWhen?: RegExp;
  /**
   * If a process is too busy to report its status, the supervisor returns an outdated one. This is how long
   * `Market.status` then retries, unless the process is paused or on another host. The default is 0, because waiting
   * would delay injected faults and measurements.
   */
  readonly freshStatusWithinMs?: number;
}

const startTimeoutMs = 120_000;
const stopTimeoutMs = 30_000;
const replicaCheckTimeoutMs = 60_000;
/**
 * How long to wait for the preferred replica to become leader. A leader hands over after ten seconds, but never to a
 * replica that answers slowly.
 */
const leaderTransferTimeoutMs = 15_000;
const logLinesShown = 25;
/**
 * Reserves ports for test markets. The reservations belong to this process and not to `bazaar up`, so that no other
 * market can take a port while its market is stopped for a restart.
 */
const publicPorts = new PortAllocator(Math.random);

/**
 * A watchdog shell script that cleans up if the process that started a market ends without closing it. When its
 * standard input ends, it stops `up` (pid $0, provided that its command line contains $1) and removes the directory $2.
 */
const cleanupWatchdogScript = `
cat > /dev/null
if { tr "\\0" " " < "/proc/$0/cmdline" || ps -ww -o args= -p "$0"; } 2> /dev/null | grep -qF -- "$1"; then
  kill -TERM "$0"
  while kill -0 "$0" 2> /dev/null; do sleep 0.1; done
fi
if [ -n "$2" ]; then rm -rf -- "$2"; fi`;

/** Returns a market file that has a shop's shipping, covered bundles and hidden figures only if `definition` states them. */
function plainMarketFile(definition: object): string {
  const stated: object | undefined = Reflect.get(definition, "itemDefaults");
  const itemDefaults = { requiresShipping: false, coversBundles: false, ...stated };
  return JSON.stringify({ hideSalesFigures: false, ...definition, itemDefaults });
}

export class Market {
  readonly directory: string;
  /** The data directory of the market. */
  readonly data: string;
  readonly #freshStatusWithinMs: number;
  #options: MarketOptions;
  #child: ChildProcess | undefined;
  #cleanupWatchdog: ChildProcess | undefined;
  #exited: Promise<number | null> = Promise.resolve(null);
  #output: Output = { stdout: "", stderr: "" };
  #url = "";
  #timeline: Timeline | undefined;
  /** The pid of every market process that has appeared in a status, so that `close` can kill leftovers. */
  readonly #seenPids = new Set<number>();
  /** The pids of processes that the caller killed directly, not through the supervisor. Their exits are expected. */
  readonly #killedPids = new Set<number>();
  /** The pids of processes that the caller paused directly with SIGSTOP, not through the supervisor. */
  readonly #pausedPids = new Set<number | null>();

  private constructor(options: MarketOptions) {
    this.#options = options;
    this.#freshStatusWithinMs = options.freshStatusWithinMs ?? 0;
    const { directory, parent = tmpdir() } = options;
    this.directory =
      directory === undefined ? mkdtempSync(join(parent, "bazaar-market-")) : resolve(directory);
    this.data = join(this.directory, "data");
  }

  /** Starts a new market, and resolves when it is ready for requests. */
  static async start(options: MarketOptions = {}): Promise<Market> {
    const market = new Market(options);
    try {
      if (options.definition !== undefined) {
        writeFileSync(market.file("market.json"), plainMarketFile(options.definition));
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
   * Starts the market's processes, and returns the startup time in milliseconds. A restart after `stop` reuses the same
   * data and port.
   */
  async up(options: MarketOptions = this.#options): Promise<number> {
    this.#options = options;
    this.#timeline = undefined;
    const started = performance.now();
    const port = this.#url === "" ? (options.port ?? (await publicPorts.choose(internalHost))) : this.port;
    const words = [
      options.entry ?? bazaarScriptPath,
      "up",
      "--data",
      this.data,
      "--port",
      `${port}`,
      ...this.#upFlags(),
    ];
    // Reserve a port for the web console too: its default port could fall into a range reserved for another test
    // market.
    if (!words.includes("--console")) words.push("--console", `${await publicPorts.choose(internalHost)}`);
    const { openFilesMax, environment, directory } = options;
    // To limit open files, start through a shell that runs `ulimit` and then replaces itself with the command.
    const limited =
      openFilesMax === undefined ? [] : ["sh", "-c", `ulimit -n ${openFilesMax} && exec "$0" "$@"`];
    const [command = "", ...rest] = [...limited, process.execPath, ...words];
    const isOwnMarket = options.definition !== undefined && !words.includes("--protocol");
    const openForTests = isOwnMarket && { BAZAAR_MIN_ACCESS: "open" };
    const child = spawn(command, rest, {
      stdio: ["ignore", "pipe", "pipe"],
      env: { ...environmentWithoutBazaarSettings(), ...openForTests, ...environment },
      // Use a separate process group, so that Ctrl-C reaches only the calling process, which may still need the market.
      detached: true,
    });
    const { promise, resolve: exited } = Promise.withResolvers<number | null>();
    child.once("close", (code) => exited(code));
    this.#child = child;
    this.#exited = promise;
    this.#output = collectOutput(child);
    this.#cleanupWatchdog?.kill("SIGKILL");
    const removed = directory === undefined ? this.directory : "";
    this.#cleanupWatchdog = spawn("sh", ["-c", cleanupWatchdogScript, `${child.pid}`, this.data, removed], {
      stdio: ["pipe", "ignore", "ignore"],
      detached: true,
    });
    this.#url = await eventually(
      "the market to be ready",
      () => {
        if (hasExited(child))
          throw new Error(
            `\`bazaar up\` exited with ${child.exitCode} before the market was ready:\n${this.supervisorOutput}`,
          );
        if (options.isReadyWhen?.test(this.#output.stdout)) return "";
        return /^ready in .*: (https?:\S+)/m.exec(this.#output.stdout)?.[1];
      },
      startTimeoutMs,
    );
    const tookMs = performance.now() - started;
    await this.status();
    return tookMs;
  }

  #upFlags(): readonly string[] {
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

  /** The stdout and stderr of `bazaar up` since its latest start. */
  get supervisorOutput(): string {
    return this.#output.stdout + this.#output.stderr;
  }

  /** The child process that runs `bazaar up`, which is the market's supervisor. */
  get supervisor(): ChildProcess {
    if (this.#child === undefined)
      throw new Error("the market has no supervisor process yet; start the market first");
    return this.#child;
  }

  /** Resolves to the exit code of `up` when it has exited; `null` if a signal ended it. */
  get exited(): Promise<number | null> {
    return this.#exited;
  }

  /** Returns the path of the file `name` in the market's temporary directory. */
  file(name: string): string {
    return join(this.directory, name);
  }

  /** `data`, or the directory in which a recovery has continued its market. */
  get #currentData(): string {
    return followSuccessors(this.data).directory;
  }

  replicaDirectory(name: string): string {
    return join(this.#currentData, name);
  }

  /**
   * Moves a stopped replica's directory into `folder`, which may be on another file system, and leaves a symbolic link
   * behind.
   */
  moveReplica(name: string, folder: string): void {
    const directory = this.replicaDirectory(name);
    cpSync(directory, join(folder, name), { recursive: true });
    rmSync(directory, { recursive: true });
    symlinkSync(join(folder, name), directory);
  }

  /** The cluster's name from cluster.json, which the market's processes send in their handshakes. */
  get clusterName(): string {
    const file: unknown = JSON.parse(readFileSync(join(this.#currentData, "cluster.json"), "utf8"));
    return (file as { cluster: string }).cluster;
  }

  /** Sends a control request to the market's supervisor. Throws if the supervisor refuses it. */
  async ask(request: ControlRequest): Promise<Exclude<ControlReply, { kind: "refused" }>> {
    const reply = await askSupervisor(this.#currentData, request);
    if (reply.kind === "refused") throw new Error(reply.message);
    return reply;
  }

  async status(): Promise<ClusterStatus> {
    const isStale = ({ silent, host, pid }: ProcessRow): boolean =>
      silent === true && host === undefined && !this.#pausedPids.has(pid);
    const untilMs = performance.now() + this.#freshStatusWithinMs;
    let cluster = await this.#askStatus();
    while (cluster.processes.some(isStale) && performance.now() < untilMs) cluster = await this.#askStatus();
    return cluster;
  }

  async #askStatus(): Promise<ClusterStatus> {
    const reply = await this.ask({ verb: "status" });
    if (reply.kind !== "status")
      throw new Error(`expected the market's status from the supervisor, but got: ${JSON.stringify(reply)}`);
    for (const { pid } of reply.cluster.processes) if (pid !== null) this.#seenPids.add(pid);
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

  /** The direct URL of each front-end, which bypasses the market's shared public port. */
  async frontendUrls(): Promise<readonly string[]> {
    return (await this.processes("frontend")).map(({ address, port }) => `http://${address}:${port}`);
  }

  async leader(): Promise<string> {
    return await eventually("a leader", async () => (await this.status()).leader ?? undefined);
  }

  /** Wait until a replica other than `name` leads. Returns its name. */
  async waitForLeaderOtherThan(name: string): Promise<string> {
    return await eventually(`another leader than ${name}`, async () => {
      const { leader } = await this.#askStatus();
      return leader !== null && leader !== name ? leader : undefined;
    });
  }

  /**
   * Whether the leader is the preferred replica, the one with the highest id. Any other leader transfers leadership to
   * it after a while, once the market is nearly at rest.
   */
  async hasPreferredLeader(): Promise<boolean> {
    const { leader, processes } = await this.status();
    const [preferred] = processes.filter(({ role }) => role === "order").sort((a, b) => b.id - a.id);
    return preferred?.name === leader;
  }

  /**
   * Waits up to `leaderTransferTimeoutMs` for the preferred replica to become leader, and returns even if it does not. Does
   * nothing if the log is in etcd or PostgreSQL.
   */
  async awaitPreferredLeader(): Promise<void> {
    if ((await this.status()).engine === "embedded")
      await poll(() => this.hasPreferredLeader(), leaderTransferTimeoutMs);
  }

  /** Waits for a leader, and returns the names of the followers. */
  async followers(): Promise<string[]> {
    const leader = await this.leader();
    return (await this.processes("order")).map(({ name }) => name).filter((name) => name !== leader);
  }

  /**
   * Waits until all processes are running, all replicas follow one leader, and every replica and catalog has reached
   * the highest position that any process had when this was called.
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

  /**
   * Returns the timeline of the market's events. The first call starts the recording, which lasts until the market
   * stops.
   */
  async watch(): Promise<Timeline> {
    if (this.#timeline !== undefined) return this.#timeline;
    const timeline = Timeline.watch(this.#currentData);
    this.#timeline = timeline;
    // The supervisor handles requests in sequence, so its reply to this status request proves that the recording has
    // begun.
    for (const { name, pid } of (await this.status()).processes) {
      const event = { kind: "process-started", pid: pid ?? 0 } as const;
      if (pid !== null) timeline.add({ at: Date.now(), process: name, event });
    }
    return timeline;
  }

  /** Tells `findUnexpectedExits` not to report the exit of the process with this pid. */
  expectExit(pid: number | null): void {
    if (pid !== null) this.#killedPids.add(pid);
  }

  /**
   * Describes the process exits that the caller did not cause. By default it reads the log files, whose size is
   * limited; after a long run, pass the events of `watch` instead.
   */
  async findUnexpectedExits(
    events = readLoggedEvents(join(this.#currentData, "logs")),
  ): Promise<readonly string[]> {
    return unexpectedExits(events, this.#killedPids);
  }

  /** Sends a signal to these processes at the same time. Returns how many it has reached. */
  signal(signal: NodeJS.Signals, rows: readonly Pick<ProcessRow, "pid">[]): number {
    let reached = 0;
    for (const { pid } of rows) {
      // Without /proc, trust the supervisor's report, because running `ps` would delay the signal.
      if (pid === null || (hasProcFiles && !commandLineIncludes(pid, this.data))) continue;
      if (signal === "SIGKILL" || signal === "SIGTERM") this.expectExit(pid);
      if (signal === "SIGSTOP") this.#pausedPids.add(pid);
      if (signal === "SIGCONT") this.#pausedPids.delete(pid);
      try {
        process.kill(pid, signal);
        reached++;
      } catch (error) {
        if (systemErrorCode(error) !== "ESRCH") throw error; // It has just exited.
      }
    }
    return reached;
  }

  async #signalByName(signal: NodeJS.Signals, names: readonly string[]): Promise<void> {
    const { processes } = await this.#askStatus();
    this.signal(
      signal,
      processes.filter(({ name }) => names.includes(name)),
    );
  }

  /** Kill these processes. The supervisor starts them again. */
  async kill(...names: readonly string[]): Promise<void> {
    await this.#signalByName("SIGKILL", names);
  }

  async pause(...names: readonly string[]): Promise<void> {
    await this.#signalByName("SIGSTOP", names);
  }

  async resume(...names: readonly string[]): Promise<void> {
    await this.#signalByName("SIGCONT", names);
    for (const { name, life } of (await this.status()).processes) {
      // A process that the supervisor paused must be resumed by the supervisor.
      if (names.includes(name) && life === "paused") await this.ask({ verb: "resume", name });
    }
  }

  /** Kill or pause the leader, even if leadership is just being transferred. Returns its name. */
  async killOrPauseLeader(how: "kill" | "pause"): Promise<string> {
    const reply = await this.ask({ verb: how, name: "leader", stayDown: false });
    const struck = reply.kind === "done" ? /^order-\d+/.exec(reply.message)?.[0] : undefined;
    if (struck === undefined)
      throw new Error(`could not ${how} the leader; the supervisor replied: ${JSON.stringify(reply)}`);
    return struck;
  }

  /** Kills a process, and tells the supervisor not to restart it until `start` is called. */
  async killAndKeepDown(name: string): Promise<void> {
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

  /**
   * Compares the replicas by running `bazaar check`. Returns its output if the check fails, or "" if the replicas
   * agree.
   */
  async findReplicaDifferences(...words: readonly string[]): Promise<string> {
    let said = "";
    const code = await poll(async () => {
      const checked = await this.run("check", ...words);
      said = `check ended with ${checked.code}: ${checked.stdout}${checked.stderr}`;
      // Exit code 4 means that not all replicas could be compared yet.
      return checked.code !== 4 && `${checked.code}`;
    }, replicaCheckTimeoutMs);
    return code === "0" ? "" : said;
  }

  /**
   * Returns diagnostic text for a failed test: the output of `up`, the recent events, and the last log lines of each
   * process.
   */
  describe(): string {
    const logs = join(this.#currentData, "logs");
    const files = existsSync(logs)
      ? readdirSync(logs)
          .filter((name) => name.includes(".log"))
          .sort()
      : [];
    const ends = files.map((name) => {
      const lines = readFileSync(join(logs, name), "utf8").trimEnd().split("\n");
      return [`${name}:`, ...lines.slice(-logLinesShown)].join("\n  ");
    });
    return [this.supervisorOutput, this.#timeline?.describe() ?? "", ...ends].join("\n");
  }

  /** Stop all processes gracefully, as Ctrl-C does. */
  async stop(): Promise<void> {
    if (this.#child !== undefined) await terminate(this.#child, stopTimeoutMs);
    this.#cleanupWatchdog?.kill("SIGKILL");
  }

  /** Stops the market and removes its directory, unless the caller supplied that as `MarketOptions.directory`. */
  async close(): Promise<void> {
    await this.stop();
    for (const pid of this.#seenPids) if (commandLineIncludes(pid, this.data)) process.kill(pid, "SIGKILL");
    if (this.#options.directory !== undefined) return;
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 50 });
  }

  /** The pids of all the market's processes that have appeared in any status so far. */
  get pidsSeen(): readonly number[] {
    return [...this.#seenPids];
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
