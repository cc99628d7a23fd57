/**
 * Branded integers: the compiler rejects a position where an order number or a term is expected. Values are created
 * only by the constructors below, which assert that they are non-negative safe integers.
 */
import { assert } from "./assert.ts";

declare const brand: unique symbol;
type Branded<Name extends string> = number & { readonly [brand]: Name };

/**
 * The sequence number of a command among all commands of the market, including refused ones. The first command has
 * position 1; an empty market is at position 0.
 */
export type Position = Branded<"Position">;
/** The index of an entry in the replicated log, from 1; 0 is before the first. An entry contains several commands. */
export type LogIndex = Branded<"LogIndex">;
/** A Raft term, from 1; 0 is before the first election (Raft §5.1). */
export type Term = Branded<"Term">;
/** The number of an accepted order. Numbers start at 0 and have no gaps, because refused orders get none. */
export type OrderNumber = Branded<"OrderNumber">;
/** An item's immutable id, from 1. */
export type ItemId = Branded<"ItemId">;
/** An order replica's id, from 1. The replica with the highest id is preferred as leader. */
export type ReplicaId = Branded<"ReplicaId">;
/** Identifies one run of a front-end's process. The front-end draws this number at random when it starts. */
export type FrontendId = Branded<"FrontendId">;
/** Identifies a front-end's session with the market. It is the position of the command that opened the session. */
export type SessionId = Branded<"SessionId">;
/**
 * A time in ticks, the only clock of the replicated state. The leader appends one tick command to the log per second of
 * its monotonic clock.
 */
export type Ticks = Branded<"Ticks">;

function brandedConstructor<T extends number>(name: string): (value: number) => T {
  return (value) => {
    assert(
      Number.isSafeInteger(value) && value >= 0,
      () => `${name} must be a non-negative safe integer: ${value}`,
    );
    return value as T;
  };
}

export const position = brandedConstructor<Position>("position");
export const logIndex = brandedConstructor<LogIndex>("log index");
export const term = brandedConstructor<Term>("term");
export const orderNumber = brandedConstructor<OrderNumber>("order number");
export const itemId = brandedConstructor<ItemId>("item id");
export const replicaId = brandedConstructor<ReplicaId>("replica id");
export const frontendId = brandedConstructor<FrontendId>("front-end id");
export const sessionId = brandedConstructor<SessionId>("session id");
export const ticks = brandedConstructor<Ticks>("ticks");
