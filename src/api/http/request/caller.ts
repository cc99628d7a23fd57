/**
 * Callers and their permissions. Every request must pass the `Gate`, which authenticates and authorizes it. The
 * `access` feature implements the gate.
 */
import type { Actor } from "../../../market/changes/actor.ts";
import type { Audience } from "../../../market/changes/presentation.ts";
import type { Problem } from "./problem.ts";

export type Scope = "read" | "checkout" | "stock" | "admin" | "fulfill";

/** Declares who may call a route. A key with the `admin` scope may call every route. */
export interface AccessRule {
  /** An API key needs one of these scopes. With `any`, every API key is allowed. */
  readonly keys: readonly Scope[] | "any";
  /** Set if buyers may call the route. The handler must then restrict a buyer to their own data. */
  readonly buyers?: true;
  /**
   * The strictest access mode in which callers without credentials may use this route. No mode is stricter than
   * `private`, so that value lets every caller pass unchecked. `tokenless` requires an open market without
   * `BAZAAR_TOKEN`, and a request that did not come through a proxy.
   */
  readonly strangers: "private" | "shop" | "open" | "tokenless" | "never";
}

export const allowEverybody: AccessRule = { keys: "any", buyers: true, strangers: "private" };
/** Allows all API keys, buyers, and callers without credentials unless the market is private. */
export const allowVisitors: AccessRule = { keys: "any", buyers: true, strangers: "shop" };
/**
 * Allows API keys with one of these scopes. Also allows anonymous callers if the market is open (requires no API keys)
 * and has no `BAZAAR_TOKEN`, unless the request came through a proxy.
 */
export const allowOperators = (...keys: readonly Scope[]): AccessRule => ({ keys, strangers: "tokenless" });
/** The callers who see hidden items and sales figures. */
export const allowStaff = allowOperators("read", "checkout", "stock");
/**
 * Allows API keys with one of these scopes. Also allows anonymous callers if the market is open (requires no API keys).
 */
export const allowScopesOrOpenMarket = (...keys: readonly Scope[]): AccessRule => ({
  keys,
  strangers: "open",
});

const allowAmountReaders = allowOperators("read", "checkout");
const allowShippers = allowOperators("fulfill");

export interface Caller {
  /** The actor that is recorded in the caller's commands. Undefined for an anonymous caller. */
  readonly actor: Actor | undefined;
  /** When the caller's credentials expire, in Unix milliseconds. Only streaming replies need to check this. */
  readonly expiresMs?: number;
  /** The market's current setting for hiding sales figures. */
  readonly market?: { readonly hidesFigures: boolean };
  /** Returns the error to send if the access rule does not allow this caller, and otherwise undefined. */
  lacks(allow: AccessRule): Problem | undefined;
  /**
   * Checks the access rule again during a long request, because the caller's API key may have been revoked meanwhile.
   */
  stillLacks?(allow: AccessRule): Promise<Problem | undefined>;
}

/**
 * Whether the caller is not staff. That is a buyer, an API key that may only ship orders, or an anonymous caller who
 * may not administer the market.
 */
export const isPublicCaller = (caller: Caller): boolean => caller.lacks(allowStaff) !== undefined;

/** Whether the caller has a key that may ship orders but may not see their amounts. */
const isShippingOnlyKey = (caller: Caller): boolean =>
  caller.lacks(allowAmountReaders) !== undefined && caller.lacks(allowShippers) === undefined;

export function callerAudience(caller: Caller): Audience {
  if (!isPublicCaller(caller)) return "staff";
  return caller.market?.hidesFigures || isShippingOnlyKey(caller) ? "public-without-figures" : "public";
}

export const recheckPermission = async (caller: Caller, allow: AccessRule): Promise<Problem | undefined> =>
  caller.stillLacks === undefined ? caller.lacks(allow) : await caller.stillLacks(allow);

/** The headers of a request, as a flat list of names and values. */
export interface RequestHead {
  readonly rawHeaders: readonly string[];
  /** Absent on the fast path, which accepts only HTTP/1.1. */
  readonly httpVersion?: string;
}
export interface Peer {
  readonly remoteAddress?: string | undefined;
  /** Marks this connection as one of the last to be closed when the front-end nears its connection limit. */
  protectFromEviction?(): void;
  /**
   * Marks the client as about to be idle for a long time. If the front-end is near its connection limit, it closes this
   * connection after the next reply, unless `protectFromEviction` was called.
   */
  release?(): void;
}

/** The placeholder for a request's caller until the credentials have been checked. It has no permissions. */
export const uncheckedCaller: Caller = {
  actor: undefined,
  lacks: () => ({
    status: 401,
    reason: "unauthorized",
    message: "The request's credentials have not been checked, so it has no permissions.",
  }),
};

/** Is told what happens to a request that is not admitted at once. */
export interface GateObserver {
  /** The check has waited for the order replicas since this monotonic time. */
  waited(sinceMs: number): void;
  /** The credentials are valid, although the request may yet be refused. */
  identified(caller: Caller): void;
}

export interface Gate {
  /**
   * The fast path: returns the caller if the request can be admitted without waiting. Otherwise it returns undefined
   * without counting the request, and `decide` must be called.
   */
  pass(request: RequestHead, peer: Peer, allow: AccessRule): Caller | undefined;
  /**
   * Checks the request's credentials, and calls `then` exactly once with the caller or an error. That usually happens
   * at once, and at most a few seconds later.
   */
  decide(
    request: RequestHead,
    peer: Peer,
    allow: AccessRule,
    then: (verdict: Caller | Problem) => void,
    observer?: GateObserver,
  ): void;
  /** Whether the market is known to be open, which means that it requires no API keys. */
  readonly isOpen: boolean;
}
