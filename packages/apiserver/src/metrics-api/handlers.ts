import {
  errors,
  isMemberPod,
  type KubeObject,
  Node,
  parseLabelSelector,
  Pod,
  type ResourceType,
} from '@kubelab/api';
import { DECLARED_USAGE, memberPodId } from '@kubelab/api/pods';
import type { Lookup } from '../objects/lookup.ts';
import type { Call } from '../registry/call.ts';
import type { Handlers } from '../registry/dispatch.ts';
import type { Outcome } from '../request/messages.ts';
import { waitOutside } from '../request/outside-waits.ts';
import { METRICS_GROUP } from './kinds.ts';
import type { Summary, Usage, UsageReader } from './usage.ts';

const DECLARED = { [DECLARED_USAGE]: 'declared: the node is hollow, its containers have no processes' };
const HOLLOW_RUNTIME = 'hollow://';
/** The `window` of a metrics object: the interval over which the kubelets measure usage. */
const WINDOW = '10s';

/**
 * Returns the handlers of the metrics API, which `kubectl top` and autoscalers use. In other clusters,
 * metrics-server provides this API.
 */
export function metricsHandlers(deps: { readonly lookup: Lookup; readonly usage: UsageReader }): Handlers {
  const { lookup, usage } = deps;
  const isHollow = (node: Node | undefined) =>
    node?.status?.nodeInfo?.containerRuntimeVersion.startsWith(HOLLOW_RUNTIME) === true;

  async function nodeMetrics(node: Node): Promise<object | undefined> {
    const summary = await usage.of(node.metadata.name);
    const figures = summary && usageOf(summary.node);
    if (figures === undefined) return undefined;
    return { ...head(node, 'NodeMetrics', isHollow(node), figures.taken), usage: figures.usage };
  }

  async function podMetrics(pod: Pod): Promise<object | undefined> {
    const { nodeName } = pod.spec;
    const isMember = isMemberPod(pod);
    const summary = isMember ? await usage.ofMembers() : nodeName ? await usage.of(nodeName) : undefined;
    const containers = containersOf(summary, pod, isMember ? 'name' : 'uid');
    const [first] = containers;
    if (first === undefined || !nodeName) return undefined;
    return {
      ...head(pod, 'PodMetrics', !isMember && isHollow(lookup.get(Node, nodeName)), first.taken),
      containers: containers.map(({ name, usage: used }) => ({ name, usage: used })),
    };
  }

  const handlersFor = <T extends KubeObject>(
    type: ResourceType<T>,
    of: (object: T) => Promise<object | undefined>,
  ) => ({
    get: async ({ info, resource }: Call): Promise<Outcome> => {
      const key = resource.namespaced ? `${info.namespace}/${info.name}` : info.name;
      const object = lookup.get(type, key);
      const metrics = object && (await waitOutside(() => of(object)));
      if (metrics === undefined) throw errors.notFound(resource, key);
      return { kind: 'object', code: 200, object: metrics };
    },
    list: async ({ info, query, resource }: Call): Promise<Outcome> => {
      const selector = parseLabelSelector(query.get('labelSelector') ?? '');
      const objects = lookup
        .list(type, info.namespace)
        .filter(({ metadata }) => selector.matches(metadata.labels ?? {}))
        .filter(({ metadata }) => info.name === '' || metadata.name === info.name);
      const items = (await waitOutside(() => Promise.all(objects.map((object) => of(object))))).filter(
        (one) => one !== undefined,
      );
      const { apiVersion, kind } = resource;
      return { kind: 'object', code: 200, object: { kind: `${kind}List`, apiVersion, metadata: {}, items } };
    },
  });
  return {
    [`nodes.${METRICS_GROUP}`]: handlersFor(Node, nodeMetrics),
    [`pods.${METRICS_GROUP}`]: handlersFor(Pod, podMetrics),
  };
}

interface Taken {
  readonly timestamp: string;
  readonly window: string;
}

function head({ metadata }: KubeObject, kind: string, isDeclared: boolean, taken: Taken): object {
  const { name, namespace, labels } = metadata;
  return {
    kind,
    apiVersion: `${METRICS_GROUP}/v1beta1`,
    metadata: {
      name,
      ...(namespace === undefined ? {} : { namespace }),
      ...(labels === undefined ? {} : { labels }),
      ...(isDeclared ? { annotations: DECLARED } : {}),
      // Metrics objects are not stored, so the time of the measurement is used as their creation time.
      creationTimestamp: taken.timestamp,
    },
    ...taken,
  };
}

function containersOf(summary: Summary | undefined, { metadata }: Pod, by: 'name' | 'uid') {
  // A kubelet reports a static pod under that pod's own UID, which the mirror pod has in an annotation.
  const uid = metadata.annotations?.['kubernetes.io/config.mirror'] ?? metadata.uid;
  const found = summary?.pods?.find(
    ({ podRef }) => podRef[by] === (by === 'uid' ? uid : memberPodId({ metadata })),
  );
  return (found?.containers ?? []).flatMap((container) => {
    const figures = usageOf(container);
    return figures === undefined ? [] : [{ name: container.name, ...figures }];
  });
}

/**
 * Converts the kubelet's CPU and memory statistics to the metrics API's format. Returns undefined if there is
 * no measurement yet.
 */
function usageOf({ cpu, memory }: Usage) {
  if (cpu?.usageNanoCores === undefined || memory?.workingSetBytes === undefined) return undefined;
  return {
    taken: { timestamp: cpu.time, window: WINDOW },
    usage: { cpu: `${cpu.usageNanoCores}n`, memory: `${Math.ceil(memory.workingSetBytes / 1024)}Ki` },
  };
}
