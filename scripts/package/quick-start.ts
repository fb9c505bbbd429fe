import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import type { OutputOptions, Plugin, TreeshakingOptions } from 'rolldown';

/**
 * Optional optimizations that reduce the start-up time and memory use of bundled processes. Names and line
 * breaks are preserved, so that stack traces stay readable. ADR 0058 lists the gain from each one.
 */
const isOwn = (id: string) => !id.includes('/node_modules/');

/**
 * Marks our modules as free of side effects, so that a process includes only the modules it uses instead of
 * everything that an `index.ts` exports.
 */
export const TREESHAKE: TreeshakingOptions = {
  moduleSideEffects: (id, isExternal) =>
    isExternal ? !id.startsWith('node:') : isOwn(id) ? false : undefined,
};

/**
 * Puts small modules that are mostly loaded together into one file. By default, nearly every shared module
 * gets its own file, and Node.js needs almost a millisecond to resolve and load each one.
 *
 * A group also takes the modules that its members import, unless an earlier group has them.
 */
export const FEWER_FILES: OutputOptions = {
  codeSplitting: {
    groups: [
      {
        name: 'base',
        test: /\/component-base\/src\/(member|health|metrics|once-per|path-exists|read-at-most|tcp|text)\.ts$/,
      },
      // These would otherwise go to one of the larger groups below, which not all their users need.
      { name: 'values', test: /\/(component-base\/src\/(ip|default-networks)|api\/src\/quantity)\.ts$/ },
      { name: 'api-helpers', test: /\/api\/src\/(helpers\/|selectors\/|errors\.ts$|trace\.ts$)/ },
      { name: 'lab-plan', test: /\/packages\/lab\/src\/core\// },
    ],
  },
};

/**
 * Emits ASCII-only output without comments. V8 keeps every file's source text in memory, and a single
 * two-byte character makes it use two bytes per character for the whole file.
 */
export const SMALL_TEXT: OutputOptions = {
  comments: false,
  minify: { compress: false, mangle: false, codegen: { removeWhitespace: false, asciiOnly: true } },
};

/**
 * Emits JSON tables as separate files instead of inlining them. JSON parses faster than JavaScript, and its
 * text is not retained in memory.
 */
export const tablesAsFiles: Plugin = {
  name: 'tables-as-files',
  load(id) {
    if (!id.endsWith('.json') || !isOwn(id)) return null;
    const source = JSON.stringify(JSON.parse(readFileSync(id, 'utf8')));
    const file = this.emitFile({ type: 'asset', name: basename(id), source });
    const code = `import { readFileSync } from 'node:fs';
      export default JSON.parse(readFileSync(new URL(import.meta.ROLLUP_FILE_URL_${file}), 'utf8'));`;
    return { code, moduleType: 'js' };
  },
};
