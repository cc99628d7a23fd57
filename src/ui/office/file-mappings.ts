/** Remembers in the browser what the user has said about a file's columns, for the next file with the same headings. */
import { type ImportInputs, type Mapping, mappingOf } from "../model/file-choices.ts";

/** Beyond this number, the mappings that were used least recently are forgotten. */
const mappingsMax = 50;

export interface Mappings {
  recall(inputs: ImportInputs): Mapping | undefined;
  /** Stores the user's choices of columns, if there are any. */
  remember(inputs: ImportInputs): void;
  forget(inputs: ImportInputs): void;
}

/** Columns without any heading have none, because their number says nothing about them. */
function keyOf({ table }: ImportInputs): string | undefined {
  const headings = table?.columns.map(({ heading }) => heading) ?? [];
  return headings.some(Boolean) ? JSON.stringify(headings) : undefined;
}

/** `job` is any text that names the job. A browser whose storage is full or blocked remembers nothing. */
export function storedMappings(market: string, job: string): Mappings {
  const storageKey = `bazaar columns for ${job} in ${market}`;
  const read = (): Map<string | undefined, Mapping> => {
    try {
      return new Map(JSON.parse(localStorage.getItem(storageKey) ?? "[]"));
    } catch {
      return new Map();
    }
  };
  const replace = (inputs: ImportInputs, mapping?: Mapping): void => {
    const [key, all] = [keyOf(inputs), read()];
    all.delete(key);
    if (key && mapping) all.set(key, mapping);
    try {
      localStorage.setItem(storageKey, JSON.stringify([...all].slice(-mappingsMax)));
    } catch {
      // The import works without its memory.
    }
  };
  return {
    recall: (inputs) => read().get(keyOf(inputs)),
    remember(inputs) {
      const mapping = mappingOf(inputs);
      if (mapping) replace(inputs, mapping);
    },
    forget: (inputs) => replace(inputs),
  };
}
