/** The page's Content-Security-Policy only allows a library to add a style element that has this nonce. */
export function styleNonce(): string {
  return document.querySelector<HTMLMetaElement>('meta[name=style-nonce]')?.content ?? '';
}
