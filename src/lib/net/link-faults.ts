/**
 * Injected network faults, for teaching and tests: links that are cut or slow. The supervisor sends each process the
 * link rules that concern it. `linkFaultBetween` turns those rules into the faults for one peer, and `Connection`
 * applies them. This needs no special permissions and works on every operating system.
 *
 * A cut link simulates a partition, not a closed socket. Data is held back and arrives when the link is healed, as if
 * TCP had retransmitted it. Attempts to connect get no response, and the peer's exit goes unnoticed. If only one
 * direction is cut, existing connections still carry data in the other direction. New connections cannot be made,
 * because a handshake needs both directions.
 */
import { randomBytes } from "node:crypto";
import { type Random, seededRandom } from "../random.ts";

/** Traffic from the process `from` to the process `to` is blocked. */
export interface LinkCut {
  readonly from: string;
  readonly to: string;
}

/**
 * All traffic of the process `name` is delayed by `delayMs`. With probability `loss`, a chunk counts as lost, and is
 * delayed further by a retransmission timeout.
 */
export interface LinkSlowdown {
  readonly name: string;
  readonly delayMs: number;
  readonly loss: number;
}

export interface LinkRules {
  readonly cuts: readonly LinkCut[];
  readonly slows: readonly LinkSlowdown[];
}

export const noLinkRules: LinkRules = { cuts: [], slows: [] };

export const linkLimits = {
  delayMsMax: 60_000,
  /** The highest probability of loss. With a higher one, the link would be practically cut. */
  lossMax: 0.9,
} as const;

/** The fault of one direction of a connection. */
export interface DirectionFault {
  readonly cut: boolean;
  readonly delayMs: number;
  readonly loss: number;
}

/** The faults of a connection, as seen from this process. */
export interface LinkFault {
  readonly sending: DirectionFault;
  readonly receiving: DirectionFault;
}

/**
 * Returns the faults that `rules` impose on connections between `self` and `peer`, or `undefined` if there are none. A
 * cut is applied at both ends, because the two processes receive the rules at different times. A delay is applied only
 * by the slow process, once in each direction.
 */
export function linkFaultBetween(rules: LinkRules, self: string, peer: string): LinkFault | undefined {
  const cuts = (from: string, to: string): boolean =>
    rules.cuts.some((cut) => cut.from === from && cut.to === to);
  const slow = rules.slows.find(({ name }) => name === self);
  const delay = { delayMs: slow?.delayMs ?? 0, loss: slow?.loss ?? 0 };
  const sending = { cut: cuts(self, peer), ...delay };
  const receiving = { cut: cuts(peer, self), ...delay };
  return slow === undefined && !sending.cut && !receiving.cut ? undefined : { sending, receiving };
}

/** A connection that currently has an injected fault. */
export interface FaultyLink {
  readonly peer: string;
  /** Called when the link rules change, with the connection's new fault, or `undefined` if it no longer has one. */
  setFault(fault: LinkFault | undefined): void;
}

/** Holds the injected link rules (cuts and delays) of this process, and tracks the connections that they affect. */
export class LinkFaults {
  /** Decides which packets are lost. */
  readonly random: Random;
  #active = false;
  #ownName = "";
  #rules = noLinkRules;
  readonly #faultsByPeer = new Map<string, LinkFault | undefined>();
  /**
   * The connections that currently have a fault. They are notified when the rules change. Healthy connections need no
   * notification, because they look up their fault whenever `active` is true.
   */
  readonly #faultyLinks = new Set<FaultyLink>();

  constructor(random: Random) {
    this.random = random;
  }

  /** Whether any link is cut or slow. If not, connections skip all other fault checks. */
  get active(): boolean {
    return this.#active;
  }

  /** Returns the current injected fault of connections to `peer`, if there is one. */
  faultForPeer(peer: string): LinkFault | undefined {
    if (!this.#active) return undefined;
    if (!this.#faultsByPeer.has(peer))
      this.#faultsByPeer.set(peer, linkFaultBetween(this.#rules, this.#ownName, peer));
    return this.#faultsByPeer.get(peer);
  }

  /** Whether attempts to connect to `peer` must hang, because the link is cut in at least one direction. */
  connectingHangs(peer: string): boolean {
    const fault = this.faultForPeer(peer);
    return fault !== undefined && (fault.sending.cut || fault.receiving.cut);
  }

  /** Replaces all link rules, and updates the affected connections. `self` is the name of this process. */
  set(self: string, rules: LinkRules): void {
    this.#ownName = self;
    this.#rules = rules;
    this.#active = rules.cuts.length > 0 || rules.slows.length > 0;
    this.#faultsByPeer.clear();
    for (const link of [...this.#faultyLinks]) link.setFault(this.faultForPeer(link.peer));
  }

  addFaultyLink(link: FaultyLink): void {
    this.#faultyLinks.add(link);
  }

  removeFaultyLink(link: FaultyLink): void {
    this.#faultyLinks.delete(link);
  }
}

/**
 * The injected network faults of this process. This is a global instead of an argument of every connection, because
 * faults are injected from outside and the rest of the process should not depend on them.
 */
export const linkFaults = new LinkFaults(seededRandom(randomBytes(6).readUIntLE(0, 6)));
