/**
 * Detects dead links to other machines. If a machine or a network fails, its connections stay open,
 * and this front-end would wait for a leader that it cannot reach. So a silent process is asked for its position, and
 * the link is closed if it stays silent. Processes on the same machine need no probe: the operating system closes
 * their connections.
 */
import type { Peer } from "./links.ts";

export interface SilenceHost {
  /** Sends a cheap probe that the process on this link answers at once. */
  ask(link: number): void;
  /** Closes the link. */
  giveUp(link: number): void;
}

export const silenceTimes = { askAfterMs: 1_000, giveUpAfterMs: 3_000 } as const;
/** At most this much time counts per tick, so that a pause of this process is not mistaken for a peer's silence. */
const countedMsMax = 100;

interface Silence {
  ms: number;
  asked: boolean;
}

export class SilenceWatch {
  readonly #host: SilenceHost;
  readonly #silences = new Map<number, Silence>();
  #checkedMs: number;

  constructor(nowMs: number, host: SilenceHost) {
    this.#checkedMs = nowMs;
    this.#host = host;
  }

  /** Resets the link's silence timer. Call it when data arrives or the link closes. */
  heard(link: number): void {
    this.#silences.delete(link);
  }

  tick(nowMs: number, peers: readonly Peer[]): void {
    const elapsedMs = Math.min(nowMs - this.#checkedMs, countedMsMax);
    this.#checkedMs = nowMs;
    for (const { link, address } of peers) {
      if (link === 0 || address.key === undefined) continue;
      const silence = this.#silences.get(link) ?? { ms: 0, asked: false };
      this.#silences.set(link, silence);
      silence.ms += elapsedMs;
      if (silence.ms >= silenceTimes.giveUpAfterMs) {
        this.#silences.delete(link);
        this.#host.giveUp(link);
      } else if (silence.ms >= silenceTimes.askAfterMs && !silence.asked) {
        silence.asked = true;
        this.#host.ask(link);
      }
    }
  }
}
