/** Applies the models of all features to a history. */
import { loadParts } from "../feature-parts.ts";
import type { FeatureModel, Inferences } from "./feature-model.ts";
import type { Recording } from "./history.ts";
import type { Requests } from "./requests.ts";

const models = await loadParts<FeatureModel>("model.ts");

export function inferByFeatures(history: Recording, requests: Requests): Inferences {
  const all = models.map((model) => model(history, requests));
  return {
    unrequested: all.flatMap((each) => each.unrequested ?? []),
    contradictions: all.flatMap((each) => each.contradictions ?? []),
    objects: all.flatMap((each) => each.objects ?? []),
  };
}
