/** The playground's page: the list of guided stories, the controls, and Bazaar and the course protocol side by side. */
import type { JSX } from "preact";
import { EmptyState } from "../../../src/ui/shared/parts.tsx";
import { storyTitles } from "../protocol.ts";
import { ActionControls } from "./action-controls.tsx";
import { Explanation } from "./explanation.tsx";
import type { Player, PlayerProps } from "./player.ts";
import { StoryIntroduction, StorySteps } from "./story.tsx";
import { SystemDetails } from "./system-details.tsx";
import { SystemPanel } from "./system-panel.tsx";
import { systemNames } from "./systems.ts";
import { TimeControls } from "./time-controls.tsx";

function StoryLinks({ player }: { readonly player: Player }): JSX.Element {
  const current = player.state.view?.story?.name ?? "";
  return (
    <nav aria-label="Stories">
      {Object.entries({ "": "Free play", ...storyTitles }).map(([name, title]) => {
        const link = name && `story=${name}`;
        // Clicking the link of the current story fires no `hashchange`, so restart that story explicitly.
        const restart = (): void => {
          if (location.hash.slice(1) === link) void player.open(link);
        };
        return (
          <a
            key={name}
            href={`#${link}`}
            aria-current={name === current ? "page" : undefined}
            onClick={restart}
          >
            {title}
          </a>
        );
      })}
      {/* Not an anchor link, because the URL fragment already stores the current run. */}
      <button type="button" onClick={() => document.getElementById("explanation")?.focus()}>
        Explain the words
      </button>
    </nav>
  );
}

function RunPanels(props: PlayerProps): JSX.Element {
  const { story } = props.view;
  return (
    <>
      {story ? <StoryIntroduction story={story} /> : <ActionControls {...props} />}
      <TimeControls {...props} />
      <div class="sides aligned">
        {systemNames.map((name) => (
          <SystemPanel key={name} name={name} {...props} />
        ))}
      </div>
      {story?.state === "ended" && <ActionControls {...props} />}
      {story && <StorySteps story={story} />}
      <div class="sides">
        {systemNames.map((name) => (
          <SystemDetails key={name} name={name} {...props} />
        ))}
      </div>
    </>
  );
}

export function App({ player }: { readonly player: Player }): JSX.Element {
  const { view, failure } = player.state;
  return (
    <div class="app">
      <header>
        <h1>{document.title}</h1>
        <p class="muted">
          The same faults hit Bazaar's real code, and our rebuild of Asterix, a published course project.
          Clock, network and disks are simulated.
        </p>
      </header>
      <StoryLinks player={player} />
      <main class="stack">
        {view ? (
          <RunPanels player={player} view={view} />
        ) : (
          <EmptyState>{failure || "Starting both shops …"}</EmptyState>
        )}
        <Explanation view={view} />
      </main>
    </div>
  );
}
