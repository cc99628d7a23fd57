/** The data types of benchmark results. */

export interface Measurement {
  /** The number of orders, reads or other operations that succeeded. */
  readonly operations: number;
  readonly seconds: number;
  /** The median latency per request. One request, such as a batch, may contain many operations. */
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  /** The number of requests that were refused or not answered. */
  readonly errors: number;
}

/** The resource use of all processes with one role. */
export interface RoleUsage {
  readonly part: string;
  /** User-mode processor time per operation, in microseconds. */
  readonly userUs: number;
  readonly systemUs: number;
  readonly memoryMiB: number;
}

export interface RoundSample extends Measurement {
  readonly round: number;
  /** The part of `seconds` that was added for work that the system did after the load. */
  readonly deferredSeconds?: number;
  readonly parts: readonly RoleUsage[];
  /** The load generator's own processor time per operation, in microseconds. */
  readonly clientUs: number;
  /**
   * The share of processor time that unrelated programs, or other virtual machines on the same host, used in this
   * round.
   */
  readonly othersShare: number;
}

/** The results of one workload on one system, for all rounds. */
export interface BenchmarkResult {
  readonly group: string;
  readonly work: string;
  readonly system: string;
  readonly samples: readonly RoundSample[];
}
