/**
 * Runs in the namespaces that `stub-resolver.long.test.ts` creates. It answers DNS queries on 127.0.0.53, as
 * systemd-resolved does, and starts a Docker engine. It then prints whether containers with the DNS options
 * of a lab's members resolve an outside name.
 */
import { createSocket } from 'node:dgram';
import { join } from 'node:path';
import { decode, encode } from 'dns-packet';
import { composeFile } from '../../packages/lab/src/compose/file.ts';
import { composePlan } from '../../packages/lab/src/compose/plan.ts';
import { containerSpec } from '../../packages/lab/src/drivers/docker/containers.ts';
import { engineKind } from '../../packages/lab/src/drivers/docker/probe.ts';
import { startEngine } from '../support/engine.ts';
import { execute, must } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

const [folder = ''] = process.argv.slice(2);
const ADDRESS = '192.0.2.7';
const docker = async (...words: string[]) => must(words.join(' '), await execute('docker', words));

async function resolves(options: readonly string[]): Promise<boolean> {
  const flags = ['--rm', '--network=lab', ...options.map((option) => `--dns-option=${option}`)];
  const { stdout } = await execute('docker', [
    'run',
    ...flags,
    TEST_IMAGE,
    'nslookup',
    '-type=a',
    'registry.test',
  ]);
  return stdout.includes(ADDRESS);
}

const stub = createSocket('udp4').on('message', (message, { port, address }) => {
  const { id, questions = [] } = decode(message);
  const answers = questions.map(({ name }) => ({ type: 'A', name, data: ADDRESS }) as const);
  stub.send(encode({ type: 'response', id, questions, answers }), port, address);
});
stub.bind(53, '127.0.0.53').unref();

const stopEngine = await startEngine();
try {
  await writeTestImage(join(folder, 'web.tar'), findBusybox() ?? '');
  await docker('load', '--input', join(folder, 'web.tar'));
  await docker('network', 'create', 'lab');

  const plan = composePlan();
  const paths = { folder, images: folder, socket: folder, config: () => folder, manifests: () => folder };
  const context = { image: TEST_IMAGE, labels: [], ...paths, ...(await engineKind()) };
  const services = composeFile().services as Record<string, { dns_opt?: string[] }>;
  const found: Record<string, boolean> = {
    'Compose kubectl': await resolves(services.kubectl?.dns_opt ?? []),
  };
  for (const member of plan.members.filter(({ name }) =>
    ['node-1', 'apiserver-1', 'images-1'].includes(name),
  )) {
    const { words } = containerSpec(plan, member, context);
    found[member.name] = await resolves(words.filter((_, index) => words[index - 1] === '--dns-option'));
    found[`Compose ${member.name}`] = await resolves(services[member.name]?.dns_opt ?? []);
  }
  console.log(JSON.stringify(found));
} finally {
  await stopEngine();
}
