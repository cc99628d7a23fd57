/** Policies let one feature restrict or extend the commands of another. app/policies.ts assigns them to commands. */
import type { ValueOf } from "../../lib/codec.ts";
import type { ItemId } from "../../lib/units.ts";
import type { ChangeKind } from "../changes/change.ts";
import type { Market } from "../state/market.ts";
import type { AnyDecision, RefusalKind } from "../state/reply.ts";
import type { Transaction } from "../state/transaction.ts";
import type { AnyCommand, CommandKind } from "./command.ts";
import type { WriteSet } from "./write-set.ts";

/**
 * Middleware around a command. A policy may refuse or amend the command. It may also write rows before or after the
 * command runs, in the same transaction. The type `C` lists the command's fields that the policy needs.
 */
export interface Policy<C extends AnyCommand, Refusals = never> {
  /** What the policy adds to the command's `workIn`, its estimated processing cost in this market. */
  workIn?(market: Market, command: C): number;
  readonly refusals: readonly Refusals[];
  /** The kinds of change that the policy itself may add to the change feed. */
  readonly changes?: readonly ChangeKind[];
  /**
   * Either returns a refusal, or calls the `decide` callback once. The callback runs the remaining policies and then
   * the command. The policy may pass it an amended copy of the command. If the callback returns a refusal, the policy
   * may substitute a different one.
   *
   * Nothing is rolled back. So a policy must not refuse after the command has succeeded, and the policy's earlier
   * writes remain even if the command is refused.
   */
  readonly decide: <Decision extends AnyDecision>(
    transaction: Transaction,
    command: C,
    decide: (command: C) => Decision,
  ) => Decision | ValueOf<Refusals>;
}

/** A policy that can be applied to commands of the type `C`. */
interface PolicyFor<C> extends Omit<Policy<AnyCommand, RefusalKind>, "decide"> {
  readonly decide: (
    transaction: Transaction,
    command: C,
    decide: (command: AnyCommand) => AnyDecision,
  ) => AnyDecision;
}

/**
 * A hook that runs after every command that makes units available again. Its changes get the same log position as that
 * command.
 */
export interface StockReleaseHandler {
  readonly changes: readonly ChangeKind[];
  /**
   * Adds the items that `run` may change to `writeSet`, the set of items that a log entry may change. It is called
   * twice per entry: before and after the entry's commands add their own items.
   */
  affects(writeSet: WriteSet): void;
  /** Reacts to the freed stock. `items` are the items that have gained available units. */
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

/**
 * A `PolicyTable` without specific command types, for the market's core code, which does not know the features'
 * commands.
 */
export interface AnyPolicyTable extends Omit<PolicyTable, "commands"> {
  readonly commands: Readonly<Record<string, readonly PolicyFor<never>[]>>;
}

function withPolicy(inner: CommandKind, policy: PolicyFor<AnyCommand>): CommandKind {
  const { workIn } = policy;
  return {
    ...inner,
    ...(workIn && {
      workIn: (market, command) => (inner.workIn?.(market, command) ?? 0) + workIn(market, command),
    }),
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
