/**
 * Runs Bazaar's image in Podman for tests. All containers share this machine's network, so each gets its own public
 * port.
 */
import { randomBytes } from "node:crypto";
import { chmodSync, chownSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { TestContext } from "node:test";
import { eventually } from "../../lab/harness/wait.ts";
import { makeCertificate } from "../../src/lib/certificate.test-support.ts";
import { choosePort } from "../../src/lib/net/choose-port.test-support.ts";
import type { ClusterStatus } from "../../src/protocol/process.ts";
import { shopHostname } from "../processes/https.test-support.ts";
import { registerCleanup } from "../processes/market.test-support.ts";
import { podman, podmanFlags, runForOutput, succeeds, ulimitFlags } from "./podman.ts";

export const testImageTag = "localhost/bazaar-test";

/** How long the container tests wait for a condition. It is generous, to allow for a busy machine. */
export const containerTimeoutMs = 90_000;

export interface ContainerSpec {
  /** The flags for `podman run`. */
  readonly flags: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** The command-line arguments for the container, which follow the image's name in `podman run`. */
  readonly words: readonly string[];
}

export const uniqueName = (name: string): string => `bazaar-test-${randomBytes(4).toString("hex")}-${name}`;

/** Writes a secret file, owned by root and readable by the group (1000) that the container runs as. */
export function writeSecret(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  chownSync(path, 0, 1_000);
  chmodSync(path, 0o440);
}

/**
 * Writes a self-signed TLS certificate for `shopHostname` and its private key to the two paths. Returns the certificate.
 */
export function writeCertificate(t: TestContext, certPath: string, keyPath: string): string {
  const { cert, key } = makeCertificate(t, shopHostname);
  writeSecret(keyPath, readFileSync(key, "utf8"));
  copyFileSync(cert, certPath);
  return readFileSync(cert, "utf8");
}

function runArguments({ flags, environment, words }: ContainerSpec): readonly string[] {
  const variables = Object.entries(environment).map(([name, value]) => `--env=${name}=${value}`);
  // By default Podman would make /run, /tmp and /var/tmp writable.
  const common = ["--network=host", "--pull=never", "--read-only-tmpfs=false", ...ulimitFlags];
  return [...common, ...flags, ...variables, testImageTag, ...words];
}

/** Runs a container until it exits, and returns its output. Rejects if the exit code is not 0. */
export const runToCompletion = (spec: ContainerSpec): Promise<string> =>
  podman("run", "--rm", ...runArguments(spec));

export class Container {
  readonly name = uniqueName("host");
  readonly port: number;

  private constructor(port: number) {
    this.port = port;
  }

  /** Starts a container in the background. It is removed after the test, and its output is shown if the test failed. */
  static async start(t: TestContext, spec: ContainerSpec): Promise<Container> {
    const container = new Container(await choosePort());
    const environment = { ...spec.environment, BAZAAR_PORT: `${container.port}` };
    registerCleanup(t, async () => {
      if (!(await succeeds(podman("container", "exists", container.name)))) return;
      // The test runner prints this output only if the test file fails.
      console.error(`${container.name}:\n${(await container.logs()).split("\n").slice(-25).join("\n")}`);
      await container.remove();
    });
    await podman("run", "--detach", "--name", container.name, ...runArguments({ ...spec, environment }));
    return container;
  }

  exec(...words: readonly string[]): Promise<string> {
    return podman("exec", this.name, ...words);
  }

  async status(): Promise<ClusterStatus> {
    return JSON.parse(await this.exec("bazaar", "status", "--json"));
  }

  async marketId(): Promise<string> {
    return JSON.parse(await this.exec("sh", "-c", 'cat "$BAZAAR_DATA/cluster.json"')).cluster;
  }

  /** Runs the image's health check. */
  isHealthy(): Promise<boolean> {
    return succeeds(podman("healthcheck", "run", this.name));
  }

  async waitUntilHealthy(): Promise<void> {
    await eventually(`${this.name} is healthy`, () => this.isHealthy(), containerTimeoutMs);
  }

  /** Returns everything that the container has written to standard output and standard error. */
  logs(): Promise<string> {
    return runForOutput("sh", ["-c", 'podman "$@" 2>&1', "sh", ...podmanFlags, "logs", this.name]);
  }

  async exitCode(): Promise<number> {
    return Number(await podman("wait", this.name));
  }

  /** Sends SIGTERM, and SIGKILL after `seconds`. Resolves to the exit code. */
  async stop(seconds: number): Promise<number> {
    await podman("stop", `--time=${seconds}`, this.name);
    return await this.exitCode();
  }

  /** Removes the container, killing it if necessary. Named volumes stay. */
  async remove(): Promise<void> {
    await podman("rm", "--force", "--time=0", "--volumes", this.name);
  }
}

/** Waits until `host` reports `count` running order replicas, all with the same number of orders. */
export async function waitUntilReplicasAgree(host: Container, count: number): Promise<void> {
  const agree = async (): Promise<boolean> => {
    const replicas = (await host.status()).processes.filter(({ role, up }) => role === "order" && up);
    const isSettled = replicas.every(({ state }) => state === "leader" || state === "follower");
    return replicas.length === count && isSettled && new Set(replicas.map(({ orders }) => orders)).size === 1;
  };
  await eventually(`${count} replicas agree`, agree, containerTimeoutMs);
}

/** Waits until the host's archive contains exactly `orders` orders, according to `bazaar restore --check`. */
export async function waitUntilArchived(host: Container, orders: number): Promise<void> {
  const check = (): Promise<string> =>
    host.exec("sh", "-c", 'bazaar restore "$BAZAAR_ARCHIVE" --check').catch(() => "");
  await eventually(
    "the archive has all orders",
    async () => (await check()).includes(` ${orders} orders`),
    containerTimeoutMs,
  );
}
