/**
 * Injected network faults, for teaching and tests: links that are cut or slow. The supervisor sends each process the
 * rules that concern it. A pure function translates them to faults of the connection to one peer, and `Connection`
 * applies these. This needs no special permissions and works on every operating system.
 *
 * A cut link simulates a partition, not a closed socket. Data is held back, as TCP would retransmit it, and arrives
 * when the link is healed. Attempts to connect get no response. The end of the other process is not noticed. If only
 * one direction is cut, existing connections still carry data in the other direction, but new ones cannot be made,
 * because a handshake needs both.
 */
import { randomBytes } from "node:crypto";
import { type Random, seededRandom } from "../random.ts";

/** Traffic from the process `from` to the process `to` is blocked. */
export interface LinkCut {
  readonly from: string;
  readonly to: string;
}

/**
 * All traffic of the process `name` is delayed by `delayMs` and, with probability `loss`, by the time of a
 * retransmission.
 */
export interface LinkSlow {
  readonly name: string;
  readonly delayMs: number;
  readonly loss: number;
}

export interface LinkRules {
  readonly cuts: readonly LinkCut[];
  readonly slows: readonly LinkSlow[];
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
 * The fault of connections between `self` and `peer` under these rules; `undefined`: there is none. Both processes
 * apply a cut, because they receive the rules at different times. Only the slow process applies a delay, once in each
 * direction.
 */
export function faultOf(rules: LinkRules, self: string, peer: string): LinkFault | undefined {
  const cuts = (from: string, to: string): boolean =>
    rules.cuts.some((cut) => cut.from === from && cut.to === to);
  const slow = rules.slows.find(({ name }) => name === self);
  const delay = { delayMs: slow?.delayMs ?? 0, loss: slow?.loss ?? 0 };
  const sending = { cut: cuts(self, peer), ...delay };
  const receiving = { cut: cuts(peer, self), ...delay };
  return slow === undefined && !sending.cut && !receiving.cut ? undefined : { sending, receiving };
}

/** A connection with a fault. */
export interface FaultyLink {
  readonly peer: string;
  /** The rules have changed. `undefined`: the connection has no fault any more. */
  setFault(fault: LinkFault | undefined): void;
}

/** The rules for this process, and its connections that have a fault. */
export class LinkFaults {
  /** Decides which packets are lost. */
  readonly random: Random;
  #active = false;
  #self = "";
  #rules = noLinkRules;
  readonly #faults = new Map<string, LinkFault | undefined>();
  /**
   * The connections with a fault, which are notified of new rules. Other connections check for a fault themselves while
   * `active` is true.
   */
  readonly #faulty = new Set<FaultyLink>();

  constructor(random: Random) {
    this.random = random;
  }

  /** Whether there are any rules. Without rules, connections check nothing but this. */
  get active(): boolean {
    return this.#active;
  }

  /** The current fault of connections to this process. */
  of(peer: string): LinkFault | undefined {
    if (!this.#active) return undefined;
    if (!this.#faults.has(peer)) this.#faults.set(peer, faultOf(this.#rules, this.#self, peer));
    return this.#faults.get(peer);
  }

  /** Whether attempts to connect to this process get no response. */
  hangs(peer: string): boolean {
    const fault = this.of(peer);
    return fault !== undefined && (fault.sending.cut || fault.receiving.cut);
  }

  /** Replace all rules. */
  set(self: string, rules: LinkRules): void {
    this.#self = self;
    this.#rules = rules;
    this.#active = rules.cuts.length > 0 || rules.slows.length > 0;
    this.#faults.clear();
    for (const link of [...this.#faulty]) link.setFault(this.of(link.peer));
  }

  join(link: FaultyLink): void {
    this.#faulty.add(link);
  }

  leave(link: FaultyLink): void {
    this.#faulty.delete(link);
  }
}

/**
 * The faults of this process. This is a global instead of an argument of every connection, because the faults are
 * injected from outside and the rest of the process should not depend on them.
 */
export const linkFaults = new LinkFaults(seededRandom(randomBytes(6).readUIntLE(0, 6)));
