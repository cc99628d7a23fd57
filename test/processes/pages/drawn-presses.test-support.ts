/**
 * Presses the console's buttons in a drawn order, loses requests and replies, and presses again as the page advises. The
 * market must then show each change once. Meanwhile a drawn fault holds, which the trace of the last order must name.
 */
import assert from "node:assert/strict";
import type { Locator, Page } from "playwright-core";
import { call, dataOf } from "../../../lab/harness/http.ts";
import type { Market } from "../../../lab/harness/market.ts";
import { readLoggedEvents } from "../../../src/processes/supervisor/children/logged-events.ts";

interface PressTrial {
  readonly market: Market;
  readonly history: string[];
  draw<T>(choices: readonly T[]): T;
}

/** Ends the page's own retries of a change. The page's clock must be installed. */
export const skipDeadline = (page: Page): Promise<void> => page.clock.fastForward(10_000);

/** Each fault spares the leader and a majority. */
const earlierFaults = [
  [{ verb: "slow", name: "catalog-1", delayMs: 20, loss: 0 }, "the links of catalog-1 were delayed by 20 ms"],
  [{ verb: "cut", a: "catalog-1", b: "order-1", oneWay: true }, "catalog-1 could not send to order-1"],
  [{ verb: "pause", name: "catalog-1" }, "catalog-1 was paused"],
] as const;

export async function drawPresses(
  page: Page,
  { market, history, draw }: PressTrial,
  rounds: number,
): Promise<void> {
  const open = (name: string): Promise<void> => page.getByRole("link", { name, exact: true }).click();
  const button = (name: string | RegExp): Locator => page.getByRole("button", { name, exact: true }).first();
  const tux = async () => dataOf(await call(`${market.url}/api/toys/Tux`));
  let fate = "answered";
  let onLost = (): void => undefined;
  page.on("dialog", (dialog) => void dialog.accept());
  await page.clock.install();
  await page.reload();
  await page.route(/\/api\/(market|lab)\//, async (route) => {
    const [request, drawn] = [route.request(), fate];
    // Of two buyers, only one loses the reply.
    if (request.method() === "GET" || drawn === "answered" || request.postData()?.includes("Ben"))
      return await route.continue();
    if (drawn === "reply lost") await route.fetch();
    await route.abort();
    onLost();
  });
  /** The first press loses its reply. Further ones have a drawn fate, until one is answered. */
  const press = async (name: string | RegExp): Promise<void> => {
    for (fate = "reply lost"; ; fate = draw(["answered", "answered", "reply lost", "request lost"])) {
      history.push(`${name}: ${fate}`);
      const lost = new Promise<void>((resolve) => {
        onLost = resolve;
      });
      await button(name).click();
      if (fate === "answered") break;
      await lost;
      if (name === "Both buy at the same moment")
        await page.getByLabel("Ben's window").getByText("bought").first().waitFor();
      await skipDeadline(page);
      await page.getByText("it will not be done twice").waitFor();
    }
    await page.locator("[aria-disabled]").waitFor({ state: "detached" });
    assert.deepEqual(
      await page.locator(".action .failure, .results .bad").allTextContents(),
      [],
      history.join(),
    );
  };
  /** Each presses buttons, and resolves to the units that they must have taken. */
  const purchases: readonly (() => Promise<number>)[] = [
    () => press("Buy one").then(() => 1),
    () => press("Both buy at the same moment").then(() => 2),
    async () => {
      const next = draw(["Pay", "Give it back"]);
      for (const name of ["Reserve one", next]) await press(name);
      return next === "Pay" ? 1 : 0;
    },
    async () => {
      await press("Leave only one");
      assert.equal((await tux()).quantity, 1);
      await press(/^Put .* back$/);
      return 0;
    },
  ];
  for (let round = 0; round < rounds; round++) {
    const [fault, clause] = draw(earlierFaults);
    await market.ask(fault);
    await open("Two buyers");
    const start = draw([...purchases.keys()]);
    for (const purchase of [...purchases.slice(start), ...purchases.slice(0, start)]) {
      const before = Number((await tux()).quantity);
      const taken = await purchase();
      const { quantity, held } = await tux();
      assert.deepEqual({ quantity, held }, { quantity: before - taken, held: 0 }, history.join(", "));
    }
    await button(/^order \d+$/).click();
    await page.locator(".reason", { hasText: clause }).waitFor();
    await market.ask(fault.verb === "pause" ? { verb: "resume", name: fault.name } : { verb: "heal" });
  }

  await open("Break it");
  await page.getByLabel("Which process?").selectOption("catalog-1");
  await press("Kill");
  const kills = readLoggedEvents(`${market.data}/logs`).filter(
    ({ event }) => event.kind === "process-killed",
  );
  assert.equal(kills.length, 1, history.join(", "));
}
