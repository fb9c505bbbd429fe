import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { attempt, type Logger } from '@kubelab/component-base';
import { ifMissing } from '@kubelab/component-base/errors';
import { type IpNetwork, ofFamily, parseNetwork } from '@kubelab/component-base/ip';
import { removeTree } from '@kubelab/component-base/remove-tree';
import type { EngineSettings } from '@kubelab/lab/folder';
import { tryRun } from '@kubelab/lab/processes';
import type { ChildCommand } from './children.ts';
import { BRIDGE_PLUGIN, type CniFolders, mountCniFolders, STANDARD_CNI } from './cni-folders.ts';
import { type Files, writeFiles } from './files.ts';
import type { NodeFlags } from './flags.ts';
import { type NodeCgroups, runcWrapper } from './runc-wrapper.ts';

const DOCKER_HUB = 'https://registry-1.docker.io';
const NETWORK_FILE = '10-kubelab.conflist';
const CONTAINERD_SOCKET = '/run/containerd/containerd.sock';

/** Configuration files that let `crictl` and `nerdctl` find the node's pods without flags. */
export const CLIENT_FILES = {
  '/etc/crictl.yaml': `runtime-endpoint: unix://${CONTAINERD_SOCKET}\nimage-endpoint: unix://${CONTAINERD_SOCKET}\n`,
  '/etc/nerdctl/nerdctl.toml': 'namespace = "k8s.io"\n',
};

/** A JSON string is also a valid TOML string. */
export const quoted = (value: string) => JSON.stringify(value);

type Snapshotter = 'overlayfs' | 'native';

/** What the node's kernel and file system support. */
export interface NodeSupport {
  readonly cgroups: NodeCgroups;
  readonly snapshotter: Snapshotter | undefined;
}

/**
 * Chooses containerd's snapshotter by testing whether overlayfs works in the node's data folder. It does not
 * work if that folder is itself on overlayfs. containerd then uses the `native` snapshotter, which copies
 * images.
 */
export async function chooseSnapshotter(data: string): Promise<Snapshotter> {
  const script = `cd "$0" && mkdir -p lower upper work merged &&
    mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work overlay merged && mkdir -p merged/written`;
  const folder = join(data, 'overlay-trial');
  await mkdir(folder, { recursive: true });
  // The `native` snapshotter works everywhere, so it is a safe choice after any failure.
  const works = (await tryRun(['unshare', '--mount', 'sh', '-c', script, folder])) !== undefined;
  await removeTree(folder);
  return works ? 'overlayfs' : 'native';
}

/** Prepares containerd, with its CRI plugin, as the node's only container runtime. */
export async function prepareContainerd(
  flags: NodeFlags,
  cni: CniFolders,
  settings: EngineSettings,
  support: NodeSupport,
): Promise<ChildCommand> {
  const folder = join(flags['data-dir'], 'containerd');
  const config = join(folder, 'config.toml');
  await writeFiles('/', {
    ...CLIENT_FILES,
    [config]: await configureContainerd(flags, cni, settings, support),
  });
  return {
    name: 'containerd',
    program: 'containerd',
    args: ['--config', config, '--log-level', 'warn'],
    env: settings.env,
  };
}

/** Returns the text of containerd's configuration file, and writes the files that it refers to. */
export async function configureContainerd(
  flags: NodeFlags,
  cni: CniFolders,
  settings: EngineSettings,
  { cgroups, snapshotter }: NodeSupport,
): Promise<string> {
  const folder = join(flags['data-dir'], 'containerd');
  await mkdir(folder, { recursive: true });
  const hosts = join(folder, 'hosts');
  await removeTree(hosts);
  for (const [host, text] of registryHosts(settings)) {
    await mkdir(join(hosts, host), { recursive: true });
    await writeFile(join(hosts, host, 'hosts.toml'), text);
  }
  // containerd looks for `hosts.toml` files in these folders, in order. Leave out the generated folder if it
  // is empty, because some containerd versions accept only one folder.
  const { hostsDir = hosts } = settings;
  const folders = new Set(registryHosts(settings).size === 0 ? [hostsDir] : [hostsDir, hosts]);
  const wrapper = runcWrapper(cgroups);
  const runc = wrapper && join(folder, 'runc');
  if (runc !== undefined) await writeFile(runc, wrapper ?? '', { mode: 0o755 });
  return containerdConfig(folder, [...folders].join(':'), cni, await canLowerOomScore(), {
    snapshotter,
    runc,
  });
}

