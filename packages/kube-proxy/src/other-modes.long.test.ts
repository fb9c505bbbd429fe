import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, suite, test } from 'node:test';

/**
 * Tests the modes for kernels without nftables, each in its own network namespace with real rules and
 * sockets.
 */
const PODS = ['10.244.0.2', '10.244.0.3'];
const PORTS = [
  {
    id: 'default/web:',
    protocol: 'tcp',
    port: 80,
    addresses: ['10.96.0.7'],
    externalAddresses: [],
    nodePort: 30_080,
    keepsSource: false,
  },
  {
    id: 'default/none:',
    protocol: 'tcp',
    port: 80,
    addresses: ['10.96.0.8'],
    externalAddresses: [],
    keepsSource: false,
  },
];

/**
 * The program that runs inside the network namespace. It starts the pods' servers and the proxy mode under
 * test, then connects to the Services and prints the responses.
 */
const PROGRAM = `
  import net from 'node:net';
  import { iptablesMode, userspaceMode } from ${JSON.stringify(new URL('./modes.ts', import.meta.url).href)};
  import { realClock, silentLogger } from '@kubelab/component-base';
  const pods = ${JSON.stringify(PODS)};
  const targets = (hosts) => hosts.map((address) => ({ address, port: 8080 }));
  const all = (port, hosts) => ({ ...port, internal: targets(hosts), external: targets(hosts), everywhere: targets(hosts) });
  for (const host of pods) await new Promise((up) => net.createServer((s) => s.end(host)).listen(8080, host, up));
  const ask = (host, port) => new Promise((done) => {
    let text = '';
    const socket = net.connect({ host, port, timeout: 2000 });
    socket.on('data', (data) => (text += data)).on('close', () => done(text));
    socket.on('timeout', () => socket.destroy()).on('error', (error) => (text = error.code));
  });
  const many = async (host, port) => [...new Set(await Promise.all(Array.from({ length: 30 }, () => ask(host, port))))].sort();
  const settings = { clusterCidr: '10.244.0.0/16', serviceCidr: '10.96.0.0/16', bridgeBypass: false };
  const mode = process.env.MODE === 'iptables' ? iptablesMode(settings) : userspaceMode({ clock: realClock, log: silentLogger });
  const [web, none] = ${JSON.stringify(PORTS)};
  const first = mode.compile([all(web, pods), all(none, [])]);
  await mode.apply(undefined, first);
  const answers = { service: await many('10.96.0.7', 80), nodePort: await many('10.9.9.9', 30080), none: await many('10.96.0.8', 80) };
  const second = mode.compile([all(web, pods.slice(0, 1))]);
  await mode.apply(first, second);
  answers.changed = await many('10.96.0.7', 80);
  await mode.apply(second, mode.compile([{ ...all(web, pods), internal: [] }]));
  answers.notLocal = await ask('10.96.0.7', 80);
  process.stdout.write(JSON.stringify(answers));
  process.exit(0);
`;

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'needs root';
  try {
    for (const tool of ['ip', 'iptables']) execFileSync(tool, ['-V'], { stdio: 'pipe' });
    return false;
  } catch (error) {
    return `needs iproute2 and iptables: ${String(error)}`;
  }
}

suite('Services without nftables', { skip: unavailable() }, () => {
  const namespaces: string[] = [];
  after(() => {
    for (const name of namespaces) execFileSync('ip', ['netns', 'delete', name]);
  });

  for (const mode of ['iptables', 'userspace']) {
    test(`${mode}: a Service uses all endpoints, tracks changes to them, and refuses connections if there are none`, async () => {
      const name = `kubelab-${mode}-test-${process.pid}`;
      execFileSync('ip', ['netns', 'add', name]);
      namespaces.push(name);
      const set = (...words: string[]) => execFileSync('ip', ['-n', name, ...words]);
      set('link', 'set', 'lo', 'up');
      for (const address of [...PODS, '10.9.9.9']) set('address', 'add', `${address}/32`, 'dev', 'lo');
      // Add a default route, as a real node has, because Service addresses are routed and not local.
      set('link', 'add', 'out', 'type', 'veth', 'peer', 'name', 'far');
      for (const link of ['out', 'far']) set('link', 'set', link, 'up');
      set('address', 'add', '198.51.100.1/24', 'dev', 'out');
      set('route', 'add', 'default', 'via', '198.51.100.2');
      const words = ['netns', 'exec', name, process.execPath, '--input-type=module', '-e', PROGRAM];
      const child: ChildProcess = spawn('ip', words, {
        cwd: import.meta.dirname,
        env: { ...process.env, MODE: mode },
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      let text = '';
      child.stdout?.on('data', (data) => (text += String(data)));
      await once(child, 'close');
      const saved = execFileSync('ip', ['netns', 'exec', name, 'iptables-save'], { encoding: 'utf8' });
      assert.equal(saved.includes('--comment "default/web has no local endpoints"'), mode === 'iptables');
      assert.deepEqual(JSON.parse(text), {
        service: PODS,
        nodePort: PODS,
        none: ['ECONNREFUSED'],
        changed: PODS.slice(0, 1),
        // An empty answer is a timeout.
        notLocal: mode === 'iptables' ? '' : 'ECONNREFUSED',
      });
    });
  }
});
