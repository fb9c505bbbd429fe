import type { Mount } from '../../runtime/types.ts';
import type { Grant } from '../part.ts';
import { cdiEdits } from './cdi.ts';
import type { DeviceGrant } from './messages.ts';

/** Converts the devices and options that plugins have granted a container to options of the runtime. */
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
