/** The browser entry point of the console. It connects to the console's server, and re-renders on every update. */

import { render } from "preact";
import { applyFrame, emptyViewState } from "../model/view-state.ts";
import { createMarketApi } from "../office/market-requests.ts";
import { resetScrollAndFocus } from "../shared/page-layout.tsx";
import { type ConnectionEvents, connect } from "./connection.ts";
import { App, type AppProps } from "./screens/app.tsx";
import { clearTabState } from "./screens/use-tab-state.ts";
import { serverActions } from "./server-actions.ts";
import { joinTabs } from "./tabs.ts";

const token = location.hash.slice(1);
const headers = { authorization: `Bearer ${token}` };
const api = createMarketApi("/api/market/-/", token);

let state = emptyViewState;
let connection: AppProps["connection"] = "lost";
let isRenderScheduled = false;

function navigateTo(path: string): void {
  // Keep the URL fragment, so that a reloaded or copied URL still contains the access token.
  history.pushState(null, "", `${path}${location.hash}`);
  scheduleRender();
  resetScrollAndFocus();
}

const actions = serverActions(headers, navigateTo, () => state.rights.isSample === true);

function scheduleRender(): void {
  if (isRenderScheduled) return;
  isRenderScheduled = true;
  // Render at most once per animation frame, however many updates arrive. A hidden tab renders nothing.
  requestAnimationFrame(() => {
    isRenderScheduled = false;
    const path = location.pathname + location.search;
    render(
      <App state={state} actions={actions} api={api} path={path} connection={connection} />,
      document.body,
    );
  });
}

function switchToken(accepted: string): void {
  if (accepted === token) return;
  history.replaceState(null, "", `#${accepted}`);
  location.reload();
}

// A browser does not load an address that differs only in its fragment. But another token may mean another market or version.
addEventListener("popstate", () => (location.hash.slice(1) === token ? scheduleRender() : location.reload()));
// Handle clicks on internal links here, so that switching screens does not reload the page.
document.body.addEventListener("click", (event) => {
  const link = (event.target as Element).closest("a");
  if (link === null || link.hash !== location.hash || event.ctrlKey || event.metaKey || event.shiftKey)
    return;
  event.preventDefault();
  navigateTo(link.pathname + link.search);
});

const events: ConnectionEvents = {
  frames: (frames) => {
    state = frames.reduce(applyFrame, state);
    if (frames.some(({ kind }) => kind === "ended")) clearTabState();
    scheduleRender();
  },
  changed: (now) => {
    connection = now;
    if (now === "live") tellTabs({ kind: "live", token });
    if (now === "refused") tellTabs({ kind: "refused" });
    // A live connection sends frames at once, and the first one decides which screen opens.
    if (now !== "live") scheduleRender();
  },
};
let stream = new AbortController();
void connect(headers, events, stream.signal);

const tellTabs = joinTabs((message): void => {
  if (message.kind === "refused") {
    // Without a connection, the page that asks may belong to another program on this port.
    if (connection === "live") tellTabs({ kind: "live", token });
  } else if (connection === "refused") switchToken(message.token);
  // Browsers open at most six connections to a server, so six streams would block every other request.
  else if (document.hidden) stream.abort();
});
document.addEventListener("visibilitychange", () => {
  if (document.hidden || !stream.signal.aborted) return;
  stream = new AbortController();
  void connect(headers, events, stream.signal);
});
