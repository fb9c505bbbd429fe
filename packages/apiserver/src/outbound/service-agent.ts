import { Agent, type AgentOptions, type RequestOptions } from 'node:https';
import type { Duplex } from 'node:stream';
import type { Clock } from '@kubelab/component-base';
import { connectTrusted } from './trust.ts';

export interface ServicePort {
  readonly namespace: string;
  readonly name: string;
  readonly port: number;
}

export type DialService = (service: ServicePort, signal: AbortSignal) => Promise<Duplex>;

/** One of the endpoints of a Service. */
export interface Endpoint {
  readonly id: string;
  dial(signal: AbortSignal): Promise<Duplex>;
}

export type PickEndpoint = (service: ServicePort) => Promise<Endpoint>;

/** A request may name its endpoint. Otherwise it reuses a connection to any of them. */
interface ServiceRequest extends RequestOptions {
  readonly endpoint?: Endpoint | undefined;
}

const DIAL_TIMEOUT_MS = 10_000;

type Connected = (error: Error | null, stream: Duplex) => void;

/** An agent for TLS connections to a URL, which verifies certificates the way Go does. */
export class TrustingAgent extends Agent {
  readonly #clock: Clock;

  constructor(tls: AgentOptions, clock: Clock) {
    super({ ...tls, keepAlive: true, minVersion: 'TLSv1.2' });
    this.#clock = clock;
  }

  override createConnection(options: object, callback?: Connected): undefined {
    this.connect(options).then(
      (socket) => callback?.(null, socket),
      // The cast is needed because the callback's type requires a stream argument even when an error is
      // passed.
      (error: unknown) => (callback as ((error: unknown) => void) | undefined)?.(error),
    );
    return undefined;
  }

  protected connect(options: object): Promise<Duplex> {
    return connectTrusted(options, () => this.#clock.now());
  }
}

/**
 * An HTTPS agent that connects to one of a Service's endpoints using `dial`. The server's certificate must be
 * valid for `<service>.<namespace>.svc`.
 */
export class ServiceAgent extends TrustingAgent {
  readonly #service: ServicePort;
  readonly #dial: DialService;

  constructor(service: ServicePort, tls: AgentOptions, deps: { dial: DialService; clock: Clock }) {
    super(tls, deps.clock);
    this.#service = service;
    this.#dial = deps.dial;
  }

  override getName(options: ServiceRequest = {}): string {
    return `${super.getName(options)}:${options.endpoint?.id}`;
  }

  protected override async connect(options: ServiceRequest): Promise<Duplex> {
    const { namespace, name } = this.#service;
    const signal = AbortSignal.timeout(DIAL_TIMEOUT_MS);
    const socket = await (options.endpoint?.dial(signal) ?? this.#dial(this.#service, signal));
    return super.connect({ ...options, socket, servername: `${name}.${namespace}.svc` });
  }
}
