import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { skipWithoutOpenssl } from "../../../lib/certificate.test-support.ts";
import { startSilenceableServer } from "../../../lib/net/silenceable-server.test-support.ts";
import { openArchive, restoreRetries } from "./location.ts";
import { listKeys } from "./objects.ts";

test("a request to S3 that meets a silent connection is retried on a new one, although the server offers HTTP/2", {
  skip: skipWithoutOpenssl,
}, async (t) => {
  const server = await startSilenceableServer(t, "localhost", (_, response) =>
    response.end("<ListBucketResult><Contents><Key>x/a/b</Key></Contents></ListBucketResult>"),
  );
  const environment = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "key", AWS_ENDPOINT_URL: server.url };
  const objects = openArchive("s3://shop/x", environment, restoreRetries);
  // An attempt times out as soon as its request is lost, instead of ten seconds later.
  const attempts: AbortController[] = [];
  t.mock.method(AbortSignal, "timeout", () => {
    attempts.unshift(new AbortController());
    return attempts[0]?.signal;
  });
  assert.deepEqual(await listKeys(objects, "a/"), ["a/b"]);
  await setImmediate();

  server.silenceOpenConnections(() => attempts[0]?.abort(new DOMException("too late", "TimeoutError")));
  assert.deepEqual(await listKeys(objects, "a/"), ["a/b"]);
  assert.deepEqual(attempts.map(({ signal }) => signal.aborted).reverse(), [false, true, false]);
});
