import type { Socket } from 'node:net';
import { errorMessage, harmless, pipeBothWays, type Timer } from '@kubelab/component-base';
import type { PublishedPort, Publishing } from '@kubelab/lab/plan';
import { type Connection, followServices } from '../cluster/follow-list.ts';
import {
  type HostPort,
  hostPortsOf,
  isIngressService,
  type LabPorts,
  type WatchedService,
} from '../core/host-ports.ts';
import { Backends } from './backends.ts';
import { listenOnLoopback } from './loopback.ts';
import type { Dial } from './tunnel.ts';

/** How often an unavailable port is tried again. */
const RETRY_MS = 1000;

export interface PublisherSettings extends LabPorts {
  readonly publishing: Publishing;
}

/** Keeps a port on the host's loopback interface open for each published port of a Service. */
export class Publisher {
  readonly #connection: Connection;
  readonly #settings: () => Promise<PublisherSettings>;
  readonly #backends: Backends;
  readonly #listeners = new Map<number, { port: HostPort; readonly close: () => void }>();
  /** The problem that the latest event reported, for each port of a Service. */
  #reported = new Map<string, string | undefined>();
  #services: readonly WatchedService[] = [];
  #turn: Promise<unknown> = Promise.resolve();
  #retry: Timer | undefined;
  readonly #stopWatch: () => void;
  #isStopped = false;

  constructor(connection: Connection, settings: () => Promise<PublisherSettings>, dial: Dial) {
    this.#connection = connection;
    this.#settings = settings;
    this.#backends = new Backends(connection, dial);
    this.#stopWatch = followServices(connection, async (services) => void (await this.#update(services)));
  }

  /** Applies the current settings and Services, and returns the result. */
  async sync(): Promise<PublishedPort[]> {
    const { api, server } = this.#connection;
    // Apply the settings first, so that ports can be closed while the API is down.
    await this.#update();
    const before = this.#services;
    const { items } = (await api.ask('GET', `${server}/api/v1/services`)) as { items: WatchedService[] };
    // The watch may have delivered a newer list in the meantime.
    if (this.#services !== before) return this.sync();
    return (await this.#update(items)).map(({ service: _, isMapped: __, ...port }) => port);
  }

  stop(): void {
    this.#isStopped = true;
    this.#stopWatch();
    void this.#update();
  }

  /** Updates run one at a time. */
  #update(services = this.#services): Promise<HostPort[]> {
    this.#services = services;
    const updated = this.#turn.then(() => this.#reconcile());
    this.#turn = updated.catch(harmless('the caller gets the error'));
    return updated;
  }

  async #reconcile(): Promise<HostPort[]> {
    const { clock, log } = this.#connection;
    const settings = this.#isStopped ? undefined : await this.#settings();
    const wanted = settings === undefined ? [] : hostPortsOf(this.#services, settings.publishing, settings);
    const own = new Set(wanted.filter(({ problem, isMapped }) => problem === undefined && !isMapped));
    const numbers = new Set([...own].map(({ hostPort }) => hostPort));

    for (const [number, { close }] of this.#listeners) {
      if (numbers.has(number)) continue;
      close();
      this.#listeners.delete(number);
    }

    const sizeBefore = this.#listeners.size;
    const ports = await Promise.all(wanted.map(async (port) => (own.has(port) ? this.#listen(port) : port)));
    // Read the nodes now, in case the API is down at the first connection.
    if (this.#listeners.size > sizeBefore) void this.#backends.readNodes();
    this.#report(ports);

    this.#retry?.cancel();
    if (ports.some(({ problem }) => problem !== undefined))
      this.#retry = clock.setTimer(RETRY_MS, () => {
        this.#update().catch((err: unknown) => log.warn('could not publish Services', { err }));
      });
    return ports;
  }

  async #listen(port: HostPort): Promise<HostPort> {
    const { hostPort } = port;
    const listener = this.#listeners.get(hostPort);
    if (listener !== undefined) return (listener.port = port);

    const result = await listenOnLoopback(hostPort, (client) => {
      void this.#serve(client, this.#listeners.get(hostPort)?.port ?? port);
    });
    if (typeof result === 'string') return { ...port, problem: result };
    this.#listeners.set(hostPort, { port, close: result });
    return port;
  }

  async #serve(client: Socket, port: HostPort): Promise<void> {
    const backend = await this.#backends.connect(port);
    if (backend === undefined) client.destroy();
    else pipeBothWays(client, backend);
  }

  /** Records an event when a port has a new problem, and when its problem ends. */
  #report(ports: readonly HostPort[]): void {
    const before = this.#reported;
    this.#reported = new Map();
    // Nobody asked for the Ingresses' ports 80 and 443, which most users may not listen on.
    for (const port of ports.filter((each) => !isIngressService(each))) {
      const key = `${port.service.metadata.uid} ${port.kind} ${port.hostPort}`;
      this.#reported.set(key, port.problem);
      if (before.get(key) === port.problem) continue;
      const { hostPort, problem } = port;
      if (problem !== undefined) this.#connection.log.warn('cannot publish a port', { hostPort, problem });
      this.#recordEvent(port).catch((error: unknown) => {
        this.#connection.log.debug('could not record an event', { err: errorMessage(error) });
        this.#reported.delete(key);
      });
    }
  }

  async #recordEvent({ namespace, name, service, kind, hostPort, problem }: HostPort): Promise<void> {
    const { api, server, clock } = this.#connection;
    const time = new Date(clock.now()).toISOString().replace(/\.\d+/, '');
    const outcome =
      problem === undefined
        ? { type: 'Normal', reason: 'PortPublished', message: `Published ${kind} ${hostPort} on localhost` }
        : {
            type: 'Warning',
            reason: 'PortNotPublished',
            message: `Cannot publish ${kind} ${hostPort} on localhost: ${problem}. Use "kubelab open svc/${name}" instead`,
          };
    await api.ask('POST', `${server}/api/v1/namespaces/${namespace}/events`, {
      metadata: { generateName: `${name}.` },
      involvedObject: { apiVersion: 'v1', kind: 'Service', namespace, name, uid: service.metadata.uid },
      source: { component: 'kubelab-publisher' },
      firstTimestamp: time,
      lastTimestamp: time,
      count: 1,
      ...outcome,
    });
  }
}
