/**
 * Types a guide's code blocks into a terminal. It serves the guides that start and stop servers themselves, and so cannot
 * use the ready shop of run-guide.test-support.ts.
 */
import assert from "node:assert/strict";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { lexer, walkTokens } from "marked";
import { hasExited } from "../../lab/harness/processes.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { present } from "../../src/lib/assert.ts";
import { choosePort } from "../../src/lib/net/choose-port.test-support.ts";
import { readSection } from "../../src/ui/manual/read-section.test-support.ts";
import { parseGuideSteps, showsOutput } from "./guide-steps.test-support.ts";
import { registerCleanup } from "./market.test-support.ts";
import { root, Terminal } from "./terminal.test-support.ts";

const commandTimeoutMs = 400_000;

/** Returns the guide of docs/`page`.md. With an anchor, as in `build/orders#metadata`, it returns that section. */
export const readGuide = (page: string): string => readSection(`docs/${page.replace(/#|$/, ".md$&")}`);

/** Returns the first code block, fenced or indented, that contains `text` in the page docs/`page`.md. */
export function codeBlock(page: string, text: string): string {
  const blocks: string[] = [];
  void walkTokens(lexer(readGuide(page)), (token) => {
    if (token.type === "code") blocks.push(token.text);
  });
  return present(
    blocks.find((block) => block.includes(text)),
    `a code block with "${text}" in ${page}.md`,
  );
}

/** Returns the first command in the sentences of docs/`page`.md that begins with `bazaar` and these words. */
export function inlineCommand(page: string, words: string): string {
  const text = readGuide(page);
  return present(new RegExp(`\`(bazaar ${words}[^\`]*)\``).exec(text)?.[1], `bazaar ${words} in ${page}.md`);
}

export class GuideReader {
  readonly terminal = new Terminal("empty");
  /** The free port that takes the place of 8000. */
  readonly port: number;
  /** Texts of the page, such as paths and addresses, and what the reader types instead. */
  readonly replacements = new Map<string | RegExp, string>([["npx --no-install bazaar", "bazaar"]]);

  private constructor(port: number) {
    this.port = port;
    this.replacements.set(":8000", `:${port}`);
  }

  /** Opens a terminal in an empty folder, with `bazaar` on the path. */
  static async open(t: TestContext): Promise<GuideReader> {
    const reader = new GuideReader(await choosePort());
    registerCleanup(t, () => reader.terminal.close());
    const { directory } = reader.terminal;
    mkdirSync(join(directory, ".bin"));
    symlinkSync(join(root, "bin/bazaar.mjs"), join(directory, ".bin/bazaar"));
    writeFileSync(
      join(directory, ".variables"),
      `export PATH="$PWD/.bin:$PATH" BAZAAR_PORT=${reader.port} BAZAAR_CONSOLE=off; unset NODE_TEST_CONTEXT`,
    );
    return reader;
  }

  localize(text: string): string {
    return [...this.replacements].reduce((result, [from, to]) => result.replaceAll(from, to), text);
  }

  /** Each command gets its own shell, so a file carries the variables and the current folder from one to the next. */
  #script(command: string): string {
    const file = join(this.terminal.directory, ".variables");
    return `exec 2>&1 </dev/null; set -e; . '${file}'; cd "$PWD"\n${this.localize(command)}`;
  }

  /** Runs commands that must succeed, and returns their output. A final `bazaar up` is left running once it is ready. */
  async type(commands: string): Promise<string> {
    const [first, up] = commands.split(/^(.*\bbazaar up\b[\s\S]*)/m);
    const save = `export -p > '${this.terminal.directory}/.variables'`;
    const output = await this.terminal.run(`${this.#script(first ?? "")}\n${save}`, commandTimeoutMs);
    return up === undefined ? output : await this.start(up, /ready in|"ready"/);
  }

  /** Starts a server, and returns its output once that matches `ready`. */
  async start(command: string, ready: RegExp): Promise<string> {
    const { child, said } = this.terminal.spawnCommand(this.#script(`exec ${command}`));
    await eventually(`${command} to be ready`, () => hasExited(child) || ready.test(said.stdout), 90_000);
    assert(!hasExited(child), said.stdout);
    this.serverOutput = () => said.stdout;
    return said.stdout;
  }

  /** Returns what the server that was started last has printed so far. */
  serverOutput = (): string => "";

  /** Runs the commands after each `$ `, and compares their outputs with the block's, apart from times. */
  async follow(block: string): Promise<void> {
    for (const step of parseGuideSteps(`\`\`\`console\n${block}\n\`\`\``)) {
      assert(step.kind === "command");
      const output = await this.type(step.command);
      const shown = this.localize(step.shown.replace(/\d{4}-[\d-]+T[\d:.]+Z/g, "…"));
      assert(showsOutput(shown, output), `$ ${step.command}\n${shown}\nThe real output is:\n${output}`);
    }
  }

  /** Saves a file in the current folder. */
  async save(name: string, text: string): Promise<void> {
    writeFileSync(join((await this.type("pwd")).trim(), name), `${this.localize(text)}\n`);
  }

  /** Creates the shop of docs/start/open-a-shop.md, starts it with the commands `up`, and imports its items. */
  async openShop(up = "bazaar up --config bazaar.json --standalone"): Promise<void> {
    await this.type(
      present(/^bazaar init.*\ncd .*/m.exec(codeBlock("start/open-a-shop", "bazaar init"))?.[0], "`init`"),
    );
    await this.type(up);
    await this.importItems();
  }

  async importItems(csv = codeBlock("start/open-a-shop", "name,sku")): Promise<void> {
    await this.save("items.csv", csv);
    await this.type("bazaar import items.csv");
  }

  /** Runs a command that prints an API key, and returns the key's secret. */
  async addKey(command = "bazaar key add test --scope admin"): Promise<string> {
    return present(/bzk_[\w-]{20,}/.exec(await this.type(command))?.[0], "a key");
  }
}
