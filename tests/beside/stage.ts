import { setTimeout as delay } from 'node:timers/promises';
import { eventually } from '@kubelab/component-base/testing';
import type { Cluster } from './cluster.ts';
import { type Answer, type Call, type Item, PATCHES } from './connection.ts';
import { knownDifference } from './differences.ts';
import { type Difference, differencesOf, type Facts, factsOf, withoutChance } from './facts.ts';
import { pathOf } from './paths.ts';

export type Scenarios = Readonly<Record<string, (stage: Stage) => Promise<void>>>;

const REACH_MS = 120_000;
/** How long controllers have to converge before a difference is reported. */
const SETTLE_MS = 20_000;
const POLL_MS = 1000;

/**
 * Runs each step of a scenario on both clusters, in a namespace named after the scenario, and collects the
 * differences.
 */
export class Stage {
  readonly namespace: string;
  readonly differences: Difference[] = [];
  /** The number of facts that were compared. */
  compared = 0;
  readonly #clusters: readonly [kubelab: Cluster, upstream: Cluster];
  #step = 0;

  constructor(namespace: string, kubelab: Cluster, upstream: Cluster) {
    this.namespace = namespace;
    this.#clusters = [kubelab, upstream];
  }

  async open(): Promise<void> {
    await this.create('namespaces', { metadata: { name: this.namespace } });
    await this.until('serviceaccounts/default', 'metadata.name', 'default');
    await this.until('configmaps/kube-root-ca.crt', 'metadata.name', 'kube-root-ca.crt');
  }

