import { errorMessage } from '@kubelab/component-base/errors';
import { useEffect, useState } from 'preact/hooks';
import { type Change, changesBetween } from '../../../src/core/changes.ts';
import { asApiError } from '../api/http.ts';
import type { KubeObject } from '../api/live-list.ts';
import { listAt, type Moment } from '../api/moment.ts';
import { source } from '../api/source.ts';
import { collectionPath, type Kind, kinds, kindsProblem, readKinds } from '../objects/kinds.ts';
import { CardHead } from '../shell/card-head.tsx';
import { Command, commandLine } from '../shell/command.tsx';
import { useShowMore } from '../shell/show-more.tsx';

/** Resources that change constantly and do not reflect user actions. */
const NOISY_RESOURCES = new Set(['events', 'leases', 'endpoints', 'componentstatuses']);
/** The groups whose objects are events or measurements. */
const WITHOUT_HISTORY = /(^|\.)(events|metrics)\.k8s\.io$/;
const SHOWN_AT_FIRST = 200;
/** Deletions come first, because they are the changes that users look for. */
const ORDER = { removed: 0, changed: 1, added: 2 };

interface Found extends Change {
  readonly kind: string;
}

interface Comparison {
  readonly found: readonly Found[];
  /** What could not be compared, and why. */
  readonly problems: readonly string[];
}

/** Lists everything that differs between the moment shown and now. */
export function Changes({ at, onClose }: { at: Moment; onClose: () => void }) {
  const [result, setResult] = useState<Comparison & { readonly revision: number }>();
  const { revision } = at;
  useEffect(() => {
    const stop = new AbortController();
    void compare(at, stop.signal)
      .catch((error: unknown) => ({ found: [], problems: [errorMessage(error)] }))
      .then((comparison) => stop.signal.aborted || setResult({ ...comparison, revision }));
    return () => stop.abort();
  }, [revision]);

  const { found, problems = [] } = result?.revision === revision ? result : {};
  const [shown, more] = useShowMore(found ?? [], SHOWN_AT_FIRST, 'changes');
  const pastPods = `/api/v1/pods?resourceVersion=${revision}&resourceVersionMatch=Exact`;
  return (
    <section class="changes card">
      <CardHead title="Changes since then" onClose={onClose} />
      {problems.map((problem) => (
        <p key={problem} class="notice is-bad">
          {problem}
        </p>
      ))}
      {found === undefined && <p class="quiet">Comparing …</p>}
      {found?.length === 0 && problems.length === 0 && (
        <p class="quiet">Only Leases and events have changed.</p>
      )}
      <ul>
        {shown.map(({ what, kind, metadata, fields }) => (
          <li key={`${kind}${metadata.uid}${what}`} class={`is-${what}`}>
            <span>{{ added: '+', removed: '−', changed: '~' }[what]}</span>
            <p>
              {kind}{' '}
              <b>
                {metadata.namespace === undefined ? '' : `${metadata.namespace}/`}
                {metadata.name}
              </b>{' '}
              <small>{fields.join(', ')}</small>
            </p>
          </li>
        ))}
      </ul>
      {more}
      {!source.isReadOnly && (
        <>
          <p class="quiet">Any list can be read as it was at that revision, for example the pods:</p>
          <Command text={commandLine('kubectl', 'get', '--raw', pastPods)} />
        </>
      )}
    </section>
  );
}

async function compare(at: Moment, signal: AbortSignal): Promise<Comparison> {
  // Custom resources may have been added since the kinds were read.
  if (!source.isReadOnly || kinds.value.length === 0) await readKinds();
  const compared = kinds.value.filter(
    ({ resource, group }) => !NOISY_RESOURCES.has(resource) && !WITHOUT_HISTORY.test(group),
  );

  const failed = new Map<string, string[]>();
  const lists = await Promise.all(
    compared.map((kind) =>
      compareKind(kind, at, signal).catch((error: unknown) => {
        const reason =
          asApiError(error).code === 403 ? 'You are not allowed to list them.' : errorMessage(error);
        failed.set(reason, [...(failed.get(reason) ?? []), kind.resource]);
        return [];
      }),
    ),
  );

  const problems = [...failed].map(
    ([reason, names]) => `These were not compared: ${names.join(', ')}. ${reason}`,
  );
  return {
    found: lists.flat().sort((a, b) => ORDER[a.what] - ORDER[b.what]),
    problems: kindsProblem.value === undefined ? problems : [kindsProblem.value, ...problems],
  };
}

async function compareKind(kind: Kind, at: Moment, signal: AbortSignal): Promise<Found[]> {
  const read = (when?: Moment) => listAt<KubeObject>(collectionPath(kind), when, { signal });
  const [before, after] = await Promise.all([read(at), read()]);
  return changesBetween(before, after).map((change) => ({ ...change, kind: kind.kind }));
}
