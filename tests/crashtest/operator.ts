/**
 * A small operator for the tests of `crashtest`. Its command-line argument selects a deliberate bug. Without
 * an argument, the operator behaves correctly.
 *
 * The operator creates two Secrets for each ConfigMap with the label `database`. If the ConfigMap's data has
 * a `backups` count, the operator also creates that many ServiceAccounts with generated names, which
 * represent backups. In that case it also creates a Secret that represents a volume, and uses a finalizer to
 * delete it.
 */
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';

interface Item {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly deletionTimestamp?: string;
    readonly finalizers?: string[];
    readonly labels?: Record<string, string>;
  };
  readonly data?: Record<string, string>;
}

const [bug = ''] = process.argv.slice(2);
const { clusters, users } = JSON.parse(readFileSync(process.env.KUBECONFIG ?? '', 'utf8')) as {
  clusters: [{ cluster: Record<string, string> }];
  users: [{ user: Record<string, string> }];
};
const [{ cluster }] = clusters;
const agent = new Agent({
  keepAlive: true,
  ca: Buffer.from(cluster['certificate-authority-data'] ?? '', 'base64'),
});
const headers = { authorization: `Bearer ${users[0].user.token}`, 'content-type': 'application/json' };

function send(method: string, path: string, body?: object): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const url = `${cluster.server}/api/v1/namespaces/default/${path}`;
    request(url, { agent, method, headers }, resolve)
      .on('error', reject)
      .end(method === 'GET' || method === 'DELETE' ? undefined : JSON.stringify(body));
  });
}

/** Sends an API request and returns the response body, or undefined on 404. */
async function api<T = Item>(method: string, path: string, body?: object): Promise<T | undefined> {
  const response = await send(method, path, body);
  const answer = (await json(response)) as T;
  console.log(method, path, response.statusCode);
  if (response.statusCode === 404) return undefined;
  if ((response.statusCode ?? 500) >= 300) throw new Error(`status ${response.statusCode}`);
  return answer;
}

const list = (path: string) => api<{ items: Item[]; metadata: { resourceVersion: string } }>('GET', path);

let hasCreated = false;

/**
 * Evicts the database again and again until the cache shows the eviction. The final state is always right.
 */
async function evict({ metadata, data }: Item): Promise<void> {
  const { name, uid } = metadata;
  if (data?.evicted !== undefined) return;
  await api('PUT', `configmaps/${name}`, {
    metadata: { ...metadata, resourceVersion: undefined },
    data: { evicted: 'true' },
  });
  const involvedObject = { kind: 'ConfigMap', namespace: 'default', name, uid };
  await api('POST', 'events', {
    metadata: { generateName: `${name}-` },
    involvedObject,
    reason: 'Evicted',
    type: 'Normal',
  });
  void delay(30).then(() => enqueue(name));
}

