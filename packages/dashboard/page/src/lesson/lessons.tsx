import type { FunctionComponent } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { lab } from '../api/lab.ts';
import { source } from '../api/source.ts';
import { useStore } from '../api/store.ts';

/** Shows the lesson in a lab that was made for lessons, which the name of its first node tells. Other labs load none of its code. */
export function Lessons() {
  const hasLessons =
    useStore(lab)?.members.some(({ name }) => name === 'controlplane') === true && !source.isReadOnly;
  const [Pane, setPane] = useState<FunctionComponent>();
  useEffect(() => {
    if (hasLessons) void import('./lesson-pane.tsx').then(({ LessonPane }) => setPane(() => LessonPane));
  }, [hasLessons]);
  return Pane === undefined ? null : <Pane />;
}
