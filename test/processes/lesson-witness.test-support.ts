/**
 * Compares each sentence of a lesson's verdict with what the market has recorded: the output of `log show`, the orders in
 * the API, and the processes' log files. It imports nothing of Bazaar. A sentence that it does not know is a failure.
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

export interface Verdict {
  readonly lesson: number;
  readonly sentences: readonly string[];
  /** The Unix milliseconds between which the lesson was done. */
  readonly from: number;
  readonly to: number;
}

interface WitnessedMarket {
  readonly url: string;
  readonly data: string;
}

/** A line of a process's log file. */
interface Line extends Readonly<Record<string, unknown>> {
  readonly at: number;
  readonly process: string;
  readonly event: string;
}

interface Outcome {
  readonly kind: string;
  readonly position: number;
  readonly order?: { readonly number: number };
  readonly answer?: { readonly position: number };
  readonly refusal?: { readonly reason: string };
}

interface Command {
  readonly kind: string;
  readonly lines?: readonly { readonly item: { readonly name: string }; readonly quantity: number }[];
}

interface Entry {
  readonly index: number;
  readonly term: number;
  readonly at: number;
  readonly commands: readonly { readonly command: Command; readonly outcome: Outcome }[];
}

type Logged = Outcome & Pick<Entry, "at" | "term"> & Pick<Command, "lines">;

const program = fileURLToPath(new URL("../../bin/bazaar.mjs", import.meta.url));

async function readEntries(data: string): Promise<readonly Entry[]> {
  const words = [program, "log", "show", "leader", "--json", "--limit", "1000000", "--data", data];
  const { stdout } = await promisify(execFile)(process.execPath, words, { maxBuffer: 2 ** 28 });
  return JSON.parse(`[${stdout.trim().replaceAll("\n", ",")}]`);
}

function readLines(data: string): readonly Line[] {
  const files = readdirSync(join(data, "logs")).filter((name) => name.endsWith(".log"));
  return files
    .flatMap((name) =>
      readFileSync(join(data, "logs", name), "utf8")
        .split("\n")
        .slice(0, -1),
    )
    .map((text) => JSON.parse(text))
    .map((line) => ({ ...line, at: Date.parse(line.time) + Number(`0.${line.time.slice(23, 26)}`) }))
    .sort((a, b) => a.at - b.at);
}

/** Reads a verdict as a story: most sentences must have happened after the one before. */
class Story {
  readonly lines: readonly Line[];
  readonly commands: readonly Logged[];
  readonly entries: readonly Entry[];
  readonly #allLines: readonly Line[];
  /** The order that began the lesson. */
  first: Logged | undefined;
  now: number;

  constructor({ from, to }: Verdict, entries: readonly Entry[], lines: readonly Line[]) {
    const isDuring = ({ at }: { at: number }): boolean => at >= from && at <= to;
    this.entries = entries;
    this.#allLines = lines;
    this.lines = lines.filter(isDuring);
    this.commands = entries.filter(isDuring).flatMap(({ at, term, commands }) =>
      commands.map(({ command, outcome }) => ({
        ...outcome,
        at,
        term,
        ...(command.lines && { lines: command.lines }),
      })),
    );
    this.now = from;
  }

  later(process: string | undefined, event: string, fields: object = {}): readonly Line[] {
    return this.lines.filter(
      (line) =>
        line.at >= this.now &&
        line.event === event &&
        line.process === (process ?? line.process) &&
        Object.entries(fields).every(([name, value]) => line[name] === value),
    );
  }

  /** Goes to the first of these, and returns the time that has passed. */
  goTo([next]: readonly { readonly at: number }[]): number {
    assert.ok(next, "it did not happen");
    const passedMs = next.at - this.now;
    this.now = next.at;
    return passedMs;
  }

  order(number: string | undefined): Logged {
    const found = this.commands.filter(
      ({ kind, order }) => kind === "placed" && `${order?.number}` === number,
    );
    assert.ok(found[0] && found.length === 1, `the lesson placed order ${number} ${found.length} times`);
    return found[0];
  }

  get repeats(): readonly Logged[] {
    return this.commands.filter(({ answer }) => answer && answer.position === this.first?.position);
  }

  ordersOfItem(): readonly Logged[] {
    return this.commands.filter(({ lines }) => lines?.[0]?.item.name === this.first?.lines?.[0]?.item.name);
  }

  leaderOf(term: number): string | undefined {
    return this.#allLines.find((line) => line.state === "leader" && line.term === term)?.process;
  }

  /** Whether the process's last word before this time was that it leads. */
  led(process: string | undefined, at: number): boolean {
    const own = this.#allLines.filter((line) => line.process === process && line.at < at);
    return own.findLast(({ event }) => /^(state-changed|process-exited)$/.test(event))?.state === "leader";
  }
}

type Rule = readonly [sentence: RegExp, check: (story: Story, ...words: string[]) => void];

