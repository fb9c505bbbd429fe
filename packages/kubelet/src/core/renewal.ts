/** Determines when a certificate is renewed. */

/**
 * Upstream's range: between 70 and 90 percent of its lifetime, at random, so that nodes that joined together do not renew at the same time.
 */
const SHARE_MIN = 0.7;
const SHARE_SPREAD = 0.2;

/** `chance` is a random number from 0 to 1. */
export function renewalMs(notBeforeMs: number, notAfterMs: number, chance: number): number {
  return notBeforeMs + (notAfterMs - notBeforeMs) * (SHARE_MIN + SHARE_SPREAD * chance);
}
