/**
 * Runs the scenario files. A file contains commands, `----`, and the full trace that they must produce, so a change
 * of behaviour shows as a diff. `UPDATE_SCENARIOS=1 node --test src/replication/raft/scenarios.test.ts` rewrites the traces;
 * review the diff.
 */
import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { replicaId } from "../../lib/units.ts";
import { type MessageFilter, ScenarioGroup } from "./scenarios/group.test-support.ts";

const scenariosFolder = join(import.meta.dirname, "scenarios");
const shouldUpdateScenarios = process.env.UPDATE_SCENARIOS === "1";

/** Parses a message filter: `1->2`, `1->*` or `*->2`, optionally followed by a message kind. */
function parseLinkFilter(words: readonly string[]): MessageFilter {
  const [from = "*", to = "*"] = (words.find((word) => word.includes("->")) ?? "*->*").split("->");
  const number = (word: string) => (word === "*" ? undefined : Number(word));
  return { from: number(from), to: number(to), kind: words.find((word) => !word.includes("->")) };
}

function numericOption(words: readonly string[], name: string, otherwise: number): number {
  const word = words.find((each) => each.startsWith(`${name}=`));
  return word === undefined ? otherwise : Number(word.slice(name.length + 1));
}

class ScenarioInterpreter {
  #group: ScenarioGroup | undefined;

  get group(): ScenarioGroup {
    if (this.#group === undefined) throw new Error("a scenario begins with `nodes`");
    return this.#group;
  }

  run(line: string): void {
    const [command = "", ...words] = line.split(/\s+/);
    const numbers = words.filter((word) => /^\d+$/.test(word)).map(Number);
    const [first = 0, second = 0] = numbers;
    switch (command) {
      case "nodes":
        this.#group = new ScenarioGroup(
          first,
          numericOption(words, "spare", 0),
          numericOption(words, "tail", 1024 * 1024),
          numericOption(words, "lease", 0),
        );
        return;
      case "campaign":
        return this.group.campaign(first);
      case "tick":
        return this.group.tick(first, numbers.slice(1));
      /** `wait` advances the clock without ticking any replica. */
      case "wait":
        return this.group.tick(first, [0]);
      /**
       * `pass` advances time with regular ticks, and delivers messages. Messages from and to the replica given by
       * `slow=` take 50 ms.
       */
      case "pass":
        for (let ms = 0; ms < first; ms += 50) {
          this.group.deliverLate(numericOption(words, "slow", 0));
          this.group.tick(50, numbers.slice(1));
          this.group.stabilize(numbers.slice(1));
        }
        return;
      case "propose":
        for (let i = 0; i < numericOption(words, "times", 1); i++) {
          this.group.propose(first, words[1] ?? "", numericOption(words, "bytes", 0));
        }
        return;
      case "add":
        return this.group.changeMembership(first, { kind: "add", id: replicaId(second), address: "" });
      case "promote":
        return this.group.changeMembership(first, { kind: "promote", id: replicaId(second) });
      case "remove":
        return this.group.changeMembership(first, { kind: "remove", id: replicaId(second) });
      case "read":
        return this.group.read(first, second);
      case "gone":
        return this.group.reportPeerGone(first, second);
      case "deliver":
        this.group.deliver(parseLinkFilter(words));
        return;
      case "repeat":
        return this.group.duplicateMessages(parseLinkFilter(words));
      case "drop":
        return this.group.drop(parseLinkFilter(words));
      case "cut":
        for (const word of words) {
          const { from = 0, to = 0 } = parseLinkFilter([word]);
          this.group.cut(from, to);
        }
        return;
      case "heal":
        return this.group.heal();
      case "persist":
        return this.group.persist(first, numbers[1] ?? 1);
      case "hang":
        return this.group.setDiskHangs(first, true);
      case "thaw":
        return this.group.setDiskHangs(first, false);
      case "crash":
        return this.group.crash(first);
      case "restart":
        return this.group.restart(first, {
          lost: numericOption(words, "lost", 0),
          wiped: words.includes("wiped"),
          stateless: words.includes("stateless"),
        });
      case "lease":
        return this.group.requestLease(first, second, words.includes("fresh"));
      case "acknowledge":
        return this.group.acknowledgeLease(first, second, numbers[2] ?? 0);
      case "end-lease":
        return this.group.endLease(first, second);
      case "surrender":
        return this.group.surrender(first, second, numericOption(words, "term", 0));
      case "send-rosters":
      case "stopping":
        return this.group.signal(command, numbers);
      case "compact":
        return this.group.compact(first, second);
      case "restore":
        return this.group.restore(first, second);
      case "fetch":
        return this.group.completeFetches(first);
      case "stabilize":
        return this.group.stabilize(numbers);
      case "status":
        return this.group.printStatus();
      case "progress":
        return this.group.printProgress(first);
      case "members":
        return this.group.printMembers();
      case "queue":
        return this.group.printQueuedMessages();
      default:
        throw new Error(`no such command: ${line}`);
    }
  }
}

/**
 * Runs a scenario, and returns its text with each block's expected output replaced by the actual output. A block of
 * commands that is marked `quiet` prints nothing.
 */
function runScenario(text: string): string {
  const interpreter = new ScenarioInterpreter();
  const blocks = text.trimEnd().split(/\n{2,}/);
  const replayed = blocks.map((block) => {
    const [commands = ""] = block.split("\n----");
    let quiet = false;
    for (const line of commands.split("\n")) {
      if (line === "quiet") quiet = true;
      else if (line !== "" && !line.startsWith("#")) interpreter.run(line);
    }
    const output = interpreter.group.takeOutput();
    if (commands.split("\n").every((line) => line.startsWith("#"))) return commands;
    return [commands, "----", ...(quiet ? [] : output)].join("\n");
  });
  return `${replayed.join("\n\n")}\n`;
}

for (const name of readdirSync(scenariosFolder).filter((each) => each.endsWith(".txt"))) {
  const path = join(scenariosFolder, name);
  test(`a Raft group produces the recorded trace in the scenario: ${name.replace(".txt", "").replaceAll("-", " ")}`, () => {
    const text = readFileSync(path, "utf8");
    const actual = runScenario(text);
    if (shouldUpdateScenarios) writeFileSync(path, actual);
    else assert.equal(actual, text);
  });
}
