/**
 * Drives the playground's simulation from the page. In a story it moves between the slides, and in free play it decides
 * how much simulated time passes in each animation frame. It keeps a link to the run in the browser's address bar.
 */
import type { Action, MessageView, PlaygroundView, SystemName, WorkerRequest } from "../protocol.ts";
import { systemNames } from "../protocol.ts";
import { recordSlides, type Slide } from "./slides.ts";
import type { SendToWorker } from "./start-worker.ts";

/**
 * The playback speeds. `rate` is simulated time divided by real time. The speed `follow` uses its slow rate only while
 * a message is in flight and no automatic buyers are active.
 */
export const playbackSpeeds = {
  follow: { label: "Slow for messages", rate: 1 / 70 },
  real: { label: "Real time", rate: 1 },
  slow: { label: "20 times slower", rate: 1 / 20 },
  slowest: { label: "200 times slower", rate: 1 / 200 },
} as const;
export type Speed = keyof typeof playbackSpeeds;

export interface PlayerState {
  /** What is drawn. `undefined` until the first run has started. */
  readonly view: PlaygroundView | undefined;
  /** The story's slides. There are none in free play, which begins with the user's first action. */
  readonly slides: readonly Slide[];
  /** The index of the current slide. A fraction stands for the time between two slides. */
  readonly position: number;
  /** The slide to which time is running. */
  readonly target: number | undefined;
  readonly speed: Speed;
  readonly isStopped: boolean;
  /** Whether the run comes from a link, and the user has not acted in it. */
  readonly isShared: boolean;
  readonly showsRoutine: boolean;
  /** The system that a narrow screen shows. */
  readonly chosenSystem: SystemName;
  /** Whether the user's last command is still being carried out. */
  readonly isBusy: boolean;
  /** Why the worker refused the page's last request, or "" if it did not. */
  readonly failure: string;
}

export interface PlayerProps {
  readonly player: Player;
  readonly view: PlaygroundView;
}

const advanceMsMax = 1_000;
/** The time between frames at real-time speed. Messages are then too fast to follow, so a low frame rate is enough. */
const realTimeFrameMs = 80;
/** The rate of the speed `follow` between a story's messages. It lets the audience watch the timers run out. */
const storyIdleRate = 1 / 4;
/** A shared run plays this long after each action, which is enough for an election, and then skips to the next. */
export const sharedPauseMsMax = 2_000;
const seedMax = 1_000_000;
const narrowScreen = matchMedia("(width < 900px)");
export const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

export const isInFlight = ({ arrivesMs }: MessageView, nowMs: number): boolean =>
  arrivesMs !== undefined && arrivesMs > nowMs;

const readingTimeMs = ({ sentences, speakers }: Slide): number =>
  1_000 + 45 * speakers.map((name) => sentences[name]?.text).join("").length;

class WorkerRefusal extends Error {}

