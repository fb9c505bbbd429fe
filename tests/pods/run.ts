/** Runs a scenario in one cluster, and records what happens. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { ConfigMap, PersistentVolume, PersistentVolumeClaim, Pod, Secret } from '@kubelab/api';
import { errorMessage, randomSuffix, realRandom, unreachable } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { type Cluster, PATIENT } from './cluster.ts';
import { type Recording, summaryOf } from './facts.ts';
import { ROOT_IMAGE } from './images.ts';
import { type Claims, CONTAINERS, FOLDER, NAME } from './manifest.ts';
import type { Scenario, Step } from './scenario.ts';

/** Longer than the interval between two periodic syncs of a pod, which is up to 90 s. */
const STEP_MS_MAX = 100_000;
/** A status counts as settled after this time without a change. Kubernetes lists containers every second. */
const QUIET_MS = 2000;
const PAUSE_MS = 3000;

export async function run(cluster: Cluster, scenario: Scenario): Promise<Recording> {
  const { client, namespace, nodeName } = cluster;
  const name = `pod-${scenario.index}-${randomSuffix(realRandom)}`;
  const ref = { name, namespace };
  const { spec, claims, hasSources, steps }: Scenario = JSON.parse(
    JSON.stringify(scenario).replaceAll(NAME, name).replaceAll(FOLDER, `${cluster.folder}/${name}`),
  );
  const history = cluster.historyOf(name);
  const settled: Recording['settled'] = {};
  const views: Recording['views'] = {};
  const until = (what: string, check: () => boolean) => eventually(what, check, STEP_MS_MAX, 200);

  async function send(container: string, words: readonly (string | number)[]): Promise<string> {
    const reply = await cluster.relay('send', name, container, ...words);
    assert.ok(reply.startsWith(`command=${words[0]}`), `${container} does not respond`);
    return reply;
  }

  async function take(step: Step): Promise<unknown> {
    switch (step.do) {
      case 'await':
        return until(step.line, () => new RegExp(`^${step.line}`, 'm').test(summaryOf(history)));
      case 'status':
        while (settled[step.as] !== history.statuses.length - 1) {
          settled[step.as] = history.statuses.length - 1;
          await sleep(QUIET_MS);
        }
        return;
      case 'look':
        views[`${step.container} ${step.as}`] = await send(step.container, ['look']);
        return;
      case 'send':
        return send(step.container, step.words);
      case 'patch':
        return client.patch(Pod, ref, step.patch, {
          ...PATIENT,
          type: 'strategic',
          subresource: step.subresource,
        });
      case 'sources':
        return writeSources(cluster, name, step.verb);
      case 'pause':
        return sleep(PAUSE_MS);
      case 'delete':
        await client.delete(Pod, ref, { gracePeriodSeconds: step.gracePeriodSeconds });
        return until('the pod is deleted', () => history.isGone);
      default:
        return unreachable(step);
    }
  }

  /**
   * A kubelet sends its events in order, so all have arrived once it reports that it rejected one more pod.
   */
  async function awaitEvents(): Promise<void> {
    const marker = { name: `${name}-marker`, namespace };
    const containers = [{ name: 'main', image: ROOT_IMAGE, imagePullPolicy: 'Never' }];
    const misfit = { containers, nodeName, nodeSelector: { absent: 'label' } };
    await client.create(Pod, { metadata: marker, spec: misfit }, PATIENT);
    await until('all events have arrived', () => cluster.historyOf(marker.name).events.length > 0);
    await client.delete(Pod, marker, { gracePeriodSeconds: 0 });
  }

  await cluster.relay('prepare', name, ...CONTAINERS);
  await bindClaims(cluster, claims);
  if (hasSources) await writeSources(cluster, name, 'create');
  const metadata = {
    ...ref,
    labels: { app: 'generated', version: 'one' },
    annotations: { note: 'a "note"' },
  };
  const { uid } = (await client.create(Pod, { metadata, spec: { ...spec, nodeName } }, PATIENT)).metadata;
  let problem: string | undefined;
  try {
    for (const step of steps) await take(step);
    await awaitEvents();
  } catch (error) {
    problem = errorMessage(error);
    if (!history.isGone) await client.delete(Pod, ref, { gracePeriodSeconds: 1 });
  }
  const journal = await cluster.relay('journal', name);
  return JSON.parse(
    JSON.stringify({ ...history, settled, views, journal, problem } satisfies Recording)
      .replaceAll(name, NAME)
      .replaceAll(namespace, '<namespace>')
      .replaceAll(uid, '<uid>'),
  );
}

/** A change replaces the key `a`, keeps `b`, adds `c` and removes `d`. */
async function writeSources(
  { client, namespace }: Cluster,
  name: string,
  verb: 'create' | 'change' | 'delete',
) {
  const metadata = { name, namespace };
  if (verb === 'create') {
    const data = { a: 'first', b: 'kept', d: 'removed' };
    await client.create(Secret, { metadata, stringData: data }, PATIENT);
    await client.create(ConfigMap, { metadata, data }, PATIENT);
  } else if (verb === 'change') {
    const data = { a: 'second', c: 'added' };
    const options = { ...PATIENT, type: 'merge' } as const;
    await client.patch(Secret, metadata, { stringData: data, data: { d: null } }, options);
    await client.patch(ConfigMap, metadata, { data: { ...data, d: null } }, options);
  } else {
    await client.delete(Secret, metadata);
    await client.delete(ConfigMap, metadata);
  }
}

async function bindClaims({ client, namespace, labels }: Cluster, claims: Claims): Promise<void> {
  const common = { accessModes: ['ReadWriteOnce'], storageClassName: '' };
  const capacity = { storage: '1Mi' };
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'Exists' }];
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
  for (const [name, source] of Object.entries(claims)) {
    const metadata = { name, namespace };
    const volume = { ...common, ...source, capacity, nodeAffinity, claimRef: metadata };
    const claim = { ...common, volumeName: name, resources: { requests: capacity } };
    await client.create(PersistentVolume, { metadata: { name, labels }, spec: volume }, PATIENT);
    await client.create(PersistentVolumeClaim, { metadata, spec: claim }, PATIENT);
    const isBound = async () => (await client.get(PersistentVolumeClaim, metadata)).status?.phase === 'Bound';
    await eventually('the claim is bound', isBound, STEP_MS_MAX, 1000);
  }
}
