/**
 * Runs the lessons in docs/course exactly as written, one after another on one market. Each command is taken from the
 * lesson's page, with only the port replaced. Each line of output on the page must really appear (from `watch` or from
 * a command) before the next command runs. The command that checks a lesson must fail before the lesson and succeed
 * after it, and what it prints is compared with the log.
 */

import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { call } from "../../../lab/harness/http.ts";
import { eventually, poll } from "../../../lab/harness/wait.ts";
import { present } from "../../../src/lib/assert.ts";
import { assertVerdictsAreTrue, printedSentences, type Verdict } from "../lesson-witness.test-support.ts";
import { isFullDepth } from "../market.test-support.ts";
import { type RunningCommand, root, Terminal } from "../terminal.test-support.ts";

const courseDirectory = join(root, "docs/course");
const outputTimeoutMs = 30_000;
const documentedAddress = "127.0.0.1:8000";

/** A code block of a lesson's page: commands to type, or output to expect. */
interface CodeBlock {
  readonly kind: "sh" | "text";
  readonly lines: readonly string[];
}

function readLessonPage(name: string): { readonly title: string; readonly blocks: readonly CodeBlock[] } {
  const page = readFileSync(join(courseDirectory, name), "utf8");
  const blocks = [...page.matchAll(/^```(sh|text)\n([\s\S]*?)^```/gm)].map(([, kind, text = ""]) => {
    return { kind: kind as CodeBlock["kind"], lines: text.trimEnd().split("\n") };
  });
  return { title: /^# \d\. (.*)/.exec(page)?.[1] ?? "", blocks };
}

/** Normalises a line of output for comparison, by masking numbers, hashes and item names that vary between runs. */
function normaliseOutputLine(line: string): string {
  return (
    line
      .replace(/\((session|key) [^)]*\)/, "")
      // `log show` prints an entry's numbers only before its first command.
      .replace(/^[ \d]+(?=buy|sell)/, "")
      .replace(/\b[0-9a-f]{32}\b/g, "hash")
      .replace(/\d+/g, "0")
      .replace(/(buy|sell) 0 \w+/, "order")
      .replace(/\s+/g, " ")
      .trim()
  );
}

const terminal = new Terminal();
let marketAddress = "";
let consoleAddress = "";
let watchCommand: RunningCommand | undefined;
const verdicts: Verdict[] = [];

/** Stands in for the manual's alias. */
const withCommand = (line: string): string => line.replace(/^bazaar /, "node bin/bazaar.mjs ");
const withRealAddress = (line: string): string => line.replaceAll(documentedAddress, marketAddress);

before(async () => {
  const [start, watch] = readLessonPage("lessons.md").blocks.flatMap(({ lines }) => lines);
  const { url, said } = await terminal.startMarket(`${withCommand(present(start, "the start"))} --port 0`);
  marketAddress = new URL(url).host;
  consoleAddress = await eventually("the console", () => /^console +(\S+)$/m.exec(said.stdout)?.[1]);
  watchCommand = terminal.spawnCommand(withCommand(present(watch, "the watching")));
  await eventually("`watch`", () => watchCommand?.said.stderr.includes("waiting for events"));
});
after(() => terminal.close());

const lessonPages = readdirSync(courseDirectory).filter((name) => /^\d-.*\.md$/.test(name));

for (const page of lessonPages) {
  const { title, blocks } = readLessonPage(page);
  const check = present(blocks.at(-1)?.lines[0], "the check");

  test(`the lesson ${page} (${title}) works as written`, async () => {
    // A return of the leadership to order-3 would add to the events that a page shows. Lessons 2 and 3 show none.
    const isSettled = async (): Promise<boolean> => {
      const { leader, processes } = await terminal.status();
      return (
        processes.every(({ up }) => up) && (/^[23]-/.test(page) ? leader !== null : leader === "order-3")
      );
    };
    await poll(isSettled, outputTimeoutMs);
    const watch = present(watchCommand, "the watching").said;
    const from = watch.stdout.length;
    const startedAt = Date.now();
    const all: RunningCommand[] = [];
    const heard = (): string =>
      watch.stdout.slice(from) + all.map(({ said }) => `\n${said.stdout}\n${said.stderr}`).join("");
    const type = async (line: string): Promise<number | null> => {
      const cutOff = /(order-\d+) and \S+ are cut off/.exec(heard())?.[1] ?? "";
      const run = terminal.spawnCommand(withCommand(withRealAddress(line)).replace(/\bNAME\b/, cutOff));
      all.push(run);
      const [code] = (await once(run.child, line === check ? "close" : "exit")) as [number | null];
      return code;
    };

    // Verify that the lesson's check fails before its steps are done. To save time, a normal run does this only for the
    // first lesson; lab/lessons/progress.test.ts covers all.
    if (isFullDepth || page === lessonPages[0]) {
      assert.equal(await type(check), 3, "nothing was done yet");
      await eventually("why", () => /No order names this lesson/.test(heard()));
    }
    for (const { kind, lines } of blocks.slice(0, -1)) {
      if (kind === "sh") for (const line of lines) assert.equal(await type(line), 0, `${line}\n${heard()}`);
      for (const line of kind === "text" ? lines : []) {
        const isShown = (): boolean =>
          heard()
            .split("\n")
            .some((each) => normaliseOutputLine(each) === normaliseOutputLine(withRealAddress(line)));
        await eventually(line, isShown, outputTimeoutMs).catch((error: unknown) => {
          throw new Error(`${String(error)}\n${heard()}`);
        });
      }
    }
    assert.equal(await type(check), 0, heard());
    const sentences = printedSentences(all.at(-1)?.said.stdout ?? "");
    verdicts.push({ lesson: Number.parseInt(page, 10), sentences, from: startedAt, to: Date.now() });
  });

  // This fills the wait for order-3 to lead again. first-minute.test.ts runs the console's other lessons, with one front-end.
  if (page.startsWith("5-"))
    test("the console runs lesson 4", async () => {
      const [url, token] = consoleAddress.split("#");
      const from = Date.now();
      const request = { token, body: { number: 4 }, answerWithinMs: 180_000 };
      const { body } = await call(`${url}api/lab/lesson`, request);
      const { isDone, seen } = JSON.parse(body);
      assert.ok(isDone, body);
      verdicts.push({ lesson: 4, sentences: seen, from, to: Date.now() });
    });
}

test("each sentence of these verdicts agrees with the log", async () => {
  assert.equal(verdicts.length, lessonPages.length + 1);
  const market = { url: `http://${marketAddress}`, data: terminal.data };
  await assertVerdictsAreTrue(market, verdicts);
  const miscounted = verdicts.map((verdict) => ({
    ...verdict,
    sentences: verdict.sentences.map((text) => text.replace(/\d+ more times/, "2 more times")),
  }));
  await assert.rejects(assertVerdictsAreTrue(market, miscounted), /lesson 2 says/);
});

test("after all lessons are done, the overview lists each one by its title with a check mark", async () => {
  const shown = await terminal.run(
    withCommand(present(readLessonPage("lessons.md").blocks.at(-1)?.lines[0], "the overview")),
  );
  for (const page of lessonPages) {
    const line = shown.split("\n").find((each) => each.includes(page));
    assert.match(line ?? "", /^✓/, shown);
    assert.ok(line?.includes(readLessonPage(page).title), line);
  }
});
