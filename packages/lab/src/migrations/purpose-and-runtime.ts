import { type LabPlan, LESSON_NODES } from '../core/plan.ts';
import type { Migration } from './migration.ts';

/**
 * Before 0.8.0, a plan left out the Docker runtime, and a lab for lessons was recognized by a node's name.
 */
export const purposeAndRuntime: Migration = {
  onRead(stored) {
    const { isNotForLessons, ...plan } = stored as LabPlan & { readonly isNotForLessons?: true };
    const hasLessonNode = plan.members.some(({ name }) => name === LESSON_NODES[0]);
    const defaults = { runtime: 'docker', isForLessons: hasLessonNode && !isNotForLessons } as const;

    return { ...defaults, ...plan };
  },
};
