/** Removes duplicate warnings. Every front-end reports a market-wide warning, but only the first report is printed. */
import type { TimelineEvent } from "../../protocol/timeline.ts";

export class WarningDeduplicator {
  readonly #shown = new Set<string>();

  /** Whether this event is a market-wide warning that an earlier call has already seen. */
  isRepeated({ event }: TimelineEvent): boolean {
    if (event.kind !== "warning" || event.isShared !== true) return false;
    if (this.#shown.has(event.message)) return true;
    this.#shown.add(event.message);
    return false;
  }
}
