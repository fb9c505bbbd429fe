import { gatewayApi } from './gateway-api/part.ts';
import type { OptionalPart } from './part.ts';

/** Ingresses are served without any of these. */
export const PARTS: readonly OptionalPart[] = [
  gatewayApi, // Gateways with their routes for HTTP, gRPC, TLS, TCP and UDP
];
