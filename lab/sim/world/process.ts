/**
 * A simulated process: production code on a simulated machine. This class also stands in for the process's supervisor.
 * The process can be killed, lose power or end itself (`host.fatal`), and be started again.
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

/**
 * The errors that have ended a process in the current simulated run. Later unhandled rejections with the same error are
 * ignored.
 */
export const fatalErrors = new Set<unknown>();

export interface ProcessEvents {
  emitted(process: SimProcess, event: ProcessEvent): void;
  /** Called when the process has called `host.fatal`, or an uncaught error has ended it. */
  died(process: SimProcess, error: unknown): void;
  /** Called when the process cannot start from the data on its disk; only an operator can help. */
  refused(process: SimProcess, error: OperatingFailure): void;
  /**
   * The highest log position that any replica has reported. The simulated supervisors share this object, so all see an
   * update at once.
   */
  readonly highestPosition?: { value: number };
}

/**
 * Each machine's clock rate deviates from true time by at most this fraction. So any two rates differ by less than the
 * 10 % that leases tolerate.
 */
const clockRateDeviationMax = 0.045;

const basePorts = { order: 1_000, catalog: 2_000, frontend: 3_000 } as const;

export function simulatedAddress(role: keyof typeof basePorts, id: number): ServiceAddress {
  return { id, name: `${role}-${id}`, host: "simulated", port: basePorts[role] + id };
}

export const addressesOfRole = (role: keyof typeof basePorts, count: number): ServiceAddress[] =>
  Array.from({ length: count }, (_, i) => simulatedAddress(role, i + 1));

export class SimProcess {
  readonly machine: Machine;
  readonly #network: Network;
  readonly #events: ProcessEvents;
  readonly #startProductionCode: (host: ProcessHost) => Promise<RunningProcess>;
  running: RunningProcess | undefined;
  /**
   * The addresses of the order replicas, as last announced to this process. `#onReplicas` is the process's listener for
   * such announcements.
   */
  #replicaAddresses: readonly ServiceAddress[] | undefined;
  #onReplicas: (orders: readonly ServiceAddress[]) => void = () => {};

  /** Creates a new machine for the process, and assigns the address's port to it. */
  constructor(
    { name, port }: ServiceAddress,
    network: Network,
    events: ProcessEvents,
    run: (host: ProcessHost) => Promise<RunningProcess>,
  ) {
    const { schedule } = network;
    this.machine = new Machine(schedule, name, 1 + clockRateDeviationMax * (2 * schedule.random() - 1));
    this.machine.onError = (error) => this.#dieOfError(error);
    network.ports.set(port, this.machine);
    this.#network = network;
    this.#events = events;
    this.#startProductionCode = run;
  }

  get name(): string {
    return this.machine.name;
  }

  get isReady(): boolean {
    return this.running !== undefined;
  }

  start(): void {
    const { machine } = this;
    this.#replicaAddresses = undefined;
    this.#onReplicas = () => {};
    machine.startProcess();
    const { generation } = machine;
    machine.schedule.trace(() => `${machine.name} starts`);
    machine.schedule.runOn(machine, 0, "input", () => {
      this.#startProductionCode(this.#createHost()).then(
        (running) => {
          if (machine.generation !== generation) return;
          this.running = running;
          machine.schedule.trace(() => `${machine.name} is ready`);
        },
        (error: unknown) => {
          if (machine.generation !== generation || error instanceof ProcessEnded) return;
          this.#terminate();
          if (error instanceof OperatingFailure && error.code === "wrong-data")
            this.#events.refused(this, error);
          else this.#events.died(this, error);
        },
      );
    });
  }

  /**
   * Tells the process the current addresses of the order replicas, as its supervisor would. Call this from an event of
   * the process's machine.
   */
  announceReplicas(orders: readonly ServiceAddress[]): void {
    this.#replicaAddresses = orders;
    this.#onReplicas(orders);
  }

  /**
   * Kills the process between two simulated events. Files that it has written, and data that it has sent, are not lost.
   */
  kill(): void {
    if (!this.machine.isRunning) return;
    this.machine.schedule.trace(() => `${this.name} is killed`);
    this.#terminate();
  }

  #terminate(): void {
    this.#network.processEnded(this.machine);
    this.machine.endProcess();
    this.running = undefined;
  }

  /** Ends the process because of an uncaught or fatal error. */
  #dieOfError(error: unknown): void {
    if (error instanceof ProcessEnded || !this.machine.isRunning) return;
    this.machine.schedule.trace(() => `${this.name} dies of ${error instanceof Error ? error.stack : error}`);
    fatalErrors.add(error);
    this.#terminate();
    this.#events.died(this, error);
  }

  #createHost(): ProcessHost {
    const { highestPosition: highest = { value: 0 } } = this.#events;
    return {
      get highestPosition() {
        return highest.value;
      },
      reached: (position) => {
        highest.value = Math.max(highest.value, position);
      },
      fail: (message) => {
        this.#terminate();
        this.#events.refused(this, new OperatingFailure("wrong-data", message));
      },
      emit: (event) => this.#events.emitted(this, event),
      watched: false,
      onReplicas: (listener) => {
        this.#onReplicas = listener;
        if (this.#replicaAddresses !== undefined) listener(this.#replicaAddresses);
      },
      cluster: () =>
        Promise.reject(
          new Error("the simulator does not support asking the supervisor for the cluster's status"),
        ),
      metrics: async () => [],
      fatal: (error) => {
        this.#dieOfError(error);
        throw new ProcessEnded(this.name);
      },
    };
  }
}

/** Formats the status of each process as one line, for failure messages. */
export function describeProcesses(processes: readonly SimProcess[]): string {
  const lines = processes.map(({ name, machine, running }) => {
    const { hashes: _, rssBytes: __, ...status } = running?.status() ?? { rssBytes: 0 };
    return `${name} generation ${machine.generation} ${machine.isRunning ? "" : "down "}${JSON.stringify(status)}`;
  });
  return lines.join("\n");
}
