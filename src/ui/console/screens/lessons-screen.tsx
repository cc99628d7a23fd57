/**
 * The console's screen for the eight lessons. In each, the user predicts an outcome, injects a fault with one button,
 * and sees whether the prediction was right.
 */

import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import type { LessonProgress, LessonVerdict } from "../../model/lesson-progress.ts";
import { useAsyncData } from "../../shared/market-data.ts";
import { ActionButton, MissingPermission, type ScreenProps, Section } from "../../shared/parts.tsx";
import { type LessonText, lessonTexts } from "./lesson-texts.ts";
import { useTabState } from "./use-tab-state.ts";

interface LessonProps extends ScreenProps {
  readonly lesson: LessonText;
  readonly number: number;
  readonly progress: LessonProgress | undefined;
  readonly isLoading: boolean;
  readonly reload: () => void;
}

interface Attempt {
  readonly predicted?: number | undefined;
  readonly verdict?: LessonVerdict;
  readonly failure?: string;
}

function Lesson({ state, actions, lesson, number, progress, isLoading, reload }: LessonProps): JSX.Element {
  const [{ predicted, verdict, failure } = {}, setAttempt] = useTabState<Attempt>(`lesson ${number}`);
  const [asked] = actions.unanswered<{ number: number }>("POST", "/api/lab/lesson");
  const isAsked = asked?.number === number;
  const run = async (): Promise<void> => {
    actions.confirmSimulation();
    setAttempt({ predicted });
    await actions.ask("lab/lesson", { number }).then(
      (reply) => setAttempt({ predicted, verdict: reply as LessonVerdict }),
      (error: Error) => setAttempt({ predicted, failure: error.message }),
    );
  };
  const again = (): void => {
    setAttempt(undefined);
    reload();
  };
  const question = (
    <fieldset disabled={isLoading || (isAsked && predicted !== undefined) || verdict !== undefined}>
      <legend>{lesson.question}</legend>
      {lesson.choices.map((choice, i) => (
        <label key={choice} class={verdict?.isDone && i === lesson.right ? "right" : ""}>
          <input
            type="radio"
            name={`lesson-${number}`}
            checked={predicted === i}
            onChange={() => setAttempt({ predicted: i })}
          />
          {choice}
        </label>
      ))}
    </fieldset>
  );
  const obstacle = verdict ? undefined : progress?.obstacle;
  return (
    <Section
      title={`${number}. ${lesson.title}`}
      aside={(verdict?.isDone || progress?.isDone) && <span class="verdict good">seen</span>}
    >
      <p>{lesson.promise}</p>
      <p class="attack">{lesson.attack}</p>
      {obstacle === undefined ? question : <p class="hint">{obstacle}</p>}
      {obstacle === undefined && verdict === undefined && (
        <div class="remedy">
          <ActionButton
            label={isAsked ? "Get the verdict" : "Do it"}
            busyLabel="Running …"
            kind="danger"
            disabled={!state.rights.lab || predicted === undefined || (asked !== undefined && !isAsked)}
            run={run}
          />
        </div>
      )}
      {failure !== undefined && (
        <p class="failure" role="alert">
          {failure}
        </p>
      )}
      {verdict !== undefined && (
        <div role="status">
          <p class="reason">
            {!verdict.isDone
              ? "Not all of it was seen. Try again."
              : `${predicted === lesson.right ? "You were right." : "It turned out differently."} ${lesson.reason}`}
          </p>
          <ul class="seen">
            {verdict.seen.map((step) => (
              <li key={step}>{step}</li>
            ))}
          </ul>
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
      {state.manualUrl !== undefined && (
        <p>
          <a href={`${state.manualUrl}/course/${lesson.page}`} target="_blank" rel="noopener">
            More: lesson {number} in the manual
          </a>
        </p>
      )}
    </Section>
  );
}

export function LessonsScreen(props: ScreenProps): JSX.Element {
  const { state, actions } = props;
  const { data, failure, reload } = useAsyncData("lessons", async () => {
    return state.rights.lab ? ((await actions.ask("lab/lessons")) as readonly LessonProgress[]) : [];
  });
  // The log cannot be read while a lesson has killed all replicas.
  useEffect(() => void (failure !== "" && reload()), [state.cluster?.leader, failure]);
  return (
    <div class="stack">
      <MissingPermission state={state} right="lab" text="Open another one that may break things" />
      {failure !== "" && <p class="failure">{failure}</p>}
      <div class="columns lessons">
        {lessonTexts.map((lesson, i) => (
          <Lesson
            {...props}
            key={lesson.title}
            lesson={lesson}
            number={i + 1}
            progress={data?.[i]}
            isLoading={data === undefined}
            reload={reload}
          />
        ))}
      </div>
    </div>
  );
}
