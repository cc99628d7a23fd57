/** The browser entry point of a saved recording of a market's history. The data is embedded in the same HTML file. */
import { render } from "preact";
import type { Recording } from "../model/recording.ts";
import { emptyViewState } from "../model/view-state.ts";
import type { ConsoleActions } from "../shared/actions.ts";
import { Replay } from "./screens/replay-screen.tsx";

const recording = JSON.parse(document.getElementById("recording")?.textContent ?? "{}") as Recording;

/** A recording is read-only, so every action is rejected. */
const rejectAction = (): Promise<never> =>
  Promise.reject(new Error("This action is not available, because a recording is read-only."));
const actions: ConsoleActions = {
  go: () => undefined,
  fault: rejectAction,
  market: rejectAction,
  unanswered: () => [],
  ask: rejectAction,
  confirmSimulation: () => undefined,
};

render(
  <div class="app">
    <header>
      <span class="brand">Bazaar</span>recording of {recording.market}
    </header>
    <main>
      <h1>Recording</h1>
      <Replay recording={recording} state={emptyViewState} actions={actions} />
    </main>
  </div>,
  document.body,
);
