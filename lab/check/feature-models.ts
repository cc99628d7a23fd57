/** Runs each feature's part of the history checker (its model.ts) on a recorded history, and merges their findings. */
import { loadFeatureParts } from "../feature-parts.ts";
import type { FeatureInferences, FeatureModel } from "./feature-model.ts";
import type { Recording } from "./history.ts";
import type { MergedRequests } from "./requests.ts";

const models = await loadFeatureParts<FeatureModel>("model.ts");

export function runFeatureModels(history: Recording, requests: MergedRequests): FeatureInferences {
  const all = models.map((model) => model(history, requests));
  return {
    unrequested: all.flatMap((each) => each.unrequested ?? []),
    contradictions: all.flatMap((each) => each.contradictions ?? []),
    objects: all.flatMap((each) => each.objects ?? []),
  };
}
