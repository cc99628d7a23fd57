/**
 * Draws faults for a shop that is set up as the manual says, with real processes and disks. After each fault the operator
 * does only what `doctor` or `up` prints. Then comes the next fault, for which that advice should have prepared the shop.
 */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { call, dataOf } from "../../lab/harness/http.ts";
import { bazaarScriptPath, waitForExit } from "../../lab/harness/processes.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { ResizableDisk } from "../../lab/torture/resizable-disk.ts";
import type { DoctorReport } from "../../src/cli/diagnosis/doctor-checks.ts";
import { present } from "../../src/lib/assert.ts";
import { seededRandom } from "../../src/lib/random.ts";
import { askStatus } from "../../src/processes/supervisor/control/control-client.ts";
import { currentDataDirectory } from "../../src/processes/supervisor/data-directory/successor.ts";
import { requestCopy } from "../../src/storage/archive/shipping/copy-request.ts";
import { openArchiveNotes } from "../../src/storage/archive/shipping/local-notes.ts";
import { registerCleanup } from "../processes/market.test-support.ts";
import { Terminal } from "../processes/terminal.test-support.ts";

type Finding = DoctorReport["findings"][number];

const waitMs = 90_000;
/** Each run of `doctor` is a process, which would slow the market that it waits for. */
const doctorPauseMs = 750;
/** Room for a few segments of the log. A full copy of the shop's items needs more than twice as much. */
const roomForLogBytes = 96 * 1024;
const usualFlags = "--config bazaar.json --standalone --port 0 --console off";
/** The findings that the faults cause. Others depend on the machine, such as those about latency and open files. */
const concernedFindings = /archive|next start|space|full/i;

class Shop {
  readonly terminal = new Terminal("empty");
  readonly disks = { data: new ResizableDisk(2_048), archive: new ResizableDisk(2_048) };
  readonly token = randomBytes(24).toString("hex");
  folder = join(this.terminal.directory, "shop");
  url = "";
  sold = 0;
  #exited: Promise<unknown> | undefined;

  get data(): string {
    return currentDataDirectory(join(this.folder, "data"));
  }

