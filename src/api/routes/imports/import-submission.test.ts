import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeReply } from "../../../app/schema.ts";
import { position } from "../../../lib/units.ts";
import type { ChangeContext } from "../../http/writes/change-context.ts";
import { applyCommittedImport } from "./import-submission.ts";

/** The number of parts that remain, or a failure. */
type Answer = number | "fails";

/** A front-end whose replicas answer each command after 50 seconds. */
function contextWith(answers: Answer[]): ChangeContext {
  let clockMs = 0;
  const submit = (_now: number, _command: Uint8Array, done: (result: object) => void) => {
    clockMs += 50_000;
    const parts = answers.shift() ?? assert.fail("no answer is left");
    const outcome =
      parts === "fails"
        ? { kind: "failure", code: "unavailable" }
        : { kind: "reply", reply: encodeReply({ kind: "import", position: position(7), parts }) };
    done({ outcome });
  };
  return { replicas: { submit }, now: () => clockMs } as unknown as ChangeContext;
}

test("a front-end waits for an import as long as it advances", async () => {
  const answers: Answer[] = [4, "fails", "fails", 3, 2, "fails", 1, 0];
  assert.equal(await applyCommittedImport(contextWith(answers)), 7);
  assert.deepEqual(answers, []);
});

test("after two minutes without progress, the outcome of an import is unknown", async () => {
  const answers: Answer[] = [2, "fails", "fails", "fails", 0];
  assert.match(JSON.stringify(await applyCommittedImport(contextWith(answers))), /"outcome-unknown"/);
  assert.deepEqual(answers, [0]);
});
