/** What a benchmark measures. */

export interface Measurement {
  /** Orders, reads or other operations that succeeded. */
  readonly operations: number;
  readonly seconds: number;
  /** The median latency of a request, which may have many operations. */
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  /** Requests that were refused or not answered. */
  readonly errors: number;
  /** How many buyers waited in the end, the polls a second that they need, and how many connections they opened during `seconds`. */
  readonly crowd?: { readonly buyers: number; readonly demand: number; readonly connections: number };
}

/** The resource use of all processes with one role. */
export interface RoleUsage {
  readonly part: string;
  /** Microseconds of processor time for each operation. */
  readonly userUs: number;
  readonly systemUs: number;
  readonly memoryMiB: number;
}

export interface Sample extends Measurement {
  readonly round: number;
  readonly parts: readonly RoleUsage[];
  /** What the load generator used, in microseconds of processor time for each operation. */
  readonly clientUs: number;
  /** The share of the machine's processors that other programs, or other machines on the host, used. */
  readonly othersShare: number;
}

/** The results of one workload on one system, for all rounds. */
export interface Result {
  readonly group: string;
  readonly work: string;
  readonly system: string;
  readonly samples: readonly Sample[];
}
