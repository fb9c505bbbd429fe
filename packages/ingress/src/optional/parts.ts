import { gatewayApi } from './gateway-api/part.ts';
import type { OptionalPart } from './part.ts';

/** The optional parts of the ingress controller. */
export const PARTS: readonly OptionalPart[] = [
  gatewayApi, // Gateways and their HTTP, gRPC, TLS, TCP and UDP routes
];
