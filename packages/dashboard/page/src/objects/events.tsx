import type { Event } from '@kubelab/api';
import { useMemo } from 'preact/hooks';
import { plainText } from '@kubelab/inspect/plain-text';
import type { KubeObject } from '../api/live-list.ts';
import { useObjects } from '../api/use-objects.ts';
import { useShowMore } from '../shell/show-more.tsx';

export type EventObject = KubeObject & Partial<Omit<Event, 'metadata'>>;

const EVENTS_AT_ONCE = 50;

export function eventTime({ lastTimestamp, series, eventTime: made, metadata }: EventObject): string {
  return lastTimestamp ?? series?.lastObservedTime ?? made ?? metadata.creationTimestamp ?? '';
}

export function Events({ object }: { object: KubeObject }) {
  const { namespace, uid, name } = object.metadata;
  // Events about cluster-scoped objects are stored in the default namespace.
  const where = namespace ?? 'default';
  const about =
    uid === undefined || object.kind === 'Node' ? `involvedObject.name=${name}` : `involvedObject.uid=${uid}`;
  const { items, isLoaded, error } = useObjects<EventObject>(
    `/api/v1/namespaces/${where}/events?fieldSelector=${encodeURIComponent(about)}`,
  );
  const sorted = useMemo(() => items.toSorted((a, b) => eventTime(b).localeCompare(eventTime(a))), [items]);
  const [newest, more] = useShowMore(sorted, EVENTS_AT_ONCE, 'events');
  return (
    <section class="card block">
      <h2>Events</h2>
      {error !== undefined && (
        <p class="quiet">
          {error.code === 403
            ? `You may not list the events in the namespace ${where}.`
            : `The events could not be read: ${error.message}`}
        </p>
      )}
      {error === undefined && newest.length === 0 && (
        <p class="quiet">{isLoaded ? 'No events in the last hour.' : 'Loading …'}</p>
      )}
      <ul class="events">
        {newest.map((event) => {
          const count = event.series?.count ?? event.count ?? 1;
          return (
            <li key={event.metadata.uid} class={event.type === 'Warning' ? 'is-warning' : ''}>
              <time>{eventTime(event).slice(11, 19)}</time>
              <p>
                <b>{plainText(event.reason ?? '', 80)}</b> {plainText(event.message ?? '', 1000)}
                {count > 1 && <span class="quiet"> ({count} times)</span>}
              </p>
            </li>
          );
        })}
      </ul>
      {more}
    </section>
  );
}