export class Player {
  #state: PlayerState = {
    view: undefined,
    slides: [],
    position: 0,
    target: undefined,
    speed: "follow",
    isStopped: true,
    isShared: false,
    showsRoutine: false,
    chosenSystem: "published",
    isBusy: false,
    failure: "",
  };
  readonly #sendToWorker: SendToWorker;
  readonly #onChange: () => void;
  /** The last of the commands and frames, which run one after another. */
  #queue = Promise.resolve();
  #lastCommand = this.#queue;
  #draggedTo: number | undefined;
  #lastOpened = "";
  #msOnSlide = 0;
  /** In a story, the system that finishes a step first stands still, even if it has a message in flight. */
  #runningSystems = systemNames;

  constructor(send: SendToWorker, onChange: () => void) {
    this.#sendToWorker = send;
    this.#onChange = onChange;
  }

  get state(): PlayerState {
    return this.#state;
  }

  /** The slide that is shown, or that was shown last. */
  get slide(): Slide | undefined {
    return this.#state.slides[Math.floor(this.#state.position)];
  }

  get isAtSlide(): boolean {
    return Number.isInteger(this.#state.position);
  }

  /** The current playback rate: simulated time divided by real time, or 0 while time stands still. */
  get rate(): number {
    const { view, speed, isStopped, target } = this.#state;
    if (view === undefined || (this.slide ? target === undefined : isStopped)) return 0;
    const hasMessage = (name: SystemName): boolean =>
      view[name].messages.some((each) => each.topic !== "routine" && isInFlight(each, view[name].nowMs));
    const running = this.slide ? this.#runningSystems : systemNames;
    if (speed !== "follow" || (view.buyers === 0 && running.some(hasMessage)))
      return playbackSpeeds[speed].rate;
    return this.slide ? storyIdleRate : 1;
  }

  set(changes: Partial<PlayerState>): void {
    this.#state = { ...this.#state, ...changes };
    this.#onChange();
  }

  /** Starts the run that the URL fragment `link` describes. If that is empty or invalid, starts one with a random seed. */
  open(link: string): void {
    this.#lastOpened = link;
    const seed = Math.floor(Math.random() * seedMax);
    this.#command(async () => {
      const view = await this.#ask(link === "" ? { kind: "start", seed } : { kind: "open", link }).catch(
        (error: Error) => {
          this.set({ failure: error.message });
          return this.#ask({ kind: "start", seed });
        },
      );
      const isStory = view.story !== undefined && link.startsWith("story=");
      const slides = isStory ? [{ view, sentences: {}, speakers: [] }] : [];
      const isShared = !isStory && view.replay !== undefined;
      this.set({ view, slides, position: 0, target: undefined, isStopped: isStory, isShared });
      // Slowed down for each message, a shared run could take many minutes.
      if (isShared) this.set({ speed: "real" });
      if (!isStory) return;
      // An action that was still under way may have replaced the story's link.
      if (this.#lastOpened === link) this.saveLinkToAddressBar();
      this.set({ slides: await recordSlides(view, (request) => this.#ask(request)) });
    });
  }

  /** Opens `link` as a new entry of the browser's history. */
  choose(link: string): void {
    history.pushState(null, "", `#${link}`);
    this.open(link);
  }

  /** Applies an action at the moment that is shown. That ends a story, and discards what came after the moment. */
  act(action: Action): void {
    this.#command(async () => {
      if (this.slide) await this.#seek(this.#msAt(this.#state.position));
      const view = await this.#ask({ kind: "act", action });
      const isStopped = this.#state.isStopped && !this.slide;
      this.set({ view, slides: [], position: 0, target: undefined, isStopped, isShared: false });
      this.saveLinkToAddressBar();
    });
  }

  toggleRunning(): void {
    this.#command(() => {
      const { isStopped, position, slides } = this.#state;
      if (isStopped && position === slides.length - 1) this.#showSlide(0);
      this.#msOnSlide = Number.POSITIVE_INFINITY;
      this.set({ isStopped: !isStopped, target: undefined });
    });
  }

  /** Goes to the next sentence, or in free play to the arrival of the next message. */
  next(): void {
    this.#command(async () => {
      const { target, showsRoutine } = this.#state;
      this.set({ isStopped: true });
      if (!this.slide)
        this.set({ view: await this.#ask({ kind: "next-message", skipsRoutine: !showsRoutine }) });
      else if (target !== undefined) this.#showSlide(target);
      else this.#leaveSlide();
    });
  }

  /** Goes to the previous sentence, or in free play to the arrival of the previous message. */
  back(): void {
    this.#command(async () => {
      const { view, position, showsRoutine } = this.#state;
      this.set({ isStopped: true });
      if (this.slide || !view) return this.#showSlide(this.#stops.findLast((i) => i < position) ?? 0);
      const agesMs = systemNames.flatMap((name) =>
        view[name].messages
          .filter(({ topic }) => showsRoutine || topic !== "routine")
          .map(({ arrivesMs = Number.POSITIVE_INFINITY }) => view[name].nowMs - arrivesMs - 0.002)
          .filter((ms) => ms > 0.01),
      );
      const ms = Math.max(0, view.elapsedMs - (agesMs.length > 0 ? Math.min(...agesMs) : advanceMsMax));
      this.set({ view: await this.#seek(ms) });
    });
  }

  /** Where the time slider stands: a position among the slides, or in free play a time in milliseconds. */
  get sliderValue(): number {
    return this.#draggedTo ?? (this.slide ? this.#state.position : (this.#state.view?.elapsedMs ?? 0));
  }

  /** Moves to a value of the time slider. Values that arrive during a replay are skipped, except for the last one. */
  drag(value: number): void {
    this.#draggedTo = value;
    this.#command(async () => {
      if (this.#draggedTo !== value) return;
      this.set({ isStopped: true, target: undefined });
      try {
        if (this.slide && Number.isInteger(value)) return this.#showSlide(value);
        const view = await this.#seek(this.slide ? this.#msAt(value) : value);
        this.set({ view, position: this.slide ? value : 0 });
      } finally {
        if (this.#draggedTo === value) this.#draggedTo = undefined;
      }
    });
  }

  /** Writes a link to the story, or to the run so far, into the address bar. Returns false if the run is too long. */
  saveLinkToAddressBar(): boolean {
    const link = this.slide ? `story=${this.slide.view.story?.name}` : this.#state.view?.link;
    history.replaceState(null, "", `#${link ?? ""}`);
    return link !== undefined;
  }

  /** Runs the animation loop forever. A hidden tab gets no frames, so its time stands still. */
  async play(): Promise<never> {
    for (let last = performance.now(); ;) {
      await new Promise(requestAnimationFrame);
      const passedMs = performance.now() - last;
      if (this.rate === 1 && passedMs < realTimeFrameMs) continue;
      last += passedMs;
      await this.#enqueue(() =>
        this.#runFrame(Math.min(passedMs, this.slide ? realTimeFrameMs : advanceMsMax)),
      );
    }
  }

  async #runFrame(passedMs: number): Promise<void> {
    const { view, speed, isStopped, isShared, target } = this.#state;
    if (view === undefined || (isStopped && target === undefined)) return;
    const ms = passedMs * this.rate;
    if (target !== undefined) return await this.#runTowards(target, view, view.elapsedMs + ms);
    if (this.slide === undefined) {
      const stopsAtMessage = speed === "follow" && view.buyers === 0;
      const { replay, elapsedMs, story } = view;
      const isIdle =
        replay && story?.state !== "running" && elapsedMs - replay.previousMs >= sharedPauseMsMax;
      const request: WorkerRequest =
        isShared && isIdle ? { kind: "seek", ms: replay.nextMs } : { kind: "advance", ms, stopsAtMessage };
      this.set({ view: await this.#ask(request) });
      if (replay && !this.#state.view?.replay) this.set({ isStopped: true });
      return;
    }
    this.#msOnSlide += passedMs;
    if (this.#msOnSlide >= readingTimeMs(this.slide)) this.#leaveSlide();
  }

  /** The worker replays a long run in parts. Stops between them if the user has dragged elsewhere. */
  async #seek(ms: number): Promise<PlaygroundView> {
    const draggedTo = this.#draggedTo;
    for (;;) {
      const view = await this.#ask({ kind: "seek", ms });
      if (view.elapsedMs > Math.min(ms, view.reachedMs) - 0.001 || this.#draggedTo !== draggedTo) return view;
    }
  }

  async #runTowards(target: number, before: PlaygroundView, ms: number): Promise<void> {
    if (ms >= this.#msAt(target)) return this.#showSlide(target);
    const view = await this.#seek(ms);
    this.#runningSystems = systemNames.filter((name) => view[name].nowMs !== before[name].nowMs);
    const last = this.#state.slides.findLastIndex((slide) => slide.view.elapsedMs <= ms);
    const share = (ms - this.#msAt(last)) / (this.#msAt(last + 1) - this.#msAt(last));
    this.set({ view, position: last + share });
  }

  /** The indexes of the slides on which a system that the screen shows has something new to say. */
  get #stops(): readonly number[] {
    const { slides, chosenSystem } = this.#state;
    return slides.flatMap(({ speakers }, i) =>
      !narrowScreen.matches || speakers.includes(chosenSystem) ? i : [],
    );
  }

  #msAt(position: number): number {
    const [from = 0, to = from] = this.#state.slides
      .slice(Math.floor(position))
      .map(({ view }) => view.elapsedMs);
    return from + (to - from) * (position % 1);
  }

  #leaveSlide(): void {
    const target = this.#stops.find((i) => i > this.#state.position);
    if (target === undefined) this.set({ isStopped: true });
    else if (reducedMotion.matches) this.#showSlide(target);
    else this.set({ target });
  }

  #showSlide(position: number): void {
    this.#msOnSlide = 0;
    this.#runningSystems = systemNames;
    this.set({ view: this.#state.slides[position]?.view, position, target: undefined });
  }

  #command(task: () => unknown): void {
    this.set({ isBusy: true, failure: "" });
    const done = this.#enqueue(task);
    this.#lastCommand = done;
    void done.then(() => this.#lastCommand === done && this.set({ isBusy: false }));
  }

  #enqueue(task: () => unknown): Promise<void> {
    this.#queue = this.#queue.then(task).then(
      () => {},
      (error: Error) => {
        const isRefusal = error instanceof WorkerRefusal;
        const failure = isRefusal ? error.message : `The simulation has failed. Reload the page. (${error})`;
        this.set({ failure, isStopped: true, target: undefined });
      },
    );
    return this.#queue;
  }

  async #ask(request: WorkerRequest): Promise<PlaygroundView> {
    const response = await this.#sendToWorker(request);
    if (response.kind === "refused") throw new WorkerRefusal(response.message);
    return response.view;
  }
}
