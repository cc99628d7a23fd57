/**
 * The playground's controls for simulated time, its progress line for a story or a replay, and its "Copy link" button.
 */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { Select } from "../../../src/ui/shared/parts.tsx";
import type { PlaygroundView } from "../protocol.ts";
import { isInStory, isScripted, type PlayerProps, playbackSpeeds, type Speed } from "./player.ts";

const copyNoteDurationMs = 5_000;

export const formatSeconds = (ms: number): string => `${(ms / 1_000).toFixed(3)} s`;

function progressText({ story, replay }: PlaygroundView): string {
  if (replay !== undefined) return `Replaying a link until ${formatSeconds(replay.untilMs)}`;
  if (story === undefined) return "";
  const step = Math.max(1, story.begun);
  return `Step ${step} of ${story.steps.length}: ${story.steps[step - 1]?.title}`;
}

function CopyLink({ player }: PlayerProps): JSX.Element {
  const [note, setNote] = useState("");
  const copy = async (): Promise<string> => {
    if (!player.saveLinkToAddressBar()) return "This run is too long for a link.";
    try {
      await navigator.clipboard.writeText(location.href);
      return "Copied.";
    } catch {
      return "Copy it from the address bar.";
    }
  };
  const show = (text: string): void => {
    setNote(text);
    setTimeout(setNote, copyNoteDurationMs, "");
  };
  return (
    <span class="action">
      <button type="button" onClick={() => void copy().then(show)}>
        Copy link
      </button>
      <span role="status">{note}</span>
    </span>
  );
}

export function TimeControls(props: PlayerProps): JSX.Element {
  const { player, view } = props;
  const { isStopped, speed, failure } = player.state;
  const checkbox = (label: string, setting: "showsRoutine" | "waitsAfterSteps"): JSX.Element => (
    <label>
      <input
        type="checkbox"
        checked={player.state[setting]}
        onChange={(event) => player.set({ [setting]: event.currentTarget.checked })}
      />
      {label}
    </label>
  );
  // Use `aria-disabled`, because a button with `disabled` would lose the keyboard focus.
  const button = (label: string, click: () => unknown, isEnabled = true): JSX.Element => (
    <button type="button" aria-disabled={!isEnabled} onClick={() => isEnabled && click()}>
      {label}
    </button>
  );
  return (
    <>
      <div class="row">
        {button(isStopped ? "Run" : "Stop", () => player.set({ isStopped: !isStopped, isSkipping: false }))}
        {button("Next message", () => player.nextMessage())}
        <Select
          label="Speed"
          value={speed}
          options={Object.entries(playbackSpeeds).map(([name, { label }]) => [name, label])}
          choose={(name) => player.set({ speed: name as Speed })}
        />
        <span id="clock" role="timer" aria-label="Simulated time">
          {formatSeconds(view.elapsedMs)}
        </span>
        {checkbox("Show heartbeats", "showsRoutine")}
        {view.story && checkbox("Wait after each step", "waitsAfterSteps")}
        <CopyLink {...props} />
      </div>
      {(view.story || view.replay) && (
        <div class="row progress">
          <h2 aria-live="polite">{progressText(view)}</h2>
          {view.story && button("Next step", () => player.nextStep(), isInStory(view) && player.rate === 0)}
          {view.story && button("Start again", () => player.open(`story=${view.story?.name}`))}
          {button(
            "Skip to the end",
            () => player.set({ isSkipping: true, isStopped: false }),
            isScripted(view),
          )}
        </div>
      )}
      {failure !== "" && (
        <p class="card failure" role="alert">
          {failure}
        </p>
      )}
    </>
  );
}
