/** The input and the result of the survey (survey-sources.ts). The later steps of a recovery work from that result. */
import type { OpenedCluster } from "../../processes/supervisor/data-directory/data-directory.ts";
import type { LogRecord } from "../../replication/external/port/engine.ts";
import type { ComparisonFinding } from "../../storage/archive/comparison/compare-archive.ts";
import type { MarketSummary } from "../../storage/archive/reading/market-summary.ts";
import type { DatabaseLoss } from "../../storage/backup/lost-database.ts";
import type { Facts } from "../plan/plan.ts";
import type { StartContext } from "./start-context.ts";

export interface Inquiry {
  /** Who asks. Each has a scratch directory of its own, and only `recover` counts the sales. */
  readonly by: "up" | "witness" | "status" | "recover";
  /** The market on the disk, or else the one on the engine, without replicas. */
  readonly cluster: OpenedCluster | undefined;
  /** Whether the market runs. If this is unknown and matters, the engine is watched for a leader's writes. */
  readonly isRunning?: boolean | undefined;
  say(line: string): void;
}

/** The facts, with the details that are needed to explain a plan and to execute it. */
export interface Survey {
  readonly start: StartContext;
  readonly cluster: OpenedCluster | undefined;
  readonly facts: Facts;
  readonly record: LogRecord | undefined;
  readonly losses: readonly DatabaseLoss[] | undefined;
  /** The values of `--ignore-archived`, and the stored ones. */
  readonly ignored: readonly string[];
  readonly findings: readonly ComparisonFinding[];
  /** The findings about the archive of the last start, if that was another one. */
  readonly earlier: readonly ComparisonFinding[];
  /** For `recover`, where the compared histories ended, as `ID@INDEX`. A restore gives up nothing beyond. */
  readonly ends?: readonly string[];
  /** For `recover`, the other histories of this name whose sales the market has, or has given up. */
  readonly summaries?: readonly MarketSummary[];
  /** The name of the replica that has the newest database. */
  readonly newestReplica?: string | undefined;
}
