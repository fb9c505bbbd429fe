/** Why an Ingress does not route requests. */
import type { Ingress, IngressClass } from '@kubelab/api';
import {
  because,
  currentWarnings,
  type Explanation,
  eventText,
  healthy,
  kubectl,
  nameOf,
  patch,
  some,
  through,
  title,
  unknown,
} from './facts.ts';
import { INGRESS_CLASSES, SECRETS } from './kinds.ts';
import type { Known, Rules } from './rules.ts';
import { type Backends, gatherBackends } from './service.ts';

interface Related extends Backends {
  classes: readonly IngressClass[] | undefined;
  /** A TLS Secret that is missing or incomplete. */
  badSecret: { readonly name: string; readonly exists: boolean } | undefined;
}

function backendsOf({ spec }: Ingress) {
  return [
    spec.defaultBackend ?? [],
    (spec.rules ?? []).flatMap(({ http }) => http?.paths ?? []).map(({ backend }) => backend),
  ].flat();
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
    return {
      badSecret: (await look.optional(Promise.all(secrets)))?.find(Boolean),
      classes: await look.optional(look.cluster.list<IngressClass>(INGRESS_CLASSES)),
      ...(await gatherBackends(
        services.map(({ name, port }) => ({ namespace, name, port: port?.name || port?.number })),
        look,
      )),
    };
  },
  explain(facts, service) {
    const { object: ingress, brokenBackend = service, badSecret } = facts;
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
    // The lab's controller reports an annotation once, and its message begins with the annotation's name.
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
        'Wait. If nothing changes, check that the controller of its class is running.',
      );
    const examined =
      'its class, address, backend Services, ports, TLS Secrets and events; no request was sent';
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
  const isServing = (one: IngressClass) =>
    name === undefined
      ? one.metadata.annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true'
      : nameOf(one) === name;
  // Some controllers serve Ingresses that name no IngressClass.
  if (classes === undefined || classes.some(isServing) || (hasAddress && spec.ingressClassName === undefined))
    return undefined;
  const answer =
    name === undefined
      ? `${title(facts)} has no class, and there is no default IngressClass.`
      : `${title(facts)} names IngressClass ${name}, which does not exist.`;
  const next =
    classes[0] === undefined
      ? 'Install an ingress controller. A lab with hollow nodes has none.'
      : `Use a class that exists, for example with ${patch(facts, { spec: { ingressClassName: nameOf(classes[0]) } })}.`;
  return because('class', answer, [`ingress classes: ${some(classes.map(nameOf)) || 'none'}`], next);
}
