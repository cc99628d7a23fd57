/**
 * The facts that decide what a start does, and which *choices* (ways to go on) `recover` offers. "The market" is the one
 * in the local data: the *disk* (this host's databases) and the log. A *history* is one sequence of changes in the archive.
 * Histories with a common beginning are *related*, and differ after their *fork*. To *give up* a history's changes is to
 * decide to go on without them. `recover --json` prints these types, so the names of their fields cannot change.
 */

/** *Irreversible changes* are orders and all other changes that commit goods or money. A new price, for example, is reversible. */
export interface IrreversibleCounts {
  readonly orders: number;
  /** Holds, shipments, refunds, returns and cancellations. */
  readonly others: number;
}

export interface Count extends IrreversibleCounts {
  /** False if something could not be read. The numbers are then lower bounds. */
  readonly isExact: boolean;
}

/** The time and position of the last change that a restore keeps, and the number of the first order that it drops. */
export type RestorePoint = Readonly<{ atMs: number; position: number; nextOrder: number }>;

/**
 * What a *source* holds: "disk", "log", or an archived history, named by its location. The examples describe `contents[A]`,
 * which has 8 orders. A and B forked after A's order 5, and B has given up A up to A's order 7. So choosing B loses 1 order.
 */
export interface Contents extends Count {
  /** The irreversible changes from before the fork with each source: `shared[B].orders` is 5. */
  readonly shared: Readonly<Record<string, IrreversibleCounts>>;
  /**
   * How far each source's decisions to give up histories reach in this one, in irreversible changes from the very first,
   * shared ones included: `givenUpBy[B].orders` is 7. Only decisions about own or disputed histories (see `History`) are
   * counted.
   */
  readonly givenUpBy?: Readonly<Record<string, IrreversibleCounts>>;
  /** The related sources of which this one is ahead: `[B]`, because B neither has order 8 nor has given it up. */
  readonly exceeds?: readonly string[];
  /** Whether the market descends from this history through restores. Absent if the local data could not be counted. */
  readonly isAncestor?: boolean | undefined;
  /** By kind, how many of this history's changes the market lacks. Set only if the market does not continue the history. */
  readonly lacked?: Readonly<Record<string, number>> | undefined;
  /** An archived history's last log index at the time of counting. */
  readonly lastIndex?: number;
  /** What an archived history holds at the time of `--until`, if it can be restored to that time. */
  readonly atUntil?: (IrreversibleCounts & RestorePoint) | undefined;
  /** Set only if the history is damaged: the time of its last readable change. The flag `--until` is `Facts.untilMs`. */
  readonly untilMs?: number | undefined;
}

export interface History {
  /** The id of the history's market. If that market's archive folder has several histories, each has an id of its own. */
  readonly id: string;
  /** `ARCHIVE/MARKET_ID`, or `ARCHIVE/MARKET_ID/HISTORY_ID` in a folder with several histories. */
  readonly location: string;
  /**
   * Whether this is the history in the market's archive folder that shares the most entries with the log. Usually the log
   * continues it, that is, has its last entry. If the log forked from A at index 40 and from B at 90, this is true of B.
   */
  readonly isOwn: boolean;
  /** Whether the history is `isOwn`, and the local data continues it without a fork or missing changes. */
  readonly isContinued?: boolean;
  /**
   * - `clear`: the market has the history's changes, or has given them up.
   * - `missing`: the history has changes that the market lacks, and nobody has given them up.
   * - `successor-ran`: the history's market was restored from the local market, and has run more recently than it.
   * - `unchecked`: the history could not be compared with the market.
   * A `missing` or `successor-ran` history is *disputed*: a stopped market does not start until the operator chooses.
   */
  readonly verdict: "clear" | "missing" | "successor-ran" | "unchecked";
  /**
   * The value of `--ignore-archived` that accepts the loss of this history, and so gives it up. `ID` covers future changes
   * too, and `ID@120` only the log up to index 120.
   */
  readonly accept: string;
  /** Whether the history is related to the market. Only `recover` sets this. */
  readonly isRelated?: boolean;
}

export interface Facts {
  /**
   * - `empty`: this host has no replicas, as before its first start.
   * - `no-database`: it has replicas, but none has a usable database.
   * - `ahead-of-log`: the log has lost entries that a database has.
   * - `other-market`: disk and log belong to different markets.
   */
  readonly disk: "empty" | "intact" | "no-database" | "ahead-of-log" | "other-market";
  /**
   * `embedded`: the log is in the data directory. `absent`, `stopped` and `sealed` (a restored market has replaced this one)
   * describe a log in etcd or PostgreSQL. `running`: the market was seen to run, with either kind of log.
   */
  readonly log: "embedded" | "absent" | "stopped" | "running" | "sealed";
  /** `short-of-log`: the archive ends before the first entry that the log still has. */
  readonly archive: "none" | "unreadable" | "short-of-log" | "read";
  readonly histories: readonly History[];
  /** Whether the disk's files are a copy of those that last ran, and the archive that could show their age is away. */
  readonly isUncheckedCopy?: boolean;
  /** What each readable source holds. Empty except for `recover`. */
  readonly contents: Readonly<Record<string, Contents>>;
  /** Whether `--join` and `--auto-restore` were given. */
  readonly joins: boolean;
  readonly autoRestores: boolean;
  /** False if this host only joins a market (`--join`), and no host is named to create one (`--create-on`). */
  readonly mayCreate: boolean;
  /** Whether too few replicas have the embedded log to elect a leader. `up` does not check this. */
  readonly lacksMajority?: boolean;
  /** The value of `recover --until`: the time to restore to. */
  readonly untilMs?: number | undefined;
  /** A restore repeats the shipments and refunds that it gives up, except what `--undo` names: a kind, an order, a history. */
  readonly undo?: readonly string[] | undefined;
}
