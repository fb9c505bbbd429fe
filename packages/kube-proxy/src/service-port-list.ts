import { EndpointSlice, objectKey, Service } from '@kubelab/api';
import { proxiedServiceOf, type ServicePort } from '@kubelab/api/service-ports';
import type { DeepReadonly, Informer, InformerFactory } from '@kubelab/client';

const BY_SERVICE = 'proxied-service';
/** If more Services than this have changed, computing the whole list is cheaper than editing it. */
const EDITS_MAX = 50;

/** Computes the ports of the given Services, sorted by id. */
type PortsOf = (
  services: readonly DeepReadonly<Service>[],
  slices: readonly DeepReadonly<EndpointSlice>[],
) => ServicePort[];

/** The ports of all Services. Only those of the Services that have changed are computed again. */
export class ServicePortList {
  readonly #services: Informer<Service>;
  readonly #slices: Informer<EndpointSlice>;
  readonly #changed = new Set<string>();
  #ports: readonly ServicePort[] | undefined;

  constructor(informers: InformerFactory) {
    this.#services = informers.of(Service);
    this.#slices = informers.of(EndpointSlice);
    this.#slices.addIndex(BY_SERVICE, (slice) => [serviceKeyOf(slice)]);
    const noting = <T>(keyOf: (object: T) => string) => {
      const note = (...versions: T[]) => {
        for (const version of versions) this.#changed.add(keyOf(version));
      };
      return { onAdd: (object: T) => note(object), onUpdate: note, onDelete: note };
    };
    this.#services.addHandler(noting<DeepReadonly<Service>>(objectKey));
    this.#slices.addHandler(noting(serviceKeyOf));
  }

  /** Call this when `portsOf` may give other results for unchanged Services. */
  invalidate(): void {
    this.#ports = undefined;
  }

  slicesOf(service: DeepReadonly<Service>): DeepReadonly<EndpointSlice>[] {
    return this.#slices.byIndex(BY_SERVICE, objectKey(service));
  }

  current(portsOf: PortsOf): readonly ServicePort[] {
    if (this.#ports === undefined || this.#changed.size > EDITS_MAX)
      this.#ports = portsOf(this.#services.list(), this.#slices.list());
    else
      for (const key of this.#changed) {
        const service = this.#services.get(key);
        const own = service === undefined ? [] : portsOf([service], this.slicesOf(service));
        this.#ports = replacing(this.#ports, key, own);
      }
    this.#changed.clear();
    return this.#ports;
  }
}

function serviceKeyOf(slice: DeepReadonly<EndpointSlice>): string {
  return `${slice.metadata.namespace}/${proxiedServiceOf(slice)}`;
}

/** A Service's ports are adjacent, because their ids begin with `key:`. The character after `:` is `;`. */
function replacing(ports: readonly ServicePort[], key: string, own: readonly ServicePort[]): ServicePort[] {
  const from = indexOf(ports, `${key}:`);
  return ports.toSpliced(from, indexOf(ports, `${key};`) - from, ...own);
}

/** Returns the index of the first port whose id is not less than `id`. */
function indexOf(ports: readonly ServicePort[], id: string): number {
  let [low, high] = [0, ports.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((ports[middle]?.id ?? '') < id) low = middle + 1;
    else high = middle;
  }
  return low;
}
