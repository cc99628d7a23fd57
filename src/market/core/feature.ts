/** The description of a feature: everything that it adds to the market. app/features.ts lists them. */

import type { Settings } from "../../lib/command-line/setting.ts";
import type { Subcommand } from "../../lib/command-line/subcommand.ts";
import type { EventKinds } from "../../lib/event.ts";
import type { AnyChange, ChangeKind } from "../changes/change.ts";
import type { RuleSet, Rules } from "../rules.ts";
import type { Market } from "../state/market.ts";
import type { RefusalKind } from "../state/reply.ts";
import type { Transaction } from "../state/transaction.ts";
import type { Table } from "../tables/table.ts";
import type { AnyCommand, CommandKind } from "./command.ts";
import type { QueryKind } from "./query.ts";
import type { WriteSet } from "./write-set.ts";

/** Who is served. One feature decides that. */
export interface GateRules {
  /** What replicas tell front-ends and catalogs with every leadership notice. */
  state(market: Market): {
    /** The position at which anything about the gate last changed; 0: never. */
    readonly changed: number;
    /** How strict it is, from 0. */
    readonly level: number;
    /** Replicas and catalogs serve no front-end that knows only older rules. */
    readonly rules: number;
  };
  readonly refusal: RefusalKind;
  /** Asked before an earlier answer is looked up. Otherwise the command gets the refusal, which is not remembered. */
  admits(market: Market, command: AnyCommand): boolean;
}

/** A kind of change that no restore undoes, because the shop has acted on it. */
export interface FinalChange<T = AnyChange> {
  readonly change: ChangeKind<T>;
  /** The command that makes the change again, if needed. `own`: the restored market's changes with the same `key`. */
  keep(dropped: T, own: readonly AnyChange[]): AnyCommand | undefined;
}

interface PausedNote extends Readonly<Record<"title" | "meaning" | "advice", string>> {
  /** For a pause that the operator may have intended. Otherwise it is a warning, which fails `doctor`. */
  readonly severity?: "notice";
}

export interface Feature {
  /** Names the feature in `status`, and its folder in lab/features/. */
  readonly name: string;
  readonly rules?: RuleSet;
  readonly tables: readonly Table[];
  readonly commands: readonly CommandKind[];
  readonly queries: readonly QueryKind[];
  /** Its subcommands of the command line, by their names. */
  readonly subcommands?: Readonly<Record<string, Subcommand>>;
  /** Its flags of `up`. */
  readonly settings?: Settings;
  /** What its front-end code reports to `watch` and the logs, by the kind of event. */
  readonly events?: EventKinds;
  /** What it does at every tick, like a command of its own. It runs under all versions of the rules. */
  readonly tick?: {
    readonly changes: readonly ChangeKind[];
    affects(writeSet: WriteSet): void;
    run(transaction: Transaction): void;
  };
  /** Called when the market has adopted newer rules. `before`: those that it had. */
  adopted?(transaction: Transaction, before: Rules): void;
  /**
   * What must not be undone when a market is restored to an earlier moment. All return commands that the restored market
   * begins with; they need no id. `market` is the state at that moment.
   */
  readonly rewind?: {
    /** Compares with the newest state. */
    carryOver?(market: Market, newest: Market): readonly AnyCommand[];
    /** Called with each command that came after the moment. */
    repeat?(market: Market, later: AnyCommand): AnyCommand | undefined;
    readonly final?: readonly FinalChange[];
  };
  /** What waits until an operator resumes it, such as after a restore. `status` and `doctor` show it. */
  paused?(market: Market): readonly PausedNote[];
  /** Metrics of order replicas, by their names. */
  readonly gauges?: Readonly<Record<string, { readonly help: string; of(market: Market): number }>>;
  readonly gate?: GateRules;
  /** Whether front-ends have work to do for it without any request. The leader tells them. */
  needsFrontends?(market: Market): boolean;
}
