/**
 * Finds the host files that a component's flags refer to. In kind, `extraMounts` mount a file into the
 * control plane node, and `extraVolumes` mount it from there into the component's pod. Pure.
 */
import { posix } from 'node:path';
import {
  AUDIT_LOG,
  isWithin,
  KUBEADM_PKI,
  mountAt,
  type NodeMount,
  type Part,
  repeated,
} from '@kubelab/lab/plan';
import { Fields } from '../../../core/fields.ts';
import type { Setting } from './settings.ts';

/** The node's folders that kubeadm mounts into the component's pod by default. */
const CERTIFICATE_FOLDERS = [
  KUBEADM_PKI,
  '/etc/ssl/certs',
  '/etc/pki',
  '/etc/ca-certificates',
  '/usr/share/ca-certificates',
  '/usr/local/share/ca-certificates',
];
const BUILT_IN: Readonly<Record<Part, readonly string[]>> = {
  etcd: [`${KUBEADM_PKI}/etcd`],
  apiserver: CERTIFICATE_FOLDERS,
  scheduler: [],
  'controller-manager': CERTIFICATE_FOLDERS,
};

/** For each component, matches the files in kubeadm's certificate folder that kubelab provides itself. */
const OWN_PKI: Readonly<Record<Part, RegExp | undefined>> = {
  etcd: undefined,
  apiserver:
    /^((etcd\/|front-proxy-)?ca\.crt|sa\.(key|pub)|(apiserver(-(etcd|kubelet)-client)?|front-proxy-client)\.(crt|key))$/,
  scheduler: undefined,
  'controller-manager': /^(ca\.(crt|key)|sa\.key)$/,
};

const FILE_FLAG = /(file|-path|(?<!^runtime)-config|^config)$/;
/**
 * Other flags that can name a file. In the remaining flags, a slash starts a URL path, an etcd key or a name.
 */
const PATH_FLAG = /(certificate|authority|key|dir|kubeconfig|outputs)$/;
const SYSTEM_CERTIFICATES = '/etc/ssl/certs/ca-certificates.crt';

/**
 * The folder inside the lab that holds the audit log by default. It is used unless the kind configuration
 * file mounts a host path at the log's location.
 */
const AUDIT_FOLDER = { hostPath: 'data/audit', isInLab: true, readOnly: false } as const;
const AUDIT_MOUNT: NodeMount = { ...AUDIT_FOLDER, containerPath: '/var/log/kubelab-audit' };

/** Reads `extraVolumes`. Each volume mounts a path on the node (`hostPath`) into the component's pod. */
export function readVolumes(setting: Setting): NodeMount[] {
  return setting.list.map((volume, index) => {
    const fields = new Fields(volume, `${setting.name}[${index}]`);
    return {
      hostPath: fields.text('hostPath') ?? fields.fail('hostPath', 'the path on the node is required'),
      containerPath: fields.text('mountPath') ?? fields.fail('mountPath', 'the path in the pod is required'),
      readOnly: fields.flag('readOnly') ?? false,
    };
  });
}

export interface ComponentFlag {
  readonly setting: Setting;
  readonly value: string;
}

/** Returns the components' flags and mounts. `extraMounts` are the mounts of the first control plane node. */
export function mountComponentFiles(
  parts: readonly { part: Part; flags: readonly ComponentFlag[]; volumes: readonly NodeMount[] }[],
  extraMounts: readonly NodeMount[],
) {
  const mounted = parts
    .map(({ part, flags, volumes }) => ({ part, ...mountFiles(part, flags, volumes, extraMounts) }))
    .filter(({ args }) => Object.keys(args).length > 0);
  const withFiles = mounted.filter(({ mounts }) => mounts !== undefined);
  return {
    /** Additional mounts for the first control plane node. */
    nodeMounts: mounted.flatMap(({ nodeMounts }) => nodeMounts),
    ...(mounted.length > 0 && {
      extraArgs: Object.fromEntries(mounted.map(({ part, args }) => [part, args])),
    }),
    ...(withFiles.length > 0 && {
      componentMounts: Object.fromEntries(withFiles.map(({ part, mounts }) => [part, mounts])),
    }),
  };
}

/**
 * Returns the mounts for the files that a component's flags refer to. Throws a usage error if such a file
 * would be missing even in a real kind cluster.
 */
