import { errorMessage } from '@kubelab/component-base/errors';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { plainText } from '@kubelab/inspect/plain-text';
import { AS_TABLE, type Row } from '../api/live-list.ts';
import { useStore } from '../api/store.ts';
import { useObjects, useObjectsAt } from '../api/use-objects.ts';
import { useRetry } from '../api/use-retry.ts';
import { link, route } from '../shell/route.ts';
import {
  collectionPath,
  type Kind,
  kindOfParts,
  kindParts,
  kinds,
  kindsProblem,
  objectOfParts,
  objectParts,
  readKinds,
  sectionsOf,
} from './kinds.ts';
import { ObjectPage } from './object-page.tsx';
import { TextFilter } from './text-filter.tsx';

/** Lists all kinds that the API server serves, and shows their objects in the server-side Table format. */
export function ObjectsPage() {
  const { parts, query } = useStore(route);
  const list = useStore(kinds);
  const problem = useStore(kindsProblem);
  const [error, setError] = useState<string | undefined>();
  const retries = useRetry((error ?? problem) !== undefined);
  useEffect(() => {
    readKinds().then(
      () => setError(undefined),
      (why: unknown) => setError(errorMessage(why)),
    );
  }, [parts[1], retries]);
  const kind = kindOfParts(list, parts.length > 3 ? parts : ['objects', '-', 'v1', 'pods']);
  const object = objectOfParts(parts);
  return (
    <div class="objects">
      <KindList list={list} chosen={kind} />
      <div class="objects-main">
        {error !== undefined && <p class="notice is-bad">{error}</p>}
        {problem !== undefined && <p class="notice">{problem}</p>}
        {list.length === 0 && error === undefined && <p class="quiet">Loading resource types …</p>}
        {kind !== undefined && object !== undefined && (
          <ObjectPage key={parts.join('/')} kind={kind} namespace={object.namespace} name={object.name} />
        )}
        {kind !== undefined && object === undefined && (
          <Collection key={kind.resource} kind={kind} query={query} />
        )}
      </div>
    </div>
  );
}

function KindList({ list, chosen }: { list: readonly Kind[]; chosen: Kind | undefined }) {
  const sections = useMemo(() => sectionsOf(list), [list]);
  const go = (event: Event) => {
    location.hash = (event.target as HTMLSelectElement).value;
  };
  return (
    <nav class="kinds" aria-label="Resource types">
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

/** Only this many rows are shown; people filter longer tables instead of reading them. */
const ROWS_MAX = 500;

function Collection({ kind, query }: { kind: Kind; query: URLSearchParams }) {
  const namespace = query.get('namespace') ?? '';
  const labels = query.get('labels') ?? '';
  const text = query.get('text') ?? '';
  const path = `${collectionPath(kind, kind.namespaced ? namespace : '')}${labels === '' ? '' : `?labelSelector=${encodeURIComponent(labels)}`}`;
  const table = useObjects<Row>(path, AS_TABLE);
  const set = (name: string) => (value: string) => {
    history.replaceState(null, '', link(kindParts(kind), { namespace, labels, text, [name]: value }));
    dispatchEvent(new HashChangeEvent('hashchange'));
  };
  const setFrom = (name: string) => (event: Event) => set(name)((event.target as HTMLInputElement).value);
  const found = useMemo(() => filterRows(table.items, text), [table.items, text]);
  const columns = (table.columns ?? [])
    .map((column, i) => ({ ...column, i }))
    .filter(({ priority }) => priority === 0);
  const hasNamespaces = kind.namespaced && namespace === '';
  return (
    <section>
      <header class="objects-head">
        <h1>{kind.kind}</h1>
        <span class="count">{table.isLoaded ? found.length : ''}</span>
        <div class="filters">
          <TextFilter value={text} onInput={set('text')} />
          <input
            class="field"
            type="search"
            placeholder="Labels: app=web"
            aria-label="Filter by labels"
            value={labels}
            onChange={setFrom('labels')}
          />
          {kind.namespaced && <NamespaceSelect value={namespace} onChange={setFrom('namespace')} />}
        </div>
      </header>
      {table.error !== undefined && <p class="notice is-bad">{table.error.message}</p>}
      <div class="table-box card">
        <table>
          <thead>
            <tr>
              {hasNamespaces && <th>Namespace</th>}
              {columns.map(({ name, description }) => (
                <th key={name} title={description}>
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {found.slice(0, ROWS_MAX).map(({ cells, metadata }) => (
              <tr key={metadata.uid ?? metadata.name}>
                {hasNamespaces && <td class="quiet">{metadata.namespace}</td>}
                {columns.map(({ name, i }) => (
                  <td key={name}>
                    {i === 0 ? (
                      <a href={link(objectParts(kind, metadata.namespace, metadata.name))}>
                        {cellText(cells[i])}
                      </a>
                    ) : (
                      cellText(cells[i])
                    )}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
        {!table.isLoaded && table.error === undefined && <p class="table-empty">Loading …</p>}
        {table.isLoaded && found.length === 0 && table.error === undefined && (
          <p class="table-empty">
            {table.items.length === 0 ? 'No resources found.' : 'No resources match the filter.'}
          </p>
        )}
        {found.length > ROWS_MAX && (
          <p class="table-empty">Showing the first {ROWS_MAX} resources. Use a filter to find the others.</p>
        )}
      </div>
    </section>
  );
}

function NamespaceSelect({ value, onChange }: { value: string; onChange: (event: Event) => void }) {
  const { items, error } = useObjectsAt('/api/v1/namespaces', undefined);
  const names = items.map(({ metadata }) => metadata.name).sort();
  // A user who may not list namespaces can still enter the name of one.
  if (error !== undefined && names.length === 0) {
    return (
      <input
        class="field"
        type="search"
        placeholder="Namespace"
        aria-label="Namespace"
        value={value}
        onChange={onChange}
      />
    );
  }
  return (
    <select class="field" aria-label="Namespace" value={value} onChange={onChange}>
      <option value="">All namespaces</option>
      {names.map((name) => (
        <option key={name} value={name} selected={name === value}>
          {name}
        </option>
      ))}
    </select>
  );
}

const CELL_CHARACTERS_MAX = 160;

function cellText(value: unknown): string {
  if (value === null || value === undefined) return '';
  return plainText(typeof value === 'string' ? value : JSON.stringify(value), CELL_CHARACTERS_MAX);
}

function filterRows(rows: readonly Row[], text: string): readonly Row[] {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  const sorted = rows.toSorted(
    (a, b) =>
      (a.metadata.namespace ?? '').localeCompare(b.metadata.namespace ?? '') ||
      a.metadata.name.localeCompare(b.metadata.name, undefined, { numeric: true }),
  );
  if (words.length === 0) return sorted;
  return sorted.filter(({ cells, metadata }) => {
    const all = `${metadata.namespace ?? ''} ${cells.join(' ')}`.toLowerCase();
    return words.every((word) => all.includes(word));
  });
}
