import { generateKeyPairSync } from 'node:crypto';
import {
  type Clock,
  type Logger,
  parseFlags,
  realClock,
  type Random,
  realRandom,
  silentLogger,
} from '@kubelab/component-base';
import type { KubeObject, ResourceType } from '@kubelab/api';
import { wholeBody } from '../core/large-body.ts';
import { type ApiServerFlags, FLAGS } from '../flags.ts';
import { served } from '../objects/lookup.ts';
import type { ApiRequest, ApiResponse, ClientCertificate, Peer } from '../request/messages.ts';
import { ApiServer } from '../server.ts';
import type { Store } from '../store/store.ts';
import { fileWith } from './files.ts';
import { MemoryStore } from './memory-store.ts';

const { privateKey, publicKey } = generateKeyPairSync('ec', {
  namedCurve: 'P-256',
  privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  publicKeyEncoding: { type: 'spki', format: 'pem' },
});

/** The issuer and keys with which tests can sign and verify tokens like the server. */
export const TEST_CONFIG = { issuer: 'https://issuer.test', signingKey: privateKey, publicKeys: [publicKey] };

/** Flag values keyed by flag name, as in a `--config` file. */
export type TestFlags = Readonly<Record<string, string | number | boolean | readonly string[]>>;

const TEST_FLAGS: TestFlags = {
  'advertise-address': '10.0.0.1',
  'service-cluster-ip-range': '10.96.0.0/24',
  'service-node-port-range': '30000-30009',
  'service-account-issuer': [TEST_CONFIG.issuer],
  'service-account-signing-key-file': fileWith(privateKey),
  'service-account-key-file': fileWith(publicKey),
  'token-auth-file': fileWith('secret-token,static-user,1,"group-a,group-b"\n'),
  'client-ca-file': fileWith(''),
  'etcd-compaction-interval': '0',
  // This flag is required, but only `member.ts` reads it.
  'etcd-servers': 'unused',
};

export function testFlags(flags: TestFlags = {}): ApiServerFlags {
  return parseFlags(FLAGS, { argv: [], file: { ...TEST_FLAGS, ...flags } });
}

export interface Answer {
  readonly code: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly warnings: readonly string[];
  readonly text: string;
  /** The parsed JSON of the body. Not typed strictly, because tests read objects of all kinds. */
  // oxlint-disable-next-line typescript/no-explicit-any -- a test may look into whatever was answered
  readonly json: any;
}

export interface Asked {
  /**
   * The user in the client certificate: a name, or a name and groups. The default is the administrator, and
   * `null` means no user.
   */
  readonly as?: string | { readonly name: string; readonly groups: readonly string[] } | null;
  readonly token?: string;
  readonly body?: unknown;
  readonly bytes?: Uint8Array;
  readonly type?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly peer?: Peer['certificate'];
  /** The request comes through a proxy whose certificate has this name. */
  readonly frontProxyName?: string;
}

/** An API server with an in-memory store and without ports. Requests are passed to it directly. */
export class Harness {
  readonly store: MemoryStore;
  readonly server: ApiServer;
  readonly #stopper: AbortController;

  private constructor(store: MemoryStore, server: ApiServer, stopper: AbortController) {
    this.store = store;
    this.server = server;
    this.#stopper = stopper;
  }

  static async start(
    options: {
      readonly clock?: Clock;
      readonly random?: Random;
      readonly store?: Store;
      /** If `store` is a wrapper, the in-memory store that it wraps. */
      readonly memory?: MemoryStore;
      readonly log?: Logger;
      readonly flags?: TestFlags;
    } = {},
  ): Promise<Harness> {
    const memory =
      options.memory ?? (options.store instanceof MemoryStore ? options.store : new MemoryStore());
    const store = options.store ?? memory;
    const { clock = realClock, random = realRandom, log = silentLogger } = options;
    const stopper = new AbortController();
    const deps = { store, clock, random, log, signal: stopper.signal };
    const server = await ApiServer.create(testFlags(options.flags), deps).catch((error: unknown) => {
      stopper.abort(error);
      throw error;
    });
    await server.load();
    await server.bootstrap();
    return new Harness(memory, server, stopper);
  }

  async stop(): Promise<void> {
    this.#stopper.abort();
    await this.server.stop();
  }

