import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
import { eventually } from '@kubelab/component-base/testing';
import { TestLab } from './lab.ts';

export const WAIT_MS = 120_000;
export const CORE = '/api/v1/namespaces/shop';
export const APPS = '/apis/apps/v1/namespaces/shop';
export const TABS = '/apis/stable.example.com/v1/namespaces/shop/tabs';
export const TAB = { apiVersion: 'stable.example.com/v1', kind: 'Tab' };
export const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';

const OF_MEMBERS = /^leases\/kube-|^endpoint(slice)?s\/default\/kubernetes$|^pods\/kube-system\//;

/** The fields of objects that these tests read. */
export interface Item {
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly managedFields?: readonly { readonly subresource?: string }[];
  };
  readonly status?: {
    readonly phase?: string;
    readonly conditions?: readonly { type: string; status: string }[];
  };
  readonly endpoints?: readonly {
    readonly targetRef?: { readonly uid: string };
    readonly conditions: object;
  }[];
}

export const templateOf = (app: string, spec: object = {}) => ({
  metadata: { labels: { app } },
  spec: { containers: [{ name: app, image: app }], ...spec },
});

export function definitionOf(kind: string, spec: object = { 'x-kubernetes-preserve-unknown-fields': true }) {
  const plural = `${kind.toLowerCase()}s`;
  const openAPIV3Schema = { type: 'object', properties: { spec: { type: 'object', ...spec } } };
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }];
  return {
    metadata: { name: `${plural}.stable.example.com` },
    spec: { group: 'stable.example.com', scope: 'Namespaced', names: { plural, kind }, versions },
  };
}

/**
 * A light lab with three small etcd members and encrypted Secrets. Its state is compared through the API, as
 * users see it.
 */
export class SavedLab extends TestLab {
  #access: { readonly server: string; readonly agent: Agent } | undefined;

  async up(): Promise<void> {
    const providers = [{ aescbc: { keys: [{ name: 'one', secret: randomBytes(32).toString('base64') }] } }];
    const resources = [{ resources: ['secrets'], providers }];
    const file = join(this.home, 'encryption.json');
    await writeFile(
      file,
      JSON.stringify({
        apiVersion: 'apiserver.config.k8s.io/v1',
        kind: 'EncryptionConfiguration',
        resources,
      }),
    );
    const parts = [
      `--apiserver-arg=encryption-provider-config=${file}`,
      `--etcd-arg=quota-backend-bytes=${8 << 20}`,
    ];
    await this.ok(['up', '--light', '--nodes=2', '--etcd=3', '--timings=lab', ...parts], {
      timeoutMs: 240_000,
    });
  }

  override async remove(): Promise<void> {
    this.#access?.agent.destroy();
    await super.remove();
  }

  /** Sends an API request and returns the response. Throws if the request is rejected. */
  async ask<T = Item>(method: string, path: string, body?: object): Promise<T> {
    const { server, agent } = (this.#access ??= await this.#open());
    const headers = {
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(server + path, { method, agent, headers, timeout: WAIT_MS }, resolve)
        .once('error', reject)
        .end(body && JSON.stringify(body));
    });
    const answer = await json(response);
    if ((response.statusCode ?? 0) >= 300) throw new Error(`${method} ${path}: ${JSON.stringify(answer)}`);
    return answer as T;
  }

  async list(path: string): Promise<readonly Item[]> {
    return (await this.ask<{ items: Item[] | null }>('GET', path)).items ?? [];
  }

