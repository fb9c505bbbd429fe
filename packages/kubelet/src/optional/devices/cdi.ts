import { join } from 'node:path';
import { readConfigFile } from '@kubelab/api/config-file';
import type { Mount } from '../../core/runtime.ts';
import { namesIn } from '../../files.ts';
import type { Grant } from '../part.ts';
import type { DeviceGrant } from './messages.ts';

/** The folders with CDI specs. Later folders take precedence. */
const CDI_FOLDERS = ['/etc/cdi', '/var/run/cdi'];

interface ContainerEdits {
  readonly env?: readonly string[];
  readonly deviceNodes?: readonly {
    readonly path: string;
    readonly hostPath?: string;
    readonly permissions?: string;
  }[];
  readonly mounts?: readonly {
    readonly hostPath: string;
    readonly containerPath: string;
    readonly options?: readonly string[];
  }[];
  readonly hooks?: readonly unknown[];
}

interface CdiSpec {
  /** `vendor.example/class` */
  readonly kind?: string;
  readonly devices?: readonly { readonly name: string; readonly containerEdits?: ContainerEdits }[];
  /** Edits that apply to every device. */
  readonly containerEdits?: ContainerEdits;
}

/**
 * Returns the container edits for Container Device Interface (CDI) devices, given their full names:
 * `vendor.example/class=name`. The kubelet applies the edits itself, because only newer engines support CDI,
 * and each engine has its own option for it.
 */
export async function cdiEdits(
  names: readonly string[],
  folders: readonly string[] = CDI_FOLDERS,
): Promise<DeviceGrant[]> {
  if (names.length === 0) return [];
  const specs = (await Promise.all(folders.map(specsIn))).flat();
  const shared = new Set<ContainerEdits>();
  const own = names.map((name) => {
    for (const spec of specs.toReversed()) {
      const device = spec.devices?.find((one) => `${spec.kind}=${one.name}` === name);
      if (device === undefined) continue;
      if (spec.containerEdits !== undefined) shared.add(spec.containerEdits);
      return grantOf(name, device.containerEdits ?? {});
    }
    throw new Error(`unresolvable CDI device ${name}`);
  });
  return [...[...shared].map((edits) => grantOf(names.join(', '), edits)), ...own];
}

function grantOf(
  name: string,
  { env = [], deviceNodes = [], mounts = [], hooks = [] }: ContainerEdits,
): DeviceGrant {
  if (hooks.length > 0) throw new Error(`CDI device ${name} requires hooks, which are not supported`);
  return {
    envs: Object.fromEntries(
      env.map((text) => [text.split('=', 1)[0] ?? '', text.slice(text.indexOf('=') + 1)]),
    ),
    devices: deviceNodes.map(({ path, hostPath, permissions }) => {
      return { containerPath: path, hostPath: hostPath ?? path, permissions: permissions ?? 'rwm' };
    }),
    mounts: mounts.map(({ hostPath, containerPath, options = [] }) => {
      return { hostPath, containerPath, readOnly: options.includes('ro') };
    }),
    annotations: {},
    cdiDevices: [],
  };
}

async function specsIn(folder: string): Promise<CdiSpec[]> {
  const names = await namesIn(folder);
  const files = names.filter((name) => /\.(json|yaml)$/.test(name)).toSorted();
  return Promise.all(files.map(async (name) => (await readConfigFile(join(folder, name))) as CdiSpec));
}

/** Converts the grants that device plugins made to a container into container runtime options. */
export async function grantedOptions(
  granted: readonly DeviceGrant[],
): Promise<Required<Omit<Grant, 'cpuset'>>> {
  const cdiNames = granted.flatMap(({ cdiDevices }) => cdiDevices.map(({ name }) => name));
  const grants = [...granted, ...(await cdiEdits([...new Set(cdiNames)]))];
  return {
    env: grants.flatMap(({ envs }) => Object.entries(envs)),
    mounts: grants.flatMap(({ mounts }) =>
      mounts.map(({ hostPath, containerPath, readOnly }): Mount => {
        return { hostPath, containerPath, readOnly, propagation: 'private' };
      }),
    ),
    devices: grants.flatMap(({ devices }) => devices),
    annotations: Object.assign({}, ...grants.map(({ annotations }) => annotations)) as Record<string, string>,
  };
}
