import { isDeepStrictEqual } from 'node:util';
import { isStatus } from '@kubelab/api';
import { type Cause, TRACE_LIMITS, type TraceNote, TRACES_PATH } from '@kubelab/api/trace';
import { currentCauses, joinCauses, type KubeClient } from '@kubelab/client';
import type { Clock, Timer } from '@kubelab/component-base';
import type { ServicePort } from '@kubelab/api/service-ports';

const GATHER_MS = 500;
/**
 * How long to pause reporting after the API server rejects a report. Upstream's API server rejects them all,
 * because it has no trace endpoint.
 */
const REFUSED_PAUSE_MS = 600_000;

/**
 * Reports to the API server which writes changed a Service's rules, for `kubelab trace`. Failed reports are
 * dropped.
 */
export class RuleReports {
  readonly #client: Pick<KubeClient, 'raw'>;
  readonly #clock: Clock;
  readonly #node: string;
  /** The writes that caused each Service's pending changes, keyed by `namespace/name`. */
  #causes = new Map<string, readonly Cause[]>();
  #notes: TraceNote[] = [];
  #timer: Timer | undefined;
  #pausedUntilMs = 0;

  constructor(client: Pick<KubeClient, 'raw'>, clock: Clock, node: string) {
    this.#client = client;
    this.#clock = clock;
    this.#node = node;
  }

  /**
   * Records the writes that caused a change to the Service. Must be called from an informer's event handler.
   */
  changed(service: string): void {
    const causes = currentCauses();
    if (causes.length === 0 || this.#clock.monotonic() < this.#pausedUntilMs) return;
    if (this.#causes.size < TRACE_LIMITS.notes)
      this.#causes.set(service, joinCauses(this.#causes.get(service), causes));
  }

  /** Call this when the rules are compiled. Returns a function to call once they have been applied. */
  begin(mode: string): (before: readonly ServicePort[], after: readonly ServicePort[]) => void {
    const startMs = this.#clock.now();
    const changes = this.#causes;
    this.#causes = new Map();
    return (before, after) => {
      for (const [service, causes] of changes) {
        const prefix = `${service}:`;
        const [old, ports] = [before, after].map((all) => all.filter(({ id }) => id.startsWith(prefix)));
        if (isDeepStrictEqual(old, ports) || this.#notes.length === TRACE_LIMITS.notes) continue;
        const count = new Set(ports?.flatMap(({ everywhere }) => everywhere.map(({ address }) => address)))
          .size;
        const detail = `${mode}, ${count} ${count === 1 ? 'endpoint' : 'endpoints'}`;
        const [namespace = '', name = ''] = service.split('/');
        const work = [{ what: 'rules', detail, startMs, endMs: this.#clock.now() }];
        this.#notes.push({ by: 'kube-proxy', node: this.#node, service: { namespace, name }, causes, work });
        this.#timer ??= this.#clock.setTimer(GATHER_MS, () => void this.#send());
      }
    };
  }

  stop(): void {
    this.#timer?.cancel();
  }

  async #send(): Promise<void> {
    this.#timer = undefined;
    await this.#client.raw('create', TRACES_PATH, this.#notes.splice(0)).catch((error: unknown) => {
      if (isStatus(error, 'NotFound', 'Forbidden'))
        this.#pausedUntilMs = this.#clock.monotonic() + REFUSED_PAUSE_MS;
    });
  }
}