  /** Creates an application with objects of many kinds, and waits until it has settled. */
  async furnish(): Promise<void> {
    const workload = (name: string, spec: object) => ({
      metadata: { name },
      spec: { selector: { matchLabels: { app: name } }, template: templateOf(name), ...spec },
    });
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    await this.ask('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } });
    await this.ask('POST', DEFINITIONS, definitionOf('Tab'));
    await this.ask('POST', `${CORE}/configmaps`, { metadata: { name: 'settings' }, data: { size: 'small' } });
    await this.ask('POST', `${CORE}/secrets`, { metadata: { name: 'key' }, stringData: { a: 'b' } });
    const service = { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 80, nodePort: 30_080 }] };
    await this.ask('POST', `${CORE}/services`, { metadata: { name: 'web' }, spec: service });
    await this.ask('POST', `${APPS}/deployments`, workload('web', { replicas: 4 }));
    await this.ask('POST', `${APPS}/daemonsets`, workload('agent', {}));
    const template = templateOf('db');
    const mounted = { ...template.spec.containers[0], volumeMounts: [{ name: 'data', mountPath: '/data' }] };
    const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: claim }];
    await this.ask(
      'POST',
      `${APPS}/statefulsets`,
      workload('db', { volumeClaimTemplates, template: { ...template, spec: { containers: [mounted] } } }),
    );
    const once = { template: templateOf('once', { restartPolicy: 'Never' }) };
    await this.ask('POST', '/apis/batch/v1/namespaces/shop/jobs', { metadata: { name: 'once' }, spec: once });
    await eventually('the definition is served', () => this.list(TABS).catch(() => undefined), WAIT_MS);
    const { metadata } = await this.ask('POST', TABS, {
      ...TAB,
      metadata: { name: 'nightly' },
      spec: { hour: 3 },
    });
    const owner = { ...TAB, name: 'nightly', uid: metadata.uid };
    await this.ask('POST', `${CORE}/configmaps`, { metadata: { name: 'of-tab', ownerReferences: [owner] } });
    await this.ask('POST', `${CORE}/pods`, { metadata: { name: 'alone' }, spec: templateOf('alone').spec });
    const nowhere = templateOf('waits', { nodeSelector: { size: 'large' } }).spec;
    await this.ask('POST', `${CORE}/pods`, { metadata: { name: 'waits' }, spec: nowhere });
    const phases = async () =>
      (await this.list(`${CORE}/pods`)).map(({ status }) => status?.phase ?? '').toSorted();
    const wanted = ['Pending', ...Array.from({ length: 8 }, () => 'Running'), 'Succeeded'];
    await eventually('the pods run', async () => isDeepStrictEqual(await phases(), wanted), WAIT_MS, 100);
    let last: object | undefined;
    await eventually(
      'nothing changes',
      async () => isDeepStrictEqual(last, (last = await this.contents())),
      WAIT_MS,
      1000,
    );
  }

  /**
   * Returns every object that the API lists, keyed by path. Fields that running components update after a
   * reset are omitted.
   */
  async contents(): Promise<Record<string, object>> {
    const { groups } = await this.ask<{ groups: { preferredVersion: { groupVersion: string } }[] }>(
      'GET',
      '/apis',
    );
    const bases = [
      '/api/v1',
      ...groups.map(({ preferredVersion }) => `/apis/${preferredVersion.groupVersion}`),
    ];
    const ofResource = async (base: string, name: string) =>
      (await this.list(`${base}/${name}`)).flatMap((item) => {
        const path = `${name}/${item.metadata.namespace ?? ''}/${item.metadata.name}`;
        return OF_MEMBERS.test(path) ? [] : [[path, lasting(name, item)] as const];
      });
    const found = await Promise.all(
      bases.map(async (base) => {
        const { resources } = await this.ask<{ resources: { name: string; verbs: string[] }[] }>('GET', base);
        const stored = resources.filter(({ name, verbs }) => verbs.includes('watch') && name !== 'events');
        return Promise.all(stored.map(({ name }) => ofResource(base, name)));
      }),
    );
    return Object.fromEntries(found.flat(2));
  }

  /**
   * Resets the lab, if need be without an undo, as the error for an unreadable etcd suggests. Returns stderr.
   */
  async reset(save: string, what: string): Promise<string> {
    const options = { timeoutMs: 2 * WAIT_MS };
    let outcome = await this.kubelab(['reset', save], options);
    if (/cannot be undone: .*etcd.* Nothing was reset/.test(outcome.stderr))
      outcome = await this.kubelab(['reset', save, '--no-undo'], options);
    assert.equal(outcome.code, 0, `${what}: ${outcome.stderr}`);
    return outcome.stderr;
  }

  /**
   * Asserts that the lab's objects match `saved`. Names and UIDs must match immediately, and statuses must
   * match once the controllers have seen the pods.
   */
  async assertContents(saved: Record<string, object>, what: string): Promise<void> {
    const uids = (contents: Record<string, object>) =>
      Object.entries(contents).map(([path, item]) => `${path} ${(item as Item).metadata.uid}`);
    let now = await this.contents();
    assert.deepEqual(uids(now), uids(saved), what);
    const isEqual = async () =>
      isDeepStrictEqual(now, saved) || isDeepStrictEqual((now = await this.contents()), saved);
    await eventually(what, isEqual, 30_000, 100).catch(() => undefined);
    for (const path of Object.keys({ ...now, ...saved }))
      assert.deepEqual(now[path], saved[path], `${path} ${what}`);
  }

  async #open() {
    const server = /https:[^"\s]+/.exec(await readFile(this.kubeconfig, 'utf8'))?.[0] ?? '';
    const [ca, cert, key] = await Promise.all(
      ['ca.crt', 'admin.crt', 'admin.key'].map((file) => readFile(join(this.folder, 'pki', file))),
    );
    return { server, agent: new Agent({ keepAlive: true, maxSockets: 8, ca, cert, key }) };
  }
}

function lasting(resource: string, item: Item): object {
  // The managed fields of nodes and pods are ignored, because kubelets and controllers keep updating their
  // timestamps.
  const isReportedOn = resource === 'nodes' || resource === 'pods';
  const managedFields = item.metadata.managedFields?.filter(
    ({ subresource }) => !isReportedOn && subresource !== 'status',
  );
  const metadata = { ...item.metadata, managedFields, resourceVersion: undefined };
  const conditions = item.status?.conditions?.map(({ type, status }) => `${type}=${status}`).toSorted();
  if (resource === 'pods') return { ...item, metadata, status: { phase: item.status?.phase, conditions } };
  // Ignore endpoint addresses, because pods may get new IP addresses when they restart.
  if (resource === 'endpoints' || resource === 'endpointslices') {
    const ends = item.endpoints
      ?.map((one) => JSON.stringify([one.targetRef?.uid, one.conditions]))
      .toSorted();
    return { metadata: { uid: metadata.uid }, ends };
  }
  // Ignore a node's `daemonEndpoints`, because a recreated hollow node listens on a different port.
  const reports = resource === 'nodes' ? { images: undefined, daemonEndpoints: undefined } : {};
  return { ...item, metadata, status: { ...item.status, conditions, ...reports } };
}
