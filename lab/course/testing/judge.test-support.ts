/** Runs the checkers on a scenario's recorded history, and verifies which operations are sufficient for a violation. */
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import type { Operation, Recording } from "../../check/history.ts";
import { checkLinearizable } from "../../check/linearizable.ts";
import { formatVerdict, verifyHistory } from "../../check/main.ts";
import { minimize } from "../../check/minimize.ts";
import { timeline } from "../../check/timeline.ts";
import type { RecordingClient } from "./recording-client.test-support.ts";

export async function assertAccepted(client: RecordingClient): Promise<void> {
  const result = await verifyHistory(Readable.from([client.text]));
  assert.equal(result.kind, "ok", formatVerdict(result));
}

/**
 * Asserts that the history is rejected, and that exactly these operations are needed for that ("order buy 4 by 1" is
 * an order of client 1), in order of their starts. With PICTURES set, it prints the diagrams of
 * docs/course/published-protocol.md.
 */
export async function assertRejected(client: RecordingClient, ...needed: readonly string[]): Promise<void> {
  const result = await verifyHistory(Readable.from([client.text]));
  assert.equal(result.kind, "illegal", formatVerdict(result));
  // Otherwise an order could be replaced by a different initial stock, but the diagram should show the order.
  const isAsBegun = ({ header: { initial } }: Recording): boolean =>
    initial === undefined || JSON.stringify(initial) === JSON.stringify(client.header.initial);
  const isIllegal = (one: Recording): boolean => checkLinearizable(one).kind === "illegal";
  const { operations } = minimize(client, (one) => isAsBegun(one) && isIllegal(one));
  assert.deepEqual(operations.map(operationLabel), needed);
  if (process.env.PICTURES !== undefined)
    console.log(`${timeline({ header: client.header, operations }, operations)}\n`);
}

function operationLabel({ op, client, side, quantity, number }: Operation): string {
  const what = op === "order" ? ` ${side} ${quantity}` : op === "query" ? ` #${number}` : "";
  return `${op}${what} by ${client}`;
}
