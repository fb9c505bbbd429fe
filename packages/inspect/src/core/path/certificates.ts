/** Checks the certificate that an Ingress or a Gateway presents for an HTTPS request. */
import type { Ingress } from '@kubelab/api';
import { nameOf } from '../why/facts.ts';
import { type Gateway, GATEWAYS } from '../why/gateway-api.ts';
import { Question } from '../why/gather.ts';
import { INGRESSES, type Kind, pathOf, SECRETS } from '../why/kinds.ts';
import { checkTlsSecrets, covers } from '../why/tls-secret.ts';
import type { Trip } from './cluster.ts';
import { failed, type Step } from './steps.ts';

/** Returns a failed step if each Ingress and listener for the host has a bad certificate. */
export async function checkCertificates({ read, url, nowMs }: Trip): Promise<Step[]> {
  if (url.protocol !== 'https:') return [];
  const list = async <T>(kind: Kind) =>
    (await read<{ items: T[] | null }>(pathOf(kind, undefined)))?.items ?? [];
  const host = url.hostname;
  const ofIngresses = (await list<Ingress>(INGRESSES)).flatMap(({ metadata: { namespace, name }, spec }) =>
    (spec.tls ?? []).flatMap(({ hosts = [], secretName }) =>
      secretName && hosts.some((each) => covers(each, host))
        ? { user: `Ingress ${name}`, secrets: [{ namespace, name: secretName }] }
        : [],
    ),
  );
  const ofGateways = (await list<Gateway>(GATEWAYS)).flatMap((gateway) =>
    gateway.spec.listeners
      .filter(({ hostname = host, tls }) => tls !== undefined && covers(hostname, host))
      .map(({ tls }) => ({
        user: `Gateway ${nameOf(gateway)}`,
        secrets: (tls?.certificateRefs ?? []).map(({ namespace = gateway.metadata.namespace, name }) => ({
          namespace,
          name,
        })),
      })),
  );
  const look = new Question(read, nowMs, undefined).lookup({ ...SECRETS, namespace: undefined, name: '' });
  const faults = await Promise.all(
    [...ofIngresses, ...ofGateways].map(({ user, secrets }) => checkTlsSecrets(user, secrets, [host], look)),
  );
  const [first] = faults;
  if (first === undefined || faults.includes(undefined)) return [];
  return [
    failed('TLS', first.cause, [first.answer, ...first.evidence.map((line) => `(${line})`)].join(' '), first),
  ];
}
