import { plainText } from '@kubelab/inspect/plain-text';
import type { ComponentChildren } from 'preact';
import { moment } from '../api/moment.ts';
import { source } from '../api/source.ts';
import { useStore } from '../api/store.ts';
import { Writes } from '../recording/writes.tsx';
import { Boundary } from '../shell/boundary.tsx';
import { link, route } from '../shell/route.ts';
import { TraceTab } from '../trace/trace.tsx';
import { ObjectActions } from './actions.tsx';
import { Explained } from './explanation.tsx';
import { type AnyObject, idOf, kindParts, objectParts } from './kinds.ts';
import { hasLogs, Logs } from './logs.tsx';
import { Overview } from './overview.tsx';
import { Problems } from './problems.tsx';
import { RequestTab } from './request-path.tsx';
import { pathOfTarget, type Target } from './target.ts';
import { Terminal } from './terminal.tsx';
import { Usage } from './usage.tsx';
import { useObject } from './use-object.ts';
import { Why } from './why.tsx';
import { WithEditors } from './with-editors.tsx';
import { YamlView } from './yaml-view.tsx';

const PRESENT_ONLY = new Set(['logs', 'terminal', 'usage']);

/** The page of one object: its state, owners, events and YAML, and for pods also logs and a terminal. */
export function ObjectPage(target: Target) {
  const { kind, namespace, name } = target;
  const { query } = useStore(route);
  const at = useStore(moment);
  const { object: last, error, isOld, refresh } = useObject(pathOfTarget(target), at);
  // After a temporary error the last version stays, with a note. Logs and a terminal also outlive their pod.
  const object = error === undefined || error.isTemporary ? last : undefined;

  const { isReadOnly, replay } = source;
  const isLive = at === undefined && !isReadOnly;
  const isPod = idOf(kind) === 'pods';
  const isScanned =
    !isReadOnly && idOf(kind) === 'namespaces' && object?.metadata.deletionTimestamp === undefined;
  const subject = { ...kind, namespace, name };
  const explained = <Explained subject={subject} />;

  const tabs: Record<string, false | readonly [title: string, content: ComponentChildren]> = {
    overview: [
      'Overview',
      <>
        {isScanned ? object && <Problems namespace={name} /> : error?.code !== 403 && explained}
        {object && <Overview target={target} object={object} isLive={isLive} />}
      </>,
    ],
    yaml: [
      'YAML',
      isLive ? (
        <WithEditors>
          {({ YamlEditor }) => <YamlEditor target={target} version={object} onSaved={() => void refresh()} />}
        </WithEditors>
      ) : (
        object && <YamlView object={object} />
      ),
    ],
    changes: replay !== undefined && ['Changes', <Writes replay={replay} only={target} />],
    trace: [
      'Trace',
      (object ?? error) && (
        <TraceTab subject={{ ...subject, metadata: error === undefined ? object?.metadata : undefined }} />
      ),
    ],
    logs: hasLogs(kind) && [
      'Logs',
      last && <Logs key={last.metadata.uid} target={target} object={last} isGone={!object} />,
    ],
    terminal: isPod && !isReadOnly && ['Terminal', last && <Terminal target={target} pod={last} />],
    request: isPod &&
      isLive && ['Request', <RequestTab key={query.get('to')} from={{ namespace: namespace ?? '', name }} />],
    why: isPod && [
      'Scheduling',
      <>
        {explained}
        {object && <Why key={object.metadata.uid} pod={object} />}
      </>,
    ],
    usage: (isPod || idOf(kind) === 'nodes') && !isReadOnly && ['Usage', object && <Usage target={target} />],
  };
  const offered = Object.entries(tabs).flatMap(([id, each]) =>
    each ? { id, title: each[0], content: each[1] } : [],
  );
  const tab = offered.find(({ id }) => id === query.get('tab')) ?? offered[0];

  return (
    <section class="object" aria-busy={isOld}>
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
        <h1>{plainText(name)}</h1>
        {object !== undefined && isLive && !isOld && (
          <Boundary key={object.metadata.uid}>
            <ObjectActions target={target} object={object} refresh={refresh} />
          </Boundary>
        )}
      </header>
      <nav class="object-tabs" aria-label="Object views">
        {offered.map(({ id, title }) => (
          <a
            key={id}
            href={link(objectParts(kind, namespace, name), { tab: id === 'overview' ? undefined : id })}
            aria-current={id === tab?.id ? 'page' : undefined}
          >
            {title}
          </a>
        ))}
      </nav>
      {error !== undefined && (
        <p class="notice is-bad">
          {error.code === 403 && `You may not view this ${kind.kind}. `}
          {error.code === 404 && last !== undefined && `This ${kind.kind} has been deleted. `}
          {object !== undefined && 'This page may be out of date. '}
          {error.message}
        </p>
      )}
      {last === undefined && error === undefined && <p class="quiet">Loading …</p>}
      {object?.metadata.deletionTimestamp !== undefined && <Terminating object={object} />}
      {at !== undefined && !isReadOnly && PRESENT_ONLY.has(tab?.id ?? '') && (
        <p class="notice">This tab shows the present, because etcd has no history of it.</p>
      )}
      <Boundary key={tab?.id}>{tab?.content}</Boundary>
    </section>
  );
}

function Terminating({ object }: { readonly object: AnyObject }) {
  const { finalizers = [] } = object.metadata as { finalizers?: readonly string[] };
  return (
    <p class="notice terminating">
      This {object.kind} is being deleted.
      {finalizers.length > 0 && ` It stays until these finalizers are removed: ${finalizers.join(', ')}.`}
    </p>
  );
}
