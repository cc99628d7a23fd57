/** The demo's final comparisons, which show that no order was lost. */
import { isDeepStrictEqual } from "node:util";
import { createCodecs } from "../../published/wires/all.ts";
import { readServerFile, readStoredLines } from "../harness/stored-orders.ts";
import type { DemoOrder } from "./demo-client.ts";
import type { Scene, SceneContext } from "./scene.ts";

const orderText = ({ number, side, quantity, name }: DemoOrder): string =>
  `${number}: ${side} ${quantity} ${name}`;

async function readStoredOrders(
  { market, client, traced }: SceneContext,
  replica: string,
): Promise<string[]> {
  if (!traced.isCourse) return (await readStoredLines(market, replica)).map(orderText);
  const { orderFile } = createCodecs(client.dialectName, client.definition, await market.process(replica));
  return orderFile.read(readServerFile(market, replica, orderFile.name)).rows.map(orderText);
}

function formatColumns(columns: readonly (readonly string[])[]): readonly string[] {
  const width = 24;
  const cell = (text = ""): string =>
    (text.length > width - 2 ? `${text.slice(0, width - 3)}…` : text).padEnd(width);
  const length = Math.max(...columns.map((column) => column.length));
  return Array.from({ length }, (_, row) =>
    `    ${columns.map((column) => cell(column[row])).join("")}`.trimEnd(),
  );
}

export const equalOrderLogsScene: Scene = {
  title: "Equal order logs",
  introduction: "These are the orders that the client noted, and those in the file of each replica.",
  async play(context) {
    const { market, client, traced, transcript } = context;
    // A published leader answers only after its followers have, so there is nothing to wait for.
    const { processes } = traced.isCourse ? await market.status() : await market.untilHealthy();
    const replicas = processes.filter(({ role }) => role === "order").map(({ name }) => name);
    const own = client.orders.map(orderText);
    const columns = await Promise.all(
      replicas.map(async (name) => [name, ...(await readStoredOrders(context, name))]),
    );
    transcript.add(...formatColumns([["client", ...own], ...columns]), "");
    traced.expect(
      columns.every(([, ...orders]) => isDeepStrictEqual(orders, own)),
      `Each replica has exactly the ${own.length} orders that were acknowledged.`,
    );
  },
};

export const finalComparisonScene: Scene = {
  title: "The client's final comparison",
  introduction: "Before it leaves, the client compares the server's answers with its own notes.",
  async play({ client, traced, items, transcript }) {
    const { query } = client.dialect;
    if (query === undefined) {
      for (const item of items) await client.lookUp(item);
      return transcript.pass(
        "This system cannot look orders up, but each stock agrees with the client's orders.",
      );
    }
    let matches = 0;
    for (const own of client.orders) {
      const { value } = await client.sendCall(query, own.number);
      if (value !== undefined && orderText({ ...own, ...value }) === orderText(own)) matches++;
    }
    return traced.expect(matches === client.orders.length, `All ${client.orders.length} orders match.`);
  },
};
