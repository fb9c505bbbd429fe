/** Explains why a Gateway does not accept connections. */
import { advise, change } from './changes.ts';
import {
  type AnyObject,
  because,
  conditionText,
  type Explanation,
  healthy,
  kubectlIn,
  nameOf,
  patchIn,
  some,
  through,
  title,
  unknown,
  waitThen,
} from './facts.ts';
import {
  type Conditions,
  failing,
  type Gateway,
  GATEWAY_CLASSES,
  GATEWAYS,
  GROUP,
  isCurrent,
  type Listener,
  refersTo,
  type Route,
  ROUTE_KINDS,
} from './gateway-api.ts';
import type { Kind } from './kinds.ts';
import { checkGrants } from './reference-grant.ts';
import { type Lookup, type Rules, subjectOf } from './rules.ts';
import { checkTlsSecrets, replaceCertificate } from './tls-secret.ts';

export const CHECK_GATEWAY_CONTROLLER = waitThen('check that the controller of the GatewayClass is running.');

interface Related {
  problem: Explanation | undefined;
  routeCount: number;
}

export const gatewayRules: Rules<Gateway, Related> = {
  async gather(gateway, look) {
    const problem = await whyNotListening(GATEWAYS, gateway, gateway.spec.listeners, look);
    if (problem !== undefined) return { problem };
    const routes = await routesOf(gateway, look);
    return { routeCount: routes.length, awaited: await look.firstProblem(routes) };
  },
  explain(facts, route) {
    const { object: gateway, problem, routeCount } = facts;
    if (problem !== undefined) return problem;
    if (route !== undefined) return through(`A route of ${title(facts)} has a problem.`, route);
    const examined =
      'its class, address, listeners and certificates, and its routes with their backends; no request was sent';
    if ((gateway.status?.attachedListenerSets ?? 0) > 0)
      return unknown(`${title(facts)} has ListenerSets, whose routes were not examined.`, examined);
    if (routeCount === 0)
      return because(
        'route',
        `No route refers to ${title(facts)}, so it forwards no traffic.`,
        [],
        `Create a route, such as an HTTPRoute, ` +
          `with \`parentRefs: [{name: ${nameOf(gateway)}, namespace: ${gateway.metadata.namespace}}]\`.`,
      );
    const addresses = some((gateway.status?.addresses ?? []).map(({ value }) => value));
    return healthy(
      `${title(facts)} is healthy: it listens on ${addresses}, and its routes have no problems.`,
      examined,
    );
  },
};

async function routesOf(gateway: Gateway, look: Lookup) {
  const kinds = (await look.resources(GROUP)).filter(
    ({ group, kind }) => group === GROUP && ROUTE_KINDS.includes(kind),
  );
  const isAttached = (route: Route) => route.spec.parentRefs?.some((one) => refersTo(route, one, gateway));
  const lists = kinds.map(async (kind) =>
    (await look.cluster.list<Route>(kind)).filter(isAttached).map((route) => subjectOf(kind, route)),
  );
  return (await Promise.all(lists)).flat();
}

/**
 * Explains why these listeners of a Gateway or ListenerSet do not work. A route does not depend on the other
 * listeners.
 */
export async function whyNotListening(
  kind: Kind,
  gateway: Gateway,
  listeners: readonly Listener[],
  look: Lookup,
): Promise<Explanation | undefined> {
  const noClass = await whyNoClass(gateway, look);
  if (noClass !== undefined) return noClass;
  const { metadata, status } = gateway;
  const name = `${kind.kind} ${metadata.name}`;
  if (!isCurrent(gateway, status))
    return because(
      'controller',
      `No controller has processed ${name} since its last change.`,
      [],
      CHECK_GATEWAY_CONTROLLER,
    );
  for (const listener of listeners) {
    const problem = await whyNotValid(kind, gateway, listener, look);
    if (problem !== undefined) return problem;
  }
  const ofListeners = listeners.map((listener) => failing(listenerStatus(gateway, listener), 'Programmed'));
  const bad = failing(status, 'Accepted', 'Programmed') ?? ofListeners.find(Boolean);
  if (bad?.reason === 'AddressNotAssigned')
    return because(
      'address',
      `${name} has no address.`,
      [conditionText(bad)],
      waitThen('free an address by deleting a Gateway or a LoadBalancer Service that you do not need.'),
    );
  if (bad !== undefined)
    return because(
      'condition',
      `${name} reports ${bad.type}=${bad.status}.`,
      [conditionText(bad)],
      correct(kind, gateway),
    );
  if (kind === GATEWAYS && (status?.addresses ?? []).length === 0)
    return because('address', `${name} has no address.`, [], CHECK_GATEWAY_CONTROLLER);
  return undefined;
}

