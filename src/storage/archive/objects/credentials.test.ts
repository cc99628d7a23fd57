/**
 * Tests the S3 credentials with Amazon's real credential providers. The environment variables point those providers
 * only at servers and files that the test creates.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { setImmediate as settled } from "node:timers/promises";
import { Credentials } from "./credentials.ts";
import { openArchive, parseBucket } from "./location.ts";
import { MockS3 } from "./mock-s3.test-support.ts";

const hourMs = 3_600_000;
const roleArn = "arn:aws:iam::123456789012:role/shop";

/**
 * Starts a local fake of AWS STS and of the credential services for containers and EC2 instances. It issues the session
 * tokens `token-1`, `token-2` and so on.
 */
async function startCredentialIssuer(t: TestContext): Promise<string> {
  let issued = 0;
  const server = createServer(({ method, url = "" }, response) => {
    if (url.endsWith("/api/token") || url.endsWith("/security-credentials/")) return response.end("shop");
    const keys = {
      AccessKeyId: "id",
      SecretAccessKey: "secret",
      Expiration: new Date(Date.now() + hourMs).toISOString(),
    };
    const token = `token-${++issued}`;
    if (method === "GET") return response.end(JSON.stringify({ ...keys, Token: token }));
    const tag = (name: string, text: string): string => `<${name}>${text}</${name}>`;
    const fields = Object.entries({ ...keys, SessionToken: token }).map(([name, text]) => tag(name, text));
    const result = tag("AssumeRoleWithWebIdentityResult", tag("Credentials", fields.join("")));
    return response.end(tag("AssumeRoleWithWebIdentityResponse", result));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

type EnvironmentBuilder = (issuer: string, tokenFile: string) => Readonly<Record<string, string>>;

async function startMocksAndArchive(t: TestContext, variables: EnvironmentBuilder) {
  const [s3, issuer, original] = [await MockS3.start(), await startCredentialIssuer(t), process.env];
  const home = mkdtempSync(join(tmpdir(), "bazaar-test-"));
  t.after(() => {
    process.env = original;
    s3.close();
    rmSync(home, { recursive: true });
  });
  const [tokenFile, config] = [join(home, "token"), join(home, "config")];
  writeFileSync(tokenFile, "identity");
  writeFileSync(config, `[profile shop]\nrole_arn = ${roleArn}\nweb_identity_token_file = ${tokenFile}\n`);
  process.env = {
    HOME: home,
    AWS_CONFIG_FILE: config,
    AWS_SHARED_CREDENTIALS_FILE: join(home, "credentials"),
    AWS_ENDPOINT_URL: issuer,
    AWS_ENDPOINT_URL_S3: s3.environment.AWS_ENDPOINT_URL,
    AWS_EC2_METADATA_SERVICE_ENDPOINT: issuer,
    ...variables(issuer, tokenFile),
  };
  return { s3, objects: openArchive("s3://shop", process.env) };
}

const environmentsBySource: Readonly<Record<string, EnvironmentBuilder>> = {
  "a profile": () => ({ AWS_PROFILE: "shop" }),
  "a service account": (_, tokenFile) => ({ AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile, AWS_ROLE_ARN: roleArn }),
  "a container": (issuer) => ({ AWS_CONTAINER_CREDENTIALS_FULL_URI: issuer }),
  "an instance": () => ({ AWS_EC2_METADATA_DISABLED: "false" }),
};

for (const [name, variables] of Object.entries(environmentsBySource)) {
  test(`S3 credentials obtained from ${name} are cached, and renewed when S3 rejects them`, async (t) => {
    const { s3, objects } = await startMocksAndArchive(t, variables);
    s3.fault = () =>
      s3.requests.length === 2 ? { kind: "refused", status: 400, code: "ExpiredToken" } : undefined;
    await objects.folders();
    await objects.folders();
    assert.deepEqual(
      s3.requests.map(({ headers }) => headers["x-amz-security-token"]),
      ["token-1", "token-1", "token-2"],
    );
  });
}

test("a misspelt AWS profile or an incomplete access key is an error, and does not fall back to the EC2 instance's role", async (t) => {
  const instance = { AWS_EC2_METADATA_DISABLED: "false" };
  const { objects } = await startMocksAndArchive(t, () => ({ ...instance, AWS_PROFILE: "shpo" }));
  await assert.rejects(objects.folders(), /no credentials for S3 from AWS_PROFILE: .*shpo/);
  assert.throws(
    () => parseBucket("s3://shop", { ...instance, AWS_ACCESS_KEY_ID: "id" }),
    /AWS_SECRET_ACCESS_KEY/,
  );
});

test("S3 credentials are renewed before they expire; if renewal fails, the old ones are used until they expire", async (t) => {
  t.mock.timers.enable({ apis: ["Date"] });
  let loads = 0;
  const credentials = new Credentials({
    name: "the test",
    async load() {
      if (++loads > 2) throw new Error("down");
      return { accessKeyId: `${loads}`, secretAccessKey: "", expiration: new Date(Date.now() + hourMs) };
    },
  });
  for (const [hours, id] of [
    [0, "1"],
    [0.4, "1"],
    [0.5, "1"],
    [0.5, "2"],
    [1.4, "2"],
    [1.4, "2"],
  ] as const) {
    t.mock.timers.setTime(hours * hourMs);
    for (const keys of await Promise.all([credentials.current(), credentials.current()]))
      assert.equal(keys.accessKeyId, id);
    await settled();
  }
  assert.equal(loads, 3);
  t.mock.timers.setTime(1.5 * hourMs);
  await assert.rejects(credentials.current(), /from the test: down/);
});
