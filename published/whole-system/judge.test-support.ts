/**
 * Assertions that run the history checkers on a test's recorded history. For a rejected history, they also verify which
 * operations cause the violation.
 */
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import type { Operation, Recording } from "../../lab/check/history.ts";
import { checkLinearizable } from "../../lab/check/linearizable.ts";
import { formatVerdict, verifyHistory } from "../../lab/check/main.ts";
import { minimizeHistory } from "../../lab/check/minimize.ts";
import { drawTimeline } from "../../lab/check/timeline.ts";
import type { RecordingClient } from "./recording-client.test-support.ts";

export async function assertHistoryAccepted(client: RecordingClient): Promise<void> {
  const result = await verifyHistory(Readable.from([client.text]));
  assert.equal(result.kind, "ok", formatVerdict(result));
}

/**
 * Asserts that the checkers reject the history, and that the smallest rejected sub-history consists of exactly the
 * `needed` operations, ordered by start time. "order buy 4 by 1" means that client 1 bought four units. If the
 * environment variable PICTURES is set, it prints the diagrams of docs/course/published-protocols.md.
 */
export async function assertHistoryRejected(
  client: RecordingClient,
  ...needed: readonly string[]
): Promise<void> {
  const result = await verifyHistory(Readable.from([client.text]));
  assert.equal(result.kind, "illegal", formatVerdict(result));
  // The minimizer must not change the initial stock. Otherwise it could drop an order and lower the initial stock
  // instead, and the diagram would not show that order.
  const isAsBegun = ({ header: { initial } }: Recording): boolean =>
    initial === undefined || JSON.stringify(initial) === JSON.stringify(client.header.initial);
  const isIllegal = (one: Recording): boolean => checkLinearizable(one).kind === "illegal";
  const { operations } = minimizeHistory(client, (one) => isAsBegun(one) && isIllegal(one));
  assert.deepEqual(operations.map(operationLabel), needed);
  if (process.env.PICTURES !== undefined)
    console.log(`${drawTimeline({ header: client.header, operations }, operations)}\n`);
}

function operationLabel({ op, client, side, quantity, number }: Operation): string {
  const what = op === "order" ? ` ${side} ${quantity}` : op === "query" ? ` #${number}` : "";
  return `${op}${what} by ${client}`;
}
