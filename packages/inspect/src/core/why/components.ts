/** Checks the components that every namespace depends on. */
import type { Lease, Pod } from '@kubelab/api';
import { builtInContainer, isMemberPod, isPodReady } from '@kubelab/api/pods';
import { errorMessage } from '@kubelab/component-base/errors';
import { advise, change, type Steps } from './changes.ts';
import { because, type Explanation, through } from './facts.ts';
import { LEASES, PODS } from './kinds.ts';
import { hasExpired, whyNotRenewed } from './leases.ts';
import { type Lookup, subjectOf } from './rules.ts';

/**
 * Returns an explanation if no replica of the component works. kubelab's components appear as pods, but an
 * upstream one, or one that hangs, is only visible through its Lease.
 */
export async function whyDown(
  component: 'scheduler' | 'controller-manager',
  effect: string,
  look: Lookup,
): Promise<Explanation | undefined> {
  const system = look.in('kube-system');
  const name = `kube-${component}`;
  const pods = (await system.list<Pod>(PODS, { labelSelector: `component=${name}` })).filter(isMemberPod);
  const [first] = pods;
  const isStopped = first !== undefined && !pods.some(isPodReady);
  const lease = isStopped ? undefined : await system.get<Lease>(LEASES, name);
  if (!isStopped && !hasExpired(lease, look.nowMs)) return undefined;

  const words = component.replace('-', ' ');
  const silent = `The ${words} has stopped renewing its Lease, so ${effect}.`;
  const blocked = lease && (await look.optional(whyNotRenewed(lease, look)));
  if (blocked !== undefined) return through(silent, blocked);

  const member = first === undefined ? `${component}-1` : memberOf(first);
  const found = because(
    component === 'scheduler' ? 'scheduler' : 'controller',
    isStopped ? `No ${words} is running, so ${effect}.` : silent,
    [
      isStopped
        ? `pod kube-system/${first.metadata.name} is not ready`
        : `Lease kube-system/${name} has expired`,
    ],
    isStopped ? reviveStep(member) : silenceStep(member),
  );
  return {
    ...found,
    culprit: first === undefined ? { ...LEASES, namespace: 'kube-system', name } : subjectOf(PODS, first),
  };
}

/** Asks kubelab's kube-proxy on a node for its health, because a proxy that hangs changes no object. */
export async function whyNoProxy(node: string, look: Lookup): Promise<Explanation | undefined> {
  if (!look.isLive) return undefined;
  const pods = await look.in('kube-system').list<Pod>(PODS, { labelSelector: 'k8s-app=kube-proxy' });
  const pod = pods.find(({ spec }) => spec.nodeName === node);
  if (pod === undefined || !isPodReady(pod) || !(isMemberPod(pod) || builtInContainer(pod))) return undefined;
  const check = (host: string) => look.text('healthz', `/api/v1/nodes/${host}/proxy/healthz`);
  // If the kubelet cannot be asked either, a failure says nothing about the proxy.
  const [, failure] = await Promise.all([
    check(node),
    check(`${node}:10256`).then(() => undefined, errorMessage),
  ]);
  if (failure === undefined) return undefined;
  const [stop, start] = ['stop', 'start'].map((verb) =>
    change('restart-node', `\`kubelab ${verb} ${node}\``),
  );
  return because(
    'kube-proxy',
    `kube-proxy on node ${node} fails its health check, so changes to Services do not take effect there.`,
    [failure],
    advise`Restart the node with ${stop} and ${start}.`,
  );
}

function commandsFor(member: string) {
  return ['start', 'resume', 'reconnect'].map((verb) =>
    change('start-member', `\`kubelab ${verb} ${member}\``),
  );
}

export function reviveStep(member: string, noun = 'it'): Steps {
  const [start, resume, reconnect] = commandsFor(member);
  return advise`Start ${noun} with ${start}. If \`kubelab status\` shows it as paused or cut off, use ${resume} or ${reconnect}.
    If it is shown as running, it may be hung: read \`kubelab logs ${member}\`, and kill it before you start it.`;
}

/** The advice if only a Lease shows that something is wrong with a process. */
export function silenceStep(member: string): Steps {
  const [start, resume, reconnect] = commandsFor(member);
  return advise`Check \`kubelab status\`. If it is running, \`kubelab logs ${member}\` shows why it cannot renew
    its Lease. If it is stopped, paused or cut off, use ${start}, ${resume} or ${reconnect}.`;
}

/** Returns the name of the lab process that a pod in kube-system represents. */
export function memberOf({ metadata }: Pod): string {
  return metadata.annotations?.['kubelab.dev/member'] ?? metadata.name;
}
