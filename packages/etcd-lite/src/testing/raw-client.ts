import { type ClientTls, isRpcError, statusName } from '@kubelab/rpc';
import { Channel } from '@kubelab/rpc/client';
import { type AuthenticateResponse, etcdServices, type WatchResponse } from '@kubelab/rpc/etcd';

export type Service = keyof typeof etcdServices;
/** The metadata of a call, for example a token under `token`. */
export type Headers = Readonly<Record<string, string>>;

/** Calls one endpoint without retries or login. */
export class RawClient {
  readonly #channel: Channel;

  constructor(url: string, tls?: ClientTls) {
    this.#channel = new Channel(url, { tls });
  }

  call<Res = object>(
    service: Service,
    rpc: string,
    request: object = {},
    headers: Headers = {},
  ): Promise<Res> {
    return this.#channel.unary<Res>(etcdServices[service], rpc, request, {
      metadata: headers,
      timeoutMs: 10_000,
    });
  }

  /** Calls an RPC, and returns `OK` or the error's code and message. */
  outcome(service: Service, rpc: string, request: object = {}, headers: Headers = {}): Promise<string> {
    return outcomeOf(this.call(service, rpc, request, headers));
  }

  /** Like `call` for a streaming RPC; returns the first response. */
  exchange<Res = object>(
    service: Service,
    rpc: string,
    request: object,
    headers: Headers = {},
  ): Promise<Res> {
    return this.#channel.exchange<Res>(etcdServices[service], rpc, request, {
      metadata: headers,
      timeoutMs: 10_000,
    });
  }

  /**
   * Creates a watch, and returns `OK`, or the watch id and cancel reason if the watch is cancelled
   * immediately.
   */
  async watchOutcome(createRequest: object, headers: Headers = {}): Promise<string> {
    const response = await this.exchange<WatchResponse>('Watch', 'Watch', { createRequest }, headers);
    return response.canceled ? `${response.watchId} ${response.cancelReason}` : 'OK';
  }

  /** Authenticates a user, and returns headers that contain the user's token. */
  async login(name: string, password: string): Promise<Headers> {
    const { token } = await this.call<AuthenticateResponse>('Auth', 'Authenticate', { name, password });
    return { token };
  }

  close(): void {
    this.#channel.close();
  }
}

export async function outcomeOf(asked: Promise<unknown>): Promise<string> {
  try {
    await asked;
    return 'OK';
  } catch (error) {
    if (!isRpcError(error)) throw error;
    return `${statusName(error.code)} ${error.details}`;
  }
}
