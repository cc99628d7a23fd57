import assert from "node:assert/strict";
import { test } from "node:test";
import { features } from "../src/app/features.ts";
import { featureFolders, loadParts } from "./feature-parts.ts";

test("each folder has the name of a listed feature, by which the simulator finds it", () => {
  const names: readonly string[] = features.map(({ name }) => name);
  assert.deepEqual(
    [...featureFolders.keys()].filter((folder) => !names.includes(folder)),
    [],
  );
});

test("a feature may omit a lab file, but a file without the expected export is an error", async () => {
  assert.deepEqual(await loadParts("absent.ts"), []);
  await assert.rejects(
    loadParts("random-holds.test-support.ts"),
    /the export `random-holds` of lab\/features\/holds\//,
  );
});
