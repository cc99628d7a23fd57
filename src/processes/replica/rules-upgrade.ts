/**
 * Upgrades the market to the newest version of its rules that every participant supports: all replicas (voters and
 * learners), and all front-ends and catalogs connected to them. So an operator can upgrade the processes of a running
 * system one by one, and the new rules take effect after the last one.
 *
 * A process that does not answer counts as supporting only version 1. The check cannot account for processes that join
 * later. If an outdated process joins, it encounters an unknown command and stops without doing harm.
 *
 * A market whose rules are older than `oldestServedRules` serves nothing until it has adopted that version. Every
 * supported process knows that version, so the leader asks nobody, and a dead replica cannot keep the market closed.
 */
import type { Command } from "../../app/schema.ts";
import { latestRules } from "../../app/schema.ts";
import { isBootstrapped, type Market } from "../../market/state/market.ts";
import { oldestServedRules } from "../../market/versions.ts";

/** Whether the market may accept commands and answer reads: it has all its initial items, and rules that are served. */
export const isServable = (market: Market): boolean =>
  isBootstrapped(market) && market.rules.version >= oldestServedRules;

export interface RulesUpgradeOwner {
  readonly market: Pick<Market, "rules">;
  /** Returns the newest rules version supported by this replica and by every process connected to it. */
  knownLocally(): number;
  /** Asks all other replicas for their `knownLocally` rules version, and returns the lowest. Never rejects. */
  knownByPeers(): Promise<number>;
  /** Proposes the command if this replica still leads. */
  propose(command: Command): void;
}

export class RulesUpgrade {
  readonly #owner: RulesUpgradeOwner;
  #isCheckingPeers = false;

  constructor(host: RulesUpgradeOwner) {
    this.#owner = host;
  }

  /** Proposes to adopt `oldestServedRules` if the market has older rules. A repeated proposal changes nothing. */
  proposeOldestServed(): void {
    const { market, propose } = this.#owner;
    if (market.rules.version < oldestServedRules)
      propose({ kind: "adopt-rules", version: oldestServedRules });
  }

  /** Proposes to adopt a newer rules version if all processes support it. The leader calls this periodically. */
  async proposeIfSupported(): Promise<void> {
    const { market, knownLocally, knownByPeers, propose } = this.#owner;
    const isNewer = (known: number): boolean => known > market.rules.version;
    if (this.#isCheckingPeers || !isNewer(latestRules) || !isNewer(knownLocally())) return;
    this.#isCheckingPeers = true;
    const known = Math.min(await knownByPeers(), knownLocally());
    this.#isCheckingPeers = false;
    if (isNewer(known)) propose({ kind: "adopt-rules", version: known });
  }
}
