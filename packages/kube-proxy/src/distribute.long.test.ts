/**
 * Applies the rules of an announcing node in a real kernel. A client and two nodes, each in a network
 * namespace, share a bridge.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { after, before, suite, test } from 'node:test';
import { compileDistribution, DISTRIBUTION_TABLES } from './core/distribute.ts';
import type { RuleSet } from './core/ruleset.ts';
import { applyScript } from './nft.ts';
import { nftApplier } from './table-keeper.ts';

const FAMILIES = [
  { family: 'IPv4', prefix: '198.51.100.', bits: 24, host: 32, flags: '' },
  { family: 'IPv6', prefix: 'fd00:51::', bits: 64, host: 128, flags: 'nodad' },
] as const;
const SERVER = `
  require('node:net').createServer((s) => s.on('data', () => s.write(process.argv[1] + ' ' + s.remoteAddress)).on('error', () => {}))
    .listen(80, process.argv[2], () => console.log('up'));
`;
/**
 * For each line, opens that many connections and prints the answers. The line \`old\` asks on all earlier
 * connections again.
 */
const CLIENT = `
  const { once } = require('node:events');
  const open = [];
  const ask = (s) => (s.write('?'), once(s, 'data', { signal: AbortSignal.timeout(5000) }).then(String, (e) => e.code));
  require('node:readline').createInterface(process.stdin).on('line', async (line) => {
    const answers = [];
    if (line === 'old') for (const s of open) answers.push(await ask(s));
    else for (let i = 0; i < Number(line); i++) {
      // A change of the session affinity may reset earlier connections.
      open.push(require('node:net').connect(80, process.argv[1]).on('error', () => {}));
      answers.push(await ask(open.at(-1)));
    }
    console.log(JSON.stringify(answers));
  });
`;

const skip = await applyScript('').then(
  () => process.getuid?.() !== 0 && 'needs root',
  () => 'needs nft and root',
);

for (const { family, prefix, bits, host, flags } of FAMILIES)
  suite(`a load balancer with externalTrafficPolicy Local, ${family}`, { skip }, () => {
    const [client, a, b, address] = [`${prefix}1`, `${prefix}2`, `${prefix}3`, `${prefix}200`];
    const space = (name: string) => `kubelab-distribute-${process.pid}-${name}`;
    const ip = (name: string, line: string) =>
      execFileSync('ip', ['-n', space(name), ...line.trim().split(' ')]);
    const children: ChildProcess[] = [];
    const start = (name: string, ...words: string[]) => {
      const child = spawn('nsenter', [`--net=/run/netns/${space(name)}`, process.execPath, '-e', ...words]);
      children.push(child);
      return { input: child.stdin, lines: createInterface(child.stdout) };
    };
    let applied: RuleSet | undefined;
    const distribute = async (ready: string[], draining: string[] = [], affinitySeconds?: number) => {
      const uplink = { family, name: 'eth0', address: a };
      const rules = compileDistribution([{ address, ready, draining, affinitySeconds }], uplink);
      await nftApplier(DISTRIBUTION_TABLES[family], async (input) => {
        execFileSync('ip', ['netns', 'exec', space('a'), 'nft', '-f', '-'], { input });
      })(applied, rules);
      applied = rules;
    };
    let asker: ReturnType<typeof start>;
    const ask = async (line: number | 'old'): Promise<string[]> => {
      asker.input.write(`${line}\n`);
      return JSON.parse((await once(asker.lines, 'line', { signal: AbortSignal.timeout(60_000) }))[0]);
    };

    before(async () => {
      for (const name of ['client', 'a', 'b']) execFileSync('ip', ['netns', 'add', space(name)]);
      ip('client', 'link add br0 up type bridge');
      ip('client', `address add ${client}/${bits} dev br0 ${flags}`);
      for (const [name, own] of Object.entries({ a, b })) {
        ip('client', `link add to-${name} up master br0 type veth peer name eth0 netns ${space(name)}`);
        ip(name, 'link set eth0 up');
        ip(name, 'link set lo up');
        ip(name, `address add ${own}/${bits} dev eth0 ${flags}`);
        ip(name, `address add ${address}/${host} dev lo`);
        await once(start(name, SERVER, name, address).lines, 'line');
      }
      // Only node a announces the address.
      ip('client', `route add ${address} via ${a}`);
      asker = start('client', CLIENT, address);
    });
    after(() => {
      for (const child of children) child.kill();
      for (const name of ['client', 'a', 'b']) execFileSync('ip', ['netns', 'delete', space(name)]);
    });

    test("connections reach every node with the client's address, and stay there when the nodes change", async () => {
      await distribute([a]);
      const alone = await ask(5);
      assert.deepEqual(new Set(alone), new Set([`a ${client}`]));
      await distribute([a, b]);
      const spread = await ask(40);
      assert.deepEqual(new Set(spread), new Set([`a ${client}`, `b ${client}`]));
      await distribute([a], [b]);
      const draining = await ask(20);
      assert.deepEqual(new Set(draining), new Set([`a ${client}`]));
      assert.deepEqual(await ask('old'), [...alone, ...spread, ...draining]);
    });

    test('session affinity keeps a client on one node until it is switched off', async () => {
      await distribute([a, b], [], 600);
      assert.equal(new Set(await ask(30)).size, 1);
      await distribute([a, b]);
      assert.equal(new Set(await ask(40)).size, 2);
    });
  });
