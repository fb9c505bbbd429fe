/** Metrics about the authentication configuration and the issuers' keys, with upstream's names and labels. */
import { createHash } from 'node:crypto';
import { hostname } from 'node:os';
import type { Clock, MetricFamily, MetricSample } from '@kubelab/component-base';

const BASE32 = 'abcdefghijklmnopqrstuvwxyz234567';

export const hashOf = (text: string): string => `sha256:${createHash('sha256').update(text).digest('hex')}`;

/** Builds a metric whose samples identify this server, so that one can check that all servers use the same configuration and keys. */
export function metric(name: string, help: string, samples: readonly MetricSample[]): MetricFamily {
  const id = { apiserver_id_hash: hashOf(serverId()) };
  return {
    name: `apiserver_authentication_${name}`,
    help,
    type: name.endsWith('_total') ? 'counter' : 'gauge',
    samples: samples.map(({ labels, value }) => ({ labels: { ...id, ...labels }, value })),
  };
}

/** Counts the reloads of `--authentication-config`. */
export class ConfigurationMetrics {
  readonly #clock: Clock;
  readonly #reloads = new Map<'success' | 'failure', { readonly count: number; readonly seconds: number }>();
  #hash: string;

  constructor(text: string, clock: Clock) {
    this.#hash = hashOf(text);
    this.#clock = clock;
  }

  reloaded(text: string): void {
    this.#hash = hashOf(text);
    this.#count('success');
  }

  async countingFailure<T>(step: () => T | Promise<T>): Promise<T> {
    try {
      return await step();
    } catch (error) {
      this.#count('failure');
      throw error;
    }
  }

  get families(): MetricFamily[] {
    const samples = (field: 'count' | 'seconds') =>
      [...this.#reloads].map(([status, reloads]) => ({ labels: { status }, value: reloads[field] }));
    const config = [{ labels: { hash: this.#hash }, value: 1 }];
    return [
      metric('config_controller_automatic_reloads_total', 'Reloads of the file.', samples('count')),
      metric(
        'config_controller_automatic_reload_last_timestamp_seconds',
        'The last reload.',
        samples('seconds'),
      ),
      metric('config_controller_last_config_info', 'The hash of the configuration in use.', config),
    ];
  }

  #count(status: 'success' | 'failure'): void {
    const count = (this.#reloads.get(status)?.count ?? 0) + 1;
    this.#reloads.set(status, { count, seconds: this.#clock.now() / 1000 });
  }
}

/** Derives the ID that upstream's API server has on this host: half of a hash of the host name and the program name, in base 32. */
function serverId(): string {
  const hash = createHash('sha256');
  for (const part of [hostname(), 'kube-apiserver']) hash.update(Buffer.of(0, part.length)).update(part);
  const bits = [...hash.digest().subarray(0, 16)].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  const letters = bits.replaceAll(/.{1,5}/g, (group) =>
    BASE32.charAt(Number.parseInt(group.padEnd(5, '0'), 2)),
  );
  return `apiserver-${letters}`;
}
