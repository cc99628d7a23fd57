/**
 * Tests items with sale dates while the replicas' wall clocks jump by a year in either direction, and come back. The
 * market may misjudge whether an item is on sale only if some order replica's clock was wrong during the request.
 *
 * The client asks for more units than one order may have, so every order is refused, and none is missing from the other
 * clients' history. The market checks the dates first, so the refusal's reason shows whether it considers the item on
 * sale.
 */

import type { ItemDefinition } from "../../../src/market/definition/definition.ts";
import type { Machine } from "../../sim/machines/machine.ts";
import type { SimulationContext } from "../../sim/market/simulated-feature.ts";
import { jsonRequest } from "../../sim/market/writes.ts";
import { epochMs } from "../../sim/modules/clock.ts";

export const dateSituations = [
  "a leader's clock was a year off for a while",
  "a wrong clock decided a sale date",
] as const;

type SaleDateContext = SimulationContext<(typeof dateSituations)[number]>;

const dayMs = 24 * 60 * 60_000;
const probeIntervalMs = 400;
const clockJumpIntervalMs = 8_000;

const datedItem = (name: string, availableFrom: number, availableUntil: number): ItemDefinition => {
  return { name, priceMinor: 100, quantity: 2, terms: { availableFrom, availableUntil, maxPerOrder: 1 } };
};

const itemOnSaleNow = datedItem("Today", epochMs - dayMs, epochMs + dayMs);
export const datedItems: readonly ItemDefinition[] = [
  datedItem("Yesterday", epochMs - 400 * dayMs, epochMs - dayMs),
  itemOnSaleNow,
  datedItem("Tomorrow", epochMs + dayMs, epochMs + 400 * dayMs),
];

export function startSaleDateClient({ cluster, clients, reached, faults }: SaleDateContext): void {
  const { schedule, replicas, frontendPorts } = cluster;
  /** The machines of all order replicas so far, removed ones included. */
  const machines = new Set<Machine>();

  function shiftLeaderClock(): void {
    const { machine } = replicas.find(({ leads }) => leads) ?? schedule.pick(replicas);
    const ms = schedule.pick([-365, 365]) * dayMs;
    reached("a leader's clock was a year off for a while");
    machine.shiftWallClock(ms);
    schedule.after(schedule.random() * 4_000, () => machine.shiftWallClock(-ms));
  }

  async function probeSaleDates(): Promise<void> {
    const noteMachines = (): void => {
      for (const { machine } of replicas) machines.add(machine);
    };
    noteMachines();
    const item = schedule.pick(datedItems);
    const sentAt = schedule.now;
    const request = jsonRequest("POST", "/orders", { name: item.name, quantity: 2 });
    const outcome = await clients.request(schedule.pick(frontendPorts), request);
    if (outcome.kind !== "reply" || outcome.status >= 429) return;
    noteMachines();
    const isRefusedByDate = outcome.body.includes('"not-on-sale"');
    if (isRefusedByDate === (item !== itemOnSaleNow)) return;
    const wasWrong = ({ wallOffsetMs, wallShiftedAt }: Machine): boolean =>
      Math.abs(wallOffsetMs) > dayMs / 2 || wallShiftedAt >= sentAt;
    const isExcused = [...machines].some(wasWrong);
    if (isExcused) reached("a wrong clock decided a sale date");
    schedule.expect(
      isExcused,
      () =>
        `the reply to an order for ${item.name} contradicts the item's sale dates, although all clocks are correct: ${outcome.body}`,
    );
  }

  clients.repeat(probeIntervalMs, () => void probeSaleDates());
  if (faults) clients.repeat(clockJumpIntervalMs, () => shiftLeaderClock());
}
