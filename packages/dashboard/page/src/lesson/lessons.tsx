import type { FunctionComponent } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { lab } from '../api/lab.ts';
import { source } from '../api/source.ts';
import { useStore } from '../api/store.ts';
import { notify } from '../shell/notices.tsx';
import { notLoaded } from '../shell/on-demand.tsx';
import { isLessonNode } from './lesson-node.ts';

/** Shows the lesson pane in a lesson lab. Other labs do not load its code. */
export function Lessons() {
  const hasLessons = useStore(lab)?.members.some(isLessonNode) === true && !source.isReadOnly;
  const [Pane, setPane] = useState<FunctionComponent>();
  useEffect(() => {
    if (!hasLessons) return;
    import('./lesson-pane.tsx').then(
      ({ LessonPane }) => setPane(() => LessonPane),
      (error: unknown) => notify(notLoaded('The lesson', error)),
    );
  }, [hasLessons]);
  return Pane === undefined ? null : <Pane />;
}
