/** Writes the units and configuration files of a node with systemd. `boot.sh` starts systemd afterwards. */
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ownInterfaces } from '@kubelab/component-base/own-network';
import { type EngineSettings, kubeadmKubeconfig } from '@kubelab/lab/folder';
import { type FlagValues, KUBELET_KUBECONFIG } from '@kubelab/lab/plan';
import { run, runHere } from '@kubelab/lab/processes';
import { kubelabCommand, nodeVariables } from '@kubelab/lab/self';
import { mountCniFolders, STANDARD_CNI } from '../cni-folders.ts';
import { bridgeFiles, CLIENT_FILES, configureContainerd, type NodeSupport } from '../containerd.ts';
import { type Files, writeFiles } from '../files.ts';
import type { NodeFlags } from '../flags.ts';
import { bind, ownMachineId } from '../prepare.ts';
import { CA_FILE, CERT_DIR, KUBELET_ENVIRONMENT, kubeletEnvironment, kubeletFiles } from './kubelet-files.ts';
import { bootFiles, SSH_FILES, SSH_FOLDER, sshAddressFiles } from './system-files.ts';

const MACHINE = fileURLToPath(new URL('machine.sh', import.meta.url));
/** `machine.sh` installs the files below this folder. */
const DEFAULTS = '/run/kubelab/defaults';

export async function setUpSystemd(
  flags: NodeFlags,
  settings: FlagValues,
  engine: EngineSettings,
  support: NodeSupport,
): Promise<void> {
  const data = flags['data-dir'];
  if (!['cgroup.controllers', 'systemd'].some((name) => existsSync(join('/sys/fs/cgroup', name))))
    throw new Error('systemd needs cgroup v2, or cgroup v1 with the name=systemd hierarchy, on the host');
  await keepOnVolume(data);
  await installSshKeys(flags['config-dir']);
  const { PATH } = process.env;
  // Pass the snapshotter as an environment variable, because the kubelet imports images with ctr, and ctr
  // does not read containerd's configuration.
  const variables = { PATH, ...nodeVariables(), CONTAINERD_SNAPSHOTTER: support.snapshotter };
  const { lo } = networkInterfaces();
  await writeFiles('/', {
    ...sshAddressFiles(Object.values({ lo, ...ownInterfaces().own }).flatMap((list) => list ?? [])),
    ...bootFiles({ ...engine.env, PATH }),
    [KUBELET_ENVIRONMENT]: kubeletEnvironment(settings, variables),
  });
  await mountCniFolders(data);
  await installDefaults({
    ...kubeletFiles(settings, flags['kubelet-arg'], kubelabCommand(['kubelet'])),
    ...(await credentialFiles(flags['config-dir'])),
    ...SSH_FILES,
    ...CLIENT_FILES,
    '/etc/containerd/config.toml': await configureContainerd(flags, STANDARD_CNI, engine, support),
  });
}

/**
 * Installs the CNI files for the pod network. containerd watches the CNI folder, so containerd can be started
 * earlier, before the node has a pod CIDR.
 */
export async function installPodNetwork(podCidr: string): Promise<void> {
  await installDefaults(await bridgeFiles(STANDARD_CNI, podCidr));
}

/**
 * Stores `/etc/kubernetes` and the machine ID on the node's volume, so that they persist when its container
 * is replaced. The machine ID matters because journald names its log folder after it.
 */
async function keepOnVolume(data: string): Promise<void> {
  await writeFile('/etc/machine-id', await readFile(await ownMachineId(data)));
  // On a control-plane node, the folder is mounted from the host.
  if ((await readFile('/proc/self/mountinfo', 'utf8')).includes(' /etc/kubernetes ')) return;
  await mkdir(join(data, 'kubernetes/manifests'), { recursive: true });
  await bind(join(data, 'kubernetes'), '/etc/kubernetes');
}

async function installSshKeys(config: string): Promise<void> {
  await mkdir(SSH_FOLDER, { recursive: true });
  const install = async (name: string) => {
    await writeFile(join(SSH_FOLDER, name), await readFile(join(config, `pki/ssh-${name}.key`)), {
      mode: 0o600,
    });
    return run(['ssh-keygen', '-y', '-f', join(SSH_FOLDER, name)]);
  };
  await writeFile(join(SSH_FOLDER, 'root.pub'), await install('root'));
  await writeFile(join(SSH_FOLDER, 'known_hosts'), `* ${await install('host')}`);
}

/**
 * Returns the kubelet's kubeconfig, certificates and keys. As with kubeadm, one file contains both the client
 * certificate and its key.
 */
async function credentialFiles(config: string): Promise<Files> {
  const read = (file: string) => readFile(join(config, file), 'utf8');
  const client = `${CERT_DIR}/kubelet-client-current.pem`;
  const user = { 'client-certificate': client, 'client-key': client };
  return {
    [KUBELET_KUBECONFIG]: await kubeadmKubeconfig(await read('kubelet.conf'), { user }),
    [CA_FILE]: await read('pki/ca.crt'),
    [client]: `${(await read('pki/kubelet-client.crt')).trimEnd()}\n${await read('pki/kubelet-client.key')}`,
    [`${CERT_DIR}/kubelet.crt`]: await read('pki/kubelet.crt'),
    [`${CERT_DIR}/kubelet.key`]: await read('pki/kubelet.key'),
  };
}

/** Installs the default files with `machine.sh`. It leaves the user's changes alone (SYSTEMD-2). */
async function installDefaults(files: Files): Promise<void> {
  await writeFiles(DEFAULTS, files);
  if ((await runHere(['bash', MACHINE, 'install'])) !== 0)
    throw new Error("could not install the node's configuration files");
}
