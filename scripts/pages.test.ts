import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { buildRecordingPage } from "../src/processes/console/pages.ts";
import type { Recording } from "../src/ui/model/recording.ts";
import { root } from "./check.ts";
import { buildPages } from "./pages.ts";

await buildPages();

test("each built page's Content Security Policy allows only its own script and style, and no requests to other origins", () => {
  for (const [name, source] of Object.entries({ console: "self", office: "self", recording: "none" })) {
    const html = readFileSync(join(root, `dist/${name}.html`), "utf8");
    const [, policy] = /"Content-Security-Policy" content="([^"]+)"/.exec(html) ?? [];
    assert.equal(
      policy?.replaceAll(/'sha256-[^']+'/g, "HASH"),
      `default-src 'none'; script-src HASH; style-src HASH; img-src data:; connect-src '${source}'; base-uri 'none'; form-action 'none'`,
    );
  }
});

test("text such as </script> in a recorded run is escaped when the recording is embedded in an HTML page", async () => {
  const recording = { market: "</script></head><!-- $& $'" } as Recording;
  const [, json = ""] = /id="recording">([^<]*)<\/script>/.exec(await buildRecordingPage(recording)) ?? [];
  assert.deepEqual(JSON.parse(json), recording);
});
