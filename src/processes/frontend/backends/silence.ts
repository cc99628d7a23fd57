/**
 * Finds links to other machines that transport nothing. If a machine or a network fails, its connections stay open,
 * and this front-end would wait for a leader that it cannot reach. So a silent process is asked for its position, and
 * the link is closed if it stays silent. Processes on the same machine need no question: the operating system closes
 * their connections.
 */
import type { Peer } from "./links.ts";

export interface SilenceHost {
  /** Asks the process on this link anything that it answers at once. */
  ask(link: number): void;
  /** Closes the link. */
  giveUp(link: number): void;
}

export const silenceTimes = { askAfterMs: 1_000, giveUpAfterMs: 3_000 } as const;
/** If this process itself was paused, it could not receive anything. */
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

  /** Something has arrived on this link, or it was closed. */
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