  /**
   * Checks that both clusters recorded the same sorts of Events, and then deletes the namespace. Events from
   * the kubelet are ignored, because both clusters run the same kubelet.
   */
  async close(): Promise<void> {
    await this.#settle('events', async (cluster) => {
      const facts = (await this.#items(cluster, 'events')).map(factsOf);
      const others = facts.filter((event) => event.get('source.component') !== 'kubelet');
      return new Map(
        others.map((event) => [
          ['involvedObject.kind', 'type', 'reason'].map((path) => event.get(path)).join(' '),
          'seen',
        ]),
      );
    });
    await this.#both((cluster) =>
      this.#ask(cluster, { method: 'DELETE', path: `namespaces/${this.namespace}` }),
    );
  }

  /**
   * Creates an object, and compares the responses: the code, the warnings, and the object or the reasons for
   * rejecting it.
   */
  create(target: string, body: object, headers?: Call['headers']): Promise<void> {
    return this.#compareAnswers({ method: 'POST', path: target, body, headers }, true);
  }

  get(target: string, headers?: Call['headers']): Promise<void> {
    return this.#compareAnswers({ method: 'GET', path: target, headers }, true);
  }

  replace(target: string, body: object): Promise<void> {
    return this.#compareAnswers({ method: 'PUT', path: target, body }, true);
  }

  /**
   * Repeats a dry run until both clusters return this code, because admission rules take effect shortly after
   * they are written.
   */
  async untilDryRun(resource: string, body: object, code: number): Promise<void> {
    const call = { method: 'POST', path: `${resource}?dryRun=All`, body };
    await this.#both((cluster) =>
      eventually(
        `${call.path} is answered with ${code} in ${cluster.lab.name}`,
        async () => (await this.#ask(cluster, call)).code === code,
        REACH_MS,
        POLL_MS,
      ),
    );
  }

  /**
   * Patches an object. On success, only the status code and warnings are compared, because controllers write
   * to the object concurrently.
   */
  patch(target: string, body: object, type: keyof typeof PATCHES = 'strategic'): Promise<void> {
    return this.#compareAnswers(
      { method: 'PATCH', path: target, body, headers: { 'content-type': PATCHES[type] } },
      false,
    );
  }

  apply(target: string, body: object): Promise<void> {
    const headers = { 'content-type': PATCHES.apply };
    return this.#compareAnswers({ method: 'PATCH', path: target, body, headers }, true);
  }

  delete(target: string, propagationPolicy?: 'Orphan' | 'Foreground' | 'Background'): Promise<void> {
    return this.#compareAnswers({ method: 'DELETE', path: target, body: { propagationPolicy } }, false);
  }

  /**
   * Evicts the first pod that is not being deleted. If the eviction is allowed, waits until the pod is gone.
   */
  async evict(pods = 'pods'): Promise<void> {
    const facts = await this.#both(async (cluster) => {
      const live = (await this.#items(cluster, pods)).filter(
        ({ metadata }) => metadata.deletionTimestamp === undefined,
      );
      const name = live[0]?.metadata.name;
      const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
      const answer = await this.#ask(cluster, { method: 'POST', path: `pods/${name}/eviction`, body });
      const isGone = async () =>
        (await this.#items(cluster, pods)).every(({ metadata }) => metadata.uid !== live[0]?.metadata.uid);
      if (answer.code < 300) await eventually(`${name} is gone`, isGone, REACH_MS, POLL_MS);
      return answerFacts(answer, true);
    });
    this.#note('evict', ...facts);
  }

  /** Runs kubectl on both clusters, and compares the exit code and output lines, ignoring ages. */
  kubectl(line: string): Promise<void> {
    return this.#settle(
      `kubectl ${line}`,
      async ({ lab }) => {
        const { code, stdout } = await lab.kubectl(['--namespace', this.namespace, ...line.split(' ')]);
        const lines = stdout.split('\n').map((each) =>
          withoutChance(
            each
              .replaceAll(/\b(\d+[smh])+\b/g, '<age>')
              .replaceAll(/\s+/g, ' ')
              .trim(),
          ),
        );
        return new Map([
          ['exit code', String(code)],
          ...lines.map((each) => [each, `${lines.filter((other) => other === each).length}×`] as const),
        ]);
      },
      line.startsWith('get ') ? SETTLE_MS : 0,
    );
  }

  /**
   * Waits until a field has this value on both clusters. Two extra fields are available: `count` (the number
   * of items in a list) and `code` (the HTTP status).
   */
  async until(target: string, path: string, value: string | number | undefined): Promise<void> {
    await this.#both((cluster) =>
      eventually(
        `${target} has ${path} ${value} in ${cluster.lab.name}`,
        async () => {
          const { code, body } = await this.#ask(cluster, { method: 'GET', path: target });
          const found = factsOf({ ...body, code, count: body.items?.length }).get(path);
          if (found !== value?.toString()) throw new Error(`the actual value is ${found}`);
          return true;
        },
        REACH_MS,
        POLL_MS,
      ),
    );
  }

  /** Compares all fields of these objects or lists. */
  see(...targets: readonly string[]): Promise<void> {
    return this.#settle('see', async (cluster) => {
      const lists = await Promise.all(targets.map((target) => this.#items(cluster, target)));
      return factsOf(Object.fromEntries(lists.flatMap((items, i) => byName(targets[i] ?? '', items))));
    });
  }

  async #settle(what: string, look: (cluster: Cluster) => Promise<Facts>, waitMs = SETTLE_MS): Promise<void> {
    const untilMs = performance.now() + waitMs;
    for (;;) {
      const facts = await this.#both(look);
      const isAlike = differencesOf(`${this.namespace}: ${what}`, ...facts).every(
        (each) => knownDifference(each) !== undefined,
      );
      if (isAlike || performance.now() >= untilMs) return this.#note(what, ...facts);
      await delay(2 * POLL_MS);
    }
  }

  async #compareAnswers(call: Call, withObject: boolean): Promise<void> {
    const facts = await this.#both(async (cluster) =>
      answerFacts(await this.#ask(cluster, call), withObject),
    );
    this.#note(`${call.method} ${call.path}`, ...facts);
  }

  #note(what: string, kubelab: Facts, upstream: Facts): void {
    this.compared += upstream.size;
    this.differences.push(
      ...differencesOf(`${this.namespace}: ${what} (step ${this.#step++})`, kubelab, upstream),
    );
  }

  async #items(cluster: Cluster, target: string): Promise<readonly Item[]> {
    const { code, body } = await this.#ask(cluster, { method: 'GET', path: target });
    return code === 404 ? [] : (body.items ?? [body]);
  }

  #ask(cluster: Cluster, call: Call): Promise<Answer> {
    return cluster.ask({ ...call, path: pathOf(call.path, this.namespace) });
  }

  #both<T>(act: (cluster: Cluster) => Promise<T>): Promise<[T, T]> {
    return Promise.all([act(this.#clusters[0]), act(this.#clusters[1])]);
  }
}

/**
 * Converts a response to `Facts`, for comparing the two clusters. For a rejected request, the result includes
 * the Status reason and the field of each cause.
 */
function answerFacts({ code, warnings, body }: Answer, withObject: boolean): Facts {
  if (code < 300) return factsOf({ code, warnings, object: withObject ? body : undefined });
  const { causes = [] } = (body.details ?? {}) as { causes?: readonly { field?: string; reason?: string }[] };
  const named = Object.fromEntries(
    causes.map(({ field = '', reason = '' }) => [`cause ${field} ${reason}`, 'named']),
  );
  return factsOf({ code, warnings, reason: body.reason, ...named });
}

/**
 * The fields used to sort objects whose names differ only in a random suffix, so that both clusters list them
 * in the same order.
 */
const TELLING =
  /revision$|\.image$|^status\.phase$|completion-index$|deletionTimestamp$|ownerReferences\.0\.name$|labels\.app$|^spec\.nodeName$/;

function byName(target: string, items: readonly Item[]): [string, Item][] {
  const orderOf = (item: Item) =>
    [...factsOf(item)]
      .filter(([path]) => TELLING.test(path))
      .map(String)
      .toSorted()
      .join();
  const groups = Map.groupBy(
    items,
    ({ metadata }) => `${target.split(/[/?]/)[0]}/${withoutChance(metadata.name)}`,
  );
  return [...groups].flatMap(([name, alike]) =>
    alike
      .toSorted((a, b) => orderOf(a).localeCompare(orderOf(b)))
      .map((item, i): [string, Item] => [`${name}#${i}`, item]),
  );
}
