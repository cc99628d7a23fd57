import { after } from "node:test";

/** Changes some limits until the calling test file ends. Later files may run in the same process. */
export function overrideLimits<Limits extends object>(
  limits: Limits,
  changes: Partial<Record<keyof Limits, number>>,
): void {
  const usual = { ...limits };
  Object.assign(limits, changes);
  after(() => {
    Object.assign(limits, usual);
  });
}
