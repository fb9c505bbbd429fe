import { HEADER_BYTES_MAX, IDLE_CONNECTION } from '@kubelab/component-base/http';

export const CONNECT_TIMEOUT_MS = 3000;

/**
 * `requestTimeout` is disabled, so that uploads have no total time limit. The route's timeout only limits
 * idle time.
 */
export const HTTP1_LIMITS = {
  ...IDLE_CONNECTION,
  maxHeaderSize: HEADER_BYTES_MAX,
  headersTimeout: 60_000,
  requestTimeout: 0,
} as const;

export const HTTP2_LIMITS = {
  settings: { maxHeaderListSize: HEADER_BYTES_MAX },
  maxSendHeaderBlockLength: HEADER_BYTES_MAX,
  // Browsers send each cookie as a separate header.
  maxHeaderListPairs: 2000,
} as const;
