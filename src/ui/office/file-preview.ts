/** Uploads a file as a dry run for the import screens, and again whenever the user changes a parameter or an answer. */
import { useRef, useState } from "preact/hooks";
import {
  type ColumnTable,
  type Finding,
  type ImportInputs,
  queryOf,
  withAskedQuestions,
  withMapping,
  withParameter,
  withRefusal,
} from "../model/file-choices.ts";
import { refusedImportText } from "../model/finding-text.ts";
import { type LoadState, useAsyncData } from "../shared/market-data.ts";
import { storedMappings } from "./file-mappings.ts";
import { RequestRefusedError, useOffice } from "./office.ts";

/** The outcome of a dry run. It has no `plan` if the market has refused the file. `problems` includes the questions. */
interface DryRunResult<Plan> {
  readonly plan?: Plan;
  readonly problems: readonly Finding[];
}

/** `Plan` is the reply of the import route, which says what the import changes. */
export interface FilePreview<Plan> {
  /** The query parameters that the user has set, and the market's questions with the user's answers. */
  readonly inputs: ImportInputs;
  /** Its data is `undefined` if a required parameter is missing, or the inputs changed before the upload began. */
  readonly loaded: LoadState<DryRunResult<Plan> | undefined>;
  changeInputs(update: (inputs: ImportInputs) => ImportInputs): void;
  /** Sets a query parameter, or removes it. A `column` replaces only an earlier one of the same field or heading. */
  set(parameter: string, value?: string): void;
  /** Drops the choices of columns, also for later files with these headings. */
  forgetMapping(): void;
  /** Imports what the preview shows. If the market refuses, for example after a colleague's change, it is renewed. */
  importForReal(): Promise<Plan>;
}

const emptyFile: Finding = { text: "The file is empty. Check that it was saved or downloaded completely." };

/** Each upload waits for the previous one, because the market processes one file at a time. */
let latestUpload: Promise<unknown> = Promise.resolve();

/** `path` is the import route, and ends with `?` or `&`. No preview is requested until `requiredParameter` is set. */
export function useFilePreview<
  Plan extends {
    readonly problems: readonly Finding[];
    readonly columnTable?: ColumnTable;
    readonly previewId?: string;
  },
>(path: string, file: Blob, requiredParameter?: string): FilePreview<Plan> {
  const { request, caller } = useOffice();
  const mappings = storedMappings(caller.market, path);
  const [inputs, changeInputs] = useState<ImportInputs>({ parameters: [], questions: [] });
  const query = queryOf(inputs);
  // A waiting preview sees only the `query` of the render that started it. This ref has the latest render's query.
  const latestQuery = useRef("");
  latestQuery.current = `${query}`;
  const send = async (mode: string): Promise<Plan> => {
    const url = `${path}${mode}&${query}`;
    const reply = latestUpload.then(() => request<Plan>("POST", url, file));
    latestUpload = reply.catch(() => {});
    return (await reply).data;
  };
  const loaded = useAsyncData(`${query}`, async () => {
    if (file.size === 0) return { problems: [emptyFile] };
    // Each preview uploads the whole file. So wait for the running upload first, and skip this preview if the user has
    // changed the inputs in the meantime.
    await latestUpload;
    const isOutdated = (): boolean => latestQuery.current !== `${query}`;
    const lacksRequiredParameter = requiredParameter ? !query.has(requiredParameter) : false;
    if (lacksRequiredParameter || isOutdated()) return undefined;
    const result = await send("dryRun=true").then(
      (plan): DryRunResult<Plan> => ({ plan, problems: plan.problems }),
      (error: unknown): DryRunResult<Plan> => {
        // A refusal that lists problems with the file is a result to show, not a failed request.
        if (error instanceof RequestRefusedError && error.details.problems?.length)
          return { problems: error.details.problems };
        throw error;
      },
    );
    if (isOutdated()) return result;
    // The market stops sending a question once it is answered. Keep the questions, so that answers can be changed.
    const withReply = (current: ImportInputs): ImportInputs =>
      withAskedQuestions(current, result.problems, result.plan?.columnTable);
    // There is a plan only once the columns are settled.
    if (result.plan) mappings.remember(withReply(inputs));
    changeInputs((current) => withMapping(withReply(current), mappings.recall(withReply(current))));
    return result;
  });
  const set: FilePreview<Plan>["set"] = (...setting) =>
    changeInputs((current) => withParameter(current, ...setting));
  const importForReal = (): Promise<Plan> => {
    // A table of parcels has no `previewId`, because it overwrites nothing.
    const previewId = loaded.data?.plan?.previewId;
    return send(previewId ? `preview=${previewId}` : "dryRun=false").catch((error: unknown) => {
      if (!(error instanceof RequestRefusedError)) throw error;
      const { problems = [], code } = error.details;
      changeInputs((current) => withRefusal(current, previewId, problems));
      if (problems.length > 0 || code === 409) loaded.reload();
      throw new Error(refusedImportText(error.details), { cause: error });
    });
  };
  const forgetMapping = (): void => {
    mappings.forget(inputs);
    set("column");
  };
  return { inputs, loaded, changeInputs, set, forgetMapping, importForReal };
}
