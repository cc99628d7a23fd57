/** Starts the page in a browser: connects it to the console's server, and draws it again when something changes. */
import { render } from "preact";
import { emptyView, reduce } from "../model/view-state.ts";
import { marketApi } from "../office/market-requests.ts";
import { startAtTop } from "../shared/frame.tsx";
import { connect } from "./connection.ts";
import { App, type AppProps } from "./screens/app.tsx";
import { serverActions } from "./server-actions.ts";

const token = location.hash.slice(1);
const headers = { authorization: `Bearer ${token}` };
const api = marketApi("/api/market/-/", token);

let state = emptyView;
let connection: AppProps["connection"] = "lost";
let isDue = false;

function go(path: string): void {
  // The fragment stays: a reloaded or copied address still has the token.
  history.pushState(null, "", `${path}${location.hash}`);
  draw();
  startAtTop();
}

const actions = serverActions(headers, go);

function draw(): void {
  if (isDue) return;
  isDue = true;
  // Several frames in one period are drawn once. A hidden tab draws nothing.
  requestAnimationFrame(() => {
    isDue = false;
    const path = location.pathname + location.search;
    render(
      <App state={state} actions={actions} api={api} path={path} connection={connection} />,
      document.body,
    );
  });
}

addEventListener("popstate", draw);
// A link leads to another screen without loading the page again.
document.body.addEventListener("click", (event) => {
  const link = (event.target as Element).closest("a");
  if (link === null || link.hash !== location.hash || event.ctrlKey || event.metaKey || event.shiftKey)
    return;
  event.preventDefault();
  go(link.pathname + link.search);
});
draw();
void connect(headers, {
  frames: (frames) => {
    state = frames.reduce(reduce, state);
    draw();
  },
  changed: (now) => {
    connection = now;
    draw();
  },
});
