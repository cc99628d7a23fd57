/** Starts the page of a recording, which is part of the same file. */
import { h, render } from "preact";
import type { Recording } from "../model/recording.ts";
import { emptyView } from "../model/view-state.ts";
import type { Actions } from "../shared/actions.ts";
import { Replay } from "./screens/replay-screen.ts";

const root = document.getElementById("page");
const recording = JSON.parse(document.getElementById("recording")?.textContent ?? "{}") as Recording;

/** Nothing can be changed in the past. */
const nothing = (): Promise<never> => Promise.reject(new Error("This is a recording."));
const actions: Actions = {
  go: () => undefined,
  fault: nothing,
  market: nothing,
  ask: nothing,
  confirmSimulation: () => undefined,
};

if (root !== null) {
  const title = h(
    "header",
    null,
    h("span", { class: "brand" }, "Bazaar"),
    `recording of ${recording.market}`,
  );
  const screen = h(Replay, { recording, state: emptyView, actions });
  render(h("div", { class: "app" }, title, h("main", null, h("h1", null, "Recording"), screen)), root);
}