function mountFiles(
  part: Part,
  flags: readonly ComponentFlag[],
  extraVolumes: readonly NodeMount[],
  extraMounts: readonly NodeMount[],
) {
  const builtIn = BUILT_IN[part].map((path) => ({ hostPath: path, containerPath: path, readOnly: true }));
  const volumes = [...extraVolumes, ...builtIn];
  const mounts = throughVolumes(volumes, extraMounts);
  const args: Record<string, string> = {};
  /** Additional mounts that make the audit log visible on the control plane node. */
  const nodeMounts: NodeMount[] = [];
  let hasFiles = false;
  for (const { setting, value } of flags) {
    const name = setting.key;
    const isFile = value !== '-' && (FILE_FLAG.test(name) || (value.startsWith('/') && PATH_FLAG.test(name)));
    const earlier = args[name];
    if (!isFile) args[name] = repeated(earlier, value);
    if (isFile && value === '') setting.reject("an empty path does not replace kubelab's default");
    // Skip a flag that points to the system CA certificates, because they are already the default. Keep the
    // flag if a mount replaces those certificates.
    if (!isFile || value === '' || (value === SYSTEM_CERTIFICATES && !mountAt(mounts, value))) continue;
    hasFiles = true;
    const paths = value.split(',').map((path) => posix.resolve('/', path));
    args[name] = repeated(earlier, paths.join(','));
    for (const path of paths) {
      const mount = mountAt(mounts, path);
      if (name !== AUDIT_LOG) {
        if (mount === undefined) requireOwnFile(part, path, setting, volumes);
      } else if (mount === undefined) {
        args[name] = posix.join(AUDIT_MOUNT.containerPath, posix.basename(path));
        mounts.push(AUDIT_MOUNT);
        nodeMounts.push(auditLogOnNode(mountAt(volumes, path)?.hostPath ?? path, extraMounts));
      } else if (mount.readOnly) setting.fail(`${path} is on a read-only mount`);
    }
  }
  // `mounts` are the mounts from the host into the component. They are undefined if no flag refers to a file.
  return { args, mounts: hasFiles ? mounts : undefined, nodeMounts };
}

/**
 * Combines the node's `extraMounts` with the pod's volumes, and returns the resulting mounts from the host
 * into the pod.
 */
function throughVolumes(volumes: readonly NodeMount[], extraMounts: readonly NodeMount[]): NodeMount[] {
  const mounts = volumes.flatMap(({ hostPath: onNode, containerPath: inPod, readOnly }) => {
    const inner = extraMounts.filter(({ containerPath }) => isWithin(containerPath, onNode));
    return [mountAt(extraMounts, onNode) ?? [], inner].flat().map((mount) => ({
      ...mount,
      containerPath: posix.resolve('/', inPod, posix.relative(onNode, mount.containerPath)),
      readOnly: readOnly || mount.readOnly,
    }));
  });
  return mounts.filter(
    (mount, at) => mounts.findIndex((each) => each.containerPath === mount.containerPath) === at,
  );
}

function requireOwnFile(part: Part, path: string, setting: Setting, volumes: readonly NodeMount[]): void {
  if (OWN_PKI[part]?.test(posix.relative(KUBEADM_PKI, path)) === true) return;
  const onNode = mountAt(volumes, path)?.hostPath;
  setting.fail(
    `${path} is not mounted from this machine`,
    onNode === undefined
      ? "add it to the component's extraVolumes, and to the extraMounts of the first control-plane node"
      : `add ${onNode} to the extraMounts of the first control-plane node`,
  );
}

/**
 * Returns the mount that makes the audit log visible on the node. It normally covers the log's whole folder,
 * so that rotated files are visible too. If the folder has other uses, as /var/log does, the mount covers
 * only the log file.
 */
function auditLogOnNode(path: string, extraMounts: readonly NodeMount[]): NodeMount {
  const folder = posix.dirname(path);
  const isShared =
    !isWithin(posix.dirname(folder), '/var/log') ||
    extraMounts.some(({ containerPath }) => isWithin(containerPath, folder));
  if (!isShared) return { ...AUDIT_FOLDER, containerPath: folder };
  return {
    ...AUDIT_FOLDER,
    hostPath: `${AUDIT_FOLDER.hostPath}/${posix.basename(path)}`,
    containerPath: path,
  };
}
