// A task's name: its subtopology and its partition.

/** As in `0_1`. */
export type TaskName = `${number}_${number}`;

export function taskName(subtopology: number, partition: number): TaskName {
  return `${subtopology}_${partition}`;
}

export function partsOf(
  task: TaskName,
): { readonly subtopology: number; readonly partition: number } {
  const [subtopology, partition] = task.split("_").map(Number);
  return { subtopology, partition };
}

/** By subtopology, then by partition. */
export function compareTasks(a: TaskName, b: TaskName): number {
  const [first, second] = [partsOf(a), partsOf(b)];
  return first.subtopology - second.subtopology ||
    first.partition - second.partition;
}
