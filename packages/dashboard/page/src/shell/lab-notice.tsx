import { outage } from '@kubelab/inspect/obstacle';
import { useEffect } from 'preact/hooks';
import { lab } from '../api/lab.ts';
import { useStore } from '../api/store.ts';
import { rescue } from '../board/faults.tsx';
import { Command } from './command.tsx';
import { route } from './route.ts';

/** Says on every view that the lab cannot be reached, and what brings it back. */
export function LabNotice() {
  const { error, members = [] } = useStore(lab) ?? {};
  const [view] = useStore(route).parts;
  const command = useStore(rescue);
  useEffect(() => {
    if (error === undefined) rescue.set(undefined);
  }, [error]);

  const down = error === undefined && view === 'objects' ? outage(members) : undefined;
  if (down !== undefined)
    return (
      <div class="notices">
        <p class="notice lab-notice" role="status">
          {down.headline} {down.text}
        </p>
      </div>
    );
  // The views that show the lab's members say themselves why they cannot.
  if (error === undefined || !(error.isTemporary || error.code === 401)) return null;

  const needsStart = error.code === 0 || command !== undefined;
  const advice = command === undefined ? 'If the lab or dashboard-1 is stopped, this' : 'This';
  return (
    <div class="notices">
      <div class="notice lab-notice" role="status">
        <p>
          {error.message} {needsStart && `${advice} command brings it back, and the page then reconnects:`}
        </p>
        {needsStart && <Command text={command ?? 'kubelab start'} />}
      </div>
    </div>
  );
}
