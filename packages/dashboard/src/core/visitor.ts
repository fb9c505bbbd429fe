import { createCipheriv, createDecipheriv } from 'node:crypto';

/**
 * Decides who may open the dashboard. The URL that `kubelab open` prints contains a key, which is exchanged
 * once for a session. Both are derived from one secret, so the server stores no sessions. DASH-1: no lab data
 * is served without a valid key or session.
 */
export const VISIT_VALID_MS = 7 * 24 * 3_600_000;

/** The longest token that a session may contain. */
export const TOKEN_LENGTH_MAX = 32_768;

export interface Visitor {
  readonly untilMs: number;
  /** The token that the user entered. Without one, the dashboard's own identity is used. */
  readonly token?: string | undefined;
  /** The name of the token's user. */
  readonly user?: string | undefined;
}

const IV_BYTES = 12;
const TAG_BYTES = 16;

/** Earlier releases sealed cookies without this, and browsers have sent those to other applications. */
const PURPOSE = Buffer.from('session');

/**
 * Returns a visitor's session. It is encrypted, because the browser stores it together with the token in it.
 */
export function sealVisitor(secret: Uint8Array, visitor: Visitor, iv: Uint8Array): string {
  const cipher = createCipheriv('aes-256-gcm', secret, iv).setAAD(PURPOSE);
  const text = Buffer.concat([cipher.update(JSON.stringify(visitor), 'utf8'), cipher.final()]);
  return Buffer.concat([iv, cipher.getAuthTag(), text]).toString('base64url');
}

/** Returns undefined if the value was not sealed with this secret, or if the session has expired. */
export function openVisitor(secret: Uint8Array, value: string, nowMs: number): Visitor | undefined {
  const bytes = Buffer.from(value, 'base64url');
  if (bytes.length <= IV_BYTES + TAG_BYTES) return undefined;
  try {
    const decipher = createDecipheriv('aes-256-gcm', secret, bytes.subarray(0, IV_BYTES));
    decipher.setAAD(PURPOSE).setAuthTag(bytes.subarray(IV_BYTES, IV_BYTES + TAG_BYTES));
    const text = Buffer.concat([decipher.update(bytes.subarray(IV_BYTES + TAG_BYTES)), decipher.final()]);
    const visitor = JSON.parse(text.toString('utf8')) as Visitor;
    return visitor.untilMs > nowMs ? visitor : undefined;
  } catch {
    // A session from another lab, or a modified one, is ignored.
    return undefined;
  }
}
