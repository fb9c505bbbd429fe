/**
 * `node:http` as `require` gives it. An `import` would read all of its exports, among them `WebSocket`, for which Node loads a whole second
 * HTTP client: ten megabytes in every process that never uses it. Types are imported from `node:http` as usual.
 */
export const http = process.getBuiltinModule('node:http');

/**
 * How long a server keeps a connection that no request uses, as upstream's servers do. Node's own five seconds are shorter than the pauses
 * of many clients, and a request that is sent while the server closes the connection is lost.
 */
export const IDLE_CONNECTION: { readonly keepAliveTimeout: number } = { keepAliveTimeout: 90_000 };

/** The size of the first line and the headers of a request or response, as Go's servers have it. Node's own limit is 16 KiB. */
export const HEADER_BYTES_MAX = 1024 * 1024;

/** Headers that only apply to one connection (RFC 9110 §7.6.1). */
export const HOP_BY_HOP: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
  'http2-settings',
]);
