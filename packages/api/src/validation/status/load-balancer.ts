/** The addresses at which a load balancer serves a Service or an Ingress. */
import { forbidden, notSupported, required } from '../../field-errors.ts';
import type { Ingress, Service } from '../../generated/types.ts';
import { ipAddress } from '../../kinds/shared/addresses.ts';
import type { Errors } from '../../kinds/shared/checks.ts';
import { reportedAddresses, validateHostname } from '../../kinds/shared/load-balancer.ts';

const IP_MODES = ['Proxy', 'VIP'];

export function* validateServiceStatus({ spec, status }: Service, old: Service): Errors {
  const list = status?.loadBalancer?.ingress ?? [];
  if (spec.type !== 'LoadBalancer' && list.length > 0) {
    yield forbidden('status.loadBalancer.ingress', "may only be used when `spec.type` is 'LoadBalancer'");
    return;
  }
  const known = reportedAddresses(old);
  for (const [index, { ip, ipMode, hostname }] of list.entries()) {
    const at = `status.loadBalancer.ingress[${index}]`;
    if (ip) yield* ipAddress(`${at}.ip`, ip, known);
    if (ipMode === undefined) {
      if (ip) yield required(`${at}.ipMode`, 'must be specified when `ip` is set');
    } else if (!ip) yield forbidden(`${at}.ipMode`, 'may not be specified when `ip` is not set');
    else if (!IP_MODES.includes(ipMode)) yield notSupported(`${at}.ipMode`, ipMode, IP_MODES);
    yield* validateHostname(hostname, `${at}.hostname`);
  }
}

export function* validateIngressStatus({ status }: Ingress, old: Ingress): Errors {
  const known = reportedAddresses(old);
  for (const [index, { ip, hostname }] of (status?.loadBalancer?.ingress ?? []).entries()) {
    const at = `status.loadBalancer.ingress[${index}]`;
    if (ip) yield* ipAddress(`${at}.ip`, ip, known);
    yield* validateHostname(hostname, `${at}.hostname`);
  }
}
