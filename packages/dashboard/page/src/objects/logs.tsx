import { type LabelSelectorLike, labelSelectorMatcher } from '@kubelab/api/labels';
import { plainText } from '@kubelab/inspect/plain-text';
import { fieldOf } from '@kubelab/inspect/recording';
import { useMemo, useState } from 'preact/hooks';
import { containersOf } from '../../../src/core/containers.ts';
import { source as pageSource } from '../api/source.ts';
import { useCan } from '../api/use-can.ts';
import { useObjects } from '../api/use-objects.ts';
import { Button } from '../shell/button.tsx';
import { Command, commandLine } from '../shell/command.tsx';
import { type AnyObject, idOf, type Kind } from './kinds.ts';
import { LogBox } from './log-box.tsx';
import { LINES_MAX } from './log-session.ts';
import type { Target } from './target.ts';
import { useLog } from './use-log.ts';

interface Props {
  readonly target: Target;
  readonly object: AnyObject;
  /** True if the object has been deleted since it was read. */
  readonly isGone: boolean;
}

/** The kinds whose `spec.selector` is a label selector, and those where it is a plain map of labels. */
const WORKLOADS = new Set([
  'deployments.apps',
  'replicasets.apps',
  'statefulsets.apps',
  'daemonsets.apps',
  'jobs.batch',
]);
const MAP_SELECTORS = new Set(['services', 'replicationcontrollers']);
/** The maximum number of containers that are followed at once. The others can be chosen one at a time. */
const SOURCES_MAX = 20;

export function hasLogs(kind: Kind): boolean {
  return idOf(kind) === 'pods' || WORKLOADS.has(idOf(kind)) || MAP_SELECTORS.has(idOf(kind));
}

