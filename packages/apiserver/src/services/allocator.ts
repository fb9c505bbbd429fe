import { errors, type FieldError, invalid, type KubeObject, Service, type ServiceSpec } from '@kubelab/api';
import {
  allowsNodePorts,
  needsClusterIP,
  needsHealthCheck,
  needsNodePort,
  nodePortRangeError,
  type ServedResource,
  takenNodePortError,
  validateClusterIPs,
} from '@kubelab/api/server';
import type { Clock, Random } from '@kubelab/component-base';
import { formatIp, type IpFamily, parseIp } from '@kubelab/component-base/ip';
import { encodeForStore } from '../cache/entry.ts';
import type { Lookup } from '../objects/lookup.ts';
import type { ClaimTakenError, RelatedKeys } from '../objects/objects.ts';
import type { Allocator } from '../registry/allocator.ts';
import { addressOfKey, ipAddressKey, ipAddressObject } from './ip-addresses.ts';
import { settleFamilies } from './ip-families.ts';
import type { PortRange } from './port-range.ts';
import type { ServiceRanges } from './service-ranges.ts';

export const IP_KEYS = '/registry/ranges/serviceips/';
export const PORT_KEYS = '/registry/ranges/servicenodeports/';
const HEADLESS = 'None';

/** The name of the Service cache index that maps a claimed key to its Service. */
const BY_CLAIM = 'claim';

interface AllocatorDeps {
  readonly ips: ServiceRanges;
  readonly ports: PortRange;
  readonly clock: Clock;
  readonly random: Random;
  readonly lookup: Lookup;
}

/**
 * Allocates cluster IPs and node ports.
 * Invariants
 *   SVC-1  an address or port belongs to one Service: its key in the store is created and removed in the
 *          Service's own transaction
 */
export class ServiceAllocator implements Allocator {
  readonly #deps: AllocatorDeps;

  /**
   * The allocator must be created before the caches are loaded, because this constructor adds an index to the
   * Service cache.
   */
  constructor(deps: AllocatorDeps) {
    this.#deps = deps;
    deps.lookup.cache(Service).addIndex(BY_CLAIM, (object) => [...claimsOf((object as Service).spec)]);
  }

  handles(resource: ServedResource): boolean {
    return resource.group === '' && resource.resource === 'services';
  }

  allocate(object: KubeObject, old: KubeObject | undefined, avoid: ReadonlySet<string>): RelatedKeys {
    const service = object as Service;
    const before = old === undefined ? new Set<string>() : claimsOf((old as Service).spec);
    this.#giveAddresses(service, old as Service | undefined, before, avoid);
    this.#givePorts(service, old === undefined, before, avoid);
    const after = claimsOf(service.spec);
    const value = claimValue(service);
    const taken = [...after].filter((key) => !before.has(key));
    return {
      claim: [
        ...taken.map((key) => ({ key, value })),
        // The IPAddress object is stored in the transaction that assigns the address to the Service.
        ...addressesIn(taken).map((address) => ({
          key: ipAddressKey(address),
          value: encodeForStore(ipAddressObject(service, address, this.#deps)),
        })),
      ],
      release: withIpAddresses([...before].filter((key) => !after.has(key))),
    };
  }

  release(object: KubeObject): RelatedKeys {
    return { claim: [], release: withIpAddresses([...claimsOf((object as Service).spec)]) };
  }

  refusal(object: KubeObject, { key }: ClaimTakenError): Error | undefined {
    const { spec, metadata } = object as Service;
    const address = addressOfKey(key) ?? addressesIn([key])[0];
    if (address !== undefined) {
      if (spec === undefined || !addressesIn([...claimsOf(spec)]).includes(address)) return undefined;
      const detail = `failed to allocate IP ${address}: provided IP is already allocated`;
      return this.#invalid(metadata.name, invalid('spec.clusterIPs', [address], detail));
    }
    const taken = takenNodePortError(spec, Number(key.slice(PORT_KEYS.length)));
    return taken && this.#invalid(metadata.name, taken);
  }

  #giveAddresses(
    service: Service,
    old: Service | undefined,
    before: ReadonlySet<string>,
    avoid: ReadonlySet<string>,
  ): void {
    const { spec, metadata } = service;
    if (!needsClusterIP(spec)) return;
    const problems = [...validateClusterIPs(spec, old?.spec)];
    if (problems.length === 0) problems.push(...settleFamilies(service, old, this.#deps.ips.families));
    if (problems.length > 0) throw errors.invalid(Service, metadata.name, problems);
    if (spec.clusterIP === HEADLESS) {
      spec.clusterIPs = [HEADLESS];
      return;
    }
    const asked = spec.clusterIPs ?? (spec.clusterIP ? [spec.clusterIP] : []);
    const addresses = (spec.ipFamilies as IpFamily[]).map((family, index) => {
      const address = asked[index];
      if (!address) return this.#pickAddress(metadata.name, family, avoid);
      if (!before.has(ipKey(address)) && !this.#deps.ips.contains(address))
        throw this.#outOfRange(metadata.name, asked, address);
      return address;
    });
    spec.clusterIPs = addresses;
    spec.clusterIP = addresses[0];
  }

  #pickAddress(name: string, family: IpFamily, avoid: ReadonlySet<string>): string {
    const address = this.#deps.ips.pick(
      family,
      // Also skip addresses that are already known to have an IPAddress object, because a user may have
      // created one manually.
      (candidate) => this.#isTaken(ipKey(candidate), avoid) || avoid.has(ipAddressKey(candidate)),
      this.#deps.random,
    );
    if (address === undefined)
      throw errors.internalError(`failed to allocate a serviceIP for Service "${name}": range is full`);
    return address;
  }

  #outOfRange(name: string, asked: readonly string[], address: string): Error {
    const detail = `failed to allocate IP ${address}: the provided network does not match the current range`;
    return this.#invalid(name, invalid('spec.clusterIPs', asked, detail));
  }

  #givePorts(
    service: Service,
    isNew: boolean,
    before: ReadonlySet<string>,
    avoid: ReadonlySet<string>,
  ): void {
    const { spec, metadata } = service;
    const ports = allowsNodePorts(spec) ? (spec.ports ?? []) : [];
    for (const [index, port] of ports.entries()) {
      if (!port.nodePort && needsNodePort(spec)) {
        // In a new Service, all protocols of a port number share one node port. A port that is added later
        // gets its own.
        const twin = isNew ? ports.find((other) => other.port === port.port && other.nodePort) : undefined;
        port.nodePort = twin?.nodePort ?? this.#pickPort(spec, avoid);
      }
      if (port.nodePort)
        this.#checkPort(metadata.name, `spec.ports[${index}].nodePort`, port.nodePort, before);
    }
    if (!needsHealthCheck(spec)) return;
    spec.healthCheckNodePort ||= this.#pickPort(spec, avoid);
    this.#checkPort(metadata.name, 'spec.healthCheckNodePort', spec.healthCheckNodePort, before);
  }

