import type { IncomingMessage } from 'node:http';
import type { Agent } from 'node:https';
import { lookupOnce } from '@kubelab/component-base/lookup';
import { https } from './api.ts';

export interface ControlOptions {
  /** URL of the control service: `https://host:port`. */
  readonly url: string;
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

const ANSWER_MS = 60_000;
/**
 * The timeout for an action. It is long, because the "Go back here" action waits for components to start and
 * for pods to terminate.
 */
const ACTION_MS = 300_000;

/** A client of the control service, which kills, pauses and disconnects the lab's nodes and components. */
export class Control {
  readonly #options: ControlOptions;
  readonly #url: URL;
  #agent: Agent | undefined;

  constructor(options: ControlOptions) {
    this.#options = options;
    this.#url = new URL(options.url);
  }

  send(method: string, path: string): Promise<IncomingMessage> {
    const { ca, cert, key } = this.#options;
    const agent = (this.#agent ??= new (https().Agent)({
      keepAlive: true,
      ca,
      cert,
      key,
      lookup: lookupOnce,
    }));
    const { hostname: host, port } = this.#url;
    const timeout = method === 'GET' ? ANSWER_MS : ACTION_MS;
    return new Promise((resolve, reject) => {
      const outgoing = https().request({ host, port, method, path, agent, timeout }, resolve);
      outgoing.once('timeout', () => outgoing.destroy(new Error('the control service is not responding')));
      outgoing.once('error', reject);
      outgoing.end();
    });
  }
}
