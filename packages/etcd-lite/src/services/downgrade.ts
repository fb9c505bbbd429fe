import type { Init } from '@kubelab/rpc';
import { DowngradeAction, type DowngradeRequest, type DowngradeResponse } from '@kubelab/rpc/etcd';
import { EtcdError } from '../core/errors.ts';
import type { Member } from '../shell/member.ts';
import { header } from './header.ts';
import { CLUSTER_VERSION } from './maintenance.ts';

/** etcd-lite implements the 3.5 API, and etcd only downgrades one minor version at a time. */
const TARGET_VERSION = '3.4';

/**
 * Handles Downgrade requests, validating the target version as etcd 3.5 does. A downgrade can never be
 * enabled, so none is ever in progress. To move to an older etcd, restore a snapshot into it.
 */
export async function downgrade(
  member: Member,
  { action, version }: DowngradeRequest,
): Promise<Init<DowngradeResponse>> {
  switch (action) {
    case DowngradeAction.VALIDATE: {
      const target = clusterVersion(version);
      await member.linearize();
      if (target !== TARGET_VERSION) throw new EtcdError('invalidDowngradeTarget');
      return { header: header(member), version: CLUSTER_VERSION };
    }
    case DowngradeAction.ENABLE:
      clusterVersion(version);
      await member.linearize();
      throw new EtcdError('invalidDowngradeTarget');
    case DowngradeAction.CANCEL:
      await member.linearize();
      throw new EtcdError('noInflightDowngrade');
    default:
      throw new EtcdError('unknownMethod');
  }
}

/** Returns the major and minor version of a string such as `3.4` or `3.4.7`. */
function clusterVersion(text: string): string {
  const match = /^(\d+)\.(\d+)(\.\d+(-[\w.-]+)?(\+[\w.-]+)?)?$/.exec(text);
  if (match === null) throw new EtcdError('wrongDowngradeVersion');
  return `${Number(match[1])}.${Number(match[2])}`;
}
