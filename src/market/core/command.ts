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
import type { Loads } from "../state/stored-rows.ts";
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
   * version.
   */
  readonly since: number | { of(command: C): number }["of"];
  /** Returns which orders and journal rows must be loaded from the store before `decide` runs. */
  loads(command: C): Loads;
  /**
   * Adds to the write set the items that the command may change. It also notes effects that make the write sets of
   * later commands uncertain, such as renames.
   */
  affects(command: C, writeSet: WriteSet): void;
  /**
   * The items that the submitting front-end stops serving from its cache before it sends the command, so that the
   * leader need not wait for it to acknowledge their invalidation (docs/design/caches.md). Define this only for a
   * command that names all the items it usually changes.
   */
  claims?(command: C): readonly ItemReference[];
  /** The estimated cost of applying the command (market/values/work.ts). */
  readonly work: number | { of(command: C): number }["of"];
  readonly replies: readonly Replies[];
  readonly refusals: readonly Refusals[];
  /** The kinds of changes that the command may add to the feed. */
  readonly changes: readonly Changes[];
  /**
   * Changes the market, or refuses without any change. It must be deterministic: no clock, no random numbers, no I/O.
   * Returns a new object; a command without replies returns nothing, and is answered `done`.
   */
  decide(
    transaction: Transaction,
    command: C,
  ): NoInfer<[Replies] extends [never] ? void : WithoutPosition<ValueOf<Replies>> | ValueOf<Refusals>>;
  /** The command's line in `log show`. */
  describe(command: C): string;
}

interface CommandDescription<Kind, From, Body, Later, C> {
  readonly kind: Kind;
  /** The first byte of the command's encoding. */
  readonly code: number;
  readonly from: From;
  /** The fields of the request. Their hash tells a retry from a different request that reuses the same request id. */
  readonly body: Body;
  /** A second encoding, for fields that are added after a release if `body` has no flag for them (see `extendedMember` in codec.ts). */
  readonly later?: { readonly code: number; readonly body: Later };
  /** Validates the fields in combination. Decoding fails if this returns a message. */
  problem?(command: C): string | undefined;
  /**
   * Additional cost that depends on the market's state, such as for the components of bundles. The leader includes it
   * when it decides how many commands fit into a log entry.
   */
  workIn?(market: Market, command: C): number;
  /** Whether an idle market logs this command too. Such a command does not count as activity, and is archived like a tick. */
  isRoutine?(command: C): boolean;
  /** Returns how many copies of this command the leader should propose after a tick. The command must have no body. */
  due?(market: Market): number;
  /**
   * Returns the body of a command that the leader should append to the same log entry as its tick, or undefined for
   * none.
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
  /** The encoding of the command's body alone. */
  readonly body: Member<C>;
  decide(transaction: Transaction, command: C): AnyDecision | undefined;
  workIn?(market: Market, command: C): number;
  isRoutine?(command: C): boolean;
  due?(market: Market): number;
  propose?(market: Market): Readonly<Record<string, unknown>> | undefined;
}

const codecsOutsideBody = new WeakSet<Codec<unknown>>();

/**
 * Excludes a field from the body's hash, so that a retry may differ in it: a random id, or a limit that the operator may
 * change.
 */
export function outsideBody<C extends Codec<unknown>>(codec: C): C {
  const marked = { ...codec };
  codecsOutsideBody.add(marked);
  return marked;
}

const idField = { id: outsideBody(requestId) };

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
  const bodyOnly = Object.entries(fields).filter(([, codec]) => !codecsOutsideBody.has(codec));
  const encoding = (of: AnyFields): Member<never> => {
    const base = member("kind", kind, code, of) as Member<never>;
    const valid = problem === undefined ? base : { ...base, codec: checked(base.codec, problem) };
    return (more === undefined ? valid : extendedMember(valid, more.code, more.body)) as Member<never>;
  };
  const decide = behaviour.decide as CommandKind<unknown>["decide"];
  return { ...behaviour, decide, ...encoding(fields), body: encoding(Object.fromEntries(bodyOnly)) };
}

const noLoads: Loads = {};

/** The `loads` of a command that reads no stored rows. */
export const nothing = (): Loads => noLoads;

/** The `affects` of a command that changes no items. */
export const noItems = (): void => {};

export function allItemsAffected(_: unknown, writeSet: WriteSet): void {
  writeSet.all = true;
}