const assertAbout = (actualMs: number, stated: string): void =>
  assert.ok(Math.abs(actualMs - Number(stated)) <= 1, `it took ${actualMs} ms`);

const kill: Rule = [
  /^(\S+), which led, was killed\.$/,
  (story, name) => story.goTo(story.later(name, "process-killed").filter(({ at }) => story.led(name, at))),
];

/** For each lesson, the sentences after the first one. The last rule is for the console's client. */
const rules: readonly (readonly Rule[])[] = [
  [
    [
      /^After it, (order-1, order-2, order-3) were killed at once\.$/,
      (story, names) => {
        for (const name of names.split(", ")) story.goTo(story.later(name, "process-killed"));
        const restarts = story.later(undefined, "process-ready").map(({ process }) => process);
        for (const name of names.split(", ")) assert.ok(restarts.includes(name), `${name} was back before`);
      },
    ],
    [
      /^(\S+) was elected in term (\d+), and the log still has order (\d+)\.$/,
      (story, name, term, order) => {
        story.goTo(story.later(name, "state-changed", { state: "leader", term: Number(term) }));
        assert.equal(story.order(order), story.first);
      },
    ],
    [
      /^The client's query for order (\d+) got 200 after \d+ ms\.$/,
      (story, order) => assert.equal(story.order(order), story.first),
    ],
  ],
  [
    kill,
    [
      /^After that, the log has the same request (\d+) more times, always with the first answer\.$/,
      (story, times) => assert.equal(story.repeats.filter(({ at }) => at > story.now).length, Number(times)),
    ],
    [
      /^The client's 21 answers named order (\d+)\.$/,
      (story, order) => {
        assert.deepEqual(
          story.ordersOfItem().filter(({ kind }) => kind === "placed"),
          [story.order(order)],
        );
        assert.ok(story.repeats.length >= 20);
      },
    ],
  ],
  [
    kill,
    [
      /^In this lesson, (\d+) orders took (\d+) (.+), and (\d+) found too few left\.$/,
      (story, orders, units, item, refused) => {
        const sold = story.ordersOfItem().flatMap(({ kind, lines = [] }) => (kind === "placed" ? lines : []));
        const late = story.ordersOfItem().filter(({ refusal }) => refusal?.reason === "insufficient-stock");
        assert.deepEqual(
          [
            sold.length,
            sold.reduce((sum, { quantity }) => sum + quantity, 0),
            sold[0]?.item.name,
            late.length,
          ],
          [Number(orders), Number(units), item, Number(refused)],
        );
      },
    ],
    [
      /^Of 31 buyers, (\d+) got a seat\.$/,
      (story, seats) =>
        assert.equal(story.ordersOfItem().filter(({ kind }) => kind === "placed").length, Number(seats)),
    ],
  ],
  [
    [
      /^(frontend-\d) was paused at that time\.$/,
      (story, name) => {
        const signals = story.lines.filter(
          ({ process, event }) => process === name && /^process-/.test(event),
        );
        assert.equal(signals.findLast(({ at }) => at < story.now)?.event, "process-paused");
      },
    ],
    [/^(frontend-\d) was resumed\.$/, (story, name) => story.goTo(story.later(name, "process-resumed"))],
    [
      /^(\S+) granted (\S+) a new lease for its cache\.$/,
      (story, name, holder) => story.goTo(story.later(name, "lease-granted", { holder })),
    ],
    [
      /^frontend-\d showed (\d+) .+ from its cache before the pause, and (\d+) after it\.$/,
      (story, before, after) =>
        assert.equal(Number(before) - Number(after), story.first?.lines?.[0]?.quantity),
    ],
  ],
  [
    kill,
    [
      /^order-(\d) was elected in term (\d+), (\d+) ms later, with the votes of order-\1, (.+)\.$/,
      (story, id, term, ms, voters) => {
        for (const voter of voters.split(", "))
          assert.ok(story.later(voter, "vote-granted", { term: Number(term), to: Number(id) })[0], voter);
        const won = story.later(`order-${id}`, "state-changed", { state: "leader", term: Number(term) });
        assertAbout(story.goTo(won), ms);
      },
    ],
    [
      /^(\S+), the leader of term (\d+), took order (\d+)\.$/,
      (story, name, stated, order) => {
        const { term, at } = story.order(order);
        assert.deepEqual([story.leaderOf(term), term, at + 1 > story.now], [name, Number(stated), true]);
      },
    ],
    [
      /^The client's second order got 200 after \d+ ms\.$/,
      (story) => assert.equal(story.ordersOfItem().filter(({ kind }) => kind === "placed").length, 2),
    ],
  ],
  [
    [
      /^(\S+), the leader of term (\d+), took it while the former leader (\S+) was cut off\.$/,
      (story, name, term, old) => {
        assert.deepEqual([story.first?.term, story.leaderOf(Number(term))], [Number(term), name]);
        const own = story.lines.filter(({ process, at }) => process === old && at < story.now);
        const cut = own.findLast(
          ({ event, peer }) => event === "links-healed" || (event === "link-cut" && peer === name),
        );
        assert.ok(cut?.event === "link-cut" && story.led(old, cut.at));
      },
    ],
    [/^The network was healed\.$/, (story) => story.goTo(story.later(undefined, "links-healed"))],
    [
      /^(\S+) followed order-(\d) in term (\d+)(?:, and discarded its entr(?:y|ies) (\d+)(?: to (\d+))?)?\.$/,
      (story, name, id, term, from, to = from) => {
        const fields = { state: "follower", leader: Number(id), term: Number(term) };
        assert.ok(story.later(name, "state-changed", fields)[0]);
        if (from) assert.ok(story.later(name, "suffix-truncated", { from: Number(from), to: Number(to) })[0]);
      },
    ],
    [/^The client was told order (\d+)\.$/, (story, order) => assert.equal(story.order(order), story.first)],
  ],
  [
    [
      /^After that, (\S+) answered an order with 504: its outcome is unknown\.$/,
      (story, name) => story.goTo(story.later(name, "orders-failed").filter(({ unknown }) => unknown !== 0)),
    ],
    [
      /^Then the request of order (\d+) came again, and was not carried out twice\.$/,
      (story, order) => {
        assert.equal(story.order(order), story.first);
        story.goTo(story.repeats.filter(({ at }) => at > story.now));
      },
    ],
    [
      /^Later, (\S+) answered an order with 503: certainly not carried out\.$/,
      (story, name) =>
        story.goTo(story.later(name, "orders-failed").filter((line) => line.unavailable !== 0)),
    ],
    [
      /^The client got 504 for order (\d+), then its number by a retry, and 503 for another order\.$/,
      (story, order) => assert.equal(story.order(order), story.first),
    ],
  ],
  [
    [
      /^After it, (\S+) started without its log\.$/,
      (story, name) => story.goTo(story.later(name, "recovery-started", { what: "log" })),
    ],
    [
      /^(\S+) had its log again (\d+) ms later, and cast no vote meanwhile\.$/,
      (story, name, ms) => {
        const votes = story.later(name, "vote-granted");
        assertAbout(story.goTo(story.later(name, "recovery-finished", { what: "log" })), ms);
        assert.ok(votes.every(({ at }) => at >= story.now));
      },
    ],
    [
      // The log has no hashes.
      /^All replicas have the state [0-9a-f]{8} at position (\d+)\.$/,
      (story, position) => {
        const last = story.entries.flatMap(({ commands }) => commands).at(-1)?.outcome.position;
        assert.ok(Number(position) >= Number(story.first?.position) && Number(position) <= Number(last));
      },
    ],
    [
      /^The client's order, while (\S+) was down, got 200 after \d+ ms\.$/,
      (story, name) => {
        const lives = story.lines.filter(({ process, event }) => process === name && /^process-/.test(event));
        assert.equal(lives.findLast(({ at }) => at < Number(story.first?.at))?.event, "process-exited");
      },
    ],
  ],
];

