/**
 * The console's screen for the eight lessons. In each, the user predicts an outcome, injects a fault with one button,
 * and sees whether the prediction was right.
 */

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { standaloneObstacle } from "../../../health/majority.ts";
import type { LessonProgress } from "../../model/lesson-progress.ts";
import { useAsyncData } from "../../shared/market-data.ts";
import { ActionButton, MissingPermission, type ScreenProps, Section } from "../../shared/parts.tsx";
import { type LessonText, lessonTexts } from "./lesson-texts.ts";

interface LessonProps extends ScreenProps {
  readonly lesson: LessonText;
  readonly number: number;
  readonly progress: LessonProgress | undefined;
  readonly reload: () => void;
}

function PredictionQuestion(props: {
  readonly lesson: LessonText;
  readonly number: number;
  readonly predicted: number | undefined;
  readonly predict: (choice: number) => void;
  readonly isOver: boolean;
}): JSX.Element {
  const { lesson, number, predicted, predict, isOver } = props;
  return (
    <fieldset disabled={isOver}>
      <legend>{lesson.question}</legend>
      {lesson.choices.map((choice, i) => (
        <label key={choice} class={isOver && i === lesson.right ? "right" : ""}>
          <input
            type="radio"
            name={`lesson-${number}`}
            checked={predicted === i}
            onChange={() => predict(i)}
          />
          {choice}
        </label>
      ))}
    </fieldset>
  );
}

function Lesson({ state, actions, lesson, number, progress, reload }: LessonProps): JSX.Element {
  const [predicted, setPredicted] = useState<number>();
  const [ran, setRan] = useState<LessonProgress>();
  const run = async (): Promise<void> => {
    actions.confirmSimulation();
    setRan((await actions.ask("lab/lesson", { number })) as LessonProgress);
    reload();
  };
  const again = (): void => {
    setRan(undefined);
    setPredicted(undefined);
  };
  const isRight = predicted === lesson.right;
  return (
    <Section
      title={`${number}. ${lesson.title}`}
      aside={(ran ?? progress)?.isDone && <span class="verdict good">seen</span>}
    >
      <p>{lesson.promise}</p>
      <p class="attack">{lesson.attack}</p>
      <PredictionQuestion
        lesson={lesson}
        number={number}
        predicted={predicted}
        predict={setPredicted}
        isOver={ran !== undefined}
      />
      {ran === undefined ? (
        <div class="remedy">
          <ActionButton
            label="Do it"
            kind="danger"
            disabled={!state.rights.lab || predicted === undefined || state.cluster?.standalone === true}
            run={run}
          />
        </div>
      ) : (
        <div role="status">
          {ran.isDone && <p class="reason">{isRight ? "You were right." : "It turned out differently."}</p>}
          <p>{lesson.reason}</p>
          <ul class="seen">
            {ran.seen.map((step) => (
              <li key={step}>{step}</li>
            ))}
          </ul>
          {!ran.isDone && <p class="failure">Not all of it was seen. Try again.</p>}
          <button type="button" onClick={again}>
            Once more
          </button>
        </div>
      )}
      {Object.entries(lesson.stories ?? {}).map(([name, title]) => (
        <p key={name}>
          <a href={`/playground#story=${name}`} target="_blank" rel="noopener">
            Watch “{title}” in the playground
          </a>
        </p>
      ))}
      <p class="muted">
        More: <code>docs/course/{lesson.page}</code>
      </p>
    </Section>
  );
}

export function LessonsScreen(props: ScreenProps): JSX.Element {
  const { state, actions } = props;
  const { data, failure, reload } = useAsyncData("lessons", async () => {
    return state.rights.lab ? ((await actions.ask("lab/lessons")) as readonly LessonProgress[]) : [];
  });
  return (
    <div class="stack">
      <MissingPermission state={state} right="lab" text="Open another one that may break things" />
      {state.cluster?.standalone && <p class="muted">{standaloneObstacle}</p>}
      {failure !== "" && <p class="failure">{failure}</p>}
      <div class="columns lessons">
        {lessonTexts.map((lesson, i) => (
          <Lesson
            {...props}
            key={lesson.title}
            lesson={lesson}
            number={i + 1}
            progress={data?.[i]}
            reload={reload}
          />
        ))}
      </div>
    </div>
  );
}
