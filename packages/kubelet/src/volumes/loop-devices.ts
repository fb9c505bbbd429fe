import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { errorMessage, must } from '@kubelab/component-base';
import { expecting, ifMissing } from '@kubelab/component-base/errors';
import { runCommand } from '../machine/commands.ts';
import { isInUserNamespace } from '../machine/user-namespace.ts';
import { VolumeError } from './volume-error.ts';

const LOOP_MAJOR = 7;
const CONTROL = '/dev/loop-control';
/** Attaching is retried, because another node on the same machine can take the free loop device first. */
const ATTEMPTS_MAX = 5;
const DEVICES = '/sys/block';

/** Returns the loop device for a file, and creates one if necessary. */
export async function loopDevice(file: string): Promise<string> {
  try {
    const device = await loopOf(file);
    if (device !== undefined) return device;
    if (!existsSync(CONTROL)) await runCommand('mknod', ['-m', '0660', CONTROL, 'c', '10', '237']);
    for (let attempt = 1; ; attempt++) {
      const free = must(await deviceIn(await runCommand('losetup', ['--find'])), 'losetup names a device');
      try {
        await runCommand('losetup', [free, file]);
        return free;
      } catch (error) {
        if (attempt === ATTEMPTS_MAX) throw error;
      }
    }
  } catch (error) {
    if (await isInUserNamespace())
      throw new VolumeError(
        'block volumes need loop devices, which are not available on a rootless container engine',
      );
    throw new VolumeError(`cannot create a loop device on this node: ${errorMessage(error)}`);
  }
}

/** Returns the loop device that the file is attached to, if any. */
export async function loopOf(file: string): Promise<string | undefined> {
  const listed = await runCommand('losetup', ['--noheadings', '--output', 'NAME', '--associated', file]);
  return deviceIn(listed);
}

/**
 * Returns the first device in losetup's output, and creates its file. losetup appends a remark if that is
 * missing.
 */
async function deviceIn(output: string): Promise<string | undefined> {
  const device = /\S+/.exec(output)?.[0];
  if (device !== undefined) await makeNode(device);
  return device;
}

/** Makes a loop device take the current size of its file. Does nothing for any other path. */
export async function updateLoopSize(path: string): Promise<void> {
  if (/^\/dev\/loop\d+$/.test(path)) await runCommand('losetup', ['--set-capacity', path]);
}

export async function detachLoop(file: string): Promise<void> {
  const device = await loopOf(file).catch(ifMissing); // without losetup, there are no loop devices
  if (device !== undefined) await runCommand('losetup', ['--detach', device]);
}

/**
 * Creates the device file if it is missing. A container's /dev only has the devices that existed when the
 * container started.
 */
async function makeNode(device: string): Promise<void> {
  const number = /\d+$/.exec(device)?.[0];
  if (!existsSync(device) && number !== undefined)
    await runCommand('mknod', ['-m', '0660', device, 'b', String(LOOP_MAJOR), number]);
}

/**
 * Detaches the loop devices of all files whose path `isOurs` accepts. The path of a deleted file ends in
 * ` (deleted)`.
 */
export async function detachLoops(isOurs: (file: string) => boolean): Promise<void> {
  for (const name of (await readdir(DEVICES).catch(ifMissing)) ?? []) {
    const file = await readFile(`${DEVICES}/${name}/loop/backing_file`, 'utf8').catch(
      expecting('ENOENT', 'ENODEV', 'ENXIO'),
    );
    if (file === undefined || !isOurs(file.trim())) continue;
    await makeNode(`/dev/${name}`);
    await runCommand('losetup', ['--detach', `/dev/${name}`]);
  }
}
