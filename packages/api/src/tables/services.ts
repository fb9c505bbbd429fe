/** Tables for services and their endpoints. */
import type {
  EndpointSlice,
  Ingress,
  IngressClass,
  IPAddress,
  NetworkPolicy,
  ServiceCIDR,
} from '../generated/types.ts';
import { ageOf } from '../kinds/shared/age.ts';
import { balancerAddresses } from '../kinds/shared/load-balancer.ts';
import { columns, NONE, shortened, type TablePrinter, UNSET } from '../kinds/shared/table.ts';
import { formatLabelSelector } from '../selectors/labels.ts';

export const endpointSlicePrinter: TablePrinter<EndpointSlice> = {
  columns: columns('Name', 'AddressType', 'Ports', 'Endpoints', 'Age'),
  cells: ({ metadata, addressType, ports, endpoints }, nowMs) => [
    metadata.name,
    addressType,
    shortened(
      (ports ?? []).map(({ name, port }) => String(port ?? (name || '*'))),
      UNSET,
    ),
    shortened(
      (endpoints ?? []).flatMap(({ addresses }) => addresses),
      UNSET,
    ),
    ageOf(metadata.creationTimestamp, nowMs),
  ],
};

export const ingressPrinter: TablePrinter<Ingress> = {
  columns: columns('Name', 'Class', 'Hosts', 'Address', 'Ports', 'Age'),
  cells: ({ metadata, spec, status }, nowMs) => {
    const hosts = (spec?.rules ?? []).map(({ host }) => host).filter((host): host is string => Boolean(host));
    return [
      metadata.name,
      spec?.ingressClassName ?? NONE,
      hosts.length > 0 ? shortened(hosts, '') : '*',
      balancerAddresses(status).join(','),
      (spec?.tls ?? []).length > 0 ? '80, 443' : '80',
      ageOf(metadata.creationTimestamp, nowMs),
    ];
  },
};

const IS_DEFAULT_CLASS = 'ingressclass.kubernetes.io/is-default-class';

export const ingressClassPrinter: TablePrinter<IngressClass> = {
  columns: columns('Name', 'Controller', 'Parameters', 'Age'),
  cells: ({ metadata, spec }, nowMs) => {
    const parameters = spec?.parameters;
    const kind = [parameters?.kind, parameters?.apiGroup].filter(Boolean).join('.');
    const isDefault = metadata.annotations?.[IS_DEFAULT_CLASS] === 'true';
    return [
      isDefault ? `${metadata.name} (default)` : metadata.name,
      spec?.controller ?? '',
      parameters === undefined ? NONE : `${kind}/${parameters.name}`,
      ageOf(metadata.creationTimestamp, nowMs),
    ];
  },
};

export const networkPolicyPrinter: TablePrinter<NetworkPolicy> = {
  columns: columns('Name', 'Pod-Selector', 'Age'),
  cells: ({ metadata, spec }, nowMs) => [
    metadata.name,
    formatLabelSelector(spec?.podSelector ?? {}),
    ageOf(metadata.creationTimestamp, nowMs),
  ],
};

export const serviceCidrPrinter: TablePrinter<ServiceCIDR> = {
  columns: columns('Name', 'CIDRs', 'Age'),
  cells: ({ metadata, spec }, nowMs) => [
    metadata.name,
    (spec?.cidrs ?? []).join(','),
    ageOf(metadata.creationTimestamp, nowMs),
  ],
};

export const ipAddressPrinter: TablePrinter<IPAddress> = {
  columns: columns('Name', 'ParentRef', 'Age'),
  cells: ({ metadata, spec }, nowMs) => {
    const parent = spec?.parentRef;
    const words = [parent?.resource, parent?.group].filter(Boolean).join('.');
    const path = [words, parent?.namespace, parent?.name].filter(Boolean).join('/');
    return [metadata.name, path || NONE, ageOf(metadata.creationTimestamp, nowMs)];
  },
};
