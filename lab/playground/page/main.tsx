/** Starts the playground's page. */
import { render } from "preact";
import { App } from "./app.tsx";
import { Player } from "./player.ts";
import { startWorker } from "./start-worker.ts";

const player: Player = new Player(startWorker(), () => render(<App player={player} />, document.body));
const openRunFromUrl = (): void => void player.open(location.hash.slice(1));

addEventListener("hashchange", openRunFromUrl);
openRunFromUrl();
void player.play();
