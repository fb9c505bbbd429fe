import { useState } from 'preact/hooks';
import { useStore } from '../api/store.ts';
import { useDiagnosis } from '../api/use-diagnosis.ts';
import { Command, commandLine } from '../shell/command.tsx';
import { link, route } from '../shell/route.ts';
import { Evidence, NextStep } from './evidence.tsx';

interface Props {
  readonly from: { readonly namespace: string; readonly name: string };
}

const MARKS = {
  ok: { sign: '✓', tone: 'ready' },
  failed: { sign: '✕', tone: 'failing' },
  unknown: { sign: '?', tone: 'starting' },
} as const;

/**
 * Draws the result of `kubelab why POD --to URL`. The URL is part of the route, so that it can be linked to.
 */
export function RequestTab({ from }: Props) {
  const { parts, query } = useStore(route);
  const to = query.get('to') ?? '';
  const [typed, setTyped] = useState(to);
  const follow = (event: Event) => {
    event.preventDefault();
    location.hash = link(parts, { tab: 'request', to: typed.trim() });
  };
  return (
    <section class="card block request" aria-label="Request path">
      <form onSubmit={follow}>
        <label for="request-to">From this pod to</label>
        <input
          id="request-to"
          class="field"
          placeholder="http://api:80 or tcp://db:5432"
          spellcheck={false}
          value={typed}
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
        <button type="submit" class="button is-main">
          Follow
        </button>
      </form>
      <p class="quiet">The path is predicted from the cluster's state. No request is sent.</p>
      {to !== '' && <Path from={from} to={to} />}
      {to !== '' && (
        <Command text={commandLine('kubelab', 'why', `pod/${from.name}`, '-n', from.namespace, '--to', to)} />
      )}
    </section>
  );
}

function Path({ from, to }: Props & { readonly to: string }) {
  const { found, error } = useDiagnosis(JSON.stringify([from, to]), async (read, nowMs) => {
    const { followRequest } = await import('./live-questions.ts');
    return followRequest(read, { from, to }, nowMs);
  });
  if (error !== undefined) return <p class="notice is-bad">{error}</p>;
  if (found === undefined) return <p class="quiet">Examining …</p>;
  return (
    <>
      <p class="why-head">{found.summary}</p>
      <ol class="request-steps">
        {found.steps.map(({ name, status, text }, index) => (
          <li key={index} class={`is-${status} tone-${MARKS[status].tone}`}>
            <span role="img" aria-label={status}>
              {MARKS[status].sign}
            </span>
            <b>{name}</b>
            <p>{text}</p>
          </li>
        ))}
      </ol>
      <Evidence lines={found.unchecked === undefined ? found.unread : [`not checked: ${found.unchecked}`]} />
      {found.next !== undefined && <NextStep next={found.next} changes={found.changes} />}
    </>
  );
}
