import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import { execute, must } from '../support/lab.ts';
import type { Node, Pod } from '../support/objects.ts';
import { type Guest, PATIENCE_MS } from './guest.ts';

/** The polling interval is long, because each request takes emulated CPU time away from the lab. */
const POLL_MS = 8000;

export const soon = <T>(what: string, check: () => Promise<T>, timeoutMs = PATIENCE_MS) =>
  eventually(what, check, timeoutMs, POLL_MS);

export const isTrue = (type: string, { status }: Node | Pod) =>
  status.conditions?.some((condition) => condition.type === type && condition.status === 'True') === true;

/**
 * The API of a lab in the guest. It is queried with the host's kubectl, which starts much faster than an
 * emulated one.
 */
export class Cluster {
  readonly #guest: Guest;
  readonly #kubeconfig: string;

  constructor(guest: Guest) {
    this.#guest = guest;
    this.#kubeconfig = join(guest.folder, 'kubeconfig');
  }

  /** Copies the lab's kubeconfig. This has to be repeated after each boot. */
  async connect(text: string): Promise<void> {
    const [server = '', guestPort] = /https:\/\/127\.0\.0\.1:(\d+)/.exec(text) ?? [];
    const port = await this.#guest.forward(Number(guestPort));
    await writeFile(this.#kubeconfig, text.replace(server, `https://127.0.0.1:${port}`), { mode: 0o600 });
  }

  async kubectl(words: readonly string[], input = ''): Promise<string> {
    const env = { KUBECONFIG: this.#kubeconfig, KUBECACHEDIR: join(this.#guest.folder, 'kube-cache') };
    // Retry after a TLS handshake timeout, which kubectl reports after ten seconds of host time. This is
    // safe, because no request has been sent yet.
    const outcome = await soon('the API is reached', async () => {
      const tried = await execute('kubectl', words, { env, input, timeoutMs: PATIENCE_MS });
      return tried.code !== 0 && tried.stderr.includes('TLS handshake timeout') ? undefined : tried;
    });
    return must(`kubectl ${words.join(' ')}`, outcome);
  }

  async create(...items: readonly object[]): Promise<void> {
    const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    // Skip client-side validation, because it would make the lab render its whole OpenAPI document.
    await this.kubectl(['create', '--validate=false', '--filename=-'], list);
  }

  async list<T>(...words: readonly string[]): Promise<T[]> {
    return (JSON.parse(await this.kubectl(['get', ...words, '--output=json'])) as { items: T[] }).items;
  }

  /** Runs a shell command in a pod. */
  exec(pod: Pod, line: string): Promise<string> {
    return this.kubectl(['exec', pod.metadata.name, '--', 'sh', '-c', line]);
  }

  /**
   * Waits until exactly `count` of the selected pods are Ready, ignoring terminating pods, and returns them.
   */
  readyPods(count: number, ...selection: readonly string[]): Promise<Pod[]> {
    return soon(`${count} pods of ${selection.join(' ')} are Ready`, async () => {
      const pods = await this.list<Pod>('pods', ...selection);
      const ready = pods.filter(
        (pod) => pod.metadata.deletionTimestamp === undefined && isTrue('Ready', pod),
      );
      if (ready.length !== count)
        throw new Error(await this.kubectl(['get', 'pods', '-o=wide', ...selection]));
      return ready;
    });
  }

  async readyNodes(count: number): Promise<void> {
    const ready = async () => (await this.list<Node>('nodes')).filter((node) => isTrue('Ready', node));
    await soon(`${count} nodes are Ready`, async () => (await ready()).length === count);
  }
}
