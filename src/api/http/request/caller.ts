/** Callers and their permissions. The `access` feature implements the gate, which every request must pass. */
import type { Actor } from "../../../market/changes/actor.ts";
import type { Audience } from "../../../market/changes/renderer.ts";
import type { Problem } from "./problem.ts";

export type Scope = "read" | "checkout" | "stock" | "admin" | "fulfill";

/** Declares who may call a route. A key with the `admin` scope may call every route. */
export interface AccessRule {
  /** A key needs one of these scopes. `any`: every key will do. */
  readonly keys: readonly Scope[] | "any";
  /** Set if buyers may call the route. The handler must then restrict a buyer to their own data. */
  readonly buyers?: true;
  /**
   * The strictest kind of access under which a caller without credentials is allowed. `tokenless` means an open market
   * without `BAZAAR_TOKEN`. With `private`, every caller passes unchecked.
   */
  readonly strangers: "private" | "shop" | "open" | "tokenless" | "never";
}

export const allowEverybody: AccessRule = { keys: "any", buyers: true, strangers: "private" };
/** Allows every key, buyers, and a shop's anonymous visitors. */
export const visitors: AccessRule = { keys: "any", buyers: true, strangers: "shop" };
/** The callers who see hidden items and sales figures. */
export const allowStaff: AccessRule = { keys: ["read", "checkout", "stock"], strangers: "open" };
/** Allows keys with one of these scopes, and anonymous callers if the market is open and has no token. */
export const allowOperators = (...keys: readonly Scope[]): AccessRule => ({ keys, strangers: "tokenless" });
/** Allows keys with one of these scopes, and anonymous callers if the market is open. */
export const allowScopesOrOpenMarket = (...keys: readonly Scope[]): AccessRule => ({
  keys,
  strangers: "open",
});

const allowAmountReaders = allowOperators("read", "checkout");
const allowPackers = allowOperators("fulfill");

export interface Caller {
  /** The actor that is recorded in the caller's commands. Undefined for an anonymous caller. */
  readonly actor: Actor | undefined;
  /** When the caller's credentials expire, in Unix milliseconds. Only streaming replies need to check this. */
  readonly expiresMs?: number;
  /** The market's current setting for hiding sales figures. */
  readonly market?: { readonly hidesFigures: boolean };
  /** Returns the error if the caller lacks this permission, and otherwise undefined. */
  lacks(allow: AccessRule): Problem | undefined;
  /** Checks the permission again during a long request, because the caller's key may have been revoked meanwhile. */
  stillLacks?(allow: AccessRule): Promise<Problem | undefined>;
}

/** Whether the caller is a buyer, a packer, or a stranger in a market that is not open. */
export const isPublicCaller = (caller: Caller): boolean => caller.lacks(allowStaff) !== undefined;

/** Whether the caller has a key that may ship orders but may not see their amounts. */
const isPacker = (caller: Caller): boolean =>
  caller.lacks(allowAmountReaders) !== undefined && caller.lacks(allowPackers) === undefined;

export function audienceOf(caller: Caller): Audience {
  if (!isPublicCaller(caller)) return "staff";
  return caller.market?.hidesFigures || isPacker(caller) ? "public-without-figures" : "public";
}

export const recheckPermission = async (caller: Caller, allow: AccessRule): Promise<Problem | undefined> =>
  caller.stillLacks === undefined ? caller.lacks(allow) : await caller.stillLacks(allow);

/** A request's head, and the connection that it came on. */
export interface RequestHead {
  readonly rawHeaders: readonly string[];
}
export interface Peer {
  readonly remoteAddress?: string | undefined;
  /** Marks this connection as one of the last to close when connections run short. */
  protectFromEviction?(): void;
  /**
   * Marks the client as about to be idle for long. If connections run short, this one is closed after the next reply,
   * unless `protectFromEviction` was called.
   */
  release?(): void;
}

/** The caller of a request that the gate has not checked yet. It has no permissions. */
export const uncheckedCaller: Caller = {
  actor: undefined,
  lacks: () => ({
    status: 401,
    reason: "unauthorized",
    message: "The request's credentials have not been checked, so it has no permissions.",
  }),
};

export interface Gate {
  /** Returns the caller if it can be admitted without waiting. Otherwise the request is not counted, and needs `decide`. */
  pass(request: RequestHead, peer: Peer, allow: AccessRule): Caller | undefined;
  /** Calls `then` exactly once: usually at once, or within a few seconds. */
  decide(
    request: RequestHead,
    peer: Peer,
    allow: AccessRule,
    then: (verdict: Caller | Problem) => void,
  ): void;
  /** Whether the market is known to be open. */
  readonly isOpen: boolean;
}
