import assert from "node:assert/strict";
import { test } from "node:test";
import { features } from "../src/app/features.ts";
import { featureFolders, loadFeatureParts } from "./feature-parts.ts";

test("every folder in lab/features is named after a feature in src/app/features.ts, so that the simulator can find it", () => {
  const names: readonly string[] = features.map(({ name }) => name);
  assert.deepEqual(
    [...featureFolders.keys()].filter((folder) => !names.includes(folder)),
    [],
  );
});

test("`loadFeatureParts` skips features that lack the requested file, and throws if the file lacks the expected export", async () => {
  assert.deepEqual(await loadFeatureParts("absent.ts"), []);
  await assert.rejects(
    loadFeatureParts("random-holds.test-support.ts"),
    /the export `random-holds` of lab\/features\/holds\//,
  );
});
