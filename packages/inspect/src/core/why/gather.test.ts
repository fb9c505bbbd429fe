import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { labelSelectorMatcher } from '@kubelab/api/labels';
import { diagnose, renderDiagnosis } from './explain.ts';
import { gather } from './gather.ts';
import { CLAIMS, type Kind, PODS, type Read, VOLUMES } from './kinds.ts';

const NOW = Date.parse('2026-01-01T01:00:00Z');
const ago = (seconds: number) => new Date(NOW - seconds * 1000).toISOString();

function make(kind: Kind, name: string, fields: object = {}, metadata: object = {}) {
  const namespace = kind === VOLUMES ? undefined : 'n';
  const defaults = { name, namespace, uid: `${kind.kind}-${name}`, creationTimestamp: ago(1), labels: {} };
  return { kind, metadata: { ...defaults, ...metadata }, ...fields };
}
type Stored = ReturnType<typeof make>;

/** Asks about the first of these objects, in a cluster that has nothing else. The answer begins with its outcome and cause. */
async function ask(objects: readonly [Stored, ...Stored[]], forbidden?: Kind): Promise<string> {
  const read: Read = async <T>(path: string) => {
    const { pathname, searchParams } = new URL(path, 'https://api');
    const [, namespace, resource, name] =
      /^\/(?:api|apis\/[^/]+)\/v1(?:\/namespaces\/([^/]+)(?=\/))?\/(\w+)(?:\/(.+))?$/.exec(pathname) ?? [];
    if (resource === undefined) return { groups: [], resources: [] } as T;
    if (resource === forbidden?.resource) throw new Error('forbidden');
    const terms = searchParams.get('labelSelector')?.split(',') ?? [];
    const selector = labelSelectorMatcher({
      matchLabels: Object.fromEntries(terms.map((term) => term.split('='))),
    });
    const items = objects.filter(
      ({ kind, metadata }) =>
        kind.resource === resource &&
        [undefined, metadata.namespace].includes(namespace) &&
        selector.matches(metadata.labels),
    );
    return (name === undefined ? { items } : items.find(({ metadata }) => metadata.name === name)) as T;
  };
  const [{ kind, metadata }] = objects;
  const diagnosis = diagnose(
    await gather(read, { ...kind, namespace: metadata.namespace, name: metadata.name }, NOW),
  );
  return `${diagnosis.explanation?.cause ?? diagnosis.outcome}: ${renderDiagnosis(diagnosis)}`;
}

suite('WHY-2 advice that can destroy data', () => {
  const leaving = (finalizer: string) => ({ deletionTimestamp: ago(5), finalizers: [finalizer] });
  const bound = { phase: 'Bound' };
  const claim = (metadata = {}) =>
    make(CLAIMS, 'data', { spec: { volumeName: 'v' }, status: bound }, metadata);
  const volume = (persistentVolumeReclaimPolicy: string, metadata = {}) => {
    const spec = { persistentVolumeReclaimPolicy, claimRef: { namespace: 'n', name: 'data' } };
    return make(VOLUMES, 'v', { spec, status: bound }, metadata);
  };
  const RETAIN_FIRST = /Next: [^`]*destroyed[^`]*`kubectl patch pv\/v [^`]*"Retain"/;

  test('a bound volume that was deleted still works, and the first command keeps its data', async () => {
    const deleted = volume('Delete', leaving('kubernetes.io/pv-protection'));
    for (const answer of [await ask([claim(), deleted]), await ask([deleted, claim()])]) {
      assert.match(answer, /^finalizer: .*pods can use it as before/);
      assert.doesNotMatch(answer, /cannot be used/);
      assert.match(answer, RETAIN_FIRST);
    }
    assert.match(
      await ask([volume('Retain', leaving('kubernetes.io/pv-protection'))]),
      /data of volume v is kept/,
    );
  });

  test('whatever blocks the deletion of a claim, the answer warns before it unblocks it', async () => {
    const spec = { nodeName: 'node-1', volumes: [{ persistentVolumeClaim: { claimName: 'data' } }] };
    for (const finalizer of ['kubernetes.io/pvc-protection', 'example.com/keep']) {
      const objects = [claim(leaving(finalizer)), volume('Delete'), make(PODS, 'p', { spec })] as const;
      assert.match(await ask(objects), RETAIN_FIRST);
      assert.match(await ask(objects, VOLUMES), RETAIN_FIRST);
    }
  });

  test('no command is offered that removes a protection finalizer', async () => {
    for (const finalizer of [
      'snapshot.storage.kubernetes.io/pvc-as-source-protection',
      'external-provisioner.volume.kubernetes.io/finalizer',
      'external-attacher/example-com',
      'example.com/deletion-protection',
    ])
      assert.match(
        await ask([volume('Delete', leaving(finalizer))]),
        /Next: [^`]*Do not remove the finalizer[^`]*$/,
      );
  });

  test('the advice to recreate a pod names the volumes that are deleted with it', async () => {
    const spec = { nodeName: 'node-1', containers: [], volumes: [{ name: 'cache', emptyDir: {} }] };
    assert.match(
      await ask([make(PODS, 'p', { spec, status: { phase: 'Failed' } })]),
      /destroys the data .*: cache\./,
    );
  });
});
