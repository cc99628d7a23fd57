/**
 * The catalog's connection to the replica whose change feed it follows. Carries out the decisions of
 * feed-follower.ts.
 */

import { latestRules } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { type ByteReader, DecodeError } from "../../lib/bytes.ts";
import { isSameService, type ServiceAddress } from "../../lib/net/address.ts";
import { Dialer } from "../../lib/net/dialer.ts";
import { type Position, position } from "../../lib/units.ts";
import { type Hello, helloFrame } from "../../protocol/hello.ts";
import type { AccessSettingsNotice } from "../../protocol/service.ts";
import { newerAccessNotice, openAccessNotice, serviceFrames } from "../../protocol/service.ts";
import { FeedDecoder } from "./feed-decoder.ts";
import {
  changeReplicas,
  createFeedFollower,
  type FeedDecision,
  type FeedFollower,
  type FeedInput,
  type FeedState,
  step,
} from "./feed-follower.ts";

export interface FeedClientOptions {
  /** The order replicas, at least one. */
  readonly orders: readonly ServiceAddress[];
  /** The index, in the list `orders`, of the order replica to follow first. */
  readonly first: number;
  readonly hello: Hello;
  readonly silenceMs: number;
  /**
   * Called with the state that the catalog must serve from now on. `from` is set only when the catalog has switched to
   * a new change feed, and names the replica that sends it. The state object is mutated in place between calls.
   */
  readonly onAdvanced: (state: FeedState, from: ServiceAddress | undefined) => void;
}

/** The number of times per `silenceMs` that the client checks whether the replica has fallen silent. */
const checksPerSilenceTimeout = 4;

export class FeedClient {
  /**
   * The latest access notice from a replica. It gives the minimum rules version that a front-end must support to use
   * this catalog.
   */
  gate: AccessSettingsNotice = openAccessNotice;
  readonly #options: FeedClientOptions;
  #orders: readonly ServiceAddress[];
  readonly #follower: FeedFollower;
  readonly #decoder: FeedDecoder;
  readonly #silenceTimer: NodeJS.Timeout;
  #dialer: Dialer | undefined;
  #redialTimer: NodeJS.Timeout | undefined;
  /** The highest position that a reader has waited for. */
  #highestAwaitedPosition = position(0);

  constructor(options: FeedClientOptions) {
    const { orders, first, silenceMs } = options;
    this.#options = options;
    this.#orders = orders;
    this.#follower = createFeedFollower(orders.length, first, silenceMs);
    this.#decoder = new FeedDecoder(
      (input) => this.#step(input),
      (error) => {
        if (!(error instanceof DecodeError)) throw error;
        this.#decoder.clear();
        this.#dialer?.reset();
      },
    );
    const everyMs = silenceMs / checksPerSilenceTimeout;
    let checkedMs = performance.now();
    this.#silenceTimer = setInterval(() => {
      const now = performance.now();
      // Cap the elapsed time: a pause of this process must not count as silence of the replica.
      const ms = Math.min(now - checkedMs, 2 * everyMs);
      checkedMs = now;
      this.#step({ kind: "elapsed", ms });
    }, everyMs);
    this.#dial();
  }

  close(): void {
    clearInterval(this.#silenceTimer);
    clearTimeout(this.#redialTimer);
    this.#dialer?.close();
    this.#decoder.clear();
  }

  get #replica(): ServiceAddress {
    return present(this.#orders[this.#follower.replica], "the replica that is followed");
  }

  /**
   * Sets the current order replicas, at least one. The followed replica changes only if it is no longer among them.
   */
  replicasChanged(orders: readonly ServiceAddress[]): void {
    const followed = orders.findIndex((each) => isSameService(each, this.#replica));
    this.#orders = orders;
    this.#execute(changeReplicas(this.#follower, orders.length, followed < 0 ? undefined : followed));
  }

  /**
   * Tells the followed replica that a reader waits for this position, so that the replica sends the changes up to that
   * position without delay.
   */
  waitFor(awaited: Position): void {
    if (awaited <= this.#highestAwaitedPosition) return;
    this.#highestAwaitedPosition = awaited;
    this.#reportAwaitedPosition();
  }

  #reportAwaitedPosition(): void {
    this.#dialer?.send(serviceFrames.awaited, { position: this.#highestAwaitedPosition });
  }

  #dial(): void {
    this.#dialer = new Dialer(this.#replica, {
      connected: (connection) => {
        connection.send(helloFrame, this.#options.hello);
        connection.send(serviceFrames.follow, { knownRules: latestRules });
      },
      frame: (kind, body) => this.#receive(kind, body),
      lost: () => this.#step({ kind: "lost" }),
      refused: () => this.#step({ kind: "lost" }),
    });
  }

  #receive(kind: number, body: ByteReader): void {
    switch (kind) {
      case serviceFrames.feedItems.kind:
        return this.#decoder.add({ kind: "items", part: serviceFrames.feedItems.read(body) });
      case serviceFrames.change.kind:
        return this.#decoder.add({ kind: "change", change: serviceFrames.change.read(body) });
      case serviceFrames.reportAwaited.kind:
        return this.#reportAwaitedPosition();
      case serviceFrames.leadership.kind:
        this.gate = newerAccessNotice(this.gate, serviceFrames.leadership.read(body).gate);
        return;
      default:
        throw new DecodeError(`a replica sent an unexpected frame of kind ${kind}`);
    }
  }

  #step(input: FeedInput): void {
    this.#execute(step(this.#follower, input));
  }

  #execute(decision: FeedDecision): void {
    switch (decision.kind) {
      case "none":
        return;
      case "advanced":
        this.#options.onAdvanced(decision.served, decision.switched ? this.#replica : undefined);
        return;
      case "follow":
        this.#dialer?.close();
        this.#decoder.clear();
        clearTimeout(this.#redialTimer);
        if (decision.afterMs === 0) this.#dial();
        else this.#redialTimer = setTimeout(() => this.#dial(), decision.afterMs);
    }
  }
}
