import type { PodTemplateSpec } from '@kubelab/api';
import { useState } from 'preact/hooks';
import { kube, mergePatch } from '../api/http.ts';
import { Button } from '../shell/button.tsx';
import { notifyOnError, notify } from '../shell/notices.tsx';
import { Menu } from '../shell/menu.tsx';
import { link } from '../shell/route.ts';
import { type AnyObject, type Kind, kindParts, objectPath } from './kinds.ts';

interface Props {
  readonly kind: Kind;
  readonly object: AnyObject;
  readonly onDone: () => void;
}

const RESTARTED_AT = 'kubectl.kubernetes.io/restartedAt';
const REVISION = 'deployment.kubernetes.io/revision';
const RESTARTABLE = new Set(['deployments', 'statefulsets', 'daemonsets']);

/** Shows the actions that the object's kind supports: scale, restart, roll back, delete. */
export function ObjectActions({ kind, object, onDone }: Props) {
  const { namespace, name } = object.metadata;
  const path = objectPath(kind, namespace, name);
  const [isAsking, setAsking] = useState(false);
  const patch = (body: unknown, suffix = '') =>
    notifyOnError(async () => {
      await mergePatch(`${path}${suffix}`, body);
      onDone();
    });
  const restart = () => {
    const annotations = { [RESTARTED_AT]: new Date().toISOString().slice(0, 19) + 'Z' };
    patch({ spec: { template: { metadata: { annotations } } } });
  };
  const scaleTo = (replicas: number) => patch({ spec: { replicas } }, '/scale');
  const remove = () =>
    notifyOnError(async () => {
      await kube(path, {
        method: 'DELETE',
        body: { kind: 'DeleteOptions', apiVersion: 'v1', propagationPolicy: 'Background' },
      });
      location.hash = link(kindParts(kind));
    });
  const replicas = typeof object.spec?.replicas === 'number' ? object.spec.replicas : undefined;
  const canScale = kind.subresources.includes('scale') && replicas !== undefined;
  return (
    <div class="actions">
      {canScale && (
        <span class="scale">
          <Button aria-label="Scale down" disabled={replicas === 0} onClick={() => scaleTo(replicas - 1)}>
            −
          </Button>
          <output aria-label="Replicas">{replicas}</output>
          <Button aria-label="Scale up" onClick={() => scaleTo(replicas + 1)}>
            +
          </Button>
        </span>
      )}
      {RESTARTABLE.has(kind.resource) && <Button onClick={restart}>Restart</Button>}
      {kind.resource === 'deployments' && <RollBack deployment={object} path={path} onDone={onDone} />}
      {isAsking ? (
        <>
          <Button class="is-danger" onClick={remove}>
            Delete {name}
          </Button>
          <Button class="is-quiet" onClick={() => setAsking(false)}>
            Cancel
          </Button>
        </>
      ) : (
        <Button class="is-danger" onClick={() => setAsking(true)}>
          Delete
        </Button>
      )}
    </div>
  );
}

type ReplicaSet = AnyObject & { readonly spec?: { readonly template?: PodTemplateSpec } };

/** Does what `kubectl rollout undo` does: copies the template of an earlier ReplicaSet back into the Deployment. */
function RollBack({ deployment, path, onDone }: { deployment: AnyObject; path: string; onDone: () => void }) {
  const [earlier, setEarlier] = useState<readonly ReplicaSet[] | undefined>();
  const read = () =>
    notifyOnError(async () => {
      const sets = `/apis/apps/v1/namespaces/${deployment.metadata.namespace}/replicasets`;
      const { items } = await kube<{ items: readonly ReplicaSet[] | null }>(sets);
      const own = (items ?? [])
        .filter(({ metadata }) =>
          metadata.ownerReferences?.some(({ uid }) => uid === deployment.metadata.uid),
        )
        .filter((set) => revisionOf(set) !== revisionOf(deployment))
        .sort((a, b) => (revisionOf(b) > revisionOf(a) ? 1 : -1));
      if (own.length === 0) notify('There is no earlier revision to roll back to.');
      setEarlier(own);
    });
  const goBack = (set: ReplicaSet) =>
    notifyOnError(async () => {
      const { template } = set.spec ?? {};
      const { 'pod-template-hash': _, ...labels } = template?.metadata?.labels ?? {};
      const restored = { ...template, metadata: { ...template?.metadata, labels } };
      await kube(path, {
        method: 'PATCH',
        type: 'application/json-patch+json',
        body: [{ op: 'replace', path: '/spec/template', value: restored }],
      });
      setEarlier(undefined);
      onDone();
    });
  if (earlier === undefined || earlier.length === 0) {
    return <Button onClick={read}>Roll back</Button>;
  }
  return (
    <Menu
      label="Revision to roll back to"
      className="button"
      items={earlier.map((set) => ({
        label: `Revision ${revisionOf(set)}: ${(set.spec?.template?.spec?.containers ?? []).map(({ image }) => image).join(', ')}`,
        act: () => goBack(set),
      }))}
    >
      Roll back to …
    </Menu>
  );
}

/** Returns the revision annotation as a bigint, because it may have more digits than a number can hold. */
function revisionOf({ metadata }: AnyObject): bigint {
  const revision = metadata.annotations?.[REVISION] ?? '';
  return /^\d+$/.test(revision) ? BigInt(revision) : 0n;
}
