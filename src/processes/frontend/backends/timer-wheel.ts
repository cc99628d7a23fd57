/**
 * A timer wheel: entries are sorted by time into slots, each a linked list. Setting, moving and clearing an
 * entry take constant time, a poll visits only the slots that are due, and a cleared entry
 * is not referenced any more. (Varghese and Lauck, Hashed and Hierarchical Timing Wheels, 1987.)
 */

const slotMs = 10;
/**
 * Must be a power of two. An entry may be due more than one revolution ahead. It then stays in its slot, and is checked
 * once per revolution.
 */
const slotCount = 512;

/**
 * The fields that every entry of a timer wheel must have. Only the wheel writes them. Initialise them from `noTimer`.
 */
export interface TimerEntry<T> {
  dueMs: number;
  /** The slot that holds the entry, or -1 if the entry is not in the wheel. */
  dueSlot: number;
  previousInSlot: T | undefined;
  nextInSlot: T | undefined;
}

export const noTimer = { dueMs: 0, dueSlot: -1, previousInSlot: undefined, nextInSlot: undefined } as const;

export class TimerWheel<T extends TimerEntry<T>> {
  readonly #slotHeads = new Array<T | undefined>(slotCount).fill(undefined);
  /**
   * The latest slot that `takeDue` has checked, counted from time 0. This slot may still hold entries that are due
   * later within its interval.
   */
  #currentSlot = 0;

  /** Schedules the entry for `dueMs`, replacing its previous due time if it had one. */
  set(entry: T, dueMs: number): void {
    this.clear(entry);
    const slot = Math.max(this.#currentSlot, Math.floor(dueMs / slotMs)) & (slotCount - 1);
    const head = this.#slotHeads[slot];
    entry.dueMs = dueMs;
    entry.dueSlot = slot;
    entry.nextInSlot = head;
    if (head !== undefined) head.previousInSlot = entry;
    this.#slotHeads[slot] = entry;
  }

  clear(entry: T): void {
    const { dueSlot, previousInSlot, nextInSlot } = entry;
    if (dueSlot === -1) return;
    if (previousInSlot === undefined) this.#slotHeads[dueSlot] = nextInSlot;
    else previousInSlot.nextInSlot = nextInSlot;
    if (nextInSlot !== undefined) nextInSlot.previousInSlot = previousInSlot;
    entry.dueSlot = -1;
    entry.previousInSlot = undefined;
    entry.nextInSlot = undefined;
  }

  /** Removes and returns everything that is due. `nowMs` never decreases. */
  takeDue(nowMs: number): T[] {
    const last = Math.floor(nowMs / slotMs);
    const taken: T[] = [];
    for (let slot = Math.max(this.#currentSlot, last - slotCount + 1); slot <= last; slot++) {
      let entry = this.#slotHeads[slot & (slotCount - 1)];
      while (entry !== undefined) {
        const { nextInSlot }: T = entry;
        if (entry.dueMs <= nowMs) {
          this.clear(entry);
          taken.push(entry);
        }
        entry = nextInSlot;
      }
    }
    this.#currentSlot = Math.max(this.#currentSlot, last);
    return taken;
  }
}
