import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { copyFileSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { makeCertificate, skipWithoutOpenssl as skip } from "../../../lib/certificate.test-support.ts";
import { dayMs } from "../../../lib/iso-time.ts";
import { until } from "../../../replication/external/port/driver.test-support.ts";
import { CertificateFiles } from "./certificate-files.ts";

const textOf = (path: string): string => readFileSync(path, "utf8");

test("an unusable certificate or key file is refused with a message that names its flag and the problem", {
  skip,
}, async (t) => {
  const [good, other] = [makeCertificate(t), makeCertificate(t)];
  const file = (name: string, content: string | Buffer): string => {
    const path = join(dirname(good.cert), name);
    writeFileSync(path, content);
    return path;
  };
  const { privateKey } = generateKeyPairSync("ed25519");
  const pem = { type: "pkcs8", format: "pem" } as const;
  const locked = privateKey.export({ ...pem, cipher: "aes-128-cbc", passphrase: "sesame" });
  const [cert, key] = [textOf(good.cert), textOf(good.key)];
  for (const [paths, message] of [
    [{ cert: `${good.cert}.missing` }, /--tls-cert \S+ cannot be read: ENOENT/],
    [{ key: dirname(good.key) }, /--tls-key \S+ cannot be read: EISDIR/],
    [{ cert: file("empty", "") }, /--tls-cert \S+ has no certificate/],
    [{ cert: good.key, key: good.cert }, /--tls-cert \S+ has no certificate/],
    [{ cert: file("cut-chain", cert + cert.slice(0, 200)) }, /incomplete chain/],
    [{ key: file("cut-key", key.slice(0, 100)) }, /--tls-key \S+ has no private key/],
    [{ key: file("locked", locked) }, /passphrase/],
    [{ key: other.key }, /is not the key of/],
    [{ key: file("other-type", privateKey.export(pem)) }, /is not the key of/],
  ] as const)
    await assert.rejects(CertificateFiles.open({ ...good, ...paths }), message);
  const both = file("both", key + cert);
  await CertificateFiles.open({ cert: both, key: both });
});

test("a renewed certificate is reloaded whether its files are replaced by changing a symlink, by overwriting or by renaming", {
  skip,
}, async (t) => {
  const [first, linked, written, renamed] = [
    makeCertificate(t),
    makeCertificate(t),
    makeCertificate(t),
    makeCertificate(t),
  ];
  const live = join(dirname(first.cert), "live");
  symlinkSync(dirname(first.cert), live);
  const paths = { cert: join(live, "cert.pem"), key: join(live, "key.pem") };
  const expected = [first, linked, written, renamed].map(({ cert }) => textOf(cert));
  const [used, warnings]: [string[], string[]] = [[], []];
  const files = await CertificateFiles.open(paths);
  t.after(() => files.close());
  files.watch({ use: ({ cert }) => used.push(cert), warn: (message) => warnings.push(message) }, 5);

  symlinkSync(dirname(linked.cert), `${live}.new`);
  renameSync(`${live}.new`, live);
  await until(() => used.length === 2);

  writeFileSync(paths.cert, textOf(written.cert).slice(0, 200));
  await until(() => warnings.length === 1);
  copyFileSync(written.cert, paths.cert);
  await until(() => warnings.length === 2);
  copyFileSync(written.key, paths.key);
  await until(() => used.length === 3);

  rmSync(paths.key);
  await until(() => warnings.length === 3);
  renameSync(renamed.cert, paths.cert);
  renameSync(renamed.key, paths.key);
  await until(() => used.length === 4);

  assert.deepEqual(used, expected);
  assert.deepEqual(
    warnings.map((message) => /(no certificate|not the key|ENOENT).* stays in use/.exec(message)?.[1]),
    ["no certificate", "not the key", "ENOENT"],
  );
});

test("the supervisor warns when the certificate in use is about to expire or has expired, and refuses an expired replacement", {
  skip,
}, async (t) => {
  const [paths, expired, good] = [
    makeCertificate(t),
    makeCertificate(t, "a", 1),
    makeCertificate(t, "a", 90),
  ];
  const [used, warnings]: [string[], string[]] = [[], []];
  const files = await CertificateFiles.open(paths);
  t.after(() => files.close());
  t.mock.timers.enable({ apis: ["Date"], now: Date.now() + 28 * dayMs });
  const renew = ({ cert, key }: typeof paths): void => {
    copyFileSync(cert, paths.cert);
    copyFileSync(key, paths.key);
  };
  files.watch({ use: ({ cert }) => used.push(cert), warn: (message) => warnings.push(message) }, 5);
  await until(() => warnings.length === 1);
  renew(expired);
  await until(() => warnings.length === 2);
  renew(good);
  await until(() => used.length === 2);
  assert.equal(used[1], textOf(good.cert));
  t.mock.timers.tick(90 * dayMs);
  await until(() => warnings.length === 3);
  assert.match(
    warnings.join("\n"),
    /in use expires at.*\n--tls-cert \S+ expired at .* stays in use.\n.*in use expired at/,
  );
});
