/**
 * Sends a file by HTTP or on the command line, and lists the remedies that the caller is offered: the reply's data, or
 * the flags in the printed text, as a shell reads them.
 */
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { mock } from "node:test";
import { fileURLToPath } from "node:url";
import { acceptedFlags, parseCommandLine } from "../../../src/cli/arguments/parse.ts";
import { resolveFlags } from "../../../src/cli/arguments/settings.ts";
import { loadProgram } from "../../../src/cli/subcommand-program.ts";
import type { JobKind } from "../../../src/imports/findings/finding-codes.ts";
import { CommandFailure } from "../../../src/lib/command-line/command-failure.ts";
import type { Finding, Remedy } from "../../../src/ui/model/file-choices.ts";
import type { File } from "./case.ts";

export type Offer = Omit<Remedy, "label" | "input"> & { readonly input?: string };

export interface Request {
  readonly url: string;
  readonly job: JobKind;
  readonly file: File;
  readonly parameters: readonly (readonly [name: string, value: string])[];
}

export interface Reply {
  readonly isStopped: boolean;
  readonly offers: readonly Offer[];
  /** Only a reply by HTTP has them as data. */
  readonly findings?: readonly Finding[];
  /** All that the caller has received, for the message of a failure. */
  readonly shown: string;
}

export type Caller = (request: Request) => Promise<Reply>;

export const byHttp: Caller = async ({ url, job, file, parameters }) => {
  const query = new URLSearchParams(parameters.map((pair) => [...pair]));
  // An edit is the default job, and only the default can have `setStock`.
  if (job === "receive" || job === "count") query.set("job", job);
  const path = job === "track" ? "/to-ship/import" : "/stocks/import";
  const response = await fetch(`${url}${path}?${query}`, { method: "POST", body: Buffer.from(file) });
  const { data, error } = JSON.parse(await response.text());
  const { problems, warnings = [] } = data ?? error;
  assert(problems, `the request is understood: ${error?.message}`);
  const findings: Finding[] = [...problems, ...warnings];
  const offers: Offer[] = findings.flatMap(({ remedies = [] }) => remedies);
  // The question about the columns has their table, and takes an answer about any of them.
  if (findings.some(({ code }) => code === "which-columns"))
    offers.push({ parameter: "column", value: "", input: "heading" });
  const shown = findings.map(({ code, problem, warning }) => `${code}: ${problem ?? warning}`).join("\n");
  return { isStopped: problems.length > 0, offers, findings, shown };
};

const subcommands: Readonly<Record<string, string>> = { edit: "import", receive: "receive", count: "count" };

