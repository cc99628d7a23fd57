/** The browser entry point of the console. It connects to the console's server, and re-renders on every update. */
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
  // Keep the URL fragment, so that a reloaded or copied URL still contains the access token.
  history.pushState(null, "", `${path}${location.hash}`);
  draw();
  startAtTop();
}

const actions = serverActions(headers, go);

function draw(): void {
  if (isDue) return;
  isDue = true;
  // Render at most once per animation frame, however many updates arrive. A hidden tab renders nothing.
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
// Handle clicks on internal links here, so that switching screens does not reload the page.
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
