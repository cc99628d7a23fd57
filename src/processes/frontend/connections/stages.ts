/**
 * A busy front-end first reads all requests of a turn, then handles them all, and later writes all replies together.
 * Alternating would be slower, because each system call displaces the handlers from the processor's caches.
 */
type Task = () => void;

/** Returns a function that collects tasks. They run in order when `schedule` calls back. */
function stage(schedule: (run: Task) => void): (task: Task) => void {
  let tasks: Task[] = [];
  const run = (): void => {
    const due = tasks;
    tasks = [];
    for (const task of due) task();
  };
  return (task) => {
    if (tasks.push(task) === 1) schedule(run);
  };
}

export const afterReading = stage(setImmediate);
export const afterRendering = stage(queueMicrotask);
