/**
 * Draws the loss of an etcd member under a selling shop. The operator knows only what `doctor` prints, and types the
 * commands of the manual's section that it names. Then another member dies, and no order may be refused for good or lost.
 */
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { bazaar } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { present } from "../../../src/lib/assert.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import { integerBetween, type Random } from "../../../src/lib/random.ts";
import { EtcdCluster } from "../../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { DisposableHosts, recoveryTimeoutMs, Shop } from "../../processes/disposable-hosts.test-support.ts";
import { registerCleanup, temporaryDirectory } from "../../processes/market.test-support.ts";

type Member = EtcdCluster["members"][number];

/** Returns the text under the heading that `advice` links to. */
function sectionNamedIn(advice: string): string {
  const [, path, anchor] = present(
    /(docs\/\S+\.md)#([\w-]+)/.exec(advice) ?? undefined,
    `a page in ${advice}`,
  );
  const sections = readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8").split(/^#+ /m);
  const isNamed = (text: string): boolean =>
    text.toLowerCase().replaceAll(" ", "-").startsWith(`${anchor}\n`);
  return present(sections.find(isNamed), `the section ${anchor}`);
}

/** Puts real members in the place of the example's `etcd-1`, `etcd-2` and the new `etcd-3`. */
function withRealMembers(section: string, members: readonly Member[], directory: string): string {
  const memberAt = (digit: string): Member => present(members[Math.min(Number(digit), 3) - 1], "a member");
  return section
    .replace(/etcd-(\d)/g, (_, digit) => memberAt(digit).name)
    .replace(/10\.0\.0\.([124]):(2379|2380)/g, (_, digit, port) => {
      const member = memberAt(digit);
      return `127.0.0.1:${port === "2379" ? member.port : member.peerPort}`;
    })
    .replaceAll("/var/lib/etcd/market", directory);
}

/** Runs an `etcdctl` command, and repeats it after the one refusal for which the manual says so. */
function etcdctl(command: string): Promise<string> {
  const attempt = (): Promise<string | undefined> =>
    promisify(execFile)("sh", ["-c", command]).then(
      ({ stdout }) => stdout,
      (error: Error) => (error.message.includes("unhealthy cluster") ? undefined : Promise.reject(error)),
    );
  return eventually(command, attempt, recoveryTimeoutMs);
}

/** Waits until `doctor` prints `expected`, and returns that part. A slow member may be reported for a moment too. */
async function untilDoctorSays(hosts: DisposableHosts, expected: RegExp): Promise<string> {
  let report = "";
  const look = async (): Promise<string | undefined> => {
    report = (await bazaar("doctor", "--data", present(hosts.running[0], "a host").data)).stdout;
    // Each run of `doctor` is a process, which would slow the market that it waits for.
    return expected.exec(report)?.[0] ?? (await sleep(750, undefined));
  };
  return eventually(`${expected}`, look, 60_000).catch(({ message }: Error) =>
    assert.fail(`${message}\n${report}`),
  );
}

export async function runLostMemberHistory(
  t: TestContext,
  random: Random,
  address: "same" | "new",
): Promise<void> {
  const etcd = await EtcdCluster.start(3);
  registerCleanup(t, () => etcd.close());
  const hosts = new DisposableHosts(t, etcd.url(), join(temporaryDirectory(t), "archive"));
  const { data } = await hosts.start(["a"]);
  const shop = await Shop.open(t, hosts, 1);
  await shop.untilMoreOrders(integerBetween(random, 1, 3));

  const lost = present(etcd.members[integerBetween(random, 0, 2)], "a member");
  const survivors = etcd.members.filter((member) => member !== lost);
  t.diagnostic(`loses ${lost.name}, and replaces it at the ${address} address`);
  await etcd.wipe(lost);
  const finding = await untilDoctorSays(hosts, /^warning +engine: Only 2 of 3 etcd members.*\n.*\n.*/m);
  const reported = present(/127\.0\.0\.1:\d+/.exec(finding)?.[0], "an address");

  const fresh =
    address === "same" ? lost : { ...lost, port: await choosePort(), peerPort: await choosePort() };
  const steps = withRealMembers(
    sectionNamedIn(finding),
    [...survivors, fresh],
    join(temporaryDirectory(t), "etcd"),
  );
  const [list = "", remove = "", add = "", start = ""] = Array.from(
    steps.matchAll(/```sh\n(.*?)```/gs),
    ([, text = ""]) => text.trim(),
  );
  const row = (await etcdctl(list)).split("\n").find((line) => line.includes(`${reported},`));
  await etcdctl(remove.replace(/\bID\b/, present(row?.split(",")[0], "the member's ID")));
  await untilDoctorSays(hosts, /^warning +engine: etcd has only two members/m);
  await etcdctl(add);
  // The cluster ends the process of `lost` when it closes.
  lost.process = spawn("sh", ["-c", `exec ${start}`], { stdio: "ignore" });
  if (address === "new") {
    await eventually(
      "the new member",
      async () => !(await etcdctl(list)).includes("unstarted"),
      recoveryTimeoutMs,
    );
    await untilDoctorSays(hosts, /^warning +engine: Only 2 of 3 etcd members/m);
    await hosts.destroy(data);
    hosts.engineUrl = present(/`--join (\S+)`/.exec(steps)?.[1], "the new --join");
    await hosts.start(["a"], undefined, data);
  }
  await untilDoctorSays(hosts, /^ok .*engine/m);
  const counts = [
    /^bazaar_engine_servers\{.*state="up".*\} 3$/m,
    /^bazaar_engine_servers_needed\{.*engine="etcd".*\} 2$/m,
  ];
  const isCounted = ({ body }: { readonly body: string }): boolean =>
    counts.every((count) => count.test(body));
  await eventually("the metrics' count", () => hosts.ask("/metrics").then(isCounted), recoveryTimeoutMs);

  await etcd.kill(present(survivors[integerBetween(random, 0, 1)], "a member"));
  await shop.untilMoreOrders(3);
  await shop.verify();
}
