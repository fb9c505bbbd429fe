/** Describes a step in a trace: the actor, the action, and the source file that implements it. */
import type { Work } from '@kubelab/api/trace';
import type { Step } from './data.ts';
import { CONTROLLER_FILES, STEP_FILES } from './files.ts';

export interface Words {
  readonly text: string;
  readonly file: string;
}

const NODE_USER = 'system:node:';
const CONTROLLER_USER = /^system:(kube-controller-manager$|serviceaccount:kube-system:)/;

/**
 * Returns the kubelab component that made a request. Any client can send a trace header, so a component is
 * only returned if the request was authenticated as that component.
 */
function componentOf({
  user,
  note,
}: Step): 'kubelet' | 'scheduler' | 'kube-proxy' | 'controller' | undefined {
  if (note === undefined) return undefined;
  if (user.startsWith(NODE_USER)) return 'kubelet';
  if (user === 'system:kube-scheduler') return 'scheduler';
  if (user === 'system:kube-proxy' || user === 'system:serviceaccount:kube-system:kube-proxy')
    return 'kube-proxy';
  return CONTROLLER_USER.test(user) && CONTROLLER_FILES.has(note.by) ? 'controller' : undefined;
}

export function actorOf(step: Step): string {
  const { user, agent, note } = step;
  switch (componentOf(step)) {
    case 'kubelet':
      return `kubelet on ${user.slice(NODE_USER.length)}`;
    case 'scheduler':
      return 'scheduler';
    case 'kube-proxy':
      return `kube-proxy on ${note?.node ?? 'a node'}`;
    case 'controller':
      return `${note?.by.replace(/-controller$/, '')} controller`;
    case undefined: {
      const program = note?.by || agent;
      return program === undefined ? user : `${program} (${user})`;
    }
  }
}

/** Formats an object reference as kubectl does, for example `pod/web-1`. */
export function objectWords({ kind, name }: Pick<Step, 'kind' | 'name'>): string {
  return name === '' ? `a ${kind.toLowerCase()}` : `${kind.toLowerCase()}/${name}`;
}

export function timeWords(ms: number): string {
  return `${new Date(ms).toISOString().replace('T', ' ').slice(0, 19)} UTC`;
}

export function writeWords(step: Step): Words {
  const object = objectWords(step);
  const state = step.state === undefined ? '' : `: ${step.state}`;
  const text =
    step.refusal === undefined ? `${actionOf(step)} ${object}${state}` : `asks to ${step.verb} ${object}`;
  return { text, file: fileOf(step) };
}

function actionOf({ verb, subresource, change }: Step): string {
  if (verb === 'create') return 'creates';
  if (verb === 'delete') return 'deletes';
  if (change === 'mark') return 'starts deleting';
  if (change === 'finalizers') return 'changes the finalizers of';
  if (subresource === 'status' || change === 'status') return 'writes the status of';
  if (subresource === 'binding') return 'binds';
  if (subresource === 'scale') return 'scales';
  return subresource === 'eviction' ? 'evicts' : 'updates';
}

/**
 * Returns the source file that implements a step. For a third-party client, this is the API server's file
 * that handles the request.
 */
function fileOf(step: Step): string {
  const { verb, subresource, change, note } = step;
  const component = componentOf(step);
  if (component === 'controller') return CONTROLLER_FILES.get(note?.by ?? '') ?? STEP_FILES.controller;
  if (component === 'kubelet') return STEP_FILES[subresource === 'status' ? 'status' : 'kubelet'];
  if (component === 'scheduler')
    return STEP_FILES[
      subresource === 'binding' ? 'bind' : subresource === 'status' ? 'unschedulable' : 'scheduler'
    ];
  if (subresource === 'binding' || subresource === 'eviction' || subresource === 'scale')
    return STEP_FILES[subresource];
  return STEP_FILES[
    verb === 'create' ? 'create' : verb === 'delete' || change === 'mark' ? 'delete' : 'update'
  ];
}

/**
 * For each kind of work, the phrase that is shown before the work's `detail`, and the key of its source file
 * in `STEP_FILES`.
 */
const WORK = new Map<string, readonly [string, keyof typeof STEP_FILES]>([
  ['choice', ['chooses', 'choice']],
  ['sandbox', ['creates the sandbox', 'sandbox']],
  ['volumes', ['sets up the volumes', 'volumes']],
  ['image', ['fetches the image', 'image']],
  ['container', ['starts the container', 'container']],
  ['readiness', ['probes the readiness of', 'probe']],
  ['startup', ['probes the startup of', 'probe']],
  ['liveness', ['probes the liveness of', 'probe']],
  ['stop', ['stops the container', 'stop']],
  ['rules', ['writes the packet rules of', 'rules']],
]);

export function workWords(step: Step, { what, detail = '' }: Work): Words {
  const [words, file] = (componentOf(step) === undefined ? undefined : WORK.get(what)) ?? [
    what,
    'controller',
  ];
  const about = step.verb === 'report' ? `${objectWords(step)}: ${detail}` : detail;
  return { text: `${words} ${about}`.trim(), file: STEP_FILES[file] };
}
