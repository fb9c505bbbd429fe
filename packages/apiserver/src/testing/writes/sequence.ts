/**
 * Sends a random sequence of writes to one object: creates, applies by several managers, patches, updates and
 * subresource writes.
 */
import { type Random, seededRandom } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { createPatch } from 'rfc6902';
import { type Edit, edited, Editor, type Json, mergePatchOf, type Schema } from './edits.ts';
import { pick } from './plausible-values.ts';
import { DEFINITIONS, NAMESPACE, type Subject, subjectsOf } from './subjects.ts';

export interface Request {
  readonly method: string;
  readonly path: string;
  readonly type?: string;
  readonly body?: unknown;
}

export interface Response {
  readonly code: number;
  readonly body: Json;
}

export type Server = (request: Request) => Promise<Response>;

/** What one server answered to a write, and the object that it stores afterwards. */
export interface Result extends Response {
  readonly request: Request;
  readonly stored: Json | undefined;
}

export interface Description {
  readonly definitions: Readonly<Record<string, Schema>>;
  readonly subjects: readonly Subject[];
}

const WRITES = 10;
const MERGE = 'application/merge-patch+json';

/** Creates the namespace and the CRDs, and reads the server's API description. */
export async function prepare(server: Server): Promise<Description> {
  await server({ method: 'POST', path: '/api/v1/namespaces', body: { metadata: { name: NAMESPACE } } });
  for (const body of DEFINITIONS)
    await server({ method: 'POST', path: '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', body });
  let definitions: Description['definitions'] = {};
  const isPublished = async () => {
    definitions = (await server({ method: 'GET', path: '/openapi/v2' })).body[
      'definitions'
    ] as typeof definitions;
    return DEFINITIONS.every(({ spec }) => `com.example.writes.v1.${spec.names.kind}` in definitions);
  };
  await eventually('the CRDs are published', isPublished, 120_000, 500);
  return { definitions, subjects: await subjectsOf(definitions) };
}

/**
 * A write is built for each server from the object that this server stores, which has its own UID and
 * resource version.
 */
interface Write {
  request(stored: Json): Request;
  /** Called if the write succeeded. */
  accepted?(): void;
}

/**
 * The parts of an object that are edited through each subresource. Other parts are sometimes edited too, and
 * must be ignored.
 */
const EDITED_THROUGH: Readonly<Record<string, readonly string[]>> = {
  status: ['status'],
  approval: ['status'],
};

export class Sequence {
  readonly subject: Subject;
  readonly #random: Random;
  readonly #editor: Editor;
  readonly #sample: Json;
  readonly #path: string;
  /** The configuration that each manager last applied, by manager and subresource. */
  readonly #applied = new Map<string, Json>();

  constructor({ definitions, subjects }: Description, seed: number, index: number) {
    this.#random = seededRandom(seededRandom(seed).int(2 ** 32) + index * 7919);
    this.#editor = new Editor(definitions, this.#random);
    this.subject = subjects[index % subjects.length] as Subject;
    this.#sample = this.subject.sample(index);
    this.#path = `${this.subject.path}/${(this.#sample['metadata'] as { name: string }).name}`;
  }

