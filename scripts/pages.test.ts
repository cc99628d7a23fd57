import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { recordingPage } from "../src/processes/console/pages.ts";
import type { Recording } from "../src/ui/model/recording.ts";
import { root } from "./check.ts";
import { buildPages } from "./pages.ts";

await buildPages();

test("each page allows only its own script and style, and a recording sends no requests", () => {
  for (const [name, source] of Object.entries({ console: "self", office: "self", recording: "none" })) {
    const html = readFileSync(join(root, `dist/${name}.html`), "utf8");
    const [, policy] = /"Content-Security-Policy" content="([^"]+)"/.exec(html) ?? [];
    assert.equal(
      policy?.replaceAll(/'sha256-[^']+'/g, "HASH"),
      `default-src 'none'; script-src HASH; style-src HASH; img-src data:; connect-src '${source}'; base-uri 'none'; form-action 'none'`,
    );
  }
});

test("user text in a recording is escaped in its page", async () => {
  const recording = { market: "</script></head><!-- $& $'" } as Recording;
  const [, json = ""] = /id="recording">([^<]*)<\/script>/.exec(await recordingPage(recording)) ?? [];
  assert.deepEqual(JSON.parse(json), recording);
});
