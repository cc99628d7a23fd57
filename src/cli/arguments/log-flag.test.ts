import assert from "node:assert/strict";
import { test } from "node:test";
import { logFlag } from "./log-flag.ts";

test("a libpq keyword/value connection string is refused without showing its password", () => {
  assert.throws(
    () => logFlag("").parse("log", "host=db user=shop password=secret"),
    ({ message }: Error) => message.includes("postgres://") && !message.includes("secret"),
  );
});

test("etcd beyond loopback gets a password without TLS only if the address asks for that", () => {
  const parse = (address: string) => logFlag("").parse("log", `etcd://${address}`);
  for (const hosts of ["10.0.0.1", "127.0.0.1,etcd-2/shop?compaction=external"])
    assert.throws(
      () => parse(`shop:secret@${hosts}`),
      /^(?!.*secret).*password over the network unencrypted/,
    );
  for (const hosts of ["127.0.0.1,localhost,[::1]", "10.0.0.1?tls=yes", "10.0.0.1?ca=x", "10.0.0.1?tls=no"])
    assert.equal(parse(`shop:secret@${hosts}`).engine, "etcd");
  assert.equal(parse("10.0.0.1").engine, "etcd");
});
