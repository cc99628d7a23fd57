import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { openArchive, restoreRetries } from "./location.ts";
import { MockS3, type S3Fault } from "./mock-s3.test-support.ts";
import { testObjectStorage } from "./objects.test-support.ts";
import { listKeys } from "./objects.ts";
import type { RetryPolicy } from "./s3-client.ts";

const sampleBytes = Buffer.from("some orders");
const errorFault = (status: number, code = "SlowDown"): S3Fault => ({ kind: "refused", status, code });

async function startMockArchive(t: TestContext, retries?: RetryPolicy) {
  const s3 = await MockS3.start();
  t.after(() => s3.close());
  return { s3, objects: openArchive("s3://shop/x", s3.environment, retries) };
}

/** Makes each request appear to take `eachMs` on the client's clock, and injects the fault that `fault` chooses. */
function failSlowly(t: TestContext, s3: MockS3, eachMs: number, fault: MockS3["fault"]): void {
  t.mock.method(performance, "now", () => s3.requests.length * eachMs);
  s3.fault = fault;
}

test("an S3 bucket passes the conformance tests for archive storage", async (t) =>
  testObjectStorage(t, (await startMockArchive(t)).objects, 35));

test("S3 writes, reads, listings and deletions are retried after a transient fault, including a reset in the middle of the reply", async (t) => {
  const faults: readonly S3Fault[] = [
    { kind: "reset" },
    { kind: "reset-in-reply" },
    errorFault(503),
    errorFault(429),
    errorFault(400, "RequestTimeout"),
  ];
  await Promise.all(
    faults.map(async (fault) => {
      const { s3, objects } = await startMockArchive(t, restoreRetries);
      s3.fault = () => (s3.requests.length % 2 === 1 ? fault : undefined);
      await objects.put("a/b", sampleBytes);
      assert.deepEqual([await objects.get("a/b"), await listKeys(objects, "a/")], [sampleBytes, ["a/b"]]);
      await objects.delete("a/b");
      assert.deepEqual([s3.stored.size, s3.requests.length], [0, 8]);
    }),
  );
});

for (const [eachMs, attempts] of [
  [15_000, 4],
  [90_000, 3],
] as const) {
  test(`a restore gives up after ${attempts} failed S3 attempts of ${eachMs} ms each, and warns once that it is retrying`, async (t) => {
    const notices: string[] = [];
    const { s3, objects } = await startMockArchive(t, {
      ...restoreRetries,
      onDelay: (problem) => notices.push(problem),
    });
    failSlowly(t, s3, eachMs, () => errorFault(503));
    await assert.rejects(objects.get("a"), /503 SlowDown/);
    assert.deepEqual([s3.requests.length, notices.length], [attempts, 1]);
  });
}

test("while the market is running, a failing S3 request is retried for at most one second", async (t) => {
  const { s3, objects } = await startMockArchive(t);
  failSlowly(t, s3, 400, () => errorFault(503));
  await assert.rejects(objects.put("a", sampleBytes), /503/);
  assert.equal(s3.requests.length, 2);
});

test("a write is retried until it succeeds when Cloudflare R2 throttles it for two seconds with 429", async (t) => {
  const { s3, objects } = await startMockArchive(t);
  failSlowly(t, s3, 1_000, () => (performance.now() <= 2_000 ? errorFault(429) : undefined));
  await objects.put("market.json", sampleBytes);
  assert.deepEqual(s3.stored.get("x/market.json"), sampleBytes);
});

test("a running market retries an S3 read until it succeeds if S3 throttles it for two seconds", async (t) => {
  const { s3, objects } = await startMockArchive(t);
  s3.stored.set("x/a", sampleBytes);
  failSlowly(t, s3, 1_000, () => (performance.now() <= 2_000 ? errorFault(503) : undefined));
  assert.deepEqual(await objects.get("a"), sampleBytes);
});

test("if S3 answers a read with 403, the object is reported as missing only when a listing of the bucket confirms that it is absent", async (t) => {
  const { s3, objects } = await startMockArchive(t, { forMs: 0, attempts: 1 });
  const denied = errorFault(403, "AccessDenied");
  s3.stored.set("x/ab", sampleBytes);
  for (const [key, listFault, reason] of [
    ["a", undefined, "missing"],
    ["ab", undefined, "forbidden"],
    ["a", denied, "forbidden"],
    ["a", errorFault(503), "unavailable"],
    ["a", errorFault(404, "NotFound"), "unavailable"],
  ] as const) {
    s3.fault = ({ method }) => (method === "LIST" ? listFault : denied);
    await assert.rejects(objects.get(key), { reason });
  }
});

test("reading an S3 object succeeds if the object is created just after the first attempt got a 403 for it", async (t) => {
  const { s3, objects } = await startMockArchive(t);
  s3.hidesMissingKeys = true;
  s3.fault = ({ method }) => void (method === "LIST" && s3.stored.set("x/a", sampleBytes));
  assert.deepEqual(await objects.get("a"), sampleBytes);
});

test("a restore does not keep retrying after a permanent error", async (t) => {
  const { s3, objects } = await startMockArchive(t, restoreRetries);
  for (const [code, attempts, message] of [
    ["AccessDenied", 1, /403 AccessDenied$/],
    ["SignatureDoesNotMatch", 2, /403 Signature/],
    ["PathStyleDomainForbidden", 1, /set AWS_S3_ADDRESSING_STYLE=virtual/],
  ] as const) {
    s3.fault = () => errorFault(403, code);
    await assert.rejects(listKeys(objects, "a/"), { message, reason: "forbidden" });
    assert.equal(s3.requests.splice(0).length, attempts);
  }
});

test("deleting a missing object succeeds although Google Cloud Storage answers 404, but a missing bucket is an error", async (t) => {
  const { s3, objects } = await startMockArchive(t);
  s3.fault = () => errorFault(404, "NoSuchKey");
  await objects.delete("a");
  s3.fault = () => errorFault(404, "NoSuchBucket");
  await assert.rejects(objects.delete("a"), /NoSuchBucket/);
});
