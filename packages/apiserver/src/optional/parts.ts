import { bootstrapToken } from './bootstrap-token/part.ts';
import { csi } from './csi/part.ts';
import { devices } from './devices/part.ts';
import { encryption } from './encryption/part.ts';
import { oidc } from './oidc/part.ts';
import type { OptionalPart } from './part.ts';
import { requestHeader } from './request-header/part.ts';
import { tokenFile } from './token-file/part.ts';
import { tokenWebhook } from './token-webhook/part.ts';

/** The server runs without any of these. The ways to authenticate are tried in this order. */
export const PARTS: readonly OptionalPart[] = [
  requestHeader, // a proxy in front of the server names the user in headers
  tokenFile, // static tokens
  bootstrapToken, // tokens with which new nodes join
  oidc, // ID tokens of OpenID Connect issuers
  tokenWebhook, // another service verifies tokens
  encryption, // encryption at rest
  devices, // who may write which fields of ResourceClaims
  csi, // service account tokens for CSI drivers
];
