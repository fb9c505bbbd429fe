/** Opens what the earlier releases stored. `last-release.e2e.test.ts` covers the last one. */
import { mkdtempDisposableSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { installNodeAndNpm } from '../support/clone.ts';
import { LAST_RELEASE, RELEASES } from './check-out.ts';
import { testStoredData } from './stored-data.ts';

// The releases before 0.8.0 were made for Node.js 24, and the first ones do not run on a later version.
const programs = mkdtempDisposableSync(join(tmpdir(), 'kubelab-node-'));
process.once('exit', () => programs.remove());
const node24 = join(await installNodeAndNpm(programs.path, '24.21.0', '11'), 'node');

async function nodeFor(checkout: string): Promise<string> {
  const text = await readFile(join(checkout, 'package.json'), 'utf8');
  const { engines } = JSON.parse(text) as { engines?: { node: string } };
  return Number(engines?.node.match(/\d+/)?.[0]) > 24 ? process.execPath : node24;
}

for (const commit of Object.keys(RELEASES))
  if (commit !== LAST_RELEASE) await testStoredData(commit, nodeFor);