/** Mounts and returns the runtime's CNI folders, and installs kubelab's plugin unless `--cni=none`. */
export async function prepareCni(flags: NodeFlags, podCidr: string, log: Logger): Promise<CniFolders> {
  if (flags.cni === 'none') return mountCniFolders(flags['data-dir']).then(() => STANDARD_CNI);

  const cni = await mountCniFolders(flags['data-dir'], log);
  const present = await readFile(join(cni.config, NETWORK_FILE), 'utf8').catch(ifMissing);
  await writeFiles('/', await bridgeFiles(cni, podCidr, present));
  return cni;
}

/**
 * Returns kubelab's CNI plugin and its network file. If `present` is a valid network file, only the entry of
 * kubelab's plugin is updated, so that chained plugins stay.
 */
export async function bridgeFiles(cni: CniFolders, podCidr: string, present = ''): Promise<Files> {
  const wanted = networkConfig(podCidr);
  const found = attempt(() => JSON.parse(present) as { plugins?: ({ type?: string } | null)[] } | null);
  const plugins = Array.isArray(found?.plugins)
    ? found.plugins.flatMap((plugin) => (plugin?.type === 'kubelab-bridge' ? wanted.plugins : [plugin]))
    : undefined;

  return {
    [join(cni.programs, 'kubelab-bridge')]: await readFile(BRIDGE_PLUGIN, 'utf8'),
    [join(cni.config, NETWORK_FILE)]: `${JSON.stringify(plugins ? { ...found, plugins } : wanted)}\n`,
  };
}

/**
 * Returns the CNI network configuration. The plugin uses the same host number for a pod's IPv4 and IPv6
 * addresses. The IPv6 address is `prefix6` followed by that number.
 */
export function networkConfig(podCidr: string) {
  const six = parseNetwork(ofFamily(podCidr, 'IPv6') ?? '');
  const plugin = {
    type: 'kubelab-bridge',
    subnet: ofFamily(podCidr, 'IPv4') ?? '',
    ...(six === undefined ? {} : { prefix6: prefixOf(six), mask6: String(six.prefixBits) }),
  };
  return { cniVersion: '0.4.0', name: 'kubelab', plugins: [plugin] };
}

/** Returns the first seven groups of the IPv6 address, uncompressed, followed by a colon. */
function prefixOf({ first }: IpNetwork): string {
  const groups = [112n, 96n, 80n, 64n, 48n, 32n, 16n].map((shift) =>
    ((first >> shift) & 0xffffn).toString(16),
  );
  return `${groups.join(':')}:`;
}

/**
 * Returns the `hosts.toml` content for each registry with custom settings. CIDRs in Docker's list of insecure
 * registries are skipped, because containerd only matches registries by name. Pure.
 */
