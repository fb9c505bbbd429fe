import type { IncomingMessage } from 'node:http';
import { DelegatedAuth } from '@kubelab/client';
import type { KubeletContext } from '../context.ts';
import { HttpError } from '../http-error.ts';

const API_SERVER_USER = 'kube-apiserver-kubelet-client';
const ALL_POWERFUL_GROUPS = ['system:masters', 'kubeadm:cluster-admins'];

export type AuthorizerOptions = Pick<KubeletContext, 'client' | 'clock' | 'nodeName'>;

/**
 * Authorizes requests to the kubelet's port. The kubelet identifies the API server by its certificate, and
 * asks the API server about all other users.
 * Invariants
 *   ACCESS-1  no request is allowed without a verified certificate or a token that the API server has
 *             confirmed
 */
export class Authorizer {
  readonly #auth: DelegatedAuth;
  readonly #nodeName: string;

  constructor(options: AuthorizerOptions) {
    this.#auth = new DelegatedAuth(options);
    this.#nodeName = options.nodeName;
  }

  /** Throws an `HttpError` with the status 401 or 403 unless the request is allowed. */
  async authorize(request: IncomingMessage): Promise<void> {
    const user = await this.#auth.identify(request);
    if (user === undefined) throw new HttpError(401, 'Unauthorized'); // ACCESS-1
    if (user.username === API_SERVER_USER) return;
    if (user.groups.some((group) => ALL_POWERFUL_GROUPS.includes(group))) return;
    const verb = VERBS[request.method ?? 'GET'] ?? 'get';
    const subresources = subresourcesOf(request.url ?? '/');
    const node = { resource: 'nodes', name: this.#nodeName, version: 'v1' };
    for (const subresource of subresources) {
      const resourceAttributes = { verb, subresource, ...node };
      if (await this.#auth.mayAccess(user, { resourceAttributes })) return;
    }
    const asked = `verb=${verb}, resource=nodes, subresource(s)=[${subresources.join(' ')}]`;
    throw new HttpError(403, `Forbidden (user=${user.username}, ${asked})`);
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

/**
 * Returns the `nodes` subresources that grant access to a path, as in upstream's kubelet. Permission for any
 * one of them is enough.
 */
export function subresourcesOf(url: string): readonly string[] {
  const first = url.split(/[/?]/)[1];
  switch (first) {
    case 'checkpoint':
    case 'stats':
    case 'metrics':
    case 'statusz':
      return [first];
    case 'flagz':
      return ['configz'];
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
