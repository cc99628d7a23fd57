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

export type Receiver = ReturnType<typeof createReceiver>;

export function createReceiver(
  { cluster, clients, reached }: SimulationContext<WebhookSituation>,
  port: number,
) {
  const { schedule, http } = clients;
  const origin = `http://simulated:${port}`;
  cluster.network.ports.set(port, http.machine);
  const acceptedMs = new Map<string, number>();
  const received = new Set<string>();
  /** The changes that it never accepts. */
  const refused = new Set<string>();
  /** The URLs from which the webhook has moved away. They still answer, but what they accept is lost. */
  const formerUrls = new Set<string>();
  let condition: (typeof conditions)[number] = "healthy";
  let server: Server | undefined;

  function listen(): void {
    server ??= new Server((request, response) => {
      request.on("data", (body: Buffer) => {
        const { id }: FeedChange = JSON.parse(body.toString()).data;
        const delayMs = schedule.random() * answerMsMax[condition === "slow" ? "slow" : "usual"];
        schedule.runOn(http.machine, delayMs, "timer", () => {
          const url = origin + request.url;
          const answer = chooseAnswer(url, id);
          schedule.trace(() => `${url} answers ${id}: ${answer ?? "never"}`);
          if (answer === undefined) reached("a webhook's request got no answer");
          else response.writeHead(...answer).end();
        });
      });
    }).listen({ port });
  }

  function chooseAnswer(url: string, id: string): Answer | undefined {
    const mayRefuse = !acceptedMs.has(id) && refused.size < refusedChangesMax;
    if (mayRefuse && schedule.chance(refusalChance)) refused.add(id);
    if (refused.has(id)) return [422];
    if (condition === "overloaded") {
      reached("a webhook's receiver answered 429");
      return [429, schedule.pick([[], ["retry-after", "2"]])];
    }
    if (condition === "unreliable") {
      if (schedule.chance(silenceChance)) return undefined;
      // Only the operator's retry can end the long pause within a run.
      if (schedule.chance(0.4)) return [500, schedule.chance(0.1) ? ["retry-after", "3600"] : []];
    }
    if (acceptedMs.has(id)) reached("a change was accepted twice");
    else acceptedMs.set(id, schedule.now);
    if (!formerUrls.has(url)) received.add(id);
    return [204];
  }

  return {
    origin,
    formerUrls,
    refused,
    received,
    acceptedMs,

    /** Resolves when the receiver has become healthy for good. */
    async run(): Promise<void> {
      await http.wait(0);
      while (!clients.isStopped) {
        condition = schedule.pick(conditions);
        schedule.trace(() => `== the receiver at ${port} is ${condition}`);
        if (condition === "absent") {
          reached("a webhook's receiver was absent");
          server?.close();
          server = undefined;
        } else listen();
        await http.wait(schedule.random() * conditionMsMax);
      }
      condition = "healthy";
      listen();
    },
  };
}
