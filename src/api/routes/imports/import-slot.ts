/** Runs one import at a time, because each keeps its whole file in memory. */

import { importLimits } from "../../../imports/findings/limits.ts";
import { type NodeHttpContext, respondProblem } from "../../http/request/http-context.ts";
import { problem } from "../../http/request/problem.ts";
import { receiveFile } from "./file-body.ts";

const importInProgress = problem(
  { reason: "import-in-progress", status: 409 },
  "Another import is in progress at this front-end. Nothing happened; try again in a few seconds.",
);

export class ImportSlot {
  #isTaken = false;

  /**
   * Receives the file and runs `work`, or refuses the request if another import is running. `work` must answer the
   * request, and must not reject.
   */
  run(http: NodeHttpContext, work: (file: Uint8Array) => Promise<void>): void {
    if (this.#isTaken) return respondProblem(http, importInProgress);
    this.#isTaken = true;
    http.request.socket.setTimeout(importLimits.replyMs);
    // If the upload is unusable, `receiveFile` answers the request itself and resolves to undefined.
    const done = receiveFile(http).then((file) => file && work(file));
    return void done.finally(() => {
      this.#isTaken = false;
    });
  }
}
