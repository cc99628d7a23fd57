/**
 * A webhook's receiver on the simulated network. Until the clients stop, it is in turn healthy, slow, unreliable,
 * overloaded and absent. It also refuses a few changes for ever.
 */
import type { SimulationContext } from "../../sim/market/simulated-feature.ts";
import { Server } from "../../sim/modules/http.ts";
import type { FeedChange } from "./model-record.ts";
import type { WebhookSituation } from "./situations.ts";

const conditions = [
  "healthy",
  "healthy",
  "healthy",
  "slow",
  "slow",
  "unreliable",
  "overloaded",
  "absent",
] as const;
const conditionMsMax = 4_000;
const answerMsMax = { usual: 10, slow: 1_500 } as const;
/** The operator needs a few seconds for each skip, and must finish within the time for recovery. */
const refusedChangesMax = 4;
const refusalChance = 0.04;
const silenceChance = 0.02;

type Answer = readonly [status: number, headers?: readonly string[]];

export class Receiver {
  readonly acceptedMs = new Map<string, number>();
  readonly received = new Set<string>();
  /** The changes that it never accepts. */
  readonly refused = new Set<string>();
  /** The URLs from which the webhook has moved away. They still answer, but what they accept is lost. */
  readonly formerUrls = new Set<string>();
  readonly origin: string;
  readonly #context: SimulationContext<WebhookSituation>;
  readonly #port: number;
  #condition: (typeof conditions)[number] = "healthy";
  #server: Server | undefined;

  constructor(context: SimulationContext<WebhookSituation>, port: number) {
    this.#context = context;
    this.#port = port;
    this.origin = `http://simulated:${port}`;
    context.cluster.network.ports.set(port, context.clients.http.machine);
  }

  /** Resolves when the receiver has become healthy for good. */
  async run(): Promise<void> {
    const { clients, reached } = this.#context;
    const { schedule, http } = clients;
    await http.wait(0);
    while (!clients.isStopped) {
      this.#condition = schedule.pick(conditions);
      schedule.trace(() => `== the receiver at ${this.#port} is ${this.#condition}`);
      if (this.#condition === "absent") {
        reached("a webhook's receiver was absent");
        this.#server?.close();
        this.#server = undefined;
      } else this.#listen();
      await http.wait(schedule.random() * conditionMsMax);
    }
    this.#condition = "healthy";
    this.#listen();
  }

  #listen(): void {
    const { schedule, http } = this.#context.clients;
    this.#server ??= new Server((request, response) => {
      request.on("data", (body: Buffer) => {
        const { id }: FeedChange = JSON.parse(body.toString()).data;
        const delayMs = schedule.random() * answerMsMax[this.#condition === "slow" ? "slow" : "usual"];
        schedule.runOn(http.machine, delayMs, "timer", () => {
          const url = this.origin + request.url;
          const answer = this.#answer(url, id);
          schedule.trace(() => `${url} answers ${id}: ${answer ?? "never"}`);
          if (answer === undefined) this.#context.reached("a webhook's request got no answer");
          else response.writeHead(...answer).end();
        });
      });
    }).listen({ port: this.#port });
  }

  #answer(url: string, id: string): Answer | undefined {
    const { clients, reached } = this.#context;
    const { schedule } = clients;
    const mayRefuse = !this.acceptedMs.has(id) && this.refused.size < refusedChangesMax;
    if (mayRefuse && schedule.chance(refusalChance)) this.refused.add(id);
    if (this.refused.has(id)) return [422];
    if (this.#condition === "overloaded") {
      reached("a webhook's receiver answered 429");
      return [429, schedule.pick([[], ["retry-after", "2"]])];
    }
    if (this.#condition === "unreliable") {
      if (schedule.chance(silenceChance)) return undefined;
      // Only the operator's retry can end the long pause within a run.
      if (schedule.chance(0.4)) return [500, schedule.chance(0.1) ? ["retry-after", "3600"] : []];
    }
    if (this.acceptedMs.has(id)) reached("a change was accepted twice");
    else this.acceptedMs.set(id, schedule.now);
    if (!this.formerUrls.has(url)) this.received.add(id);
    return [204];
  }
}
