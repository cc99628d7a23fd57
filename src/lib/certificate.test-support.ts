/** Certificates for tests of TLS. */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";

export const skipWithoutOpenssl =
  spawnSync("openssl", ["version"]).status !== 0 && "openssl is not installed";

/**
 * Creates a self-signed certificate for the host `name`, and returns the paths of its files. They are removed after the
 * test.
 */
export function makeCertificate(
  t: TestContext,
  name = "localhost",
  days = 30,
): { readonly cert: string; readonly key: string } {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-certificate-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const [cert, key] = [join(directory, "cert.pem"), join(directory, "key.pem")];
  const request = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
  const names = ["-subj", `/CN=${name}`, "-addext", `subjectAltName=DNS:${name}`];
  execFileSync("openssl", [...request, "-days", `${days}`, "-keyout", key, "-out", cert, ...names], {
    stdio: "ignore",
  });
  return { cert, key };
}
