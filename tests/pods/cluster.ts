/**
 * The test's namespace in one cluster, with a watch on its pods and events, and the pod that runs relay.sh.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { ConfigMap, Event, Namespace, PersistentVolume, Pod } from '@kubelab/api';
import {
  type ClientConfig,
  createClient,
  createInformerFactory,
  type DeepReadonly,
  type KubeClient,
} from '@kubelab/client';
import { must, randomSuffix, realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { Connection } from '../beside/connection.ts';
import type { History } from './facts.ts';
import { ROOT_IMAGE } from './images.ts';

export const SCRIPTS = Object.fromEntries(
  ['container.sh', 'hook.sh', 'relay.sh'].map((name) => [
    name,
    readFileSync(join(import.meta.dirname, name), 'utf8'),
  ]),
);
export const PATIENT = { timeoutMs: 60_000 };
const DEPS = { clock: realClock, random: realRandom, log: silentLogger };

export class Cluster {
  readonly client: KubeClient;
  readonly namespace = `pods-${randomSuffix(realRandom)}`;
  /** The folder on the node that has a subfolder for each pod. */
  readonly folder = `/var/lib/kubelab-test/${this.namespace}`;
  /** The labels of the test's PersistentVolumes. */
  readonly labels = { test: this.namespace };
  /** The node of the relay, on which all pods run. */
  nodeName = '';
  readonly #connection: Connection;
  readonly #histories = new Map<string, History>();
  readonly #stop = new AbortController();

  constructor(config: ClientConfig) {
    const pem = (data: string | Uint8Array | undefined) =>
      Buffer.from(must(data, 'the kubeconfig has a CA and a client certificate')).toString();
    this.client = createClient(config, DEPS);
    this.#connection = new Connection(must(config.servers[0]), {
      ca: pem(config.ca),
      cert: pem(config.cert),
      key: pem(config.key),
    });
  }

  async open(): Promise<void> {
    await this.client.create(Namespace, { metadata: { name: this.namespace }, spec: {} }, PATIENT);
    await this.#watch();
    await this.#startRelay();
  }

  /** Returns a pod's history, which grows as the watch delivers changes. */
  historyOf(name: string): History {
    const history = this.#histories.get(name) ?? { statuses: [], events: [], isGone: false };
    this.#histories.set(name, history);
    return history;
  }

  async relay(...words: readonly (string | number)[]): Promise<string> {
    const path = `/api/v1/namespaces/${this.namespace}/pods/relay:8080/proxy/cgi-bin/relay.sh/${words.join(',')}`;
    const response = await this.#connection.send(
      { method: 'GET', path },
      AbortSignal.timeout(PATIENT.timeoutMs),
    );
    const body = await text(response);
    assert.equal(response.statusCode, 200, body);
    return body;
  }

  async close(): Promise<void> {
    this.#stop.abort();
    this.#connection.close();
    try {
      await this.client.delete(Namespace, { name: this.namespace });
      await this.client.deleteCollection(PersistentVolume, { labelSelector: `test=${this.namespace}` });
    } finally {
      this.client.close({ isFinal: true });
    }
  }

  async #watch(): Promise<void> {
    const informers = createInformerFactory(this.client, DEPS);
    const scope = { namespace: this.namespace };
    const onPod = ({ metadata, status = {} }: DeepReadonly<Pod>, isGone: boolean) => {
      const history = this.historyOf(metadata.name);
      history.statuses.push(status);
      history.isGone = isGone;
    };
    informers.filtered(Pod, scope).addHandler({
      onAdd: (pod) => onPod(pod, false),
      onUpdate: (_, pod) => onPod(pod, false),
      onDelete: (pod) => onPod(pod, true),
    });
    informers.filtered(Event, scope).addHandler({
      onAdd: ({ involvedObject: { name = '', fieldPath = '' }, type = '', reason = '', message = '' }) => {
        const about = /\{(.*)\}/.exec(fieldPath)?.[1] ?? 'pod';
        this.historyOf(name).events.push({ about, type, reason, message });
      },
    });
    informers.start(this.#stop.signal);
    await informers.waitForSync();
  }

  async #startRelay(): Promise<void> {
    const metadata = { name: 'relay', namespace: this.namespace };
    await this.client.create(ConfigMap, { metadata, data: SCRIPTS }, PATIENT);
    const relay = {
      name: 'relay',
      image: ROOT_IMAGE,
      imagePullPolicy: 'Never',
      command: ['sh', '-c', 'trap "rm -rf /node/*; exit" TERM; httpd -f -p 8080 -h /www & wait'],
      resources: { requests: { cpu: '100m' } },
      volumeMounts: [
        { name: 'scripts', mountPath: '/www/cgi-bin' },
        { name: 'node', mountPath: '/node' },
      ],
    };
    const volumes = [
      { name: 'scripts', configMap: { name: 'relay', defaultMode: 0o755 } },
      { name: 'node', hostPath: { path: this.folder, type: 'DirectoryOrCreate' } },
    ];
    const create = () =>
      this.client.create(Pod, { metadata, spec: { containers: [relay], volumes } }, PATIENT);
    await eventually('the namespace accepts pods', create, 60_000, 1000);
    const responds = () => this.relay('ping', 'relay').then(() => true);
    await eventually(`the relay responds (it needs the image ${ROOT_IMAGE})`, responds, 180_000, 1000);
    this.nodeName = must((await this.client.get(Pod, metadata)).spec.nodeName);
  }
}
