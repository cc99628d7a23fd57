/**
 * `reply()` and `refusal()` declare the market's answers to commands. This file also has the replies that belong to no
 * feature. A refusal is an ordinary reply: it is decided through the log, and stored for retries like any other.
 */
import {
  type AnyFields,
  type Codec,
  extendedMember,
  type Flat,
  type Member,
  member,
  type OptionalCodec,
  type RecordOf,
  type ValueOf,
  varint,
} from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { OrderNumber, Position, SessionId, Ticks } from "../../lib/units.ts";
import type { StoredReplyId } from "../values/request-id.ts";

export interface AnyReply {
  readonly kind: string;
  /** The position of the command that this reply answers. */
  readonly position: Position;
}

export interface AnyRefusal {
  readonly reason: string;
}

/** The result of deciding a command: a reply that has no position yet, or a refusal. */
export type AnyDecision = Omit<AnyReply, "position"> | AnyRefusal;

interface ReplyBehaviour<T> {
  /**
   * How much of the reply is stored, to answer a retry of the request:
   * - `order`, `cancellation`: only the number of the order that was placed, cancelled or returned.
   * - `reply`: the whole reply.
   * - `never`: nothing, because the command has no request id.
   */
  readonly remembered: Outcome["kind"] | "never";
  /**
   * The name of a field that may identify a customer. The stored reply leaves out that field's personal data, because
   * stored replies are kept for a long time.
   */
  readonly personal?: string;
  /** Formats the reply for `bazaar log show`. */
  describe(reply: T): string;
}

export interface ReplyKind<T = AnyReply> extends Member<T>, ReplyBehaviour<T> {}

type ReplyOf<Kind, F> = Flat<{ readonly kind: Kind; readonly position: Position } & RecordOf<F>>;

export function reply<const Kind extends string, F extends AnyFields>(
  description: {
    readonly kind: Kind;
    readonly code: number;
    readonly fields: F;
    readonly personal?: NoInfer<keyof F>;
  } & ReplyBehaviour<ReplyOf<Kind, F>>,
): ReplyKind<ReplyOf<Kind, F>> {
  const { kind, code, fields, ...behaviour } = description;
  return {
    ...(member("kind", kind, code, { position: varint(), ...fields }) as Member<never>),
    ...behaviour,
  };
}

export interface RefusalKind<T = AnyRefusal> extends Member<T> {
  /** Formats the refusal's details, which `bazaar log show` prints after its reason. */
  describe?(refusal: T): string;
  /** If true, the refusal is not stored, so a retry of the request is decided again and may succeed. */
  isTransient?(refusal: T): boolean;
}

type RefusalOf<Reason, F> = Flat<{ readonly reason: Reason } & RecordOf<F>>;

export function refusal<const Reason extends string, F extends AnyFields>(
  reason: Reason,
  code: number,
  fields: F,
  describe?: (refusal: RefusalOf<Reason, F>) => string,
): RefusalKind<RefusalOf<Reason, F>> {
  return { ...(member("reason", reason, code, fields) as Member<never>), ...(describe && { describe }) };
}

/**
 * Adds optional fields to a refusal that has already been released. The extended form gets a second wire code (see
 * `extendedMember` in codec.ts).
 */
export function extendedRefusal<
  T extends AnyRefusal,
  F extends Readonly<Record<string, OptionalCodec<unknown>>>,
>(kind: RefusalKind<T>, code: number, fields: F): RefusalKind<Flat<T & RecordOf<F>>> {
  return extendedMember(kind, code, fields);
}

export const asTransient = <T>(
  kind: RefusalKind<T>,
  isTransient: (refusal: T) => boolean = () => true,
): RefusalKind<T> => ({ ...kind, isTransient });

/** The union of the value types of a list of declarations, such as refusals or replies. */
export type OneOf<Kinds extends readonly unknown[]> = ValueOf<Kinds[number]>;

export type Outcome<Reply = AnyReply> =
  | { readonly kind: "order" | "cancellation"; readonly number: OrderNumber }
  | { readonly kind: "reply"; readonly reply: Reply };

/** The remembered outcome of a request, which a retry gets again. */
export interface StoredReply<Reply = AnyReply> {
  readonly id: StoredReplyId;
  /**
   * The hash of the command's body, or of the whole batch if this reply is stored under a batch's idempotency key. A
   * request with the same id and another body is refused.
   */
  readonly body: Hash128;
  readonly tick: Ticks;
  readonly position: Position;
  readonly outcome: Outcome<Reply>;
}

const replyWithoutFields = <const Kind extends string>(kind: Kind, code: number, text: string) =>
  reply({ kind, code, fields: {}, remembered: "never", describe: () => text });

export const plainReplies = [
  /** The reply to a request whose id was used before with a different body. */
  replyWithoutFields("key-reused", 5, "refused, key used before with another body"),
  /**
   * The reply if the market can no longer tell whether a request was applied. That happens if the front-end's session
   * is unknown, or if the front-end has already acknowledged the reply to this request.
   */
  replyWithoutFields("too-old", 6, "refused, no longer known"),
  /** The plain success reply, for commands that return no data. */
  replyWithoutFields("done", 8, "done"),
] as const;

export const sessionOpened = reply({
  kind: "session-opened",
  code: 7,
  fields: { session: varint<SessionId>() },
  remembered: "never",
  describe: ({ session }) => `session ${session}`,
});

export function refusedReply<T>(refusals: Codec<T>, describe: (refusal: T) => string): ReplyKind<Refused<T>> {
  return reply({
    kind: "refused",
    code: 3,
    fields: { refusal: refusals as Codec<unknown> },
    remembered: "reply",
    describe: (refused) => `refused, ${describe(refused.refusal as T)}`,
  }) as ReplyKind<never>;
}

export interface Refused<Refusal = AnyRefusal> extends AnyReply {
  readonly kind: "refused";
  readonly refusal: Refusal;
}

/**
 * The reply to a repeated request: the reply that was stored the first time. If only an order's number was stored, the
 * recipient must fetch that order.
 */
export interface Replayed<Reply = AnyReply> extends AnyReply {
  readonly kind: "replayed";
  readonly answer: StoredReply<Reply>;
}

/**
 * The replies that the market's core returns without executing the command, such as the stored reply to a repeated
 * request.
 */
export type ReplyWithoutDecision = OneOf<typeof plainReplies> | Replayed;
