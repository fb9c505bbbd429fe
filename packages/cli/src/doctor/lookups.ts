import { harmless } from '@kubelab/component-base/errors';
import { type DriverLab, driverOf } from '@kubelab/lab';
import { describeLab, type Engine, membersOf } from '@kubelab/lab/plan';
import { run } from '@kubelab/lab/processes';
import { type Lookups, OUTSIDE_NAME } from './core/facts.ts';

const LOOKUP_MS = 30_000;

/** The final dot keeps the resolver from trying each search domain. */
const SCRIPT = `require('dns').lookup('${OUTSIDE_NAME}.', (error) => console.log(error?.code ?? 'found'))`;

/**
 * Looks up an outside name on each running node and on this machine. Asks nothing if no real node is running.
 */
export async function lookUpOutsideName(lab: DriverLab, engine: Engine): Promise<Lookups | undefined> {
  const { hasContainers, needsEngine, usesHostPrograms } = describeLab(lab.plan);
  if (!hasContainers || (needsEngine && engine.state !== 'running')) return undefined;

  const driver = await driverOf(lab.plan.driver);
  const states = await driver.status(lab);
  const running = membersOf(lab.plan, 'node').filter(
    ({ name }) => states.get(name)?.state === 'running' && states.get(name)?.isCut !== true,
  );
  if (running.length === 0) return undefined;

  const words = [usesHostPrograms ? process.execPath : 'node', '-e', SCRIPT];
  const [host, ...nodes] = await Promise.all([
    resolves(Promise.resolve([process.execPath, '-e', SCRIPT])),
    ...running.map((node) => resolves(driver.shellCommand(lab, node, words))),
  ]);
  return { host, nodes: running.map(({ name }, index) => ({ name, resolves: nodes[index] })) };
}

function resolves(command: Promise<readonly string[]>): Promise<boolean | undefined> {
  return command
    .then(async (words) => (await run(words, undefined, LOOKUP_MS)).trim() === 'found')
    .catch(harmless('the report says that the lookup could not be run'));
}
