import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { test } from 'node:test';

/**
 * A program that runs in its own network namespace. It applies the rules of three proxy modes, and prints the
 * kernel's state before and after the cleanup.
 */
const PROGRAM = `
  import { execSync } from 'node:child_process';
  import { realClock, silentLogger } from '@kubelab/component-base';
  import { removeLeftovers } from './leftovers.ts';
  import { iptablesMode, nftablesMode, userspaceMode } from './modes.ts';
  import { applyScript } from './nft.ts';
  const settings = { clusterCidr: '10.244.0.0/16', serviceCidr: '10.96.0.0/16', bridgeBypass: false };
  const targets = [{ address: '10.244.0.2', port: 8080 }];
  const port = { id: 'web', protocol: 'tcp', port: 80, addresses: ['10.96.0.7'], externalAddresses: [], nodePort: 30080 };
  const ports = [{ ...port, internal: targets, external: targets, everywhere: targets }];
  execSync('ip link set lo up; iptables -t nat -N OTHERS');
  const modes = [nftablesMode(settings, applyScript), iptablesMode(settings), userspaceMode({ clock: realClock, log: silentLogger })];
  for (const mode of modes) await mode.apply(undefined, mode.compile(ports));
  const state = () => String(execSync('nft list tables; iptables-save; ip address'));
  const traces = () => [...new Set(state().match(/kube-proxy|KUBE|OTHERS|lo:kube/g))].sort();
  const seen = [traces()];
  for (const kept of ['iptables', 'nftables']) {
    await removeLeftovers(kept, settings);
    seen.push(traces());
  }
  process.stdout.write(JSON.stringify(seen));
  process.exit(0);
`;

const skip =
  spawnSync('unshare', ['--net', 'sh', '-c', 'nft list tables && iptables-save']).status !== 0 &&
  'needs root, nft and iptables';

test('each proxy mode removes the rules left over from other modes, and nothing else', {
  skip: skip && 'needs root, nft and iptables',
}, () => {
  const words = ['--net', process.execPath, '--input-type=module', '-e', PROGRAM];
  assert.deepEqual(
    JSON.parse(execFileSync('unshare', words, { cwd: import.meta.dirname, encoding: 'utf8' })),
    [['KUBE', 'OTHERS', 'kube-proxy', 'lo:kube'], ['KUBE', 'OTHERS'], ['OTHERS']],
  );
});
