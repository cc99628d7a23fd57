/**
 * The only source of time and randomness in a simulated history: an event queue ordered by virtual time, and one
 * seeded generator for every decision. So a seed replays a history exactly, which the trace hash verifies.
 *
 * An event belongs to a machine. It is dropped if the machine's process has ended since, and waits while the machine
 * is paused. Each event runs to completion, with all promises that it settles, before the next one: production code
 * that awaits behaves as in a process of its own.
 */
import { integerBetween, type Random, seededRandom } from "../../../src/lib/random.ts";

/** A paused process receives timers and input through different channels, so either may come first when it resumes. */
export type EventKind = "timer" | "input";

/** What the schedule needs of a machine. machine.ts explains the fields. */
export interface EventOwner {
  readonly generation: number;
  readonly isRunning: boolean;
  readonly isPaused: boolean;
  readonly inbox: Event[];
  readonly onError: ((error: unknown) => void) | undefined;
}

export interface Event {
  readonly at: number;
  /** A sequence number that breaks ties between events with equal times. */
  readonly number: number;
  /** The machine that owns the event, or `undefined` for an event of the simulated world itself. */
  readonly machine: EventOwner | undefined;
  readonly generation: number;
  readonly kind: EventKind;
  /** What the input came through, such as a connection; `undefined` for timers, disks and the process itself. */
  readonly source: object | undefined;
  /** The event's callback, or `undefined` if the event was cancelled. */
  run: (() => void) | undefined;
}

function isBefore(a: Event, b: Event): boolean {
  return a.at < b.at || (a.at === b.at && a.number < b.number);
}

/** The number of events between two turns of Node's own event loop, which reports unhandled rejections. */
const eventsPerTurn = 64;

/** A generation that no machine ever has. */
const noGeneration = -1;

const realImmediate = globalThis.setImmediate;

export class Schedule {
  readonly random: Random;
  /** Virtual time in milliseconds. No simulated code can read it. */
  now = 0;
  /** The machine whose event is running. */
  machine: EventOwner | undefined;
  /** Number of events that ran. */
  steps = 0;
  /** FNV-1a hash of all events and of all values passed to `addToHash`. */
  hash = 0x811c9dc5;
  /** Receives readable trace lines, if requested. */
  readonly #trace: ((line: string) => void) | undefined;
  /** The pending events, as a binary heap. */
  readonly #events: Event[] = [];
  #scheduled = 0;
  #broken: unknown;

  constructor(seed: number, trace?: (line: string) => void) {
    this.random = seededRandom(seed);
    this.#trace = trace;
  }

  chance(probability: number): boolean {
    return this.random() < probability;
  }

  between(low: number, high: number): number {
    return integerBetween(this.random, low, high);
  }

  pick<T>(list: readonly T[]): T {
    return list[Math.floor(this.random() * list.length)] as T;
  }

  addToHash(value: number): void {
    this.hash = Math.imul(this.hash ^ value, 0x01000193);
  }

  trace(line: () => string): void {
    if (this.#trace !== undefined) this.#trace(`${this.now.toFixed(1).padStart(10)}  ${line()}`);
  }

  /** Schedule an event of the simulated world. */
  after(delayMs: number, run: () => void): Event {
    return this.#add(this.now + delayMs, undefined, "input", run, undefined);
  }

  /**
   * Schedule an event of a machine; dropped if its current process ends first. A pause keeps the order of events with
   * the same `source`.
   */
  runOn(machine: EventOwner, delayMs: number, kind: EventKind, run: () => void, source?: object): Event {
    return this.#add(this.now + delayMs, machine, kind, run, source);
  }

  /** End the current run: `run` rejects with `error`. Only the first error counts. */
  fail(error: unknown): void {
    this.#broken ??= error;
  }

  /** Run events until the virtual time `end`, or until `fail`. */
  run(end: number): Promise<void> {
    return new Promise((resolve, reject) => {
      let left = eventsPerTurn;
      const turn = (): void => {
        this.machine = undefined;
        if (this.#broken !== undefined) return reject(this.#broken);
        const event = this.#next(end);
        if (event === undefined) {
          this.now = end;
          return resolve();
        }
        this.#take(event);
        if (--left > 0) return queueMicrotask(settled);
        left = eventsPerTurn;
        realImmediate(turn);
      };
      // Node runs all microtasks, also those that they add, before the next tick.
      const settled = (): void => process.nextTick(turn);
      turn();
    });
  }

  /**
   * Runs events synchronously until `end`. It is many times faster than `run`, but only for simulated code without
   * promises.
   */
  runNow(end: number): void {
    for (let event = this.#next(end); event !== undefined; event = this.#next(end)) {
      this.#take(event);
      if (this.#broken !== undefined) throw this.#broken;
    }
    this.now = end;
  }

  #take(event: Event): void {
    const { machine, run } = event;
    if (run === undefined) return;
    this.now = event.at;
    if (machine !== undefined) {
      if (machine.generation !== event.generation) return;
      if (machine.isPaused) {
        machine.inbox.push(event);
        return;
      }
    }
    this.machine = machine;
    this.steps++;
    this.addToHash(event.number);
    try {
      run();
    } catch (error) {
      if (machine?.onError === undefined) this.fail(error);
      else machine.onError(error);
    }
  }

  #add(
    at: number,
    machine: EventOwner | undefined,
    kind: EventKind,
    run: () => void,
    source: object | undefined,
  ): Event {
    const events = this.#events;
    // Events that an ended process schedules in its last event are dropped.
    const generation = machine === undefined ? 0 : machine.isRunning ? machine.generation : noGeneration;
    const event = { at, number: this.#scheduled++, machine, generation, kind, source, run };
    let index = events.length;
    events.push(event);
    while (index > 0) {
      const parent = (index - 1) >> 1;
      if (!isBefore(event, events[parent] as Event)) break;
      events[index] = events[parent] as Event;
      index = parent;
    }
    events[index] = event;
    return event;
  }

  /** Remove and return the next event that is due by `end`. */
  #next(end: number): Event | undefined {
    for (;;) {
      const first = this.#events[0];
      if (first === undefined || first.at > end) return undefined;
      this.#removeFirst();
      if (first.run !== undefined) return first;
    }
  }

  #removeFirst(): void {
    const events = this.#events;
    const last = events.pop();
    if (last === undefined || events.length === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= events.length) break;
      if (child + 1 < events.length && isBefore(events[child + 1] as Event, events[child] as Event)) child++;
      if (!isBefore(events[child] as Event, last)) break;
      events[at] = events[child] as Event;
      at = child;
    }
    events[at] = last;
  }
}
