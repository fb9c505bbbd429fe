/**
 * Scheduler extenders are HTTP services that help to choose a node. They use upstream's `extender/v1`
 * protocol, whose JSON keys are capitalized like Go field names.
 */
import { errorMessage, type Logger, parseDuration } from '@kubelab/component-base';
import type { ExtenderConfig } from '../configuration.ts';
import type { NodeInfo } from '../core/node-info.ts';
import type { AnyPod } from '../core/pod-info.ts';
import type { Verdict } from '../core/select-node.ts';
import type { BindPlugin } from '../core/framework.ts';

const TIMEOUT_MS = 5000;
/** Extenders score from 0 to 10, plugins from 0 to 100. */
const SCORE_FACTOR = 10;

type Post = (url: string, body: unknown, timeoutMs: number) => Promise<unknown>;

export class Extender {
  readonly name: string;
  readonly #config: ExtenderConfig;
  readonly #log: Logger;
  readonly #post: Post;
  readonly #timeoutMs: number;

  constructor(config: ExtenderConfig, log: Logger, post: Post = postJson) {
    this.name = config.urlPrefix;
    this.#config = config;
    this.#log = log;
    this.#post = post;
    this.#timeoutMs = parseDuration(config.httpTimeout ?? '') || TIMEOUT_MS;
  }

  /** Extenders that manage resources are only called for pods that request one of them. */
  isInterestedIn(pod: AnyPod): boolean {
    const { managedResources = [] } = this.#config;
    if (managedResources.length === 0) return true;
    return [...pod.spec.containers, ...(pod.spec.initContainers ?? [])].some(({ resources }) =>
      managedResources.some(
        ({ name }) => resources?.requests?.[name] !== undefined || resources?.limits?.[name] !== undefined,
      ),
    );
  }

  /**
   * Returns the binder for a pod: this extender if it binds, and `next` if it does not, or fails and is
   * `ignorable`.
   */
  before(next: BindPlugin): BindPlugin {
    const { bindVerb } = this.#config;
    if (!bindVerb) return next;
    return {
      name: this.name,
      bind: async (pod, nodeName) => {
        const { name, namespace, uid } = pod.metadata;
        const body = { PodName: name, PodNamespace: namespace, PodUID: uid, Node: nodeName };
        if ((await this.#ask(bindVerb, body)) === undefined) await next.bind(pod, nodeName);
      },
    };
  }

  /** Returns the nodes that pass the extender's filter, and the reason for each rejected node. */
  async filter(
    pod: AnyPod,
    nodes: readonly NodeInfo[],
  ): Promise<{ readonly nodes: readonly NodeInfo[]; readonly verdicts: ReadonlyMap<string, Verdict> }> {
    const { filterVerb } = this.#config;
    const verdicts = new Map<string, Verdict>();
    if (!filterVerb) return { nodes, verdicts };
    const answer = await this.#ask(filterVerb, this.#args(pod, nodes));
    if (answer === undefined) return { nodes, verdicts };
    const kept = new Set(this.#names(answer));
    const reasons = (key: string) => Object.entries((field(answer, key) ?? {}) as Record<string, string>);
    for (const [node, why] of reasons('FailedNodes'))
      verdicts.set(node, { plugin: this.name, reasons: [why] });
    for (const [node, why] of reasons('FailedAndUnresolvableNodes'))
      verdicts.set(node, { plugin: this.name, reasons: [why], isUnresolvable: true });
    return { nodes: nodes.filter(({ name }) => kept.has(name)), verdicts };
  }

  /** Returns the extender's score for each node, to be added to the node's total. */
  async prioritize(pod: AnyPod, nodes: readonly NodeInfo[]): Promise<ReadonlyMap<string, number>> {
    const { prioritizeVerb, weight = 1 } = this.#config;
    if (!prioritizeVerb) return new Map();
    try {
      const answer = (await this.#send(prioritizeVerb, this.#args(pod, nodes))) as object[];
      return new Map(
        answer.map((one) => [
          String(field(one, 'Host')),
          Number(field(one, 'Score')) * weight * SCORE_FACTOR,
        ]),
      );
    } catch (error) {
      // Schedule the pod without this extender's scores, as upstream does.
      this.#log.warn('extender returned no priorities', { extender: this.name, err: errorMessage(error) });
      return new Map();
    }
  }

  /**
   * Calls the extender. Returns undefined if it fails or reports an error, and the extender is `ignorable`.
   */
  async #ask(verb: string, body: unknown): Promise<unknown> {
    try {
      const answer = await this.#send(verb, body);
      const error = field(answer, 'Error');
      if (typeof error === 'string' && error !== '') throw new Error(`extender ${this.name}: ${error}`);
      return answer;
    } catch (error) {
      if (this.#config.ignorable !== true) throw error;
      this.#log.warn('skipping ignorable extender after an error', {
        extender: this.name,
        err: errorMessage(error),
      });
      return undefined;
    }
  }

  #send(verb: string, body: unknown): Promise<unknown> {
    return this.#post(`${this.#config.urlPrefix.replace(/\/$/, '')}/${verb}`, body, this.#timeoutMs);
  }

  #args(pod: AnyPod, nodes: readonly NodeInfo[]): unknown {
    return this.#config.nodeCacheCapable === true
      ? { Pod: pod, Nodes: null, NodeNames: nodes.map(({ name }) => name) }
      : { Pod: pod, Nodes: { items: nodes.map(({ node }) => node) }, NodeNames: null };
  }

