/** The HTTP client with which simulated clients send requests over the simulated network. */

import { Machine } from "../machines/machine.ts";
import type { Schedule } from "../machines/schedule.ts";
import { type Outcome, type Request, send } from "../modules/http.ts";

export type Reply = Extract<Outcome, { kind: "reply" }>;

export function createHttpClient(schedule: Schedule) {
  const machine = new Machine(schedule, "shoppers");
  machine.startProcess();

  function wait(ms: number): Promise<void> {
    return new Promise((resolve) => {
      schedule.runOn(machine, ms, "timer", resolve);
    });
  }

  return {
    wait,
    machine,
    schedule,

    get nowNs(): number {
      return Math.floor(schedule.now * 1e6);
    },

    /** Calls `ask` until it has an answer, with a pause of `ms` in between. */
    async insist<Answer>(ms: number, ask: () => Promise<Answer | undefined>): Promise<Answer> {
      for (; ; await wait(ms)) {
        const answer = await ask();
        if (answer !== undefined) return answer;
      }
    },

    /** Sends a request over the simulated network. If no reply arrives within `timeoutMs`, the outcome is "lost". */
    request(port: number, request: Request, timeoutMs: number): Promise<Outcome> {
      return new Promise((resolve) => {
        const end = (outcome: Outcome): void => {
          if (timer.run === undefined) return;
          timer.run = undefined;
          if (outcome.kind === "reply") schedule.addToHash(outcome.status + outcome.body.length);
          schedule.trace(
            () => `shoppers: ${describeRequest(request)} at ${port}: ${describeOutcome(outcome)}`,
          );
          resolve(outcome);
        };
        const timer = schedule.runOn(machine, timeoutMs, "timer", () => end({ kind: "lost" }));
        send(machine, port, request, end);
      });
    },
  };
}
export type HttpClient = ReturnType<typeof createHttpClient>;

function describeRequest({ method, url, headers, body }: Request): string {
  const key = headers?.["idempotency-key"];
  return [method, url, body, key].filter((part) => part !== undefined).join(" ");
}

function describeOutcome(outcome: Outcome): string {
  if (outcome.kind !== "reply") return outcome.kind;
  const { status, headers, body } = outcome;
  const facts = [status, headers.get("x-cache"), headers.get("bazaar-position"), body.slice(0, 160)];
  return facts.filter((fact) => fact !== undefined).join(" ");
}
