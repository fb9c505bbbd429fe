import { generateKeyPairSync } from 'node:crypto';
import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readJsonFile, replaceFile } from '@kubelab/component-base/durable-files';
import { pathExists } from '@kubelab/component-base/path-exists';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { describeLab, describeMember } from '../core/description.ts';
import { marksOf, type NodeMarks } from '../core/node-marks.ts';
import { type LabPlan, type MemberPlan, membersOf } from '../core/plan.ts';
import { proxiesOf, proxyVariables } from '../core/proxies.ts';
import type { RegistrySettings } from '../core/settings.ts';
import { type EngineRegistryInfo, nodeRegistries, type ProxyFiles } from '../core/engine-registries.ts';
import { run } from '../run.ts';
import { privateAuthorities, readCertificates } from './authorities.ts';
import {
  type EngineSettings,
  proxiesOfDaemon,
  readClientProxies,
  readMachineConfig,
  readRegistryAuthorities,
} from './engine-config.ts';
import type { DriverLab, LabFolder } from './folder.ts';

const SYSTEM_CERTIFICATES = '/etc/ssl/certs';

/**
 * Writes the settings of each node's engine next to the node's certificates: `node.json`, and private CAs in
 * `certs/`. Settings from the lab's configuration take precedence over the host's current ones.
 */
export async function writeNodeFiles({ folder, plan }: DriverLab): Promise<void> {
  const { hasContainers, needsEngine, hasSystemd } = describeLab(plan);
  if (!hasContainers) return;
  const own = plan.registries ?? {};
  const info = needsEngine ? await run(['docker', 'info', '--format', '{{json .}}']) : undefined;
  const engine = JSON.parse(info ?? '{}') as EngineRegistryInfo;
  const registries = nodeRegistries(proxiesOf(process.env), await readProxyFiles(plan), engine);
  const authorities = [...(own.certificates ?? []).flatMap(readCertificates), ...privateAuthorities()];
  authorities.push(...(await readRegistryAuthorities()));
  // The image server gets them too, because it downloads images for the nodes.
  for (const node of [...membersOf(plan, 'node'), ...membersOf(plan, 'images')]) {
    const config = folder.config(node.name);
    const certs = join(config, 'certs');
    await removeTree(certs);
    await mkdir(certs, { recursive: true });
    await writeFile(join(certs, 'authorities.pem'), authorities.join(''));
    const inside = describeMember(plan, node).runsAs === 'container' ? '/etc/kubelab/certs' : certs;
    const settings = engineSettings(plan, node, registries, inside);
    // Only the owner may read the file, because a proxy URL may contain a password. Every start rewrites it.
    const options = { mode: 0o600, isDurable: false };
    await replaceFile(join(config, 'node.json'), JSON.stringify(settings, undefined, 2), options);
    if (hasSystemd && node.kind === 'node') await writeSshKeys(folder, node.name);
  }
}

/**
 * Copies the lab's private SSH keys (the host key and root's key) to a node, generating them if they do not
 * exist yet. The node derives the public keys from them.
 */
async function writeSshKeys(folder: LabFolder, node: string): Promise<void> {
  await mkdir(join(folder.config(node), 'pki'), { recursive: true, mode: 0o700 });
  for (const file of ['pki/ssh-root.key', 'pki/ssh-host.key']) {
    const own = join(folder.path, file);
    if (!pathExists(own)) {
      // Use ECDSA, because OpenSSH can read such keys in the standard PEM format.
      const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
      await replaceFile(own, privateKey.export({ type: 'sec1', format: 'pem' }).toString(), { mode: 0o600 });
    }
    await copyFile(own, join(folder.config(node), file));
  }
}

export async function readProxyFiles(plan: LabPlan | undefined): Promise<ProxyFiles> {
  return {
    lab: plan?.registries,
    daemon: proxiesOfDaemon(await readMachineConfig()),
    client: await readClientProxies(),
  };
}

/**
 * A pure function that builds the settings for a node's container engine. The `certs` folder is added to
 * `SSL_CERT_DIR`, because Go programs trust all certificates in the folders that this variable lists.
 */
export function engineSettings(
  plan: LabPlan,
  node: MemberPlan,
  registries: RegistrySettings,
  certs: string,
): EngineSettings {
  const noProxy = [...(registries.noProxy ?? []), plan.memberCidr];
  return {
    registryMirrors: registries.mirrors,
    insecureRegistries: registries.insecure,
    hostMirrors: plan.registries?.hostMirrors,
    unverified: plan.registries?.unverified,
    hostsDir: plan.registries?.hostsDir,
    hostImages: describeLab(plan).hostImages,
    env: { ...proxyVariables({ ...registries, noProxy }), SSL_CERT_DIR: `${SYSTEM_CERTIFICATES}:${certs}` },
    // A node in a container needs no `mounts`, because the host's engine mounts the folders.
    mounts: describeMember(plan, node).runsAs === 'container' ? undefined : node.node?.mounts,
  };
}

/**
 * The file that stores each node's labels and taints, by node name. It is in the images folder, which the
 * image server's container can also read.
 */
const MARKS_FILE = 'node-marks.json';

/**
 * Records the nodes' labels and taints, so that saves can include them and a deleted Node gets them back when
 * it registers again.
 */
export async function recordMarks(
  { folder, plan }: DriverLab,
  kept: Readonly<Record<string, NodeMarks>> = {},
): Promise<void> {
  const marks = membersOf(plan, 'node').map((node) => [node.name, kept[node.name] ?? marksOf(plan, node)]);
  await replaceFile(join(folder.images, MARKS_FILE), JSON.stringify(Object.fromEntries(marks)));
}

/**
 * Returns the recorded labels and taints by node name. The result is empty until `kubelab up` has labelled
 * the nodes.
 */
export async function recordedMarks(images: string): Promise<Readonly<Record<string, NodeMarks>>> {
  return (await readJsonFile<Record<string, NodeMarks>>(join(images, MARKS_FILE))) ?? {};
}
