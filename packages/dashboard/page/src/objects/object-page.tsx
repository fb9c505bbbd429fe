import { errorMessage } from '@kubelab/component-base/errors';
import { useCallback, useEffect, useState } from 'preact/hooks';
import { plainText } from '@kubelab/inspect/plain-text';
import { kubeAt, moment } from '../api/moment.ts';
import { source } from '../api/source.ts';
import { useStore } from '../api/store.ts';
import { Writes } from '../recording/writes.tsx';
import { link, route } from '../shell/route.ts';
import { TraceTab } from '../trace/trace.tsx';
import { ObjectActions } from './actions.tsx';
import { Events } from './events.tsx';
import { Explained } from './explanation.tsx';
import { type AnyObject, type Kind, kindParts, objectParts, objectPath } from './kinds.ts';
import { Logs } from './logs.tsx';
import { Owners } from './owners.tsx';
import { Problems } from './problems.tsx';
import { RequestTab } from './request-path.tsx';
import { Terminal } from './terminal.tsx';
import { Usage } from './usage.tsx';
import { Why } from './why.tsx';
import { YamlEditor } from './yaml-editor.tsx';
import { YamlView } from './yaml-view.tsx';

interface Props {
  readonly kind: Kind;
  readonly namespace: string | undefined;
  readonly name: string;
}

const REFRESH_MS = 2000;
const HAS_PODS = new Set(['deployments', 'replicasets', 'statefulsets', 'daemonsets', 'jobs']);

/** The page of one object: its state, owners, events and YAML, and for pods also logs and a terminal. */
export function ObjectPage({ kind, namespace, name }: Props) {
  const { query } = useStore(route);
  const at = useStore(moment);
  const tab = query.get('tab') ?? 'overview';
  const [object, setObject] = useState<AnyObject | undefined>();
  const [error, setError] = useState<string | undefined>();
  const path = objectPath(kind, namespace, name);
  const read = useCallback(
    () =>
      kubeAt<AnyObject>(path, at).then(
        (found) => {
          setError(undefined);
          setObject((before) =>
            before?.metadata.resourceVersion === found.metadata.resourceVersion ? before : found,
          );
        },
        (why: unknown) => {
          setError(errorMessage(why));
          // In the live view, keep the last known object while the API is unavailable.
          if (at !== undefined || source.isReadOnly) setObject(undefined);
        },
      ),
    [path, at],
  );
  useEffect(() => {
    void read();
    if (at !== undefined) return undefined;
    const timer = setInterval(() => void (document.hidden || read()), REFRESH_MS);
    return () => clearInterval(timer);
  }, [read]);
  const refresh = () => void read();
  const isPod = kind.group === '' && kind.resource === 'pods';
  const { isReadOnly, replay } = source;
  const isLive = at === undefined && !isReadOnly;
  const isScanned =
    !isReadOnly &&
    kind.group === '' &&
    kind.resource === 'namespaces' &&
    object?.metadata.deletionTimestamp === undefined;
  const tabs = [
    ['overview', 'Overview'],
    ['yaml', 'YAML'],
    ...(replay === undefined ? [] : [['changes', 'Changes']]),
    ['trace', 'Trace'],
    ...(isPod || HAS_PODS.has(kind.resource) ? [['logs', 'Logs']] : []),
    ...(isPod && !isReadOnly ? [['terminal', 'Terminal']] : []),
    ...(isPod && isLive ? [['request', 'Request']] : []),
    ...(isPod ? [['why', 'Scheduling']] : []),
    ...((isPod || kind.resource === 'nodes') && !isReadOnly ? [['usage', 'Usage']] : []),
  ] as const;
  return (
    <section class="object">
      <p class="crumbs">
        <a href={link(kindParts(kind))}>{kind.kind}</a>
        {namespace !== undefined && (
          <>
            {' / '}
            <a href={link(kindParts(kind), { namespace })}>{namespace}</a>
          </>
        )}
      </p>
      <header class="object-head">
        <h1>{name}</h1>
        {object !== undefined && isLive && <ObjectActions kind={kind} object={object} onDone={refresh} />}
      </header>
      <nav class="object-tabs" aria-label="Object views">
        {tabs.map(([id = '', title]) => (
          <a
            key={id}
            href={link(objectParts(kind, namespace, name), { tab: id === 'overview' ? undefined : id })}
            aria-current={tab === id ? 'page' : undefined}
          >
            {title}
          </a>
        ))}
      </nav>
      {error !== undefined && <p class="notice is-bad">{error}</p>}
      {object === undefined && error === undefined && <p class="quiet">Loading …</p>}
      {(tab === 'overview' || tab === 'why') && !isScanned && (
        <Explained subject={{ ...kind, namespace, name }} />
      )}
      {object !== undefined && tab === 'overview' && isScanned && <Problems namespace={name} />}
      {tab === 'request' && isPod && isLive && (
        <RequestTab key={query.get('to')} from={{ namespace: namespace ?? '', name }} />
      )}
      {object !== undefined && tab === 'overview' && <Overview kind={kind} object={object} />}
      {object !== undefined &&
        tab === 'yaml' &&
        (isLive ? (
          <YamlEditor path={path} object={object} onSaved={refresh} />
        ) : (
          <YamlView object={object} />
        ))}
      {replay !== undefined && tab === 'changes' && (
        <Writes replay={replay} only={{ kind, namespace, name }} />
      )}
      {object !== undefined && tab === 'logs' && <Logs kind={kind} object={object} />}
      {object !== undefined && tab === 'terminal' && !isReadOnly && <Terminal pod={object} />}
      {object !== undefined && tab === 'why' && <Why pod={object} />}
      {object !== undefined && tab === 'usage' && !isReadOnly && <Usage kind={kind} object={object} />}
      {(object ?? error) !== undefined && tab === 'trace' && (
        <TraceTab
          key={path}
          subject={{ ...kind, namespace, name, metadata: error === undefined ? object?.metadata : undefined }}
        />
      )}
    </section>
  );
}

function Overview({ kind, object }: { kind: Kind; object: AnyObject }) {
  const { metadata, status } = object;
  const labels = Object.entries(metadata.labels ?? {});
  return (
    <div class="overview">
      <Owners kind={kind} object={object} />
      {(status?.conditions ?? []).length > 0 && (
        <section class="card block">
          <h2>Conditions</h2>
          <ul class="conditions">
            {status?.conditions?.map((condition) => (
              <li key={condition.type}>
                <b>{condition.type}</b>{' '}
                <span class={`label state is-${condition.status.toLowerCase()}`}>{condition.status}</span>
                <p>{plainText([condition.reason, condition.message].filter(Boolean).join(': '), 600)}</p>
              </li>
            ))}
          </ul>
        </section>
      )}
      <Events object={object} />
      <section class="card block">
        <h2>Metadata</h2>
        <dl class="facts">
          <dt>Created</dt>
          <dd>{metadata.creationTimestamp ?? ''}</dd>
          {labels.length > 0 && <dt>Labels</dt>}
          {labels.length > 0 && (
            <dd>
              {labels.map(([key, value]) => (
                <a key={key} class="tag" href={link(kindParts(kind), { labels: `${key}=${value}` })}>
                  {plainText(`${key}=${value}`, 120)}
                </a>
              ))}
            </dd>
          )}
        </dl>
      </section>
    </div>
  );
}
