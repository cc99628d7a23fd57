/**
 * The child process's side of the channel to its supervisor. It receives the configuration, starts the role (replica,
 * catalog or front-end), and answers the supervisor's requests.
 */

import { Socket } from "node:net";
import { latestRules } from "../../../app/schema.ts";
import { OperatingFailure, unavailableFailure } from "../../../lib/failure.ts";
import type { ServiceAddress } from "../../../lib/net/address.ts";
import { linkFaults } from "../../../lib/net/link-faults.ts";
import type { ListeningSocket } from "../../../lib/net/listening-socket.ts";
import { residentBytes } from "../../../lib/resident-bytes.ts";
import { within } from "../../../lib/waiting.ts";
import { type Crash, describeCrash } from "../../../protocol/crash.ts";
import { type FailureFacts, LogRefusal } from "../../../protocol/failure-facts.ts";
import { formatLogLine } from "../../../protocol/log-record.ts";
import type { ProcessMetrics, Sample } from "../../../protocol/metrics.ts";
import type {
  Certificate,
  ClusterStatus,
  FromProcess,
  LeaderFitness,
  ProcessConfig,
  ProcessEvent,
  ProcessHost,
  RequestRecord,
  RunningProcess,
  StateDigest,
  ToProcess,
} from "../../../protocol/process.ts";
import { AccessLogBuffer } from "./access-log-buffer.ts";
import { monotonicMs } from "./event-clock.ts";
import { openFilesMax } from "./open-files.ts";
import { PendingRequests } from "./pending-requests.ts";
import { type ScratchRole, startScratchRole } from "./scratch-role.ts";
import { ipcChannel, type SupervisorChannel } from "./supervisor-channel.ts";

/** Starts the replica, catalog or front-end that `config` describes, and resolves once it is ready. */
export type StartRole = (config: ProcessConfig, host: ProcessHost) => Promise<RunningProcess>;

/** How long to wait for a response from the supervisor. */
const responseTimeoutMs = 2_000;

/** How long a stopping process waits for the last lines of its access log to reach the supervisor. */
const accessLogFlushTimeoutMs = 250;

/**
 * Every second, the supervisor tells each replica whether it is fit to lead. A rating expires after this long, and the
 * replica then assumes that it is fit. Otherwise a stalled supervisor could leave the market without a leader.
 */
const fitnessValidMs = 10_000;

function requireResponse<Answer>(answer: Answer | undefined): Answer {
  if (answer !== undefined) return answer;
  throw unavailableFailure("The supervisor does not respond.");
}

/** Returns the memory, CPU, start time and event loop metrics, which every process reports. */
function processMetricSamples(): readonly Sample[] {
  const { user, system } = process.cpuUsage();
  const startedMs = performance.timeOrigin;
  return [
    { name: "process_resident_memory_bytes", value: residentBytes() },
    { name: "process_cpu_seconds_total", value: (user + system) / 1e6 },
    { name: "process_start_time_seconds", value: Math.round(startedMs) / 1_000 },
    {
      name: "bazaar_event_loop_busy_seconds_total",
      value: performance.eventLoopUtilization().active / 1_000,
    },
  ];
}

