/**
 * Cleans up the pod `old`, as a restarted kubelet does. It also runs as a program, so that tests can kill it.
 */
import { realClock } from '@kubelab/component-base';
import { runCommand } from '../../machine/commands.ts';
import { CsiVolumes } from '../../optional/csi/csi-volumes.ts';
import { BlockDevices } from '../block-devices.ts';
import { LabVolumes } from '../lab-volumes.ts';
import { VolumeManager } from '../volume-manager.ts';

/** A CSI driver that unmounts and removes the folder that it is asked to unpublish or unstage. */
const driver = {
  call: (_rpc: string, { targetPath = '', stagingTargetPath = targetPath }: Record<string, string>) =>
    runCommand('sh', [
      '-c',
      '[ ! -e "$0" ] || rmdir "$0" || { umount "$0" && rmdir "$0"; }',
      stagingTargetPath,
    ]),
};

export async function tearDown(rootDir: string): Promise<void> {
  // The options that only setting up a volume needs are left out.
  const csi = new CsiVolumes({ rootDir, clock: realClock, driver: () => driver } as never);
  const volumes = new VolumeManager({
    rootDir,
    csi: () => csi,
    devices: new BlockDevices(rootDir),
    hasOwnMounts: true,
  } as never);
  if ((await volumes.podUids()).includes('old')) await volumes.tearDown('old');
  await new LabVolumes({ nodeDir: `${rootDir}/volumes` }).remove('node/pvc-1');
}

if (import.meta.main) await tearDown(process.argv[2] ?? '');
