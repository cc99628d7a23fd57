/**
 * The only source of time and randomness in a simulated run: an event queue ordered by virtual time, and one seeded
 * random generator for every decision. So the same seed repeats a run exactly, which a hash of all events verifies.
 *
 * An event belongs to a simulated machine. It is dropped if the machine's process ends before it is due, and it waits
 * while the machine is paused. Each event runs to completion before the next one starts, including all promise
 * callbacks that it triggers. So production code that awaits behaves as if it had a process of its own.
 */
import { integerBetween, type Random, seededRandom } from "../../../src/lib/random.ts";

/**
 * Whether an event is a timer or an input. When a paused process resumes, either kind may run first, as in a real event
 * loop.
 */
export type EventKind = "timer" | "input";

/** The part of a simulated machine that the scheduler uses. The fields are documented in machine.ts. */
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
  /**
   * Where an input came from, such as a connection. It is `undefined` for timers, disk calls and the process's own
   * events.
   */
  readonly source: object | undefined;
  /** The event's callback, or `undefined` if the event was cancelled. */
  run: (() => void) | undefined;
}

function isBefore(a: Event, b: Event): boolean {
  return a.at < b.at || (a.at === b.at && a.number < b.number);
}

/**
 * After this many simulated events, the scheduler yields to Node's own event loop, so that unhandled rejections are
 * reported.
 */
const eventsPerTurn = 64;

/**
 * Each start of a simulated machine's process has a generation number. This one matches no process, so events marked
 * with it are dropped.
 */
const invalidProcessGeneration = -1;

const realImmediate = globalThis.setImmediate;

export class Schedule {
  readonly random: Random;
  /**
   * The true virtual time in milliseconds. Simulated production code cannot read it, and sees only its machine's
   * clocks.
   */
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
  #nextEventNumber = 0;
  #failure: unknown;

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

  /** Fails the run unless a rule holds. Unlike `assert`, it does not throw into the simulated process that is running. */
  expect(holds: boolean, message: () => string): void {
    if (!holds) this.fail(new Error(message()));
  }

  addToHash(value: number): void {
    this.hash = Math.imul(this.hash ^ value, 0x01000193);
  }

  trace(line: () => string): void {
    if (this.#trace !== undefined) this.#trace(`${this.now.toFixed(1).padStart(10)}  ${line()}`);
  }

  /** Schedules an event that belongs to no machine, so that kills and pauses do not affect it. */
  after(delayMs: number, run: () => void): Event {
    return this.#addEvent(this.now + delayMs, undefined, "input", run, undefined);
  }

  /**
   * Schedules an event for the process that now runs on `machine`. The event is dropped if that process ends first.
   * Events with the same `source` keep their order even if the process is paused and resumed.
   */
  runOn(machine: EventOwner, delayMs: number, kind: EventKind, run: () => void, source?: object): Event {
    return this.#addEvent(this.now + delayMs, machine, kind, run, source);
  }

  /** Aborts the simulation: the promise returned by `run` rejects with `error`. Errors after the first are ignored. */
  fail(error: unknown): void {
    this.#failure ??= error;
  }

  /** Run events until the virtual time `end`, or until `fail`. */
  run(end: number): Promise<void> {
    return new Promise((resolve, reject) => {
      let left = eventsPerTurn;
      const turn = (): void => {
        this.machine = undefined;
        if (this.#failure !== undefined) return reject(this.#failure);
        const event = this.#popDueEvent(end);
        if (event === undefined) {
          this.now = end;
          return resolve();
        }
        this.#runEvent(event);
        if (--left > 0) return queueMicrotask(settled);
        left = eventsPerTurn;
        realImmediate(turn);
      };
      // Node drains the whole microtask queue before a `nextTick` callback, so all of this event's promises settle
      // before the next event.
      const settled = (): void => process.nextTick(turn);
      turn();
    });
  }

  /**
   * Runs events synchronously until `end`. It is many times faster than `run`, but only for simulated code without
   * promises.
   */
  runNow(end: number): void {
    for (let event = this.#popDueEvent(end); event !== undefined; event = this.#popDueEvent(end)) {
      this.#runEvent(event);
      if (this.#failure !== undefined) throw this.#failure;
    }
    this.now = end;
  }

  #runEvent(event: Event): void {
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

  #addEvent(
    at: number,
    machine: EventOwner | undefined,
    kind: EventKind,
    run: () => void,
    source: object | undefined,
  ): Event {
    const events = this.#events;
    // A process that has just ended may still schedule events before its last callback returns. Mark those events so
    // that they are dropped.
    const generation =
      machine === undefined ? 0 : machine.isRunning ? machine.generation : invalidProcessGeneration;
    const event = { at, number: this.#nextEventNumber++, machine, generation, kind, source, run };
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
  #popDueEvent(end: number): Event | undefined {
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
