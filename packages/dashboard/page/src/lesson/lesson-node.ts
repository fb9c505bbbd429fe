import type { Member } from '../api/lab.ts';

/**
 * Reports whether this is the node on which a lesson's terminal and checks run. Only lesson labs have a node
 * with this name.
 */
export function isLessonNode({ name }: Member): boolean {
  return name === 'controlplane';
}
