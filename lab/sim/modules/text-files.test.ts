import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { Machine } from "../machines/machine.ts";
import { Network } from "../machines/network.ts";
import { Schedule } from "../machines/schedule.ts";
import { enterWorld } from "./clock.ts";
import { appendFile, readFile, removeTextFiles, textAt, writeFile } from "./text-files.ts";

afterEach(() => {
  enterWorld(undefined);
  removeTextFiles();
});

function startMachine(): { schedule: Schedule; machine: Machine } {
  const schedule = new Schedule(1);
  enterWorld(new Network(schedule));
  const machine = new Machine(schedule, "one");
  machine.startProcess();
  return { schedule, machine };
}

test("a simulated text file is still readable after the process that wrote it has ended", async () => {
  const { schedule, machine } = startMachine();
  let read: string | undefined;
  schedule.runOn(machine, 0, "input", () => {
    void writeFile("/one/log", "a\n").then(() => appendFile("/one/log", "b\n"));
  });
  await schedule.run(10);
  machine.endProcess();
  machine.startProcess();
  schedule.runOn(machine, 0, "input", () => {
    void readFile("/one/log").then((text) => {
      read = text;
    });
  });
  await schedule.run(20);
  assert.equal(read, "a\nb\n");
  assert.equal(textAt("/one/log"), "a\nb\n");
});

test("a write to a simulated text file is lost if its process is killed right after the call", async () => {
  const { schedule, machine } = startMachine();
  schedule.runOn(machine, 0, "input", () => {
    void writeFile("/one/log", "a\n");
  });
  await schedule.run(0);
  machine.endProcess();
  await schedule.run(10);
  assert.equal(textAt("/one/log"), undefined);
});

test("reading a simulated text file that was never written fails with ENOENT", async () => {
  const { schedule, machine } = startMachine();
  let code: unknown;
  schedule.runOn(machine, 0, "input", () => {
    readFile("/one/none").catch((error: NodeJS.ErrnoException) => {
      code = error.code;
    });
  });
  await schedule.run(10);
  assert.equal(code, "ENOENT");
});
