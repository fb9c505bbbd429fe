import { errorMessage } from '@kubelab/component-base/errors';
import { useEffect, useState } from 'preact/hooks';
import { type Change, changesBetween } from '../../../src/core/changes.ts';
import type { KubeObject } from '../api/live-list.ts';
import { listAt, type Moment } from '../api/moment.ts';
import { collectionPath, type Kind, kinds, readKinds } from '../objects/kinds.ts';
import { CardHead } from '../shell/card-head.tsx';

/** Resources that change constantly and do not reflect user actions. */
const NOISY_RESOURCES = new Set(['events', 'leases', 'endpoints', 'componentstatuses']);
const SHOWN_MAX = 200;

interface Found extends Change {
  readonly kind: string;
}

/** Lists everything that differs between the moment shown and now. */
export function Changes({ at, onClose }: { at: Moment; onClose: () => void }) {
  const [found, setFound] = useState<readonly Found[] | undefined>();
  const [problem, setProblem] = useState('');
  useEffect(() => {
    let isOver = false;
    setFound(undefined);
    compare(at).then(
      (changes) => isOver || setFound(changes),
      (error: unknown) => isOver || setProblem(errorMessage(error)),
    );
    return () => {
      isOver = true;
    };
  }, [at]);
  return (
    <section class="changes card">
      <CardHead title="Changes since then" onClose={onClose} />
      {problem !== '' && <p class="notice is-bad">{problem}</p>}
      {found === undefined && problem === '' && <p class="quiet">Comparing …</p>}
      {found?.length === 0 && <p class="quiet">Only Leases and events have changed.</p>}
      <ul>
        {found?.slice(0, SHOWN_MAX).map(({ what, kind, metadata, fields }) => (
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
    </section>
  );
}

async function compare(at: Moment): Promise<Found[]> {
  if (kinds.value.length === 0) await readKinds();
  const compared = kinds.value.filter(
    ({ resource, group }) => !NOISY_RESOURCES.has(resource) && group !== 'events.k8s.io',
  );
  const lists = await Promise.all(compared.map((kind) => compareKind(kind, at)));
  return lists.flat();
}

async function compareKind(kind: Kind, at: Moment): Promise<Found[]> {
  const read = (when?: Moment) => listAt<KubeObject>(collectionPath(kind), when);
  const [before, after] = await Promise.all([read(at), read()]);
  return changesBetween(before, after).map((change) => ({ ...change, kind: kind.kind }));
}
