import { useMemo, useState } from 'preact/hooks';
import { plainText } from '@kubelab/inspect/plain-text';
import { differences, pathText, type Replay, type Version } from '@kubelab/inspect/recording';
import type { KubeObject } from '../api/live-list.ts';
import { moment, goToRevision } from '../api/moment.ts';
import { Store, useStore } from '../api/store.ts';
import type { EventObject } from '../objects/events.tsx';
import { type Kind, objectParts } from '../objects/kinds.ts';
import { TextFilter } from '../objects/text-filter.tsx';
import { Button } from '../shell/button.tsx';
import { link } from '../shell/route.ts';
import { clock } from '../time/time-bar.tsx';

const WRITES_AT_ONCE = 100;
const DIFFERENCES_MAX = 100;
const VALUE_CHARACTERS_MAX = 2000;

/** Outlives the view, so that it is still there when the user comes back from an object. */
const writesFilter = new Store('');

interface Props {
  readonly replay: Replay;
  /** If absent, the list shows the writes to all objects up to the selected point in time. */
  readonly only?: { readonly kind: Kind; readonly namespace: string | undefined; readonly name: string };
}

/** A list of writes, newest first, each with its author and its changes. */
export function Writes({ replay, only }: Props) {
  const revision = useStore(moment)?.revision ?? replay.history.last;
  const filter = useStore(writesFilter);
  const [count, setCount] = useState(WRITES_AT_ONCE);
  const found = useMemo(() => {
    if (only === undefined) return matching(replay, filter);
    const kind = replay.kindOf(only.kind.group, only.kind.resource);
    const key = [only.namespace ?? [], only.name].flat().join('/');
    return replay.writes.filter((write) => write.kind === kind && write.key === key);
  }, [filter]);
  const shown = only === undefined ? found.filter((write) => write.revision <= revision) : found;
  return (
    <section>
      {only === undefined && (
        <header class="objects-head">
          <h1>Changes</h1>
          <span class="count">{shown.length}</span>
          <div class="filters">
            <TextFilter
              value={filter}
              onInput={(text) => writesFilter.set(text)}
              placeholder="Kind, name or writer"
            />
          </div>
        </header>
      )}
      <ol class="writes card">
        {shown
          .slice(-count)
          .reverse()
          .map((write) => (
            <Write
              key={`${write.revision} ${write.kind} ${write.key}`}
              replay={replay}
              write={write}
              isShown={write.revision === revision}
            />
          ))}
        {shown.length === 0 && <li class="quiet">No writes match.</li>}
      </ol>
      {shown.length > count && (
        <Button onClick={() => setCount(count + WRITES_AT_ONCE)}>Earlier writes</Button>
      )}
    </section>
  );
}

function matching(replay: Replay, filter: string): Version[] {
  const words = filter.toLowerCase().split(/\s+/).filter(Boolean);
  return replay.writes.filter((write) => {
    const kind = replay.history.kinds[write.kind]?.kind;
    if (!words.includes('lease') && replay.isHeartbeat(write)) return false;
    return words.every((word) =>
      `${kind} ${write.key} ${replay.writerOf(write) ?? ''}`.toLowerCase().includes(word),
    );
  });
}

function Write({ replay, write, isShown }: { replay: Replay; write: Version; isShown: boolean }) {
  const { revision, timeMs, key, object } = write;
  const kind = replay.history.kinds[write.kind];
  const before = replay.before(write)?.object;
  const metadata = (object ?? before)?.metadata;
  if (kind === undefined || metadata === undefined) return null;
  const verb = object === undefined ? 'deleted' : before === undefined ? 'created' : 'changed';
  const event: EventObject | undefined =
    kind.kind === 'Event' ? (object as KubeObject | undefined) : undefined;
  const changed = verb === 'changed' && event === undefined ? differences(before, object) : undefined;
  const writer = replay.writerOf(write);
  const address = link(objectParts(kind, metadata.namespace, metadata.name), { tab: 'yaml' });
  return (
    <li class={`is-${verb}${isShown ? ' is-shown' : ''}`} data-revision={revision}>
      <button
        type="button"
        class="plain"
        title="Show the lab at this revision"
        onClick={() => goToRevision(replay, revision)}
      >
        {clock(timeMs)} <b>{revision}</b>
      </button>
      <div>
        <p>
          {kind.kind}{' '}
          <a
            href={address}
            onClick={() => goToRevision(replay, object === undefined ? revision - 1 : revision)}
          >
            {key}
          </a>{' '}
          <span class="verb">{verb}</span>
          {writer !== undefined && <span class="quiet"> by {plainText(writer, 200)}</span>}
        </p>
        {event !== undefined && <p class="quiet">{plainText(`${event.reason}: ${event.message}`, 1000)}</p>}
        {changed?.slice(0, DIFFERENCES_MAX).map((difference, index) => (
          <p key={index} class="difference">
            {plainText(pathText(difference.path), 300)}{' '}
            {difference.before !== undefined && <del>{valueText(difference.before)}</del>}{' '}
            {difference.after !== undefined && <ins>{valueText(difference.after)}</ins>}
          </p>
        ))}
        {changed !== undefined && changed.length > DIFFERENCES_MAX && (
          <p class="quiet">and {changed.length - DIFFERENCES_MAX} more fields</p>
        )}
        {changed?.length === 0 && <p class="quiet">Only managed fields or omitted values changed.</p>}
      </div>
    </li>
  );
}

function valueText(value: unknown): string {
  return plainText(JSON.stringify(value), VALUE_CHARACTERS_MAX);
}
