/**
 * Supervises one process of the market across restarts: starts it, exchanges messages with it, detects when it exits,
 * and restarts it. lifecycle.ts decides whether and when to restart.
 */

import { spawn } from "node:child_process";
import type { Socket } from "node:net";
import { assert } from "../../../lib/assert.ts";
import { readTextFile } from "../../../lib/files/text-file.ts";
import type { ServiceAddress } from "../../../lib/net/address.ts";
import type { ListeningSocket } from "../../../lib/net/listening-socket.ts";
import type { Crash } from "../../../protocol/crash.ts";
import type { FailureFacts } from "../../../protocol/failure-facts.ts";
import type { ProcessMetrics, Sample } from "../../../protocol/metrics.ts";
import type {
  ClusterStatus,
  FromProcess,
  ProcessConfig,
  ProcessStatus,
  ToProcess,
} from "../../../protocol/process.ts";
import type { ObservedEvent, SupervisorEvent } from "../../../protocol/timeline.ts";
import type { Child } from "./child.ts";
import { ConnectionTarget } from "./connection-target.ts";
import { monotonicMs } from "./event-clock.ts";
import { KeptPort } from "./kept-port.ts";
import {
  afterExit,
  afterReady,
  afterSpawn,
  afterStartRequest,
  isCrashLooping,
  type LifecycleState,
  neverStarted,
} from "./lifecycle.ts";
import { PendingRequests } from "./pending-requests.ts";
import type { ProcessLog } from "./process-log.ts";

export interface ProcessPlan {
  readonly name: string;
  readonly role: ProcessConfig["role"];
  readonly id: number;
  readonly host: string;
  readonly port: number;
  /** The random id of this start of the market. */
  readonly run?: string;
  /** The program and all its arguments. */
  readonly command: readonly string[];
  readonly log: ProcessLog;
  /** Set in a standalone market: starts the role inside the supervisor's process, instead of running `command`. */
  readonly inline?: () => Child;
}

/**
 * Whether a process is paused by a signal such as SIGSTOP. In /proc/PID/stat, the state follows the parenthesised name:
 * see proc(5).
 */
export function isStoppedBySignal(pid: number): boolean {
  // On systems without /proc, no process appears stopped. The supervisor then knows only about the pauses that it
  // caused itself.
  const stat = readTextFile(`/proc/${pid}/stat`) ?? "";
  return stat.startsWith("T", stat.lastIndexOf(")") + 2);
}

export interface SupervisedProcessOwner {
  onEvent(event: ObservedEvent): void;
  /** Called when the process's lifecycle state or pid has changed. */
  changed(): void;
  /** Called when an order replica reports that it has applied the commands up to this position. */
  reached(position: number): void;
  cluster(): Promise<ClusterStatus>;
  metrics(): Promise<readonly ProcessMetrics[]>;
}

/** The kinds of messages that configure a process, in the order in which the supervisor sends them at each start. */
const configMessageKinds = [
  "links",
  "highest-position",
  "repeated-crash",
  "fitness",
  "certificate",
  "drain",
  "start",
  "watch",
] as const;
type ConfigMessage = Extract<ToProcess, { readonly kind: (typeof configMessageKinds)[number] }>;

/** Maps each kind of request that the supervisor sends to a process to the kind of its response. */
interface ResponseKindByRequest {
  readonly "ask-status": "status";
  readonly "ask-metrics": "metrics";
  readonly "ask-digest": "digest";
  readonly "change-members": "change-answered";
  readonly "lead-on": "lead-on-answered";
  readonly scratch: "scratch-answered";
}
type ResponseTo<Kind extends keyof ResponseKindByRequest> = Extract<
  FromProcess,
  { readonly kind: ResponseKindByRequest[Kind] }
>;
type RequestOf<Kind extends keyof ResponseKindByRequest> = Omit<
  Extract<ToProcess, { readonly kind: Kind }>,
  "ticket" | "kind"
>;

/** The kinds of messages that the supervisor still handles if they arrive after their sender has exited. */
const kindsValidAfterExit: ReadonlySet<FromProcess["kind"]> = new Set([
  "event",
  "requests",
  "taken",
  "keep-port",
  "reached",
  "crashed",
  "failed",
]);

const responseTimeoutMs = 300;
/**
 * When a child process reports SIGTERM, the signal may have been sent to the supervisor too. The supervisor waits this
 * long for its own SIGTERM, which makes it stop all processes in the right order. If none arrives, it stops only that
 * child.
 */