const flagPattern = /(?<=^|\s)(?<verb>without |Leave out )?--(?<flag>[a-z-]+)/g;
/** One word of a shell, without the punctuation that continues the sentence. */
const wordPattern = /^ ((?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s'"\\])+?)[.,]?(?:\s|$)/;
const placeholderPattern = /(?:NAME=)?(?:HEADING|NUMBER|EXISTING|NAME)$/;

const shellWords = new Map<string, string>();
const readByShell = (word: string): string =>
  shellWords.getOrInsertComputed(word, () =>
    /^[\w=./-]+$/.test(word) ? word : execFileSync("sh", ["-c", `printf %s ${word}`], { encoding: "utf8" }),
  );

/** Finds the advice in the lines of findings. Each flag there must be one of the subcommand's. */
function printedOffers(printed: string, { job, parameters }: Request): Offer[] {
  const flags = acceptedFlags(subcommands[job] ?? "");
  const jobs = Object.entries(subcommands)
    .filter(([, subcommand]) => printed.includes(`\`bazaar ${subcommand}`))
    .map(([value]) => ({ parameter: "job", value }));
  const offers = Array.from(printed.matchAll(flagPattern), ({ 0: all, index, groups = {} }): Offer[] => {
    const { verb, flag = "" } = groups;
    const parameter = flag.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
    if (printed.slice(0, index).endsWith("`bazaar receive ")) return [];
    assert(flags[flag], `the subcommand has the flag --${flag}: ${printed}`);
    if (verb) return [{ parameter }];
    if (flags[flag].placeholder === undefined) return [{ parameter, value: "true" }];
    const value = readByShell(wordPattern.exec(printed.slice(index + all.length))?.[1] ?? "");
    const start = value.replace(placeholderPattern, "");
    // A sentence that begins with one of the user's own flags says what is wrong with it. The user corrects that flag.
    const beginsSentence = /(?:^|\n|line \d+: )$/.test(printed.slice(0, index));
    if (beginsSentence && parameters.some(([name]) => name === parameter))
      return [{ parameter, value: "", input: "text" }];
    // The user may replace the value of an example.
    const other = printed.slice(0, index).endsWith("as in ") ? [{ parameter, value: "", input: "text" }] : [];
    return [{ parameter, value: start, ...(start !== value && { input: "text" }) }, ...other];
  });
  return [...jobs, ...offers.flat()];
}

/** Runs `bazaar` with these arguments. `problems` are the lines that follow the message of a failure. */
type Program = (words: readonly string[]) => Promise<{ exitCode: number; output: string; problems: string }>;

const capturedOutput = new AsyncLocalStorage<string[]>();

/** Calls the subcommand as `main` does, because a process for each call would take minutes. */
export const inThisProcess: Program = async (words) => {
  const [output, write] = [[] as string[], process.stdout.write.bind(process.stdout)];
  // The test runner reports on standard output meanwhile.
  const mocked = mock.method(process.stdout, "write", (chunk: string, ...others: []) =>
    capturedOutput.getStore() ? output.push(chunk) > 0 : write(chunk, ...others),
  );
  try {
    const parsed = parseCommandLine(words);
    assert(parsed.kind === "run");
    const [{ flags, settings }, { run }] = [
      await resolveFlags(parsed, {}),
      await loadProgram(parsed.subcommand),
    ];
    const exitCode = await capturedOutput.run(output, () => run(flags as never, parsed.operands, settings));
    return { exitCode, output: output.join(""), problems: "" };
  } catch (error) {
    if (!(error instanceof CommandFailure) || error.advice.length === 0) throw error;
    return { exitCode: error.exitCode, output: output.join(""), problems: error.advice.join("\n") };
  } finally {
    mocked.mock.restore();
  }
};

export const inItsOwnProcess: Program = async (words) => {
  const program = fileURLToPath(new URL("../../../bin/bazaar.mjs", import.meta.url));
  const child = spawn(process.execPath, [program, ...words], { env: {} });
  const [output, errors, [exitCode]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, "close"),
  ]);
  return { exitCode, output, problems: errors.replace(/^bazaar: .*/, "").replaceAll("\n        ", "\n") };
};

/** The subcommands find the market through a data directory, whose supervisor only has to say that it runs. */
export const onCommandLine =
  (program: Program): Caller =>
  async (request) => {
    using directory = mkdtempDisposableSync(join(tmpdir(), "bazaar-remedies-"));
    const [socket, file] = [join(directory.path, "control.sock"), join(directory.path, "file")];
    await using supervisor = createServer((client) => client.resume().end('{"kind":"status"}\n'));
    await once(supervisor.listen(socket), "listening");
    const running = {
      pid: process.pid,
      run: "",
      socket,
      url: request.url,
      settings: [{ name: "card-refunds" }],
    };
    writeFileSync(join(directory.path, "supervisor.json"), JSON.stringify(running));
    writeFileSync(file, request.file);
    const flags = request.parameters.flatMap(([name, value]) => [
      `--${name.replace(/[A-Z]/g, "-$&").toLowerCase()}`,
      ...(value === "true" ? [] : [value]),
    ]);
    const words = [subcommands[request.job] ?? "", file, "--data", directory.path, ...flags];
    const { exitCode, output, problems } = await program(words);
    const warnings = output.match(/(?<=^warning: ).*/gm) ?? [];
    const offers = printedOffers([problems, ...warnings].join("\n"), request);
    return { isStopped: exitCode !== 0, offers, shown: `${words.join(" ")}\n${output}${problems}` };
  };