async function reconcile(name: string): Promise<void> {
  // An operator must not delete data based only on its cache.
  const cached = databases.get(name);
  if (bug === 'repeat') return cached && evict(cached);
  const isOutdated = bug === 'old-view' && cached?.metadata.deletionTimestamp !== undefined;
  const database = isOutdated ? cached : await api('GET', `configmaps/${name}`);
  if (database === undefined) return;
  const { metadata, data = {} } = database;
  // Each new timestamp triggers the next reconcile.
  if (bug === 'loop') {
    await delay(200);
    const annotations = { checked: new Date().toISOString() };
    await api('PUT', `configmaps/${name}`, { ...database, metadata: { ...metadata, annotations } });
  }
  const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid: metadata.uid }];
  if (data.backups === undefined) {
    const isMissing = async (secret: string) => (await api('GET', `secrets/${secret}`)) === undefined;
    if (bug === 'crash' && !(await isMissing(`${name}-tls`))) return;
    for (const secret of [`${name}-tls`, `${name}-tls-internal`])
      if (await isMissing(secret))
        await api('POST', 'secrets', {
          metadata: { name: secret, ownerReferences },
          stringData: { key: crypto.randomUUID() },
        });
    return;
  }

  const setFinalizers = (finalizers: string[]) =>
    api('PUT', `configmaps/${name}`, { ...database, metadata: { ...metadata, finalizers } });
  if (metadata.deletionTimestamp !== undefined) {
    await api('DELETE', `secrets/${name}-volume`);
    await setFinalizers([]);
    return;
  }
  if (metadata.finalizers === undefined && bug !== 'missed-event') {
    await setFinalizers(['example.com/volume']).catch((error: Error) => {
      if (bug === 'conflict' && error.message === 'status 409') process.exit(3);
      throw error;
    });
    return;
  }
  if ((await api('GET', `secrets/${name}-volume`)) === undefined)
    await api('POST', 'secrets', { metadata: { name: `${name}-volume` } });
  const labels = { backup: metadata.uid };
  const existing =
    bug === 'lag' || (bug === 'slow-list' && data.ready !== undefined && !hasCreated)
      ? [...backups.values()].filter((backup) => backup.metadata.labels?.backup === metadata.uid)
      : ((await list(`serviceaccounts?labelSelector=backup=${metadata.uid}`))?.items ?? []);
  for (let count = existing.length; count < Number(data.backups); count++) {
    const create = () =>
      api('POST', 'serviceaccounts', { metadata: { generateName: `${name}-`, labels, ownerReferences } });
    hasCreated = true;
    await (bug === 'lost-response' ? create().catch(create) : create());
  }
  // Give the cache time to catch up, so that this reconcile only sees stale data if the watch is lagging.
  if (bug === 'lag') await delay(100);
  // Without a resourceVersion, the update overwrites what others have changed in the meantime.
  const guard = bug === 'late-write' ? { metadata: { ...metadata, resourceVersion: undefined } } : {};
  if (data.ready !== data.backups)
    await api('PUT', `configmaps/${name}`, { ...database, ...guard, data: { ...data, ready: data.backups } });
}

let queue = Promise.resolve();
function enqueue(name: string): void {
  queue = queue.then(() => reconcile(name)).catch(() => void delay(50).then(() => enqueue(name)));
}

/** Lists and watches, like an informer. */
async function inform(
  path: string,
  cache: Map<string, Item>,
  onEvent: (type: string, name: string) => void,
  onListed: () => void,
) {
  for (let start = '&resourceVersion=0'; ; start = '') {
    const { items = [], metadata } = (await list(path + start)) ?? {};
    cache.clear();
    for (const item of items) cache.set(item.metadata.name, item);
    for (const name of cache.keys()) onEvent('ADDED', name);
    onListed();
    const input = await send('GET', `${path}&watch=true&resourceVersion=${metadata?.resourceVersion}`);
    for await (const line of createInterface({ input })) {
      const { type, object } = JSON.parse(line) as { type: string; object: Item };
      if (type === 'ERROR') break;
      if (type === 'DELETED') cache.delete(object.metadata.name);
      else cache.set(object.metadata.name, object);
      onEvent(type, object.metadata.name);
    }
  }
}

function onDatabase(type: string, name: string): void {
  if (type === 'DELETED' && bug === 'missed-event')
    queue = queue.then(
      async () =>
        void (await api('DELETE', `secrets/${name}-volume`).catch(() =>
          api('DELETE', `secrets/${name}-volume`),
        )),
    );
  else enqueue(name);
}

const databases = new Map<string, Item>();
const backups = new Map<string, Item>();
const nothing = () => undefined;
const synced = new Promise<void>(
  (onListed) => void inform('serviceaccounts?labelSelector=backup', backups, nothing, onListed),
);
// With the `slow-list` bug, the operator stops waiting after a timeout, even if the cache has not synced.
await (bug === 'slow-list' ? Promise.race([synced, delay(700)]) : synced);
await inform('configmaps?labelSelector=database', databases, onDatabase, nothing);
