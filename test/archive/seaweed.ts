/** Runs SeaweedFS on loopback as a real S3-compatible server for tests. It verifies request signatures. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { AwsClient } from "aws4fetch";
import { eventually } from "../../lab/harness/wait.ts";
import { describeMissingProgram, provideCondaProgram } from "../../scripts/conda-tools.ts";
import { choosePort } from "../../src/lib/net/choose-port.test-support.ts";
import { registerCleanup, temporaryDirectory } from "../processes/market.test-support.ts";

const seaweedProgram = provideCondaProgram("weed");
export const skipWithoutS3 = seaweedProgram === undefined && describeMissingProgram("weed");

/** Starts an S3 server with a new bucket `shop`, and points this process's AWS environment variables at it. */
export async function startS3(t: TestContext) {
  const directory = temporaryDirectory(t);
  const [accessKey, secretKey] = ["test-key", "test-secret"];
  const identity = { name: "shop", credentials: [{ accessKey, secretKey }], actions: ["Admin"] };
  writeFileSync(join(directory, "s3.json"), JSON.stringify({ identities: [identity] }));
  const port = await choosePort();
  const flags = [`-dir=${directory}`, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.volumeSizeLimitMB=64"];
  flags.push(
    "-s3",
    "-s3.config=s3.json",
    `-s3.port=${port}`,
    "-s3.port.iceberg=0",
    "-master.telemetry=false",
  );
  flags.push("-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock", "-volume.max=20");
  for (const name of ["master.port", "volume.port", "filer.port"])
    flags.push(`-${name}=${await choosePort()}`);
  for (const name of ["master", "volume", "filer", "s3"])
    flags.push(`-${name}.port.grpc=${await choosePort()}`);
  const server = spawn(seaweedProgram ?? "weed", ["server", ...flags], { cwd: directory, stdio: "ignore" });
  const exited = once(server, "exit");
  registerCleanup(t, () => server.kill("SIGKILL") && exited);
  const environment = {
    AWS_ACCESS_KEY_ID: accessKey,
    AWS_SECRET_ACCESS_KEY: secretKey,
    AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`,
  };
  const client = new AwsClient({
    accessKeyId: accessKey,
    secretAccessKey: secretKey,
    service: "s3",
    retries: 0,
  });
  const put = (path: string, body?: string): Promise<boolean> =>
    client.fetch(`${environment.AWS_ENDPOINT_URL}/${path}`, { method: "PUT", ...(body && { body }) }).then(
      ({ ok }) => ok,
      () => false,
    );
  await eventually("a bucket", () => put("shop"), 90_000);
  await eventually("a volume", () => put("shop/first", "text"), 90_000);
  Object.assign(process.env, environment);
  return { environment, server };
}
