/** Explains why an Ingress does not route requests. */
import type { ConfigMap, Ingress, IngressClass, Pod, Secret, Service } from '@kubelab/api';
import { ADDON_YIELDED, isBuiltInClass, webPortsOf } from '@kubelab/api/addons';
import { isPodReady } from '@kubelab/api/pods';
import {
  authServerOf,
  backendPortOf,
  classesServing,
  classNameOf,
  conflictNotice,
  conflictsAmong,
  isOurs,
  type Notice,
  noticesOf,
  referenceNotices,
  referencesOf,
} from '@kubelab/api/ingress';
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
  said,
  some,
  through,
  title,
  unknown,
  waitThen,
} from './facts.ts';
import { CONFIG_MAPS, INGRESS_CLASSES, INGRESSES, type Kind, PODS, SECRETS, SERVICES } from './kinds.ts';
import { checkBackendPolicies } from './network-policy.ts';
import type { Backend, Known, Lookup, Rules } from './rules.ts';
import { type Backends, gatherBackends } from './service.ts';
import { checkTlsSecrets } from './tls-secret.ts';

interface Related extends Backends {
  classes: readonly IngressClass[] | undefined;
  badSecret: Explanation | undefined;
  policy: Finding | undefined;
  notices: readonly Notice[];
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

/**
 * Returns what the built-in controller reports. Its events cannot be used, because they outlive a fix and
 * expire.
 */
async function findNotices(ingress: Ingress, classes: readonly IngressClass[], look: Lookup) {
  const hosts = new Set(hostsOf(ingress));
  const rivals = (await look.optional(look.cluster.list<Ingress>(INGRESSES)))?.filter(
    (other) => hostsOf(other).some((host) => hosts.has(host)) && isOurs(other, classes),
  );
  const conflicts = conflictsAmong(rivals ?? []).filter(
    (each) => each.ingress.metadata.uid === ingress.metadata.uid,
  );
  const references = (await look.optional(checkReferences(ingress, look))) ?? [];
  return [...noticesOf(ingress), ...conflicts.map(conflictNotice), ...references];
}

async function checkReferences(ingress: Ingress, look: Lookup): Promise<Notice[]> {
  // A recording has no Secret data.
  if (!look.isLive) return [];
  const get = <T>(kind: Kind, key: string | undefined) => {
    const [namespace, name] = key?.split('/') ?? [];
    return name ? look.in(namespace).get<T>(kind, name) : undefined;
  };
  const keys = referencesOf(ingress);
  const [secret, configMap] = [
    await get<Secret>(SECRETS, keys.secret),
    await get<ConfigMap>(CONFIG_MAPS, keys.configMap),
  ];
  return referenceNotices(ingress, { secret: () => secret, configMap: () => configMap });
}

/** Returns the Services that the requests go to, including that of `auth-url`. */
async function servicesOf(ingress: Ingress, look: Lookup): Promise<Backend[]> {
  const { namespace, annotations = {} } = ingress.metadata;
  const named = backendsOf(ingress).flatMap(({ service }) => service ?? []);
  const services = named.map(async ({ name, port }) => {
    const service = await look.get<Service>(SERVICES, name);
    return { namespace, name, port: backendPortOf(ingress, service, port?.name || port?.number) };
  });

  const auth = authServerOf(annotations);
  const [, name, within] = /^([^.]+)\.([^.]+)\.svc(\.|$)/.exec(auth?.host ?? '') ?? [];
  return [...(await Promise.all(services)), ...(name ? [{ namespace: within, name, port: auth?.port }] : [])];
}

function hostsOf({ spec }: Ingress): string[] {
  return [...(spec.rules ?? []).map(({ host = '' }) => host), ...(spec.defaultBackend ? [''] : [])];
}

export const ingressRules: Rules<Ingress, Related> = {
  async gather(ingress, look) {
    const services = await servicesOf(ingress, look);
    const classes = await look.optional(look.cluster.list<IngressClass>(INGRESS_CLASSES));
    const isOwn = isOurs(ingress, classes ?? []);
    const hasRival = classes?.some((one) => !isBuiltInClass(one)) === true;
    const needsPods = hasRival && (isOwn || !hasAddress(ingress));
    const pods = needsPods ? await look.optional(look.cluster.list<Pod>(PODS)) : [];
    return {
      isOwn,
      portUser: pods?.find((pod) => webPortsOf(pod).length > 0),
      badSecret: await look.optional(checkSecrets(ingress, look)),
      classes,
      notices: isOwn ? await findNotices(ingress, classes ?? [], look) : [],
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
    const { notices = [] } = facts;
    const fault = notices.find(({ isHarmless }) => isHarmless !== true);
    const warning = currentWarnings(facts).find(({ reason = '' }) =>
      isOwn === true
        ? reason === 'AddressNotAssigned' && !hasAddress(ingress)
        : !/^(Missing(Class|Secret|ConfigMap)|Unsupported\w+|RuleConflict|NotPortable|Rejected)$/.test(
            reason,
          ) && reason !== ADDON_YIELDED,
    );
    if (fault !== undefined || warning !== undefined)
      return because(
        'warning',
        `The ingress controller reports a problem with ${title(facts)}.`,
        [fault === undefined ? eventText(warning) : said(fault.reason, fault.message)],
        'Change or remove the setting that the message names.',
      );
    // With several other classes, the pod may belong to the controller of any of them.
    const hasOneRival = facts.classes?.filter((one) => !isBuiltInClass(one)).length === 1;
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
    const notes = notices.map(({ message }): Explanation => {
      const next = 'Change or remove that setting, or install the ingress controller that it is meant for.';
      return { ...because('warning', `${title(facts)}: ${message}.`, [], next), weight: 'note' };
    });
    const summary = `${title(facts)} is healthy: it has an address, and its backends are ready.`;
    return { ...healthy(summary, examined), notes };
  },
};

function whyNoClass(facts: Known<Ingress, Related>): Explanation | undefined {
  const { classes } = facts;
  const name = classNameOf(facts.object);
  // Some ingress controllers also serve an Ingress that has no IngressClass.
  if (
    classes === undefined ||
    classesServing(facts.object, classes).length > 0 ||
    (hasAddress(facts.object) && facts.object.spec.ingressClassName === undefined)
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
