/** The HTTP client with which simulated clients send requests over the simulated network. */

import { Machine } from "../machines/machine.ts";
import type { Schedule } from "../machines/schedule.ts";
import { type Outcome, type Request, send } from "../modules/http.ts";

export type Reply = Extract<Outcome, { kind: "reply" }>;

export class HttpClient {
  readonly schedule: Schedule;
  readonly machine: Machine;

  constructor(schedule: Schedule) {
    this.schedule = schedule;
    this.machine = new Machine(schedule, { name: "shoppers" });
    this.machine.startProcess();
  }

  get nowNs(): number {
    return Math.floor(this.schedule.now * 1e6);
  }

  wait(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.schedule.runOn(this.machine, ms, "timer", resolve);
    });
  }

  /** Calls `ask` until it has an answer, with a pause of `ms` in between. */
  async insist<Answer>(ms: number, ask: () => Promise<Answer | undefined>): Promise<Answer> {
    for (; ; await this.wait(ms)) {
      const answer = await ask();
      if (answer !== undefined) return answer;
    }
  }

  /** Sends a request over the simulated network. If no reply arrives within `timeoutMs`, the outcome is "lost". */
  request(port: number, request: Request, timeoutMs: number): Promise<Outcome> {
    const { schedule, machine } = this;
    return new Promise((resolve) => {
      const end = (outcome: Outcome): void => {
        if (timer.run === undefined) return;
        timer.run = undefined;
        if (outcome.kind === "reply") schedule.addToHash(outcome.status + outcome.body.length);
        schedule.trace(() => `shoppers: ${describeRequest(request)} at ${port}: ${describeOutcome(outcome)}`);
        resolve(outcome);
      };
      const timer = schedule.runOn(machine, timeoutMs, "timer", () => end({ kind: "lost" }));
      send(machine, port, request, end);
    });
  }
}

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
