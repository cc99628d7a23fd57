/** The interface behind which Bazaar and the published protocol differ. system.ts does all that they share. */
import type {
  ProcessEvent,
  ProcessHost,
  ProcessStatus,
  RunningProcess,
} from "../../../src/protocol/process.ts";
import type { SimProcess } from "../../sim/world/process.ts";
import type { CacheView, EntryView, ProcessName, StockView } from "../protocol.ts";
import type { Description, SentFrame } from "./traffic.ts";

/** Reports what has just happened, for a story's caption. Most stories leave out what concerns the cache. */
export type Narrate = (sentence: string, topic?: "cache") => void;

export type Processes = Readonly<Record<ProcessName, SimProcess>>;

/** What the running processes have reported last. */
export type Statuses = ReadonlyMap<ProcessName, ProcessStatus>;

/** The number of entries that are shown of each log. */
export const entriesMax = 8;

export interface Implementation {
  /** The log's engine, named as in `ClusterStatus`. */
  readonly engine: string;
  /** The ids of the requests that are known to have taken stock more than once. */
  readonly doubled?: ReadonlySet<number>;
  /** Prepares the disks before the first start. */
  format?(): Promise<void>;
  start(name: ProcessName, host: ProcessHost): Promise<RunningProcess>;
  exited?(name: ProcessName): void;
  /** Erases the disk of a replica that is down. */
  wipe(name: ProcessName): void;
  /** Describes a frame. It is called once for each frame, when the frame is sent. */
  describe(frame: SentFrame): Description;
  emitted?(name: ProcessName, event: ProcessEvent): void;

  leader(statuses: Statuses): ProcessName | undefined;
  cache(): CacheView;
  entries(name: ProcessName): readonly EntryView[];
  stock(): readonly StockView[];
}
