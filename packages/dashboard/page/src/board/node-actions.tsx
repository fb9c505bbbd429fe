import type { Node, Pod } from '@kubelab/api';
import { type DrainApi, drainOnce, evictionOf, type Loss, lossesOf } from '@kubelab/inspect/drain';
import { counted } from '../../../src/core/summary.ts';
import { ApiError, kube, mergePatch } from '../api/http.ts';
import { listAt } from '../api/moment.ts';
import { Store } from '../api/store.ts';
import { Command, commandLine } from '../shell/command.tsx';
import { confirmAction } from '../shell/dialog.tsx';
import { notifyDone } from '../shell/notices.tsx';
import type { NodeObject } from './types.ts';

const RETRY_MS = 1000;

interface Drain {
  readonly stop: AbortController;
  /** What the drain is doing or waiting for. */
  readonly text: string;
  readonly command: string;
}

/** The drains that this tab performs, by node. They continue while another view is shown. */
export const drains = new Store<ReadonlyMap<string, Drain>>(new Map());

const pathOf = (node: string) => `/api/v1/nodes/${encodeURIComponent(node)}`;

function setCordoned({ metadata: { name, uid } }: NodeObject, isCordoned: boolean): Promise<unknown> {
  // The UID makes the request fail if the Node has been replaced.
  return mergePatch(pathOf(name), { metadata: { uid }, spec: { unschedulable: isCordoned || null } });
}

export async function cordon(node: NodeObject, isCordoned: boolean): Promise<void> {
  const { name } = node.metadata;
  const verb = isCordoned ? 'cordon' : 'uncordon';
  if (!isCordoned) drains.value.get(name)?.stop.abort();
  await setCordoned(node, isCordoned);
  notifyDone(`${name} is ${verb}ed.`, commandLine('kubectl', verb, name));
}

export async function drain(node: NodeObject): Promise<void> {
  const { name } = node.metadata;
  if (drains.value.has(name)) return;

  const stop = new AbortController();
  const show = (text: string, command: string) =>
    drains.set(new Map(drains.value).set(name, { stop, text, command }));
  show(`Checking the pods of ${name} …`, commandOf(name, []));
  try {
    await runDrain(node, stop.signal, show);
  } catch (error) {
    if (!stop.signal.aborted) throw error;
  } finally {
    drains.set(new Map([...drains.value].filter(([each]) => each !== name)));
  }
}

async function runDrain(
  node: NodeObject,
  signal: AbortSignal,
  show: (text: string, command: string) => void,
) {
  const { name } = node.metadata;
  const api = drainApi(name, signal);
  const accepted = lossesOf(await api.pods());
  if (accepted.length > 0 && !(await askAbout(name, accepted))) return;

  signal.throwIfAborted();
  await setCordoned(node, true);
  const evicted = new Set<string>();
  for (;;) {
    const state = await drainOnce(api, ({ metadata }) =>
      accepted.some(({ pod }) => pod.metadata.uid === metadata.uid),
    );
    const command = commandOf(name, accepted);
    switch (state.type) {
      case 'drained':
        return notifyDone(
          `${name} is drained: ${counted(evicted.size, 'pod')} evicted. Uncordon it to make it schedulable again.`,
          command,
        );
      case 'uncordoned':
        throw new Error(`${name} was uncordoned, so its drain was cancelled.`);
      case 'unreachable':
        throw new Error(`${name} is unreachable, so its pods cannot terminate. It stays cordoned.`);
      case 'unsafe':
        if (!(await askAbout(name, state.losses))) return;
        accepted.push(...state.losses);
        break;
      case 'waiting': {
        for (const { metadata } of state.pods) evicted.add(metadata.uid);
        const left = `${counted(state.pods.length, 'pod')} left`;
        const blocked = `The drain of ${name} is blocked, with ${left}. ${state.reasons.join('. ')}`;
        show(state.reasons.length > 0 ? blocked : `Draining ${name}: ${left}.`, command);
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      }
    }
  }
}

function commandOf(node: string, losses: readonly Loss[]): string {
  return commandLine(
    'kubectl',
    'drain',
    node,
    '--ignore-daemonsets',
    ...new Set(losses.flatMap(({ flags }) => flags)),
  );
}

function askAbout(node: string, losses: readonly Loss[]): Promise<boolean> {
  return confirmAction(
    `Drain ${node}?`,
    'Drain anyway',
    <>
      <p>Draining deletes these pods and their data for good, so kubectl refuses to do it by default:</p>
      <ul class="losses">
        {losses.map(({ text }) => (
          <li key={text}>{text}</li>
        ))}
      </ul>
      <Command text={commandOf(node, losses)} />
    </>,
  );
}

function drainApi(node: string, signal: AbortSignal): DrainApi {
  return {
    node: () =>
      kube<Node>(pathOf(node), { signal }).catch((error: unknown) => {
        if (error instanceof ApiError && error.code === 404) return undefined;
        throw error;
      }),
    pods: () =>
      listAt<Pod>(`/api/v1/pods?fieldSelector=spec.nodeName%3D${encodeURIComponent(node)}`, undefined, {
        signal,
      }),
    evict(pod) {
      const { name, namespace } = pod.metadata;
      const path = `/api/v1/namespaces/${namespace}/pods/${encodeURIComponent(name)}/eviction`;
      return kube(path, { method: 'POST', body: evictionOf(pod), isIdempotent: true, signal });
    },
  };
}
