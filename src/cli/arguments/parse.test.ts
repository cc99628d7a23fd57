import assert from "node:assert/strict";
import { test } from "node:test";
import { featureSettings, featureSubcommands } from "../../app/operation.ts";
import { CommandFailure } from "../../lib/command-line/command-failure.ts";
import { editDistance, nearest } from "../../lib/nearest.ts";
import { defaultSegmentBytes } from "../../replication/wal/segments.ts";
import { loadProgram } from "../subcommand-program.ts";
import { subcommandGroups, upFlagGroups } from "./help-groups.ts";
import { helpText } from "./help-text.ts";
import { parseCommandLine } from "./parse.ts";
import { resolveFlags } from "./settings.ts";
import { subcommands } from "./subcommand-table.ts";

async function parse(words: readonly string[]) {
  const parsed = parseCommandLine(words);
  assert.ok(parsed.kind === "run");
  return { ...parsed, ...(await resolveFlags(parsed, {})) };
}

async function refusalMessage(...words: string[]): Promise<string> {
  try {
    await parse(words);
  } catch (error) {
    assert.ok(error instanceof CommandFailure);
    assert.equal(error.exitCode, 2);
    return [error.message, ...error.advice].join("\n");
  }
  return assert.fail(`${words.join(" ")} was accepted`);
}

test("flag values are parsed into their declared types, and omitted flags get their defaults", async () => {
  const parsed = await parse(["up", "--port", "9000", "--market=toys"]);
  assert.deepEqual(parsed.flags, {
    market: "toys",
    dialect: undefined,
    addresses: undefined,
    port: 9_000,
    host: "127.0.0.1",
    "tls-cert": undefined,
    "tls-key": undefined,
    "keep-alive": 65,
    "allow-origin": [],
    "guard-sells": false,
    standalone: false,
    exact: false,
    "warm-up": false,
    office: false,
    "no-token": false,
    "allow-private-webhooks": false,
    "longest-hold": undefined,
    "units-per-hold": undefined,
    "offer-seconds": undefined,
    access: undefined,
    "min-access": undefined,
    "card-refunds": undefined,
    "trust-proxy": [],
    orders: undefined,
    log: { engine: "embedded" },
    frontends: 1,
    catalogs: 2,
    cache: undefined,
    "host-name": undefined,
    "host-address": undefined,
    "host-ports": undefined,
    join: undefined,
    "create-on": undefined,
    console: undefined,
    control: false,
    lab: false,
    print: "text",
    protocol: undefined,
    "log-level": "info",
    "access-log": false,
    "access-log-customers": false,
    "log-keep": 256,
    "log-segment": 64,
    archive: undefined,
    "archive-keep": 7,
    "auto-restore": false,
    "ignore-archived": [],
    data: "data",
  });
});

test("a flag that may be repeated collects all its values in a list", async () => {
  const parsed = await parse(["up", "--allow-origin", "https://a.example", "--allow-origin=*"]);
  assert.deepEqual(parsed.flags["allow-origin"], ["https://a.example", "*"]);
  assert.match(await refusalMessage("up", "--allow-origin="), /--allow-origin must not be empty/);
});

test("the cache size may be 0, and log sizes may be fractions of a mebibyte", async () => {
  const parsed = await parse(["up", "--cache", "off", "--log-keep", "0.5", "--log-segment=0.0625"]);
  const { cache, "log-keep": kept, "log-segment": segment } = parsed.flags;
  assert.deepEqual([cache, kept, segment], [0, 0.5, 0.0625]);
  assert.match(
    helpText("up").replace(/\n {3,}/g, " "),
    /--cache N\|off .* \(default: as many as fit into 64 MiB\)/,
  );
});

test("the default of --log-segment equals the write-ahead log's default segment size", () => {
  assert.equal(Number(subcommands.up?.flags["log-segment"]?.default) * 1024 * 1024, defaultSegmentBytes);
});

test("operands and flags may appear in any order on the command line", async () => {
  const parsed = await parse(["kill", "--stay-down", "order-3", "--data", "x"]);
  assert.deepEqual(parsed.operands, ["order-3"]);
  assert.deepEqual(parsed.flags, { "stay-down": true, "real-shop": false, data: "x" });
});

