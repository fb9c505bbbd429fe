import { createReadStream } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { extname, join, normalize } from 'node:path';
import { expecting } from '@kubelab/component-base/errors';
import type { PageBuild } from './page-build.ts';

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.woff2': 'font/woff2',
};

const NONCE_MARK = '__NONCE__';

/**
 * Returns a Content-Security-Policy that only allows the dashboard's scripts, styles, fonts and images.
 * `nonce` allows the styles that the terminal library adds.
 */
function contentPolicy(nonce: string, hasInlineScript: boolean): string {
  return [
    "default-src 'none'",
    `script-src ${hasInlineScript ? `'nonce-${nonce}'` : "'self'"}`,
    `style-src 'self' 'nonce-${nonce}'`,
    "font-src 'self'",
    "img-src 'self' data:",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; ');
}

function headers(nonce: string, hasInlineScript = false): Record<string, string> {
  return {
    'content-security-policy': contentPolicy(nonce, hasInlineScript),
    'x-content-type-options': 'nosniff',
    'referrer-policy': 'no-referrer',
    'cross-origin-opener-policy': 'same-origin',
    'cross-origin-resource-policy': 'same-origin',
  };
}

/**
 * Serves the UI's static files. They are the same for all visitors, so requests for them need no access key.
 */
export class Site {
  readonly #build: PageBuild;
  readonly #makeNonce: () => string;

  constructor(build: PageBuild, makeNonce: () => string) {
    this.#build = build;
    this.#makeNonce = makeNonce;
  }

  async serve(path: string, response: ServerResponse): Promise<void> {
    const state = await this.#build.state();
    if (state === 'building')
      return this.plain(
        response,
        503,
        '<p>Building the dashboard. This takes a few seconds the first time.</p>',
        'setTimeout(() => location.reload(), 1000)',
      );
    if (state !== 'built')
      return this.plain(
        response,
        500,
        `<p>The dashboard could not be built.</p><pre>${escapeHtml(state.error)}</pre>`,
      );
    const file = normalize(path).replace(/^[/\\]+/, '');
    if (file.startsWith('assets/') && extname(file) !== '') await this.#asset(file, response);
    else await this.#index(response);
  }

  /** Sends a plain HTML page, which works before the UI has been built. */
  plain(response: ServerResponse, code: number, body: string, script?: string): void {
    const nonce = this.#makeNonce();
    const style = `<style nonce="${nonce}">${PLAIN_STYLE}</style>`;
    const end = script === undefined ? '' : `<script nonce="${nonce}">${script}</script>`;
    response
      .writeHead(code, {
        'content-type': TYPES['.html'],
        'cache-control': 'no-store',
        ...headers(nonce, true),
      })
      .end(
        `<!doctype html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">` +
          `<title>kubelab</title>${style}<main>${body}</main>${end}</html>`,
      );
  }

  async #index(response: ServerResponse): Promise<void> {
    const nonce = this.#makeNonce();
    const text = await readFile(join(this.#build.folder, 'index.html'), 'utf8');
    response
      .writeHead(200, { 'content-type': TYPES['.html'], 'cache-control': 'no-store', ...headers(nonce) })
      .end(text.replaceAll(NONCE_MARK, nonce));
  }

  /** Serves a static asset. Asset names contain a content hash, so browsers may cache assets indefinitely. */
  async #asset(file: string, response: ServerResponse): Promise<void> {
    const path = join(this.#build.folder, file);
    const found = await stat(path).catch(expecting('ENOENT', 'ENOTDIR', 'ENAMETOOLONG'));
    if (found?.isFile() !== true) {
      response.writeHead(404).end();
      return;
    }
    response.writeHead(200, {
      'content-type': TYPES[extname(file)] ?? 'application/octet-stream',
      'content-length': found.size,
      'cache-control': 'public, max-age=31536000, immutable',
      ...headers(''),
    });
    createReadStream(path)
      .once('error', () => response.destroy())
      .pipe(response);
  }
}

const PLAIN_STYLE =
  ':root{color-scheme:light dark}body{margin:0;min-height:100vh;display:grid;place-items:center;' +
  'font:1.05rem/1.6 system-ui,sans-serif;background:light-dark(#f6f4ef,#12161b);color:light-dark(#22282f,#e3e6e8)}' +
  'main{max-width:34rem;padding:2rem}code{font-family:ui-monospace,monospace}pre{white-space:pre-wrap}';

function escapeHtml(text: string): string {
  return text.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}
