import assert from "node:assert/strict";
import { test } from "node:test";
import { fileSystemProblem } from "./file-system.ts";

const skip = process.platform === "linux" ? false : "only Linux numbers them this way";

test("network, copy-on-write and in-memory file systems are reported as unsuitable for the data directory", {
  skip,
}, () => {
  const problemOf = (type: number): string | undefined => fileSystemProblem("/", () => type);
  assert.match(problemOf(0x6969) ?? "", /network/);
  assert.match(problemOf(0x9123683e) ?? "", /in place/);
  assert.equal(problemOf(0xef53), undefined, "ext4");
  assert.match(fileSystemProblem("/dev/shm") ?? "", /in memory/);
});