test("a flag with a missing, empty, repeated or out-of-range value is refused", async () => {
  assert.match(await refusalMessage("up", "--port"), /--port needs a value/);
  assert.match(await refusalMessage("up", "--port", "--host", "x"), /--port needs a value/);
  assert.match(await refusalMessage("up", "--data="), /--data must not be empty/);
  assert.match(await refusalMessage("up", "--port", "1.5"), /integer/);
  assert.match(await refusalMessage("up", "--port", "-1"), /from 0 to 65535/);
  assert.match(await refusalMessage("shop", "--p", "2"), /from 0 to 1/);
  assert.match(await refusalMessage("up", "--port", "1", "--port", "2"), /given twice/);
  assert.match(await refusalMessage("status", "--json=yes"), /takes no value/);
  assert.match(
    await refusalMessage("up", "--frontends", "0"),
    /--frontends must be an integer from 1 to 8, not "0"/,
  );
  assert.match(await refusalMessage("up", "--catalogs", "9"), /from 0 to 8/);
  assert.match(await refusalMessage("up", "--cache", "on"), /an integer from 0 to 100000, or off, not "on"/);
  assert.match(
    await refusalMessage("up", "--log", "127.0.0.1:2379"),
    /--log must begin with etcd:\/\/ or postgres:\/\//,
  );
  assert.match(
    await refusalMessage("up", "--log-segment", "0.05"),
    /--log-segment must be a number from 0.0625/,
  );
});

test("a misspelt subcommand, flag or choice is refused with a suggestion", async () => {
  assert.match(await refusalMessage("strat"), /Did you mean `start`\?/);
  assert.match(await refusalMessage("up", "--ordres", "1"), /Did you mean --orders\?/);
  assert.match(await refusalMessage("shop", "--sides", "byu"), /Did you mean --sides buy\?/);
  assert.doesNotMatch(await refusalMessage("zzzzzz"), /Did you mean/);
  assert.doesNotMatch(await refusalMessage("up", "--orders", "4"), /Did you mean/);
});

test("properties of Object.prototype are not mistaken for subcommands or flags", async () => {
  assert.match(await refusalMessage("constructor"), /no subcommand/);
  assert.match(await refusalMessage("up", "--constructor"), /no flag/);
});

test("`help` lists every subcommand but the internal ones, and every flag of a subcommand", () => {
  const overview = helpText(undefined);
  for (const [name, spec] of Object.entries(subcommands)) {
    assert.equal(new RegExp(`^  ${name}\\s`, "m").test(overview), spec.internal !== true, name);
    const help = helpText(name);
    for (const flag of Object.keys(spec.flags)) assert.ok(help.includes(`--${flag}`), `${name} --${flag}`);
  }
  assert.deepEqual(parseCommandLine(["up", "--help"]), { kind: "help", subcommand: "up" });
  assert.deepEqual(parseCommandLine([]), { kind: "help", subcommand: undefined });
});

test("every subcommand and setting that a feature declares is registered in the CLI under a unique name", () => {
  for (const subcommand of featureSubcommands)
    assert.equal(subcommands[subcommand.name], subcommand, subcommand.name);
  for (const setting of featureSettings)
    assert.equal(subcommands.up?.flags[setting.flag], setting, setting.flag);
  assert.equal(new Set(featureSettings.map(({ name }) => name)).size, featureSettings.length);
});

test("every subcommand is implemented, either as a request to the supervisor or as a module with a `run` function", async () => {
  for (const [name, { request }] of Object.entries(subcommands))
    assert.equal(typeof (request ?? (await loadProgram(name)).run), "function", name);
});

test("the edit distance counts swapping two adjacent characters as one edit", () => {
  assert.equal(editDistance("status", "status"), 0);
  assert.equal(editDistance("statsu", "status"), 1);
  assert.equal(editDistance("", "up"), 2);
  assert.equal(nearest("wacth", ["watch", "check"]), "watch");
});

test("the help groups every subcommand and every flag of `up` by purpose, the everyday ones first", () => {
  for (const [help, groups, start] of [
    [helpText(undefined), subcommandGroups, /\n {4}bazaar init .*\n\nEveryday:\n {2}init DIR /s],
    [helpText("up"), upFlagGroups, /\n {4}bazaar up .*\n\nEveryday:\n {2}--config FILE /],
  ] as const) {
    assert.match(help, start);
    const shown = Array.from(help.matchAll(/^ {2}(?:--)?([\w-]+)/gm), ([, name]) => name);
    assert.deepEqual(shown, Object.values(groups).join(" ").split(" "));
  }
});

test("every help fits the terminal, and keeps all its words", () => {
  const widths = [
    [60, 60],
    [73, 73],
    [undefined, 80],
    [0, 80],
    [300, 100],
  ] as const;
  for (const [columns, width] of widths) {
    for (const name of [undefined, ...Object.keys(subcommands)])
      for (const line of helpText(name, columns).split("\n"))
        assert.ok(line.length <= width || (width < 80 && !line.trim().includes(" ")), `${width}: ${line}`);
    for (const [name, { summary, flags, notes = [] }] of Object.entries(subcommands)) {
      const unwrapped = helpText(name, columns).replace(/\n */g, " ");
      for (const text of [summary, ...notes, ...Object.values(flags).map(({ help }) => help)])
        assert.ok(unwrapped.includes(text), text);
    }
  }
});
