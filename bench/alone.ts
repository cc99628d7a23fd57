/**
 * Limits of this machine and of Bazaar's rules without any network: how fast records reach the disk, and how fast one
 * process decodes and applies orders. Works for as long as the parent process asks, and replies with the result.
 */
import { closeSync, fdatasyncSync, openSync, writeSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "../src/app/schema.ts";
import {
  apply,
  decodeBatch,
  emptyMarket,
  encodeBatch,
  encodeCommand,
  latestRules,
} from "../src/app/schema.ts";
import { itemId, sessionId } from "../src/lib/units.ts";
import { noStoredRows } from "../src/market/state/stored-rows.ts";
import type { Measured } from "./measurement.ts";
import { percentile } from "./numbers.ts";
import type { Started } from "./servers.ts";
import { TemporaryDirectory } from "./temporary-directory.ts";
import { itemCount, unitsOfEach } from "./workload.ts";

export type Task =
  | { readonly kind: "append"; readonly records: number; readonly seconds: number }
  | { readonly kind: "apply"; readonly orders: number; readonly seconds: number };

const recordBytes = 100;
/** The file is written in a circle, so that its size does not change, as in a log of preallocated segments. */
const fileBytes = 64 * 1024 * 1024;

/** Repeat `once` until the time is over. It returns the milliseconds that count. */
function repeat(seconds: number, operations: number, once: () => number): Measured {
  const times: number[] = [];
  const until = performance.now() + seconds * 1_000;
  while (performance.now() < until) times.push(once());
  return {
    operations: times.length * operations,
    seconds: times.reduce((sum, ms) => sum + ms, 0) / 1_000,
    p50Ms: percentile(times, 0.5),
    p99Ms: percentile(times, 0.99),
    errors: 0,
  };
}

function append(records: number, seconds: number): Measured {
  const directory = new TemporaryDirectory("append");
  const file = openSync(join(directory.path, "log"), "w");
  try {
    const zeros = Buffer.alloc(1024 * 1024);
    for (let at = 0; at < fileBytes; at += zeros.length) writeSync(file, zeros, 0, zeros.length, at);
    fdatasyncSync(file);
    const record = Buffer.alloc(records * recordBytes, "order");
    let at = 0;
    return repeat(seconds, records, () => {
      const began = performance.now();
      writeSync(file, record, 0, record.length, at);
      fdatasyncSync(file);
      at = at + 2 * record.length > fileBytes ? 0 : at + record.length;
      return performance.now() - began;
    });
  } finally {
    closeSync(file);
    directory.remove();
  }
}

function applyBatches(orders: number, seconds: number): Measured {
  const market = emptyMarket();
  const items = Array.from({ length: itemCount }, (_, i) => {
    return { name: `item ${i + 1}`, priceMinor: 100, quantity: unitsOfEach };
  });
  const definition = {
    name: "benchmark",
    resource: "stocks",
    currency: "USD",
    sides: ["buy"],
    items,
  } as const;
  const at = Date.now();
  const bootstrapCommands: Command[] = [
    { kind: "found", rules: latestRules, definition },
    { kind: "open-session" },
  ];
  apply(market, { at, commands: bootstrapCommands }, noStoredRows);
  // The id of a session is the position of the command that opened it.
  const session = sessionId(bootstrapCommands.length);
  let sequence = 0;
  return repeat(seconds, orders, () => {
    const acknowledge: Command = { kind: "acknowledge", session, below: sequence, open: [] };
    const place = Array.from({ length: orders }, (): Command => {
      const item = { kind: "id", id: itemId((sequence % itemCount) + 1) } as const;
      const id = { kind: "session", session, sequence: sequence++ } as const;
      return { kind: "place", id, side: "buy", shape: "lines", lines: [{ item, quantity: 1 }] };
    });
    const entry = encodeBatch(at, [acknowledge, ...place].map(encodeCommand));
    // What precedes is the work of a front-end.
    const began = performance.now();
    apply(market, decodeBatch(entry), noStoredRows);
    return performance.now() - began;
  });
}

process.on("message", (task: Task) => {
  const { seconds } = task;
  process.send?.(task.kind === "append" ? append(task.records, seconds) : applyBatches(task.orders, seconds));
});
process.once("disconnect", () => process.exit(0));
const started: Started = { url: "", pids: {} };
process.send?.(started);
