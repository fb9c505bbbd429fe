/** The host's IP forwarding, which pods need to reach other machines. */
import { access, constants, readFile, writeFile } from 'node:fs/promises';
import { expecting } from '@kubelab/component-base/errors';
import type { Gap } from '../../core/gaps.ts';

const SETTING = '/proc/sys/net/ipv4/ip_forward';

async function forwardingState(): Promise<'on' | 'off' | 'fixed'> {
  if ((await readFile(SETTING, 'utf8')).trim() !== '0') return 'on';
  const state = await access(SETTING, constants.W_OK)
    .then(() => 'off' as const)
    .catch(expecting('EROFS', 'EACCES', 'EPERM'));
  return state ?? 'fixed';
}

/** Turns forwarding on, as container engines do. It stays on, because other labs and programs may rely on it by then. */
export async function enableForwarding(): Promise<void> {
  if ((await forwardingState()) === 'off') await writeFile(SETTING, '1');
}

export async function forwardingGaps(): Promise<Gap[]> {
  const gap = { feature: 'forwarding', why: 'net.ipv4.ip_forward is 0 and read-only' } as const;
  return (await forwardingState()) === 'fixed' ? [gap] : [];
}
