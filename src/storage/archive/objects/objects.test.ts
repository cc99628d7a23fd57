import assert from "node:assert/strict";
import { chmodSync, existsSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { runUnprivileged } from "../../../lib/unprivileged.test-support.ts";
import { DirectoryObjects } from "./directory-objects.ts";
import { openArchive, parseBucket, restoreRetries } from "./location.ts";
import { testObjectStorage } from "./objects.test-support.ts";
import { ArchiveFailure, listKeys } from "./objects.ts";

const accessKeyVariables = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "secret" };

test("a local directory passes the conformance tests for archive storage", async (t) => {
  const root = mkdtempSync(join(tmpdir(), "bazaar-test-"));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  const objects = new DirectoryObjects(root);
  await testObjectStorage(t, objects, 35);
  assert.equal(statSync(join(root, "a/b/c.gz")).mode & 0o077, 0);

  rmSync(root, { recursive: true });
  await assert.rejects(objects.put("a/b", new Uint8Array(1)), ArchiveFailure);
  await assert.rejects(listKeys(objects, "a/"), ArchiveFailure);
  assert.equal(existsSync(root), false, "a missing volume is not replaced by a local directory");
});

test("if the archive directory cannot be created or written, the error says why", async (t) => {
  const root = mkdtempSync(join(tmpdir(), "bazaar-test-"));
  t.after(() => rmSync(root, { recursive: true }));
  chmodSync(root, 0o555);
  const code = `const missing = new DirectoryObjects("shop");
    for (const call of [() => missing.folders(), () => missing.put("a/b", ""), () => new DirectoryObjects(".").put("a/b", "")])
      await call().catch(({ reason, message }) => console.log(reason, message));`;
  assert.match(
    await runUnprivileged(new URL("./directory-objects.ts", import.meta.url), root, code),
    /^(missing shop does not exist, and \. is read-only \(EACCES\).*\n){2}forbidden EACCES: permission denied/,
  );
});

test("a bucket's URL is derived from the s3:// location and the AWS environment variables", () => {
  const place = (location: string, more = {}) => {
    const { url, prefix } = parseBucket(location, { ...accessKeyVariables, ...more });
    return `${url} ${prefix}`;
  };
  assert.equal(place("s3://shop"), "https://shop.s3.us-east-1.amazonaws.com/ ");
  assert.equal(
    place("s3://a.b/c/d/", { AWS_REGION: "eu-west-1" }),
    "https://s3.eu-west-1.amazonaws.com/a.b/ c/d/",
  );
  assert.equal(
    place("s3://shop/x", { AWS_ENDPOINT_URL: "http://s3.example:9/" }),
    "http://s3.example:9/shop/ x/",
  );
  for (const host of [
    "cn-north-1.amazonaws.com.cn",
    "eusc-de-east-1.amazonaws.eu",
    "us-gov-west-1.amazonaws.com",
    "us-isob-east-1.sc2s.sgov.gov",
  ])
    assert.equal(place("s3://shop", { AWS_REGION: host.split(".")[0] }), `https://shop.s3.${host}/ `);
  const styled = (style: string, endpoint: string) =>
    place("s3://shop", { AWS_S3_ADDRESSING_STYLE: style, AWS_ENDPOINT_URL: endpoint });
  assert.equal(styled("virtual", "https://s3.example:9"), "https://shop.s3.example:9/ ");
  assert.equal(styled("path", ""), "https://s3.us-east-1.amazonaws.com/shop/ ");
  assert.throws(() => styled("virtual", "http://127.0.0.1"), /needs a host name/);
  assert.throws(() => styled("host", ""), /must be auto, path or virtual/);
  for (const wrong of ["s3://", "s3://shop/../x", "s3://shop/a b", "gs://shop", "s3://id:hidden@shop"])
    assert.throws(() => place(wrong), /^(?!.*hidden).*must be a directory or s3:/, wrong);
  assert.throws(() => parseBucket("s3://shop", {}), /needs AWS_ACCESS_KEY_ID/);
  assert.throws(() => place("s3://shop", { AWS_ENDPOINT_URL: "s3.example" }), /AWS_ENDPOINT_URL must/);
});

test("the S3 client handles throttling, empty listing pages, non-S3 replies and redirects to another region", async (t) => {
  const page = (inner: string) => [200, `<ListBucketResult>${inner}</ListBucketResult>`] as const;
  const answers = [
    [503, "<Error><Code>SlowDown</Code></Error>"] as const,
    page("<IsTruncated>true</IsTruncated><NextContinuationToken>a&amp;b+=</NextContinuationToken>"),
    page("<IsTruncated>false</IsTruncated><Contents><Key>x/log/1</Key></Contents>"),
    [200, "<html>Welcome</html>"] as const,
    [301, "<Error><Code>PermanentRedirect</Code><Message>Elsewhere</Message></Error>"] as const,
  ];
  const tokens: (string | null)[] = [];
  const server = createServer((request, response) => {
    tokens.push(new URLSearchParams(request.url?.split("?")[1]).get("continuation-token"));
    const [status, body] = answers.shift() ?? [500, ""];
    response.writeHead(status, { "x-amz-bucket-region": "eu-north-1", connection: "close" }).end(body);
  });
  await new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening));
  t.after(() => server.close());
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const objects = openArchive(
    "s3://shop/x",
    { ...accessKeyVariables, AWS_ENDPOINT_URL: endpoint },
    restoreRetries,
  );
  assert.deepEqual(await listKeys(objects, "log/"), ["log/1"]);
  assert.deepEqual(tokens, [null, null, "a&b+="]);
  await assert.rejects(listKeys(objects, "log/"), /did not return a valid S3 object listing/);
  await assert.rejects(objects.get("log/1"), /301 PermanentRedirect: Elsewhere; set AWS_REGION=eu-north-1/);
});