async function whyNoClass({ metadata, spec }: Gateway, look: Lookup): Promise<Explanation | undefined> {
  if (spec.gatewayClassName === undefined) return undefined;
  const classes = await look.cluster.list<AnyObject & { status?: Conditions }>(GATEWAY_CLASSES);
  const own = classes.find((one) => nameOf(one) === spec.gatewayClassName);
  const bad = failing(own?.status, 'Accepted');
  if (own !== undefined && bad === undefined) return undefined;
  const [other, another] = classes.filter((one) => failing(one.status, 'Accepted') === undefined);
  const target = `gateways.${GROUP}/${metadata.name}`;
  const use =
    other &&
    change('set-class', patchIn(metadata.namespace, target, { spec: { gatewayClassName: nameOf(other) } }));
  return because(
    'class',
    `Gateway ${metadata.name} names GatewayClass ${spec.gatewayClassName}, ` +
      `which ${own === undefined ? 'does not exist' : 'no controller has accepted'}.`,
    [conditionText(bad) ?? `gateway classes: ${some(classes.map(nameOf)) || 'none'}`],
    other === undefined
      ? 'Install a Gateway controller and its GatewayClass.'
      : another !== undefined
        ? 'Install its controller, or set `gatewayClassName` to the class that you meant.'
        : advise`Install its controller, or use the only accepted class with ${use}.`,
  );
}

export function listenerStatus({ status }: Gateway, { name }: Listener) {
  return status?.listeners?.find((one) => one.name === name);
}

async function whyNotValid(kind: Kind, gateway: Gateway, listener: Listener, look: Lookup) {
  const owner = subjectOf(kind, gateway);
  const name = `Listener ${listener.name} of ${owner.kind} ${owner.name}`;
  const references = listener.tls?.mode === 'Passthrough' ? [] : (listener.tls?.certificateRefs ?? []);
  const secrets = references
    .filter(({ group = '', kind: referred = 'Secret' }) => group === '' && referred === 'Secret')
    .map((one) => ({ namespace: one.namespace ?? owner.namespace, name: one.name }));
  const problem =
    (await checkGrants(owner, references, 'Secret', look)) ??
    (await checkTlsSecrets(name, secrets, [listener.hostname ?? []].flat(), look));
  const bad = failing(listenerStatus(gateway, listener), 'Conflicted', 'ResolvedRefs', 'Accepted');
  if (problem !== undefined || bad === undefined) return problem;
  const secret = secrets.find((one) => bad.message?.includes(`${one.namespace}/${one.name} `)) ?? secrets[0];
  if (bad.reason === 'InvalidCertificateRef' && secret !== undefined)
    return because(
      'certificate',
      `${name} cannot use its certificate.`,
      [conditionText(bad)],
      await replaceCertificate(secret, look),
    );
  return because('listener', `${name} is not valid.`, [conditionText(bad)], correct(kind, gateway));
}

/** Returns the advice to correct the setting that a condition names. */
export function correct({ resource }: Kind, { metadata }: AnyObject): string {
  return `Fix the reported problem with ${kubectlIn(metadata.namespace, 'edit', `${resource}.${GROUP}/${metadata.name}`)}.`;
}