  #names(answer: unknown): string[] {
    const names = field(answer, 'NodeNames');
    if (this.#config.nodeCacheCapable === true && Array.isArray(names)) return names as string[];
    const list = field(answer, 'Nodes') as { items?: { metadata: { name: string } }[] } | null | undefined;
    return (list?.items ?? []).map(({ metadata }) => metadata.name);
  }
}

/** Looks up a JSON key case-insensitively, as Go does, so extenders may use any letter case. */
function field(object: unknown, name: string): unknown {
  if (typeof object !== 'object' || object === null) return undefined;
  const key = Object.keys(object).find((one) => one.toLowerCase() === name.toLowerCase());
  return key === undefined ? undefined : (object as Record<string, unknown>)[key];
}

async function postJson(url: string, body: unknown, timeoutMs: number): Promise<unknown> {
  const response = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(timeoutMs),
  });
  if (!response.ok) throw new Error(`failed ${url} with code ${response.status}`);
  return await response.json();
}

interface ExtendersAnswer {
  /** The nodes that no extender has excluded. */
  readonly nodes: readonly NodeInfo[];
  /** Why each of the other nodes was rejected. */
  readonly verdicts: ReadonlyMap<string, Verdict>;
  /** The sum of all extenders' scores for each of `nodes`. */
  readonly scores: readonly number[];
}

/** Calls the extenders in order, passing each only the nodes that the previous extenders accepted. */
export async function askExtenders(
  pod: AnyPod,
  feasible: readonly NodeInfo[],
  extenders: readonly Extender[],
): Promise<ExtendersAnswer> {
  const verdicts = new Map<string, Verdict>();
  let nodes = feasible;
  for (const extender of extenders) {
    if (nodes.length === 0) break;
    const answer = await extender.filter(pod, nodes);
    for (const [node, verdict] of answer.verdicts) verdicts.set(node, verdict);
    nodes = answer.nodes;
  }
  if (nodes.length === 0) return { nodes, verdicts, scores: [] };
  const scores = nodes.map(() => 0);
  for (const extender of extenders) {
    const points = await extender.prioritize(pod, nodes);
    for (const [index, { name }] of nodes.entries())
      scores[index] = (scores[index] ?? 0) + (points.get(name) ?? 0);
  }
  return { nodes, verdicts, scores };
}
