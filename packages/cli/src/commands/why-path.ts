/** `kubelab why --to`: follows a request from a pod, or from outside the cluster. */
import type { Ingress, LabelSelector, Pod } from '@kubelab/api';
import { formatLabelSelector } from '@kubelab/api/labels';
import { isPodActive, isPodReady } from '@kubelab/api/pods';
import { errorMessage, UsageError } from '@kubelab/component-base';
import { predictRoute } from '@kubelab/ingress/predict';
import {
  followRequest,
  parseDestination,
  type PathOptions,
  type PathRequest,
  renderPath,
  type RequestPath,
} from '@kubelab/inspect/path';
import { pathOf, PODS, type Read, type Subject } from '@kubelab/inspect/why';
import { type DriverLab, openLab } from '@kubelab/lab';
import { membersOf } from '@kubelab/lab/plan';
import { adminClient } from '../cluster/clients.ts';
import {
  chooseNamespace,
  chooseOutput,
  findSubject,
  forLab,
  parseObject,
  readerOf,
  textReaderOf,
} from '../cluster/object-arguments.ts';
import { withWatches } from '../status/watch-text.ts';
import { checkWatches } from '../status/watches.ts';

const OUTPUTS = {
  text: renderPath,
  json: (path: RequestPath) =>
    `${JSON.stringify({ ...path, cause: path.cause ?? null, next: path.next ?? null })}\n`,
};

interface PathFlags {
  readonly name: Parameters<typeof openLab>[0];
  readonly namespace: string | undefined;
  readonly output: string;
  readonly json: boolean;
}

export async function whyPath(to: string, flags: PathFlags, words: readonly string[]): Promise<number> {
  try {
    parseDestination(to);
  } catch (error) {
    throw new UsageError('invalid argument for --to', errorMessage(error));
  }
  const isBareName = words.length === 1 && words[0]?.includes('/') === false;
  const object = words.length === 0 ? undefined : parseObject(isBareName ? ['pod', ...words] : words);
  const render = chooseOutput(flags, OUTPUTS);
  const lab = await openLab(flags.name);
  using client = await adminClient(lab);
  const read = readerOf(client);
  const watches = checkWatches(lab);
  const subject = object && (await findSubject(read, object, await chooseNamespace(lab, flags.namespace)));
  const start = subject && (await startOf(read, subject));
  const path = await followRequest(
    read,
    { ...start, ...optionsOf(lab), readText: textReaderOf(lab), to },
    Date.now(),
  );
  process.stdout.write(withWatches(render(forLab(path, lab)), render === OUTPUTS.json, await watches, lab));
  return path.outcome === 'unknown' && path.unread.length > 0 ? 1 : 0;
}

function optionsOf({ plan }: DriverLab): PathOptions {
  const { web, webTls } = membersOf(plan, 'lb')[0]?.published ?? {};
  const shared = [web, webTls].flatMap((hostPort, i) =>
    hostPort === undefined ? [] : { hostPort, port: i === 0 ? 80 : 443 },
  );
  const mapped = membersOf(plan, 'node').flatMap(({ name, node }) =>
    (node?.ports ?? []).flatMap(({ protocol, hostPort, containerPort: port }) =>
      protocol === 'TCP' ? { hostPort, port, node: name } : [],
    ),
  );
  return {
    predictRoute,
    forwards: [...shared, ...mapped],
    hasUserspaceProxy: plan.proxyMode === 'userspace',
  };
}

interface Start {
  readonly spec?: { readonly selector?: LabelSelector };
  readonly status?: Ingress['status'] & { readonly addresses?: readonly { readonly value?: string }[] };
}

/** A pod or a workload is the client. An Ingress, a Gateway or a node is where an outside client connects. */
async function startOf(read: Read, subject: Subject): Promise<Pick<PathRequest, 'from' | 'via'>> {
  const { group, kind, name, namespace = '' } = subject;
  if (kind === 'Pod') return { from: { namespace, name } };
  const object = await read<Start>(`${pathOf(subject, subject.namespace)}/${encodeURIComponent(name)}`);
  if (object === undefined) throw new Error(`${kind} ${name} not found`);
  const { spec, status } = object;
  const lacks = (what: string) =>
    new Error(`${kind} ${name} has no ${what}. Run the command without --to to see why`);
  if (kind === 'Node') return { via: name };
  if (kind === 'Ingress' || kind === 'Gateway') {
    const [first] = status?.loadBalancer?.ingress ?? [];
    const via = first?.ip ?? first?.hostname ?? status?.addresses?.[0]?.value;
    if (via === undefined) throw lacks('address');
    return { via };
  }
  if (!['apps', 'batch'].includes(group) || spec?.selector === undefined)
    throw new UsageError(
      `a request cannot start at ${kind} ${name}`,
      'name a pod, a workload, an Ingress, a Gateway or a node',
    );
  const query = `?labelSelector=${encodeURIComponent(formatLabelSelector(spec.selector))}`;
  const pods = ((await read<{ items: Pod[] }>(pathOf(PODS, namespace) + query))?.items ?? []).filter(
    isPodActive,
  );
  const pod = pods.find(isPodReady) ?? pods[0];
  if (pod === undefined) throw lacks('pod');
  return { from: { namespace, name: pod.metadata.name } };
}
