/** Explains why an Ingress does not route requests. */
import type { Event, Ingress, IngressClass, Pod } from '@kubelab/api';
import { ADDON_YIELDED, isBuiltInClass, webPortsOf } from '@kubelab/api/addons';
import { isPodReady } from '@kubelab/api/pods';
import { advise, change } from './changes.ts';
import { hasEnforcerNote } from './cni-plugin.ts';
import {
  because,
  currentWarnings,
  type Explanation,
  eventText,
  type Finding,
  healthy,
  isProblem,
  nameOf,
  patch,
  some,
  through,
  title,
  unknown,
  waitThen,
} from './facts.ts';
import { INGRESS_CLASSES, INGRESSES, PODS } from './kinds.ts';
import { checkBackendPolicies } from './network-policy.ts';
import type { Known, Lookup, Rules } from './rules.ts';
import { type Backends, gatherBackends } from './service.ts';
import { checkTlsSecrets } from './tls-secret.ts';

export const isOwnClass = (one: IngressClass) => isBuiltInClass(one);

interface Related extends Backends {
  classes: readonly IngressClass[] | undefined;
  badSecret: Explanation | undefined;
  policy: Finding | undefined;
  conflict: Event | undefined;
  /** Whether the Ingress is for the built-in controller. */
  isOwn: boolean;
  /** A pod to which the built-in controller has released port 80 or 443. */
  portUser: Pod | undefined;
}

function backendsOf({ spec }: Ingress) {
  return [
    spec.defaultBackend ?? [],
    (spec.rules ?? []).flatMap(({ http }) => http?.paths ?? []).map(({ backend }) => backend),
  ].flat();
}

const hasAddress = ({ status }: Ingress) => (status?.loadBalancer?.ingress ?? []).length > 0;

function isClassOf({ metadata, spec }: Ingress, one: IngressClass): boolean {
  const name = spec.ingressClassName ?? metadata.annotations?.['kubernetes.io/ingress.class'];
  return name === undefined
    ? one.metadata.annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true'
    : nameOf(one) === name;
}

async function checkSecrets({ metadata, spec }: Ingress, look: Lookup): Promise<Explanation | undefined> {
  const problems = (spec.tls ?? []).map(({ secretName: name, hosts = [] }) =>
    checkTlsSecrets(
      `Ingress ${metadata.name}`,
      name ? [{ namespace: metadata.namespace, name }] : [],
      hosts,
      look,
    ),
  );
  return (await Promise.all(problems)).find(Boolean);
}

/** Returns an event about a conflict with another Ingress, unless one of them has been changed since. */
async function findConflict(ingress: Ingress, look: Lookup): Promise<Event | undefined> {
  for (const event of look.events.filter(({ reason }) => reason === 'RuleConflict')) {
    const [, namespace, name = ''] = /^Ingress (\S+)\/(\S+)/.exec(event.message ?? '') ?? [];
    const other = await look.in(namespace).get<Ingress>(INGRESSES, name);
    const isCurrentFor = (object: Ingress) => currentWarnings({ events: [event], object }).length > 0;
    // An Ingress that was recreated is now the newer one.
    const isOlder = (other?.metadata.creationTimestamp ?? '') <= (ingress.metadata.creationTimestamp ?? '');
    if (other !== undefined && isOlder && isCurrentFor(other) && isCurrentFor(ingress)) return event;
  }
  return undefined;
}

