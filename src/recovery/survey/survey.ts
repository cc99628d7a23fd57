/**
 * The input (`Inquiry`) and the result of the survey, which examines disk, log and archive before a start or a recovery.
 * The *engine* is the etcd or PostgreSQL that holds a log. To *give up* an archived history is to decide to go on without it.
 * A *cluster file* has a market's id (`file.cluster`) and this host's replicas. *Irreversible changes* are orders,
 * shipments and the like.
 */
import type { OpenedCluster } from "../../processes/supervisor/data-directory/data-directory.ts";
import type { LogRecord } from "../../replication/external/port/engine.ts";
import type { ComparisonFinding } from "../../storage/archive/comparison/compare-archive.ts";
import type { MarketSummary } from "../../storage/archive/reading/market-summary.ts";
import type { DatabaseLoss } from "../../storage/backup/lost-database.ts";
import type { Facts } from "../plan/facts.ts";
import type { StartContext } from "./start-context.ts";

export interface Inquiry {
  /** The caller; `witness` is a new host that checks the log against the archive. Only `recover` counts the irreversible changes. */
  readonly by: "up" | "witness" | "status" | "recover";
  /** The disk's cluster file. If the disk has none, a file without replicas may stand for the engine's market. */
  readonly cluster: OpenedCluster | undefined;
  /** Whether the market runs. If this is unknown and matters, the engine is watched for a leader's writes. */
  readonly isRunning?: boolean | undefined;
  say(line: string): void;
}

/** What was found: the `facts` for the plan, and the details that are needed to explain the plan and to execute it. */
export interface Survey {
  /** The settings with which the market would start, whichever command asks. */
  readonly start: StartContext;
  /** `Inquiry.cluster`, unless nothing is left of that market: neither replicas nor a log. */
  readonly cluster: OpenedCluster | undefined;
  readonly facts: Facts;
  /** The engine's description of the log: its market and its extent. Absent for an embedded log, or if the engine has no log. */
  readonly record: LogRecord | undefined;
  /** Why each database is unusable. Set only if the log is embedded and no database is usable. */
  readonly losses: readonly DatabaseLoss[] | undefined;
  /** The given-up histories: this run's `--ignore-archived`, and the stored decisions. */
  readonly ignored: readonly string[];
  /** The result of comparing each archived history with the local data. */
  readonly findings: readonly ComparisonFinding[];
  /** The findings about the previous archive, if `--archive` has changed since the last start. */
  readonly earlier: readonly ComparisonFinding[];
  /** The data directory of the last start, if it seems to have been moved here with its archive. */
  readonly movedFrom?: string | undefined;
  /**
   * For `recover`, each compared history's id and last log index, as `ID@120`. A later change still stops the restored
   * market.
   */
  readonly ends?: readonly string[];
  /** For `recover`, the histories that the market does not continue, and whose changes the market has or has given up. */
  readonly summaries?: readonly MarketSummary[];
  /** The name of the replica that has the newest database. */
  readonly newestReplica?: string | undefined;
}
