import { createHash } from 'node:crypto';
import { errors } from '@kubelab/api';
import {
  aggregatedDiscovery,
  apiGroup,
  apiGroupList,
  apiResourceList,
  apiVersions,
  type ServedResource,
} from '@kubelab/api/server';
import { acceptedClauses } from '@kubelab/component-base/media-type';
import type { Aggregator, RemoteVersion } from '../aggregation/aggregator.ts';
import { remoteGroup, withRemoteGroups, withRemoteResources } from '../aggregation/merge.ts';
import { acceptedTypes, negotiate } from '../core/media-type.ts';
import { notServed, type Served } from '../objects/served.ts';
import type { ApiRequest, BodyResponse } from '../request/messages.ts';
import { body, jsonBody, withHeaders } from '../respond/body.ts';
import type { NonResourceRoute } from './handler.ts';

/**
 * Returns the discovery routes: `/api`, `/apis` and the paths directly below them. Clients that accept
 * aggregated discovery get a single document. Other clients get the legacy lists.
 */
export function discoveryRoutes(
  serverAddress: () => string,
  served: Served,
  aggregator: Aggregator,
): NonResourceRoute[] {
  const documents = new Map<string, Aggregated>();
  /**
   * The values of `served.version` and `aggregator.version` at the time when the cached documents were built.
   */
  let madeFor = '';
  const aggregated = (base: 'core' | 'apis', request: ApiRequest): BodyResponse => {
    const now = `${served.version} ${aggregator.version}`;
    if (madeFor !== now) documents.clear();
    madeFor = now;
    const document = documents.getOrInsertComputed(base, () =>
      aggregate(base, served.all, aggregator.remote),
    );
    return conditional(document, request);
  };
  const root = (base: 'core' | 'apis', plain: () => object) => (request: ApiRequest) => {
    if (wantsAggregated(request.headers['accept'])) return aggregated(base, request);
    if (negotiate(request.headers['accept']) === undefined) throw errors.notAcceptable(acceptedTypes(true));
    return withHeaders(jsonBody(200, plain()), { vary: 'Accept' });
  };
  return [
    { path: '/api', handle: root('core', () => apiVersions(serverAddress())) },
    {
      path: '/apis',
      handle: root('apis', () => withRemoteGroups(apiGroupList(served.all), aggregator.remote)),
    },
    {
      path: '/api',
      below: true,
      handle: (_request, info) => listOf(info.path.slice('/api/'.length), served.all),
    },
    {
      path: '/apis',
      below: true,
      handle: (_request, info) => belowApis(info.path.slice('/apis/'.length), served.all, aggregator.remote),
    },
  ];
}

interface Aggregated {
  readonly etag: string;
  readonly bytes: Buffer;
}

function aggregate(
  base: 'core' | 'apis',
  served: readonly ServedResource[],
  remote: readonly RemoteVersion[],
): Aggregated {
  const own = aggregatedDiscovery(base, served);
  const document = base === 'core' ? own : withRemoteResources(own, remote);
  const bytes = Buffer.from(JSON.stringify(document));
  const etag = `"${createHash('sha512').update(bytes).digest('hex').toUpperCase()}"`;
  return { etag, bytes };
}

function conditional({ etag, bytes }: Aggregated, request: ApiRequest): BodyResponse {
  const contentType = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
  const isKnown = request.headers['if-none-match'] === etag;
  const response = isKnown ? body(304, contentType, Buffer.alloc(0)) : body(200, contentType, bytes);
  return withHeaders(response, { etag, vary: 'Accept', 'cache-control': 'public' });
}

function belowApis(
  rest: string,
  served: readonly ServedResource[],
  remote: readonly RemoteVersion[],
): BodyResponse {
  if (rest.includes('/')) return listOf(rest, served);
  const own = apiGroup(rest, served);
  const isRemote = remote.some(({ group }) => group === rest);
  const group = isRemote ? remoteGroup(rest, own, remote) : own;
  if (group === undefined) throw errors.noSuchPage();
  return jsonBody(200, group);
}

function listOf(apiVersion: string, served: readonly ServedResource[]): BodyResponse {
  const list = apiResourceList(apiVersion, served);
  if (list === undefined)
    throw notServed(apiVersion.includes('/') ? (apiVersion.split('/')[0] ?? '') : '', served);
  return jsonBody(200, list);
}

/**
 * Whether the `Accept` header asks for aggregated discovery. The first supported media type decides, and
 * plain JSON selects legacy discovery.
 */
function wantsAggregated(accept: string | undefined): boolean {
  for (const { type, params } of acceptedClauses(accept ?? '')) {
    if (type !== 'application/json') continue;
    const { as, g, v } = params;
    if (as === undefined) return false;
    if (as === 'APIGroupDiscoveryList' && g === 'apidiscovery.k8s.io' && v === 'v2') return true;
  }
  return false;
}
