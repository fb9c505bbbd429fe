import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { canConnect } from '../connect.ts';
import { balancerOf, fromHost } from '../core/plan.ts';
import type { OpenLab } from '../open.ts';
import { endLeftovers } from '../processes/leftovers.ts';
import { spawnRecorded } from '../processes/spawn.ts';
import { kubelabCommand } from '../self.ts';

/** Starts the proxy as a host process, unless it is already running on the plan's port. */
export async function startProxy({ folder, plan }: OpenLab): Promise<void> {
  const { insecurePort: port } = plan;
  if (port === undefined || (await canConnect({ host: '127.0.0.1', port }))) return;
  await stopProxy({ folder });

  const words = [
    'proxy',
    `--port=${port}`,
    `--lab-folder=${folder.path}`,
    `--server=https://${fromHost(plan, balancerOf(plan), 'rest')}`,
    `--certificate-authority=${join(folder.path, 'pki/ca.crt')}`,
    `--client-certificate=${join(folder.path, 'pki/admin.crt')}`,
    `--client-key=${join(folder.path, 'pki/admin.key')}`,
  ];
  const child = await spawnRecorded('proxy', kubelabCommand(words), folder, 'proxy.json');
  for (let tries = 0; tries < 250; tries++) {
    if (await canConnect({ host: '127.0.0.1', port })) return;
    if (child.exitCode !== null) break;
    await delay(20);
  }
  throw new Error(`the proxy did not start on 127.0.0.1:${port}: see ${folder.log('proxy')}`);
}

export async function stopProxy({ folder }: Pick<OpenLab, 'folder'>): Promise<void> {
  await endLeftovers(folder.path, undefined, 'proxy.json');
}
