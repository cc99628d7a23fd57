/**
 * A simulated machine with at most one process: its clocks, its process generations, and the events that wait while
 * it is paused.
 *
 * The monotonic clock starts with each process and runs at the machine's own rate; the wall clock may jump. Each
 * process has its own *generation*: events scheduled for an earlier one never run.
 */
import type { Event, EventKind, EventOwner, Schedule } from "./schedule.ts";

export class Machine implements EventOwner {
  readonly name: string;
  readonly schedule: Schedule;
  readonly #rate: number;
  /** Chosen at each process start so that the monotonic clock starts near zero, as in Node. */
  #clockOffsetMs = 0;
  /** Offset of the wall clock from true time. */
  wallOffsetMs = 0;
  /** When the wall clock's offset last changed. */
  wallShiftedAt = Number.NEGATIVE_INFINITY;
  /**
   * Incremented when a process starts and when it ends, so that no event outlives its process. 0: no process has run
   * yet.
   */
  generation = 0;
  isRunning = false;
  isPaused = false;
  /** How often the machine was paused. */
  pauseCount = 0;
  /** Whether the machine has power. Killing a process does not change this. */
  hasPower = true;
  /**
   * Called with each error that an event of the process throws. If no handler is set, such an error ends the
   * simulation.
   */
  onError: ((error: unknown) => void) | undefined;
  /** Events that arrived during a pause. */
  readonly inbox: Event[] = [];
  /** The number of events that were delayed by a current or past pause, and have not run yet. */
  #delayedEventCount = 0;

  /** `rate` is the speed of the clock; 1 is exact. */
  constructor(schedule: Schedule, name: string, rate = 1) {
    this.name = name;
    this.schedule = schedule;
    this.#rate = rate;
  }

  /** The monotonic clock in milliseconds. */
  get clock(): number {
    return this.#clockOffsetMs + this.schedule.now * this.#rate;
  }

  /** Convert a duration of this machine's clock to true time. */
  toTrueMs(ms: number): number {
    return ms / this.#rate;
  }

  /** Start a process; all events of the previous one are dropped. */
  startProcess(): void {
    this.endProcess();
    this.#clockOffsetMs = 20 + this.schedule.random() * 80 - this.schedule.now * this.#rate;
    this.isRunning = true;
  }

  /** End the process immediately. */
  endProcess(): void {
    this.generation++;
    this.isRunning = false;
    this.isPaused = false;
    this.inbox.length = 0;
    this.#delayedEventCount = 0;
  }

  /**
   * Runs the callback now or, if the machine is paused, after the events that already wait. If no process is running,
   * the callback is dropped. `source` identifies where the input came from, such as a connection; inputs of one source
   * keep their order.
   */
  deliver(run: () => void, source?: object): void {
    if (!this.isRunning) return;
    if (this.isPaused || this.#delayedEventCount > 0) this.#delay("input", run, source);
    else run();
  }

  #delay(kind: EventKind, run: () => void, source: object | undefined): void {
    this.#delayedEventCount++;
    const delayed = (): void => {
      this.#delayedEventCount--;
      run();
    };
    this.schedule.runOn(this, 0, kind, delayed, source);
  }

  shiftWallClock(ms: number): void {
    this.wallOffsetMs += ms;
    this.wallShiftedAt = this.schedule.now;
  }

  pause(): void {
    this.pauseCount++;
    this.isPaused = true;
  }

  /**
   * Ends a pause, and runs the events that arrived during it. Timers keep their order, and so do the inputs of each
   * source. Inputs of different sources are shuffled, as a real process may read its connections in any order. At
   * random, timers run before the inputs, after them, or interleaved with them.
   */
  resume(): void {
    if (!this.isPaused) return;
    this.isPaused = false;
    const { schedule } = this;
    const timers = this.inbox.filter(({ kind }) => kind === "timer");
    const inputs = interleave(
      this.inbox.filter(({ kind }) => kind === "input"),
      schedule,
    );
    this.inbox.length = 0;
    const how = schedule.pick(["timers first", "input first", "mixed"] as const);
    while (timers.length > 0 || inputs.length > 0) {
      const timer = how === "mixed" ? schedule.chance(0.5) : how === "timers first";
      const event = (timer ? timers : inputs).shift() ?? (timer ? inputs : timers).shift();
      if (event?.run !== undefined) this.#reschedule(event);
    }
  }

  /** Ends a pause without any draw: the inputs run in the order of their arrival, and then the timers. */
  resumeInOrder(): void {
    this.isPaused = false;
    const events = this.inbox.splice(0).filter(({ run }) => run !== undefined);
    for (const kind of ["input", "timer"])
      for (const event of events) if (event.kind === kind) this.#reschedule(event);
  }

  /**
   * Schedules an event that a pause has delayed. It runs through the original event object, so that its owner can still
   * cancel it.
   */
  #reschedule(event: Event): void {
    const { generation } = this;
    const again = (): void => {
      if (event.generation === generation) event.run?.();
    };
    this.#delay(event.kind, again, event.source);
  }
}

/** Mix the events of different sources at random. */
function interleave(inputs: readonly Event[], schedule: Schedule): Event[] {
  const queues = [...Map.groupBy(inputs, ({ source }) => source).values()].map((queue) => queue.reverse());
  const mixed: Event[] = [];
  while (queues.length > 0) {
    const at = schedule.between(0, queues.length - 1);
    const event = queues[at]?.pop();
    if (event === undefined) queues.splice(at, 1);
    else mixed.push(event);
  }
  return mixed;
}
