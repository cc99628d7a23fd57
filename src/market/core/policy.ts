/** Policies let one feature restrict or extend the commands of another. app/policies.ts assigns them to commands. */
import type { ValueOf } from "../../lib/codec.ts";
import type { ItemId } from "../../lib/units.ts";
import type { ChangeKind } from "../changes/change.ts";
import type { AnyDecision, RefusalKind } from "../state/reply.ts";
import type { Transaction } from "../state/transaction.ts";
import type { AnyCommand, CommandKind } from "./command.ts";
import type { WriteSet } from "./write-set.ts";

/**
 * Middleware around a command. A policy may refuse or amend the command, and may write rows before or after it, in the same
 * transaction. `C` has the fields of the command that the policy needs.
 */
export interface Policy<C extends AnyCommand, Refusals = never> {
  readonly refusals: readonly Refusals[];
  /** The changes that the policy itself records. */
  readonly changes?: readonly ChangeKind[];
  /**
   * Returns a refusal, or calls `decide` once, which runs the remaining policies and the command. The policy may pass an
   * amended copy of the command, and may restate a refusal that `decide` returns.
   *
   * Nothing is rolled back. So a policy must not refuse after `decide` has succeeded, and whatever it writes before that call
   * stays even if the command is refused.
   */
  readonly decide: <Decision extends AnyDecision>(
    transaction: Transaction,
    command: C,
    decide: (command: C) => Decision,
  ) => Decision | ValueOf<Refusals>;
}

/** Any policy that accepts the command `C`. */
interface PolicyFor<C> extends Omit<Policy<AnyCommand, RefusalKind>, "decide"> {
  readonly decide: (
    transaction: Transaction,
    command: C,
    decide: (command: AnyCommand) => AnyDecision,
  ) => AnyDecision;
}

/** Runs after every command that frees units, at the same position of the log. */
export interface StockReleaseHandler {
  readonly changes: readonly ChangeKind[];
  /**
   * Adds to the write set the items that `run` may change. It is called once before and once after the entry's commands
   * are added.
   */
  affects(writeSet: WriteSet): void;
  /** `items` are the items that have gained free units. */
  run(transaction: Transaction, items: ReadonlySet<ItemId>): void;
}

/**
 * Lists the policies of each command in the union type `C`. The first policy of a list runs first, and wraps the
 * others.
 */
export interface PolicyTable<C extends AnyCommand = AnyCommand> {
  readonly commands: { readonly [Each in C as Each["kind"]]: readonly PolicyFor<Each>[] };
  readonly onStockReleased: readonly StockReleaseHandler[];
}

/** An untyped policy table for the kernel, which does not know the features' commands. */
export interface AnyPolicyTable extends Omit<PolicyTable, "commands"> {
  readonly commands: Readonly<Record<string, readonly PolicyFor<never>[]>>;
}

function withPolicy(inner: CommandKind, policy: PolicyFor<AnyCommand>): CommandKind {
  return {
    ...inner,
    refusals: [...inner.refusals, ...policy.refusals],
    changes: [...inner.changes, ...(policy.changes ?? [])],
    decide: (transaction, command) =>
      policy.decide(transaction, command, (passed) => inner.decide(transaction, passed) ?? { kind: "done" }),
  };
}

/** Wraps a command in its policies, the first one outermost. */
export function withPolicies(kind: CommandKind, table: AnyPolicyTable): CommandKind {
  const policies = (table.commands[kind.name] ?? []) as readonly PolicyFor<AnyCommand>[];
  return policies.reduceRight(withPolicy, kind);
}
