/** Compiles the Gateways as the controller does, and predicts a request's route for `kubelab why --to`. */
import { type ConfigMap, type Namespace, objectKey, type Secret } from '@kubelab/api';
import type { RoutePrediction, RouteQuestion } from '@kubelab/api/route-prediction';
import { hostMatches } from '@kubelab/api/gateway-rules';
import {
  describeRoute,
  factsOfUrl,
  failure,
  listAt,
  noRoute,
  usedBackends,
  wrongScheme,
} from '../../core/prediction.ts';
import { compileGateways } from './core/compile.ts';
import { candidatesFor, chooseGatewayRoute, isExclusive, routesFor, streamBackends } from './core/match.ts';
import { portKey } from './core/node-ports.ts';
import type { GatewaySources } from './core/sources.ts';
import { type Gateway, GROUP, type StreamRoute } from './core/types.ts';

export async function predictGateways(
  question: RouteQuestion,
  otherwise: RoutePrediction | undefined,
): Promise<RoutePrediction | undefined> {
  const { url, port } = question;
  const sources = await readSources(question);
  if (sources === undefined) return undefined;
  const plan = compileGateways(sources);
  const served = plan.ports.get(portKey(url.protocol === 'udp:' ? 'udp' : 'tcp', port));
  if (served === undefined) return undefined;
  const facts = factsOfUrl(url);
  const candidates = candidatesFor(served.listeners, facts.host).filter(
    ({ isNamed }) => isNamed || otherwise === undefined,
  );
  const { gateway, stream, isClosed } = candidates[0]?.listener ?? {};
  if (isClosed === true)
    return failure(
      `Gateway ${gateway} cannot check client certificates, so it rejects all clients.`,
      'Correct its spec.tls.frontend.',
    );
  if (stream !== undefined && (stream.protocol !== 'tls' || url.protocol !== 'http:'))
    return {
      status: 'ok',
      text: `Gateway ${gateway} forwards ${stream.protocol.toUpperCase()} port ${served.port}.`,
      backends: usedBackends(streamBackends(candidates[0])),
    };
  const mismatch = wrongScheme(url, served.kind === 'tls');
  if (mismatch !== undefined) return mismatch;
  const notes = sources.routes
    .filter(({ spec }) => spec.hostnames?.some((host) => hostMatches(host, facts.host)) !== false)
    .flatMap((route) =>
      (plan.routeStatus.get(`HTTPRoute/${objectKey(route)}`) ?? [])
        .flatMap(({ conditions }) => conditions.filter(({ status }) => status === 'False'))
        .map(({ type, message }) => ({
          key: objectKey(route),
          type,
          text: `HTTPRoute ${objectKey(route)}: ${message}.`,
        })),
    );
  const route = chooseGatewayRoute(served.listeners, facts);
  if (route !== undefined) {
    const answer = describeRoute(route, url);
    const note = notes.find(({ key }) => key === route.ingress);
    return note !== undefined && answer.backends?.every((backend) => backend === undefined)
      ? failure(`${note.text} The response is 500.`, 'Correct the route, or create the object that it needs.')
      : answer;
  }
  const rejected = notes.filter(({ type }) => type === 'Accepted').map(({ text }) => text);
  const isLeft = !candidates.some(({ listener }) => isExclusive(listener));
  if (
    otherwise !== undefined &&
    isLeft &&
    (otherwise.isUnmatched !== true || candidates.length + rejected.length === 0)
  )
    return otherwise;
  return noRoute(
    facts,
    candidates.flatMap(({ listener }) => routesFor(listener, facts.host)),
    rejected,
  );
}

async function readSources(question: RouteQuestion): Promise<GatewaySources | undefined> {
  const { read } = question;
  const { versions = [] } = (await read<{ versions: { version: string }[] }>(`/apis/${GROUP}`)) ?? {};
  const list = async <T>(resource: string): Promise<T[]> => {
    for (const { version } of versions) {
      const found = await read<{ items: T[] }>(`/apis/${GROUP}/${version}/${resource}`);
      if (found !== undefined) return found.items;
    }
    return [];
  };
  const gateways = await list<Gateway>('gateways');
  if (gateways.length === 0) return undefined;
  const namespaces = await listAt<Namespace>(question, '/api/v1/namespaces');
  const streamRoutes = [];
  for (const kind of ['TLSRoute', 'TCPRoute', 'UDPRoute'] as const)
    for (const route of await list<StreamRoute>(`${kind.toLowerCase()}s`)) streamRoutes.push({ kind, route });
  const referenced = new Map<string, unknown>();
  const get = (resource: string, key: string) => {
    const path = `/api/v1/namespaces/${key.split('/', 2).map(encodeURIComponent).join(`/${resource}/`)}`;
    return referenced.set(path, referenced.get(path)).get(path);
  };
  const sources: GatewaySources = {
    ...question.sources,
    gateways,
    streamRoutes,
    classes: await list('gatewayclasses'),
    listenerSets: await list('listenersets'),
    routes: await list('httproutes'),
    grpcRoutes: await list('grpcroutes'),
    tlsPolicies: await list('backendtlspolicies'),
    grants: await list('referencegrants'),
    namespaceLabels: (name) => namespaces.find(({ metadata }) => metadata.name === name)?.metadata.labels,
    secret: (key) => get('secrets', key) as Secret | undefined,
    configMap: (key) => get('configmaps', key) as ConfigMap | undefined,
    addressesOf: () => ({ addresses: [] }),
  };
  // Read only the Secrets and ConfigMaps that the compiler asks for. One may lead it to the next.
  compileGateways(sources);
  for (const path of referenced.keys()) {
    referenced.set(path, await read(path));
    compileGateways(sources);
  }
  return sources;
}
