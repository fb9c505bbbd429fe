import { type Check, named, plural, quoted, sortedSet } from '../check.ts';

const ALLOWED = new Set(
  'configMap csi downwardAPI emptyDir ephemeral image persistentVolumeClaim projected secret'.split(' '),
);

/**
 * A pod must request storage through PersistentVolumeClaims, instead of referring to storage servers or disks
 * directly.
 */
export const restrictedVolumes: Check = {
  id: 'restrictedVolumes',
  level: 'restricted',
  since: 0,
  replaces: 'hostPathVolumes',
  violation({ spec }) {
    const typeOf = (volume: object) => Object.keys(volume).find((key) => key !== 'name') ?? 'unknown';
    const bad = (spec.volumes ?? []).filter((volume) => !ALLOWED.has(typeOf(volume)));
    if (bad.length === 0) return undefined;
    const types = sortedSet(bad.map(typeOf));
    const names = bad.map(({ name }) => name);
    const what = `${plural('restricted volume type', types.length)} ${quoted(types)}`;
    const detail = `${named('volume', names)} ${names.length === 1 ? 'uses' : 'use'} ${what}`;
    return { reason: 'restricted volume types', detail };
  },
};
