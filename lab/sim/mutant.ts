/** The description of a deliberate bug, and how it changes a production file. mutants.ts collects all of them. */
import { assert } from "../../src/lib/assert.ts";

export interface SourceEdit {
  /** Path below src/. */
  readonly file: string;
  /** The source text to replace with `to`. It must occur exactly once in the file. */
  readonly from: string;
  readonly to: string;
}

export interface Mutant extends SourceEdit {
  readonly name: string;
  /** The rule that the mutant breaks. */
  readonly rule: string;
  /**
   * An extra edit that disables an assertion in the production code (see `assertionDisablingEdits`). Otherwise that assertion would
   * catch the bug first, and the simulator's own checks would go untested.
   */
  readonly without?: SourceEdit;
  /** Set if only simulated runs with an external log (such as etcd) can find this bug. */
  readonly needsEngine?: true;
  /** Set if only those of them can find it that also have an archive. Other seeds are then skipped. */
  readonly needsArchive?: true;
  /** Set if only simulated runs that sell scarce goods can find this bug. Other seeds are then skipped. */
  readonly needsScarceGoods?: true;
  /**
   * Set if this bug shows only in the scenario of market/overtaken-orders.ts. There, a client sees an order's effect
   * while the front-end that forwarded the order is still waiting for the result.
   */
  readonly needsOvertakenOrders?: true;
  /** Set if this bug shows only if a leader is deposed while its leases are valid (the theme `failovers`). */
  readonly needsFailovers?: true;
  /** Set if this bug shows only in simulated runs that include a shop that ships its orders. */
  readonly needsShipping?: true;
  /** Set if this bug shows only in simulated runs with webhooks. The seeds are then counted from the start of their range. */
  readonly needsWebhooks?: true;
}

/** Deliberate bugs, keyed by name. */
export type MutantTable = Readonly<Record<string, Omit<Mutant, "name">>>;

/** Sets one of the `needs…` flags in every mutant of a table. */
export const requiring = (need: Extract<keyof Mutant, `needs${string}`>, table: MutantTable): MutantTable =>
  Object.fromEntries(Object.entries(table).map(([name, mutant]) => [name, { ...mutant, [need]: true }]));

/** Edits that disable assertions in the production code. */
export const assertionDisablingEdits = {
  /** Disables the ledger's assertion that no stock goes below zero. */
  stock: { file: "market/stock/ledger.ts", from: "left.quantity >= 0 && left.held >= 0", to: "true" },
  /**
   * Disables the leader's assertion that a log entry changed only the items that it was predicted to change (its write
   * set).
   */
  writeSet: { file: "processes/replica/leader-term.ts", from: "writeSet.all ? [] : changed", to: "[]" },
} as const satisfies Readonly<Record<string, SourceEdit>>;

export const mutantEdits = (mutant: Mutant): readonly SourceEdit[] =>
  mutant.without === undefined ? [mutant] : [mutant, mutant.without];

/**
 * Applies a mutant's edits to `text`, the source of the production file `file`. Throws unless each text to replace
 * occurs exactly once.
 */
export function applyMutant(mutant: Mutant, file: string, text: string): string {
  let changed = text;
  for (const { from, to } of mutantEdits(mutant).filter((edit) => edit.file === file)) {
    const [before = "", after, ...more] = changed.split(from);
    assert(after !== undefined, () => `${file} has no place for the mutant ${mutant.name}`);
    assert(more.length === 0, () => `${file} has several places for the mutant ${mutant.name}`);
    changed = before + to + after;
  }
  return changed;
}
