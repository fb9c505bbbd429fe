import type { Member } from '../api/lab.ts';

/** The node on which a lesson's terminal and checks run. Only a lab that was made for lessons has a node of this name. */
export function isLessonNode({ name }: Member): boolean {
  return name === 'controlplane';
}
