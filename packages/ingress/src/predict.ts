/** Compiles the routes as the controller does, and predicts a request's route for `kubelab why --to`. */
import { type ConfigMap, type Ingress, type IngressClass, objectKey, type Secret } from '@kubelab/api';
import type { PredictRoute, RoutePrediction, RouteQuestion } from '@kubelab/api/route-prediction';
import { isOurs, type Referenced, referencesOf } from '@kubelab/api/ingress';
import { INGRESS_ADDRESS } from './core/address-service.ts';
import { compileRoutes, CONTROLLER, wildcardOf } from './core/compile.ts';
import { chooseRoute, matchesPath } from './core/match.ts';
import {
  describeRoute,
  factsOfUrl,
  failure,
  listAt,
  noRoute,
  ruleText,
  wrongScheme,
} from './core/prediction.ts';
import { PARTS } from './optional/parts.ts';

export const predictRoute: PredictRoute = async (question) => {
  const classes = await listAt<IngressClass>(question, '/apis/networking.k8s.io/v1/ingressclasses');
  // The controller creates its class when it starts, so without one it may not be running.
  if (!classes.some(({ spec }) => spec.controller === CONTROLLER)) return undefined;
  const served = INGRESS_ADDRESS.ports.find(({ port, targetPort }) =>
    [port, targetPort].includes(question.port),
  );
  let answer =
    served === undefined || question.url.protocol === 'udp:'
      ? undefined
      : (wrongScheme(question.url, served.port === 443) ?? (await predictIngresses(question, classes)));
  for (const part of PARTS) answer = (await part.predict?.(question, answer)) ?? answer;
  return answer;
};

async function predictIngresses(question: RouteQuestion, classes: IngressClass[]): Promise<RoutePrediction> {
  const { url, sources } = question;
  const ingresses = await listAt<Ingress>(question, '/apis/networking.k8s.io/v1/ingresses');
  const facts = factsOfUrl(url);
  const hosts = [facts.host, wildcardOf(facts.host), ''];
  const concerned = ingresses.filter(
    ({ spec }) => spec.defaultBackend ?? spec.rules?.some(({ host = '' }) => hosts.includes(host)),
  );
  const table = compileRoutes({
    ...sources,
    ...(await readReferenced(question, concerned)),
    ingresses,
    classes,
  });
  const rules = ingresses.flatMap(rulesIn).filter(({ host }) => hosts.includes(host));
  const passed = url.protocol === 'https:' ? table.passthrough?.get(facts.host) : undefined;
  if (passed !== undefined)
    return { status: 'ok', text: `An Ingress passes TLS through for ${facts.host}.`, backends: [passed] };

  const route = chooseRoute(table, facts);
  if (route === undefined || route.options.isUnmatched === true) {
    const foreign = rules.find(({ ingress }) => !isOurs(ingress, classes))?.ingress;
    const notes =
      foreign === undefined ? [] : [`Ingress ${objectKey(foreign)} has a class that kubelab does not serve.`];
    const missing = noRoute(
      facts,
      [...hosts.flatMap((host) => table.hosts.get(host) ?? []), ...table.anyHost],
      notes,
    );
    const exact = rules
      .toSorted((a, b) => b.path.length - a.path.length)
      .find(
        ({ ingress, path, pathType }) =>
          pathType === 'Exact' &&
          isOurs(ingress, classes) &&
          matchesPath({ type: 'prefix', path }, facts.path),
      );
    return exact === undefined
      ? missing
      : failure(missing.text, `To match the paths below ${exact.path} too, change its pathType.`, {
          ...exact.fix('pathType', 'Prefix'),
          risk: `This exposes every path below ${exact.path}.`,
        });
  }
  const answer = describeRoute(route, url);
  const [key = '', wanted] = route.upstream.id.split(':');
  const ports = sources.service(key)?.spec.ports ?? [];
  const meant = ports.find(({ targetPort }) => String(targetPort) === wanted);
  const exists =
    route.upstream.targets.length > 0 ||
    ports.some(({ name, port }) => [name, String(port)].includes(wanted));
  if (meant === undefined || exists || answer.backends?.every((one) => one === route.upstream) !== true)
    return answer;
  const [rule, another] = rules.filter(
    ({ ingress, path }) => objectKey(ingress) === route.ingress && path === route.path.path,
  );
  return failure(
    `${ruleText(route)} names port ${wanted} of Service ${key}, but that is the port of its pods. The response is 503.`,
    `Name the Service's port, ${meant.port}.`,
    another === undefined ? rule?.fix('backend/service/port', { number: meant.port }) : undefined,
  );
}

async function readReferenced({ read }: RouteQuestion, ingresses: readonly Ingress[]): Promise<Referenced> {
  const readAll = async <T>(
    resource: string,
    field: 'secret' | 'configMap',
  ): Promise<Map<string, T | undefined>> => {
    const found = new Map<string, T | undefined>();
    for (const key of new Set(ingresses.flatMap((each) => referencesOf(each)[field] ?? []))) {
      const [namespace = '', name] = key.split('/').map(encodeURIComponent);
      if (namespace && name)
        found.set(key, await read<T>(`/api/v1/namespaces/${namespace}/${resource}/${name}`));
    }
    return found;
  };

  const secrets = await readAll<Secret>('secrets', 'secret');
  const configMaps = await readAll<ConfigMap>('configmaps', 'configMap');
  return { secret: (key) => secrets.get(key), configMap: (key) => configMaps.get(key) };
}

function rulesIn(ingress: Ingress) {
  const { namespace, name } = ingress.metadata;
  return (ingress.spec.rules ?? []).flatMap(({ host = '', http }, i) =>
    (http?.paths ?? []).map(({ path = '/', pathType }, j) => {
      const at = `/spec/rules/${i}/http/paths/${j}`;
      const fix = (field: string, value: unknown) => ({
        namespace,
        object: `ingress/${name}`,
        path: `${at}/${field}`,
        value,
      });
      return { ingress, host, path, pathType, fix };
    }),
  );
}