  /** Runs `init`. The data and the archive keep their relative paths, which are links to two disks. */
  async create(): Promise<void> {
    mkdirSync(this.folder);
    await this.run("bazaar init . --name Shop --currency EUR </dev/null");
    for (const [name, { path }] of Object.entries(this.disks)) symlinkSync(path, join(this.folder, name));
    const items = Array.from({ length: 4_000 }, (_, i) => ({
      ...{ name: `item-${i}`, price: 1, quantity: 1_000 },
      title: randomBytes(60).toString("base64url"),
    }));
    const file = join(this.folder, "market.json");
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, "utf8")), items }));
    writeFileSync(join(this.folder, "token"), this.token);
  }

  /** Resolves to all that a command line prints in `folder`. */
  async run(line: string, folder = this.folder): Promise<string> {
    const { stdout, stderr } = await this.#finish(line, folder);
    return stdout + stderr;
  }

  /** Resolves to the standard output of a command for the running shop. It gets a flag only if it asks for one. */
  async ask(line: string): Promise<string> {
    const { stdout, stderr } = await this.#finish(line, this.folder);
    const flag = /is running in .* add (--data \S+)\.$/m.exec(stderr)?.[1];
    if (flag === undefined) return stdout;
    assert.doesNotMatch(stderr, /bazaar up|move it away/);
    return (await this.#finish(`${line} ${flag}`, this.folder)).stdout;
  }

  /** Resolves to the output of `up`, once the market takes orders and its archive can be restored. */
  async start(): Promise<string> {
    const { child, said } = this.#spawn(`BAZAAR_TOKEN_FILE=token bazaar up ${usualFlags}`, this.folder);
    this.#exited = waitForExit(child);
    const readUrl = (): string | undefined => {
      assert.equal(child.exitCode, null, said.stdout + said.stderr);
      return /^ready in .*: (http:\S+)/m.exec(said.stdout)?.[1];
    };
    this.url = await eventually("the start", readUrl, waitMs);
    await this.untilArchived();
    return said.stdout + said.stderr;
  }

  async stop(): Promise<void> {
    await this.ask("bazaar down");
    await this.#exited;
  }

  async sell(): Promise<void> {
    const body = { name: "item-0", quantity: 1 };
    assert.equal(dataOf(await call(`${this.url}/orders`, { body, token: this.token })).number, this.sold++);
  }

  async untilArchived(): Promise<void> {
    const isArchived = async (): Promise<boolean> =>
      (await askStatus(this.data)).processes.some(
        ({ archive }) => archive?.isRestorable && archive.lagMs === 0,
      );
    await eventually("the archive to have every order", isArchived, waitMs);
  }

  /** Runs `doctor` until the findings that faults cause satisfy `isExpected`. */
  async findings(
    what: string,
    isExpected: (found: readonly Finding[]) => boolean,
  ): Promise<readonly Finding[]> {
    let found: readonly Finding[] = [];
    const ask = async (): Promise<boolean> => {
      const report: DoctorReport = JSON.parse(await this.ask("bazaar doctor --json"));
      found = report.findings.filter(({ title }) => concernedFindings.test(title));
      if (isExpected(found)) return true;
      await sleep(doctorPauseMs);
      return false;
    };
    await eventually(what, ask, waitMs).catch((cause: unknown) => {
      throw new Error(`Expected ${what}, but doctor says ${JSON.stringify(found)}`, { cause });
    });
    return found;
  }

  async finding(title: string): Promise<Finding> {
    const has = (each: Finding): boolean => each.title === title;
    return present((await this.findings(title, (found) => found.some(has))).find(has), title);
  }

  /** Does what a finding advises. `undoEdit` is how the operator repairs a file that the advice refers to. */
  async follow({ topic, advice = "" }: Finding, undoEdit?: () => void): Promise<void> {
    const named = /, set "data" in that file to (".*")\.$/.exec(advice)?.[1];
    if (named !== undefined) this.editSettings(/"data": ".*"/, `"data": ${named}`);
    else if (/^(Give it more space|Enlarge the disk)/.test(advice))
      this.disks[topic === "archive" ? "archive" : "data"].free();
    else if (/^Repair the file|undo the changes/.test(advice)) present(undoEdit, "an edit")();
    else assert.fail(`The operator cannot follow: ${advice}`);
    for (const command of advice.match(/(?<=`)bazaar [^`]+/g) ?? [])
      await this.terminal.run(this.#inFolder(command, this.folder), waitMs);
    await this.findings("no finding", (found) => found.length === 0);
  }

  editSettings(from: RegExp, to: string): void {
    const file = join(this.folder, "bazaar.json");
    writeFileSync(file, readFileSync(file, "utf8").replace(from, to));
  }

  async #finish(line: string, folder: string) {
    const { child, said } = this.#spawn(line, folder);
    await new Promise((resolve) => child.once("close", resolve));
    return said;
  }

  #spawn(line: string, folder: string) {
    return this.terminal.spawnCommand(this.#inFolder(line, folder));
  }

  #inFolder(line: string, folder: string): string {
    return `cd '${folder}'; ${line.replace("bazaar ", `'${process.execPath}' '${bazaarScriptPath}' `)}`;
  }
}

async function fillDisk(shop: Shop, disk: keyof Shop["disks"], title: string): Promise<void> {
  shop.disks[disk].fill(64 * 2 ** 20);
  await shop.follow(await shop.finding(title));
}

async function spoilFile(
  shop: Shop,
  name: string,
  title: string,
  spoil: (path: string) => void,
): Promise<void> {
  const path = join(shop.folder, name);
  const before = readFileSync(path);
  spoil(path);
  await shop.follow(await shop.finding(title), () => writeFileSync(path, before));
}

