import { Ingress, IngressClass, objectKey } from '@kubelab/api';
import {
  byAge,
  classesServing,
  classNameOf,
  conflictNotice,
  conflictsAmong,
  isOurs,
  noticesOf,
  referenceNotices,
  referencesOf,
} from '@kubelab/api/ingress';
import type { DeepReadonly, Informer, InformerFactory } from '@kubelab/client';
import { contain, errorMessage, type Timer } from '@kubelab/component-base';
import { type Assignment, INGRESS_ADDRESS, isIpAddress } from './core/address-service.ts';
import { classAddressOf, compileRoutes } from './core/compile.ts';
import { isSame } from './core/is-same.ts';
import type { RouteTable } from './core/routes.ts';
import type { IngressDeps } from './deps.ts';
import { IngressEvents, missingClassNotice } from './ingress-events.ts';
import { OtherControllers } from './other-controllers.ts';

/**
 * The maximum random delay before a status write. The controller runs on every node, and the delay usually
 * lets just one of them write.
 */
const STATUS_DELAY_MS = 1000;

/** Maintains the table of Ingress routes. */
export class RoutesWatcher {
  readonly others: OtherControllers;
  readonly #deps: IngressDeps;
  readonly #informers: InformerFactory;
  readonly #ingresses: Informer<Ingress>;
  readonly #classes: Informer<IngressClass>;
  readonly #events: IngressEvents;
  readonly #onIngresses: (hasIngresses: boolean) => void;
  #table: RouteTable | undefined;
  #ours: readonly DeepReadonly<Ingress>[] = [];
  #timer: Timer | undefined;

  /** `onIngresses` is called when the Ingresses that this controller serves may have changed. */
  constructor(deps: IngressDeps, onIngresses: (hasIngresses: boolean) => void) {
    this.#deps = deps;
    this.#onIngresses = onIngresses;
    this.#informers = deps.createInformers();
    this.#ingresses = this.#informers.of(Ingress);
    this.#classes = this.#informers.of(IngressClass);
    this.#events = new IngressEvents(deps);
    this.others = new OtherControllers(deps, this.#events);
    this.others.addListener(() => {
      for (const ingress of this.#ours) this.#events.tell(Ingress, ingress, this.others.notices);
    });
    deps.backends.addListener(() => {
      this.#table = undefined;
      this.#publishSoon();
    });
    deps.addresses.addListener(() => this.#publishSoon());
    deps.signal.addEventListener('abort', () => this.#timer?.cancel());
    const changed = () => this.#ingressesChanged();
    for (const informer of [this.#ingresses, this.#classes])
      informer.addHandler({ onAdd: changed, onUpdate: changed, onDelete: changed });
  }

  async start(): Promise<void> {
    const { signal } = this.#deps;
    this.#informers.start(signal);
    await this.#informers.waitForSync(signal);
    contain(this.#deps.log, 'reading Ingresses', () => this.#ingressesChanged());
  }

  /**
   * The table is compiled on the first access after a change, so that a burst of changes is only compiled
   * once.
   */
  get table(): RouteTable {
    this.#table ??= compileRoutes({
      place: this.#deps.place,
      ingresses: this.#ingresses.list(),
      classes: this.#classes.list(),
      ...this.#deps.backends.sources,
    });
    return this.#table;
  }

  #ingressesChanged(): void {
    if (!this.#ingresses.hasSynced() || !this.#classes.hasSynced()) return;
    this.#table = undefined;
    const classes = this.#classes.list();
    const ours = this.#ingresses.list().filter((ingress) => isOurs(ingress, classes));
    this.#deps.certificates.followIngresses(ours.toSorted(byAge));
    this.#deps.backends.need('ingresses', ours.length > 0);
    this.#deps.backends.needConfigMaps(
      'ingresses',
      ours.some((ingress) => referencesOf(ingress).configMap !== undefined),
    );
    this.others.follow(classes);
    for (const ingress of ours)
      this.#events.tell(Ingress, ingress, [...noticesOf(ingress), ...this.others.notices]);
    for (const conflict of conflictsAmong(ours))
      this.#events.tell(Ingress, conflict.ingress, [conflictNotice(conflict)]);
    for (const ingress of this.#ingresses.list()) {
      const name = classNameOf(ingress);
      if (name !== undefined && classesServing(ingress, classes).length === 0)
        this.#events.tell(Ingress, ingress, [missingClassNotice(name, this.#deps.flags['ingress-class'])]);
    }
    this.#ours = ours;
    this.#onIngresses(ours.length > 0);
    this.#deps.addresses.request('ingresses', ours.length > 0 ? [INGRESS_ADDRESS] : []);
    this.#publishSoon();
  }

  #publishSoon(): void {
    const { clock, random, signal } = this.#deps;
    if (this.#ours.length === 0 || signal.aborted) return;
    this.#timer ??= clock.setTimer(random.int(STATUS_DELAY_MS), () => {
      this.#timer = undefined;
      if (this.#deps.backends.isComplete) for (const ingress of this.#ours) this.#publish(ingress);
    });
  }

  #publish(ingress: DeepReadonly<Ingress>): void {
    const { client, log } = this.#deps;
    this.#events.tell(Ingress, ingress, referenceNotices(ingress, this.#deps.backends.sources));
    const fixed = classAddressOf(ingress, this.#classes.list());
    const { addresses, problem }: Assignment =
      fixed === undefined ? this.#deps.addresses.of(INGRESS_ADDRESS) : { addresses: [fixed] };
    if (problem !== undefined)
      this.#events.tell(Ingress, ingress, [{ reason: 'AddressNotAssigned', message: problem }]);
    const wanted = addresses.map((address) =>
      isIpAddress(address) ? { ip: address } : { hostname: address },
    );
    if (isSame(ingress.status?.loadBalancer?.ingress ?? [], wanted)) return;
    const patch = { status: { loadBalancer: { ingress: wanted } } };
    client
      .patch(Ingress, ingress.metadata, patch, { type: 'merge', subresource: 'status' })
      .catch((error: unknown) =>
        log.warn('failed to write status', { ingress: objectKey(ingress), err: errorMessage(error) }),
      );
  }
}