  #pickPort(spec: ServiceSpec, avoid: ReadonlySet<string>): number {
    const own = claimsOf(spec);
    const port = this.#deps.ports.pick(
      (candidate) => own.has(PORT_KEYS + candidate) || this.#isTaken(PORT_KEYS + candidate, avoid),
      this.#deps.random,
    );
    if (port === undefined) throw errors.internalError('failed to allocate a nodePort: range is full');
    return port;
  }

  #checkPort(name: string, field: string, port: number, before: ReadonlySet<string>): void {
    const error = nodePortRangeError(field, port, this.#deps.ports);
    if (error !== undefined && !before.has(PORT_KEYS + port)) throw this.#invalid(name, error);
  }

  #isTaken(key: string, avoid: ReadonlySet<string>): boolean {
    return avoid.has(key) || this.#deps.lookup.cache(Service).byIndex(BY_CLAIM, key).length > 0;
  }

  #invalid(name: string, error: FieldError): Error {
    return errors.invalid(Service, name, [error]);
  }
}

/** Returns the etcd keys that reserve a Service's cluster IPs and node ports. */
export function claimsOf(spec: ServiceSpec): Set<string> {
  const keys = new Set<string>();
  const addresses = [spec.clusterIP, ...(spec.clusterIPs ?? [])];
  for (const address of addresses) if (address && address !== HEADLESS) keys.add(ipKey(address));
  for (const { nodePort } of spec.ports ?? []) if (nodePort) keys.add(PORT_KEYS + nodePort);
  if (spec.healthCheckNodePort) keys.add(PORT_KEYS + spec.healthCheckNodePort);
  return keys;
}

export function claimValue({ metadata: { namespace, name, uid } }: Service): Buffer {
  return Buffer.from(JSON.stringify({ service: `${namespace}/${name}`, uid }));
}

/**
 * Returns the etcd key for an IP address. The address is normalized, so all of its notations map to the same
 * key.
 */
function ipKey(address: string): string {
  const ip = parseIp(address);
  return IP_KEYS + (ip === undefined ? address : formatIp(ip));
}

function addressesIn(keys: readonly string[]): string[] {
  return keys.filter((key) => key.startsWith(IP_KEYS)).map((key) => key.slice(IP_KEYS.length));
}

function withIpAddresses(keys: readonly string[]): string[] {
  return [...keys, ...addressesIn(keys).map(ipAddressKey)];
}
