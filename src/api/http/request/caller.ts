/** Who sends a request, and who may. The feature `access` decides that; every way to an answer asks its gate. */
import type { Actor } from "../../../market/changes/actor.ts";
import type { Audience } from "../../../market/changes/renderer.ts";
import type { Problem } from "./problem.ts";

export type Scope = "read" | "checkout" | "stock" | "admin" | "fulfill";

/** Who may make a call. `admin` may make all. */
export interface Allow {
  /** A key needs one of these scopes. `any`: every key will do. */
  readonly keys: readonly Scope[] | "any";
  /** The handler must show and change only what is the buyer's own. */
  readonly buyers?: true;
  /**
   * The strictest market in which a caller without credentials may. `tokenless` is an open one without `BAZAAR_TOKEN`.
   * `private` lets everybody pass unchecked.
   */
  readonly strangers: "private" | "shop" | "open" | "tokenless" | "never";
}

export const everybody: Allow = { keys: "any", buyers: true, strangers: "private" };
/** What a shop shows to its visitors. */
export const visitors: Allow = { keys: "any", buyers: true, strangers: "shop" };
/** The callers who see hidden items and sales figures. */
export const staff: Allow = { keys: ["read", "checkout", "stock"], strangers: "open" };
/** Keys with one of these scopes, and strangers while the market is open and has no token. */
export const operators = (...keys: readonly Scope[]): Allow => ({ keys, strangers: "tokenless" });
/** The same, and all strangers of an open market. */
export const openly = (...keys: readonly Scope[]): Allow => ({ keys, strangers: "open" });

const amountReaders = operators("read", "checkout");
const packers = operators("fulfill");

export interface Caller {
  /** Goes into the caller's commands. Undefined for a stranger. */
  readonly actor: Actor | undefined;
  /** When its credentials expire, in Unix milliseconds. Only a reply that never ends needs to check it. */
  readonly expiresMs?: number;
  /** The current setting of the market whose gate has admitted it. */
  readonly market?: { readonly hidesFigures: boolean };
  /** Why the caller may not make such a call now. Undefined: it may. */
  lacks(allow: Allow): Problem | undefined;
  /** The same for a request that has lasted long, during which the caller's key may have been revoked. */
  stillLacks?(allow: Allow): Promise<Problem | undefined>;
}

/** Whether it is a buyer, a packer, or a stranger in a market that is not open. */
export const isPublic = (caller: Caller): boolean => caller.lacks(staff) !== undefined;

/** Whether it is a key that may ship, and may not see the amounts of orders. */
const isPacker = (caller: Caller): boolean =>
  caller.lacks(amountReaders) !== undefined && caller.lacks(packers) === undefined;

export function audienceOf(caller: Caller): Audience {
  if (!isPublic(caller)) return "staff";
  return caller.market?.hidesFigures || isPacker(caller) ? "public-without-figures" : "public";
}

export const lacksByNow = async (caller: Caller, allow: Allow): Promise<Problem | undefined> =>
  caller.stillLacks === undefined ? caller.lacks(allow) : await caller.stillLacks(allow);

/** A request's head, and the connection that it came on. */
export interface Arrival {
  readonly rawHeaders: readonly string[];
}
export interface Peer {
  readonly remoteAddress?: string | undefined;
  /** When connections run short, this one is among the last to be closed. */
  spare?(): void;
  /** The client will be silent for long. If connections run short, the next reply ends this one, unless it is spared. */
  release?(): void;
}

/** The caller of a request that the gate has not checked yet. It has no permissions. */
export const nobody: Caller = {
  actor: undefined,
  lacks: () => ({ status: 401, reason: "unauthorized", message: "The request was not checked." }),
};

export interface Gate {
  /** The caller, if it may pass without waiting. Otherwise nothing is counted, and `decide` must be asked. */
  pass(request: Arrival, peer: Peer, allow: Allow): Caller | undefined;
  /** Calls `then` exactly once: usually at once, or within a few seconds. */
  decide(request: Arrival, peer: Peer, allow: Allow, then: (verdict: Caller | Problem) => void): void;
  /** Whether the market is known to be open. */
  readonly isOpen: boolean;
}
