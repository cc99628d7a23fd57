import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Machine } from "./machine.ts";
import { Schedule } from "./schedule.ts";

describe("the simulator's scheduler", () => {
  test("events run in order of time, and in order of scheduling if their times are equal", async () => {
    const schedule = new Schedule(1);
    const ran: string[] = [];
    schedule.after(5, () => ran.push("third"));
    schedule.after(1, () => ran.push("first"));
    schedule.after(5, () => ran.push("fourth"));
    schedule.after(2, () => ran.push("second"));
    schedule.after(11, () => ran.push("too late"));
    await schedule.run(10);
    assert.deepEqual(ran, ["first", "second", "third", "fourth"]);
    assert.equal(schedule.now, 10);
  });

  test("all promise callbacks that an event triggers run before the next event", async () => {
    const schedule = new Schedule(1);
    const ran: string[] = [];
    schedule.after(1, () => {
      void (async () => {
        for (let i = 0; i < 10; i++) await Promise.resolve();
        ran.push("awaited");
      })();
    });
    schedule.after(1, () => ran.push("next"));
    await schedule.run(2);
    assert.deepEqual(ran, ["awaited", "next"]);
  });

  test("the pending events of a simulated process are dropped when that process ends", async () => {
    const schedule = new Schedule(1);
    const machine = new Machine(schedule, "one");
    const ran: string[] = [];
    machine.startProcess();
    schedule.runOn(machine, 5, "timer", () => ran.push("of the first generation"));
    schedule.after(1, () => {
      machine.endProcess();
      schedule.runOn(machine, 1, "timer", () => ran.push("of no generation"));
      machine.startProcess();
      schedule.runOn(machine, 5, "timer", () => ran.push("of the second generation"));
    });
    await schedule.run(10);
    assert.deepEqual(ran, ["of the second generation"]);
  });

  test("a paused machine's events run when it resumes, unless they were cancelled meanwhile", async () => {
    const schedule = new Schedule(1);
    const machine = new Machine(schedule, "one");
    const ran: string[] = [];
    machine.startProcess();
    schedule.runOn(machine, 1, "input", () => ran.push(`first at ${schedule.now}`));
    schedule.runOn(machine, 2, "input", () => ran.push(`second at ${schedule.now}`));
    const cancelled = schedule.runOn(machine, 3, "timer", () => ran.push("cancelled"));
    machine.pause();
    schedule.after(5, () => {
      cancelled.run = undefined;
      machine.resume();
    });
    await schedule.run(10);
    assert.deepEqual(ran, ["first at 5", "second at 5"]);
  });

  test("after a pause, each connection's inputs arrive in order, but different connections are interleaved at random", async () => {
    const orders = new Set<string>();
    for (let seed = 0; seed < 50; seed++) {
      const schedule = new Schedule(seed);
      const machine = new Machine(schedule, "one");
      const [first, second] = [{}, {}];
      const ran: string[] = [];
      machine.startProcess();
      machine.pause();
      for (const [name, source] of [
        ["a1", first],
        ["b1", second],
        ["a2", first],
        ["b2", second],
      ] as const)
        machine.deliver(() => ran.push(name), source);
      schedule.after(1, () => machine.resume());
      await schedule.run(2);
      orders.add(ran.join(" "));
    }
    assert.deepEqual([...orders].toSorted(), [
      "a1 a2 b1 b2",
      "a1 b1 a2 b2",
      "a1 b1 b2 a2",
      "b1 a1 a2 b2",
      "b1 a1 b2 a2",
      "b1 b2 a1 a2",
    ]);
  });

  test("an error thrown by a machine's event goes to that machine's error handler, and later events still run", async () => {
    const errors: unknown[] = [];
    const schedule = new Schedule(1);
    const machine = new Machine(schedule, "one");
    machine.onError = (error) => errors.push(error);
    machine.startProcess();
    schedule.runOn(machine, 1, "timer", () => {
      throw new Error("of one");
    });
    let went = false;
    schedule.after(2, () => {
      went = true;
    });
    await schedule.run(3);
    assert.deepEqual(errors, [new Error("of one")]);
    assert.ok(went);
  });

  test("`runNow` runs the due events synchronously in order of time, and rethrows their errors", () => {
    const schedule = new Schedule(1);
    const ran: number[] = [];
    schedule.after(5, () => ran.push(schedule.now));
    schedule.after(1, () => schedule.after(1, () => ran.push(schedule.now)));
    schedule.runNow(10);
    assert.deepEqual([ran, schedule.now], [[2, 5], 10]);
    schedule.after(1, () => {
      throw new Error("broken");
    });
    assert.throws(() => schedule.runNow(20), /broken/);
  });

  test("calling `fail` makes the scheduler's `run` reject with that error, and no later event runs", async () => {
    const schedule = new Schedule(1);
    schedule.after(1, () => schedule.fail(new Error("broken")));
    schedule.after(2, () => assert.fail("nothing runs behind it"));
    await assert.rejects(schedule.run(3), /broken/);
  });

  test("the hash of a simulated run is the same for the same seed, and differs for another seed", async () => {
    const hashOf = async (seed: number): Promise<number> => {
      const schedule = new Schedule(seed);
      const again = (): void => {
        schedule.addToHash(schedule.between(0, 1_000));
        schedule.after(schedule.random() * 3, again);
      };
      again();
      await schedule.run(100);
      return schedule.hash;
    };
    assert.equal(await hashOf(7), await hashOf(7));
    assert.notEqual(await hashOf(7), await hashOf(8));
  });
});

describe("a simulated machine's monotonic clock", () => {
  test("a machine with the clock rate 1.05 counts 1,050 ms in one second of virtual time", async () => {
    const schedule = new Schedule(1);
    const machine = new Machine(schedule, "fast", 1.05);
    const before = machine.clock;
    await schedule.run(1_000);
    assert.ok(Math.abs(machine.clock - before - 1_050) < 1e-6);
    assert.equal(machine.toTrueMs(1_050), 1_000);
  });
});
