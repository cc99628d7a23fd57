/** Starts Debian's nginx or Caddy for one test, in a temporary directory. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { collectOutput, hasExited, waitForExit } from "../../lab/harness/processes.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { findProgram } from "../../scripts/debian-tools.ts";
import { present } from "../../src/lib/assert.ts";
import { registerCleanup, temporaryDirectory } from "./market.test-support.ts";

export type ProxyName = "nginx" | "caddy";

const nginxTempPathDirectives = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
  (use) => `${use}_temp_path ${use};`,
);

/**
 * For each proxy: its command-line arguments, and a function that builds a complete configuration file around a site's
 * configuration. Caddy's admin port and automatic certificates are disabled.
 */
const proxyLaunchers = {
  nginx: {
    words: ["-p", ".", "-c", "config", "-e", "stderr"],
    config: (site: string) =>
      `daemon off; master_process off; pid nginx.pid; events {}\nhttp { access_log off; ${nginxTempPathDirectives.join(" ")}\n${site}\n}`,
  },
  caddy: {
    words: ["run", "--adapter", "caddyfile", "--config", "config"],
    config: (site: string) => `{\nadmin off\nauto_https off\ngrace_period 1s\n}\n${site}`,
  },
};

/** Returns the reason to skip tests of this proxy, or `false` if it is installed. */
export const skipWithoutProxy = (name: ProxyName): string | false =>
  findProgram(name) === undefined && `${name} is not installed`;

/** Starts the proxy with the configuration `site`, which must listen on 127.0.0.1:`port`. Resolves once it does. */
export async function startProxy(t: TestContext, name: ProxyName, port: number, site: string): Promise<void> {
  const cwd = temporaryDirectory(t);
  const { words, config } = proxyLaunchers[name];
  writeFileSync(join(cwd, "config"), config(site));
  const child = spawn(present(findProgram(name), name), words, { cwd, env: { HOME: cwd } });
  const [said, ended] = [collectOutput(child), waitForExit(child)];
  registerCleanup(t, () => child.kill() && ended);
  await eventually(`${name} to listen`, async () => {
    assert.ok(!hasExited(child), said.stderr);
    const socket = connect(port, "127.0.0.1");
    return await once(socket, "connect").then(
      () => socket.destroy(),
      () => undefined,
    );
  });
}
