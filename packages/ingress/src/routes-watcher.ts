import { Ingress, IngressClass } from '@kubelab/api';
import type { Informer, InformerFactory } from '@kubelab/client';
import { contain, errorMessage } from '@kubelab/component-base';
import { customHeadersFrom } from './core/annotations.ts';
import { compileRoutes, isOurs, missingClassOf } from './core/compile.ts';
import type { RouteTable } from './core/routes.ts';
import type { IngressDeps } from './deps.ts';
import { IngressEvents, missingClassNotice, noticesOf } from './ingress-events.ts';

/** The maximum random delay before a status write. The controller runs on every node, and the delay usually lets just one of them write. */
const STATUS_DELAY_MS = 2000;

/** Maintains the table of Ingress routes. */
export class RoutesWatcher {
  readonly #deps: IngressDeps;
  readonly #informers: InformerFactory;
  readonly #ingresses: Informer<Ingress>;
  readonly #classes: Informer<IngressClass>;
  readonly #events: IngressEvents;
  #table: RouteTable | undefined;

  constructor(deps: IngressDeps) {
    this.#deps = deps;
    this.#informers = deps.createInformers();
    this.#ingresses = this.#informers.of(Ingress);
    this.#classes = this.#informers.of(IngressClass);
    this.#events = new IngressEvents(deps);
    deps.backends.addListener(() => (this.#table = undefined));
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

  /** The table is compiled on the first access after a change, so that a burst of changes is only compiled once. */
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
    this.#deps.certificates.followIngresses(
      ours.toSorted((a, b) =>
        (a.metadata.creationTimestamp ?? '').localeCompare(b.metadata.creationTimestamp ?? ''),
      ),
    );
    this.#deps.backends.need('ingresses', ours.length > 0);
    this.#deps.backends.needConfigMaps(
      'ingresses',
      ours.some(({ metadata }) => customHeadersFrom(metadata.annotations ?? {}) !== undefined),
    );
    for (const ingress of ours) this.#events.tell(ingress, noticesOf(ingress));
    for (const ingress of this.#ingresses.list()) {
      const missing = missingClassOf(ingress, classes);
      if (missing !== undefined && !isOurs(ingress, classes))
        this.#events.tell(ingress, [missingClassNotice(missing, this.#deps.flags['ingress-class'])]);
    }
    for (const { metadata, status } of ours) {
      if (!this.#isPublished(status)) this.#publishSoon(`${metadata.namespace}/${metadata.name}`);
    }
  }

  #isPublished(status: { readonly loadBalancer?: unknown } | undefined): boolean {
    return JSON.stringify(status?.loadBalancer ?? {}) === JSON.stringify({ ingress: this.#wantedStatus() });
  }

  #wantedStatus() {
    return this.#deps.flags['publish-status-address'].map((address) =>
      /^[\d.]+$|:/.test(address) ? { ip: address } : { hostname: address },
    );
  }

  #publishSoon(key: string): void {
    const { client, clock, random, log, signal } = this.#deps;
    if (this.#deps.flags['publish-status-address'].length === 0) return;
    clock.setTimer(random.int(STATUS_DELAY_MS), () => {
      const ingress = this.#ingresses.get(key);
      if (signal.aborted || ingress === undefined || this.#isPublished(ingress.status)) return;
      if (!isOurs(ingress, this.#classes.list())) return;
      const { name, namespace } = ingress.metadata;
      const patch = { status: { loadBalancer: { ingress: this.#wantedStatus() } } };
      client
        .patch(Ingress, { name, namespace }, patch, { type: 'merge', subresource: 'status' })
        .catch((error: unknown) =>
          log.warn('failed to write status', { ingress: key, err: errorMessage(error) }),
        );
    });
  }
}
