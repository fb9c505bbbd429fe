import type { Plugin } from 'rolldown';
import { goPackageOf } from '../../packages/api/src/openapi/descriptions.ts';
import { definitionIds } from '../../packages/api/src/openapi/schemas.ts';
import { upstreamTexts } from '../../packages/api/src/openapi/upstream-texts.ts';

const MODULE = 'entry:upstream-texts';

/**
 * Writes the texts of `kubectl explain` to one JSON file per API version, and replaces the module that
 * extracts them. A bundle therefore needs none of the large npm packages that the texts come from.
 */
export const descriptionsAsFiles: Plugin = {
  name: 'descriptions-as-files',
  resolveId: (id) => (id === './upstream-texts.ts' ? MODULE : null),
  load(id) {
    if (id !== MODULE) return null;
    const files = [...new Set(definitionIds().map(goPackageOf))].map((name) => {
      const source = JSON.stringify(upstreamTexts(name));
      const file = this.emitFile({ type: 'asset', fileName: `descriptions/${name}.json`, source });
      return `case '${name}': return read(import.meta.ROLLUP_FILE_URL_${file});`;
    });
    return `import { readFileSync } from 'node:fs';
      const read = (url) => JSON.parse(readFileSync(new URL(url), 'utf8'));
      export function upstreamTexts(name) { switch (name) { ${files.join('\n')} default: return {}; } }`;
  },
};
