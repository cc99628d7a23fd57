/** The playground's page. Its first screen is the stage: both systems and the time controls. The details follow below. */
import type { JSX } from "preact";
import { EmptyState, Select } from "../../../src/ui/shared/parts.tsx";
import { storyTitles, systemNames } from "../protocol.ts";
import { ActionControls, CopyLink } from "./action-controls.tsx";
import { Explanation } from "./explanation.tsx";
import { type Player, type PlayerProps, sharedPauseMsMax } from "./player.ts";
import { StoryIntroduction, StorySteps } from "./story.tsx";
import { SystemDetails } from "./system-details.tsx";
import { SystemPanel, verdictMarks } from "./system-panel.tsx";
import { PlaybackSettings, TimeControls } from "./time-controls.tsx";

function StoryChoice({ player }: { readonly player: Player }): JSX.Element {
  return (
    <Select
      label="Story"
      value={/^#story=([a-z-]+)$/.exec(player.slide || player.state.isBusy ? location.hash : "")?.[1] ?? ""}
      options={Object.entries({ "": "Free play", ...storyTitles })}
      choose={(name) => player.choose(name && `story=${name}`)}
    />
  );
}

function Headline(props: PlayerProps): JSX.Element {
  const { story } = props.view;
  if (props.player.slide === undefined || story === undefined) return <ActionControls {...props} />;
  const invitation =
    props.player.state.slides.length > 1 ? "Press Next or → to begin." : "Preparing the story …";
  return (
    <h2 class="step" aria-live="polite">
      <span class="muted">{story.begun === 0 ? invitation : `${story.begun}/${story.steps.length}`}</span>{" "}
      {story.steps[story.begun - 1]?.title}
    </h2>
  );
}

function SharedRunNote({ view }: Pick<PlayerProps, "view">): JSX.Element {
  return (
    <p class="shared" role="status">
      {view.replay
        ? `This is the replay of a shared run. It skips pauses after ${sharedPauseMsMax / 1_000} s. Any action of yours ends it.`
        : "The replay of the shared run has ended. You can go on from here."}
    </p>
  );
}

function Systems(props: PlayerProps): JSX.Element {
  const { player, view } = props;
  const isIntroduction = player.slide !== undefined && player.state.position === 0;
  return (
    <>
      <div class="tabs narrow-only">
        {systemNames.map((name) => (
          <button
            key={name}
            type="button"
            aria-pressed={name === player.state.chosenSystem}
            onClick={() => player.set({ chosenSystem: name })}
          >
            {verdictMarks[view[name].verdict.kind]} {view[name].title}
          </button>
        ))}
      </div>
      {isIntroduction && view.story && <StoryIntroduction story={view.story} view={view} />}
      <div class={`sides systems${isIntroduction ? " introduced" : ""}`}>
        {systemNames.map((name) => (
          <SystemPanel key={name} name={name} {...props} />
        ))}
      </div>
      <TimeControls {...props} />
    </>
  );
}

function Details(props: PlayerProps): JSX.Element {
  const { player, view } = props;
  return (
    <>
      <div class="row">
        {player.slide && <ActionControls {...props} />}
        <span class="row narrow-only">
          <PlaybackSettings {...props} />
        </span>
        <CopyLink {...props} />
      </div>
      {view.story && <StorySteps story={view.story} view={view} />}
      <div class="sides">
        {systemNames.map((name) => (
          <SystemDetails key={name} player={player} system={view[name]} />
        ))}
      </div>
    </>
  );
}

export function App({ player }: { readonly player: Player }): JSX.Element {
  const { view, failure, isBusy, isShared } = player.state;
  return (
    <main class="app stack" data-busy={isBusy}>
      <div class="stage">
        <header>
          <h1>{document.title}</h1>
          <StoryChoice player={player} />
          {view && <Headline player={player} view={view} />}
        </header>
        {view && isShared && <SharedRunNote view={view} />}
        {failure !== "" && (
          <p class="card failure" role="alert">
            {failure}
          </p>
        )}
        {view ? <Systems player={player} view={view} /> : <EmptyState>Starting both shops …</EmptyState>}
      </div>
      {view && <Details player={player} view={view} />}
      <Explanation view={view} />
    </main>
  );
}
