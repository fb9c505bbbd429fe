import { errorMessage } from '@kubelab/component-base/errors';
import { plainText } from '@kubelab/inspect/plain-text';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { moment } from '../api/moment.ts';
import { poll } from '../api/poll.ts';
import { source } from '../api/source.ts';
import { useStore } from '../api/store.ts';
import { Boundary } from '../shell/boundary.tsx';
import { link, route } from '../shell/route.ts';
import { Collection } from './collection.tsx';
import {
  type Kind,
  kindOfParts,
  kindParts,
  kinds,
  kindsProblem,
  objectOfParts,
  readKinds,
  sectionsOf,
} from './kinds.ts';
import { lastNamespace, ownNamespace, rememberNamespace } from './namespaces.tsx';
import { ObjectPage } from './object-page.tsx';
import { WithEditors } from './with-editors.tsx';

const RETRY_MS = 2000;
/** Custom resource definitions come and go while the view is open. */
const REFRESH_MS = 30_000;
const PODS = ['objects', '-', 'v1', 'pods'];

/** Lists all kinds that the API server serves, next to the chosen kind's objects or one of them. */
export function ObjectsPage() {
  const { parts: given, query } = useStore(route);
  const parts = given.length > 1 ? given : PODS;
  const list = useStore(kinds);
  const problem = useStore(kindsProblem);
  const kind = kindOfParts(list, parts);
  const { isRead, error } = useDiscovery(kind === undefined ? parts.slice(0, 4).join('/') : kind.group);
  const object = objectOfParts(parts);

  return (
    <div class="objects">
      <KindList list={list} chosen={kind} />
      <div class="objects-main" tabIndex={-1}>
        {error !== undefined && <p class="notice is-bad">The resource types could not be read: {error}</p>}
        {problem !== undefined && <p class="notice">{problem}</p>}
        {kind === undefined && !isRead && <p class="quiet">Loading resource types …</p>}
        {kind === undefined && isRead && (error ?? problem) === undefined && (
          <p class="notice">
            The cluster has no resource type “{plainText(parts.slice(1, 4).at(-1) ?? '', 200)}”.
          </p>
        )}
        {kind !== undefined && (
          <Boundary key={parts.join('/')}>
            {object === undefined ? (
              <KindPage kind={kind} query={query} />
            ) : (
              <ObjectPage
                kind={kind}
                name={object.name}
                namespace={kind.namespaced ? (object.namespace ?? ownNamespace()) : undefined}
              />
            )}
          </Boundary>
        )}
      </div>
    </div>
  );
}

/** Keeps the list of kinds current, and reads it at once when `wanted` changes. */
function useDiscovery(wanted: string): { readonly isRead: boolean; readonly error?: string | undefined } {
  const [result, setResult] = useState<{ wanted: string; error?: string }>();
  useEffect(
    () =>
      poll(async (signal) => {
        try {
          if (document.hidden && kinds.value.length > 0) return RETRY_MS;
          const { failures } = await readKinds();
          if (!signal.aborted) setResult({ wanted });
          return failures.length > 0 ? RETRY_MS : REFRESH_MS;
        } catch (error) {
          if (!signal.aborted) setResult({ wanted, error: errorMessage(error) });
          return RETRY_MS;
        }
      }),
    [wanted],
  );
  return { isRead: result?.wanted === wanted, error: result?.error };
}

/** Shows a kind's objects, or the editor for new ones. The chosen namespace also applies to the next kind. */
function KindPage({ kind, query }: { readonly kind: Kind; readonly query: URLSearchParams }) {
  const isLive = useStore(moment) === undefined && !source.isReadOnly;
  const namespace = query.get('namespace') ?? lastNamespace();
  useEffect(() => rememberNamespace(namespace), [namespace]);

  const setFilter = (name: string, value: string) => {
    if (name === 'namespace') rememberNamespace(value);
    history.replaceState(null, '', link(kindParts(kind), { ...Object.fromEntries(query), [name]: value }));
    dispatchEvent(new HashChangeEvent('hashchange'));
  };

  if (!query.has('create') || !isLive)
    return <Collection kind={kind} chosen={namespace} query={query} onFilter={setFilter} />;
  return (
    <WithEditors>
      {({ CreatePage }) => (
        <CreatePage
          kind={kind}
          namespace={namespace || ownNamespace()}
          onNamespace={(value) => setFilter('namespace', value)}
        />
      )}
    </WithEditors>
  );
}

function KindList({ list, chosen }: { list: readonly Kind[]; chosen: Kind | undefined }) {
  const sections = useMemo(() => sectionsOf(list), [list]);
  const go = (event: Event) => {
    location.hash = (event.target as HTMLSelectElement).value;
  };
  return (
    <nav class="kinds" aria-label="Resource types">
      <button
        type="button"
        class="button skip"
        onClick={() => document.querySelector<HTMLElement>('.objects-main')?.focus()}
      >
        Skip the resource types
      </button>
      <select class="field kinds-select" aria-label="Kind" onChange={go}>
        {sections.map(({ title, kinds: found }) => (
          <optgroup key={title} label={title}>
            {found.map((kind) => (
              <option
                key={kind.group + kind.resource}
                value={link(kindParts(kind))}
                selected={kind === chosen}
              >
                {kind.kind}
              </option>
            ))}
          </optgroup>
        ))}
      </select>
      {sections.map(({ title, kinds: found }) => (
        <div key={title} class="kinds-section">
          <h2 class="label">{title}</h2>
          {found.map((kind) => (
            <a
              key={kind.group + kind.resource}
              href={link(kindParts(kind))}
              aria-current={kind === chosen ? 'page' : undefined}
            >
              {kind.kind}
            </a>
          ))}
        </div>
      ))}
    </nav>
  );
}
