/** `npm run generate`. The output is committed, but upstream's files are not. */
import path from 'node:path';
import { parseArgs } from 'node:util';
import { errorMessage } from '@kubelab/component-base/errors';
import { describeChanges } from './changes.ts';
import { deriveTables } from './derive.ts';
import { readTables, writeTables } from './output.ts';
import { INPUTS, readSources } from './sources.ts';

const ROOT = path.resolve(import.meta.dirname, '../..');

const USAGE = `Usage: npm run generate -- [--dry-run] SOURCE

Regenerates kubelab's API types, schemas, protobuf fields, deprecations, feature gates and Kubernetes version,
and lists what changed. With --dry-run, it only prints the list.

SOURCE is a checkout of https://github.com/kubernetes/kubernetes, or a .tar.gz archive of its source.
These files are read:
${Object.values(INPUTS)
  .map((glob) => `  ${glob}\n`)
  .join('')}
See docs/internals/kubernetes-version.md for the remaining steps.
`;

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    options: { 'dry-run': { type: 'boolean' }, help: { type: 'boolean', short: 'h' } },
    allowPositionals: true,
  });
  const [source, ...extra] = positionals;
  if (values.help || source === undefined || extra.length > 0) {
    (values.help ? process.stdout : process.stderr).write(USAGE);
    return values.help ? 0 : 2;
  }
  // npm runs scripts in the repository's root, and keeps the user's folder in INIT_CWD.
  const next = deriveTables(await readSources(path.resolve(process.env['INIT_CWD'] ?? '.', source)));
  const old = await readTables(ROOT);
  if (!values['dry-run']) await writeTables(ROOT, next);
  const counts = [
    `${next.resources.length} resources`,
    `${Object.keys(next.schema).length} types`,
    `${Object.keys(next.gates).length} feature gates`,
  ];
  const changes = describeChanges(old, next) || 'The kinds, fields and feature gates are the same.\n';
  process.stdout.write(`Kubernetes 1.${old.minor} → 1.${next.minor}: ${counts.join(', ')}\n\n${changes}`);
  return 0;
}

process.exitCode = await main().catch((error: unknown) => {
  process.stderr.write(`${errorMessage(error)}\nRun "npm run generate -- --help" for the usage.\n`);
  return 1;
});
