import { harmless } from '@kubelab/component-base/errors';
import { RECURSION_DESIRED } from 'dns-packet';
import { absolute, failure, type Query, SERVFAIL } from '../core/query.ts';
import type { Plugin } from './plugin.ts';

const PROBES_MAX = 10;
const PROBE_MS = 1000;

/**
 * Detects a forwarding loop after the Corefile is loaded, with a query for a name that nobody else asks for.
 */
export const loop: Plugin = {
  name: 'loop',
  setUp(_lines, { domain, port, random, clock, signal, resolve, onLoop }) {
    const name = [random.int(2 ** 30), random.int(2 ** 30), ...(domain === '.' ? [] : [domain])].join('.');
    const packet = { flags: RECURSION_DESIRED, questions: [{ type: 'HINFO' as const, name }] };
    const client = { address: '127.0.0.1', port: 0 };
    const probe: Query = { packet, bytes: 0, name, type: 'HINFO', transport: 'udp', client, port, depth: 0 };
    async function sendProbes(): Promise<void> {
      for (let count = 0; count < PROBES_MAX; count++) {
        await clock.sleep(PROBE_MS, signal);
        if ((await resolve(probe)).error === undefined) return;
      }
    }
    void sendProbes().catch(harmless('the probes end when the Corefile is replaced'));

    return (query, next) => {
      if (query.name !== name || query.client === client) return next(query);
      onLoop(
        `plugin/loop: Loop (${query.client.address} -> :${port}) detected for zone "${absolute(domain)}"`,
      );
      return failure(SERVFAIL);
    };
  },
};
