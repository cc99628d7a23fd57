/**
 * The commands that every market has, whatever its features: bootstrap, adopting a rules version, front-end sessions,
 * and ticks.
 */
import { assert } from "../../lib/assert.ts";
import { constant, member, type ValueOf, varint } from "../../lib/codec.ts";
import { type SessionId, ticks } from "../../lib/units.ts";
import { itemDefinitions, marketDefinition } from "../definition/definition-codec.ts";
import { isBootstrapped } from "../state/market.ts";
import { sessionOpened } from "../state/reply.ts";
import { createItem } from "../stock/ledger.ts";
import { createLocation } from "../stock/locations.ts";
import { openSequences, openSequencesProblem } from "../tables/rows.ts";
import { rulesVersion } from "../values/field-codecs.ts";
import { singleItemWork } from "../values/work.ts";
import { affectsAllItems, affectsNoItems, command, loadsNothing } from "./command.ts";
import type { Feature } from "./feature.ts";
import { acknowledge, closeIdleSessions, openSession } from "./sessions.ts";
import type { WriteSet } from "./write-set.ts";

/** The estimated cost of creating one item: decoding its texts, checking its name, and hashing and storing its row. */
const costPerCreatedItem = 5;

const commandDefaults = { since: 1, loads: loadsNothing, replies: [], refusals: [], changes: [] } as const;

function recordBootstrapEffects(_: unknown, writeSet: WriteSet): void {
  affectsAllItems(_, writeSet);
  writeSet.forecast.additions++;
}

export function kernelCommands(features: readonly Feature[], latestRules: number) {
  /** Creates the market. It is the first command of every log, and occurs nowhere else. */
  const found = command({
    ...commandDefaults,
    kind: "found",
    code: 10,
    from: "leader",
    body: { rules: rulesVersion(2, latestRules), definition: marketDefinition },
    affects: recordBootstrapEffects,
    work: ({ definition }) => costPerCreatedItem * definition.items.length,
    decide(transaction, { rules, definition }) {
      const { market } = transaction;
      assert(
        market.definition === undefined && market.position === 1,
        "a market is bootstrapped once, at position 1",
      );
      market.rules = market.schema.rulesOf(rules);
      market.definition = definition;
      transaction.definition = definition;
      for (const location of definition.locations ?? []) createLocation(transaction, location);
      for (const item of definition.items) createItem(transaction, item);
    },
    describe: ({ definition: { name, items, itemCount } }) =>
      `create market ${name}${itemCount === undefined ? "" : `, items 1 to ${items.length} of ${itemCount}`}`,
  });
  const underFirstRules = member("kind", "found", 3, {
    rules: constant<number>(1),
    definition: marketDefinition,
  });
  return [
    { ...found, other: { ...underFirstRules, applies: ({ rules }: ValueOf<typeof found>) => rules === 1 } },
    /**
     * Adds more initial items of a large market (bootstrap.ts). After a change of leader the command may be repeated,
     * and then has no effect.
     */
    command({
      ...commandDefaults,
      kind: "found-items",
      code: 11,
      from: "leader",
      body: { after: varint(), items: itemDefinitions },
      affects: recordBootstrapEffects,
      work: ({ items }) => costPerCreatedItem * items.length,
      decide(transaction, { after, items }) {
        const isNext = transaction.market.items.length === after && !isBootstrapped(transaction.market);
        if (isNext) for (const item of items) createItem(transaction, item);
      },
      describe: ({ after, items }) => `create items ${after + 1} to ${after + items.length}`,
    }),
    /**
     * Switches the market to a newer rules version, which every replica must know. A new leader may repeat the command,
     * which then changes nothing.
     */
    command({
      ...commandDefaults,
      kind: "adopt-rules",
      code: 9,
      from: "leader",
      body: { version: rulesVersion(1, latestRules) },
      affects: affectsNoItems,
      work: singleItemWork,
      decide(transaction, { version }) {
        const { market } = transaction;
        const before = market.rules;
        if (version <= before.version) return;
        market.rules = market.schema.rulesOf(version);
        if (market.rules.keysCoverBatches && !before.keysCoverBatches)
          market.earlierKeysUntil = ticks(market.ticks + before.answerLifetimeTicks);
        for (const feature of features) feature.adopted?.(transaction, before);
      },
      describe: ({ version }) => `adopt version ${version} of the rules`,
    }),
    command({
      ...commandDefaults,
      kind: "open-session",
      code: 4,
      from: "frontend",
      body: {},
      affects: affectsNoItems,
      work: singleItemWork,
      replies: [sessionOpened],
      decide: (transaction) => ({ kind: "session-opened", session: openSession(transaction) }) as const,
      describe: () => "open session",
    }),
    /**
     * A front-end confirms that it has delivered its session's replies, so that the market can delete them. This covers
     * all sequence numbers less than `below`, except those in `open`. Their clients were told "outcome unknown" and may
     * retry.
     */
    command({
      ...commandDefaults,
      kind: "acknowledge",
      code: 5,
      from: "frontend",
      body: { session: varint<SessionId>(), below: varint(), open: openSequences },
      problem: openSequencesProblem,
      affects: affectsNoItems,
      work: singleItemWork,
      decide: acknowledge,
      describe: ({ session, below }) => `acknowledge session ${session} below ${below}`,
    }),
    /** The tick command, which advances the market's time: one second has passed on the leader's monotonic clock. */
    command({
      ...commandDefaults,
      kind: "tick",
      code: 6,
      from: "leader",
      body: {},
      affects(_, writeSet) {
        writeSet.forecast.ticks++;
        for (const { tick } of features) tick?.affects(writeSet);
      },
      work: singleItemWork,
      decide(transaction) {
        transaction.market.ticks = ticks(transaction.market.ticks + 1);
        closeIdleSessions(transaction);
        for (const { tick } of features) tick?.run(transaction);
      },
      describe: () => "tick",
    }),
  ] as const;
}

export type KernelCommand = ValueOf<ReturnType<typeof kernelCommands>[number]>;
