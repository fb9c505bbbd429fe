import type { Aggregator } from '../aggregation/aggregator.ts';
import type { ServiceAccountTokens } from '../authn/service-account.ts';
import type { Context } from '../context.ts';
import type { ApiServerFlags } from '../flags.ts';
import { dumpLevels, dumpQueues, dumpRequests } from '../flow-control/dump.ts';
import type { FlowController } from '../flow-control/flow-controller.ts';
import type { Storage } from '../objects/storage.ts';
import { body, jsonBody, textBody, withHeaders } from '../respond/body.ts';
import { discoveryRoutes } from './discovery.ts';
import type { NonResourceRoute } from './handler.ts';
import { healthRoutes } from './health.ts';
import { healthChecks, type ServerState } from './health-checks.ts';
import { openapiRoutes } from './openapi.ts';
import { versionRoute } from './version.ts';

export interface RoutesDeps extends Context<ApiServerFlags>, Storage {
  /** The address at which other components reach this server. */
  readonly address: string;
  readonly limiter: FlowController;
  readonly aggregator: Aggregator;
  readonly tokens: ServiceAccountTokens;
  readonly state: ServerState;
}

/** Returns the debug routes of API Priority and Fairness. As in upstream, they are not listed at `/`. */
function flowControlRoutes(limiter: FlowController): NonResourceRoute[] {
  const at = '/debug/api_priority_and_fairness';
  return [
    { path: `${at}/dump_priority_levels`, handle: () => textBody(200, dumpLevels(limiter.levels)) },
    { path: `${at}/dump_queues`, handle: () => textBody(200, dumpQueues(limiter.levels)) },
    {
      path: `${at}/dump_requests`,
      handle: ({ query }) =>
        textBody(200, dumpRequests(limiter.levels, Boolean(query.get('includeRequestDetails')))),
    },
  ];
}

function debugRoutes({ flags, metrics, clock }: RoutesDeps): NonResourceRoute[] {
  const paths = ['/healthz', '/livez', '/readyz', '/version'];
  const component = { name: 'apiserver', flags, metrics, startedMs: clock.now(), paths };
  return ['/metrics', '/flagz', '/statusz'].map((path) => ({
    path,
    async handle({ headers }) {
      const { debugPage } = await import('@kubelab/component-base/debug-pages');
      const page = await debugPage({ ...component, nowMs: clock.now() }, path, headers['accept']);
      return (
        page &&
        body(page.code, page.type, Buffer.from(page.body), page.warning === undefined ? [] : [page.warning])
      );
    },
  }));
}

/** Returns the routes for all non-resource paths, in the order in which they are tried. */
export function nonResourceRoutes(deps: RoutesDeps): NonResourceRoute[] {
  const { flags, served, aggregator, metrics, tokens, clock, limiter } = deps;
  const address = () => `${deps.address}:${flags['secure-port']}`;
  const routes: NonResourceRoute[] = [
    ...healthRoutes(healthChecks(deps), metrics),
    versionRoute(),
    ...discoveryRoutes(address, served, aggregator),
    ...openapiRoutes(clock, served, aggregator),
    ...issuerRoutes(tokens, () => flags['service-account-jwks-uri'] || `https://${address()}/openid/v1/jwks`),
    ...debugRoutes(deps),
  ];
  const listPaths = () => {
    const apis = [...served.all, ...aggregator.remote].flatMap(({ group, version }) =>
      group === '' ? `/api/${version}` : [`/apis/${group}`, `/apis/${group}/${version}`],
    );
    return jsonBody(200, { paths: [...new Set([...routes.map(({ path }) => path), ...apis])].toSorted() });
  };
  return [...routes, ...flowControlRoutes(limiter), { path: '/', handle: listPaths }];
}

/**
 * Returns the routes for the OpenID discovery document and the JWKS, which other services use to verify
 * service account tokens.
 */
function issuerRoutes(tokens: ServiceAccountTokens, jwksUri: () => string): NonResourceRoute[] {
  const cacheable = (document: object, contentType = 'application/json') =>
    withHeaders(jsonBody(200, document, { contentType }), {
      'cache-control': `public, max-age=${tokens.keys.cacheSeconds}`,
    });
  return [
    {
      path: '/.well-known/openid-configuration',
      handle: () =>
        cacheable({
          issuer: tokens.issuer,
          jwks_uri: jwksUri(),
          response_types_supported: ['id_token'],
          subject_types_supported: ['public'],
          id_token_signing_alg_values_supported: tokens.algorithms,
        }),
    },
    {
      path: '/openid/v1/jwks',
      handle: async () => cacheable(await tokens.jwks(), 'application/jwk-set+json'),
    },
  ];
}