/** Shows the logs of a pod, or of all pods that an object selects. */
export function Logs({ target: { kind, namespace = '', name }, object, isGone }: Props) {
  const isPod = idOf(kind) === 'pods';
  const selector = isPod ? '' : selectorOf(kind, object);
  const path = `/api/v1/namespaces/${namespace}/pods?labelSelector=${encodeURIComponent(selector)}`;
  const pods = useObjects<AnyObject>(selector === '' ? undefined : path);
  const mayRead = useCan({
    verb: 'get',
    resource: 'pods',
    subresource: 'log',
    namespace,
    name: isPod ? name : undefined,
  });
  const [chosen, setChosen] = useState('');
  const [isPrevious, setPrevious] = useState(false);

  const all = useMemo(
    () =>
      (isPod
        ? [object]
        : pods.items.toSorted((a, b) => a.metadata.name.localeCompare(b.metadata.name))
      ).flatMap((pod) =>
        containersOf(pod).map((container) => ({
          ...container,
          id: `${pod.metadata.name}/${container.name}`,
        })),
      ),
    [pods.items, object],
  );
  const sources = useMemo(
    () => (isGone ? [] : all.filter(({ id }) => chosen === '' || id === chosen).slice(0, SOURCES_MAX)),
    [all, chosen, isGone],
  );
  const log = useLog({ namespace, isPrevious }, chosen, sources);
  if (mayRead === false)
    return <p class="notice">You may not read the logs of pods in the namespace {namespace}.</p>;

  const [pod = name, container] = chosen === '' ? [] : chosen.split('/');
  const command = commandLine(
    'kubectl',
    'logs',
    ...(isPod || container !== undefined ? [pod] : ['-l', selector, '--tail=-1']),
    '-n',
    namespace,
    ...(container !== undefined
      ? ['-c', container]
      : all.length > 1
        ? ['--all-containers', '--prefix', '--ignore-errors']
        : []),
    ...(isPrevious ? ['--previous'] : ['-f', sources.length > 5 && `--max-log-requests=${all.length}`]),
  );
  const isListed = isPod || selector === '' || pods.isLoaded;

  const prefix = chosen !== '' || (isPod && all.length === 1) ? 'none' : isPod ? 'container' : 'both';
  const earlier = (log.shown.blocks[0]?.id ?? 0) > 0 ? 'dropped' : log.shown.isCut ? 'unread' : undefined;

  return (
    <div class="logs">
      <div class="editor-bar">
        {(all.length > 1 || chosen !== '') && (
          <select
            class="field"
            aria-label="Container"
            onChange={(event) => setChosen(event.currentTarget.value)}
          >
            <option value="">
              {all.length > SOURCES_MAX ? `The first ${SOURCES_MAX} of` : 'All'} {all.length} containers
            </option>
            {chosen !== '' && !all.some(({ id }) => id === chosen) && <option selected>{chosen}</option>}
            {all.map(({ id, name: own, role }) => (
              <option key={id} value={id} selected={id === chosen}>
                {isPod ? own : id}
                {role && ` (${role})`}
              </option>
            ))}
          </select>
        )}
        <Check label="Follow" isOn={log.isFollowing} onChange={log.setFollowing} />
        {pageSource.isReadOnly ? (
          <span class="quiet">The whole log, with known Secret values removed.</span>
        ) : (
          <Check label="Before the last restart" isOn={isPrevious} onChange={setPrevious} />
        )}
        {log.newCount > 0 && <span class="quiet">New lines: {log.newCount.toLocaleString('en')}</span>}
        {!pageSource.isReadOnly && (isPod || selector !== '') && <Command text={command} />}
      </div>
      {earlier !== undefined && (
        <p class="quiet log-start">
          {earlier === 'unread' && log.tailLines < LINES_MAX ? (
            <>
              The log of each container starts at its last {log.tailLines.toLocaleString('en')} lines.{' '}
              <Button aria-busy={!log.isLoaded} onClick={log.loadEarlier}>
                Load earlier lines
              </Button>
            </>
          ) : (
            `This view keeps the last ${LINES_MAX.toLocaleString('en')} lines. The command above prints all of them.`
          )}
        </p>
      )}
      {pods.error !== undefined && (
        <p class="notice is-bad">The pods could not be listed: {pods.error.message}</p>
      )}
      {log.errors.size > 0 && (
        <div class="notice log-errors" tabIndex={0}>
          {[...log.errors].map(([id, why]) => (
            <p key={id}>
              <b>{isPod ? id.split('/')[1] : id}</b> {plainText(why)}
            </p>
          ))}
        </div>
      )}
      <LogBox
        blocks={log.shown.blocks}
        prefix={prefix}
        isFollowing={log.isFollowing}
        onScrollUp={() => log.setFollowing(false)}
      >
        {log.shown.blocks.length === 0 && log.errors.size === 0 && pods.error === undefined && (
          <p class="quiet">{isListed && log.isLoaded ? whyEmpty(sources.length) : 'Loading …'}</p>
        )}
      </LogBox>
    </div>
  );
}

function whyEmpty(sourceCount: number): string {
  if (pageSource.isReadOnly)
    return 'The recording has no log lines for this object. The logs of the lab’s components are under Logs.';
  return sourceCount === 0 ? 'There is no pod to read a log from.' : 'No log output yet.';
}

function Check({
  label,
  isOn,
  onChange,
}: {
  label: string;
  isOn: boolean;
  onChange: (isOn: boolean) => void;
}) {
  return (
    <label>
      <input type="checkbox" checked={isOn} onChange={(event) => onChange(event.currentTarget.checked)} />{' '}
      {label}
    </label>
  );
}

/** Returns the object's selector as text, or an empty string if it selects no pods. */
function selectorOf(kind: Kind, object: AnyObject): string {
  const selector = fieldOf(object.spec, 'selector');
  const wanted = MAP_SELECTORS.has(idOf(kind)) ? { matchLabels: selector } : selector;
  return labelSelectorMatcher(wanted as LabelSelectorLike | undefined).toString();
}
