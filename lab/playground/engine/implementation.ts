/**
 * The interface that both systems in the playground implement: Bazaar, and the course assignment's published protocol.
 * The code that they share is in system.ts.
 */
import type {
  ProcessEvent,
  ProcessHost,
  ProcessStatus,
  RunningProcess,
} from "../../../src/protocol/process.ts";
import type { SimProcess } from "../../sim/world/process.ts";
import type { CacheView, LogView, ProcessName, StockView, Subject, SystemView } from "../protocol.ts";
import type { MessageLabeller } from "./traffic.ts";

/**
 * A sentence is shown with the picture at the end of its millisecond. If that picture decides the wording, give a
 * function. While it returns `undefined`, the sentence waits for a later picture.
 */
export type Wording = string | (() => string | undefined);

/** Adds a sentence to the narration of the current story. Most steps omit the sentences about the cache. */
export type Narrate = (text: Wording, about: Subject) => void;

/** The subject of a sentence about a message. */
export const aboutMessage = (from: ProcessName, to: ProcessName): Subject => ({
  processes: [from, to],
  link: { a: from, b: to },
});

export type Processes = ReadonlyMap<ProcessName, SimProcess>;

/** The latest status that each running process has reported. */
export type ProcessStatuses = ReadonlyMap<ProcessName, ProcessStatus>;

export interface SystemImplementation extends MessageLabeller {
  readonly title: string;
  /** The name of the log implementation, such as "embedded", as it appears in `ClusterStatus`. */
  readonly engine: string;
  /** The ids of the requests that are known to have been processed twice or more, taking stock each time. */
  readonly doubled?: ReadonlySet<number>;
  /** Prepares the disks before the first start. */
  format?(): Promise<void>;
  start(name: ProcessName, host: ProcessHost): Promise<RunningProcess>;
  exited?(name: ProcessName): void;
  /** Erases the disk of a replica that is down. */
  wipe(name: ProcessName): void;
  emitted?(name: ProcessName, event: ProcessEvent): void;

  leader(statuses: ProcessStatuses): ProcessName | undefined;
  cache(): CacheView;
  log(name: ProcessName): LogView;
  stock(): readonly StockView[];
  catalogs?(): SystemView["catalogs"];
}