export function registryHosts(settings: EngineSettings): Map<string, string> {
  const { registryMirrors = [], insecureRegistries = [], hostMirrors = {}, unverified = [] } = settings;
  const entry = (url: string, skipsVerify: boolean) =>
    `[host.${quoted(url)}]\n  capabilities = ["pull", "resolve"]\n  skip_verify = ${skipsVerify}\n`;
  const mirror = (url: string) =>
    entry(url, [...insecureRegistries, ...unverified].includes(URL.parse(url)?.host ?? ''));
  // The path of a containerd endpoint is the root of the registry API. To the path of a Docker mirror, `/v2`
  // is appended.
  const endpoint = (url: string) =>
    mirror(url) + ((URL.parse(url)?.pathname ?? '/') === '/' ? '' : '  override_path = true\n');
  const files = new Map<string, string>();
  if (registryMirrors.length > 0)
    files.set('docker.io', `server = "${DOCKER_HUB}"\n${registryMirrors.map(mirror).join('')}`);
  // An insecure registry may use plain HTTP, or a certificate from an unknown CA, so both are allowed.
  for (const host of insecureRegistries.filter((name) => !name.includes('/'))) {
    const ways = [`https://${host}`, `http://${host}`].map(
      (url) => `[host.${quoted(url)}]\n  capabilities = ["pull", "resolve", "push"]\n  skip_verify = true\n`,
    );
    files.set(host, `server = ${quoted(`https://${host}`)}\n${ways.join('')}`);
  }
  for (const [host, urls] of Object.entries(hostMirrors)) files.set(host, urls.map(endpoint).join(''));
  for (const host of unverified.filter((name) => !insecureRegistries.includes(name))) {
    const url = ['docker.io', 'registry-1.docker.io'].includes(host) ? DOCKER_HUB : `https://${host}`;
    const name = url === DOCKER_HUB ? 'docker.io' : host;
    const before = files.get(name) ?? files.get('_default') ?? '';
    // Skip duplicates, because TOML does not allow a table to be defined twice.
    if (!before.includes(`[host.${quoted(url)}]`)) files.set(name, before + entry(url, true));
  }
  return files;
}

/**
 * Reports whether a negative OOM score can be set, by briefly setting one on the current process. Guaranteed
 * pods need a negative score, and setting it requires CAP_SYS_RESOURCE on the host.
 */
export async function canLowerOomScore(): Promise<boolean> {
  const file = '/proc/self/oom_score_adj';
  try {
    const own = await readFile(file, 'utf8');
    await writeFile(file, '-1000');
    await writeFile(file, own);
    return true;
  } catch {
    // Whatever prevents this write would also prevent the runtime's.
    return false;
  }
}

/**
 * Returns the text of containerd's configuration file. `hosts` is the folder that contains the registry
 * settings. Pure.
 */
export function containerdConfig(
  folder: string,
  hosts: string,
  cni: CniFolders,
  lowersOomScores: boolean,
  {
    snapshotter = 'overlayfs',
    runc,
  }: { readonly snapshotter?: Snapshotter | undefined; readonly runc?: string | undefined } = {},
): string {
  const cri = 'plugins."io.containerd.grpc.v1.cri"';
  // The nodes of kind also have `test-handler`, a second name for runc with which a RuntimeClass can be tried
  // out.
  const handlers = ['runc', 'test-handler'].map(
    (name) => `    [${cri}.containerd.runtimes.${name}]
      runtime_type = "io.containerd.runc.v2"
      [${cri}.containerd.runtimes.${name}.options]
        # kubelab's kubelet supports only the cgroupfs driver. If this is true, pods cannot start.
        SystemdCgroup = false
${runc === undefined ? '' : `        BinaryName = ${quoted(runc)}\n`}`,
  );
  return `version = 2
root = ${quoted(join(folder, 'root'))}
state = "/run/containerd"
# Would only warn that it is not configured.
disabled_plugins = ["io.containerd.snapshotter.v1.devmapper"]

[grpc]
  address = ${quoted(CONTAINERD_SOCKET)}

[${cri}]
  sandbox_image = "docker.io/kubelab/pause:1"
  # Without this, a node that cannot lower OOM scores would start no pods.
  restrict_oom_score_adj = ${!lowersOomScores}
  disable_apparmor = true
  # Since containerd 2.1, all pulls share these slots, so with only 3, a cached image would wait for a download.
  max_concurrent_downloads = 500
  # The defaults since containerd 2.0: pods without root can listen on port 80 and use ping.
  enable_unprivileged_ports = true
  enable_unprivileged_icmp = true
  [${cri}.registry]
    config_path = ${quoted(hosts)}
  [${cri}.cni]
    bin_dir = ${quoted(cni.programs)}
    conf_dir = ${quoted(cni.config)}
  [${cri}.containerd]
    snapshotter = ${quoted(snapshotter)}
    # Makes containerd 2.1 and later pull without the transfer service, which cannot unpack for the native snapshotter, and which
    # reads only one folder in config_path.
    disable_snapshot_annotations = false
    default_runtime_name = "runc"
${handlers.join('')}`;
}
