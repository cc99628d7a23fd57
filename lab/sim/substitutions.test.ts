import assert from "node:assert/strict";
import { test } from "node:test";
import { withSimulatedClock } from "./substitutions.ts";

test("the simulator turns dynamic imports of the modules that it replaces into static ones, to keep runs deterministic", () => {
  const file = "api/services/access/credentials.ts";
  for (const specifier of ["./verify-token.ts", "../access/verify-token.js", "node:fs/promises"]) {
    const text = withSimulatedClock(file, `await import("${specifier}");`);
    assert.match(text, /^import \* as (\w+) from "file:.*\/modules\/.*"; await \1;$/);
  }
  assert.equal(withSimulatedClock(file, 'await import("./other.ts");'), 'await import("./other.ts");');
});

test("a process announces the rules that its own machine knows, and other code keeps the constant", () => {
  const text = 'import { latestRules } from "../../app/schema.js"; send(latestRules);';
  const announcing = "processes/catalog/feed-client.ts";
  assert.match(withSimulatedClock(announcing, text), /known-rules\.ts"; send\(latestRules\(\)\);$/);
  assert.equal(withSimulatedClock("storage/backup/restore.ts", text), text);
  assert.throws(() => withSimulatedClock(announcing, "send(latestRules);"), /must import latestRules/);
});

test("a file that imports a timer under another name still gets the simulated global", () => {
  const text = 'import { setTimeout as sleep } from "node:timers/promises"; setTimeout(run, 1);';
  assert.match(
    withSimulatedClock("lib/waiting.ts", text),
    /^import \{ setTimeout \} from "file:.*\/clock\.ts"/,
  );
});
