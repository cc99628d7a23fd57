/** Eight lessons: predict what will happen, break something with one button, and see whether you were right. */

import { h, type JSX } from "preact";
import { useState } from "preact/hooks";
import type { LessonProgress } from "../../model/lesson-progress.ts";
import { useLoaded } from "../../shared/market-data.ts";
import { ActionButton, MissingRight, type ScreenProps, Section } from "../../shared/parts.ts";
import { type LessonText, lessonTexts } from "./lesson-texts.ts";

interface LessonProps extends ScreenProps {
  readonly lesson: LessonText;
  readonly number: number;
  readonly progress: LessonProgress | undefined;
  readonly reload: () => void;
}

function Prediction(props: {
  readonly lesson: LessonText;
  readonly number: number;
  readonly predicted: number | undefined;
  readonly predict: (choice: number) => void;
  readonly isOver: boolean;
}): JSX.Element {
  const { lesson, number, predicted, predict, isOver } = props;
  return h(
    "fieldset",
    { disabled: isOver },
    h("legend", null, lesson.question),
    lesson.choices.map((choice, i) =>
      h(
        "label",
        { key: choice, class: isOver && i === lesson.right ? "right" : "" },
        h("input", {
          type: "radio",
          name: `lesson-${number}`,
          checked: predicted === i,
          onChange: () => predict(i),
        }),
        choice,
      ),
    ),
  );
}

function Lesson({ state, actions, lesson, number, progress, reload }: LessonProps): JSX.Element {
  const [predicted, setPredicted] = useState<number>();
  const [ran, setRan] = useState<LessonProgress>();
  const run = async (): Promise<void> => {
    actions.confirmSimulation();
    const all = (await actions.ask("lab/lesson", { number })) as readonly LessonProgress[];
    setRan(all[number - 1]);
    reload();
  };
  const again = (): void => {
    setRan(undefined);
    setPredicted(undefined);
  };
  const isRight = predicted === lesson.right;
  return h(
    Section,
    {
      title: `${number}. ${lesson.title}`,
      aside: progress?.isDone && h("span", { class: "verdict good" }, "seen"),
    },
    h("p", null, lesson.promise),
    h("p", { class: "attack" }, lesson.attack),
    h(Prediction, { lesson, number, predicted, predict: setPredicted, isOver: ran !== undefined }),
    ran === undefined
      ? h(
          "div",
          { class: "remedy" },
          h(ActionButton, {
            label: "Do it",
            kind: "danger",
            disabled: !state.rights.lab || predicted === undefined,
            run,
          }),
        )
      : h(
          "div",
          { role: "status" },
          h("p", { class: "reason" }, isRight ? "You were right." : "It came differently."),
          h("p", null, lesson.reason),
          h(
            "ul",
            { class: "seen" },
            ran.seen.map((step) => h("li", { key: step }, step)),
          ),
          !ran.isDone && h("p", { class: "failure" }, "Not all of it was seen. Try again."),
          h("button", { type: "button", onClick: again }, "Once more"),
        ),
    h("p", { class: "muted" }, "More: ", h("code", null, `docs/course/${lesson.page}`)),
  );
}

export function LessonsScreen(props: ScreenProps): JSX.Element {
  const { state, actions } = props;
  const { data, failure, reload } = useLoaded("lessons", async () => {
    return state.rights.lab ? ((await actions.ask("lab/lessons")) as readonly LessonProgress[]) : [];
  });
  return h(
    "div",
    { class: "stack" },
    h(MissingRight, { state, right: "lab", text: "Open another one that may break things" }),
    failure !== "" && h("p", { class: "failure" }, failure),
    h(
      "div",
      { class: "columns lessons" },
      lessonTexts.map((lesson, i) =>
        h(Lesson, { ...props, key: lesson.title, lesson, number: i + 1, progress: data?.[i], reload }),
      ),
    ),
  );
}
