/** Runs the machine's installed CRI-O as a node's runtime. */
import { join } from 'node:path';
import { ARCHIVE_REGISTRY } from '@kubelab/component-base/default-networks';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import type { EngineSettings } from '@kubelab/lab/folder';
import { CRIO_PROGRAMS_FOLDER, findProgram } from '@kubelab/lab/processes';
import { type ChildCommand, CRIO_ENDPOINT } from './children.ts';
import type { CniFolders } from './cni-folders.ts';
import { canLowerOomScore, chooseSnapshotter, quoted } from './containerd.ts';
import { writeFiles } from './files.ts';
import type { NodeFlags } from './flags.ts';

/**
 * The kubelet's temporary registry, from which CRI-O pulls the pause image and all other images that are
 * loaded from archives.
 */
const KUBELET_REGISTRY = `${ARCHIVE_REGISTRY.host}:${ARCHIVE_REGISTRY.port}`;

/**
 * A shell snippet that replaces a negative OOM score with 0. Without CAP_SYS_RESOURCE, runc fails to start a
 * container with a negative score. containerd has an option to prevent such scores, but CRI-O does not.
 */
const WITHOUT_LOW_SCORES = `for word; do
  [ "$last" != --bundle ] || sed -i 's/^\\(\\s*"oomScoreAdj": *\\)-[0-9]*/\\10/' "$word/config.json"
  last=$word
done
`;

/**
 * Writes CRI-O's configuration. The machine's configuration in `/etc/crio` is not read, because it may expect
 * systemd.
 */
export async function prepareCrio(
  flags: NodeFlags,
  cni: CniFolders,
  settings: EngineSettings,
): Promise<ChildCommand> {
  const hasOverlay = (await chooseSnapshotter(flags['data-dir'])) === 'overlayfs';
  const folder = join(flags['data-dir'], 'crio');
  const forwarded = flags['registry-forward']?.split('=')[0]?.split(',') ?? [];
  const config = join(folder, 'crio.conf');
  // Look up the full path of runc, because CRI-O does not always pass PATH to child processes.
  const runc = (await findProgram('runc')) ?? 'runc';
  const restriction = (await canLowerOomScore()) ? '' : WITHOUT_LOW_SCORES;
  await writeFiles('/', {
    [join(folder, 'runc')]: `#!/bin/sh\n${restriction}exec ${shellQuote(runc)} "$@"\n`,
    [config]: crioConfig(folder, cni, { hasOverlay, hasOwnCni: flags.cni !== 'none' }),
    [join(folder, 'policy.json')]: '{"default":[{"type":"insecureAcceptAnything"}]}\n',
    '/etc/containers/registries.conf.d/kubelab.conf': registriesConfig(settings, forwarded),
    '/etc/crictl.yaml': `runtime-endpoint: ${CRIO_ENDPOINT}\nimage-endpoint: ${CRIO_ENDPOINT}\n`,
  });
  return {
    name: 'crio',
    program: 'crio',
    args: ['--config', config, '--config-dir', '', '--log-level', 'warn'],
    env: { ...settings.env, PATH: `${CRIO_PROGRAMS_FOLDER}:${process.env['PATH']}` },
  };
}

function crioConfig(
  folder: string,
  cni: CniFolders,
  { hasOverlay, hasOwnCni }: { readonly hasOverlay: boolean; readonly hasOwnCni: boolean },
): string {
  return `[crio]
root = ${quoted(join(folder, 'root'))}
runroot = "/run/containers/storage"
storage_driver = "${hasOverlay ? 'overlay' : 'vfs'}"
version_file_persist = ${quoted(join(folder, 'version'))}
clean_shutdown_file = ${quoted(join(folder, 'clean.shutdown'))}

[crio.runtime]
cgroup_manager = "cgroupfs"
default_runtime = "runc"
selinux = false
apparmor_profile = "unconfined"
enable_criu_support = false
# The machine's interrupts are not the node's.
irqbalance_config_restore_file = "disable"
# With kubelab's CNI plugin, the kubelet forwards host ports.
disable_hostport_mapping = ${hasOwnCni}

[crio.runtime.runtimes.runc]
runtime_path = ${quoted(join(folder, 'runc'))}
runtime_root = "/run/crio/runc"
monitor_cgroup = "pod"
monitor_env = [${quoted(`PATH=${CRIO_PROGRAMS_FOLDER}:${process.env['PATH']}`)}]

[crio.image]
pause_image = "${KUBELET_REGISTRY}/docker.io/kubelab/pause:1"
signature_policy = ${quoted(join(folder, 'policy.json'))}

[crio.network]
network_dir = ${quoted(cni.config)}
plugin_dirs = [${quoted(cni.programs)}]

[crio.nri]
enable_nri = false
`;
}

/**
 * Returns the registry settings in containers-registries.conf format. CIDRs among the insecure registries are
 * left out, because the format does not support them. `plain` lists the registries that do not use TLS. The
 * function has no side effects.
 */
export function registriesConfig(settings: EngineSettings, plain: readonly string[]): string {
  const { registryMirrors = [], insecureRegistries = [] } = settings;
  const insecure = new Set([
    KUBELET_REGISTRY,
    ...plain,
    ...insecureRegistries.filter((name) => !name.includes('/')),
  ]);
  const table = (name: string, location: string, isInsecure: boolean) =>
    `\n[[${name}]]\nlocation = ${quoted(location)}\ninsecure = ${isInsecure}\n`;
  const mirrors = registryMirrors
    .flatMap((text) => URL.parse(text) ?? [])
    .map(({ protocol, host, pathname }) =>
      table(
        'registry.mirror',
        host + pathname.replace(/\/$/, ''),
        protocol === 'http:' || insecure.has(host),
      ),
    );
  return [
    'unqualified-search-registries = ["docker.io"]\n',
    ...[...insecure].map((host) => table('registry', host, true)),
    ...(mirrors.length === 0 ? [] : [table('registry', 'docker.io', false), ...mirrors]),
  ].join('');
}
