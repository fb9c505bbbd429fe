import { builtInContainer, errors, type FieldError, invalid, isMemberPod, queryBoolean } from '@kubelab/api';
import { memberPodId } from '@kubelab/api/pods';
import type { Lookup } from '../objects/lookup.ts';
import type { Call } from '../registry/call.ts';
import type { Outcome } from '../request/messages.ts';
import type { KubeletClient } from './client.ts';
import { containerOf, kubeletOf, podOf } from './locate.ts';

/** The options that the kubelet supports. Others are not forwarded. */
const PASSED_ON = [
  'follow',
  'previous',
  'sinceSeconds',
  'sinceTime',
  'timestamps',
  'tailLines',
  'limitBytes',
  'stream',
] as const;

/** GET pods/x/log: streams the kubelet's response. */
export async function podLog(call: Call, kubelets: KubeletClient, lookup: Lookup): Promise<Outcome> {
  const { info, query, request } = call;
  checkOptions(call);
  const pod = await podOf(lookup, info);
  const container = containerOf(pod, query.get('container'));
  const { nodeName } = pod.spec;
  // A built-in component writes to its node's log instead of a container log, so fetch the log through
  // `kubelets.members`. This does not apply on hollow (simulated) nodes, which run no built-in components.
  const isBuiltIn =
    builtInContainer(pod) === container &&
    kubelets.members !== undefined &&
    pod.status?.containerStatuses?.some(({ containerID }) => containerID?.startsWith('hollow:') === false) ===
      true;
  const source =
    isMemberPod(pod) || isBuiltIn ? kubelets.members : nodeName ? kubeletOf(nodeName, lookup) : undefined;
  // If the pod has not been scheduled to a node, return an empty log instead of an error.
  const stream = { kind: 'stream', code: 200, headers: { 'content-type': 'text/plain' } } as const;
  if (source === undefined) return { ...stream, body: nothing() };
  const options = new URLSearchParams();
  for (const name of PASSED_ON) {
    const value = query.get(name);
    if (value !== null) options.set(name, value);
  }
  const name = isBuiltIn ? `${container}-${nodeName}` : isMemberPod(pod) ? memberPodId(pod) : info.name;
  const place = [info.namespace, name, container].map((part) => encodeURIComponent(part)).join('/');
  const isUnverified = queryBoolean(query.get('insecureSkipTLSVerifyBackend'));
  const path = `/containerLogs/${place}?${options.toString()}`;
  return { ...stream, body: await kubelets.get({ ...source, isUnverified }, path, request.signal) };
}

function checkOptions({ query, info }: Call): void {
  const problems: FieldError[] = [];
  for (const [name, least] of [
    ['tailLines', 0],
    ['limitBytes', 1],
    ['sinceSeconds', 1],
  ] as const) {
    const text = query.get(name);
    if (text === null) continue;
    if (!/^-?\d{1,15}$/.test(text))
      throw errors.badRequest(`invalid value "${text.slice(0, 40)}" for query parameter "${name}"`);
    if (Number(text) < least)
      problems.push(
        invalid(name, Number(text), `must be greater than ${least === 0 ? 'or equal to 0' : '0'}`),
      );
  }
  if (problems.length > 0) throw errors.invalid({ group: '', kind: 'PodLogOptions' }, info.name, problems);
}

async function* nothing(): AsyncGenerator<Uint8Array> {}
