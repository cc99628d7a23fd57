/** Runs the commands in docs/stock.md exactly as written, except that the market listens on a free port. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { present } from "../../src/lib/assert.ts";
import { root, Terminal } from "./terminal.test-support.ts";

const guideText = readFileSync(join(root, "docs/stock.md"), "utf8");

/** Each `sh` code block of the guide, with the output that the guide shows for it. */
const commandBlocks = Array.from(
  guideText.matchAll(/^```sh\n(.*?)\n```\n(?:\n```text\n(.*?)\n```$)?/gms),
  ([, commands = "", shown]) => ({ commands, shown }),
);

const withoutSpaces = (text: string): string => text.replace(/\s/g, "");

function expectedOutputPattern(shown: string): RegExp {
  const parts = withoutSpaces(shown).split("…");
  return new RegExp(`^${parts.map((part) => part.replace(/[[\]{}.]/g, "\\$&")).join(".*")}$`);
}

test("the commands in docs/stock.md give the replies that the guide shows", async (t) => {
  const [start, abbreviation, ...steps] = commandBlocks;
  assert.equal(steps.length, guideText.split("```text").length - 1);
  const terminal = new Terminal();
  t.after(() => terminal.close());
  const { url } = await terminal.startMarket(`${start?.commands} -- --port 0`);
  const api = present(abbreviation, "the abbreviation").commands.replace("http://127.0.0.1:8000", url);
  let hold = "";
  for (const { commands, shown } of steps) {
    const replies = (await terminal.run(`${api}\nHOLD=${hold}\n${commands}`)).trimEnd().split("\n");
    const last = present(replies.pop(), "a reply");
    for (const reply of replies) assert.match(reply, /^{"data":/, commands);
    assert.match(
      withoutSpaces(last),
      expectedOutputPattern(present(shown, "an output")),
      `${commands}\n${last}`,
    );
    hold = /^{"data":{"id":"(\w+)"/.exec(last)?.[1] ?? hold;
  }
});
