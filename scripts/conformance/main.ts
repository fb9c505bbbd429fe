import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { conformancePage, type KnownReason, mergeReports } from './report.ts';

/** Writes `docs/CONFORMANCE.md` from the reports of one run: `node scripts/conformance/main.ts FOLDER "what ran, and where"`. */
const [folder, about = ''] = process.argv.slice(2);
if (folder === undefined) {
  process.stderr.write('usage: node scripts/conformance/main.ts FOLDER ["what ran, and where"]\n');
  process.exit(2);
}
const names = globSync('junit*.xml', { cwd: folder });
const results = mergeReports(names.map((name) => readFileSync(join(folder, name), 'utf8')));
if (results.length === 0) {
  process.stderr.write(`${folder} has no JUnit reports (junit*.xml) with conformance cases\n`);
  process.exit(1);
}

const known = JSON.parse(readFileSync(join(import.meta.dirname, 'known.json'), 'utf8')) as KnownReason[];
const page = resolve(import.meta.dirname, '../../docs/CONFORMANCE.md');
writeFileSync(page, conformancePage(results, known, about));
process.stdout.write(`${page}: ${results.length} cases\n`);
