/**
 * `command()` declares a kind of command. Every change of the market is one command, at one position of a totally
 * ordered log. The declaration determines the command's type, its encoding, and how every reader of the log treats it.
 */

import {
  type AnyFields,
  type Codec,
  checked,
  extendedMember,
  type Flat,
  type Member,
  member,
  type OptionalCodec,
  type RecordOf,
  type ValueOf,
} from "../../lib/codec.ts";
import type { Actor } from "../changes/actor.ts";
import type { AnyChange, ChangeKind } from "../changes/change.ts";
import type { ItemReference } from "../items/item-reference.ts";
import type { Market } from "../state/market.ts";
import type { AnyDecision, AnyRefusal, AnyReply, RefusalKind, ReplyKind } from "../state/reply.ts";
import type { RowsToLoad } from "../state/stored-rows.ts";
import type { Transaction } from "../state/transaction.ts";
import { type RequestId, requestId } from "../values/request-id.ts";
import type { WriteSet } from "./write-set.ts";

export interface AnyCommand {
  readonly kind: string;
  readonly id?: RequestId;
  readonly by?: Actor;
}

/**
 * Who submits a command.
 * - `client`: a front-end, with a request id. A repeated request gets the stored reply.
 * - `frontend`: a front-end, without a request id. Repeating the command must do no harm.
 * - `leader`: only the leader.
 */
type Sender = "client" | "frontend" | "leader";

type WithoutPosition<Reply> = Reply extends unknown ? Omit<Reply, "position"> : never;

interface CommandBehaviour<C, Replies, Refusals, Changes> {
  /**
   * The rules version that introduced the command. The command may enter the log only after the market has adopted that
   * version. A function gives a later version for later fields. It is needed for fields that are newer than
   * `oldestServedRules`, and for those that a restore repeats, because it decides each copy under the lowest rules that fit.
   */
  readonly since: number | { of(command: C): number }["of"];
  /**
   * Returns which stored rows the command needs: orders, and rows of the history of changes (the journal). They are
   * loaded from disk before `decide` runs.
   */
  loads(command: C): RowsToLoad;
  /**
   * Adds the items that the command may change to `writeSet`. It must also record any effect that makes the items of
   * later commands harder to predict, such as a rename.
   */
  affects(command: C, writeSet: WriteSet): void;
  /**
   * Returns the items that the front-end *announces*: it stops serving them from its cache before it sends the command.
   * The leader then need not wait for that front-end to acknowledge their invalidation (docs/internals/caches.md). Define
   * `announcedItems` only if the command normally changes just the items that it names.
   */
  announcedItems?(command: C): readonly ItemReference[];
  /** The estimated cost of applying the command, in the units that market/values/work.ts defines. */
  readonly work: number | { of(command: C): number }["of"];
  readonly replies: readonly Replies[];
  readonly refusals: readonly Refusals[];
  /** The kinds of changes that the command may add to the feed. */
  readonly changes: readonly Changes[];
  /**
   * Executes the command: either changes the market, or returns a refusal and changes nothing. It must be
   * deterministic: no clock, no random numbers, no I/O.
   *
   * The returned reply must be a new object. A command that declares no replies returns nothing, and its sender gets
   * the reply `done`.
   */
  decide(
    transaction: Transaction,
    command: C,
  ): NoInfer<[Replies] extends [never] ? void : WithoutPosition<ValueOf<Replies>> | ValueOf<Refusals>>;
  /**
   * Returns the command that an earlier release made of the same request, if any. Its retry hash is used, so that a retry
   * across an upgrade gets the stored reply.
   */
  retriedAs?(command: C): AnyCommand | undefined;
  /** Describes the command in one line, for the output of `bazaar log show`. */
  describe(command: C): string;
}

