/** The worker thread that renders the manual at low priority, sends it to the main thread, and exits. */
import { parentPort } from "node:worker_threads";
import { present } from "../../lib/assert.ts";
import { programFolder } from "../../lib/module-url.ts";
import { lowerThreadPriority } from "../../lib/threads/thread-priority.ts";
import { renderManual } from "./render-manual.ts";

lowerThreadPriority();
const manual = renderManual(programFolder);
const buffers = Array.from(manual.pages.values(), ({ html }) => html.buffer);
present(parentPort, "the thread that started this one").postMessage(manual, buffers);
