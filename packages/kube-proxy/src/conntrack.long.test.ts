import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';

/**
 * Runs in its own network namespace. One client socket keeps sending to a Service while its endpoint changes.
 */
const PROGRAM = `
  import { createSocket } from 'node:dgram';
  import { once } from 'node:events';
  import { readFileSync } from 'node:fs';
  import { realClock, silentLogger as log } from '@kubelab/component-base';
  import { forgetUdp, setTcpTimeouts } from './conntrack.ts';
  import { changedUdp } from './core/stale-flows.ts';
  import { chooseMode } from './modes.ts';
  const settings = { clusterCidr: '10.244.0.0/16', serviceCidr: '10.96.0.0/16', bridgeBypass: false };
  const mode = await chooseMode({ 'proxy-mode': process.env.MODE }, settings, { clock: realClock, log });
  const client = createSocket('udp4');
  const answers = [];
  let ports = [];
  let rules;
  for (const [address, port] of [['10.244.0.2', 8080], ['10.244.0.2', 9090], ['10.244.0.3', 9090]]) {
    const server = createSocket('udp4').bind(port, address);
    server.on('message', (_, from) => server.send(address + ':' + port, from.port, from.address));
    const all = [{ address, port }];
    const service = { id: 'a', protocol: 'udp', port: 53, addresses: ['10.96.0.7'], externalAddresses: [], nodePort: 30053 };
    const next = [{ ...service, internal: all, external: all, everywhere: all }];
    await mode.apply(rules, (rules = mode.compile(next)));
    await forgetUdp(changedUdp(ports, (ports = next)), 'IPv4', log);
    for (const [to, host] of [[53, '10.96.0.7'], [30053, '198.51.100.1']]) {
      client.send('?', to, host);
      answers.push(String((await once(client, 'message'))[0]));
    }
  }
  await setTcpTimeouts({ 'conntrack-tcp-timeout-established': 0, 'conntrack-tcp-timeout-close-wait': 3_600_000 }, log);
  const closeWait = Number(readFileSync('/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_close_wait'));
  process.stdout.write(JSON.stringify({ answers, closeWait }));
  process.exit(0);
`;

const NETWORK = `
  ip link set lo up
  ip address add 10.244.0.2/32 dev lo
  ip address add 10.244.0.3/32 dev lo
  ip link add out up type veth peer name far
  ip link set far up
  ip address add 198.51.100.1/24 dev out
  ip route add default via 198.51.100.2
  exec "$@"
`;

for (const [mode, tool] of Object.entries({ nftables: 'nft', iptables: 'iptables', userspace: 'ip' })) {
  const missing = ['unshare', 'ip', 'conntrack', tool].find((name) => spawnSync(name, ['-V']).error);
  const skip = process.getuid?.() === 0 ? missing && `needs ${missing}` : 'needs root';
  test(`${mode}: a UDP client moves to the Service's new endpoint, and the conntrack CLOSE_WAIT timeout is set`, {
    skip,
  }, async () => {
    const program = [process.execPath, '--input-type=module', '-e', PROGRAM];
    const { stdout } = await promisify(execFile)(
      'unshare',
      ['--net', 'sh', '-ec', NETWORK, 'sh', ...program],
      {
        cwd: import.meta.dirname,
        env: { ...process.env, MODE: mode },
        timeout: 60_000,
      },
    );
    const answers = ['10.244.0.2:8080', '10.244.0.2:9090', '10.244.0.3:9090'].flatMap((one) => [one, one]);
    assert.deepEqual(JSON.parse(stdout), { answers, closeWait: 3600 });
  });
}
