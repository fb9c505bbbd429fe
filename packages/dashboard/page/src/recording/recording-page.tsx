import type { Replay } from '@kubelab/inspect/recording';
import { useStore } from '../api/store.ts';
import { link, route } from '../shell/route.ts';
import { About } from './about.tsx';
import { RecordedLogs } from './recorded-logs.tsx';
import { Writes } from './writes.tsx';

/** The tabs that only a recording has. */
export const RECORDING_TABS = [
  ['changes', 'Changes'],
  ['logs', 'Logs'],
] as const;

export function RecordingPage({ replay }: { replay: Replay }) {
  const [here] = useStore(route).parts;
  if (here === 'changes') return <Writes replay={replay} />;
  return here === 'logs' ? <RecordedLogs replay={replay} /> : <About replay={replay} />;
}

/** A header badge that shows that this is a recording, and whether it is complete. */
export function Contents({ replay: { recording } }: { replay: Replay }) {
  const { length } = recording.missing;
  return (
    <a class="button" href={link(['recording'])}>
      <span class={`lamp tone-${length === 0 ? 'ready' : 'starting'}`} /> Recording
      {length > 0 && ` · ${length} ${length === 1 ? 'part' : 'parts'} missing`}
    </a>
  );
}
