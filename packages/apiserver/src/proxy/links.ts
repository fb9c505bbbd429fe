import { Transform } from 'node:stream';

/** Attributes that contain a URL, by tag. */
const URL_ATTRIBUTES: Readonly<Record<string, readonly string[]>> = {
  a: ['href'],
  applet: ['codebase'],
  area: ['href'],
  audio: ['src'],
  base: ['href'],
  blockquote: ['cite'],
  body: ['background'],
  button: ['formaction'],
  command: ['icon'],
  del: ['cite'],
  embed: ['src'],
  form: ['action'],
  frame: ['longdesc', 'src'],
  head: ['profile'],
  html: ['manifest'],
  iframe: ['longdesc', 'src'],
  img: ['longdesc', 'src', 'usemap'],
  input: ['src', 'usemap', 'formaction'],
  ins: ['cite'],
  link: ['href'],
  object: ['classid', 'codebase', 'data', 'usemap'],
  q: ['cite'],
  script: ['src'],
  source: ['src'],
  track: ['src'],
  video: ['poster', 'src'],
};

/** A start tag with its attributes, whose values may contain `>`. */
const START_TAG = /<([a-zA-Z][a-zA-Z0-9]*)((?:\s|\/)(?:[^>"']|"[^"]*"|'[^']*')*)>/g;
const WHOLE_TAG = /^<(?:[^>"']|"[^"]*"|'[^']*')*>/;
const ATTRIBUTE = /([\w-]+)(\s*=\s*)(?:"([^"]*)"|'([^']*)'|([^\s"'>]+))/g;
/** Tags longer than this are not rewritten. */
const TAG_LENGTH_MAX = 64 * 1024;

/**
 * Rewrites an absolute path on the backend so that it goes through the proxy. URLs on other hosts are
 * returned unchanged. Relative paths are also unchanged, because they already go through the proxy.
 */
export function proxiedUrl(url: string, prefix: string, host: string): string {
  const [, , authority, rest = ''] = /^(https?:)?\/\/([^/?#]*)(.*)$/i.exec(url) ?? [url, '', undefined, url];
  if (authority !== undefined && authority !== host) return url;
  const path = authority !== undefined && !rest.startsWith('/') ? `/${rest}` : rest;
  if (!path.startsWith('/') || path === prefix || path.startsWith(`${prefix}/`))
    return authority === undefined ? url : path;
  return `${prefix}${path}`;
}

export function rewriteLinks(html: string, prefix: string, host: string): string {
  return html.replaceAll(START_TAG, (whole, tag: string, attributes: string) => {
    const names = URL_ATTRIBUTES[tag.toLowerCase()];
    if (names === undefined) return whole;
    const changed = attributes.replaceAll(
      ATTRIBUTE,
      (text, name: string, equals: string, double?: string, single?: string, bare?: string) => {
        if (!names.includes(name.toLowerCase())) return text;
        const quote = single === undefined ? '"' : "'";
        const url = double ?? single ?? bare ?? '';
        return `${name}${equals}${quote}${proxiedUrl(url, prefix, host)}${quote}`;
      },
    );
    return `<${tag}${changed}>`;
  });
}

/**
 * Returns a stream that rewrites the links in an HTML page. It decodes the page as Latin-1, which preserves
 * every byte regardless of the actual encoding.
 */
export function linkRewriter(prefix: string, host: string): Transform {
  let pending = '';
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      pending += chunk.toString('latin1');
      const open = pending.lastIndexOf('<');
      const isWhole =
        open < 0 || WHOLE_TAG.test(pending.slice(open)) || pending.length - open > TAG_LENGTH_MAX;
      const ready = isWhole ? pending : pending.slice(0, open);
      pending = pending.slice(ready.length);
      done(null, Buffer.from(rewriteLinks(ready, prefix, host), 'latin1'));
    },
    flush(done) {
      done(null, Buffer.from(rewriteLinks(pending, prefix, host), 'latin1'));
    },
  });
}
