/**
 * Versioned rules: everything that affects the market's state and may differ between versions of the program.
 *
 * A replica that lost its database replays the log, including entries that are years old, and must reach the same
 * state as its peers. So existing rules are never edited. A change is a new version, which takes effect at the
 * command that adopts it (`adopt-rules`). The kernel and each feature have a set of rules; a market has all of them in
 * one object. versions.ts lists the versions.
 *
 * A rule that is the same in all versions may be plain code. To change one, first add it to a set.
 */
import { keyLifetimeTicks } from "./values/idempotency-key-lifetime.ts";
import {
  batchKeysSince,
  correctionsSince,
  customerKeysSince,
  integritySince,
  journalSince,
  largeMarketsSince,
  stockSince,
} from "./versions.ts";

export interface RuleSet<T extends object = object> {
  /** The values under version 1 of the rules. */
  readonly first: T;
  /** What each later version has changed. */
  readonly changes: Readonly<Record<number, Partial<T>>>;
  /** Returns this set's values under the market's current rules version. */
  of(market: { readonly rules: { readonly version: number } }): Readonly<T>;
}

export function ruleSet<T extends object>(
  first: T,
  changes: NoInfer<RuleSet<T>["changes"]> = {},
): RuleSet<T> {
  return { first, changes, of: ({ rules }) => rules as object as T };
}

export const kernelRules = ruleSet(
  {
    /** How long answers are remembered. */
    answerLifetimeTicks: keyLifetimeTicks,
    /** At this limit, the session that has been idle longest is closed; among equals, the oldest. */
    sessionsMax: 10_000,
    /** Above this limit, the oldest quarter of the session's answers is forgotten, as if acknowledged. */
    sessionAnswersMax: 1_000_000,
    /** Ticks between two checks for idle sessions. */
    idleCheckTicks: 3_600,
    itemsMax: 100_000,
    /** The maximum stock of one item, unless the market's definition sets a lower one. */
    stockMax: 1_000_000_000_000,
    /** The state hash is published at this interval, in commands. The last `hashesKept` are kept. */
    hashEveryCommands: 1_024,
    hashesKept: 16,
    /** Whether an item is also found by its name without superfluous white space. */
    cleansReferencedNames: false,
    /**
     * Whether a batch has one idempotency key (`ClientKeyId`). Otherwise each order of a batch has its own. A new request
     * in the other form is answered `too-old`, so that no request is stored under two keys.
     */
    keysCoverBatches: false,
    /** Whether changes other than orders and cancellations are recorded in the journal. */
    keepsJournal: false,
    /**
     * If an entry's time is behind the market's by less than this, the market's time stands still, so that a sale does not
     * open or close twice when leaders' clocks differ a little. A larger step means that a clock was wrong, and is followed.
     */
    clockStepMsMax: Number.POSITIVE_INFINITY,
    /** Whether a refusal for insufficient stock reports how many units are held. */
    reportsHeldUnits: false,
    /** Whether a note is erased with the customer that its command names. */
    erasesNotesOfCommands: false,
    /** Whether items count the units that were written off. */
    countsWriteOffs: false,
    /**
     * Whether purchases of a new variant are counted like its siblings' even while the product's per-customer limit is
     * removed.
     */
    countsAllVariants: false,
    /** Whether a like-for-like exchange may take units after their `availableUntil`. */
    allowsLateExchanges: false,
  },
  {
    [batchKeysSince]: { cleansReferencedNames: true, keysCoverBatches: true },
    [largeMarketsSince]: { itemsMax: 1_000_000 },
    [journalSince]: { keepsJournal: true },
    [customerKeysSince]: { clockStepMsMax: 30_000 },
    [stockSince]: { reportsHeldUnits: true, erasesNotesOfCommands: true },
    [integritySince]: { countsWriteOffs: true, countsAllVariants: true },
    [correctionsSince]: { allowsLateExchanges: true },
  },
);

export type Rules = Readonly<typeof kernelRules.first & { version: number }>;

/** The rules of all sets under each version, from 1 to `latest`. */
export function ruleVersions(sets: readonly RuleSet[], latest: number): readonly Rules[] {
  const versions: Rules[] = [];
  for (let version = 1; version <= latest; version++) {
    const parts = sets.map(({ first, changes }) => (version === 1 ? first : changes[version]));
    versions.push(Object.assign({ ...versions.at(-1), version }, ...parts));
  }
  return versions;
}
