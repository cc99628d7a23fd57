/** Every front-end reports a warning that concerns the market. A person is shown the first report. */
import type { TimelineEvent } from "../../protocol/timeline.ts";

export class SharedWarnings {
  readonly #shown = new Set<string>();

  /** Whether this event is such a warning, and an earlier call has seen it. */
  isRepeated({ event }: TimelineEvent): boolean {
    if (event.kind !== "warning" || event.isShared !== true) return false;
    if (this.#shown.has(event.message)) return true;
    this.#shown.add(event.message);
    return false;
  }
}
