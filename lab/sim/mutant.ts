/** The description of a deliberate bug, and how it changes a production file. mutants.ts collects all of them. */
import { assert } from "../../src/lib/assert.ts";

export interface Edit {
  /** Path below src/. */
  readonly file: string;
  /** The source text that occurs exactly once in the file, and is replaced by `to`. */
  readonly from: string;
  readonly to: string;
}

export interface Mutant extends Edit {
  readonly name: string;
  /** The rule that the mutant breaks. */
  readonly rule: string;
  /** Switches off one of `assertions`, which would stop the process first. The simulator must then find the bug itself. */
  readonly without?: Edit;
  /** Only histories with the log on an external engine find this bug. */
  readonly needsEngine?: true;
  /** Only histories that sell scarce goods find this bug, so the others are skipped. */
  readonly needsScarceGoods?: true;
  /** Only histories with overtaken orders (market/overtaken-orders.ts) find this bug. */
  readonly needsOvertakenOrders?: true;
  /** Only histories with a mail-order shop find this bug. */
  readonly needsShipping?: true;
}

/** Deliberate bugs, keyed by name. */
export type MutantTable = Readonly<Record<string, Omit<Mutant, "name">>>;

export const requiringScarceGoods = (table: MutantTable): MutantTable =>
  Object.fromEntries(
    Object.entries(table).map(([name, mutant]) => [name, { ...mutant, needsScarceGoods: true }]),
  );

/** Edits that disable the product's own assertions. */
export const assertions = {
  /** The ledger asserts that no stock goes below zero. */
  stock: { file: "market/stock/ledger.ts", from: "left.quantity >= 0 && left.held >= 0", to: "true" },
  /** The leader asserts that an entry changed only items in its write set. */
  writeSet: { file: "processes/replica/leader-term.ts", from: "writeSet.all ? [] : changed", to: "[]" },
} as const satisfies Readonly<Record<string, Edit>>;

export const editsOf = (mutant: Mutant): readonly Edit[] =>
  mutant.without === undefined ? [mutant] : [mutant, mutant.without];

/** The text of a production file with the mutant's edits of it. Throws unless each `from` occurs exactly once. */
export function applyMutant(mutant: Mutant, file: string, text: string): string {
  let changed = text;
  for (const { from, to } of editsOf(mutant).filter((edit) => edit.file === file)) {
    const [before = "", after, ...more] = changed.split(from);
    assert(after !== undefined, () => `${file} has no place for the mutant ${mutant.name}`);
    assert(more.length === 0, () => `${file} has several places for the mutant ${mutant.name}`);
    changed = before + to + after;
  }
  return changed;
}
