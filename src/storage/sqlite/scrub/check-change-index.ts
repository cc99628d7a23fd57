/** Verifies that the index of changes finds each change up to its mark. Surplus entries are harmless. */
import { schema } from "../../../app/schema.ts";
import { mergeByPosition } from "../../../market/state/changes-page.ts";
import { liveRunsReader, runSearcher } from "../indexes/sorted-runs.ts";
import { changeMarkSql, hashesOfRow, hourOf, type Stretch } from "../search/change-index.ts";
import { changeSourcesReader } from "../tables/change-sources.ts";
import { prepare, prepareColumn, transactional } from "../tables/statements.ts";
import { type Check, rowsPerTransaction } from "./check.ts";

export const checkChangeIndex: Check = (database, _, pace) => {
  const selectMark = prepareColumn<[], number>(database, `SELECT ${changeMarkSql}`);
  let mark = selectMark.get() ?? 0;
  const [live, search] = [liveRunsReader(database, "change"), runSearcher(database, "change")];
  const stretchAt = prepare<[number], Stretch>(
    database,
    "SELECT * FROM change_hours WHERE first <= +? ORDER BY first DESC LIMIT 1",
  );
  const sources = changeSourcesReader(database);
  let [checked, previousFirst] = [0, 0];
  const checkRange = transactional(database, (): string | undefined => {
    // The writer may have emptied the index meanwhile.
    mark = Math.max(checked, Math.min(mark, selectMark.get() ?? 0));
    const runs = live();
    let count = 0;
    for (const row of mergeByPosition(schema, sources.within([checked, mark]))) {
      const { position, at } = row;
      const { first = 0, last = 0, hour } = stretchAt.get(position) ?? {};
      const isFound = (hash: number) => [...search(runs, hash, position - 1, position + 1)].length > 0;
      const hasStretch =
        (first === position || first === previousFirst) && last >= position && hour === hourOf(at);
      if (!hasStretch || !hashesOfRow(row).every(isFound))
        return `the index of changes lacks position ${position}`;
      [checked, previousFirst] = [position, first];
      if (++count === rowsPerTransaction) return undefined;
    }
    checked = mark;
    return undefined;
  });
  while (checked < mark) {
    pace();
    const problem = checkRange();
    if (problem !== undefined) return problem;
  }
  return undefined;
};
