/**
 * Imports the mail-order shop's delivery notes. The law: the goods of a note reach the shelf once, however often, through
 * whichever front-ends, and under whichever spelling of its name the note is imported.
 */
import { assert } from "../../../src/lib/assert.ts";
import type { Schedule } from "../../sim/machines/schedule.ts";
import type { SimulationContext } from "../../sim/market/simulated-feature.ts";
import type { Request } from "../../sim/modules/http.ts";
import type { Reply } from "../../sim/world/http-client.ts";
import { type Line, sum } from "./model-actions.ts";
import { assertMatchesModel } from "./model-assertion.ts";
import type { Shelf } from "./model-shelf.ts";

interface DeliveryNote {
  readonly name: string;
  readonly location: string;
  readonly lines: readonly Line[];
}

export const deliverySituations = {
  added: "a named delivery was added",
  repeated: "a delivery was imported again",
  refused: "a delivery's name was refused for other goods",
} as const;

/**
 * Only items with less stock are delivered, so that the market's maximum refuses no delivery. A delayed copy of a
 * refused request could otherwise succeed in a later round.
 */
const reorderLevel = 25;

function drawLines(schedule: Schedule, shelf: Shelf): readonly Line[] {
  return (["Hoodie-M", "Hoodie-L", "Hoodie-L"] as const)
    .filter((name) => shelf.onHand(name) < reorderLevel && schedule.chance(0.7))
    .map((name) => ({ name, quantity: schedule.between(1, 3) }));
}

/** `send` repeats a request until it is answered. */
export function createReceivingClerk(
  { clients, cluster, nemesis, reached }: SimulationContext<string>,
  send: (request: Request) => Promise<Reply>,
) {
  const { schedule } = clients;
  const received: DeliveryNote[] = [];

  async function repeat(note: DeliveryNote): Promise<void> {
    if (schedule.chance(0.6)) {
      assert(!(await add(note)), `the delivery ${note.name} was added again`);
      return reached(deliverySituations.repeated);
    }
    const lines = note.lines.map(({ name, quantity }) => ({ name, quantity: quantity + 1 }));
    const { error } = JSON.parse((await importNote({ ...note, lines })).body);
    assertMatchesModel(`the refusal of other goods as ${note.name}`, error?.reason, "delivery-name-taken");
    reached(deliverySituations.refused);
  }

  /** Resolves to whether the market says that this request has added the goods. */
  async function add(note: DeliveryNote): Promise<boolean> {
    const { status, body } = await importNote(note);
    assert(status === 200, () => `${JSON.stringify(note)} was answered ${status} ${body}`);
    const { units, alreadyAddedAt } = JSON.parse(body).data.delivery;
    assertMatchesModel(`the units of ${note.name}`, units, sum(note.lines.map(({ quantity }) => quantity)));
    return alreadyAddedAt === undefined;
  }

  function importNote({ name, location, lines }: DeliveryNote): Promise<Reply> {
    const spelling = schedule.pick([name, name.toLowerCase()]);
    // Two drawn notes may have the same rows.
    return send({
      method: "POST",
      url: `${clients.itemPath("import")}?delivery=${spelling}&location=${location}&answer=delivery=new`,
      headers: { "content-type": "text/csv" },
      body: ["Name,Qty Received", ...lines.map((line) => `${line.name},${line.quantity}`)].join("\n"),
    });
  }

  return {
    /** Imports a new note or an earlier one. The caller then compares the market's stock with `shelf`. */
    async work(shelf: Shelf): Promise<void> {
      if (received.length > 0 && schedule.chance(0.5)) return repeat(schedule.pick(received));
      const [location, lines] = [schedule.pick(["default", "annex"]), drawLines(schedule, shelf)];
      if (lines.length === 0) return;
      const note = { name: `DN-${received.length + 1}`, location, lines };
      // A front-end that pauses now may have read the market before another copy is accepted, and submit after it.
      const machine = cluster.network.machineAt(schedule.pick(cluster.frontendPorts));
      nemesis.later(schedule.random() * 2, () => nemesis.pause(machine, 200));
      const copies = Array.from({ length: schedule.between(1, 3) }, () => add(note));
      // All replies may report a repetition, because the first one can be lost.
      const firsts = (await Promise.all(copies)).filter((isFirst) => isFirst);
      assert(firsts.length <= 1, `the delivery ${note.name} was added by two concurrent requests`);
      for (const { name, quantity } of lines)
        shelf.setOnHand(name, location, shelf.onHand(name, location) + quantity);
      shelf.reconcileLocations();
      received.push(note);
      reached(deliverySituations.added);
    },
  };
}
