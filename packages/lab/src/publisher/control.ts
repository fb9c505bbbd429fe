/**
 * Starts, stops and queries the publisher, which serves a lab's Services on the host's loopback interface.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expecting } from '@kubelab/component-base';
import { describeLab } from '../core/description.ts';
import { NODE_PORTS_MARKER, type PublishedPort, publishingOf } from '../core/publishing.ts';
import type { DriverLab } from '../drivers/driver.ts';
import { askSupervisor } from '../drivers/supervisor-protocol.ts';
import { takeBriefLock } from '../folder/locks.ts';
import { endLeftovers, hasRecordedProcess } from '../processes/leftovers.ts';
import { spawnRecorded } from '../processes/spawn.ts';
import { kubelabCommand } from '../self.ts';

const RECORD = 'publisher.json';
const START_MS = 15_000;

/**
 * Runs a command once a file exists, restarts it if it fails, and exits when the lab's folder is deleted.
 * A waiting shell needs almost no memory, unlike Node.js, and many labs never have a node port.
 * The run with `--help` fills Node's compile cache, which shortens the first start by half a second.
 */
const WHEN_NEEDED = `cd "$1" || exit; file=$2; shift 2
[ -e "$file" ] || "$@" --help >/dev/null
while [ -e lab.json ]; do
  if [ -e "$file" ]; then "$@" && exit; sleep 1; else sleep 0.4; fi
done`;

/**
 * Starts the publisher's process if the lab needs one. If the lab has a supervisor, the publisher runs in it.
 */
export async function startPublisher({ folder, plan }: DriverLab): Promise<void> {
  if (describeLab(plan).hasSupervisor || publishingOf(plan) === 'none') return;
  await using _lock = await takeBriefLock(folder.path, 'starting-supervisor');
  if (await hasRecordedProcess(folder.path, RECORD)) return;

  // There is always a load balancer port to publish, because Ingresses have two.
  const file = publishingOf(plan) === 'all' ? 'lab.json' : join('images', NODE_PORTS_MARKER);
  const { command, args } = kubelabCommand(['publisher', `--lab-folder=${folder.path}`]);
  const words = ['-c', WHEN_NEEDED, 'kubelab-publisher', folder.path, file, command, ...args];
  await spawnRecorded('publisher', { command: '/bin/sh', args: words }, folder, RECORD);
}

export async function stopPublisher({ folder }: Pick<DriverLab, 'folder'>): Promise<void> {
  await endLeftovers(folder.path, undefined, RECORD);
}

/** Makes a running lab publish what its stored plan says. */
export async function applyPublishing(lab: DriverLab): Promise<void> {
  const publishing = publishingOf(lab.plan);
  if (publishing === 'none') await stopPublisher(lab);
  else await startPublisher(lab);

  const ports = await (publishing === 'all' ? publishedPorts(lab) : askPublisher(lab));
  const isExpected = publishing === 'all' || (publishing !== 'none' && describeLab(lab.plan).hasSupervisor);
  if (isExpected && ports === undefined)
    throw new Error('the publisher is not running: stop the lab and start it again');
}

/**
 * Returns the published ports, including those of a Service that has just been created. Returns undefined
 * if the lab publishes nothing, or if its publisher is not running.
 */
export async function publishedPorts(lab: DriverLab): Promise<readonly PublishedPort[] | undefined> {
  const { folder, plan } = lab;
  if (publishingOf(plan) === 'none') return undefined;

  for (const startMs = performance.now(); performance.now() - startMs < START_MS; await delay(100)) {
    const ports = await askPublisher(lab);
    if (ports !== undefined || !(await hasRecordedProcess(folder.path, RECORD))) return ports;
    await writeFile(join(folder.images, NODE_PORTS_MARKER), '', { flag: 'wx' }).catch(expecting('EEXIST'));
  }
  throw new Error(`the publisher did not start: see ${folder.log('publisher')}`);
}

async function askPublisher({ folder }: DriverLab): Promise<readonly PublishedPort[] | undefined> {
  const reply = await askSupervisor(folder.socket, { op: 'status', withPorts: true });
  if (reply?.ok === false) throw new Error(reply.error);
  return reply?.ports;
}
