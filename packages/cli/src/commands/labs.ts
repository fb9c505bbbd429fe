import { harmless } from '@kubelab/component-base/errors';
import { table } from '@kubelab/inspect/plain-text';
import { labNames, openCompose, type OpenLab, openLab } from '@kubelab/lab';
import { COMPOSE_LAB, describeLab, fromHost, membersOf } from '@kubelab/lab/plan';
import { defineCommand, toggle } from '../command.ts';

export const labs = defineCommand({
  usage: 'labs [--json]',
  summary: 'Lists the labs in $KUBELAB_HOME, and the Compose lab of the current folder.',
  flags: {
    json: toggle('print JSON: [{name, driver, state, nodes, server, folder}]'),
  },
  async run({ flags }) {
    const names = await labNames();
    // Add the Compose lab if it can be opened, which needs a responding container engine. Skip it if the home
    // folder has a lab of the same name.
    if (
      !names.includes(COMPOSE_LAB) &&
      (await openCompose(COMPOSE_LAB).catch(harmless('without an engine, no Compose lab runs')))
    )
      names.unshift(COMPOSE_LAB);
    const rows = await Promise.all(names.map(describe));
    const cells = rows.map((row) => [row.name, row.driver, row.state, String(row.nodes), row.server]);
    if (flags.json) process.stdout.write(`${JSON.stringify(rows)}\n`);
    else if (rows.length === 0) process.stdout.write('no labs: run "kubelab up" to create one\n');
    else process.stdout.write(table([['NAME', 'DRIVER', 'STATE', 'NODES', 'SERVER'], ...cells]));
  },
});

async function describe(name: string) {
  const lab = await openLab(name).catch(harmless('the lab is listed as damaged'));
  if (lab === undefined) return { name, driver: '', state: 'damaged', nodes: 0, server: '', folder: '' };
  const [balancer] = membersOf(lab.plan, 'lb');
  return {
    name,
    driver: describeLab(lab.plan).label,
    state: await stateOf(lab),
    nodes: membersOf(lab.plan, 'node').length,
    server: balancer === undefined ? '' : `https://${fromHost(lab.plan, balancer, 'rest')}`,
    folder: lab.folder.path,
  };
}

async function stateOf(lab: OpenLab): Promise<string> {
  const states = await lab.driver.status(lab).catch(harmless('the state is listed as unknown'));
  if (states === undefined) return 'unknown';
  const up = lab.plan.members.filter(({ name }) => (states.get(name)?.state ?? 'down') !== 'down').length;
  if (up === lab.plan.members.length) return 'running';
  return up === 0 ? 'stopped' : `${up}/${lab.plan.members.length} up`;
}
