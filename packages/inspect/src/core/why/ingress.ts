/** Explains why an Ingress does not route requests. */
import type { Ingress, IngressClass, Service } from '@kubelab/api';
import {
  type AnyObject,
  because,
  currentWarnings,
  eventText,
  type Explanation,
  type Finding,
  healthy,
  isProblem,
  kubectl,
  nameOf,
  patch,
  some,
  through,
  title,
  unknown,
  waitThen,
} from './facts.ts';
import { INGRESS_CLASSES, NAMESPACES, SECRETS, SERVICES } from './kinds.ts';
import { type Client, checkPolicies } from './network-policy.ts';
import type { Known, Lookup, Rules } from './rules.ts';
import { type Backends, gatherBackends } from './service.ts';

const OWN_CONTROLLER = 'kubelab.io/ingress';

interface Related extends Backends {
  classes: readonly IngressClass[] | undefined;
  /** A TLS Secret that is missing or incomplete. */
  badSecret: { readonly name: string; readonly exists: boolean } | undefined;
  policy: Finding | undefined;
}

function backendsOf({ spec }: Ingress) {
  return [
    spec.defaultBackend ?? [],
    (spec.rules ?? []).flatMap(({ http }) => http?.paths ?? []).map(({ backend }) => backend),
  ].flat();
}

function isClassOf({ metadata, spec }: Ingress, one: IngressClass): boolean {
  const name = spec.ingressClassName ?? metadata.annotations?.['kubernetes.io/ingress.class'];
  return name === undefined
    ? one.metadata.annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true'
    : nameOf(one) === name;
}

/**
 * Checks whether NetworkPolicies block the Ingress's backends. kubelab's ingress controller is treated as a pod in kube-system. For other
 * controllers, the client is unknown.
 */
async function checkBackendPolicies(ingress: Ingress, classes: readonly IngressClass[], look: Lookup) {
  const isOwn = classes.some((one) => isClassOf(ingress, one) && one.spec?.controller === OWN_CONTROLLER);
  const client: Client | undefined = isOwn
    ? {
        description: 'the ingress controller (k8s-app=kubelab-ingress in kube-system)',
        namespace: 'kube-system',
        namespaceLabels: (await look.cluster.get<AnyObject>(NAMESPACES, 'kube-system'))?.metadata.labels,
        labels: { 'k8s-app': 'kubelab-ingress' },
      }
    : undefined;
  const findings = [];
  for (const { name, port } of backendsOf(ingress).flatMap(({ service }) => service ?? [])) {
    const service = await look.get<Service>(SERVICES, name);
    const ports = service?.spec?.ports?.filter((each) =>
      port?.name ? each.name === port.name : each.port === port?.number,
    );
    findings.push(service && (await checkPolicies(service, ports ?? [], look, client)));
  }
  return findings.find(isProblem) ?? findings.find(Boolean);
}

export const ingressRules: Rules<Ingress, Related> = {
  async gather(ingress, look) {
    const { namespace } = ingress.metadata;
    const services = backendsOf(ingress).flatMap(({ service }) => service ?? []);
    const secrets = (ingress.spec.tls ?? [])
      .flatMap(({ secretName }) => secretName || [])
      .map(async (name) => {
        const secret = await look.get<{ data?: object }>(SECRETS, name);
        return ['tls.crt', 'tls.key'].every((key) => key in (secret?.data ?? {}))
          ? undefined
          : { name, exists: secret !== undefined };
      });
    const classes = await look.optional(look.cluster.list<IngressClass>(INGRESS_CLASSES));
    return {
      badSecret: (await look.optional(Promise.all(secrets)))?.find(Boolean),
      classes,
      policy: await look.optional(checkBackendPolicies(ingress, classes ?? [], look)),
      ...(await gatherBackends(
        services.map(({ name, port }) => ({ namespace, name, port: port?.name || port?.number })),
        look,
      )),
    };
  },
  explain(facts, service) {
    const { object: ingress, brokenBackend = service, badSecret, policy } = facts;
    if (brokenBackend !== undefined) return through(`${title(facts)} cannot reach a backend.`, brokenBackend);
    if (badSecret !== undefined) {
      const create = kubectl(
        facts,
        'create',
        'secret',
        'tls',
        badSecret.name,
        '--cert=CERT_FILE',
        '--key=KEY_FILE',
      );
      const state = badSecret.exists ? 'lacks tls.crt or tls.key' : 'does not exist';
      const answer = `${title(facts)} needs the TLS Secret ${badSecret.name}, which ${state}.`;
      return because(
        'secret',
        answer,
        [],
        badSecret.exists
          ? `Add the missing key with ${kubectl(facts, 'edit', 'secret', badSecret.name)}.`
          : `Create it with ${create}.`,
      );
    }
    const hasAddress = (ingress.status?.loadBalancer?.ingress ?? []).length > 0;
    const noClass = whyNoClass(facts, hasAddress);
    if (noClass !== undefined) return noClass;
    // The lab's ingress controller reports each unsupported annotation only once. The event's message begins with the annotation's name.
    const warning =
      facts.events.find(
        ({ reason, message = '' }) =>
          reason === 'UnsupportedAnnotation' &&
          (message.split(' ')[0] ?? '') in (ingress.metadata.annotations ?? {}),
      ) ??
      currentWarnings(facts).find(
        ({ reason }) => reason !== 'MissingClass' && reason !== 'UnsupportedAnnotation',
      );
    if (warning !== undefined)
      return because(
        'warning',
        `The ingress controller reports a problem with ${title(facts)}.`,
        [eventText(warning)],
        'Change or remove the setting that the event names.',
      );
    if (!hasAddress)
      return because(
        'controller',
        `No ingress controller has given ${title(facts)} an address.`,
        [],
        waitThen('check that the controller of its class is running.'),
      );
    if (isProblem(policy)) return through(`${title(facts)} cannot reach a backend.`, policy);
    const examined =
      'its class, address, events, backend Services and their NetworkPolicies, and that its TLS Secrets exist; no request was sent';
    if (policy !== undefined)
      return unknown(
        `${title(facts)} has a backend whose NetworkPolicies admit only some clients. Check that its controller is among them.`,
        examined,
      );
    if (backendsOf(ingress).length === 0)
      return unknown(`${title(facts)} has no backend to examine.`, examined);
    if (backendsOf(ingress).some(({ resource }) => resource !== undefined))
      return unknown(`${title(facts)} has a resource backend, which was not examined.`, examined);
    return healthy(`${title(facts)} is healthy: it has an address, and its backends are ready.`, examined);
  },
};

function whyNoClass(facts: Known<Ingress, Related>, hasAddress: boolean): Explanation | undefined {
  const {
    object: { metadata, spec },
    classes,
  } = facts;
  const name = spec.ingressClassName ?? metadata.annotations?.['kubernetes.io/ingress.class'];
  // Some ingress controllers also serve an Ingress that has no IngressClass.
  if (
    classes === undefined ||
    classes.some((one) => isClassOf(facts.object, one)) ||
    (hasAddress && spec.ingressClassName === undefined)
  )
    return undefined;
  const answer =
    name === undefined
      ? `${title(facts)} has no class, and there is no default IngressClass.`
      : `${title(facts)} names IngressClass ${name}, which does not exist.`;
  const next =
    classes[0] === undefined
      ? 'Install an ingress controller. Labs with hollow nodes and kind clusters do not include one.'
      : `Use a class that exists, for example with ${patch(facts, { spec: { ingressClassName: nameOf(classes[0]) } })}.`;
  return because('class', answer, [`ingress classes: ${some(classes.map(nameOf)) || 'none'}`], next);
}
