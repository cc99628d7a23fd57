/** Runs one of the console's lessons, in a page that accepts the console's warning. */
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import type { Verdict } from "../lesson-witness.test-support.ts";

const lessonTimeoutMs = 120_000;

/** `prediction` is the index of a choice. `meanwhile` runs after the button was pressed, and must end on the lessons' screen. */
export async function runLesson(
  page: Page,
  number: number,
  prediction: number,
  meanwhile?: () => Promise<void>,
): Promise<Verdict> {
  const lesson = page.getByRole("region", { name: new RegExp(`^${number}\\. `) });
  const choice = lesson.getByRole("radio").nth(prediction);
  await choice.check();
  const from = Date.now();
  await lesson.getByRole("button", { name: "Do it" }).click();
  await meanwhile?.();
  const result = lesson.getByRole("status").or(lesson.getByRole("alert"));
  const text = (await result.textContent({ timeout: lessonTimeoutMs })) ?? "";
  const to = Date.now();
  assert.ok(await choice.isChecked(), "the prediction is kept");
  const isRight = (await lesson.locator(".right input:checked").count()) === 1;
  assert.ok(
    text.startsWith(isRight ? "You were right." : "It turned out differently."),
    `${number}: ${text}`,
  );
  const sentences = await result.getByRole("listitem").allTextContents();
  await lesson.getByRole("button", { name: "Once more" }).click();
  return { lesson: number, sentences, from, to };
}
