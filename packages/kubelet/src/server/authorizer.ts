import type { IncomingMessage } from 'node:http';
import { DelegatedAuth, type KubeClient } from '@kubelab/client';
import type { Clock } from '@kubelab/component-base';

export type Decision =
  | { readonly type: 'allowed' }
  | { readonly type: 'unauthorized' }
  | { readonly type: 'forbidden'; readonly message: string };

const API_SERVER_USER = 'kube-apiserver-kubelet-client';
const ALL_POWERFUL_GROUPS = ['system:masters', 'kubeadm:cluster-admins'];

export interface AuthorizerOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly nodeName: string;
}

/**
 * Authorizes requests to the kubelet's port. The API server is identified by its certificate; for other users the API server is asked.
 * Invariants
 *   AUTH-1  no request is allowed without a verified certificate or a token that the API has confirmed
 */
export class Authorizer {
  readonly #auth: DelegatedAuth;
  readonly #nodeName: string;

  constructor(options: AuthorizerOptions) {
    this.#auth = new DelegatedAuth(options);
    this.#nodeName = options.nodeName;
  }

  async decide(request: IncomingMessage): Promise<Decision> {
    const user = await this.#auth.identify(request);
    if (user === undefined) return { type: 'unauthorized' }; // AUTH-1
    if (user.username === API_SERVER_USER) return { type: 'allowed' };
    if (user.groups.some((group) => ALL_POWERFUL_GROUPS.includes(group))) return { type: 'allowed' };
    const verb = VERBS[request.method ?? 'GET'] ?? 'get';
    const subresources = subresourcesOf(request.url ?? '/');
    const node = { resource: 'nodes', name: this.#nodeName, version: 'v1' };
    for (const subresource of subresources) {
      const resourceAttributes = { verb, subresource, ...node };
      if (await this.#auth.mayAccess(user, { resourceAttributes })) return { type: 'allowed' };
    }
    const asked = `verb=${verb}, resource=nodes, subresource(s)=[${subresources.join(' ')}]`;
    return { type: 'forbidden', message: `Forbidden (user=${user.username}, ${asked})` };
  }
}

const VERBS: Readonly<Record<string, string>> = {
  GET: 'get',
  HEAD: 'get',
  POST: 'create',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
};

/** The subresources of `nodes` that grant access to a path, as in upstream's kubelet. Any one of them is enough. */
export function subresourcesOf(url: string): readonly string[] {
  const first = url.split(/[/?]/)[1];
  switch (first) {
    case 'stats':
    case 'metrics':
      return [first];
    case 'logs':
      return ['log'];
    case 'configz':
    case 'healthz':
    case 'pods':
      return [first, 'proxy'];
    case 'runningpods':
      return ['pods', 'proxy'];
    default:
      return ['proxy'];
  }
}