export class SupervisedProcessHost implements ProcessHost {
  readonly openFilesMax = openFilesMax();
  readonly #startRole: StartRole;
  readonly #channel: SupervisorChannel;
  readonly #statusRequests = new PendingRequests<ClusterStatus>();
  readonly #metricsRequests = new PendingRequests<readonly ProcessMetrics[]>();
  readonly #accessLog = new AccessLogBuffer(
    (lines, dropped) => new Promise((resolve) => this.#send({ kind: "requests", lines, dropped }, resolve)),
  );
  onWarmUp: () => void = () => {};
  certificate: Certificate | undefined;
  repeatedCrash: Crash | undefined;
  takeKeptPort: ProcessHost["takeKeptPort"];
  tracesRequests = false;
  #name = "";
  #highestPosition = 0;
  #lastFitness: { readonly fitness: LeaderFitness; readonly untilMs: number } = {
    fitness: "fit",
    untilMs: 0,
  };
  #watched = false;
  #isStarted = false;
  #runningRole: RunningProcess | undefined;
  #warmUpRole: ScratchRole | undefined;
  #stopping = false;
  /** The addresses of the order replicas, if the supervisor has sent an update since this process started. */
  #replicaAddresses: readonly ServiceAddress[] | undefined;
  #onReplicas: (orders: readonly ServiceAddress[]) => void = () => {};
  #isDraining = false;
  #onDraining: (isDraining: boolean) => void = () => {};
  readonly #keptPort = Promise.withResolvers<ListeningSocket | undefined>();

  constructor(start: StartRole, channel = ipcChannel) {
    this.#startRole = start;
    this.#channel = channel;
    process.on("uncaughtException", (error) => this.fatal(error));
    channel.listen({
      message: (message, handle) => this.#receive(message, handle),
      signalled: () => {
        // On SIGTERM or SIGHUP, notify the supervisor and wait to be told to stop. A process that has not been
        // started has no work to finish.
        if (this.#isStarted) this.#send({ kind: "told-to-end" });
        else void this.#stop();
      },
    });
  }

  get watched(): boolean {
    return this.#watched;
  }

  get highestPosition(): number {
    return this.#highestPosition;
  }

  get fitness(): LeaderFitness {
    return performance.now() < this.#lastFitness.untilMs ? this.#lastFitness.fitness : "fit";
  }

  reached(position: number, isLogLost = false): void {
    this.#send({ kind: "reached", position, isLogLost });
  }

  emit(event: ProcessEvent): void {
    this.#send({ kind: "event", monotonicMs: monotonicMs(), event });
  }

  logRequest(fields: RequestRecord): void {
    const level = fields.status < 500 ? "info" : "warn";
    this.#accessLog.add(
      formatLogLine({ at: Date.now(), level, process: this.#name, event: "request", fields }),
    );
  }

  onReplicas(listener: (orders: readonly ServiceAddress[]) => void): void {
    this.#onReplicas = listener;
    if (this.#replicaAddresses !== undefined) listener(this.#replicaAddresses);
  }

  onDraining(listener: (isDraining: boolean) => void): void {
    this.#onDraining = listener;
    listener(this.#isDraining);
  }

  sharePort(socket: ListeningSocket): void {
    this.#channel.send({ kind: "keep-port" }, undefined, socket);
  }

  async cluster(): Promise<ClusterStatus> {
    return requireResponse(
      await this.#statusRequests.openShared(responseTimeoutMs, (ticket) =>
        this.#send({ kind: "ask-cluster", ticket }),
      ),
    );
  }

  async metrics(): Promise<readonly ProcessMetrics[]> {
    return requireResponse(
      await this.#metricsRequests.openShared(responseTimeoutMs, (ticket) =>
        this.#send({ kind: "ask-all-metrics", ticket }),
      ),
    );
  }

  fatal(error: unknown): void {
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    this.#channel.print(`fatal: ${text}`);
    this.#send({ kind: "crashed", crash: describeCrash(error) });
    this.#channel.exit(1);
  }

  fail(message: string, facts?: FailureFacts): void {
    this.#channel.print(message);
    this.#send({ kind: "failed", message, ...facts }, () => this.#channel.exit(1));
  }

  #receive(message: ToProcess, handle: unknown): void {
    switch (message.kind) {
      case "start":
        this.#isStarted = true;
        this.#name = message.config.name;
        void this.#run(message.config);
        return;
      case "links":
        linkFaults.set(message.self, message.rules);
        return;
      case "highest-position":
        this.#highestPosition = message.position;
        return;
      case "repeated-crash":
        this.repeatedCrash = message.crash;
        return;
      case "fitness":
        this.#lastFitness = { fitness: message.fitness, untilMs: performance.now() + fitnessValidMs };
        return;
      case "drain":
        this.#isDraining = message.on;
        this.#onDraining(message.on);
        return;
      case "ask-status":
        if (this.#runningRole === undefined) return;
        this.#send({
          kind: "status",
          ticket: message.ticket,
          status: { ...this.#runningRole.status(), knownRules: latestRules },
        });
        return;
      case "ask-metrics": {
        const ofProcess = this.#channel.reportsProcess ? processMetricSamples() : [];
        const samples = [...ofProcess, ...(this.#runningRole?.metrics?.() ?? [])];
        this.#send({ kind: "metrics", ticket: message.ticket, samples });
        return;
      }
      case "ask-digest":
        void this.#answerDigest(message.ticket);
        return;
      case "port":
        this.#keptPort.resolve(handle as ListeningSocket | undefined);
        return;
      case "ping":
        if (message.offersPort) {
          this.#acceptPortOffer();
          return;
        }
        this.#runningRole?.notePortBacklog?.(message.hasBacklog === true);
        this.#send({ kind: "pong", ...(this.#runningRole?.isFull?.() === true && { isFull: true }) });
        return;
      case "connection":
        this.#acceptConnection(handle);
        return;
      case "certificate":
        this.certificate = message.certificate;
        return;
      case "cluster":
        this.#statusRequests.settle(message.ticket, message.cluster);
        return;
      case "all-metrics":
        this.#metricsRequests.settle(message.ticket, message.processes);
        return;
      case "replicas":
        this.#replicaAddresses = message.orders;
        this.#onReplicas(message.orders);
        return;
      case "change-members": {
        const refusal =
          this.#runningRole === undefined ? "not-leading" : this.#runningRole.changeMembers?.(message.change);
        this.#send({ kind: "change-answered", ticket: message.ticket, refusal: refusal ?? null });
        return;
      }
      case "lead-on": {
        const { ticket, forMs } = message;
        const leadsOn = this.#runningRole !== undefined && (this.#runningRole.leadOn?.(forMs) ?? true);
        this.#send({ kind: "lead-on-answered", ticket, leadsOn });
        return;
      }
      case "scratch": {
        const answer = { kind: "scratch-answered", ticket: message.ticket } as const;
        this.#setWarmUpRole(message.config).then(
          () => this.#send(answer),
          (error: unknown) => this.#send({ ...answer, error: String(error) }),
        );
        return;
      }
      case "watch":
        this.#watched = message.on;
        this.tracesRequests = message.requests === true;
        return;
      case "stop":
        void this.#stop(message.isMarketStopping);
        return;
      default:
        // Ignore unknown kinds of message, which a newer version of the supervisor may send.
        message satisfies never;
    }
  }

  async #run(config: ProcessConfig): Promise<void> {
    try {
      this.#runningRole = await this.#startRole(config, this);
    } catch (error) {
      if (error instanceof LogRefusal) this.fail(error.message, error.facts);
      else if (error instanceof OperatingFailure && error.code === "wrong-data") this.fail(error.message);
      else this.fatal(error);
      return;
    }
    if (!this.#stopping) this.#send({ kind: "ready" });
    else await this.#stop();
  }

  async #setWarmUpRole(config: ProcessConfig | undefined): Promise<void> {
    if (config !== undefined) this.onWarmUp();
    const earlier = this.#warmUpRole;
    this.#warmUpRole = config && startScratchRole((host) => this.#startRole(config, host));
    await Promise.all([this.#warmUpRole?.started, earlier?.stop()]);
  }

  #acceptPortOffer(): void {
    this.takeKeptPort = () => {
      this.#send({ kind: "ask-port" });
      return this.#keptPort.promise;
    };
    this.#send({ kind: "pong", wantsPort: true });
  }

  /**
   * Takes over a client connection from the supervisor. It sends `taken` before reading from the connection, because
   * without that message the supervisor may pass the connection to another front-end.
   */
  #acceptConnection(handle: unknown): void {
    this.#send({ kind: "taken" }, () => {
      // If a connection was closed while the supervisor was passing it to this process, the message arrives without a
      // socket.
      if (!(handle instanceof Socket)) return;
      // Let the client close its sending side and still read the reply, as on connections that this process accepts
      // itself.
      handle.allowHalfOpen = true;
      if (this.#runningRole?.connection === undefined) handle.destroy();
      else this.#runningRole.connection(handle);
    });
  }

  async #answerDigest(ticket: number): Promise<void> {
    const recomputed = this.#runningRole?.digest?.() as Promise<StateDigest> | undefined;
    const digest = await recomputed?.catch((error: unknown) => {
      return { error: error instanceof Error ? error.message : String(error) };
    });
    this.#send({ kind: "digest", ticket, ...(digest && { digest }) });
  }

  async #stop(isMarketStopping = false): Promise<void> {
    const again = this.#stopping;
    this.#stopping = true;
    // A process that is still starting can exit at once: it has accepted no request, and its files are always
    // crash-safe.
    if (this.#runningRole === undefined) return this.#channel.exit(0);
    if (again) return;
    try {
      if (!isMarketStopping) await this.#runningRole.handOver?.();
      await this.#runningRole.stop();
    } catch (error) {
      this.fatal(error);
    }
    await within(accessLogFlushTimeoutMs, this.#accessLog.sent());
    this.#channel.exit(0);
  }

  #send(message: FromProcess, sent?: () => void): void {
    this.#channel.send(message, sent);
  }
}
