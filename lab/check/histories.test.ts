/**
 * Runs both history checkers on the handwritten histories in test/histories. Each bad history must be rejected by
 * exactly the checker rules that its header lists; "linearizable" is listed if the linearizability search must reject
 * it too. Both checkers must accept each good history, however unusual it looks.
 */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { test } from "node:test";
import { checkByPosition } from "./by-position.ts";
import type { Operation, Recording } from "./history.ts";
import { checkLinearizable } from "./linearizable.ts";
import { formatVerdict, verifyHistory } from "./main.ts";
import { minimizeViolation } from "./minimize.ts";
import { parseHistoryLine } from "./parse-line.ts";
import { type CheckerRule, checkerRules } from "./verdict.ts";

const fixturesFolder = join(import.meta.dirname, "../../test/histories");

interface HistoryFixture {
  readonly name: string;
  readonly about: string;
  readonly rejectedBy: readonly string[];
  readonly history: Recording;
}

function readFixtures(kind: "bad" | "good"): HistoryFixture[] {
  return readdirSync(join(fixturesFolder, kind)).map((file) => {
    const lines = readFileSync(join(fixturesFolder, kind, file), "utf8")
      .trimEnd()
      .split("\n");
    const [first = "", ...rest] = lines;
    // The parser ignores unknown header fields, so the header can also carry a description and the expected verdict.
    const { about, rejectedBy = [] } = JSON.parse(first) as { about: string; rejectedBy?: string[] };
    const header = parseHistoryLine(first);
    assert(header.kind === "header", `${file} has no header`);
    const operations = rest.map((line): Operation => {
      const parsed = parseHistoryLine(line);
      assert(parsed.kind === "operation", `${file}: ${parsed.kind === "bad" ? parsed.reason : line}`);
      return parsed.operation;
    });
    const name = file.replace(".jsonl", "").replaceAll("-", " ");
    return { name, about, rejectedBy, history: { header: header.header, operations } };
  });
}

function rejectedBy(history: Recording): string[] {
  const positions = checkByPosition(history);
  const found = positions.kind === "ok" ? [] : positions.violations.map(({ rule }) => rule);
  const search = checkLinearizable(history);
  assert.notEqual(search.kind, "undecided");
  return [...new Set<string>([...found, ...(search.kind === "illegal" ? ["linearizable"] : [])])].sort();
}

const badHistories = readFixtures("bad");
const goodHistories = readFixtures("good");

for (const { name, about, rejectedBy: expected, history } of badHistories) {
  test(`the checkers reject the history ${name}`, () => {
    assert(about !== "" && expected.length > 0, "the header says why");
    assert.deepEqual(rejectedBy(history), [...expected].sort());
  });
}

for (const { name, about, history } of goodHistories) {
  test(`the checkers accept the history ${name}`, () => {
    assert(about !== "", "the header says what looks wrong");
    assert.deepEqual(rejectedBy(history), []);
  });
}

test("the fixtures include at least fifty illegal and fifty legal histories, and every checker rule rejects at least one", () => {
  assert(
    badHistories.length >= 50 && goodHistories.length >= 50,
    `${badHistories.length} and ${goodHistories.length}`,
  );
  const named = new Set(badHistories.flatMap((one) => one.rejectedBy));
  assert.deepEqual([...named].sort(), Object.keys(checkerRules).sort());
});

const verifyAndMinimize = ({ header, operations }: Recording) =>
  verifyHistory(Readable.from([header, ...operations].map((line) => `${JSON.stringify(line)}\n`)), {
    smallest: true,
  });

test("shrinking an invalid history of operations keeps it invalid for the same reason, without changing its initial stock", () => {
  for (const { name, history, rejectedBy: broken } of badHistories) {
    for (const rule of broken as readonly CheckerRule[]) {
      const small = minimizeViolation(history, { rule, message: "", operations: [] });
      assert(rejectedBy(small).includes(rule), `${name}: ${rule}`);
      assert(small.operations.length <= history.operations.length, name);
      for (const begins of small.header.initial ?? []) {
        const isClaimed = history.header.initial?.includes(begins);
        assert(isClaimed || small.operations[0]?.value?.quantity === begins.quantity, `${name}: ${rule}`);
      }
    }
  }
});

test("the report of a consistency violation includes the initial stock, limits and refusal reasons needed to understand it", async () => {
  for (const { name, history } of badHistories) {
    const result = await verifyAndMinimize(history);
    assert(result.kind === "illegal" && result.smallest !== undefined, name);
    assert.equal((await verifyAndMinimize(result.smallest)).kind, "illegal", name);
    const { header, operations } = result.smallest;
    const keys = operations.flatMap(({ key }) => key ?? []);
    const facts = [
      ...(header.initial ?? []).map(({ item, quantity }) => `${item} begins with quantity ${quantity}`),
      ...(header.complete ? ["Nothing else changes"] : []),
      ...(header.linked === undefined ? [] : ["The linked items begin"]),
      ...Object.keys(header.rules ?? {}),
      ...operations.flatMap(({ rows = [] }) =>
        rows.map(({ item, quantity }) => `${item} (quantity ${quantity}`),
      ),
      ...operations.flatMap(({ reason }) => reason ?? []),
      ...(new Set(keys).size < keys.length ? ["with the same key as"] : []),
    ];
    const text = formatVerdict(result);
    assert.deepEqual(
      facts.filter((fact) => !text.includes(fact)),
      [],
      text,
    );
    assert.doesNotMatch(text, /undefined|NaN/);
  }
});
