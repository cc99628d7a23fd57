/**
 * Runs the lessons of docs/course exactly as written, one after the other on one market: every command is taken from
 * its page and typed as it stands there, and every line that a page shows must really appear, in `watch` or under a
 * command, before the next command is typed. A lesson's check must fail before, and succeed after. Only the port is
 * replaced, by a free one.
 */

import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { call, dataOf } from "../../lab/harness/http.ts";
import { eventually, poll } from "../../lab/harness/wait.ts";
import { present } from "../../src/lib/assert.ts";
import { isFullDepth } from "./market.test-support.ts";
import { type RunningCommand, root, Terminal } from "./terminal.test-support.ts";

const course = join(root, "docs/course");
const shownWithinMs = 30_000;
const documentedPort = "127.0.0.1:8000";

/** A code block of a lesson's page: commands to type, or output to expect. */
interface Block {
  readonly kind: "sh" | "text";
  readonly lines: readonly string[];
}

function readPage(name: string): { readonly title: string; readonly blocks: readonly Block[] } {
  const page = readFileSync(join(course, name), "utf8");
  const blocks = [...page.matchAll(/^```(sh|text)\n([\s\S]*?)^```/gm)].map(([, kind, text = ""]) => {
    return { kind: kind as Block["kind"], lines: text.trimEnd().split("\n") };
  });
  return { title: /^# \d\. (.*)/.exec(page)?.[1] ?? "", blocks };
}

/** Normalises a line by masking replica names, order numbers and times. */
function shapeOf(line: string): string {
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
let address = "";
let watching: RunningCommand | undefined;

const typed = (line: string): string => line.replaceAll(documentedPort, address);

before(async () => {
  const [start, watch] = readPage("README.md").blocks.flatMap(({ lines }) => lines);
  const { url } = await terminal.start(`${present(start, "the start")} --port 0`);
  address = new URL(url).host;
  watching = terminal.type(present(watch, "the watching"));
  await eventually("`watch`", () => watching?.said.stderr.includes("waiting for events"));
});
after(() => terminal.close());

const pages = readdirSync(course).filter((name) => /^\d-.*\.md$/.test(name));

for (const page of pages) {
  const { title, blocks } = readPage(page);
  const check = present(blocks.at(-1)?.lines[0], "the check");

  test(`${page}: ${title}`, async () => {
    // After an earlier fault the leadership returns to order-3, which must not coincide with this lesson's fault.
    await poll(
      async () => dataOf(await call(`http://${address}/cluster`)).leader === "order-3",
      shownWithinMs,
    );
    const watch = present(watching, "the watching").said;
    const from = watch.stdout.length;
    const all: RunningCommand[] = [];
    const heard = (): string =>
      watch.stdout.slice(from) + all.map(({ said }) => `\n${said.stdout}\n${said.stderr}`).join("");
    const type = async (line: string): Promise<number | null> => {
      const cutOff = /(order-\d+) and \S+ are cut off/.exec(heard())?.[1] ?? "";
      const run = terminal.type(typed(line).replace(/\bNAME\b/, cutOff));
      all.push(run);
      const [code] = (await once(run.child, "exit")) as [number | null];
      return code;
    };

    // lab/lessons/progress.test.ts shows that no lesson's check passes after only some of its steps.
    if (isFullDepth || page === pages[0]) {
      assert.equal(await type(check), 3, "nothing was done yet");
      await eventually("why", () => /No order names this lesson/.test(heard()));
    }
    for (const { kind, lines } of blocks.slice(0, -1)) {
      if (kind === "sh") for (const line of lines) assert.equal(await type(line), 0, `${line}\n${heard()}`);
      for (const line of kind === "text" ? lines : []) {
        const isShown = (): boolean =>
          heard()
            .split("\n")
            .some((each) => shapeOf(each) === shapeOf(typed(line)));
        await eventually(line, isShown, shownWithinMs).catch((error: unknown) => {
          throw new Error(`${String(error)}\n${heard()}`);
        });
      }
    }
    assert.equal(await type(check), 0, heard());
  });
}

test("the overview lists every lesson by its page title, and marks all lessons as seen", async () => {
  const shown = await terminal.run(readPage("README.md").blocks.at(-1)?.lines[0]);
  for (const page of pages) {
    const line = shown.split("\n").find((each) => each.includes(page));
    assert.match(line ?? "", /^✓/, shown);
    assert.ok(line?.includes(readPage(page).title), line);
  }
});
