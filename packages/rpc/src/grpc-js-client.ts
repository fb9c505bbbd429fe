/** Configures a client of grpc-js so that it opens its socket in the same way as kubelab's other clients. */
import { once } from 'node:events';
import { connect } from 'node:tls';
import {
  CallCredentials,
  ChannelCredentials,
  Client,
  type ClientOptions,
  credentials,
  experimental,
} from '@grpc/grpc-js';
import { harmless } from '@kubelab/component-base/errors';
import { socketOptions, tlsOptions } from './connect-socket.ts';
import { type ClientTls, hostPort, isSecure } from './tls.ts';

export interface ChannelOptions {
  readonly tls?: ClientTls | undefined;
  /** The interval of the pings that detect an unresponsive peer. 0 turns pings off. */
  readonly keepaliveTimeMs?: number;
  readonly keepaliveTimeoutMs?: number;
}

const KEEPALIVE_TIME_MS = 10_000;
const KEEPALIVE_TIMEOUT_MS = 10_000;
/**
 * The flow-control window size. With HTTP/2's default of 64 KiB, a large response would take one round trip
 * per 64 KiB.
 */
const WINDOW_BYTES = 8 * 1024 * 1024;
const SCHEME = 'kubelab';
const ADDRESS_OPTION = 'kubelab.address';

/**
 * Creates a grpc-js client. Aborting `signal` destroys its socket, because grpc-js cannot abort a TCP or TLS
 * handshake.
 */
export function grpcJsClient(url: string, options: ChannelOptions, signal: AbortSignal): Client {
  const { tls, keepaliveTimeMs = KEEPALIVE_TIME_MS, keepaliveTimeoutMs = KEEPALIVE_TIMEOUT_MS } = options;
  experimental.registerResolver(SCHEME, PassthroughResolver);
  return new Client(
    `${SCHEME}:${url.startsWith('unix:') ? 'localhost' : hostPort(url)}`,
    isSecure(url) ? new CurrentCredentials(url, tls) : credentials.createInsecure(),
    {
      [ADDRESS_OPTION]: {
        ...socketOptions(url),
        // grpc-js retries a failed attempt once even after it is closed. With an aborted signal,
        // `net.connect` reports an error but still connects, and nothing would close that socket.
        get signal() {
          signal.throwIfAborted();
          return signal;
        },
      },
      'grpc.max_receive_message_length': -1,
      'grpc-node.flow_control_window': WINDOW_BYTES,
      'grpc.enable_channelz': 0,
      'grpc.enable_http_proxy': 0,
      'grpc.enable_retries': 0,
      'grpc.use_local_subchannel_pool': 1,
      ...(keepaliveTimeMs === 0
        ? {}
        : { 'grpc.keepalive_time_ms': keepaliveTimeMs, 'grpc.keepalive_timeout_ms': keepaliveTimeoutMs }),
    },
  );
}

/**
 * A resolver that does no DNS lookup. It passes the address through to `net.connect`, which resolves the host
 * name with the process's shared lookup.
 */
class PassthroughResolver implements experimental.Resolver {
  #report: (() => void) | undefined;

  constructor(
    _target: experimental.GrpcUri,
    listener: experimental.ResolverListener,
    options: ClientOptions,
  ) {
    const addresses = [options[ADDRESS_OPTION] as experimental.SubchannelAddress];
    this.#report = () => listener(experimental.statusOrFromValue([{ addresses }]), {}, null, '');
  }

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path;
  }

  updateResolution(): void {
    process.nextTick(() => {
      const report = this.#report;
      this.#report = undefined;
      report?.();
    });
  }

  destroy(): void {
    this.#report = undefined;
  }
}

/**
 * TLS credentials that use the latest certificates for each new connection, which `credentials.createSsl`
 * does not do. They never send an IP address as the SNI server name, because Node.js has deprecated that.
 */
class CurrentCredentials extends ChannelCredentials {
  readonly #url: string;
  readonly #tls: ClientTls | undefined;

  constructor(url: string, tls: ClientTls | undefined) {
    super();
    this.#url = url;
    this.#tls = tls;
  }

  _isSecure(): boolean {
    return true;
  }

  _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  _createSecureConnector(): experimental.SecureConnector {
    return {
      connect: async (plain) => {
        const socket = connect({ ...tlsOptions(this.#url, this.#tls, 'h2'), socket: plain });
        for (const each of [plain, socket])
          each.on(
            'error',
            harmless('once() reports it during the handshake, and the HTTP/2 session afterwards'),
          );
        await once(socket, 'secureConnect');
        return { socket, secure: true };
      },
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => CallCredentials.createEmpty(),
      destroy: () => undefined,
    };
  }
}