  /**
   * Sends each write to all servers, and yields their results. The first server's object guides the next
   * write. Deletes the object last.
   */
  async *run(servers: readonly Server[]): AsyncGenerator<Result[]> {
    let stored: readonly (Json | undefined)[] = [];
    try {
      for (let count = 0; count < WRITES; count++) {
        const write = stored[0] === undefined ? this.#creation(count) : this.#change(stored[0]);
        const results = await Promise.all(servers.map((server, at) => this.#send(server, write, stored[at])));
        if ((results[0]?.code ?? 0) < 300) write.accepted?.();
        stored = results.map((result) => result.stored);
        yield results;
      }
    } finally {
      await Promise.all(servers.map((server) => this.#delete(server)));
    }
  }

  async #send(server: Server, write: Write, before: Json | undefined): Promise<Result> {
    const request = write.request(before ?? {});
    const response = await server(request);
    const isStale = response.code === 409 && request.method === 'PUT';
    const isObject = response.code < 300 && !request.path.includes('/scale?');
    if (response.code >= 300 && !isStale) return { ...response, request, stored: before };
    const stored = isObject ? response.body : (await server({ method: 'GET', path: this.#path })).body;
    // One of the server's own controllers has written the object in the meantime.
    if (isStale && JSON.stringify(stored['metadata']) !== JSON.stringify(before?.['metadata']))
      return this.#send(server, write, stored);
    return { ...response, request, stored };
  }

  async #delete(server: Server): Promise<void> {
    await server({
      method: 'PATCH',
      path: this.#path,
      type: MERGE,
      body: { metadata: { finalizers: null } },
    });
    await server({
      method: 'DELETE',
      path: `${this.#path}?propagationPolicy=Background&gracePeriodSeconds=0`,
    });
  }

  #creation(attempt: number): Write {
    if (this.#random.int(2) === 0) return this.#apply('one', '');
    let body = this.#sample;
    for (let left = attempt > 1 ? 0 : this.#random.int(4); left > 0; left--)
      body = edited(body, this.#edit(body, ''));
    return { request: () => ({ method: 'POST', path: `${this.subject.path}?fieldManager=creator`, body }) };
  }

  #change(stored: Json): Write {
    const { subresources } = this.subject;
    const subresource =
      subresources.length > 0 && this.#random.int(5) < 2 ? pick(this.#random, subresources) : '';
    const manager = pick(this.#random, ['one', 'two']);
    if (subresource === 'scale') return this.#scale(manager);
    const verbs =
      subresource === 'finalize' ? ['put'] : ['apply', 'apply', 'apply', 'put', 'merge', 'strategic', 'json'];
    const verb = pick(this.#random, verbs);
    if (verb === 'apply') return this.#apply(manager, subresource);
    const edit = this.#edit(stored, subresource);
    const path = this.#url(subresource, manager);
    return {
      request(own) {
        const body = edited(own, edit);
        if (verb === 'put') return { method: 'PUT', path, body };
        if (verb === 'json')
          return { method: 'PATCH', path, type: 'application/json-patch+json', body: createPatch(own, body) };
        const type = verb === 'merge' ? MERGE : 'application/strategic-merge-patch+json';
        return { method: 'PATCH', path, type, body: mergePatchOf(own, body) };
      },
    };
  }

  /**
   * A manager edits the configuration that it applied last time. Its first one is the sample, or has only the
   * object's name.
   */
  #apply(manager: string, subresource: string): Write {
    const key = `${manager}/${subresource}`;
    const { apiVersion, kind, metadata } = this.#sample;
    const isWhole = key === 'one/' || this.#random.int(3) === 0;
    const last = this.#applied.get(key) ?? (isWhole ? this.#sample : { apiVersion, kind, metadata });
    const body = this.#random.int(8) === 0 ? last : edited(last, this.#edit(last, subresource));
    const path = `${this.#url(subresource, manager)}&force=${this.#random.int(2) === 0}`;
    return {
      request: () => ({ method: 'PATCH', path, type: 'application/apply-patch+yaml', body }),
      accepted: () => void this.#applied.set(key, body),
    };
  }

  #scale(manager: string): Write {
    const spec = { replicas: pick(this.#random, [0, 1, 2, 3, -1]) };
    const body = { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: this.#sample['metadata'], spec };
    const path = this.#url('scale', manager);
    const requests: Request[] = [
      { method: 'PUT', path, body },
      { method: 'PATCH', path, type: MERGE, body: { spec } },
      {
        method: 'PATCH',
        path: `${path}&force=${this.#random.int(2) === 0}`,
        type: 'application/apply-patch+yaml',
        body,
      },
    ];
    // Kubernetes fails with an internal error when an apply changes the scale of a custom resource.
    const request = pick(this.#random, this.subject.kind === 'Widget' ? requests.slice(0, -1) : requests);
    return { request: () => request };
  }

  #edit(object: Json, subresource: string): Edit {
    const { schema } = this.subject;
    const all = Object.keys(schema.properties ?? { spec: {}, status: {}, other: {} }).sort();
    const content = all.filter((name) => !['apiVersion', 'kind', 'metadata', 'status'].includes(name));
    const any = [...content, ...all.filter((name) => name === 'status' || name === 'metadata')];
    const usual = EDITED_THROUGH[subresource] ?? content;
    const edit = this.#editor.edit(schema, object, this.#random.int(4) === 0 ? any : usual);
    // Replacing the metadata as a whole would remove the object's name.
    return edit.path.join() === 'metadata' ? this.#edit(object, subresource) : edit;
  }

  #url(subresource: string, manager: string): string {
    return `${this.#path}${subresource && `/${subresource}`}?fieldManager=${manager}`;
  }
}
