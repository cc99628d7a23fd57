/**
 * Versioned rules: the limits and behaviours that affect the market's state and may differ between releases.
 *
 * A replica that lost its database replays the log, including entries that are years old, and must reach the same state
 * as its peers. So existing rules are never edited. A change is a new version, which takes effect at the command that
 * adopts it (`adopt-rules`). The kernel and each feature declare a rule set, and `market.rules` merges them into one
 * object. versions.ts lists the versions.
 *
 * A rule that is the same in all versions may be plain code. To change such a rule, first add it to a rule set.
 */
import { keyLifetimeTicks } from "./values/idempotency-key-lifetime.ts";
import {
  allocationsSince,
  balancesSince,
  batchKeysSince,
  correctionsSince,
  customerKeysSince,
  integritySince,
  journalSince,
  largeMarketsSince,
  safeDefaultsSince,
  stockSince,
} from "./versions.ts";

export interface RuleSet<T extends object = object> {
  /** The values under version 1 of the rules. */
  readonly first: T;
  /** The values that each later rules version changes, keyed by version. */
  readonly changes: Readonly<Record<number, Partial<T>>>;
  /** Returns this set's values under the market's current rules version. */
  of(market: { readonly rules: { readonly version: number } }): Readonly<T>;
}

export function defineRuleSet<T extends object>(
  first: T,
  changes: NoInfer<RuleSet<T>["changes"]> = {},
): RuleSet<T> {
  return { first, changes, of: ({ rules }) => rules as object as T };
}

export const kernelRules = defineRuleSet(
  {
    /** How long a reply is stored for retries. */
    answerLifetimeTicks: keyLifetimeTicks,
    /**
     * Maximum number of front-end sessions. At the limit, the one that has been idle longest is closed; among equals,
     * the oldest.
     */
    sessionsMax: 10_000,
    /**
     * Maximum number of stored replies in one front-end session. Beyond it, the oldest quarter is deleted, as if the
     * front-end had acknowledged them.
     */
    sessionAnswersMax: 1_000_000,
    /** The interval between two checks for idle front-end sessions, in ticks of about one second. */
    idleCheckTicks: 3_600,
    itemsMax: 100_000,
    /** The maximum stock of one item, unless the market's definition sets a lower one. */
    stockMax: 1_000_000_000_000,
    /**
     * The number of commands between two published state hashes. A replica keeps the last `hashesKept` of those hashes.
     */
    hashEveryCommands: 1_024,
    hashesKept: 16,
    /** Whether extra white space in a requested name is ignored when an item is looked up. */
    cleansReferencedNames: false,
    /**
     * Whether a whole batch of orders has one idempotency key (`ClientKeyId`), instead of one key per order. If true, a
     * new request with a key in the old format is refused as `too-old`, so that no request is stored under two keys.
     */
    keysCoverBatches: false,
    /**
     * Whether changes other than orders and cancellations, such as item edits, are stored for the change feed (in the
     * `journal` table).
     */
    keepsJournal: false,
    /**
     * If the leader's clock goes back by less than this, the market's time does not follow. That keeps a sale from
     * opening or closing twice when leaders' clocks differ a little. A larger step means that a clock was wrong, so the
     * market's time goes back too.
     */
    clockStepMsMax: Number.POSITIVE_INFINITY,
    /** Whether a refusal for insufficient stock reports how many units are held. */
    reportsHeldUnits: false,
    /**
     * Whether erasing a customer also erases the free-text notes that callers attached to commands about that customer.
     */
    erasesNotesOfCommands: false,
    /** Whether the reply to an edit of a bundle adds up the components that count towards one product's limit. */
    showsSharedLimits: false,
    /** Whether items count the units that were written off. */
    countsWriteOffs: false,
    /** Whether items count the units that customers sold to the market. */
    countsSellVolume: false,
    /** If true, an actor that names nobody marks a stranger (changes/stranger.ts). Otherwise it is recorded like any other. */
    marksStrangers: false,
    /**
     * A product keeps counting each customer's purchases after its `maxPerCustomer` limit is removed. If true, the
     * count also covers variants that are added while the product has no limit.
     */
    countsAllVariants: false,
    /** Whether an exchange for equivalent items, such as another size, is allowed after their `availableUntil`. */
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
    [balancesSince]: { showsSharedLimits: true },
    [allocationsSince]: { countsSellVolume: true },
    [safeDefaultsSince]: { marksStrangers: true },
  },
);

export type Rules = Readonly<typeof kernelRules.first & { version: number }>;

/** Merges the rule sets into one object for each version, from 1 to `latest`. */
export function buildRulesPerVersion(sets: readonly RuleSet[], latest: number): readonly Rules[] {
  const versions: Rules[] = [];
  for (let version = 1; version <= latest; version++) {
    const parts = sets.map(({ first, changes }) => (version === 1 ? first : changes[version]));
    versions.push(Object.assign({ ...versions.at(-1), version }, ...parts));
  }
  return versions;
}
