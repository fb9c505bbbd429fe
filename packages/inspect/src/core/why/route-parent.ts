/**
 * Explains why a route is not attached to a Gateway, or why the listeners that it is attached to do not work.
 */
import { selectsListener } from '@kubelab/api/gateway-rules';
import type { Condition } from '../objects.ts';
import { advise, change } from './changes.ts';
import {
  because,
  conditionText,
  type Explanation,
  type Finding,
  kubectlIn,
  nameOf,
  patchIn,
  some,
  through,
  unknown,
} from './facts.ts';
import { CHECK_GATEWAY_CONTROLLER, correct, listenerStatus, whyNotListening } from './gateway.ts';
import {
  failing,
  type Gateway,
  GATEWAYS,
  GROUP,
  isCurrent,
  type Listener,
  LISTENER_SETS,
  parentOf,
  type Reference,
  type Route,
  sharedHosts,
} from './gateway-api.ts';
import { isKind, type Kind } from './kinds.ts';
import type { Lookup } from './rules.ts';

/** One entry of a route's `parentRefs`, and the object that it refers to. */
interface Attachment {
  readonly route: Route;
  readonly routeKind: Kind;
  readonly reference: Reference;
  readonly parent: Gateway;
  readonly parentKind: Kind;
}

/** Returns undefined if the parent accepts the route and serves it. */
export async function checkParent(
  route: Route,
  reference: Reference,
  look: Lookup,
): Promise<Finding | undefined> {
  const routeKind = look.subject;
  const name = `${routeKind.kind} ${nameOf(route)}`;
  const place = parentOf(route, reference);
  const parentKind = [GATEWAYS, LISTENER_SETS].find((kind) => isKind(place, kind));
  if (parentKind === undefined)
    return unknown(`${name} has a ${place.kind} as its parent, which was not examined.`, 'its backends');
  const parent = await look.in(place.namespace).get<Gateway>(parentKind, place.name);
  if (parent === undefined) return whyNoParent(route, reference, parentKind, look);
  const attachment = { route, routeKind, reference, parent, parentKind };
  const identity = (one: Reference) => JSON.stringify([parentOf(route, one), one.sectionName, one.port]);
  const status = route.status?.parents?.find(({ parentRef }) => identity(parentRef) === identity(reference));
  const rejected = isCurrent(route, status) ? failing(status, 'Accepted') : undefined;
  const notAccepted = rejected && whyNotAccepted(attachment, rejected);
  if (notAccepted !== undefined) return notAccepted;
  const used = fittingListeners(attachment).filter((one) => sharedHosts(route, one).length > 0);
  const down = (await whyNoGateway(parent, look)) ?? (await whyNotListening(parentKind, parent, used, look));
  if (down !== undefined) return through(`${name} depends on ${place.kind} ${place.name}.`, down);
  if (!isCurrent(route, status))
    return because(
      'controller',
      `No controller has processed ${name} since its last change.`,
      [],
      CHECK_GATEWAY_CONTROLLER,
    );
  return undefined;
}

/** Examines the Gateway to which a ListenerSet belongs. */
async function whyNoGateway(set: Gateway, look: Lookup): Promise<Explanation | undefined> {
  if (set.spec.parentRef === undefined) return undefined;
  const { namespace, name } = parentOf(set, set.spec.parentRef);
  const gateway = await look.in(namespace).get<Gateway>(GATEWAYS, name);
  if (gateway !== undefined) return whyNotListening(GATEWAYS, gateway, [], look);
  const next = "Create the Gateway, or correct the ListenerSet's `parentRef`.";
  return because('parent', `Its Gateway ${namespace}/${name} does not exist.`, [], next);
}

async function whyNoParent(
  route: Route,
  reference: Reference,
  kind: Kind,
  look: Lookup,
): Promise<Explanation> {
  const { namespace, name } = parentOf(route, reference);
  const all = await look.cluster.list(kind);
  const namesakes = all.filter((one) => nameOf(one) === name);
  const elsewhere = namesakes.length === 1 ? namesakes[0]?.metadata.namespace : undefined;
  return because(
    'parent',
    `${look.subject.kind} ${nameOf(route)} refers to ${kind.kind} ${namespace}/${name}, which does not exist.`,
    [`${kind.resource}: ${some(all.map((one) => `${one.metadata.namespace}/${nameOf(one)}`)) || 'none'}`],
    elsewhere === undefined
      ? `Create the ${kind.kind}, or correct \`parentRefs\`.`
      : advise`If you mean the one in namespace ${elsewhere}, set that namespace with
          ${change('set-parent-namespace', changeParent(look.subject, route, reference, { ...reference, namespace: elsewhere }))}.`,
  );
}

