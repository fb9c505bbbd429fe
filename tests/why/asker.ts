import assert from 'node:assert/strict';
import { isStatus } from '@kubelab/api';
import { isConditionTrue } from '@kubelab/api/conditions';
import { createClient, type KubeClient, loadKubeconfig } from '@kubelab/client';
import { must, realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import type { Condition } from '@kubelab/inspect/objects';
import {
  diagnose,
  findKind,
  gather,
  pathOf,
  type Read,
  type ReadText,
  renderDiagnosis,
  type Subject,
} from '@kubelab/inspect/why';
import { LabFolder, openFolder } from '@kubelab/lab';
import { textReaderOf } from '../../packages/cli/src/cluster/object-arguments.ts';
import { execute, must as succeeded, type TestLab } from '../support/lab.ts';

const WAIT_MS = 120_000;

/**
 * One step of a test case: an object to create, a shell command, a `{ node, script }` to run on a node, or a
 * `why` query. For a query, the test waits until the answer matches the pattern.
 */
export type Step = object | string | readonly [question: string, answer: RegExp];

export interface Case {
  readonly given: readonly Step[];
  readonly ask: string;
  /** The pattern for the answer of `why`, including the suggested next step. */
  readonly answer: RegExp;
  /**
   * The steps that fix the problem. The default is `SUGGESTED`, which runs the first command that the answer
   * suggests.
   */
  readonly fix?: readonly Step[];
  /** The expected result of `why` after the fix. The default is `healthy`. */
  readonly after?: 'unknown' | 'gone' | RegExp;
}

export const SUGGESTED = '<the suggested command>';

interface Seen {
  readonly spec?: Readonly<Record<string, unknown>>;
  readonly status?: { readonly conditions?: readonly Condition[]; readonly [field: string]: unknown };
}

const holds = (type: string) => (object: Seen) => isConditionTrue(object.status?.conditions, type);
const isAvailable = ({ spec, status }: Seen) => status?.['availableReplicas'] === spec?.['replicas'];
const hasAddress = ({ status }: Seen) => JSON.stringify(status).includes('"ingress"');
/**
 * A check per kind that tells whether the object really works after the fix. With these, the test does not
 * have to rely on `why` to verify the advice that `why` gave.
 */
const WORKS: Readonly<Record<string, (object: Seen) => boolean>> = {
  Pod: (pod) => holds('Ready')(pod) || pod.status?.['phase'] === 'Succeeded',
  Deployment: isAvailable,
  ReplicaSet: isAvailable,
  ReplicationController: isAvailable,
  StatefulSet: isAvailable,
  DaemonSet: ({ status }) => Number(status?.['numberAvailable']) > 0,
  Job: holds('Complete'),
  CronJob: ({ status }) => status?.['lastSuccessfulTime'] !== undefined,
  Node: (node) => holds('Ready')(node) && node.spec?.['unschedulable'] !== true,
  PersistentVolume: ({ status }) => status?.['phase'] === 'Available' || status?.['phase'] === 'Bound',
  PersistentVolumeClaim: ({ status }) => status?.['phase'] === 'Bound',
  HorizontalPodAutoscaler: holds('ScalingActive'),
  PodDisruptionBudget: holds('DisruptionAllowed'),
  CustomResourceDefinition: holds('Established'),
  Ingress: hasAddress,
  Gateway: holds('Programmed'),
  HTTPRoute: ({ status }) => /"True"/.test(JSON.stringify(status)) && !/"False"/.test(JSON.stringify(status)),
  Service: (service) => service.spec?.['type'] !== 'LoadBalancer' || hasAddress(service),
};

/** Runs `why` in this process, which is much cheaper than running the command, and follows its advice. */
export class Asker {
  readonly client: KubeClient;
  readonly readText: ReadText;
  readonly #lab: TestLab;
  readonly #kinds = new Map<string, NonNullable<Awaited<ReturnType<typeof findKind>>>>();

  private constructor(lab: TestLab, client: KubeClient, readText: ReadText) {
    this.readText = readText;
    this.#lab = lab;
    this.client = client;
  }

  static async of(lab: TestLab): Promise<Asker> {
    const config = await loadKubeconfig(lab.kubeconfig, { userAgent: 'test' });
    const readText = textReaderOf(await openFolder(new LabFolder(lab.name, lab.home)));
    return new Asker(
      lab,
      createClient(config, { clock: realClock, random: realRandom, log: silentLogger }),
      readText,
    );
  }

  readonly read: Read = <T>(path: string) =>
    this.client
      .raw<T>('get', path)
      .catch((error: unknown) => (isStatus(error, 'NotFound') ? undefined : Promise.reject(error)));

  async subject(question: string, namespace: string): Promise<Subject> {
    const [word = '', name = ''] = question.split('/');
    const kind =
      this.#kinds.get(word) ??
      (await eventually(`the kind ${word}`, () => findKind(this.read, word), WAIT_MS, 500));
    this.#kinds.set(word, must(kind));
    return { ...must(kind), namespace: kind?.isNamespaced ? namespace : undefined, name };
  }

  /**
   * Waits until the answer of `why` matches `wanted`. The answer is prefixed with its outcome, or with `gone`
   * if the object does not exist.
   */
  async answers(question: string, wanted: RegExp, namespace = 'default'): Promise<string> {
    const subject = await this.subject(question, namespace);
    const ask = async () => {
      const facts = await gather(this.read, subject, Date.now(), this.readText);
      const diagnosis = diagnose(facts);
      const text = `${facts.isGone ? 'gone' : diagnosis.outcome}: ${renderDiagnosis(diagnosis)}`;
      assert.match(text, wanted);
      return text;
    };
    return eventually(`the answer about ${question}`, ask, WAIT_MS, 700);
  }

  async run(steps: readonly Step[], namespace = 'default'): Promise<void> {
    for (const step of steps) {
      if (Array.isArray(step)) await this.answers(step[0] as string, step[1] as RegExp, namespace);
      else if (typeof step === 'string') await this.#shell(step, namespace);
      else if ('script' in step && 'node' in step)
        await this.#lab.ok(['shell', String(step.node), '--', 'sh', '-c', String(step.script)]);
      else await this.#create(step as { apiVersion: string; kind: string }, namespace);
    }
  }

  /**
   * Causes the problem and checks the output of `kubelab why`. Then runs the fix (by default the command that
   * `why` suggests), and checks that the problem is gone.
   */
  async check({ given, ask, answer, fix = [SUGGESTED], after }: Case, namespace: string): Promise<void> {
    const account = `/api/v1/namespaces/${namespace}/serviceaccounts/default`;
    await this.client.raw('create', '/api/v1/namespaces', { metadata: { name: namespace } });
    await eventually('the service account', () => this.read(account), WAIT_MS, 200);
    await this.run(given, namespace);
    const text = await this.answers(ask, answer, namespace);
    assert.match(text, /^(problem|gone): /);
    const command = /\nNext: .*?`((?:kubectl|kubelab|echo) [^`]+)`/.exec(text)?.[1] ?? 'false';
    await this.run(
      fix.map((step) => (typeof step === 'string' ? step.replace(SUGGESTED, () => command) : step)),
      namespace,
    );
    await this.answers(
      ask,
      after instanceof RegExp ? after : new RegExp(`^${after ?? 'healthy'}: `),
      namespace,
    );
    if (after !== undefined) return;
    const subject = await this.subject(ask, namespace);
    const works = async () =>
      must(WORKS[subject.kind])(
        must(await this.read<Seen>(`${pathOf(subject, subject.namespace)}/${subject.name}`)),
      );
    await eventually(`${ask} to work`, works, WAIT_MS, 500);
  }

  async #create(object: { apiVersion: string; kind: string }, namespace: string): Promise<void> {
    const group = object.apiVersion.includes('/') ? `.${object.apiVersion.split('/')[0]}` : '';
    const subject = await this.subject(`${object.kind}${group}/`, namespace);
    await this.client.raw(
      'create',
      pathOf({ ...subject, version: must(object.apiVersion.split('/').at(-1)) }, subject.namespace),
      object,
    );
  }

  /** Runs a shell script, in which `k` runs kubectl in the test case's namespace. */
  async #shell(script: string, namespace: string): Promise<void> {
    const lab = this.#lab;
    if (script.startsWith('kubelab ')) return void (await lab.ok(script.split(' ').slice(1)));
    const env = { KUBECONFIG: lab.kubeconfig, KUBECACHEDIR: `${lab.home}/kube-cache`, HOME: lab.home };
    succeeded(
      script,
      await execute('sh', ['-ec', `cd; k() { kubectl -n ${namespace} "$@"; }\n${script}`], { env }),
    );
  }
}
