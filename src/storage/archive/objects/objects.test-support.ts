/**
 * The conformance tests for the `ObjectStorage` interface. They are run against every implementation of the archive's
 * storage.
 */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import type { TestContext } from "node:test";
import { ArchiveFailure, listKeys, type ObjectStorage } from "./objects.ts";

/** Runs the conformance tests on `objects`, which must be empty. `many` is the number of keys in the longest listing. */
export async function testObjectStorage(t: TestContext, objects: ObjectStorage, many: number): Promise<void> {
  const none = new Uint8Array(0);
  await t.test(
    "an empty archive storage lists no keys or folders, and reports an object as missing",
    async () => {
      assert.deepEqual([await listKeys(objects, "a/"), await objects.folders()], [[], []]);
      await assert.rejects(objects.get("a/missing"), { isMissing: true });
      await objects.delete("a/missing");
    },
  );

  await t.test(
    "reading an archive object returns the bytes that were most recently written to its key",
    async () => {
      for (const bytes of [randomBytes(9_000_000), none, randomBytes(3)]) {
        await objects.put("a/b/c.gz", bytes);
        assert.ok(Buffer.from(await objects.get("a/b/c.gz")).equals(bytes));
      }
      assert.deepEqual([await listKeys(objects, "a/"), await objects.folders()], [["a/b/c.gz"], ["a"]]);
    },
  );

  const keys = Array.from({ length: many }, (_, i) => `${i}`.padStart(5, "0")).map(
    (digits) => `m/log/${digits.slice(0, 3)}/${digits[3]}/${digits}-x.gz`,
  );
  await t.test(
    "object keys are listed in ascending order across folders, and a listing can start after any key",
    async () => {
      for (const key of keys.toReversed()) await objects.put(key, none);
      assert.deepEqual(await listKeys(objects, "m/log/"), keys);
      for (const after of [
        "m/log/000/0/00009",
        "m/log/000/0/00009-x.gz",
        "m/log/000/2/",
        "m/log/9/0/9",
        "m/",
      ]) {
        const later = keys.filter((key) => key > after);
        assert.deepEqual(await listKeys(objects, "m/log/", after), later, after);
      }
    },
  );

  await t.test("a listing of object keys skips folders whose objects were all deleted", async () => {
    const kept = keys.slice(-3);
    for (const key of keys.slice(0, -3)) await objects.delete(key);
    assert.deepEqual(await listKeys(objects, "m/log/"), kept);
    assert.deepEqual(await listKeys(objects, "m/log/", keys[12]), kept);
  });
}

/** An in-memory implementation of `ObjectStorage`, for tests. */
export class MemoryObjects implements Omit<ObjectStorage, "folders"> {
  readonly stored = new Map<string, Uint8Array>();

  async put(key: string, bytes: Uint8Array): Promise<void> {
    this.stored.set(key, Uint8Array.from(bytes));
  }

  async get(key: string): Promise<Uint8Array> {
    const bytes = this.stored.get(key);
    if (bytes === undefined) throw new ArchiveFailure(`no ${key}`, undefined, "missing");
    return bytes;
  }

  async delete(key: string): Promise<void> {
    this.stored.delete(key);
  }

  async *list(folder: string, after = ""): AsyncGenerator<string> {
    yield* [...this.stored.keys()].filter((key) => key.startsWith(folder) && key > after).sort();
  }
}
