/** Automates the reader's steps in each lesson of docs/course, for the console's lesson button. */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../src/lib/assert.ts";
import { countWithNoun } from "../../src/protocol/process-events.ts";
import { requestTimeouts } from "../../src/protocol/request-deadlines.ts";
import { type Answer, dataOf } from "../harness/http.ts";
import { eventually, poll } from "../harness/wait.ts";
import type { Lesson } from "../lessons/lesson.ts";
import { lessons, referenceOf } from "../lessons/lessons.ts";
import {
  findLessonItem,
  LessonDriver,
  type LessonMarket,
  noItemObstacle,
  restoreHealth,
} from "./lesson-driver.ts";

/** What a script has seen as the market's client. No log records that. */
export interface ClientReport {
  /** The number of the order that began the lesson. */
  readonly order: number;
  readonly saw: string;
  readonly isAsPromised: boolean;
}

const seats = 10;
const retryTimeoutMs = 40_000;
/** The leader denies leases for a while to a front-end that was slow, and may do so several times in a row. */
const leaseTimeoutMs = 60_000;

const killRequest = (name: string, stayDown = false) => ({ verb: "kill", name, stayDown }) as const;
const numberOf = (answer: Answer): number => Number(dataOf(answer).number);
const positionOf = ({ headers }: Answer): number => Number(headers.get("bazaar-position"));

/** Repeats a request, as a client should, until the market has decided it. */
const untilDecided = (send: () => Promise<Answer>): Promise<Answer> =>
  eventually(
    "the market's answer",
    () => send().then((answer) => answer.status < 500 && answer),
    retryTimeoutMs,
  );

const reportAnswer = (order: number, what: string, { status, tookMs }: Answer): ClientReport => ({
  order,
  saw: `The client's ${what} got ${status} after ${Math.round(tookMs)} ms.`,
  isAsPromised: status === 200,
});

/** Loses the answer to an order, and repeats the order. Returns nothing if the market has not carried out the first request. */
async function loseAnswer(driver: LessonDriver): Promise<Answer | undefined> {
  const [key, sentAt] = [randomUUID(), Date.now()];
  await driver.injectFault({ verb: "cut", a: "all", b: "frontends", oneWay: true });
  const { status } = await driver.order(key);
  // The front-end logs the 504 a moment later, and the lesson counts only a retry after that.
  if (status === 504)
    await eventually("the 504 to be logged", () =>
      driver.events().firstAfter(sentAt, "orders-failed", ({ event }) => event.unknown > 0),
    );
  await driver.injectFault({ verb: "heal" });
  const retry = await untilDecided(() => driver.order(key));
  return status === 504 && retry.headers.has("idempotent-replayed") ? retry : undefined;
}

/** The script of orders and faults for each lesson, starting with lesson 1. */
const lessonScripts: readonly ((driver: LessonDriver) => Promise<ClientReport>)[] = [
  async (driver) => {
    const order = numberOf(await driver.order());
    await driver.injectFault(killRequest("all"));
    await driver.restoreHealth();
    return reportAnswer(
      order,
      `query for order ${order}`,
      await untilDecided(() => driver.send(`orders/${order}`)),
    );
  },
  async (driver) => {
    const key = randomUUID();
    const numbers = [numberOf(await driver.order(key))];
    await driver.injectFault(killRequest("leader"));
    for (let i = 0; i < 20; i++) numbers.push(numberOf(await untilDecided(() => driver.order(key))));
    const distinct = [...new Set(numbers)];
    return {
      order: present(numbers[0], "the first order"),
      saw: `The client's ${numbers.length} answers named order ${distinct.join(", ")}.`,
      isAsPromised: distinct.length === 1,
    };
  },
  async (driver) => {
    const boat = await driver.addScarceItem(seats);
    const buy = (key = randomUUID()): Promise<Answer> => untilDecided(() => driver.order(key, boat));
    const first = await buy();
    await driver.injectFault(killRequest("leader"));
    const answers = [first, ...(await Promise.all(Array.from({ length: 30 }, () => buy())))];
    const seated = answers.filter(({ status }) => status === 200).length;
    return {
      order: numberOf(first),
      saw: `Of ${countWithNoun(answers.length, "buyer")}, ${seated} got a seat.`,
      isAsPromised: seated === seats,
    };
  },
  async (driver) => {
    const { processes } = await driver.status();
    const frontend = present(
      processes.find(({ role }) => role === "frontend"),
      "a front-end",
    );
    const { name } = frontend;
    const lookUp = (): Promise<Answer> => untilDecided(() => driver.lookUpAt(frontend));
    const awaitCacheHit = (): Promise<Answer> =>
      eventually(
        `${name} to answer from its cache`,
        () => lookUp().then((answer) => answer.headers.get("x-cache") === "hit" && answer),
        leaseTimeoutMs,
      );
    const cached = await awaitCacheHit();
    await driver.injectFault({ verb: "pause", name });
    const placed = await driver.order();
    await driver.injectFault({ verb: "resume", name });
    const shown = await lookUp();
    await awaitCacheHit();
    return {
      order: numberOf(placed),
      saw: `${name} showed ${dataOf(cached).quantity} ${driver.item} from its cache before the pause, and ${dataOf(shown).quantity} after it.`,
      isAsPromised: positionOf(shown) >= positionOf(placed),
    };
  },
  async (driver) => {
    const order = numberOf(await driver.order());
    await driver.injectFault(killRequest("leader"));
    return reportAnswer(order, "second order", await driver.order());
  },
  async (driver) => {
    await driver.injectFault({ verb: "cut", a: "leader", b: "followers", oneWay: false });
    const key = randomUUID();
    const answer = await untilDecided(() => driver.order(key));
    return {
      order: numberOf(answer),
      saw: `The client was told order ${numberOf(answer)}.`,
      isAsPromised: true,
    };
  },
  async (driver) => {
    // A leader that is replaced during the cut may never get the request.
    const order = numberOf(await eventually("a lost answer", () => loseAnswer(driver), retryTimeoutMs));
    await driver.injectFault(killRequest("followers", true));
    await poll(async () => (await driver.status()).leader === null, retryTimeoutMs);
    await sleep(requestTimeouts.leaderlessMs);
    // As on the lesson's page, this order does not name the lesson. If it reaches the old leader, it gets a 504.
    const probe = (): Promise<Answer> => driver.send("orders", { name: driver.item, quantity: 1 });
    await eventually("a 503", async () => (await probe()).status === 503, retryTimeoutMs);
    return {
      order,
      saw: `The client got 504 for order ${order}, then its number by a retry, and 503 for another order.`,
      isAsPromised: true,
    };
  },
  async (driver) => {
    const { leader, processes } = await driver.status();
    const name = processes.find((row) => row.role === "order" && row.name !== leader)?.name ?? "";
    let answer: Answer | undefined;
    await driver.loseDisk(name, async () => {
      answer = await driver.order();
    });
    const placed = present(answer, "the order's answer");
    return reportAnswer(numberOf(placed), `order, while ${name} was down,`, placed);
  },
];

/** Performs the steps of a lesson. The market is healed before and after them. */
export async function runLessonScript(market: LessonMarket, lesson: Lesson): Promise<ClientReport> {
  await restoreHealth(market.directory);
  const item = await findLessonItem(market);
  if (item === undefined) throw new Error(noItemObstacle);
  const script = present(lessonScripts[lessons.indexOf(lesson)], "the lesson's script");
  try {
    return await script(new LessonDriver(market, referenceOf(lesson), item));
  } finally {
    await restoreHealth(market.directory);
  }
}
