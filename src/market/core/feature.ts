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

/** The market's access control. Only one feature may define it. */
export interface GateRules {
  /**
   * Returns the summary of the access settings that replicas send to front-ends and catalogs in every leadership
   * notice.
   */
  state(market: Market): {
    /** The position of the last change to access control, or 0 if there was none. */
    readonly changed: number;
    /** How strict the access mode is, from 0 for an open market. */
    readonly level: number;
    /** The minimum rules version that a front-end must know for replicas and catalogs to serve it. */
    readonly rules: number;
  };
  readonly refusal: RefusalKind;
  /**
   * Whether the command may proceed; checked before its stored reply is looked up. If not, it gets `refusal`, which is not
   * stored.
   */
  admits(market: Market, command: AnyCommand): boolean;
}

/**
 * A kind of change that a point-in-time restore must keep, because the shop has acted on it, such as by refunding
 * money.
 */
export interface FinalChange<T = AnyChange> {
  readonly change: ChangeKind<T>;
  /**
   * Returns the command that applies the `dropped` change again, or undefined if none is needed. `own` lists the
   * restored market's changes with the same `key`, such as the same hold id.
   */
  keep(dropped: T, own: readonly AnyChange[]): AnyCommand | undefined;
}

interface PausedNote extends Readonly<Record<"title" | "meaning" | "advice", string>> {
  /** Set if the operator may have intended the pause. Otherwise it is shown as a warning, which makes `doctor` fail. */
  readonly severity?: "notice";
}

export interface Feature {
  /** Names the feature in `status`, and its folder in lab/features/. */
  readonly name: string;
  readonly rules?: RuleSet;
  readonly tables: readonly Table[];
  readonly commands: readonly CommandKind[];
  readonly queries: readonly QueryKind[];
  /** The feature's subcommands, keyed by name. */
  readonly subcommands?: Readonly<Record<string, Subcommand>>;
  /** The flags that the feature adds to `up`. */
  readonly settings?: Settings;
  /** The events that the feature's front-end code reports to `watch` and the logs, keyed by kind. */
  readonly events?: EventKinds;
  /** The feature's periodic work, done at every tick. It runs under all versions of the rules. */
  readonly tick?: {
    readonly changes: readonly ChangeKind[];
    affects(writeSet: WriteSet): void;
    run(transaction: Transaction): void;
  };
  /** Called when the market has adopted newer rules. `before` is the previous rules. */
  adopted?(transaction: Transaction, before: Rules): void;
  /**
   * Hooks that preserve state across a point-in-time restore. Each returns commands, without request ids, that the
   * restored market applies first. `market` is the state at the restore point.
   */
  readonly rewind?: {
    /** Returns the commands that carry over what must survive from the `newest` state. */
    carryOver?(market: Market, newest: Market): readonly AnyCommand[];
    /**
     * Called for each command that the restore drops. If that command's effect must survive, returns a command that
     * repeats it.
     */
    repeat?(market: Market, later: AnyCommand): AnyCommand | undefined;
    readonly final?: readonly FinalChange[];
  };
  /**
   * Lists the feature's activities that wait for an operator to resume them, such as after a restore. `status` and
   * `doctor` show them.
   */
  paused?(market: Market): readonly PausedNote[];
  /** The gauges that the feature adds to an order replica's metrics, keyed by metric name. */
  readonly gauges?: Readonly<Record<string, { readonly help: string; of(market: Market): number }>>;
  readonly gate?: GateRules;
  /**
   * Whether the feature has background work for front-ends, such as webhook deliveries. The leader tells the
   * front-ends.
   */
  needsFrontends?(market: Market): boolean;
}
