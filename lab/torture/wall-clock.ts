/**
 * An adjustable wall clock for all processes of a market. libfaketime, preloaded into each process, reads the offset
 * from a file. The monotonic clock, which all timers use, is not changed.
 */
import { existsSync, globSync, writeFileSync } from "node:fs";
import { integerBetween, type Random } from "../../src/lib/random.ts";

const libfaketimePath = globSync("/usr/lib/*/faketime/libfaketimeMT.so.1").find((path) => existsSync(path));

/** Why the wall clock cannot be faked on this machine, or false if libfaketime is installed. */
export const whyCannotSetClock: string | false =
  libfaketimePath === undefined ? "needs libfaketime: apt-get install faketime" : false;

const hourSeconds = 3_600;
const yearSeconds = 365 * 24 * hourSeconds;
/**
 * The possible sizes of a clock jump. They range from a small NTP correction up to a year, as with a dead clock
 * battery.
 */
const offsetsSeconds = [1, 30, hourSeconds, 24 * hourSeconds, yearSeconds] as const;

export class WallClock {
  readonly #file: string;

  /** Creates `file`, from which libfaketime reads the clock's offset, with an offset of 0. */
  constructor(file: string) {
    this.#file = file;
    this.set(0);
  }

  /** The environment that makes a process and its children use this clock. */
  get environment(): Readonly<Record<string, string>> {
    return {
      LD_PRELOAD: libfaketimePath ?? "",
      FAKETIME_TIMESTAMP_FILE: this.#file,
      FAKETIME_DONT_FAKE_MONOTONIC: "1",
      // Seconds for which a process caches the offset.
      FAKETIME_CACHE_DURATION: "1",
    };
  }

  set(offsetSeconds: number): void {
    writeFileSync(this.#file, `${offsetSeconds < 0 ? "-" : "+"}${Math.abs(offsetSeconds)}\n`);
  }

  /** Set a random offset, forward or back. Returns a description. */
  jump(random: Random): string {
    const size = offsetsSeconds[integerBetween(random, 0, offsetsSeconds.length - 1)] ?? 1;
    const offset = random() < 0.5 ? -size : size;
    this.set(offset);
    return `wall clocks ${offset} s off`;
  }
}
