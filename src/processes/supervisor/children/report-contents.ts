/** Lets a supervised tier of a published system report its contents whenever they have changed, so that Replay has its past. */
import type { ProcessHost, RunningProcess } from "../../../protocol/process.ts";

/** States that last less than this may be skipped. */
const reportEveryMs = 250;

/** Reports until the process exits. */
export function reportContents(tier: RunningProcess, host: Pick<ProcessHost, "emit">): void {
  let reported = "";
  const report = (): void => {
    const { contents } = tier.status();
    const text = JSON.stringify(contents);
    if (contents !== undefined && text !== reported) host.emit({ kind: "course-contents", contents });
    reported = text;
  };
  report();
  setInterval(report, reportEveryMs).unref();
}
