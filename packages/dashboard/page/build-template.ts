import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DATA_START, RECORDING_HEAD } from '@kubelab/inspect/recording-file';
import { build, type InlineConfig, type Rolldown } from 'vite';

/** The Vite configuration that the live UI and the recording viewer share. */
export const PAGE_CONFIG: InlineConfig = {
  root: import.meta.dirname,
  configFile: false,
  base: './',
  logLevel: 'warn',
  oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
};

/** The packages that are bundled into every recording. Their licences must be included. */
const PACKAGES = [
  'preact',
  'yaml',
  'ipaddr.js',
  '@fontsource-variable/hanken-grotesk',
  '@fontsource-variable/jetbrains-mono',
];

/**
 * Modules that are left out of recordings. Terminals, charts, editors, lessons and scans need a running lab,
 * and their libraries are larger than everything else combined.
 */
const ONLY_LIVE = /^(@xterm\/|uplot|\.\/lesson-pane|\.\/live-questions|\.\/editor\/editors)/;

/**
 * The sample recording is committed, and the repository contains no third-party code, so it gets these
 * instead.
 */
const STAND_INS = [
  { find: /^preact(\/.*)?$/, replacement: join(import.meta.dirname, 'sample/ui.ts') },
  { find: /^yaml$/, replacement: join(import.meta.dirname, 'sample/yaml.ts') },
  { find: /^ipaddr\.js$/, replacement: join(import.meta.dirname, 'sample/ipaddr.ts') },
];

/**
 * Builds the UI as one HTML file with a placeholder for the recording. The script, styles and fonts are
 * inlined. For the `sample`, the file contains only kubelab's own code and uses the browser's fonts.
 */
export async function buildTemplate(purpose: 'recording' | 'sample' = 'recording'): Promise<string> {
  const isSample = purpose === 'sample';
  // Remove the `<link rel="icon">` tag. The script uses the same icon file, and Vite would not inline the
  // icon into the script if the tag remained.
  const handler = (html: string) =>
    html.replace('src/main.tsx', 'src/recording/main.tsx').replace(/<link rel="icon".*/, '');
  const { output } = (await build({
    ...PAGE_CONFIG,
    resolve: { alias: isSample ? STAND_INS : [] },
    plugins: [{ name: 'recording-entry', transformIndexHtml: { order: 'pre', handler } }],
    build: {
      write: false,
      assetsInlineLimit: () => true,
      cssCodeSplit: false,
      modulePreload: false,
      chunkSizeWarningLimit: 900,
      rolldownOptions: {
        external: [ONLY_LIVE],
        // Unused exports of inspect would otherwise pull in their libraries.
        treeshake: {
          moduleSideEffects: [
            { test: /packages\/(inspect|api|component-base)\/src|ipaddr/, sideEffects: false },
          ],
        },
        output: { codeSplitting: false },
      },
    },
  })) as Rolldown.RolldownOutput;
  const modules = output.flatMap((file) => (file.type === 'chunk' ? Object.entries(file.modules) : []));
  const [foreign] =
    modules.find(([id, { renderedLength }]) => id.includes('/node_modules/') && renderedLength > 0) ?? [];
  if (isSample && foreign !== undefined) throw new Error(`the sample recording would contain ${foreign}`);

  const textOf = (ending: string) =>
    output
      .filter(({ fileName }) => fileName.endsWith(ending))
      .map((file) => (file.type === 'chunk' ? file.code : Buffer.from(file.source).toString()))
      .join('');
  // Escape `</script` and `<!--` so that the script can be inlined in HTML. They can only occur in strings
  // and regular expressions, where `\x3c` means the same as `<`.
  const script = textOf('.js').replace(/<(?=\/script|!--)/gi, '\\x3c');
  const style = isSample ? textOf('.css').replaceAll(/@font-face\{[^}]*\}/g, '') : textOf('.css');
  const hash = (text: string) => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
  const policy = `default-src 'none'; script-src ${hash(script)}; style-src ${hash(style)}; font-src data:; img-src data:`;
  const icon = await readFile(new URL('src/icon.svg', import.meta.url), 'base64');
  const licences = PACKAGES.map(
    async (name) =>
      `${name}\n\n${await readFile(new URL('LICENSE', import.meta.resolve(`${name}/package.json`)), 'utf8')}`,
  );
  return [
    RECORDING_HEAD,
    '<html lang="en"><head><meta charset="utf-8">',
    `<meta http-equiv="Content-Security-Policy" content="${policy}; base-uri 'none'; form-action 'none'">`,
    '<meta name="viewport" content="width=device-width, initial-scale=1"><meta name="color-scheme" content="light dark">',
    `<title>kubelab</title><link rel="icon" href="data:image/svg+xml;base64,${icon}">`,
    `<style>${style}</style></head>`,
    '<body><div id="page"></div><noscript>This recording requires JavaScript.</noscript>',
    isSample
      ? ''
      : `<script type="text/plain">\n${(await Promise.all(licences)).join('\n').replaceAll('\r', '')}</script>`,
    `<script type="module">${script}</script>`,
    `${DATA_START}</script></body></html>\n`,
  ].join('\n');
}
