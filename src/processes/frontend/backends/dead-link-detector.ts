/**
 * Detects dead links to other machines. If a machine or a network fails, its connections stay open,
 * and this front-end would wait for a leader that it cannot reach. So a silent process is asked for its position, and
 * the link is closed if it stays silent. Processes on the same machine need no probe: the operating system closes
 * their connections.
 */
import type { Peer } from "../../../protocol/links.ts";

export interface DeadLinkDetectorOwner {
  /** Sends a cheap probe that the process on this link answers at once. */
  probe(link: number): void;
  /** Closes the link. */
  disconnect(link: number): void;
}

export const silenceTimeouts = { probeAfterMs: 1_000, disconnectAfterMs: 3_000 } as const;
/** Caps the elapsed time counted per tick, so that a pause of this process is not mistaken for a peer's silence. */
const elapsedMsPerTickMax = 100;

interface LinkSilence {
  ms: number;
  isProbed: boolean;
}

export class DeadLinkDetector {
  readonly #owner: DeadLinkDetectorOwner;
  readonly #silenceByLink = new Map<number, LinkSilence>();
  #checkedMs: number;

  constructor(nowMs: number, host: DeadLinkDetectorOwner) {
    this.#checkedMs = nowMs;
    this.#owner = host;
  }

  /** Resets the link's silence timer. Call it when data arrives or the link closes. */
  noteActivity(link: number): void {
    this.#silenceByLink.delete(link);
  }

  tick(nowMs: number, peers: readonly Peer[]): void {
    const elapsedMs = Math.min(nowMs - this.#checkedMs, elapsedMsPerTickMax);
    this.#checkedMs = nowMs;
    for (const { link, address } of peers) {
      if (link === 0 || address.key === undefined) continue;
      const silence = this.#silenceByLink.getOrInsert(link, { ms: 0, isProbed: false });
      silence.ms += elapsedMs;
      if (silence.ms >= silenceTimeouts.disconnectAfterMs) {
        this.#silenceByLink.delete(link);
        this.#owner.disconnect(link);
      } else if (silence.ms >= silenceTimeouts.probeAfterMs && !silence.isProbed) {
        silence.isProbed = true;
        this.#owner.probe(link);
      }
    }
  }
}
