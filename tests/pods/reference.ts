import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sha256 } from '../support/test-image.ts';
import { type Cluster, SCRIPTS } from './cluster.ts';
import type { Recording } from './facts.ts';
import { run } from './run.ts';
import type { Scenario } from './scenario.ts';

/** Runs a scenario on Kubernetes, unless the folder has a recording of this round of the same scenario. */
export async function referenceRun(
  kubernetes: Cluster,
  scenario: Scenario,
  round: number,
  folder: string,
): Promise<Recording> {
  const hash = sha256(JSON.stringify([scenario, SCRIPTS])).slice(0, 12);
  const file = join(folder, `${scenario.index}-kubernetes-${round}-${hash}.json`);
  if (!existsSync(file)) writeFileSync(file, JSON.stringify(await run(kubernetes, scenario)));
  return JSON.parse(readFileSync(file, 'utf8'));
}