/** The sentences of a verdict that `bazaar lesson N` has printed, without the last two, which are about the present. */
export const printedSentences = (output: string): readonly string[] =>
  [...output.matchAll(/^✓ (.*)/gm)].map(([, sentence = ""]) => sentence).slice(0, -2);

export async function assertVerdictsAreTrue(
  market: WitnessedMarket,
  verdicts: readonly Verdict[],
): Promise<void> {
  const [entries, lines] = [await readEntries(market.data), readLines(market.data)];
  for (const verdict of verdicts) {
    const { lesson, sentences } = verdict;
    const story = new Story(verdict, entries, lines);
    const [, number, quantity, name] =
      /^Order (\d+), for (\d+) (.+), was carried out\.$/.exec(sentences[0] ?? "") ?? [];
    const ofLesson = rules[lesson - 1] ?? [];
    let sentence = sentences[0];
    try {
      story.first = story.order(number);
      story.goTo([story.first]);
      const { data } = (await (await fetch(`${market.url}/orders/${number}`)).json()) as { data: Line };
      assert.deepEqual(
        [data.reference, data.name, data.quantity],
        [`lesson-${lesson}`, name, Number(quantity)],
      );
      assert.ok([0, 1].includes(sentences.length - ofLesson.length), "a sentence is missing, or too many");
      for (const [i, [pattern, check]] of ofLesson.slice(0, sentences.length - 1).entries()) {
        sentence = sentences[i + 1] ?? "";
        check(story, ...(pattern.exec(sentence) ?? assert.fail(`expected ${pattern}`)).slice(1));
      }
    } catch (cause) {
      throw new Error(`lesson ${lesson} says "${sentence}"\n${cause}\n${sentences.join("\n")}`, { cause });
    }
  }
}
