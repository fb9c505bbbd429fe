/**
 * Rewrites the results in `docs/results/conformance.md`: `node scripts/conformance/main.ts FOLDER…`. Each
 * folder holds the JUnit reports of one run, and its name selects the run's row.
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { type KnownReason, mergeReports, withResults } from './report.ts';

const folders = process.argv.slice(2);
if (folders.length === 0) {
  process.stderr.write('usage: node scripts/conformance/main.ts FOLDER…\n');
  process.exit(2);
}
const runs = new Map(
  folders.map((folder) => {
    const names = globSync('**/junit*.xml', { cwd: folder });
    const results = mergeReports(names.map((name) => readFileSync(join(folder, name), 'utf8')));
    if (results.length === 0) {
      process.stderr.write(`${folder} has no JUnit reports (junit*.xml) with results\n`);
      process.exit(1);
    }
    return [basename(folder), results];
  }),
);

const known = JSON.parse(readFileSync(join(import.meta.dirname, 'known.json'), 'utf8')) as KnownReason[];
const page = resolve(import.meta.dirname, '../../docs/results/conformance.md');
writeFileSync(page, withResults(readFileSync(page, 'utf8'), runs, known));