const supervisorSignalWaitMs = 500;
const stopTimeoutMs = 5_000;
const lastLinesShown = 5;

export class SupervisedProcess {
  readonly plan: ProcessPlan;
  readonly name: string;
  readonly role: ProcessPlan["role"];
  /**
   * Passes client connections from the public port to this process. Used only if the process is one of several
   * front-ends.
   */
  readonly connections = new ConnectionTarget(() => this.#lifecycle.state === "ready");
  /**
   * Set if the TLS certificate files have changed and are now unusable. It holds the reason, which is reported in
   * `ClusterStatus`.
   */
  certificateProblem: string | undefined;
  readonly #owner: SupervisedProcessOwner;
  readonly #requests = new PendingRequests<FromProcess>();
  /** The latest configuration message of each kind. All of them are sent again whenever the process starts. */
  readonly #configMessages = new Map<ConfigMessage["kind"], ConfigMessage>();
  /** Used only if the process is the market's only front-end. */
  readonly #keptPort = new KeptPort();
  /** True until the child has said whether it wants the kept port. Its configuration is held back until then. */
  #isOfferingPort = false;
  #child: Child | undefined;
  #lifecycle = neverStarted;
  /** True while `kill --stay-down` has sent SIGKILL, but the process has not exited yet. */
  #isBeingKilled = false;
  #isLogLost = false;
  /** What /proc showed last. After `pause`, it takes a moment to show the stop. */
  #wasStopped = false;
  /** The last crash that the process reported, with the child process (incarnation) that reported it. */
  #lastCrash: (Crash & { readonly child: Child }) | undefined;
  /** The child process that exited most recently. */
  #previousChild: Child | undefined;
  #failureFacts: FailureFacts = {};
  #startedAtMs = 0;
  #lastStatus: ProcessStatus | undefined;
  #restartTimer: NodeJS.Timeout | undefined;
  #exitPromise: PromiseWithResolvers<void> | undefined;

  constructor(plan: ProcessPlan, events: SupervisedProcessOwner) {
    this.plan = plan;
    this.name = plan.name;
    this.role = plan.role;
    this.#owner = events;
  }

  /**
   * The process's lifecycle state, as in the `life` field of `ClusterStatus`. It is also `paused` if /proc shows that a
   * signal from outside has stopped the process.
   */
  get life(): LifecycleState {
    const { state } = this.#lifecycle;
    if (state !== "ready" && state !== "paused") return state;
    if (this.pid !== undefined && isStoppedBySignal(this.pid)) return "paused";
    // The SIGCHLD for a SIGCONT comes only once the child is scheduled again.
    return this.#wasStopped ? "ready" : state;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  get restarts(): number {
    return this.#lifecycle.restarts;
  }

  /** Why the process has failed, or `undefined` if it has not. */
  get failure(): string | undefined {
    return this.#lifecycle.state === "failed" ? this.#failureReason() : undefined;
  }

  /** What the process reported about its failure. Empty unless it has failed. */
  get failureFacts(): FailureFacts {
    return this.#lifecycle.state === "failed" ? this.#failureFacts : {};
  }

  /** The reason for the last crash if the process is in a crash loop, and otherwise `undefined`. */
  get crashing(): string | undefined {
    const last = this.#previousChild;
    if (last === undefined || !isCrashLooping(this.#lifecycle, performance.now())) return undefined;
    if (this.#lastCrash?.child === last) return this.#lastCrash.error;
    if (last.killed || last.exitCode === 0) return undefined;
    return last.signalCode === null ? `exit code ${last.exitCode}` : `signal ${last.signalCode}`;
  }

  /** Whether this process is an order replica that has reported that committed entries are missing from the log. */
  get isLogLost(): boolean {
    return this.#isLogLost;
  }

  /** Whether this process is a front-end on a host that is being drained of client traffic. */
  get isDraining(): boolean {
    const setting = this.#configMessages.get("drain");
    return setting?.kind === "drain" && setting.on;
  }

  /** The last status that the process reported since it started. It remains available while the process is paused. */
  get lastStatus(): ProcessStatus | undefined {
    return this.#lastStatus;
  }

  /** Starts the child process, and sends it the stored configuration messages. */
  spawn(): void {
    assert(this.#child === undefined, `${this.plan.name} is already running`);
    clearTimeout(this.#restartTimer);
    const [program, ...args] = this.plan.command;
    assert(program !== undefined, "a command has a program");
    this.#lifecycle = afterSpawn(this.#lifecycle);
    this.#isBeingKilled = false;
    this.#isLogLost = false;
    this.#wasStopped = false;
    this.#failureFacts = {};
    this.#lastStatus = undefined;
    this.#startedAtMs = performance.now();
    this.plan.log.clearTail();
    // `detached` gives the child its own session, so that Ctrl-C reaches only the supervisor, which then stops the
    // processes in the right order.
    const child: Child =
      this.plan.inline?.() ??
      spawn(program, args, { stdio: ["ignore", "pipe", "pipe", "ipc"], detached: true });
    this.#child = child;
    this.#exitPromise = Promise.withResolvers<void>();
    child.stdout?.on("data", (chunk: Buffer) => this.plan.log.logOutput(chunk));
    child.stderr?.on("data", (chunk: Buffer) => this.plan.log.logOutput(chunk));
    child.on("message", (message, handle) => this.#receive(child, message as FromProcess, handle));
    this.connections.attach(child);
    // Unlike "close", "exit" does not wait for grandchildren that hold the pipes open. Remaining output is still read.
    child.once("exit", (code, signal) => this.#onExit(child, code, signal));
    child.on("error", (error) => {
      this.plan.log.logOutput(Buffer.from(`${error.message}\n`));
      if (child.pid === undefined) this.#onExit(child, null, null);
    });
    if (child.pid !== undefined) this.emit({ kind: "process-started", pid: child.pid, run: this.plan.run });
    this.#owner.changed();
    // The front-end is configured only after it has answered the offer, or it would bind the port itself.
    this.#isOfferingPort = this.#keptPort.isOpen;
    if (this.#isOfferingPort) this.#send({ kind: "ping", offersPort: true });
    else this.#sendConfigMessages();
  }

  #sendConfigMessages(): void {
    for (const setting of configMessageKinds.flatMap((kind) => this.#configMessages.get(kind) ?? []))
      this.#send(setting);
  }

  #finishPortOffer(): void {
    this.#isOfferingPort = false;
    this.#sendConfigMessages();
  }

  /** Sends a configuration message to the process now, and stores it to be sent again after each restart. */
  set(setting: ConfigMessage): void {
    this.#configMessages.set(setting.kind, setting);
    this.#send(setting);
  }

  /** Tells the process the new list of order replicas, and stores the list in its configuration for later restarts. */
  updateReplicas(orders: readonly ServiceAddress[]): void {
    const start = this.#configMessages.get("start");
    if (start?.kind !== "start" || !("orders" in start.config)) return;
    this.#configMessages.set("start", { ...start, config: { ...start.config, orders } as ProcessConfig });
    this.#send({ kind: "replicas", orders });
  }

  /** Sends a request to the process. Resolves to `undefined` if the process is not ready, or does not respond in time. */
  async ask<Kind extends keyof ResponseKindByRequest>(
    kind: Kind,
    request: RequestOf<Kind>,
    withinMs = responseTimeoutMs,
  ): Promise<ResponseTo<Kind> | undefined> {
    if (this.#lifecycle.state !== "ready") return undefined;
    const response = await this.#requests.open(withinMs, (ticket) =>
      this.#send({ kind, ticket, ...request } as unknown as ToProcess),
    );
    return response as ResponseTo<Kind> | undefined;
  }

  /**
   * Stops the temporary role (replica, catalog or front-end) that this process runs to warm up its code. Returns that
   * role's error if it has failed. A paused process stops the role when it is resumed.
   */
  async stopWarmUpRole(withinMs: number): Promise<string | undefined> {
    if (this.#lifecycle.state !== "ready") this.#send({ kind: "scratch", ticket: 0 });
    return (await this.ask("scratch", {}, withinMs))?.error;
  }

  /**
   * Returns the metrics that the supervisor keeps about this process, plus the process's own metrics if it responds in
   * time.
   */
  async askMetrics(): Promise<ProcessMetrics> {
    const own = await this.ask("ask-metrics", {});
    const observed: readonly Sample[] = [
      { name: "bazaar_process_up", value: this.life === "ready" ? 1 : 0 },
      { name: "bazaar_process_restarts_total", value: this.restarts },
      ...(this.role === "frontend"
        ? [{ name: "bazaar_draining", value: Number(this.isDraining) } as const]
        : []),
    ];
    return { process: this.plan.name, role: this.plan.role, samples: [...observed, ...(own?.samples ?? [])] };
  }

  /** Adds an event that the supervisor caused or observed to the timeline. */
  emit(event: SupervisorEvent): void {
    this.#emitAt(monotonicMs(), event);
  }

  /** Send SIGKILL. Without `stayDown` the process is restarted, as after any crash. */
  kill(stayDown: boolean): void {
    if (stayDown) {
      this.disableRestart();
      if (this.#child === undefined) this.#setState("down");
    }
    if (this.#child === undefined) return;
    this.#isBeingKilled ||= stayDown;
    this.#wasStopped = false;
    this.emit({ kind: "process-killed" });
    this.#child.kill("SIGKILL");
  }

  /**
   * Starts a process that is down, has failed or is waiting for its next restart, and resets its restart backoff. If it
   * was just killed, it is started as soon as it has exited. Returns false if it is already running.
   */
  restart(): boolean {
    if (this.#child !== undefined && !this.#isBeingKilled) return false;
    this.#lifecycle = afterStartRequest(this.#lifecycle);
    this.#lastCrash = undefined;
    this.#configMessages.delete("repeated-crash");
    if (this.#child === undefined) this.spawn();
    return true;
  }

  pause(): boolean {
    this.recordOutsideSignal();
    if (this.#lifecycle.state !== "ready") return false;
    this.#child?.kill("SIGSTOP");
    this.#setState("paused");
    if (!this.#wasStopped) this.emit({ kind: "process-paused" });
    return true;
  }

  resume(): boolean {
    if (this.life !== "paused") return false;
    // Emit the event before sending SIGCONT, so that it precedes all events of the resumed process on the timeline.
    this.emit({ kind: "process-resumed" });
    this.#child?.kill("SIGCONT");
    this.#wasStopped = false;
    this.#setState("ready");
    return true;
  }

  /** Puts a SIGSTOP or SIGCONT from outside on the timeline. Call it at each SIGCHLD, which both signals cause. */
  recordOutsideSignal(): void {
    const isStopped = this.pid !== undefined && isStoppedBySignal(this.pid);
    if (isStopped === this.#wasStopped) return;
    this.#wasStopped = isStopped;
    const { state } = this.#lifecycle;
    if (isStopped && state === "ready") this.emit({ kind: "process-paused" });
    if (isStopped || (state !== "ready" && state !== "paused")) return;
    this.emit({ kind: "process-resumed" });
    this.#setState("ready");
  }

  /** Do not restart the process when it exits. */
  disableRestart(): void {
    this.#lifecycle = { ...this.#lifecycle, desired: "down" };
    this.#isBeingKilled = false;
    clearTimeout(this.#restartTimer);
    this.#keptPort.close();
  }

  /**
   * Asks the process to stop, and kills it if it does not within `withinMs`. Resolves when it has exited. A leader first
   * hands over its leadership, unless the whole market is stopping.
   */
  async stop(withinMs = stopTimeoutMs, isMarketStopping = false): Promise<void> {
    this.disableRestart();
    const child = this.#child;
    if (child === undefined) return;
    // Resume the process first, because a paused one could not receive the stop message. A running process ignores
    // SIGCONT.
    child.kill("SIGCONT");
    this.#send({ kind: "stop", isMarketStopping });
    using _killTimer = setTimeout(() => child.kill("SIGKILL"), withinMs);
    await this.#exitPromise?.promise;
  }

  /**
   * Handles a child's report of SIGTERM or SIGHUP. Unless the whole market begins to stop meanwhile, the child is
   * stopped cleanly and then restarted.
   */
  #stopAfterSignal(child: Child): void {
    setTimeout(() => {
      if (child !== this.#child || this.#lifecycle.desired !== "running") return;
      this.#keptPort.noteUnattended();
      this.#send({ kind: "stop" });
    }, supervisorSignalWaitMs).unref();
  }

  #emitAt(at: number, event: ObservedEvent["event"]): void {
    this.#owner.onEvent({ monotonicMs: at, process: this.plan.name, event });
  }

  #send(message: ToProcess, socket?: ListeningSocket): void {
    // Ignore errors from sending on a closing channel: the "exit" event reports that the process has ended.
    if (this.#child?.connected) this.#child.send(message, socket as Socket | undefined, {}, () => undefined);
  }

  #receive(child: Child, message: FromProcess, handle: unknown): void {
    // A message from an exited child may arrive after the restart. Most such messages say nothing about the new child,
    // and are dropped.
    if (child !== this.#child && !kindsValidAfterExit.has(message.kind)) return;
    switch (message.kind) {
      case "ready": {
        const nowMs = performance.now();
        this.#lifecycle = afterReady(this.#lifecycle, nowMs);
        this.#owner.changed();
        this.emit({ kind: "process-ready", tookMs: Math.round(nowMs - this.#startedAtMs) });
        this.connections.recordResponse();
        return;
      }
      case "pong":
        if (this.#isOfferingPort) this.#finishPortOffer();
        else this.connections.recordResponse(message.isFull);
        return;
      case "keep-port":
        this.#keepPort(child, handle as ListeningSocket | undefined);
        return;
      case "ask-port":
        this.#send({ kind: "port" }, this.#keptPort.lend());
        return;
      case "taken":
        this.connections.recordAcknowledgement();
        return;
      case "event":
        this.#emitAt(message.monotonicMs, message.event);
        return;
      case "requests":
        this.plan.log.logRequests(message.lines, message.dropped);
        return;
      case "status":
        this.#lastStatus = message.status;
        this.#requests.settle(message.ticket, message);
        return;
      case "metrics":
      case "digest":
      case "change-answered":
      case "lead-on-answered":
      case "scratch-answered":
        this.#requests.settle(message.ticket, message);
        return;
      case "ask-cluster":
        void this.#owner.cluster().then((cluster) => {
          this.#send({ kind: "cluster", ticket: message.ticket, cluster });
        });
        return;
      case "ask-all-metrics":
        void this.#owner.metrics().then((processes) => {
          this.#send({ kind: "all-metrics", ticket: message.ticket, processes });
        });
        return;
      case "reached":
        this.#isLogLost = message.isLogLost === true;
        this.#owner.reached(message.position);
        return;
      case "told-to-end":
        this.#stopAfterSignal(child);
        return;
      case "crashed": {
        const { crash } = message;
        if (crash.entry !== undefined && crash.entry === this.#lastCrash?.entry)
          this.set({ kind: "repeated-crash", crash });
        this.#lastCrash = { ...crash, child };
        return;
      }
      case "failed":
        this.#failureFacts = message;
        this.#lifecycle = { ...this.#lifecycle, failure: message.message };
        return;
      default:
        // Ignore unknown messages. A restarted child may run a newer version, installed while the supervisor was
        // running.
        message satisfies never;
    }
  }

  #keepPort(child: Child, socket: ListeningSocket | undefined): void {
    if (socket === undefined) return;
    // A socket that no run will be offered must be closed, or the next run could not bind the port.
    if (child === this.#child && this.#lifecycle.desired === "running") this.#keptPort.keep(socket);
    else socket.close();
  }

  #onExit(child: Child, code: number | null, signal: string | null): void {
    if (this.#child !== child) return;
    // Capture `#exitPromise` before a restart replaces it.
    const ended = this.#exitPromise;
    this.#child = undefined;
    this.#previousChild = child;
    this.#requests.abandonAll();
    const start = this.#configMessages.get("start");
    // `isCommonStart` tells a replica that all replicas are starting together, and makes it delay its first election.
    // Clear it, because a restarted replica starts alone and may be needed for an election at once.
    if (start?.kind === "start" && "isCommonStart" in start.config)
      this.#configMessages.set("start", { ...start, config: { ...start.config, isCommonStart: false } });
    const { lifecycle, restartInMs } = afterExit(this.#lifecycle, performance.now());
    this.#lifecycle = lifecycle;
    if (restartInMs === null) this.#keptPort.close();
    else this.#keptPort.noteUnattended();
    this.emit({ kind: "process-exited", code, signal, wanted: lifecycle.desired === "down", restartInMs });
    if (restartInMs === 0) this.spawn();
    else if (restartInMs !== null) this.#restartTimer = setTimeout(() => this.spawn(), restartInMs);
    else if (lifecycle.state === "failed")
      this.emit({ kind: "process-failed", message: this.#failureReason() });
    ended?.resolve();
    this.#owner.changed();
  }

  /** Why the process failed, as far as known. */
  #failureReason(): string {
    if (this.#lifecycle.failure !== undefined) return this.#lifecycle.failure;
    const lines = this.plan.log.lastLines(lastLinesShown);
    const output = lines.length === 0 ? "" : ` Its last output:\n  ${lines.join("\n  ")}`;
    return `It exited several times during startup; see ${this.plan.log.path}.${output}`;
  }

  #setState(state: LifecycleState): void {
    this.#lifecycle = { ...this.#lifecycle, state };
    this.#owner.changed();
  }
}