interface CommandDescription<Kind, From, Body, Later, C> {
  readonly kind: Kind;
  /** The first byte of the command's encoding. */
  readonly code: number;
  readonly from: From;
  /**
   * The command's fields. If a request id is used again, the hash of these fields tells a retry from a different
   * request.
   */
  readonly body: Body;
  /**
   * Fields that were added after the command was released, and did not fit into the flag bits of `body`. If a command
   * has any of them, its encoding starts with `later.code` (see `extendedMember` in codec.ts).
   */
  readonly later?: { readonly code: number; readonly body: Later };
  /**
   * Checks that the command's fields are valid in combination, and returns an error message if not. Decoding the
   * command then fails.
   */
  problem?(command: C): string | undefined;
  /**
   * The part of the command's processing cost that depends on the market's state, such as on the number of components
   * in a bundle. The leader adds it to `work` when it decides how many commands fit into a log entry.
   */
  workIn?(market: Market, command: C): number;
  /**
   * Whether this is a background command that appears in the log even while the market is idle, as clock ticks do. Such
   * a command does not count as activity, and the archive treats it like a tick.
   */
  isRoutine?(command: C): boolean;
  /**
   * Whether the leader should propose this command by itself. It asks at each clock tick, and again whenever it has
   * applied the command. Only a command without fields may define this.
   */
  due?(market: Market): boolean;
  /** Whether this command gives way to orders: see processes/replica/background-queue.ts. */
  readonly isBackground?: boolean;
  /**
   * Whether followers take turns to apply it. That suits a command which is slow at its usual size. It has no effect
   * unless the command is alone in its log entry, so set `work` to `workPerTurn`.
   */
  readonly isLong?: boolean;
  /**
   * Called at each clock tick. Returns the fields of a command that the leader should append to the same log entry as
   * the tick, or undefined if none is needed.
   */
  propose?(market: Market): Omit<C, "kind"> | undefined;
}

export interface CommandKind<
  C = AnyCommand,
  Replies = ReplyKind<AnyReply>,
  Refusals = RefusalKind<AnyRefusal>,
  Changes = ChangeKind<AnyChange>,
> extends Member<C>,
    Omit<CommandBehaviour<C, Replies, Refusals, Changes>, "decide"> {
  readonly from: Sender;
  /**
   * Encodes only the fields that must be the same in a retry. It omits the request id and the other fields marked with
   * `excludeFromRetryHash`.
   */
  readonly body: Member<C>;
  decide(transaction: Transaction, command: C): AnyDecision | undefined;
  workIn?(market: Market, command: C): number;
  isRoutine?(command: C): boolean;
  due?(market: Market): boolean;
  readonly isBackground?: boolean;
  readonly isLong?: boolean;
  propose?(market: Market): Readonly<Record<string, unknown>> | undefined;
}

const codecsExcludedFromRetryHash = new WeakSet<Codec<unknown>>();

/**
 * Excludes a command's field from the hash that tells a retry from a different request. Use it for fields that may
 * differ between retries, such as a random id, or a limit that the operator may change.
 */
export function excludeFromRetryHash<C extends Codec<unknown>>(codec: C): C {
  const marked = { ...codec };
  codecsExcludedFromRetryHash.add(marked);
  return marked;
}

const idField = { id: excludeFromRetryHash(requestId) };

type CommandOf<Kind, From, Fields> = Flat<
  { readonly kind: Kind } & RecordOf<Fields> & (From extends "client" ? { readonly id: RequestId } : unknown)
>;

export function command<
  const Kind extends string,
  From extends Sender,
  Body extends AnyFields,
  Later extends Readonly<Record<string, OptionalCodec<unknown>>> = Record<never, never>,
  Replies extends ReplyKind<unknown> = never,
  Refusals extends RefusalKind<unknown> = never,
  Changes extends ChangeKind<unknown> = never,
>(
  description: CommandDescription<Kind, From, Body, Later, NoInfer<CommandOf<Kind, From, Body & Later>>> &
    CommandBehaviour<NoInfer<CommandOf<Kind, From, Body & Later>>, Replies, Refusals, Changes>,
): CommandKind<CommandOf<Kind, From, Body & Later>, NoInfer<Replies>, NoInfer<Refusals>, NoInfer<Changes>> {
  const { kind, code, body, later: more, problem, ...behaviour } = description;
  const fields: AnyFields = description.from === "client" ? { ...body, ...idField } : body;
  const hashedOnly = <Fields extends AnyFields>(all: Fields): Fields =>
    Object.fromEntries(
      Object.entries(all).filter(([, codec]) => !codecsExcludedFromRetryHash.has(codec)),
    ) as Fields;
  const encoding = (select: typeof hashedOnly): Member<never> => {
    const base = member("kind", kind, code, select(fields)) as Member<never>;
    const valid = problem === undefined ? base : { ...base, codec: checked(base.codec, problem) };
    return (
      more === undefined ? valid : extendedMember(valid, more.code, select(more.body))
    ) as Member<never>;
  };
  const decide = behaviour.decide as CommandKind<unknown>["decide"];
  return { ...behaviour, decide, ...encoding((all) => all), body: encoding(hashedOnly) };
}

const noLoads: RowsToLoad = {};

/** Use this as the `loads` function of a command that needs no stored rows to be loaded. */
export const loadsNothing = (): RowsToLoad => noLoads;

/** Use this as the `affects` function of a command that changes no items. */
export const affectsNoItems = (): void => {};

export function affectsAllItems(_: unknown, writeSet: WriteSet): void {
  writeSet.all = true;
}
