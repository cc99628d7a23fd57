/**
 * A process of the simulated system: production code on a simulated machine, together with the role of its
 * supervisor. It can be killed, lose power or end itself (`host.fatal`), and be started again.
 */
import { OperatingFailure } from "../../../src/lib/failure.ts";
import type { ServiceAddress } from "../../../src/lib/net/address.ts";
import type { ProcessEvent, ProcessHost, RunningProcess } from "../../../src/protocol/process.ts";
import { Machine } from "../machines/machine.ts";
import type { Network } from "../machines/network.ts";

/** Thrown where a real process would have exited, so that the code after it does not run. */
export class ProcessEnded extends Error {
  override readonly name = "ProcessEnded";
}

/** Errors that ended a process of the current world. Later rejections with the same error are ignored. */
export const fatalErrors = new Set<unknown>();

export interface ProcessEvents {
  emitted(process: SimProcess, event: ProcessEvent): void;
  /** Called when the process has called `host.fatal`, or an uncaught error has ended it. */
  died(process: SimProcess, error: unknown): void;
  /** Called when the process cannot start from the data on its disk; only an operator can help. */
  refused(process: SimProcess, error: OperatingFailure): void;
  /** The highest position that any replica has reported. All simulated supervisors know it at once. */
  readonly highestPosition?: { value: number };
}

/** Clock rates differ by no more than leases allow. */
const clockSpread = 0.045;

export class SimProcess {
  readonly machine: Machine;
  readonly #network: Network;
  readonly #events: ProcessEvents;
  readonly #run: (host: ProcessHost) => Promise<RunningProcess>;
  running: RunningProcess | undefined;
  /** The order replicas that this process was told of, and its listener. */
  #orders: readonly ServiceAddress[] | undefined;
  #onReplicas: (orders: readonly ServiceAddress[]) => void = () => {};

  /** The process runs on a machine of its own, which has the port of `address`. */
  constructor(
    { name, port }: ServiceAddress,
    network: Network,
    events: ProcessEvents,
    run: (host: ProcessHost) => Promise<RunningProcess>,
  ) {
    const { schedule } = network;
    this.machine = new Machine(schedule, { name, rate: 1 + clockSpread * (2 * schedule.random() - 1) });
    this.machine.onError = (error) => this.#failed(error);
    network.ports.set(port, this.machine);
    this.#network = network;
    this.#events = events;
    this.#run = run;
  }

  get name(): string {
    return this.machine.name;
  }

  get isReady(): boolean {
    return this.running !== undefined;
  }

  start(): void {
    const { machine } = this;
    this.#orders = undefined;
    this.#onReplicas = () => {};
    machine.begin();
    const { generation } = machine;
    machine.schedule.trace(() => `${machine.name} starts`);
    machine.schedule.runOn(machine, 0, "input", () => {
      this.#run(this.#host()).then(
        (running) => {
          if (machine.generation !== generation) return;
          this.running = running;
          machine.schedule.trace(() => `${machine.name} is ready`);
        },
        (error: unknown) => {
          if (machine.generation !== generation || error instanceof ProcessEnded) return;
          this.#over();
          if (error instanceof OperatingFailure && error.code === "wrong-data")
            this.#events.refused(this, error);
          else this.#events.died(this, error);
        },
      );
    });
  }

  /** Runs as an event of the process: its supervisor announces the order replicas. */
  announceReplicas(orders: readonly ServiceAddress[]): void {
    this.#orders = orders;
    this.#onReplicas(orders);
  }

  /** End the process between two events. The operating system keeps written files and data in flight. */
  kill(): void {
    if (!this.machine.isRunning) return;
    this.machine.schedule.trace(() => `${this.name} is killed`);
    this.#over();
  }

  #over(): void {
    this.#network.ended(this.machine);
    this.machine.end();
    this.running = undefined;
  }

  /** An uncaught error ends the process. */
  #failed(error: unknown): void {
    if (error instanceof ProcessEnded || !this.machine.isRunning) return;
    this.machine.schedule.trace(() => `${this.name} dies of ${error instanceof Error ? error.stack : error}`);
    fatalErrors.add(error);
    this.#over();
    this.#events.died(this, error);
  }

  #host(): ProcessHost {
    const { highestPosition: highest = { value: 0 } } = this.#events;
    return {
      get highestPosition() {
        return highest.value;
      },
      reached: (position) => {
        highest.value = Math.max(highest.value, position);
      },
      fail: (message) => {
        this.#over();
        this.#events.refused(this, new OperatingFailure("wrong-data", message));
      },
      emit: (event) => this.#events.emitted(this, event),
      watched: false,
      onReplicas: (listener) => {
        this.#onReplicas = listener;
        if (this.#orders !== undefined) listener(this.#orders);
      },
      cluster: () => Promise.reject(new Error("a simulated supervisor has no status")),
      metrics: async () => [],
      fatal: (error) => {
        this.#failed(error);
        throw new ProcessEnded(this.name);
      },
    };
  }
}

/** What each process reports, one line each. */
export function describeProcesses(processes: readonly SimProcess[]): string {
  const lines = processes.map(({ name, machine, running }) => {
    const { hashes: _, rssBytes: __, ...status } = running?.status() ?? { rssBytes: 0 };
    return `${name} generation ${machine.generation} ${machine.isRunning ? "" : "down "}${JSON.stringify(status)}`;
  });
  return lines.join("\n");
}
