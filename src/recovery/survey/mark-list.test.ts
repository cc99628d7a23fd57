import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { MarkList, marksPerBlock } from "./mark-list.ts";

function newPath(t: TestContext): string {
  const parent = mkdtempSync(join(tmpdir(), "bazaar-marks-"));
  t.after(() => rmSync(parent, { recursive: true }));
  return join(parent, "marks");
}

function createList(directory: string, length: number, differsAt?: number): MarkList {
  const list = new MarkList(directory);
  for (let i = 0; i < length; i++) list.push(i === differsAt ? 0 : 1.8e15 + i);
  return list;
}

test("a common prefix ends at the first difference or with the shorter list, in any block", (t) => {
  const [directory, length] = [newPath(t), 2 * marksPerBlock + 5];
  const whole = createList(directory, length);
  for (const end of [0, 1, marksPerBlock - 1, marksPerBlock, marksPerBlock + 1, 2 * marksPerBlock, length])
    for (const other of [createList(directory, end), createList(directory, length, end)])
      assert.deepEqual([whole.commonPrefixLength(other), other.commonPrefixLength(whole)], [end, end]);
});

test("a long list keeps its full blocks out of memory", (t) => {
  const before = process.memoryUsage().arrayBuffers;
  const directory = newPath(t);
  const list = createList(directory, 32 * marksPerBlock);
  assert.equal(readdirSync(directory).length, 32);
  assert.ok(process.memoryUsage().arrayBuffers - before < 2 * list.length);
});

test("a list that cannot write its files keeps every mark", (t) => {
  const [file, length] = [newPath(t), 2 * marksPerBlock + 5];
  writeFileSync(file, "");
  assert.equal(createList(file, length).commonPrefixLength(createList(newPath(t), length)), length);
});
