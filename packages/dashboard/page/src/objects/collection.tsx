import { plainText } from '@kubelab/inspect/plain-text';
import { useMemo } from 'preact/hooks';
import { AS_TABLE, type Column, type Row } from '../api/live-list.ts';
import { moment } from '../api/moment.ts';
import { source } from '../api/source.ts';
import { useStore } from '../api/store.ts';
import { useCan } from '../api/use-can.ts';
import { useObjects } from '../api/use-objects.ts';
import { Command, commandLine } from '../shell/command.tsx';
import { link } from '../shell/route.ts';
import { collectionPath, type Kind, kindParts, objectParts } from './kinds.ts';
import { NamespaceSelect, ownNamespace } from './namespaces.tsx';
import { typeWord } from './target.ts';
import { TextFilter } from './text-filter.tsx';
import { useShowMore } from '../shell/show-more.tsx';

interface Props {
  readonly kind: Kind;
  /** Empty for all namespaces. */
  readonly chosen: string;
  readonly query: URLSearchParams;
  readonly onFilter: (name: string, value: string) => void;
}

const ROWS_AT_ONCE = 200;
const CELL_CHARACTERS_MAX = 160;
/** An aggregated API may answer with plain objects instead of a Table. */
const ONLY_NAME: readonly Column[] = [{ name: 'Name', priority: 0 }];
const NAMES = new Intl.Collator(undefined, { numeric: true });

/** Lists the objects of a kind, with the columns that kubectl prints. */
export function Collection({ kind, chosen, query, onFilter }: Props) {
  const { group, resource } = kind;
  const mayListAll = useCan({ verb: 'list', group, resource });
  const namespace = kind.namespaced ? chosen || (mayListAll === false ? ownNamespace() : '') : '';
  const [labels, text] = [query.get('labels') ?? '', query.get('text') ?? ''];

  const isDecided = mayListAll !== undefined || namespace !== '' || !kind.namespaced;
  const selector = labels === '' ? '' : `?labelSelector=${encodeURIComponent(labels)}`;
  const table = useObjects<Row>(isDecided ? collectionPath(kind, namespace) + selector : undefined, AS_TABLE);
  const sorted = useMemo(() => table.items.toSorted(byName), [table.items]);
  const found = useMemo(() => filterRows(sorted, text), [sorted, text]);
  const [rows, more] = useShowMore(found, ROWS_AT_ONCE, resource);

  const isLive = useStore(moment) === undefined && !source.isReadOnly;
  const place = kind.namespaced ? namespace || ownNamespace() : undefined;
  const mayCreate =
    useCan({ verb: 'create', group, resource, namespace: place }) && kind.verbs.includes('create');
  const hasNamespaces = kind.namespaced && namespace === '';
  const columns = (table.isLoaded && !table.columns?.length ? ONLY_NAME : (table.columns ?? []))
    .map((column, i) => ({ ...column, i }))
    .filter(({ priority }) => !priority);
  const command = commandLine(
    'kubectl',
    'get',
    typeWord(kind, 'resource'),
    ...(namespace === '' ? [hasNamespaces && '-A'] : ['-n', namespace]),
    ...(labels === '' ? [] : ['-l', labels]),
  );

  return (
    <section class="collection" aria-busy={table.isOld}>
      <header class="objects-head">
        <h1>{kind.kind}</h1>
        <span class="count">{table.isLoaded ? found.length : ''}</span>
        <div class="filters">
          <TextFilter value={text} onInput={(value) => onFilter('text', value)} />
          <input
            key={labels}
            class="field"
            type="search"
            placeholder="Labels: app=web"
            aria-label="Filter by labels"
            defaultValue={labels}
            onChange={(event) => onFilter('labels', event.currentTarget.value)}
          />
          {kind.namespaced && (
            <NamespaceSelect
              value={namespace}
              hasAll={mayListAll !== false}
              onChange={(value) => onFilter('namespace', value)}
            />
          )}
          {isLive && mayCreate && (
            <a class="button is-main" href={link(kindParts(kind), { create: 'yes' })}>
              Create
            </a>
          )}
        </div>
      </header>
      {table.error !== undefined && (
        <p class="notice is-bad">
          {table.error.code === 403 &&
            `You may not list ${resource}${namespace && ` in the namespace ${namespace}`}. `}
          {table.isLoaded && 'This list may be out of date. '}
          {table.error.message}
        </p>
      )}
      <div class="table-box card" hidden={!table.isLoaded && table.error !== undefined}>
        <table>
          <thead>
            <tr>
              {hasNamespaces && <th>Namespace</th>}
              {columns.map(({ name, description, i }) => (
                <th key={i} title={description}>
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map(({ metadata, cells = [] }) => (
              <tr key={`${metadata.namespace}/${metadata.name}`}>
                {hasNamespaces && <td class="quiet">{metadata.namespace}</td>}
                {columns.map(({ i }) => (
                  <td key={i}>
                    {i === 0 ? (
                      <a href={link(objectParts(kind, metadata.namespace, metadata.name))}>
                        {cellText(cells[i]) || metadata.name}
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
        {!table.isLoaded && <p class="table-empty">Loading …</p>}
        {table.isLoaded && found.length === 0 && table.error === undefined && (
          <p class="table-empty">
            {table.items.length === 0 ? 'No resources found.' : 'No resources match the filter.'}
          </p>
        )}
      </div>
      {more}
      {isLive && <Command text={command} />}
    </section>
  );
}

function cellText(value: unknown): string {
  if (value === null || value === undefined) return '';
  return plainText(typeof value === 'string' ? value : JSON.stringify(value), CELL_CHARACTERS_MAX);
}

function byName({ metadata: a }: Row, { metadata: b }: Row): number {
  return NAMES.compare(a.namespace ?? '', b.namespace ?? '') || NAMES.compare(a.name, b.name);
}

function filterRows(rows: readonly Row[], text: string): readonly Row[] {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) return rows;
  return rows.filter(({ metadata, cells = [metadata.name] }) => {
    const all = `${metadata.namespace ?? ''} ${cells.map(cellText).join(' ')}`.toLowerCase();
    return words.every((word) => all.includes(word));
  });
}
