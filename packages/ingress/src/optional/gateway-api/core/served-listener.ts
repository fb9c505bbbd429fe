import type { Certificate, Route, WeightedBackend } from '../../../core/routes.ts';

/** The configuration of one port and one host name of a Gateway. */
export interface ServedListener {
  /** `default/shop` */
  readonly gateway: string;
  readonly port: number;
  readonly isTls: boolean;
  readonly hostname: string;
  /** Set if the listener forwards whole connections or datagrams instead of HTTP requests. */
  readonly stream?: StreamListener | undefined;
  /** Routes by host name, in the order in which they are tried. */
  readonly routes: ReadonlyMap<string, readonly Route[]>;
  readonly certificate?: Certificate | undefined;
  /** If set, clients must present a certificate issued by one of these CAs. */
  readonly clientAuthorities?: string | undefined;
  /** True if the listener cannot check its clients, and therefore rejects all of them. */
  readonly isClosed?: boolean;
}

export interface StreamListener {
  readonly protocol: 'tls' | 'tcp' | 'udp';
  /**
   * True if the Gateway terminates TLS. False if the connection is passed through to the backend unchanged.
   */
  readonly isTerminated: boolean;
  /** Oldest route first. A route without a host name matches all connections. */
  readonly routes: readonly { readonly hostname: string; readonly backends: readonly WeightedBackend[] }[];
}