  /** Sends a request such as `GET /api/v1/pods?limit=1`, and reads the response. */
  async ask(line: string, asked: Asked = {}): Promise<Answer> {
    return readAnswer(await this.raw(line, asked));
  }

  raw(line: string, asked: Asked = {}, signal?: AbortSignal): Promise<ApiResponse> {
    return this.server.pipeline.handle(this.request(line, asked, signal));
  }

  /** Builds an ApiRequest as a listener would. */
  request(line: string, asked: Asked = {}, signal: AbortSignal = new AbortController().signal): ApiRequest {
    const [method = 'GET', url = '/'] = line.split(/ (.*)/s);
    const mark = url.indexOf('?');
    const bytes =
      asked.bytes ?? (asked.body === undefined ? new Uint8Array() : Buffer.from(JSON.stringify(asked.body)));
    return {
      method,
      path: mark < 0 ? url : url.slice(0, mark),
      query: new URLSearchParams(mark < 0 ? '' : url.slice(mark + 1)),
      headers: {
        'content-type': asked.type ?? (asked.body === undefined ? undefined : 'application/json'),
        'user-agent': 'test/1',
        authorization: asked.token === undefined ? undefined : `Bearer ${asked.token}`,
        ...asked.headers,
      },
      // Tests separate the values of a repeated header with newlines.
      valuesOf: (name) => asked.headers?.[name]?.split('\n') ?? [],
      peer: {
        address: 'test:1',
        certificate: asked.peer ?? certificateOf(asked),
        frontProxyName: asked.frontProxyName,
      },
      body: () => Promise.resolve(bytes),
      signal,
    };
  }

  /** Creates an object and returns it as it was stored. */
  async make(path: string, body: object, asked: Asked = {}): Promise<Answer['json']> {
    const answer = await this.ask(`POST ${path}`, { ...asked, body });
    if (answer.code !== 201) throw new Error(`POST ${path}: ${answer.code} ${answer.text}`);
    return answer.json;
  }

  /**
   * Writes an object directly to the store. Use it for objects that validation would reject, such as
   * Endpoints with loopback addresses.
   */
  async plant(type: ResourceType, object: object): Promise<void> {
    const resource = served(type);
    const { apiVersion, kind } = resource;
    const stored = { apiVersion, kind, ...object } as KubeObject;
    const { namespace, name } = stored.metadata;
    await this.server.objects.create(resource, resource.namespaced ? `${namespace}/${name}` : name, stored);
  }

  /** Creates a namespace with its default service account. */
  async namespace(name: string): Promise<void> {
    await this.make('/api/v1/namespaces', { metadata: { name } });
    await this.make(`/api/v1/namespaces/${name}/serviceaccounts`, { metadata: { name: 'default' } });
  }
}

function certificateOf({ as, token }: Asked): ClientCertificate | 'none' {
  if (as === null || (as === undefined && token !== undefined)) return 'none';
  const notAfterMs = Date.now() + 3_600_000;
  if (as === undefined) return { commonName: 'admin', organizations: ['system:masters'], notAfterMs };
  if (typeof as === 'string') return { commonName: as, organizations: [], notAfterMs };
  return { commonName: as.name, organizations: as.groups, notAfterMs };
}

function readAnswer(response: ApiResponse): Answer {
  if (response.kind !== 'body') throw new Error(`expected a body, got ${response.kind}`);
  const text = Buffer.from(wholeBody(response.body)).toString();
  const isJson = response.headers['content-type']?.startsWith('application/json') === true;
  const { code, headers, warnings } = response;
  return { code, headers, warnings, text, json: isJson && text !== '' ? JSON.parse(text) : undefined };
}

export function pod(name: string, spec: object = {}, metadata: object = {}): object {
  return { metadata: { name, ...metadata }, spec: { containers: [{ name: 'c', image: 'nginx' }], ...spec } };
}

/**
 * Returns the user that a request without a certificate is authenticated as, or the status code if it is
 * rejected.
 */
export const whoIs = async (api: Harness, asked: object) => {
  const { code, json } = await api.ask('POST /apis/authentication.k8s.io/v1/selfsubjectreviews', {
    as: null,
    body: {},
    ...asked,
  });
  return code === 201 ? json.status.userInfo : code;
};

export const asNode = (name: string) => ({ name: `system:node:${name}`, groups: ['system:nodes'] });
