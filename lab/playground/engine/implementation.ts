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
import type { CacheView, EntryView, ProcessName, StockView } from "../protocol.ts";
import type { FrameDescription, SentFrame } from "./traffic.ts";

/**
 * A function that describes an event to the viewer, by adding a sentence to the caption of the playground's current
 * scenario. Most scenarios omit sentences with the topic "cache".
 */
export type Narrate = (sentence: string, topic?: "cache") => void;

export type Processes = Readonly<Record<ProcessName, SimProcess>>;

/** The latest status that each running process has reported. */
export type ProcessStatuses = ReadonlyMap<ProcessName, ProcessStatus>;

/** How many of the newest entries of each replica's log the playground shows. */
export const maxShownLogEntries = 8;

export interface SystemImplementation {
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
  /**
   * Returns the label and topic with which the page draws a network message. Called once per message, when it is sent.
   */
  describe(frame: SentFrame): FrameDescription;
  emitted?(name: ProcessName, event: ProcessEvent): void;

  leader(statuses: ProcessStatuses): ProcessName | undefined;
  cache(): CacheView;
  entries(name: ProcessName): readonly EntryView[];
  stock(): readonly StockView[];
}
