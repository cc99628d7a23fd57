/** Runs one of the console's lessons several times in a row, in a page that accepts the console's warning. */
import assert from "node:assert/strict";
import type { Page } from "playwright-core";

const lessonTimeoutMs = 90_000;

/** `predictions` has the index of a choice for each run. Each verdict must be complete, and about its own run's order. */
export async function runLesson(page: Page, number: number, predictions: readonly number[]): Promise<void> {
  const lesson = page.getByRole("region", { name: new RegExp(`^${number}\\. `) });
  let lastOrder = -1;
  for (const prediction of predictions) {
    await lesson.getByRole("radio").nth(prediction).check();
    await lesson.getByRole("button", { name: "Do it" }).click();
    const result = lesson.getByRole("status").or(lesson.getByRole("alert"));
    const text = (await result.textContent({ timeout: lessonTimeoutMs })) ?? "";
    const isRight = await lesson
      .locator(".right input")
      .isChecked({ timeout: 1_000 })
      .catch(() => assert.fail(text));
    assert.ok(text.startsWith(isRight ? "You were right." : "It turned out differently."), text);
    const order = Number(/Order (\d+), for/.exec(text)?.[1]);
    assert.ok(order > lastOrder, `after order ${lastOrder}: ${text}`);
    lastOrder = order;
    await lesson.getByRole("button", { name: "Once more" }).click();
  }
}