const faults: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
  "the data's disk is nearly full": (shop) =>
    fillDisk(shop, "data", "The disk of this host is running out of space"),
  "the archive's disk is nearly full": (shop) =>
    fillDisk(shop, "archive", "The archive's disk is running out of space"),
  async "the data's disk is full"(shop) {
    shop.disks.data.fill(0);
    await shop.follow(await shop.finding("The disk of this host is running out of space"));
  },
  async "the archive's disk is full"(shop) {
    // During a write, `fill` may leave enough space for the next order.
    await shop.untilArchived();
    shop.disks.archive.fill(0);
    await shop.sell();
    await shop.follow(await shop.finding("The archive is not written"));
  },
  async "the archive's disk has room for the log only"(shop) {
    shop.disks.archive.fill(roomForLogBytes);
    // This stands in for the day that passes until a copy is due.
    await requestCopy(openArchiveNotes(shop.data));
    await shop.sell();
    await shop.untilArchived();
    const finding = await shop.finding("The archive gets the log, but no full copy");
    assert.match(finding.meaning, /It can still be restored/);
    assert.match(await shop.run("bazaar restore archive --check"), new RegExp(`\\b${shop.sold} orders`));
    await shop.follow(finding);
  },
  async "the folder is moved"(shop) {
    await shop.stop();
    renameSync(shop.folder, `${shop.folder}-moved`);
    shop.folder = `${shop.folder}-moved`;
    assert.doesNotMatch(await shop.start(), /previous archive|lacks/);
    await shop.findings("no finding", (found) => found.length === 0);
  },
  async "an old copy of the folder is started"(shop) {
    const copy = join(shop.terminal.directory, "copy");
    await shop.stop();
    mkdirSync(copy);
    for (const name of readdirSync(shop.folder))
      cpSync(join(shop.folder, name), join(copy, name), { recursive: true, dereference: true });
    await shop.start();
    await shop.sell();
    await shop.untilArchived();
    // If the copy starts after all, the time limit ends it.
    assert.match(await shop.run(`timeout 60 bazaar up ${usualFlags}`, copy), /is a copy of .*--staging/s);
    rmSync(copy, { recursive: true });
  },
  "the settings file gets a typo": (shop) =>
    spoilFile(shop, "bazaar.json", "The next start would fail", () =>
      shop.editSettings(/"archive":/, '"archiv":'),
    ),
  "the settings file loses the archive": (shop) =>
    spoilFile(shop, "bazaar.json", "The next start would use other settings", () =>
      shop.editSettings(/"archive":.*/, ""),
    ),
  "the settings file names other data": (shop) =>
    spoilFile(shop, "bazaar.json", "The next start would use other data", () =>
      shop.editSettings(/"data": ".*"/, '"data": "new"'),
    ),
  "the market file is edited": (shop) =>
    spoilFile(shop, "market.json", "The next start would fail", (path) =>
      writeFileSync(path, readFileSync(path, "utf8").replace("item-1", "renamed")),
    ),
  "the token's file is deleted": (shop) => spoilFile(shop, "token", "The next start would fail", rmSync),
};

/** Loses the data's disk, and gets the shop back by the advice of `up` and `recover`. */
async function loseData(shop: Shop): Promise<void> {
  await shop.untilArchived();
  await shop.stop();
  for (const name of readdirSync(shop.disks.data.path))
    rmSync(join(shop.disks.data.path, name), { recursive: true });
  const refusal = await shop.run(`timeout 60 bazaar up ${usualFlags}`);
  const recover = `${present(/`(bazaar recover)` with the settings of `up`/.exec(refusal)?.[1], refusal)} ${usualFlags}`;
  const choices = await shop.run(recover);
  const choice = present(/--choose restore\S+/.exec(choices)?.[0], choices);
  assert.match(
    await shop.run(`${recover} ${choice} --quiet-for 0`),
    /Start the market with its usual settings/,
  );
  await shop.start();
}

/** Causes every fault once, in a drawn order, with a restart after some. The last fault needs the archive to have every order. */
export async function runAdviceHistory(t: TestContext, seed: number): Promise<void> {
  const [random, shop] = [seededRandom(seed), new Shop()];
  registerCleanup(t, async () => {
    await shop.stop();
    shop.terminal.close();
    for (const disk of Object.values(shop.disks)) await disk.unmount();
  });
  await shop.create();
  await shop.start();
  await shop.sell();
  const drawn = Object.entries(faults).map(([name, cause]) => ({ name, cause, rank: random() }));
  for (const { name, cause } of drawn.toSorted((a, b) => a.rank - b.rank)) {
    t.diagnostic(name);
    await cause(shop);
    if (random() < 0.25) {
      await shop.stop();
      await shop.start();
    }
    await shop.sell();
  }
  await loseData(shop);
  const { quantity } = dataOf(await call(`${shop.url}/items/item-0`, { token: shop.token }));
  assert.equal(quantity, 1_000 - shop.sold);
}