function whyNotAccepted(attachment: Attachment, rejected: Condition): Explanation {
  const { route, routeKind, reference, parent, parentKind } = attachment;
  const [name, parentName] = [`${routeKind.kind} ${nameOf(route)}`, `${parentKind.kind} ${nameOf(parent)}`];
  const listeners = parent.spec.listeners.map(
    (one) => `${one.name} (${[one.protocol, one.port, one.hostname ?? []].flat().join(' ')})`,
  );
  const evidence = [conditionText(rejected), `listeners: ${some(listeners)}`];
  const fitting = fittingListeners(attachment);
  if (rejected.reason === 'NoMatchingParent') {
    const { sectionName, port, ...whole } = reference;
    const wanted = [sectionName && `named ${sectionName}`, port && `on port ${port}`]
      .filter(Boolean)
      .join(' ');
    const attach = change('attach-to-listener', changeParent(routeKind, route, reference, whole));
    const next =
      listeners.length === 1
        ? advise`Add that listener, or attach the route to the only one with ${attach}.`
        : 'Name one of these listeners in `parentRefs`, or add the listener.';
    return because(
      'listener',
      `${name} asks for a listener ${wanted}, but ${parentName} has none.`,
      evidence,
      next,
    );
  }
  if (rejected.reason === 'NotAllowedByListeners') {
    if (fitting[0] !== undefined) return whyNamespaceRejected(attachment, fitting[0], evidence);
    const answer = `No listener of ${parentName} accepts ${name}, because none allows routes of that kind.`;
    const next =
      "Use the kind of route that fits the listener's `protocol` and `allowedRoutes.kinds`, or add a listener for this kind.";
    return because('listener', answer, evidence, next);
  }
  const hosts = [...new Set(fitting.flatMap(({ hostname }) => hostname ?? []))];
  const rename = change(
    'set-hostname',
    patchIn(route.metadata.namespace, targetOf(routeKind, route), { spec: { hostnames: hosts } }),
  );
  if (rejected.reason === 'NoMatchingListenerHostname')
    return because(
      'hostname',
      `${name} is for ${some(route.spec.hostnames ?? [])}, but ${parentName} accepts it only for ${some(hosts)}.`,
      evidence,
      [hosts, route.spec.hostnames, route.spec.parentRefs].every((list) => list?.length === 1)
        ? advise`If clients use the listener's name, set it in the route with ${rename}.
          Otherwise, change the listener's \`hostname\`.`
        : "Put the name that clients use into both the listener's `hostname` and the route's `hostnames`.",
    );
  return because(
    'condition',
    `${parentName} has not accepted ${name}.`,
    [conditionText(rejected)],
    correct(routeKind, route),
  );
}

function whyNamespaceRejected(
  { route, routeKind, parent, parentKind }: Attachment,
  listener: Listener,
  evidence: readonly (string | undefined)[],
): Explanation {
  const { namespace = '' } = route.metadata;
  const { from = 'Same', selector } = listener.allowedRoutes?.namespaces ?? {};
  const rejects =
    `No listener of ${parentKind.kind} ${nameOf(parent)} ` +
    `accepts ${routeKind.kind} ${nameOf(route)} from namespace ${namespace}.`;
  if (from === 'Selector') {
    const labels = Object.entries(selector?.matchLabels ?? {}).map(([key, value]) => `${key}=${value}`);
    const label = change('label-namespace', kubectlIn(undefined, 'label', 'namespace', namespace, ...labels));
    // The API server sets this label to the namespace's name.
    const next =
      labels.length === 0 ||
      selector?.matchExpressions ||
      selector?.matchLabels?.['kubernetes.io/metadata.name']
        ? "Move the route to a namespace that matches, or extend the listener's selector."
        : advise`Give the namespace labels that match, for example with ${label}.`;
    return because(
      'listener',
      `${rejects} Listener ${listener.name} selects namespaces by their labels.`,
      [...evidence, `selector: ${JSON.stringify(selector ?? null)}`],
      next,
    );
  }
  const values = [parent.metadata.namespace, namespace];
  const matchExpressions = [{ key: 'kubernetes.io/metadata.name', operator: 'In', values }];
  const allowed = {
    ...listener.allowedRoutes,
    namespaces: { from: 'Selector', selector: { matchExpressions } },
  };
  const path = `/spec/listeners/${parent.spec.listeners.indexOf(listener)}/allowedRoutes`;
  const allow = change('allow-route-namespace', setField(parentKind, parent, 'add', path, allowed));
  return because(
    'listener',
    `${rejects} Listener ${listener.name} allows only routes in ${parent.metadata.namespace}.`,
    evidence,
    advise`Move the route, or allow its namespace too with ${allow}.`,
  );
}

/** Returns the listeners that the `parentRef` selects, and that allow this kind of route. */
function fittingListeners({ parent, reference, routeKind }: Attachment): Listener[] {
  const takesKind = (listener: Listener) =>
    listenerStatus(parent, listener)?.supportedKinds?.some(({ kind }) => kind === routeKind.kind) ?? true;
  return parent.spec.listeners.filter(
    (listener) => selectsListener(reference, listener) && takesKind(listener),
  );
}

function changeParent(kind: Kind, route: Route, old: Reference, reference: Reference): string {
  return setField(
    kind,
    route,
    'replace',
    `/spec/parentRefs/${route.spec.parentRefs?.indexOf(old)}`,
    reference,
  );
}

function setField(kind: Kind, object: Route | Gateway, op: string, path: string, value: object): string {
  const patch = JSON.stringify([{ op, path, value }]);
  return kubectlIn(object.metadata.namespace, 'patch', targetOf(kind, object), '--type=json', '-p', patch);
}

function targetOf({ resource }: Kind, object: Route | Gateway): string {
  return `${resource}.${GROUP}/${nameOf(object)}`;
}
