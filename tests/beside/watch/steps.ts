/**
 * The requests from which the test cases are built. Each request targets one object, which is named after its
 * test case.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { mergePatch } from '@kubelab/api/server';
import { eventually } from '@kubelab/component-base/testing';
import { type Answer, type Connection, PATCHES } from '../connection.ts';

export interface Subject {
  readonly api: Connection;
  /** The path of the collection. */
  readonly collection: string;
  readonly path: string;
  /** A valid object with its kind, name and labels. */
  readonly object: {
    readonly apiVersion: string;
    readonly kind: string;
    readonly metadata: { readonly name: string };
  };
}

/** One step of a test case. It returns a response only if that response should be compared. */
export type Step = (subject: Subject) => Promise<Answer | undefined>;
export type Cases = Readonly<Record<string, readonly Step[]>>;

export const DRY = '?dryRun=All';
const WAIT_MS = 60_000;

const merged = (object: object, changes: object) =>
  mergePatch(structuredClone(object), structuredClone(changes));

export const create =
  (changes: object = {}, query = ''): Step =>
  ({ api, collection, object }) =>
    api.ask({ method: 'POST', path: collection + query, body: merged(object, changes) });

/** Reads the object, changes it and sends it with PUT. `suffix` is a subresource, a query or both. */
export const update =
  (changes: object = {}, suffix = ''): Step =>
  async ({ api, path, object }) => {
    for (let attempt = 1; ; attempt++) {
      const { code, body } = await api.ask({
        method: 'GET',
        path: suffix.startsWith('/scale') ? `${path}/scale` : path,
      });
      const answer = await api.ask({
        method: 'PUT',
        path: path + suffix,
        body: merged(code === 200 ? body : object, changes),
      });
      // Retry on 409, because a controller inside the API server may have updated the object since it was
      // read.
      if (answer.code !== 409 || attempt === 3) return answer;
    }
  };

export const patch =
  (body: object, suffix = '', type: keyof typeof PATCHES = 'merge'): Step =>
  ({ api, path }) =>
    api.ask({ method: 'PATCH', path: path + suffix, body, headers: { 'content-type': PATCHES[type] } });

/** Returns a step that merges `changes` into the object and sends the whole result with server-side apply. */
export const apply =
  (changes: object = {}, query = 'fieldManager=one'): Step =>
  (subject) =>
    patch(merged(subject.object, changes), `?${query}`, 'apply')(subject);

/** Applies only these fields. */
export const applyOnly =
  (fields: object, suffix = '?fieldManager=two'): Step =>
  (subject) => {
    const { apiVersion, kind, metadata } = subject.object;
    return patch(
      merged({ apiVersion, kind, metadata: { name: metadata.name } }, fields),
      suffix,
      'apply',
    )(subject);
  };

export const remove =
  (options: object = {}, query = ''): Step =>
  ({ api, path }) =>
    api.ask({ method: 'DELETE', path: path + query, body: query === '' ? options : undefined });

/** Deletes the object with a deletecollection request that selects it. */
export const removeAll =
  (options: object = {}): Step =>
  ({ api, collection, object }) =>
    api.ask({
      method: 'DELETE',
      path: `${collection}?fieldSelector=metadata.name%3D${object.metadata.name}`,
      body: options,
    });

const post =
  (subresource: string, fields: object): Step =>
  ({ api, path, object }) =>
    api.ask({
      method: 'POST',
      path: `${path}/${subresource}`,
      body: merged({ metadata: { name: object.metadata.name } }, fields),
    });

export const evict = (deleteOptions?: object, query = '') =>
  post(`eviction${query}`, {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    ...(deleteOptions && { deleteOptions }),
  });

export const bind = (fields: object = {}, query = '') =>
  post(`binding${query}`, { apiVersion: 'v1', kind: 'Binding', target: { name: 'node-1' }, ...fields });

/** Binds a pod the legacy way, through the `bindings` resource. */
export const bindByResource: Step = ({ api, collection, object }) =>
  api.ask({
    method: 'POST',
    path: collection.replace(/pods$/, 'bindings'),
    body: { metadata: { name: object.metadata.name }, target: { name: 'node-1' } },
  });

export const requestToken = post('token', {
  apiVersion: 'authentication.k8s.io/v1',
  kind: 'TokenRequest',
  spec: { audiences: ['test'] },
});

/**
 * Repeats a dry-run create until it returns the given status code, because admission reads other objects from
 * a cache.
 */
export const untilDryRun =
  (code: number): Step =>
  async (subject) => {
    await eventually(
      `a dry run has the code ${code}`,
      async () => (await create({}, DRY)(subject))?.code === code,
      WAIT_MS,
    );
    return undefined;
  };

/** Sends a request without comparing its response. */
export const unchecked =
  (step: Step): Step =>
  async (subject) =>
    void (await step(subject));

export const sleep =
  (ms: number): Step =>
  () =>
    delay(ms, undefined);

/**
 * Polls the object until `isReached` returns true, to wait for a controller that runs inside the API server.
 */
export const until =
  (isReached: (answer: Answer) => boolean): Step =>
  async ({ api, path }) => {
    await eventually(
      `${path} has settled`,
      async () => isReached(await api.ask({ method: 'GET', path })),
      WAIT_MS,
    );
    return undefined;
  };

/** Runs the steps against another object, without comparing their responses. */
export const onOther =
  (
    other: (subject: Subject) => { readonly collection: string; readonly object: Subject['object'] },
    ...steps: readonly Step[]
  ): Step =>
  async (subject) => {
    const { collection, object } = other(subject);
    for (const step of steps)
      await step({ ...subject, collection, object, path: `${collection}/${object.metadata.name}` });
    return undefined;
  };

export const labels = (values: object | null) => ({ metadata: { labels: values } });
export const finalizers = (...names: readonly string[]) => ({ metadata: { finalizers: names } });
export const policy = (propagationPolicy: string) => ({ propagationPolicy });
export const grace = (gracePeriodSeconds: number) => ({ gracePeriodSeconds });
export const HELD = finalizers('example.com/a');
export const release = patch(finalizers());
