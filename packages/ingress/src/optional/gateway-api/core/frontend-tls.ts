/** Client certificate validation according to a Gateway's `spec.tls`. */
import { isGranted } from '@kubelab/api/gateway-rules';
import type { DeepReadonly } from '@kubelab/client';
import { authoritiesIn, type GatewaySources } from './sources.ts';
import {
  type Condition,
  condition,
  type Gateway,
  isPassthrough,
  type Listener,
  notAccepted,
  unresolved,
} from './types.ts';

const INSECURE_MODE = 'AllowInsecureFallback';

export interface ClientCheck {
  /**
   * A client's certificate must be issued by one of these CAs. If undefined, no client certificate is
   * required.
   */
  readonly authorities?: string | undefined;
  /** If set, the listener must not serve traffic, and this is its `Accepted` condition. */
  readonly refusal?: Condition | undefined;
  /** The listener's `ResolvedRefs` condition, if a reference is invalid. */
  readonly failure?: Condition | undefined;
}

/**
 * GATEWAY-3: a listener that requires client certificates rejects clients without one. If it cannot verify
 * certificates, it rejects all clients.
 */
export function clientCheckOf(
  { metadata, spec }: DeepReadonly<Gateway>,
  listener: DeepReadonly<Listener>,
  sources: GatewaySources,
): ClientCheck {
  if ((listener.protocol !== 'HTTPS' && listener.protocol !== 'TLS') || isPassthrough(listener)) return {};
  if (listener.tls?.frontendValidation !== undefined)
    return {
      refusal: notAccepted(
        'UnsupportedValue',
        "Client certificates can only be configured in the Gateway's tls.frontend",
      ),
    };
  const frontend = spec.tls?.frontend;
  const { validation } =
    frontend?.perPort?.find(({ port }) => port === listener.port)?.tls ?? frontend?.default ?? {};
  if (validation === undefined) return {};
  const isDemanded = validation.mode !== INSECURE_MODE;
  if (isDemanded && listener.protocol === 'TLS')
    return {
      refusal: notAccepted('UnsupportedValue', 'Only HTTPS listeners can verify client certificates'),
    };

  const own = metadata.namespace ?? '';
  const authorities: string[] = [];
  let failure: Condition | undefined;
  const fail = (reason: string, message: string) => (failure ??= unresolved(reason, message));
  for (const { group = '', kind = '', name, namespace = own } of validation.caCertificateRefs ?? []) {
    const text = authoritiesIn(sources, `${namespace}/${name}`);
    if (group !== '' || kind !== 'ConfigMap')
      fail('InvalidCACertificateKind', `${kind} "${name}" is not a ConfigMap`);
    else if (
      !isGranted(sources.grants, { kind: 'Gateway', namespace: own }, { group, kind, namespace, name })
    )
      fail(
        'RefNotPermitted',
        `No ReferenceGrant in "${namespace}" lets Gateways in "${own}" use ConfigMap "${name}"`,
      );
    else if (text === undefined)
      fail(
        'InvalidCACertificateRef',
        `ConfigMap ${namespace}/${name} does not exist or has no certificate in ca.crt`,
      );
    else authorities.push(text);
  }
  if (authorities.length === 0)
    return {
      failure,
      refusal: notAccepted('NoValidCACertificate', 'There is no valid CA certificate to verify clients with'),
    };
  return { failure, authorities: isDemanded ? authorities.join('\n') : undefined };
}

/** Returns the status conditions that result from a Gateway's `spec.tls`. */
export function tlsConditions({ spec: { tls } }: DeepReadonly<Gateway>): Condition[] {
  const settings = [tls?.frontend?.default, ...(tls?.frontend?.perPort ?? []).map((each) => each.tls)];
  const conditions: Condition[] = [];
  if (settings.some((each) => each?.validation?.mode === INSECURE_MODE))
    conditions.push(
      condition(
        'InsecureFrontendValidationMode',
        true,
        'ConfigurationChanged',
        'Clients without a valid certificate are served',
      ),
    );
  if (tls?.backend?.clientCertificateRef !== undefined)
    conditions.push(
      unresolved('InvalidClientCertificateRef', 'Client certificates for backends are not supported'),
    );
  return conditions;
}
