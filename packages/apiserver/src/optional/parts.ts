import { admissionManifests } from './admission-manifests/part.ts';
import { bootstrapToken } from './bootstrap-token/part.ts';
import { csi } from './csi/part.ts';
import { devices } from './devices/part.ts';
import { encryption } from './encryption/part.ts';
import { externalSigner } from './external-signer/part.ts';
import { oidc } from './oidc/part.ts';
import type { OptionalPart } from './part.ts';
import { requestHeader } from './request-header/part.ts';
import { tokenFile } from './token-file/part.ts';
import { tokenWebhook } from './token-webhook/part.ts';

/** The server's optional features. Those that add an authenticator are tried in this order. */
export const PARTS: readonly OptionalPart[] = [
  requestHeader, // authenticating proxy
  tokenFile, // static tokens
  bootstrapToken, // bootstrap tokens for new nodes
  oidc, // ID tokens of OpenID Connect issuers
  tokenWebhook, // webhook token authentication
  externalSigner, // service account tokens that another program signs
  encryption, // encryption at rest
  admissionManifests, // webhooks and admission policies from files
  devices, // who may write which fields of ResourceClaims
  csi, // service account tokens for CSI drivers
];