export const ingressRules: Rules<Ingress, Related> = {
  async gather(ingress, look) {
    const { namespace } = ingress.metadata;
    const services = backendsOf(ingress)
      .flatMap(({ service }) => service ?? [])
      .map(({ name, port }) => ({ namespace, name, port: port?.name || port?.number }));
    const classes = await look.optional(look.cluster.list<IngressClass>(INGRESS_CLASSES));
    const isOwn = classes?.some((one) => isClassOf(ingress, one) && isOwnClass(one)) === true;
    const hasRival = classes?.some((one) => !isOwnClass(one)) === true;
    const needsPods = hasRival && (isOwn || !hasAddress(ingress));
    const pods = needsPods ? await look.optional(look.cluster.list<Pod>(PODS)) : [];
    return {
      isOwn,
      portUser: pods?.find((pod) => webPortsOf(pod).length > 0),
      badSecret: await look.optional(checkSecrets(ingress, look)),
      classes,
      conflict: await look.optional(findConflict(ingress, look)),
      policy: await look.optional(checkBackendPolicies(services, isOwn, look)),
      ...(await gatherBackends(services, look)),
    };
  },
  explain(facts, service) {
    const { object: ingress, brokenBackend = service, badSecret, policy, isOwn, portUser } = facts;
    if (brokenBackend !== undefined) return through(`${title(facts)} cannot reach a backend.`, brokenBackend);
    if (badSecret !== undefined) return badSecret;
    const noClass = whyNoClass(facts);
    if (noClass !== undefined) return noClass;
    // The lab's ingress controller reports each unsupported annotation only once. The event's message begins with the annotation's name.
    const warning =
      facts.events.find(
        ({ reason, message = '' }) =>
          reason === 'UnsupportedAnnotation' &&
          (message.split(' ')[0] ?? '') in (ingress.metadata.annotations ?? {}),
      ) ??
      facts.conflict ??
      currentWarnings(facts).find(
        ({ reason = '' }) =>
          !['MissingClass', 'UnsupportedAnnotation', 'RuleConflict', ADDON_YIELDED].includes(reason),
      );
    if (warning !== undefined)
      return because(
        'warning',
        `The ingress controller reports a problem with ${title(facts)}.`,
        [eventText(warning)],
        'Change or remove the setting that the event names.',
      );
    // With several other classes, the pod may belong to the controller of any of them.
    const hasOneRival = facts.classes?.filter((one) => !isOwnClass(one)).length === 1;
    const isAtHostPort = !isOwn && hasOneRival && portUser !== undefined && isPodReady(portUser);
    if (!hasAddress(ingress) && !isAtHostPort)
      return because(
        'controller',
        `No ingress controller has given ${title(facts)} an address.`,
        [],
        waitThen('check that the controller of its class is running.'),
      );
    if (isProblem(policy)) return through(`${title(facts)} cannot reach a backend.`, policy);
    if (isOwn && portUser !== undefined)
      return because(
        'class',
        `${title(facts)} responds only at its own address, because another controller gets the requests to the nodes and to localhost.`,
        [
          `pod ${portUser.metadata.namespace}/${nameOf(portUser)} uses host port ${webPortsOf(portUser).join(' and ')}`,
        ],
        "Use the other controller's IngressClass, or reach this Ingress with `kubelab open`.",
      );
    const examined =
      'its class, address, events, backend Services and their NetworkPolicies, and its certificates; no request was sent';
    if (hasEnforcerNote(policy)) return unknown(policy.summary, examined);
    if (policy !== undefined)
      return unknown(
        `${title(facts)} has a backend whose NetworkPolicies admit only some clients. Check that its controller is among them.`,
        examined,
      );
    if (backendsOf(ingress).length === 0)
      return unknown(`${title(facts)} has no backend to examine.`, examined);
    if (backendsOf(ingress).some(({ resource }) => resource !== undefined))
      return unknown(`${title(facts)} has a resource backend, which was not examined.`, examined);
    if (isAtHostPort)
      return unknown(
        `${title(facts)} has no address. That is usual if its controller is pod ${nameOf(portUser)}, which uses a host port.`,
        examined,
      );
    return healthy(`${title(facts)} is healthy: it has an address, and its backends are ready.`, examined);
  },
};

function whyNoClass(facts: Known<Ingress, Related>): Explanation | undefined {
  const {
    object: { metadata, spec },
    classes,
  } = facts;
  const name = spec.ingressClassName ?? metadata.annotations?.['kubernetes.io/ingress.class'];
  // Some ingress controllers also serve an Ingress that has no IngressClass.
  if (
    classes === undefined ||
    classes.some((one) => isClassOf(facts.object, one)) ||
    (hasAddress(facts.object) && spec.ingressClassName === undefined)
  )
    return undefined;
  const answer =
    name === undefined
      ? `${title(facts)} has no class, and there is no default IngressClass.`
      : `${title(facts)} names IngressClass ${name}, which does not exist.`;
  const next =
    classes[0] === undefined
      ? 'Install an ingress controller. Labs with hollow nodes and kind clusters do not include one.'
      : classes.length > 1
        ? 'Use a class that exists. The class decides which controller serves the Ingress, and who can reach it.'
        : advise`Use the only class that exists with
          ${change('set-class', patch(facts, { spec: { ingressClassName: nameOf(classes[0]) } }))}.`;
  return because('class', answer, [`ingress classes: ${some(classes.map(nameOf)) || 'none'}`], next);
}
