/** Previews an imported file, and again whenever the user changes a parameter or answers a question. */
import { useRef, useState } from "preact/hooks";
import { type FileChoices, type Finding, withAsked, withParameter } from "../model/file-choices.ts";
import { type LoadState, useAsyncData } from "../shared/market-data.ts";
import { RequestRefusedError, useOffice } from "./office.ts";

/** The reply to a dry run. It has no `plan` if the market has refused the file. */
interface Review<Plan> {
  readonly plan?: Plan;
  readonly problems: readonly Finding[];
}

export interface FilePreview<Plan> {
  readonly choices: FileChoices;
  readonly loaded: LoadState<Review<Plan> | undefined>;
  change(update: (choices: FileChoices) => FileChoices): void;
  set(parameter: string, value?: string): void;
  carryOut(): Promise<Plan>;
}

/** The latest upload, which may be that of another file. A front-end processes only one file at a time. */
let latestUpload: Promise<unknown> = Promise.resolve();

/** `path` ends with `?` or `&`. Nothing is sent until the parameter `required` is set. */
export function useFilePreview<Plan extends Review<never>>(
  path: string,
  file: Blob,
  required?: string,
): FilePreview<Plan> {
  const { request } = useOffice();
  const [choices, change] = useState<FileChoices>({ parameters: [], questions: [] });
  const query = new URLSearchParams(choices.parameters.map((pair) => [...pair]));
  for (const { answer } of choices.questions) if (answer) query.append("answer", answer);
  const latestQuery = useRef("");
  latestQuery.current = `${query}`;
  const send = async (dryRun: boolean): Promise<Plan> => {
    const url = `${path}ask=true&dryRun=${dryRun}&${query}`;
    const reply = latestUpload.then(() => request<Plan>("POST", url, file));
    latestUpload = reply.catch(() => {});
    return (await reply).data;
  };
  const loaded = useAsyncData(`${query}`, async () => {
    // Each preview uploads the file, so skip those that further typing has outdated.
    await latestUpload;
    const isOutdated = (): boolean => latestQuery.current !== `${query}`;
    if ((required && !query.has(required)) || isOutdated()) return undefined;
    const review = await send(true).then(
      (plan): Review<Plan> => ({ plan, problems: plan.problems }),
      (error: unknown) => {
        if (error instanceof RequestRefusedError && error.details.problems?.length)
          return { problems: error.details.problems };
        throw error;
      },
    );
    if (!isOutdated()) change((now) => withAsked(now, review.problems));
    return review;
  });
  const set: FilePreview<Plan>["set"] = (...setting) => change((now) => withParameter(now, ...setting));
  return { choices, loaded, change, set, carryOut: () => send(false) };
}
