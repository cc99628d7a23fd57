/** Runs the `console` blocks of every guide. To run one page, pass its path to `--test-name-pattern`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { parseGuideSteps, showsOutput } from "../guide-steps.test-support.ts";
import { guides, runGuide } from "../run-guide.test-support.ts";

for (const { path, markdown } of guides) {
  test(`the examples of ${path} print what the page shows`, async () => {
    const mismatches = await runGuide(markdown);
    if (mismatches.length > 0) assert.fail(`\n${mismatches.join("\n\n")}`);
  });
}

const codeBlock = (language: string, text: string): string => `\`\`\`${language}\n${text}\n\`\`\`\n`;

test("the runner saves files, copies ids, moves the clock, and reports exactly the wrong outputs", async () => {
  const session = `$ api POST /holds '{"name": "Mug",
  "quantity": 2, "expiresIn": 5}'
{"data": {… "status": "active", …}}
$ HOLD=…
$ sleep 5
$ api GET /holds/$HOLD
{"data": {… "status": "active", …}}
$ cat note.txt >&2`;
  const mismatches = await runGuide(
    `Save \`note.txt\`:\n\n${codeBlock("text", "Hello")}${codeBlock("console", session)}`,
  );
  assert.equal(mismatches.length, 2, mismatches.join("\n"));
  assert.match(mismatches.join("\n"), /"status":"expired".*Hello/s);
});

test("the runner accepts an output only if the page shows all of it, apart from gaps and white space", () => {
  for (const shown of ["a bc", "a…", "…b…", "a…b…c"]) assert(showsOutput(shown, "abc\n"), shown);
  for (const shown of ["", "ab", "b…", "…b", "ab…bc", "…c…b…", "a.c"])
    assert(!showsOutput(shown, "abc\n"), shown);
  assert.throws(() => parseGuideSteps(codeBlock("console", "$ date\n…")), /Show some of the output/);
});
