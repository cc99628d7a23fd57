/**
 * Simulated timers and clocks, which hooks.ts gives to production code in place of the global ones. Each call acts on
 * the simulated machine that is currently running.
 */
import { assert, present } from "../../../src/lib/assert.ts";
import { Machine } from "../machines/machine.ts";
import type { Network } from "../machines/network.ts";
import type { Event, Schedule } from "../machines/schedule.ts";

let activeNetwork: Network | undefined;

/** Activates the simulated world of this network. Only one world is active at a time. */
export function enterWorld(entered: Network | undefined): void {
  activeNetwork = entered;
}

/** Whether a simulated world is active. None is while production modules are being loaded. */
export const hasWorld = (): boolean => activeNetwork !== undefined;

export const currentNetwork = (): Network => present(activeNetwork, "a world that is simulated");

export const currentSchedule = (): Schedule => currentNetwork().schedule;

export function currentMachine(): Machine {
  const { machine } = currentSchedule();
  assert(machine instanceof Machine, "simulated code runs in an event of its machine");
  return machine;
}

/** Waits for a random time of up to `msMax`, as for a call to the system. It never resolves if the process ends meanwhile. */
export function simulateDelay(msMax: number): Promise<void> {
  const machine = currentMachine();
  const { schedule } = machine;
  return new Promise((resolve) => schedule.runOn(machine, schedule.random() * msMax, "input", resolve));
}

/** The shortest timer delay. As in Node, shorter delays are raised to it. */
const timerDelayMsMin = 1;
const earlyMsMax = 0.9;
const lateMsMax = 20;
const lateChance = 0.01;

/**
 * Returns a random timer error in milliseconds: usually slightly early (negative), and sometimes late. Node's real
 * timers have such errors, because they use a millisecond clock that is read only once per event-loop turn.
 */
function drawTimerErrorMs({ random }: Schedule): number {
  return random() < lateChance ? random() * lateMsMax : -random() * earlyMsMax;
}

class Timer {
  #event: Event | undefined;
  readonly #machine: Machine;
  readonly #run: () => void;
  readonly #delayMs: number;
  readonly #repeats: boolean;

  constructor(run: () => void, delayMs: number, repeats: boolean) {
    this.#machine = currentMachine();
    this.#run = run;
    this.#delayMs = this.#machine.toTrueMs(Math.max(timerDelayMsMin, delayMs));
    this.#repeats = repeats;
    this.#start();
  }

  #start(): void {
    const { schedule: at } = this.#machine;
    this.#event = at.runOn(this.#machine, Math.max(0, this.#delayMs + drawTimerErrorMs(at)), "timer", () => {
      // As in Node, an interval is scheduled again after its callback.
      if (!this.#repeats) this.#event = undefined;
      this.#run();
      if (this.#repeats && this.#event !== undefined) this.#start();
    });
  }

  clear(): void {
    if (this.#event !== undefined) this.#event.run = undefined;
    this.#event = undefined;
  }

  refresh(): this {
    this.clear();
    this.#start();
    return this;
  }

  unref(): this {
    return this;
  }
}

export function setTimeout(run: (...words: unknown[]) => void, delayMs = 0, ...words: unknown[]): Timer {
  return new Timer(() => run(...words), delayMs, false);
}

export function setInterval(run: (...words: unknown[]) => void, delayMs = 0, ...words: unknown[]): Timer {
  return new Timer(() => run(...words), delayMs, true);
}

export function setImmediate(run: (...words: unknown[]) => void, ...words: unknown[]): Event {
  const machine = currentMachine();
  return machine.schedule.runOn(machine, 0, "input", () => run(...words));
}

export function clearTimeout(timer: Timer | undefined): void {
  if (timer === undefined) return;
  assert(timer instanceof Timer, "a timer of this world");
  timer.clear();
}

export { clearTimeout as clearInterval };

export const performance = {
  now: (): number => currentMachine().clock,
};

/** The wall-clock time, in Unix milliseconds, at which every simulated run begins. It is in September 2026. */
export const epochMs = 1_790_000_000_000;

class WallClock extends Date {
  static override now(): number {
    const { schedule: at, wallOffsetMs } = currentMachine();
    return Math.floor(epochMs + at.now + wallOffsetMs);
  }
}

export { WallClock as Date };
